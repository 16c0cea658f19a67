// Measures `faultline test --bin` on Linux: node tools/bench/real-time.mjs BINARY [SECONDS…]

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const NODE = fileURLToPath(new URL("real-time-node.mjs", import.meta.url));
const CASES = [
  { workload: "broadcast", nodes: 25, rate: 100, latency: 100 },
  { workload: "unique-ids", nodes: 3, rate: 1_000, latency: 0 },
];
const [binary = "target/release/faultline", ...lengths] = process.argv.slice(2);

/**
 * Returns the CPU time and peak memory of a process without its children, or nothing once it has exited.
 * @param {number | undefined} pid
 */
function readUsage(pid) {
  const peak = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"));
  const [user, system] = readFileSync(`/proc/${pid}/stat`, "utf8").split(" ").slice(13, 15).map(Number);
  return peak && { "CPU, s": (user + system) / 100, "memory, MB": Math.round(Number(peak[1]) / 1_024) };
}

/**
 * @param {(typeof CASES)[number]} options
 * @param {number} seconds
 */
async function measure({ workload, nodes, rate, latency }, seconds) {
  const folder = mkdtempSync(join(tmpdir(), "faultline-"));
  const file = join(folder, "samples");
  const options = `test --json -w ${workload} --node-count ${nodes} --rate ${rate} --latency ${latency} --time-limit ${seconds}`;
  const runner = spawn(binary, [...options.split(" "), "--bin", process.execPath, NODE, file], { stdio: ["ignore", "pipe", "inherit"] });
  let [output, usage] = ["", {}];
  runner.stdout.on("data", (data) => (output += data));
  const sampler = setInterval(() => (usage = readUsage(runner.pid) ?? usage), 100);
  runner.on("exit", () => clearInterval(sampler));
  await once(runner, "close");
  const endedAt = Number(process.hrtime.bigint() / 1_000n);

  const lines = readFileSync(file, "utf8").split("\n");
  rmSync(folder, { recursive: true });
  const [delays, replies] = ["delay", "reply"].map((name) =>
    Float64Array.from(lines.filter((line) => line.startsWith(name)), (line) => Number(line.slice(name.length))).sort(),
  );
  /** @param {number} share */
  const added = (share) => (delays[Math.floor(share * delays.length)] - 1_000 * latency) / 1_000;
  const { verdict, statistics } = JSON.parse(output);
  return {
    run: `${workload}, ${seconds} s: ${verdict}`,
    "operations/s": Math.round(statistics.ok / seconds),
    "median, ms": added(0.5),
    "p99, ms": added(0.99),
    "verdict, ms": Math.round((endedAt - replies[replies.length - 1]) / 1_000),
    ...usage,
  };
}

const rows = [];
for (const options of CASES) {
  for (const seconds of lengths.length > 0 ? lengths.map(Number) : [20, 200]) rows.push(await measure(options, seconds));
}
console.table(rows);
