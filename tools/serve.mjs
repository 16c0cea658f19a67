// `make serve`: runs `trunk serve`, and puts edited scenarios into the served folder itself. Trunk ignores them, because
// it would run Cargo, wasm-bindgen and the post-build hook for each edit.
//
//   node tools/serve.mjs FOLDER PORT

import { spawn } from "node:child_process";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { addDevelopmentSources, readSources, SCENARIO_FOLDERS } from "./build/scenario-files.mjs";
import { startGenerator } from "./build/site-files.mjs";

/** Polling also notices a file that an editor replaces by renaming another, which `fs.watch` can miss. */
const POLL_MS = 250;

const [folder, port] = process.argv.slice(2);
process.env.FAULTLINE_SERVING = "1";

/** Returns a text that changes whenever a scenario does. */
function modificationTimes() {
  let times = "";
  for (const root of SCENARIO_FOLDERS) {
    for (const path of readdirSync(root, { recursive: true, encoding: "utf8" })) {
      times += `${path} ${statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs}\n`;
    }
  }
  return times;
}

let served = modificationTimes();

function update() {
  // A build that is still running reads the scenarios when it ends.
  if (!existsSync(join(folder, "sources.version"))) return;
  const times = modificationTimes();
  if (times === served) return;
  served = times;
  try {
    addDevelopmentSources(folder, readSources(false));
  } catch {
    console.error("The page keeps the previous scenarios.");
    return;
  }
  console.log("Updated the scenarios");
  startGenerator(folder);
}

const trunk = spawn("trunk", ["serve", "--dist", folder, "--port", port], { stdio: "inherit" });
trunk.on("exit", (status) => process.exit(status ?? 1));
process.on("SIGTERM", () => trunk.kill());
setInterval(update, POLL_MS);
