//! Converts between [`Tree`] and JSON text with `serde_json`.
//!
//! `serde_json::Value` cannot take the place of `Tree`: a document needs its key order, its duplicate keys (to report
//! them) and the exact spelling of its numbers. The spelling matters because a distribution in a setting is stored as
//! JSON text, which travels in links, and because the editor shows a number as the author typed it.

use std::{fmt, io};

use serde::de::{DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde::{Serialize, Serializer};

use crate::scenario::{Problem, ProblemKind};

use super::{Path, Tree};

/// A syntax error.
pub struct SyntaxError {
    /// The path of the enclosing value.
    pub path: String,
    pub cause: String,
    pub line: usize,
    pub column: usize,
}

/// Parses JSON. An error carries the path of the enclosing value, the cause, and the line and column.
pub fn parse(text: &str) -> Result<Tree, Problem> {
    parse_located(text).map_err(|SyntaxError { path, cause, line, column }| {
        Problem::of(ProblemKind::Syntax, path, format!("{cause} (line {line}, column {column})"))
    })
}

/// Like [`parse`], with the parts of an error kept apart.
pub fn parse_located(text: &str) -> Result<Tree, SyntaxError> {
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let mut builder = TreeBuilder { path: Path::default(), numbers: NumberLiterals { rest: text } };
    let locate = |path: &str, cause: String, error: &serde_json::Error| {
        let (line, column) = error_position(text, error);
        let rest = text.split('\n').nth(line.saturating_sub(1)).and_then(|text| text.get(column.checked_sub(1)?..));
        let cause = match rest.unwrap_or_default() {
            rest if rest.starts_with("//") || rest.starts_with("/*") || rest.starts_with('#') => {
                "JSON does not allow comments".to_owned()
            }
            rest if rest.starts_with(['\'', '“', '”']) => "JSON needs straight double quotes".to_owned(),
            _ => cause,
        };
        SyntaxError { path: path.to_owned(), cause, line, column }
    };
    let tree = builder
        .deserialize(&mut deserializer)
        .map_err(|error| locate(builder.path.text(), describe_error(&error), &error))?;
    deserializer.end().map_err(|error| locate("", "unexpected text after the JSON value".to_owned(), &error))?;
    Ok(tree)
}

/// Returns the error's message without its position, reworded where `serde_json` is too terse for an author.
fn describe_error(error: &serde_json::Error) -> String {
    let message = error.to_string();
    match message.rsplit_once(" at line ").map_or(&*message, |(cause, _)| cause) {
        _ if error.is_eof() => "unexpected end of input (EOF)",
        "expected ident" | "expected value" => "expected a value",
        "key must be a string" => "expected a field name in double quotes",
        "recursion limit exceeded" => "lists and objects are nested too deeply: recursion limit exceeded",
        cause => cause,
    }
    .to_owned()
}

/// Returns the line and column of the offending byte, both from 1.
fn error_position(text: &str, error: &serde_json::Error) -> (usize, usize) {
    match (error.line(), error.column()) {
        (line, column) if error.is_eof() => (line, column + 1),
        // The offending byte is a line break, as after a missing quotation mark. Point at the line that it ends.
        (line @ 2.., 0) => (line - 1, text.split('\n').nth(line - 2).map_or(0, str::len) + 1),
        position => position,
    }
}

/// Builds a tree while tracking the current path. After an error, `path` is the location of that error.
struct TreeBuilder<'a> {
    path: Path,
    numbers: NumberLiterals<'a>,
}

impl TreeBuilder<'_> {
    fn number(&mut self) -> Tree {
        Tree::Number(self.numbers.next().unwrap_or_default().to_owned())
    }
}

