// Adds quickjs.js, the engine for users' programs. It contains the wasm, because a classic script also loads where fetch fails.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { buildSync } from "esbuild";
import { addLimits } from "./wasm-limits.mjs";

const PACKAGE = "tools/node_modules/quickjs-wasi";
const ENVIRONMENT = "src/js/env";
/** The package's license file omits the authors of the engine, which has the same license. */
const QUICKJS_COPYRIGHT = `Copyright (c) 2017-2026 Fabrice Bellard
Copyright (c) 2017-2024 Charlie Gordon
Copyright (c) 2023-2026 Ben Noordhuis
Copyright (c) 2023-2026 Saúl Ibarra Corretgé`;

/**
 * @param {string} bundle the folder of the build
 * @param {boolean} release
 */
export function addQuickJsFiles(bundle, release) {
  const wasm = gzipSync(addLimits(readFileSync(`${PACKAGE}/quickjs.wasm`)), { level: 9 }).toString("base64");
  // These are not minified, because they must take the same steps as on the command line.
  const files = readdirSync(ENVIRONMENT).filter((file) => file.endsWith(".cjs"));
  const environment = Object.fromEntries(files.sort().map((file) => [file, readFileSync(join(ENVIRONMENT, file), "utf8")]));
  const contents = `import { loadEngine } from "./engine.js";
    globalThis.faultlineQuickJs = (math) => loadEngine("${wasm}", ${JSON.stringify(environment)}, math);`;
  buildSync({
    stdin: { contents, resolveDir: "static/modules/quickjs" },
    bundle: true,
    minify: release,
    outfile: join(bundle, "quickjs.js"),
  });

  const { name, version } = JSON.parse(readFileSync(`${PACKAGE}/package.json`, "utf8"));
  const license = readFileSync(`${PACKAGE}/LICENSE`, "utf8").replace(/^Copyright.*/m, `${QUICKJS_COPYRIGHT}\n$&`);
  writeFileSync(
    join(bundle, "quickjs.js.LICENSE.txt"),
    `quickjs.js contains QuickJS-NG from ${name} ${version}, with added limits.\n\n${license}`,
  );
}
