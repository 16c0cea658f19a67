// The check of the crate's public items, on a small crate of its own. It needs no browser.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { differences, format, parse, publicItems } from "../../tools/public-items.mjs";

function itemsOf(input) {
  const rustdoc = fileURLToPath(new URL("../../tools/rustdoc-json.sh", import.meta.url));
  const flags = ["-Zunstable-options", "--output-format=json", "--document-hidden-items", "--edition=2024", "-o", "-", "-"];
  return publicItems(JSON.parse(execFileSync(rustdoc, flags, { input, maxBuffer: 1 << 26 })));
}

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
