// Compares the crate's public items, hidden ones included, with tests/public-api.txt.
//
//   make check-api    fails if an item is gone, or is new and not listed
//   make accept-api   lists the new items; it never removes one
//
// cargo-semver-checks skips hidden items and allows additions, and cargo-public-api needs a nightly toolchain. This reads
// only the names in rustdoc's JSON, which RUSTC_BOOTSTRAP makes available on a stable one.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { differences, format, parse, publicItems } from "./public-items.mjs";

const LIST = "tests/public-api.txt";

const flags = ["-Zunstable-options", "--output-format=json", "--document-hidden-items", "--cap-lints=allow"];
execFileSync("cargo", ["rustdoc", "--quiet", "--lib", "--", ...flags], { stdio: "inherit", env: { ...process.env, RUSTDOC: `${process.cwd()}/tools/rustdoc-json.sh` } });
const current = publicItems(JSON.parse(readFileSync(`${process.env.CARGO_TARGET_DIR ?? "target"}/doc/faultline.json`, "utf8")));
const { removed, added } = differences(parse(readFileSync(LIST, "utf8")), current);

for (const name of removed) console.error(`${name} is no longer public. Keep it, or re-export it in src/compat.rs.`);
if (removed.length > 0) process.exit(1);
if (process.argv.includes("--accept")) {
  writeFileSync(LIST, format(current));
} else if (added.length > 0) {
  for (const name of added) console.error(`${name} is public but not listed. Make it pub(crate), or run \`make accept-api\`.`);
  process.exit(1);
}