impl<'de> DeserializeSeed<'de> for &mut TreeBuilder<'_> {
    type Value = Tree;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Tree, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for &mut TreeBuilder<'_> {
    type Value = Tree;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Tree, E> {
        Ok(Tree::Nothing)
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Tree, E> {
        Ok(Tree::Flag(flag))
    }

    fn visit_u64<E>(self, _: u64) -> Result<Tree, E> {
        Ok(self.number())
    }

    fn visit_i64<E>(self, _: i64) -> Result<Tree, E> {
        Ok(self.number())
    }

    fn visit_f64<E>(self, _: f64) -> Result<Tree, E> {
        Ok(self.number())
    }

    fn visit_str<E>(self, text: &str) -> Result<Tree, E> {
        Ok(Tree::Text(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Tree, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = seq.next_element_seed(ItemSeed { builder: self, index: items.len() })? {
            items.push(item);
        }
        Ok(Tree::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Tree, A::Error> {
        let mut fields = Vec::new();
        while let Some(name) = map.next_key::<String>()? {
            let parent = self.path.enter(&name);
            fields.push((name, map.next_value_seed(&mut *self)?));
            self.path.leave(parent);
        }
        Ok(Tree::Fields(fields))
    }
}

/// A list item. Its index joins the path only once the item begins, so a missing comma is blamed on the list.
struct ItemSeed<'b, 'a> {
    builder: &'b mut TreeBuilder<'a>,
    index: usize,
}

impl<'de> DeserializeSeed<'de> for ItemSeed<'_, '_> {
    type Value = Tree;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Tree, D::Error> {
        let parent = self.builder.path.enter_item(self.index);
        let item = self.builder.deserialize(deserializer)?;
        self.builder.path.leave(parent);
        Ok(item)
    }
}

/// The number literals of a JSON text, in order. A visitor receives only a number's value, so the spelling is looked up
/// here, in text that `serde_json` has already validated.
struct NumberLiterals<'a> {
    rest: &'a str,
}

impl<'a> Iterator for NumberLiterals<'a> {
    type Item = &'a str;

    fn next(&mut self) -> Option<&'a str> {
        let (mut in_string, mut escaped) = (false, false);
        let start = self.rest.bytes().position(|byte| {
            in_string ^= byte == b'"' && !escaped;
            escaped = byte == b'\\' && !escaped;
            !in_string && matches!(byte, b'-' | b'0'..=b'9')
        })?;
        let from_start = &self.rest[start..];
        self.rest = from_start.trim_start_matches(|c| matches!(c, '0'..='9' | '-' | '+' | '.' | 'e' | 'E'));
        Some(&from_start[..from_start.len() - self.rest.len()])
    }
}

/// Writes compact JSON in which every number keeps its spelling.
pub fn print(tree: &Tree) -> String {
    let mut serializer = serde_json::Serializer::with_formatter(Vec::new(), RawBytes);
    Verbatim(tree).serialize(&mut serializer).expect("writing a tree to memory cannot fail");
    String::from_utf8(serializer.into_inner()).expect("JSON is UTF-8")
}

/// Serializes a tree with its numbers as bytes, for [`RawBytes`]. `RawValue` would reject the spellings that EDN
/// histories and TOML allow and JSON does not, such as `+1`.
struct Verbatim<'a>(&'a Tree);

impl Serialize for Verbatim<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Tree::Nothing => serializer.serialize_unit(),
            Tree::Flag(flag) => serializer.serialize_bool(*flag),
            Tree::Number(literal) => serializer.serialize_bytes(literal.as_bytes()),
            Tree::Text(text) => serializer.serialize_str(text),
            Tree::List(items) => serializer.collect_seq(items.iter().map(Verbatim)),
            Tree::Fields(fields) => serializer.collect_map(fields.iter().map(|(name, tree)| (name, Verbatim(tree)))),
        }
    }
}

/// The compact format, except that bytes are copied to the output unchanged.
struct RawBytes;

