// Adds font.js, which contains the site's typeface. Unlike a font file, a classic script needs no `font-src` in a content
// security policy, and no CORS headers in a sandboxed frame.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { licenseNotice } from "./workspace-files.mjs";

const PACKAGE = "tools/node_modules/@fontsource/noto-sans";

/** @param {number} weight */
function readFace(weight) {
  return readFileSync(`${PACKAGE}/files/noto-sans-latin-${weight}-normal.woff2`).toString("base64");
}

/** @param {string} bundle the folder of the build */
export function addFontFiles(bundle) {
  const contents = `import { addTypeface } from "./typeface.js";
    globalThis.faultlineFont = addTypeface("${readFace(400)}", "${readFace(600)}");`;
  buildSync({ stdin: { contents, resolveDir: "static/modules" }, bundle: true, minify: true, outfile: join(bundle, "font.js") });
  writeFileSync(join(bundle, "font.js.LICENSE.txt"), `font.js contains two unmodified fonts from ${licenseNotice(PACKAGE)}`);
}
