//! Parses EDN, and the extensions that Clojure's printer adds, into the same tree as JSON.
//!
//! Keywords, symbols and characters become strings, sets become lists, and tags and metadata are dropped.

use super::super::{MAX_NESTING, Tree};

const DELIMITERS: &str = ",;\"{}[]()";

/// Reads one value after another.
pub(super) struct EdnParser<'a> {
    rest: &'a str,
    depth: usize,
}

impl<'a> EdnParser<'a> {
    pub fn new(text: &'a str) -> EdnParser<'a> {
        EdnParser { rest: text, depth: 0 }
    }

    /// Returns the unread text.
    pub fn rest(&self) -> &'a str {
        self.rest
    }

    /// Skips whitespace, comments and values that `#_` discards.
    pub fn skip(&mut self) -> Result<(), &'static str> {
        loop {
            self.rest = self.rest.trim_start_matches(|c: char| c.is_whitespace() || c == ',');
            if let Some(comment) = self.rest.strip_prefix(';') {
                self.rest = comment.split_once('\n').map_or("", |(_, rest)| rest);
            } else if self.eat("#_") {
                self.nested(EdnParser::value)?;
            } else {
                return Ok(());
            }
        }
    }

    /// Consumes a token if the text continues with it.
    pub fn eat(&mut self, token: &str) -> bool {
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    /// Returns the next value, or `None` at the end of the text.
    pub fn next(&mut self) -> Result<Option<Tree>, &'static str> {
        self.skip()?;
        if self.rest.is_empty() { Ok(None) } else { self.value().map(Some) }
    }

    fn value(&mut self) -> Result<Tree, &'static str> {
        self.skip()?;
        if self.rest.is_empty() {
            Err("the text ends in the middle of a value")
        } else if self.rest.starts_with([']', '}', ')']) {
            Err("unmatched closing bracket")
        } else if self.eat("\"") || self.eat("#\"") {
            self.string()
        } else if self.eat("{") {
            self.map()
        } else if self.eat("[") {
            self.items("]").map(Tree::List)
        } else if self.eat("(") {
            self.items(")").map(Tree::List)
        } else if self.eat("#{") {
            self.items("}").map(Tree::List)
        } else if self.eat("#<") {
            let (object, rest) = self.rest.split_once('>').ok_or("an object starts with #< and has no closing >")?;
            self.rest = rest;
            Ok(Tree::Text(object.to_owned()))
        } else if self.eat("^") {
            self.nested(|parser| parser.value().and_then(|_| parser.value()))
        } else if self.eat("\\") {
            let first = self.rest.chars().next().map_or(0, char::len_utf8);
            let (character, rest) = self.rest.split_at(first);
            self.rest = rest;
            Ok(Tree::Text(character.to_owned() + self.token()))
        } else if !self.rest.starts_with("##") && !self.rest.starts_with("#'") && self.eat("#") {
            self.token();
            self.nested(EdnParser::value)
        } else {
            Ok(scalar(self.token()))
        }
    }

    fn nested<T>(
        &mut self,
        parse: impl FnOnce(&mut EdnParser<'a>) -> Result<T, &'static str>,
    ) -> Result<T, &'static str> {
        if self.depth >= MAX_NESTING {
            return Err("values are nested too deeply");
        }
        self.depth += 1;
        let result = parse(self);
        self.depth -= 1;
        result
    }

    fn items(&mut self, closing: &str) -> Result<Vec<Tree>, &'static str> {
        self.nested(|parser| {
            let mut items = Vec::new();
            loop {
                parser.skip()?;
                if parser.eat(closing) {
                    return Ok(items);
                }
                items.push(parser.next()?.ok_or("a closing bracket is missing; the file may be cut short")?);
            }
        })
    }

    fn map(&mut self) -> Result<Tree, &'static str> {
        let mut items = self.items("}")?.into_iter();
        let mut fields = Vec::with_capacity(items.len() / 2);
        while let Some(key) = items.next() {
            let key = if let Tree::Text(key) = key { key } else { key.json() };
            fields.push((key, items.next().ok_or("a map has a key without a value")?));
        }
        Ok(Tree::Fields(fields))
    }

    /// Reads the rest of a string whose opening quote has been consumed.
    fn string(&mut self) -> Result<Tree, &'static str> {
        const UNCLOSED: &str = "a closing quote is missing; the file may be cut short";
        let mut units: Vec<u16> = Vec::new();
        let mut chars = self.rest.chars();
        loop {
            let c = match chars.next().ok_or(UNCLOSED)? {
                '"' => break,
                '\\' => match chars.next().ok_or(UNCLOSED)? {
                    'n' => '\n',
                    't' => '\t',
                    'r' => '\r',
                    'b' => '\u{8}',
                    'f' => '\u{c}',
                    'u' => {
                        let digits: String = chars.by_ref().take(4).collect();
                        units.push(u16::from_str_radix(&digits, 16).map_err(|_| "expected 4 hex digits after \\u")?);
                        continue;
                    }
                    other => other,
                },
                other => other,
            };
            units.extend(&*c.encode_utf16(&mut [0; 2]));
        }
        self.rest = chars.as_str();
        Ok(Tree::Text(String::from_utf16_lossy(&units)))
    }

    fn token(&mut self) -> &'a str {
        let end = self.rest.find(|c: char| c.is_whitespace() || DELIMITERS.contains(c));
        let (token, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        self.rest = rest;
        token
    }
}

fn scalar(token: &str) -> Tree {
    // `N` marks a big integer and `M` a big decimal.
    let number = token.trim_end_matches(['N', 'M']);
    match token {
        "nil" => Tree::Nothing,
        "true" | "false" => Tree::Flag(token == "true"),
        _ if !token.starts_with(':') && crate::sim::read_number(number).is_some() => Tree::Number(number.to_owned()),
        _ => Tree::Text(token.trim_start_matches(':').to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn everything_that_clojure_prints_is_read() {
        for (edn, json) in [
            ("{:a 1, :b [2N 0.5M nil true]}", r#"{"a":1,"b":[2,0.5,null,true]}"#),
            ("#jepsen.history.Op{:f :read}", r#"{"f":"read"}"#),
            ("[1 #_2 #_ #_ 3 4 5 #_6]", "[1,5]"),
            ("(#{1} #inst \"2020\" #uuid \"0\" #\"a+\")", r#"[[1],"2020","0","a+"]"#),
            (r#"["\u00e9\ud83d\ude00\n\"" \a \( \newline]"#, r#"["é😀\n\"","a","(","newline"]"#),
            (
                "[1/2 ##Inf ^{:m 1} sym #object[A 0x1f \"x\"] #<B c>]",
                r###"["1/2","##Inf","sym",["A","0x1f","x"],"B c"]"###,
            ),
        ] {
            assert_eq!(EdnParser::new(edn).next().expect(edn).expect(edn).json(), json);
        }
    }

    #[test]
    fn deep_nesting_is_an_error_and_not_a_stack_overflow() {
        for opening in ["[", "#a ", "#_", "^"] {
            assert_eq!(
                EdnParser::new(&opening.repeat(100_000)).next(),
                Err("values are nested too deeply"),
                "{opening}"
            );
        }
    }
}
