//! The schema of documents and links. `schema!` declares a struct or an enum once, and derives how it is read from a
//! [`Tree`], how it is written, and the [`Shape`] that drives the editor's forms.
//!
//! Reading does not use `Deserialize`, which stops at the first error: a [`Reader`] collects every problem with its
//! path. It fills in an existing value through `&mut dyn Schema`, so one non-generic function serves all structs.

mod distribution;
mod keys;
mod shape;
mod values;

pub(crate) use keys::standard_key;
pub use shape::{FieldSpec, Shape};
pub(super) use values::keyword_schema;

use crate::sim::Micros;

use super::tree::{Path, Tree};
use super::{Problem, ProblemKind};

/// The number of problems after which validation stops, since an untrusted document can have very many.
const MAX_PROBLEMS: usize = 20;

/// A type that can appear in a document or a link.
///
/// An implementation must provide [`to_tree`](Schema::to_tree) or [`write`](Schema::write); each defaults to the other.
pub trait Schema {
    /// Returns a placeholder for [`read`](Schema::read) to fill in.
    fn blank() -> Self
    where
        Self: Sized;
    /// Returns the field names of a struct or the variant tags of an enum. Empty for other types.
    fn names() -> &'static [&'static str]
    where
        Self: Sized,
    {
        &[]
    }
    /// Describes the type for the editor and the manual.
    fn shape() -> Shape
    where
        Self: Sized;
    /// Fills in the value from a tree. Problems go to `reader`, and the value is unspecified if there are any.
    fn read(&mut self, tree: &Tree, reader: &mut Reader);
    /// Converts the value to the tree that [`read`](Schema::read) accepts.
    fn to_tree(&self) -> Tree {
        let mut json = String::new();
        self.write(&mut json);
        Tree::from_json(&json).unwrap_or(Tree::Nothing)
    }
    /// Appends the value as compact JSON.
    fn write(&self, json: &mut String) {
        json.push_str(&self.to_tree().json());
    }
    /// Returns whether this is the default value, which a [`Presence::Silent`] field omits.
    fn silent(&self) -> bool {
        false
    }
}

/// Whether a field may be omitted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// The field must be present.
    Required,
    /// The field has a default value but is always written.
    Usual,
    /// The field has a default value and is omitted when it has that value.
    Silent,
}

/// A field to read: its name, whether it is required, and its destination.
pub type Slot<'a> = (&'static str, Presence, &'a mut dyn Schema);

/// Reads one value from a tree.
///
/// # Errors
/// Returns all problems, up to a limit.
pub fn read<T: Schema>(tree: &Tree) -> Result<T, Vec<Problem>> {
    let mut value = T::blank();
    let mut reader = Reader::default();
    value.read(tree, &mut reader);
    if reader.problems.is_empty() { Ok(value) } else { Err(reader.problems) }
}

/// Serializes a value as compact JSON, the form used in links.
pub fn json(value: &dyn Schema) -> String {
    let mut json = String::new();
    value.write(&mut json);
    json
}

/// Tracks the current path and collects problems while a tree is read or a document is validated.
#[derive(Default)]
pub struct Reader {
    pub(super) path: Path,
    pub(super) problems: Vec<Problem>,
}

impl Reader {
    /// Returns whether the limit on problems has been reached, so that validation can stop.
    pub(super) fn is_full(&self) -> bool {
        self.problems.len() >= MAX_PROBLEMS
    }

    /// Reports a problem in a field.
    pub(super) fn report_in(&mut self, kind: ProblemKind, field: &str, message: &str) {
        let parent = self.path.enter(field);
        self.report_as(kind, message);
        self.path.leave(parent);
    }

    /// Reports an unknown name in a field.
    pub(super) fn report_unknown_in(
        &mut self,
        field: &str,
        category: &str,
        name: &str,
        names: &mut dyn Iterator<Item = &str>,
    ) {
        if !self.is_full() {
            let parent = self.path.enter(field);
            self.problems.push(Problem::unknown(self.path.text(), category, name, names));
            self.path.leave(parent);
        }
    }

