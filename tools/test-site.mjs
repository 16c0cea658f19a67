// Writes the files of `faultline site` for tools/test.sh. They take minutes, so it copies those that `make serve` has
// generated from the same binary and scenarios.
//
//   node tools/test-site.mjs BINARY FOLDER

import { execFileSync } from "node:child_process";
import { rmSync, statSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { copyCacheNewerThan, isGenerating } from "./build/site-files.mjs";

/** The process ID of an interrupted generator may now belong to another process. */
const MAX_WAIT_MS = 300_000;
const POLL_MS = 500;

const [binary, folder] = process.argv.slice(2);
rmSync(folder, { recursive: true, force: true });

const deadline = Date.now() + MAX_WAIT_MS;
while (isGenerating() && Date.now() < deadline) await sleep(POLL_MS);

if (copyCacheNewerThan(statSync(binary).mtimeMs, folder)) {
  console.log("Reused the posters and scenario pages of the development build");
} else {
  execFileSync(binary, ["site", folder], { stdio: "inherit" });
}
