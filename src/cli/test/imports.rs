//! Finds the modules that a JavaScript file imports, without running it.

/// The keywords after which a slash starts a regular expression rather than a division.
const BEFORE_EXPRESSION: [&str; 10] = ["return", "typeof", "case", "in", "of", "do", "else", "void", "yield", "await"];

#[derive(Clone, Copy)]
enum Token<'a> {
    Word(&'a str),
    /// The content of a string, or of a template without substitutions.
    Text(&'a str),
    /// A regular expression, or the end of a template with substitutions.
    Literal,
    Symbol(char),
}

/// Returns the literal specifiers of `require`, `import` and `export … from`, except in comments and strings.
pub fn specifiers(source: &str) -> Vec<&str> {
    use Token::{Symbol, Text, Word};
    let tokens = tokenize(source);
    let specifier_at = |index: usize| match tokens[index..] {
        [Word("require" | "import"), Symbol('('), Text(specifier), Symbol(')' | ','), ..]
        | [Word("import" | "from"), Text(specifier), ..] => Some(specifier),
        _ => None,
    };
    (0..tokens.len()).filter_map(specifier_at).collect()
}

fn tokenize(source: &str) -> Vec<Token<'_>> {
    let is_word = |c: char| c.is_alphanumeric() || matches!(c, '_' | '$');
    let mut tokens = Vec::new();
    // For each open brace, whether it starts a template's substitution.
    let mut braces = Vec::new();
    // For each open parenthesis, whether it starts the condition of a statement.
    let mut conditions = Vec::new();
    let mut rest = source;
    while let Some(first) = rest.chars().next() {
        let tail = &rest[first.len_utf8()..];
        let resumes_template = first == '}' && braces.pop() == Some(true);
        let (token, next) = match first {
            _ if first.is_whitespace() => (None, tail),
            _ if rest.starts_with("//") || rest.starts_with("#!") => (None, after(tail, "\n")),
            _ if rest.starts_with("/*") => (None, after(&rest[2..], "*/")),
            _ if is_word(first) => {
                let (word, next) = rest.split_at(rest.find(|c| !is_word(c)).unwrap_or(rest.len()));
                (Some(Token::Word(word)), next)
            }
            _ if first == '`' || resumes_template => match split_unescaped(tail, &["`", "${"]) {
                (_, "${", next) => {
                    braces.push(true);
                    (Some(Token::Symbol('{')), next)
                }
                (text, _, next) => (Some(if resumes_template { Token::Literal } else { Token::Text(text) }), next),
            },
            '"' | '\'' => {
                let (text, _, next) = split_unescaped(tail, &[&rest[..1], "\n"]);
                (Some(Token::Text(text)), next)
            }
            '/' if expects_expression(&tokens) => (Some(Token::Literal), after_regex(tail)),
            '(' => {
                conditions.push(matches!(tokens.last(), Some(Token::Word("if" | "while" | "for"))));
                (Some(Token::Symbol(first)), tail)
            }
            // A statement follows, as after a semicolon.
            ')' if conditions.pop() == Some(true) => (Some(Token::Symbol(';')), tail),
            _ => {
                braces.extend((first == '{').then_some(false));
                (Some(Token::Symbol(first)), tail)
            }
        };
        tokens.extend(token);
        rest = next;
    }
    tokens
}

fn expects_expression(before: &[Token]) -> bool {
    match before {
        [.., Token::Word(word)] => BEFORE_EXPRESSION.contains(word),
        [.., Token::Text(_) | Token::Literal | Token::Symbol(')' | ']')]
        | [.., Token::Symbol('+' | '-'), Token::Symbol('+' | '-')] => false,
        _ => true,
    }
}

fn after<'a>(text: &'a str, end: &str) -> &'a str {
    text.split_once(end).map_or("", |(_, rest)| rest)
}

fn after_regex(mut text: &str) -> &str {
    loop {
        match split_unescaped(text, &["/", "[", "\n"]) {
            (_, "[", class) => text = split_unescaped(class, &["]", "\n"]).2,
            (.., rest) => return rest,
        }
    }
}

/// Returns the text before the first of `ends` that no backslash escapes, that end, and the text after it.
fn split_unescaped<'a>(text: &'a str, ends: &[&'a str]) -> (&'a str, &'a str, &'a str) {
    let mut chars = text.char_indices();
    while let Some((index, c)) = chars.next() {
        if c == '\\' {
            chars.next();
        } else if let Some(end) = ends.iter().find(|end| text[index..].starts_with(**end)) {
            return (&text[..index], end, &text[index + end.len()..]);
        }
    }
    (text, "", "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_import_is_found() {
        let source = r#"#!/usr/bin/env node
            import a, { b } from"./1"; import './2'; export * as c from /* é */ "./3";
            const d = require ( `./4` ), e = await import("./5", {}), f = `${{ g: require("./6") }.g}'`;
            const h = i++ / 2, j = require("./7") / 2, k = /[/"]\/`/, l = require("./8");
            if (f(k)) /`/.test(l); require("./9");"#;
        assert_eq!(specifiers(source), ["./1", "./2", "./3", "./4", "./5", "./6", "./7", "./8", "./9"]);
    }

    #[test]
    fn comments_strings_and_computed_names_are_not_imports() {
        let source = r#"// require("./a")
            /*/ import "./b" */ log("\" require('./c')", `${1} import "./d"`, /from "e"/);
            require("./f" + g); require(`./${h}`); Array.from("./i"); prerequire("./j"); "unfinished \"#;
        assert!(specifiers(source).is_empty());
    }
}