    /// Visits `count` items of a list field, stopping at the limit on problems.
    pub(super) fn for_each_item(&mut self, field: &str, count: usize, visit: &mut dyn FnMut(&mut Reader, usize)) {
        let parent = self.path.enter(field);
        for index in 0..count {
            if self.is_full() {
                break;
            }
            let parent = self.path.enter_item(index);
            visit(self, index);
            self.path.leave(parent);
        }
        self.path.leave(parent);
    }

    /// Reports a problem of the kind [`ProblemKind::Other`] at the current path, for code outside this crate.
    pub fn report(&mut self, message: &str) {
        self.report_as(ProblemKind::Other, message);
    }

    /// Reports a problem at the current path.
    pub(crate) fn report_as(&mut self, kind: ProblemKind, message: &str) {
        if !self.is_full() {
            self.problems.push(Problem::of(kind, self.path.text(), message));
        }
    }

    /// Reports a type mismatch: "expected …, found …".
    pub fn expected(&mut self, expected: &str, tree: &Tree) {
        self.report_as(ProblemKind::WrongType, &tr!("expected {expected}, found {}", tree.describe()));
    }

    fn report_unknown(&mut self, kind: ProblemKind, category: &str, name: &str, names: &[&str]) {
        if !self.is_full() {
            let names = names.iter().map(|key| standard_key(key, names));
            self.problems.push(Problem { kind, ..Problem::unknown(self.path.text(), category, name, names) });
        }
    }

    /// Reads the value of a field.
    pub fn field(&mut self, name: &str, tree: &Tree, target: &mut dyn Schema) {
        let parent = self.path.enter(name);
        target.read(tree, self);
        self.path.leave(parent);
    }

    /// Reports a duplicate field.
    fn report_duplicate(&mut self, name: &str) {
        self.report_as(ProblemKind::Duplicate, &tr!("duplicate field `{name}`"));
    }

