// tools/deploy.sh and the site that the workflow makes of its branch, against a bare repository in a temporary folder.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const DEPLOY = fileURLToPath(new URL("../../tools/deploy.sh", import.meta.url));
const WORKFLOW = readFileSync(new URL("../../.github/workflows/ci.yml", import.meta.url), "utf8");

// The user's configuration could sign commits, run hooks or rename the remote.
process.env.GIT_CONFIG_GLOBAL = "/dev/null";
process.env.GIT_CONFIG_NOSYSTEM = "1";

const git = (folder, ...args) => execFileSync("git", ["-C", folder, ...args], { encoding: "utf8", stdio: "pipe" }).trim();

/** Creates a remote and its clone. `release` deploys a bundle with that engine revision, which holds `files` by their paths. */
function repository(t) {
  const root = mkdtempSync(join(tmpdir(), "faultline-"));
  t.after(() => rmSync(root, { recursive: true }));
  const [remote, clone] = ["remote", "clone"].map((name) => join(root, name));
  git(root, "init", "--bare", remote);
  git(root, "clone", remote, clone);
  git(clone, "config", "user.name", "release");
  git(clone, "config", "user.email", "release@example.org");
  const release = (engine, files = {}) => {
    const dist = mkdtempSync(join(root, "dist-"));
    for (const [path, content] of Object.entries({ ...files, "engine.json": `[${engine}]` })) writeFileSync(join(dist, path), content);
    execFileSync("sh", [DEPLOY, dist, `engine ${engine}`], { cwd: clone, stdio: "pipe" });
  };
  return { root, remote, clone, release };
}

test("the folder that the workflow uploads to Pages has the newest build and every archived engine", (t) => {
  const { root, remote, release } = repository(t);
  release(1, { "index.html": "0.1", "removed.js": "0.1" });
  release(2, { "index.html": "0.2" });
  release(2, { "index.html": "0.3" });

  const job = WORKFLOW.slice(WORKFLOW.indexOf("\n  deploy:"));
  const input = (action, name) => new RegExp(`uses: actions/${action}@[^]*? ${name}: (.+)`).exec(job)[1];
  git(root, "clone", "--branch", input("checkout", "ref"), remote, input("checkout", "path"));
  const uploaded = join(root, input("upload-pages-artifact", "path"));
  const paths = readdirSync(uploaded, { recursive: true }).filter((path) => !path.startsWith(".") && statSync(join(uploaded, path)).isFile());
  assert.deepEqual(Object.fromEntries(paths.map((path) => [path, readFileSync(join(uploaded, path), "utf8").trim()])), {
    "index.html": "0.3",
    "engine.json": "[2]",
    "engines.json": "[1,2]",
    "v/1/index.html": "0.1",
    "v/1/removed.js": "0.1",
    "v/1/engine.json": "[1]",
    "v/2/index.html": "0.3",
    "v/2/engine.json": "[2]",
  });
});

test("a release keeps the archived engines, and stops if it cannot read them", (t) => {
  const { root, remote, clone, release } = repository(t);
  const engines = () => git(remote, "show", "gh-pages:engines.json");

  release(1);
  release(2);
  assert.equal(engines(), "[1,2]");
  assert.equal(git(remote, "show", "gh-pages:v/1/engine.json"), "[1]");
  assert.equal(git(remote, "rev-list", "--count", "gh-pages"), "1");

  // Fetching fails, although pushing would work.
  git(clone, "config", "remote.origin.pushurl", remote);
  git(clone, "config", "remote.origin.url", join(root, "moved"));
  assert.throws(() => release(3));
  assert.equal(engines(), "[1,2]");
  renameSync(remote, join(root, "moved"));
  git(clone, "config", "--unset", "remote.origin.pushurl");
  release(3);
  assert.equal(git(join(root, "moved"), "show", "gh-pages:engines.json"), "[1,2,3]");
});
