// Measures what request types cost, on Linux: node tools/bench/types.mjs BINARY [OTHER_BINARY]
//
// The other binary, such as an earlier release, runs only the design without types.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const TYPE_COUNTS = [0, 2, 8, 16, 32];
const ROUNDS = 9;
const [binary = "target/release/faultline", other] = process.argv.slice(2);

/**
 * Returns a shop with the same load for any number of types. Half of the types call the provider.
 * @param {number} count
 */
function design(count) {
  const types = Array.from({ length: count }, (_, index) => `type${index}`);
  const clients = { rate: 1_000, ...(count > 0 && { mix: types.join(", ") }) };
  const kinds = { users: "generator", lb: "dispatcher", api: "server", db: "sql-database", pay: "external-api" };
  const groups = Object.entries(kinds).map(([name, kind]) => ({ name, kind, ...(name === "users" ? { config: clients } : { cores: 200 }) }));
  const payments = count > 0 ? { types: types.slice(count / 2).join(", ") } : {};
  const links = [["users", "lb"], ["lb", "api"], ["api", "db"], ["api", "pay"]].map((between) => {
    return { between, call: between[1] === "pay" ? payments : {}, delay: { constant: "5ms" } };
  });
  return JSON.stringify({ name: "shop", title: "Shop", duration: "60s", groups, links });
}

/**
 * Returns the milliseconds and the peak kilobytes of one run.
 * @param {string} program
 * @param {string} file
 */
async function measure(program, file) {
  const start = performance.now();
  const run = spawn(program, ["run", file], { stdio: ["ignore", "ignore", "inherit"] });
  let peak = 0;
  const sampler = setInterval(() => (peak = Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${run.pid}/status`, "utf8"))?.[1] ?? peak)), 20);
  const [status] = await once(run, "exit");
  clearInterval(sampler);
  if (status !== 0) throw new Error(`${program} exited with ${status}`);
  return [performance.now() - start, peak];
}

const folder = mkdtempSync(join(tmpdir(), "faultline-"));
const cases = [...TYPE_COUNTS.map((types) => ({ program: binary, types })), ...(other ? [{ program: other, types: 0 }] : [])];
/** @type {number[][][]} */
const samples = cases.map(() => []);
// The cases take turns, so that a slow minute affects all of them.
for (let round = 0; round < ROUNDS; round++) {
  for (const [index, { program, types }] of cases.entries()) {
    writeFileSync(join(folder, "shop.json"), design(types));
    samples[index].push(await measure(program, join(folder, "shop.json")));
  }
}
rmSync(folder, { recursive: true });
const median = (/** @type {number[]} */ values) => Math.round(values.sort((a, b) => a - b)[values.length >> 1]);
console.table(cases.map((one, index) => ({ ...one, ms: median(samples[index].map(([ms]) => ms)), kB: median(samples[index].map(([, kB]) => kB)) })));
