// tools/build/version.mjs, on small bundles in a temporary folder.

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { addVersion } from "../../tools/build/version.mjs";

/** Returns the version of a bundle that holds `files` by their paths, and its versioned page.html. */
function build(t, files) {
  const bundle = mkdtempSync(join(tmpdir(), "faultline-"));
  t.after(() => rmSync(bundle, { recursive: true }));
  for (const [path, content] of Object.entries(files)) writeFileSync(join(bundle, path), content);
  const version = addVersion(bundle, Object.keys(files).sort());
  return { version, html: readFileSync(join(bundle, "page.html"), "utf8") };
}

test("a change to any file changes the version", (t) => {
  const files = { "boot.js": "a", "page.html": "a", "poster.svg": "a", "search.json": "a" };
  const { version } = build(t, files);
  assert.equal(build(t, files).version, version);
  for (const path of Object.keys(files)) assert.notEqual(build(t, { ...files, [path]: "b" }).version, version, path);
});

test("a page gets the version in the URLs of its own code and styles, in place of an earlier one", (t) => {
  const page = (first, second) =>
    `<link href="../../gallery.css${first}"><script src="search.js${second}"></script>
     <a href="https://example.org/embed.js"></a><a href="search.json"></a>`;
  const { version, html } = build(t, { "page.html": page("", "?v=0123456789abcdef") });
  assert.equal(html, page(`?v=${version}`, `?v=${version}`));
});