    fn fields<'t>(&mut self, tree: &'t Tree) -> &'t [(String, Tree)] {
        if let Tree::Fields(fields) = tree {
            return fields;
        }
        self.expected("a table of fields", tree);
        &[]
    }

    fn items<'t>(&mut self, tree: &'t Tree) -> &'t [Tree] {
        if let Tree::List(items) = tree {
            return items;
        }
        self.expected("a list", tree);
        &[]
    }

    /// Reads each field of a struct into its slot.
    pub fn structure(&mut self, tree: &Tree, slots: &mut [Slot<'_>]) {
        let mut seen = 0u64;
        let mut complete = matches!(tree, Tree::Fields(_));
        for (name, tree) in self.fields(tree) {
            let Some(index) = slots.iter().position(|(key, ..)| key == name) else {
                if !self.is_full() {
                    let names: Vec<&str> = slots.iter().map(|(key, ..)| *key).collect();
                    self.report_unknown(ProblemKind::UnknownField, "field", name, &names);
                }
                // Do not report missing fields too: the missing one is probably the misspelled one.
                complete = false;
                continue;
            };
            if seen & 1 << index != 0 {
                self.report_duplicate(name);
            }
            seen |= 1 << index;
            self.field(name, tree, slots[index].2);
        }
        for (index, (name, presence, _)) in slots.iter().enumerate() {
            if complete && *presence == Presence::Required && seen & 1 << index == 0 {
                let keys: Vec<&str> = slots.iter().map(|(key, ..)| *key).collect();
                self.report_as(ProblemKind::MissingField, &tr!("missing field `{}`", standard_key(name, &keys)));
            }
        }
    }

    /// Enters an enum variant. Returns its tag, its content, and the value to pass to [`Reader::leave`].
    pub fn choice<'t>(&mut self, tree: &'t Tree, keywords: &[&'static str]) -> Option<(&'static str, &'t Tree, usize)> {
        let options = || keywords.iter().map(|keyword| standard_key(keyword, keywords)).collect::<Vec<_>>().join(", ");
        let Tree::Fields(fields) = tree else {
            let first = keywords.first().map_or("", |keyword| standard_key(keyword, keywords));
            let keywords = options();
            self.expected(&tr!("a table with one of the keys {keywords}, as in {{ {first} = … }}"), tree);
            return None;
        };
        let [(keyword, content)] = &**fields else {
            self.report_as(
                ProblemKind::WrongType,
                &tr!("expected exactly one of the keys {}, found {} keys", options(), fields.len()),
            );
            return None;
        };
        let index = self.index_of(keyword, keywords)?;
        Some((keywords[index], content, self.path.enter(keyword)))
    }

    /// Reads a keyword and returns its index in `keywords`.
    pub(super) fn keyword(&mut self, tree: &Tree, keywords: &[&str]) -> usize {
        let Tree::Text(keyword) = tree else {
            let options: Vec<&str> = keywords.iter().map(|keyword| standard_key(keyword, keywords)).collect();
            self.expected(&tr!("one of {}", options.join(", ")), tree);
            return 0;
        };
        self.index_of(keyword, keywords).unwrap_or(0)
    }

    fn index_of(&mut self, keyword: &str, keywords: &[&str]) -> Option<usize> {
        let index = keywords.iter().position(|key| *key == keyword);
        if index.is_none() {
            self.report_unknown(ProblemKind::UnknownName, "keyword", keyword, keywords);
        }
        index
    }

    /// Restores the path after [`Reader::choice`].
    pub fn leave(&mut self, parent: usize) {
        self.path.leave(parent);
    }

    /// Reads a list of fixed length.
    fn tuple(&mut self, tree: &Tree, slots: &mut [&mut dyn Schema]) {
        let items = self.items(tree);
        if items.len() != slots.len() && matches!(tree, Tree::List(_)) {
            return self.expected(&tr!("a list of {}", slots.len()), tree);
        }
        for (index, (item, slot)) in items.iter().zip(slots).enumerate() {
            let parent = self.path.enter_item(index);
            slot.read(item, self);
            self.path.leave(parent);
        }
    }

    fn integer(&mut self, tree: &Tree, max: u64) -> u64 {
        let number = tree.as_whole().filter(|number| *number <= max);
        if number.is_none() {
            self.expected(&tr!("a whole number from 0 to {max}"), tree);
        }
        number.unwrap_or(0)
    }

    fn number(&mut self, tree: &Tree) -> f64 {
        let number = tree.as_number();
        if number.is_none() {
            self.expected("a number", tree);
        }
        number.unwrap_or(0.0)
    }

    fn text<'t>(&mut self, tree: &'t Tree) -> &'t str {
        if let Tree::Text(text) = tree {
            return text;
        }
        self.expected("a string", tree);
        ""
    }

    fn duration(&mut self, tree: &Tree) -> Micros {
        let Tree::Text(text) = tree else {
            self.expected("a duration such as \"40ms\"", tree);
            return Micros::ZERO;
        };
        Micros::parse(text).unwrap_or_else(|message| {
            self.report_as(ProblemKind::InvalidValue, &message);
            Micros::ZERO
        })
    }
}