impl serde_json::ser::Formatter for RawBytes {
    fn write_byte_array<W: ?Sized + io::Write>(&mut self, writer: &mut W, bytes: &[u8]) -> io::Result<()> {
        writer.write_all(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{MAX_NESTING, schema};
    use crate::sim::{RngPurpose, RngStream};

    #[test]
    fn key_order_duplicate_keys_and_number_spelling_survive() {
        for text in [
            "[1,-0,0.50,0.5e-3,1E+2,1e2,18446744073709551615,18446744073709551616,-9223372036854775809]",
            r#"{"b":1,"a":{"":[true,false,null]},"b":2.0}"#,
            r#"{"1":"-2","3\"4":5.0,"6\\":7.0,"\\\"8":[true,9e0]}"#,
        ] {
            assert_eq!(print(&parse(text).expect(text)), text);
        }
    }

    #[test]
    fn strings_round_trip() {
        let text = Tree::Text(('\0'..'\u{180}').chain("\u{2028}\u{ffff}京😀".chars()).collect());
        assert_eq!(parse(&print(&text)), Ok(text));
        assert_eq!(parse(r#""\u00e9\ud83d\ude00\/""#), Ok(Tree::Text("é😀/".to_owned())));
    }

    #[test]
    fn floats_keep_the_format_of_released_links() {
        let numbers = vec![0.0, -0.0, 2.0, 0.1, 1e-5, 1e-6, 1e15, 1e16, -1.25e300, 5e-324, f64::NAN];
        let expected = "[0.0,-0.0,2.0,0.1,0.00001,1e-6,1000000000000000.0,1e+16,-1.25e+300,5e-324,null]";
        assert_eq!(schema::json(&numbers), expected);
    }

    #[test]
    fn floats_round_trip_exactly() {
        let mut stream = RngStream::new(1, RngPurpose::Faults);
        for number in (0..50_000).map(|_| f64::from_bits(stream.bits())).filter(|number| number.is_finite()) {
            let tree = parse(&schema::json(&number)).expect("valid JSON");
            assert_eq!(schema::read(&tree).map(f64::to_bits), Ok(number.to_bits()));
        }
    }

    #[test]
    fn errors_give_the_path_cause_and_position() {
        for (text, expected) in [
            ("", "unexpected end of input (EOF) (line 1, column 1)"),
            ("{\"a\":[1,\n", "a: unexpected end of input (EOF) (line 2, column 1)"),
            ("{\"a\":[1,x]}", "a[1]: expected a value (line 1, column 9)"),
            ("{\"a\":nope}", "a: expected a value (line 1, column 7)"),
            ("{\"a\":[1 2]}", "a: expected `,` or `]` (line 1, column 9)"),
            ("{\"a\":1,\n}", "trailing comma (line 2, column 1)"),
            ("{a:1}", "expected a field name in double quotes (line 1, column 2)"),
            ("{} x", "unexpected text after the JSON value (line 1, column 4)"),
        ] {
            assert_eq!(parse(text).expect_err(text).to_string(), expected);
        }
        let unclosed = parse("{\n\"a\":\"b\n}").expect_err("a line break in a string");
        assert!(unclosed.at == "a" && unclosed.told.ends_with("(line 2, column 7)"), "{unclosed}");
    }

    #[test]
    fn malformed_json_is_rejected() {
        let numbers = ["01", "-", "+1", ".5", "1.", "1e", "1e999", "NaN"];
        let strings = ["'a'", "\"", r#""\x""#, r#""\u12""#, r#""\ud800""#, r#""\ud800\u0041""#, r#""\udc00""#];
        let others = ["[1,]", "{\"a\"}", "truee", "\0", "é", "\"\0\"", "// comment\n1"];
        for text in [&numbers[..], &strings, &others].concat() {
            let problem = parse(text).expect_err(text);
            assert_eq!(problem.kind, ProblemKind::Syntax, "{text}");
            assert!(problem.told.contains("(line 1, column "), "{text}");
        }
    }

    #[test]
    fn nesting_is_limited() {
        let nested = |depth: usize| "[".repeat(depth) + &"]".repeat(depth);
        assert!(parse(&nested(MAX_NESTING)).is_ok());
        assert!(parse(&nested(MAX_NESTING + 1)).expect_err("too deep").told.contains("too deep"));
    }
}
