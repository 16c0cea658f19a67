// The version checks of tools/setup.sh, against programs that only print a version.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const SETUP = fileURLToPath(new URL("../../tools/setup.sh", import.meta.url));

for (const [tool, program, rejected, accepted] of [
  ["hugo", "hugo", "hugo v0.111.3+extended linux/amd64", "hugo v0.146.0+extended linux/amd64"],
  ["browser", "chromium-headless-shell", "Chromium 99.0.4844.51", "Chromium 123.0.6312.58"],
  ["firefox", "firefox-esr", "Mozilla Firefox 115.9.0esr", "Mozilla Firefox 128.0esr"],
  ["geckodriver", "geckodriver", "geckodriver 0.33.0", "geckodriver 1.0.0"],
  ["xz", "xz", "xz (XZ Utils) 5.0.8", "xz (XZ Utils) 5.10.0"],
  ["parallel", "parallel", "parallel [OPTIONS] command -- arguments", "GNU parallel 20221122"],
]) {
  test(`setup accepts ${program} only in a supported version`, (t) => {
    const folder = mkdtempSync(join(tmpdir(), "faultline-"));
    t.after(() => rmSync(folder, { recursive: true }));
    const isAccepted = (version) => {
      writeFileSync(join(folder, program), `#!/bin/sh\necho '${version}'\n`, { mode: 0o755 });
      const env = { PATH: `${folder}:${process.env.PATH}`, FAULTLINE_HOME: folder };
      return spawnSync("sh", [SETUP, "where", tool], { env, encoding: "utf8" }).stdout.startsWith(folder);
    };
    assert.deepEqual([rejected, accepted].map(isAccepted), [false, true]);
  });
}
