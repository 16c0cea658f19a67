// Compares the crate's public items, hidden ones included, with tests/public-api.txt.
//
//   make check-api                        fails if an item is gone or not listed, or if a released exhaustive type grew
//   make accept-api                       lists the new items; it never removes one or lets a released type grow
//   node tools/public-api.mjs --release   runs the check, then records the exhaustive types as released
//
// cargo-semver-checks skips hidden items and allows additions, and cargo-public-api needs a nightly toolchain. This reads
// rustdoc's JSON, which RUSTC_BOOTSTRAP makes available on a stable one.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { differences, format, parse, publicItems } from "./public-items.mjs";
import { breaks, exhaustiveItems } from "./public-shapes.mjs";

const LIST = "tests/public-api.txt";
const RELEASED = "tests/public-api-released.txt";
const MAY_GROW = "tests/public-api-may-grow.txt";

const flags = ["-Zunstable-options", "--output-format=json", "--document-hidden-items", "--cap-lints=allow"];
execFileSync("cargo", ["rustdoc", "--quiet", "--lib", "--", ...flags], { stdio: "inherit", env: { ...process.env, RUSTDOC: `${process.cwd()}/tools/rustdoc-json.sh` } });
const crate = JSON.parse(readFileSync(`${process.env.CARGO_TARGET_DIR ?? "target"}/doc/faultline.json`, "utf8"));
const current = publicItems(crate);
const { removed, added } = differences(parse(readFileSync(LIST, "utf8")), current);
const mayGrow = readFileSync(MAY_GROW, "utf8").split(/\r?\n/).filter((line) => line && !line.startsWith("#"));
const broken = breaks(parse(readFileSync(RELEASED, "utf8")), crate, mayGrow);

for (const name of removed) console.error(`${name} is no longer public. Keep it, or re-export it in src/compat.rs.`);
for (const message of broken) console.error(message);
if (removed.length > 0 || broken.length > 0) process.exit(1);
if (process.argv.includes("--accept")) {
  writeFileSync(LIST, format(current));
} else if (added.length > 0) {
  for (const name of added) console.error(`${name} is public but not listed. Make it pub(crate), or run \`make accept-api\`.`);
  process.exit(1);
}
if (process.argv.includes("--release")) writeFileSync(RELEASED, format(exhaustiveItems(crate)));
