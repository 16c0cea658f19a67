// The build that the browser tests open: the development page or the release bundle.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { IS_LONG } from "./sample.mjs";

export const DIST = process.env.FAULTLINE_DIST ?? fileURLToPath(new URL("../../dist", import.meta.url));

/** Only a development build has sources.js. A run that requests the release bundle skips nothing, whatever the folder contains. */
export const IS_RELEASE = process.env.FAULTLINE_BUILD === "release" || !existsSync(join(DIST, "sources.js"));

/** The options of a test that needs the service worker, the compressed wasm, a downloaded scenario or the zip of a figure. */
export const RELEASE_ONLY = { skip: !IS_RELEASE && "runs in make test BUILD=release" };

/**
 * Returns every case of a sweep for the release bundle, and every `step`th for the development page.
 * @template T
 * @param {T[]} cases
 * @param {number} step
 * @param {number} first the index at which the sample starts
 */
export function sampledInDevelopment(cases, step, first = 0) {
  if (IS_RELEASE || IS_LONG) return cases;
  return cases.filter((_, index) => index % step === first);
}
