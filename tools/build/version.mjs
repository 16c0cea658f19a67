// Puts a build's version into the URLs that its pages load, which keeps caches from mixing two builds.

import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** A relative URL of a script or style sheet. Pages that were copied from an earlier bundle have its version. */
const ASSET_URL = /\b(src|href)="([\w./-]+\.(?:js|css))(?:\?v=\w+)?"/g;
const VERSION_DIGITS = 16;

/**
 * Adds the version to every page, and returns it. It is a hash of all files, because the service worker downloads pages and
 * images by version too.
 * @param {string} bundle the folder of the build
 * @param {string[]} paths its files, sorted
 */
export function addVersion(bundle, paths) {
  const hash = createHash("sha256");
  for (const path of paths) hash.update(path).update(readFileSync(join(bundle, path)));
  const version = hash.digest("hex").slice(0, VERSION_DIGITS);

  for (const page of paths.filter((path) => path.endsWith(".html"))) {
    const file = join(bundle, page);
    writeFileSync(file, readFileSync(file, "utf8").replace(ASSET_URL, `$1="$2?v=${version}"`));
  }
  return version;
}
