//! JSON output with a chosen layout for arrays, so that a large export has one event or span per line.

use std::io;

use serde::Serialize;
use serde_json::ser::{Formatter, Serializer};

/// How the items of an array are laid out.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum ArrayStyle {
    /// `[1,2]`
    Compact,
    /// `[1, 2]`
    Spaced,
    /// One item per line.
    Lines,
}

/// Serializes `value`, followed by a line break. `styles[n]` applies to arrays nested in `n` other arrays; deeper
/// arrays and all objects are compact.
pub(super) fn to_line(value: &impl Serialize, styles: &'static [ArrayStyle]) -> String {
    let mut serializer = Serializer::with_formatter(Vec::new(), ArrayFormatter { styles, depth: 0 });
    value.serialize(&mut serializer).expect("exports have only string keys and are written to memory");
    String::from_utf8(serializer.into_inner()).expect("JSON is UTF-8") + "\n"
}

struct ArrayFormatter {
    styles: &'static [ArrayStyle],
    /// The number of open arrays.
    depth: usize,
}

impl ArrayFormatter {
    fn style(&self) -> ArrayStyle {
        self.styles.get(self.depth - 1).copied().unwrap_or(ArrayStyle::Compact)
    }
}

impl Formatter for ArrayFormatter {
    fn begin_array<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.depth += 1;
        writer.write_all(b"[")
    }

    fn begin_array_value<W: ?Sized + io::Write>(&mut self, writer: &mut W, first: bool) -> io::Result<()> {
        writer.write_all(match (self.style(), first) {
            (ArrayStyle::Lines, true) => b"\n",
            (ArrayStyle::Lines, false) => b",\n",
            (_, true) => b"",
            (ArrayStyle::Spaced, false) => b", ",
            (ArrayStyle::Compact, false) => b",",
        })
    }

    fn end_array<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        let style = self.style();
        self.depth -= 1;
        writer.write_all(if style == ArrayStyle::Lines { b"\n]" } else { b"]" })
    }
}

/// Key-value pairs that serialize as an object, in their order.
pub(super) struct Entries<'a, V>(pub Vec<(&'a str, V)>);

impl<V: Serialize> Serialize for Entries<'_, V> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(key, value)| (key, value)))
    }
}
