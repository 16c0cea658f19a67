// tools/deploy.sh, against a bare repository in a temporary folder.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const DEPLOY = fileURLToPath(new URL("../../tools/deploy.sh", import.meta.url));

test("a release keeps the archived engines, and stops if it cannot read them", (t) => {
  const root = mkdtempSync(join(tmpdir(), "faultline-"));
  t.after(() => rmSync(root, { recursive: true }));
  const [remote, clone, dist] = ["remote", "clone", "dist"].map((name) => join(root, name));
  const git = (folder, ...args) => execFileSync("git", ["-C", folder, ...args], { encoding: "utf8", stdio: "pipe" }).trim();
  git(root, "init", "--bare", remote);
  git(root, "clone", remote, clone);
  git(clone, "config", "user.name", "release");
  git(clone, "config", "user.email", "release@example.org");
  mkdirSync(dist);
  const release = (engine) => {
    writeFileSync(join(dist, "engine.json"), `[${engine}]`);
    execFileSync("sh", [DEPLOY, dist, `engine ${engine}`], { cwd: clone, stdio: "pipe" });
  };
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
