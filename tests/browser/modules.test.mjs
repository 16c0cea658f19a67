// The page's import of a folder, on the cases that tests/code/modules.rs gives the command line.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { importFiles } from "../../static/modules/code/import.js";

const cases = JSON.parse(readFileSync(new URL("../fixtures/modules.json", import.meta.url), "utf8"));
const source = (content) => (typeof content === "string" ? content.replace(/\S+/g, "require('$&');") : JSON.stringify(content));

test("an imported folder has the same entry file as on the command line", async () => {
  for (const { name, files, loads } of cases) {
    const uploads = Object.entries(files).map(([path, content]) => ({ path: `program/${path}`, file: new File([source(content)], path) }));
    const { code } = await importFiles(uploads, { main: "", files: {} }, "write-echo");
    assert.equal(code.main, loads.at(-1), name);
  }
});
