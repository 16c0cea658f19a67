// Saves a program to the user's disk.

import { strToU8, zipSync } from "fflate";
import { element } from "./dom.js";

const URL_LIFETIME_MS = 60_000;

/**
 * Downloads a single file as it is, and several as a zip archive of one folder.
 * @param {import("./model").Code} code
 * @param {string} name
 */
export function download({ main, files }, name) {
  const entries = Object.entries(files).map(([path, text]) => [`${name}/${path}`, strToU8(text)]);
  const content = entries.length > 1 ? new Uint8Array(zipSync(Object.fromEntries(entries))) : files[main];
  const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  element("a", { href, download: entries.length > 1 ? `${name}.zip` : main.replace(/^.*\//, "") }).click();
  setTimeout(() => URL.revokeObjectURL(href), URL_LIFETIME_MS);
}
