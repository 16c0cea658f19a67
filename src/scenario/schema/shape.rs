//! Runtime descriptions of the types that [`schema!`](super::schema) declares. The editor and the manual use them
//! instead of hard-coding each field.

use super::Presence;

/// The type of a value in a document.
#[derive(Clone, Copy)]
pub enum Shape {
    /// `true` or `false`.
    Flag,
    /// An integer.
    Whole,
    Number,
    Text,
    /// A duration or a time, as a string such as `40ms`.
    Span,
    /// The value of a setting: a number, a string or a boolean.
    Value,
    /// One of these keywords.
    Words(&'static [&'static str]),
    List(fn() -> Shape),
    /// A list of exactly two items.
    Pair(fn() -> Shape, fn() -> Shape),
    /// A map with arbitrary string keys.
    Table(fn() -> Shape),
    /// A struct.
    Fields(&'static [FieldSpec]),
    /// A tagged enum. In a check, the tag of the first variant may be omitted.
    Choice(&'static [FieldSpec]),
}

/// A field of a struct or a variant of an enum.
#[derive(Clone, Copy)]
pub struct FieldSpec {
    pub name: &'static str,
    /// The description shown to users. For a field, the site's wasm has its key instead.
    pub help: &'static str,
    /// Whether it may be omitted.
    pub need: Presence,
    pub shape: fn() -> Shape,
    /// The default value, as JSON.
    pub usual: Option<fn() -> String>,
}