/// Builds the tree of a struct, omitting [`Presence::Silent`] fields that have their default value.
pub(crate) fn struct_tree(fields: &[(&'static str, Presence, &dyn Schema)]) -> Tree {
    let present = fields.iter().filter(|(_, presence, value)| *presence != Presence::Silent || !value.silent());
    Tree::Fields(present.map(|(name, _, value)| ((*name).to_owned(), value.to_tree())).collect())
}

/// Builds the tree of an enum variant: `{ tag: content }`.
pub(crate) fn variant_tree(tag: &str, content: Tree) -> Tree {
    Tree::Fields(vec![(tag.to_owned(), content)])
}

/// Appends a struct as JSON, omitting [`Presence::Silent`] fields that have their default value.
#[deprecated(note = "implement `Schema::to_tree` instead of `Schema::write`")]
pub fn write_structure(json: &mut String, fields: &[(&'static str, Presence, &dyn Schema)]) {
    json.push_str(&struct_tree(fields).json());
}

/// Appends `{"keyword":`. The caller appends the variant's content and the closing `}`.
#[deprecated(note = "implement `Schema::to_tree` instead of `Schema::write`")]
pub fn write_word(json: &mut String, keyword: &str) {
    json.push_str(&format!("{{{}:", Tree::Text(keyword.to_owned()).json()));
}

/// Declares a struct or a tagged enum that can appear in documents and links. A field is required, or has a default
/// after `=`, or is marked `[silent]`: optional, and omitted at its default.
/// The type also implements `serde::Serialize`, in the same form as in a document.
macro_rules! schema {
    ($(#[$meta:meta])* $vis:vis struct $name:ident {
        $($(#[doc = $help:literal])* $fvis:vis $field:ident: $type:ty $([$silent:ident])? $(= $usual:expr)?,)*
    }) => {
        $(#[$meta])*
        $vis struct $name {
            $($(#[doc = $help])* $fvis $field: $type,)*
        }

        impl $crate::scenario::schema::Schema for $name {
            fn blank() -> Self {
                Self { $($field: $crate::scenario::schema::schema!(@blank $type $(, $usual)?),)* }
            }
            fn names() -> &'static [&'static str] {
                &[$(stringify!($field)),*]
            }
            fn shape() -> $crate::scenario::schema::Shape {
                $crate::scenario::schema::schema!(@parts $($field [$($help),*] $type [$($silent)?] [$($usual)?],)*)
            }
            fn read(&mut self, tree: &$crate::scenario::Tree, reader: &mut $crate::scenario::schema::Reader) {
                reader.structure(tree, &mut [$((
                    stringify!($field),
                    $crate::scenario::schema::schema!(@need $(= $usual)? $($silent)?),
                    &mut self.$field,
                )),*]);
            }
            fn to_tree(&self) -> $crate::scenario::Tree {
                $crate::scenario::schema::struct_tree(&[$((
                    stringify!($field),
                    $crate::scenario::schema::schema!(@need $(= $usual)? $($silent)?),
                    &self.$field,
                )),*])
            }
        }

        $crate::scenario::schema::schema!(@serialize $name);
    };

    ($(#[$meta:meta])* $vis:vis enum $name:ident {
        $(
            $(#[doc = $about:literal])* $variant:ident = $word:literal
            $({ $($(#[doc = $help:literal])* $field:ident: $type:ty $([$silent:ident])? $(= $usual:expr)?,)* })?
            $(($inner:ident: $itype:ty))?,
        )*
    }) => {
        $(#[$meta])*
        $vis enum $name {
            $($(#[doc = $about])* $variant $({ $($(#[doc = $help])* $field: $type),* })? $(($itype))?,)*
        }

        impl $name {
            /// Returns the variant's tag.
            pub fn word(&self) -> &'static str {
                match self {
                    $(Self::$variant { .. } => $word,)*
                }
            }
        }

        impl $crate::scenario::schema::Schema for $name {
            fn blank() -> Self {
                $crate::scenario::schema::schema!(@first $name $($variant $({ $($field: $type),* })? $(($itype))?,)*)
            }
            fn names() -> &'static [&'static str] {
                &[$($word),*]
            }
            fn shape() -> $crate::scenario::schema::Shape {
                const WORDS: &[$crate::scenario::schema::FieldSpec] = &[$($crate::scenario::schema::FieldSpec {
                    name: $word,
                    help: concat!($($about),*),
                    need: $crate::scenario::schema::Presence::Required,
                    shape: $crate::scenario::schema::schema!(@inside
                        $([$($field [$($help),*] $type [$($silent)?] [$($usual)?],)*])? $(($itype))?),
                    usual: None,
                }),*];
                $crate::scenario::schema::Shape::Choice(WORDS)
            }
            fn read(&mut self, tree: &$crate::scenario::Tree, reader: &mut $crate::scenario::schema::Reader) {
                let Some((word, tree, before)) = reader.choice(tree, Self::names()) else { return };
                match word {
                    $($word => {
                        $(
                            $(let mut $field = $crate::scenario::schema::schema!(@blank $type $(, $usual)?);)*
                            reader.structure(tree, &mut [$((
                                stringify!($field),
                                $crate::scenario::schema::schema!(@need $(= $usual)? $($silent)?),
                                &mut $field,
                            )),*]);
                            *self = Self::$variant { $($field),* };
                        )?
                        $(
                            let mut $inner = <$itype as $crate::scenario::schema::Schema>::blank();
                            $inner.read(tree, reader);
                            *self = Self::$variant($inner);
                        )?
                    })*
                    _ => {}
                }
                reader.leave(before);
            }
            fn to_tree(&self) -> $crate::scenario::Tree {
                let content = match self {
                    $(Self::$variant $({ $($field),* })? $(($inner))? => {
                        $($crate::scenario::schema::struct_tree(&[$((
                            stringify!($field),
                            $crate::scenario::schema::schema!(@need $(= $usual)? $($silent)?),
                            $field,
                        )),*]))?
                        $($inner.to_tree())?
                    })*
                };
                $crate::scenario::schema::variant_tree(self.word(), content)
            }
        }

        $crate::scenario::schema::schema!(@serialize $name);
    };

    (@serialize $name:ident) => {
        impl ::serde::Serialize for $name {
            fn serialize<S: ::serde::Serializer>(&self, serializer: S) -> ::std::result::Result<S::Ok, S::Error> {
                ::serde::Serialize::serialize(&$crate::scenario::schema::Schema::to_tree(self), serializer)
            }
        }
    };
    (@parts $($field:ident [$($help:literal),*] $type:ty [$($silent:ident)?] [$($usual:expr)?],)*) => {{
        const PARTS: &[$crate::scenario::schema::FieldSpec] = &[$($crate::scenario::schema::FieldSpec {
            name: stringify!($field),
            help: $crate::tooltip!(concat!($($help),*)),
            need: $crate::scenario::schema::schema!(@need $(= $usual)? $($silent)?),
            shape: <$type as $crate::scenario::schema::Schema>::shape,
            usual: $crate::scenario::schema::schema!(@usual $type $(, $usual)?),
        }),*];
        $crate::scenario::schema::Shape::Fields(PARTS)
    }};
    (@inside [$($fields:tt)*]) => { || $crate::scenario::schema::schema!(@parts $($fields)*) };
    (@inside ($type:ty)) => { <$type as $crate::scenario::schema::Schema>::shape };
    (@usual $type:ty) => { None };
    (@usual $type:ty, $usual:expr) => {
        Some(|| {
            let usual: $type = $usual;
            $crate::scenario::schema::json(&usual)
        })
    };
    (@blank $type:ty) => { <$type as $crate::scenario::schema::Schema>::blank() };
    (@blank $type:ty, $usual:expr) => { $usual };
    (@need) => { $crate::scenario::schema::Presence::Required };
    (@need = $usual:expr) => { $crate::scenario::schema::Presence::Usual };
    (@need silent) => { $crate::scenario::schema::Presence::Silent };
    (@first $name:ident $variant:ident { $($field:ident: $type:ty),* }, $($rest:tt)*) => {
        $name::$variant { $($field: <$type as $crate::scenario::schema::Schema>::blank()),* }
    };
    (@first $name:ident $variant:ident ($type:ty), $($rest:tt)*) => {
        $name::$variant(<$type as $crate::scenario::schema::Schema>::blank())
    };
}
pub(crate) use schema;

#[doc(hidden)]
pub use crate::compat::scenario_schema::*;
