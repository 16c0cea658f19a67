// The check of the crate's public items, on a small crate of its own. It needs no browser.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { differences, format, parse, publicItems } from "../../tools/public-items.mjs";
import { breaks, exhaustiveItems } from "../../tools/public-shapes.mjs";

function crateOf(source) {
  // Without `std`, rustdoc takes half as long.
  const input = `#![no_std] ${source}`;
  const rustdoc = fileURLToPath(new URL("../../tools/rustdoc-json.sh", import.meta.url));
  const flags = ["-Zunstable-options", "--output-format=json", "--document-hidden-items", "--edition=2024", "-o", "-", "-"];
  return JSON.parse(execFileSync(rustdoc, flags, { input, maxBuffer: 1 << 26 }));
}

const itemsOf = (input) => publicItems(crateOf(input));

const SOURCE = `#[doc(hidden)] pub mod a {
  mod b { pub struct S { pub x: u8, y: u8 } impl S { pub fn f() {} } pub enum E { V { z: u8 } } }
  pub use b::{*, E as Old};
}`;

test("removed and added items are found, through hidden modules, globs and aliases", () => {
  const listed = parse(format(itemsOf(SOURCE)));
  const after = (from, to) => differences(listed, itemsOf(SOURCE.replace(from, to)));
  assert.deepEqual(after("y: u8", "w: u8"), { removed: [], added: [] });
  assert.deepEqual(after("y: u8", "pub y: u8"), { removed: [], added: ["a::S::y"] });
  assert.deepEqual(after("pub fn", "pub(crate) fn"), { removed: ["a::S::f()"], added: [] });
  assert.deepEqual(after("as Old", "as New"), { removed: ["a::Old"], added: ["a::New"] });
  assert.deepEqual(after("z: u8", "").removed, ["a::E::V.z", "a::Old::V.z"]);
});

const RELEASED = `#[doc(hidden)] pub mod a {
  pub struct Plain { pub x: u8 }
  pub struct Tuple(pub u8);
  pub struct Unit;
  pub struct Opaque { pub x: u8, y: u8 }
  pub struct OpaqueTuple(pub u8, u8);
  #[non_exhaustive] pub struct Open { pub x: u8 }
  pub enum Closed { Bare, Pair(u8), Named { x: u8 }, #[non_exhaustive] Loose { x: u8 } }
  #[non_exhaustive] pub enum OpenEnum { Fixed { x: u8 } }
  pub trait Port { fn send(); fn flush() {} }
  pub struct Listed { pub x: u8 }
  pub enum ListedEnum { First(u8) }
  struct Private { x: u8 }
}
pub mod compat { pub use crate::a::{*, Listed as OldListed, Plain as OldPlain}; }`;

const released = parse(format(exhaustiveItems(crateOf(RELEASED))));

function breaksAfter(from, to) {
  assert.ok(RELEASED.includes(from), from);
  return breaks(released, crateOf(RELEASED.replace(from, to)), ["a::Listed", "a::ListedEnum"]);
}

const REFUSED = [
  ["a public field", "Plain {", "Plain { pub n: u8,", /^a::Plain .* field `n` .* Extend a #\[non_exhaustive\] or private type/],
  ["a doc-hidden field", "Plain {", "Plain { #[doc(hidden)] pub n: u8,", /^a::Plain .* field `n`/],
  ["a first private field", "Plain {", "Plain { pub(crate) n: u8,", /^a::Plain .* private field/],
  ["a public tuple field", "Tuple(pub u8)", "Tuple(pub u8, pub u8)", /^a::Tuple .* field `1`/],
  ["a first private tuple field", "Tuple(pub u8)", "Tuple(pub u8, u8)", /^a::Tuple .* private field/],
  ["a field on a unit struct", "Unit;", "Unit { pub n: u8 }", /^a::Unit .* field `n`/],
  ["a variant", "Bare,", "Bare, New(u8),", /^a::Closed .* variant `New`/],
  ["a doc-hidden variant", "Bare,", "Bare, #[doc(hidden)] New,", /^a::Closed .* variant `New`/],
  ["a field on a unit variant", "Bare,", "Bare(u8),", /^a::Closed::Bare .* field `0`/],
  ["a field on a tuple variant", "Pair(u8)", "Pair(u8, u8)", /^a::Closed::Pair .* field `1`/],
  ["a field on a struct variant", "Named {", "Named { n: u8,", /^a::Closed::Named .* field `n`/],
  ["a field on a variant of a non-exhaustive enum", "Fixed {", "Fixed { n: u8,", /^a::OpenEnum::Fixed .* field `n`/],
  ["#[non_exhaustive] on a struct", "pub struct Plain", "#[non_exhaustive] pub struct Plain", /^a::Plain .* Remove the attribute/],
  ["#[non_exhaustive] on an enum", "pub enum Closed", "#[non_exhaustive] pub enum Closed", /^a::Closed .* Remove the attribute/],
  ["#[non_exhaustive] on a variant", "Named {", "#[non_exhaustive] Named {", /^a::Closed::Named .* Remove the attribute/],
  ["#[non_exhaustive] on a type that may grow", "pub struct Listed", "#[non_exhaustive] pub struct Listed", /^a::Listed .* Remove/],
  ["a required method", "fn send();", "fn send(); fn close();", /^a::Port now requires `close`.* Give it a default/],
  ["a required constant", "fn send();", "fn send(); const N: u8;", /^a::Port now requires `N`/],
  ["a required type", "fn send();", "fn send(); type T;", /^a::Port now requires `T`/],
  ["a method that loses its default", "fn flush() {}", "fn flush();", /^a::Port now requires `flush`/],
  ["a field on a renamed type", "pub struct Unit;", "pub struct New(pub u8); pub use New as Unit;", /^a::Unit \(defined as New\) .* field `0`/],
  ["an old path that leads to a larger type", "Plain as OldPlain};", "}; pub struct OldPlain { pub x: u8, pub n: u8 }", /^compat::OldPlain .* `n`/],
];

for (const [change, from, to, expected] of REFUSED) {
  test(`${change} is reported once as a break`, () => {
    const messages = breaksAfter(from, to);
    assert.equal(messages.length, 1, messages.join("\n"));
    assert.match(messages[0], expected);
  });
}

const ALLOWED = [
  ["a field on a struct with a private field", "Opaque {", "Opaque { pub n: u8, m: u8,"],
  ["a field on a tuple struct with a private field", "(pub u8, u8)", "(pub u8, u8, pub u8)"],
  ["#[non_exhaustive] on a struct with a private field", "pub struct Opaque ", "#[non_exhaustive] pub struct Opaque "],
  ["a field on a non-exhaustive struct", "Open {", "Open { pub n: u8, m: u8,"],
  ["a field on a non-exhaustive variant", "Loose {", "Loose { n: u8,"],
  ["a variant on a non-exhaustive enum", "OpenEnum {", "OpenEnum { New,"],
  ["a field on a private struct", "Private {", "Private { n: u8,"],
  ["a trait item with a default", "fn send();", "fn send(); fn close() {} const N: u8 = 0;"],
  ["an inherent method", "pub struct Unit;", "pub struct Unit; impl Unit { pub fn new() {} }"],
  ["a new exhaustive type", "pub struct Unit;", "pub struct Unit; pub enum New { A }"],
  ["a field on a re-exported struct that may grow", "Listed {", "Listed { pub n: u8, m: u8,"],
  ["a variant or its field on an enum that may grow", "First(u8)", "First(u8, u8), Second"],
];

for (const [change, from, to] of ALLOWED) {
  test(`${change} is allowed`, () => assert.deepEqual(breaksAfter(from, to), []));
}
