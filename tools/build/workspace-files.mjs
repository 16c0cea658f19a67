// Adds the code workspace to a build: one classic script with its styles, and the licenses of the packages in it.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync, transformSync } from "esbuild";

const SOURCES = "static/modules/code";
const PACKAGE_FOLDER = /^.*node_modules\/(@[^/]+\/)?[^/]+/;

/** @param {string} folder of an npm package */
export function licenseNotice(folder) {
  const { name, version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return `${name} ${version}\n\n${readFileSync(join(folder, "LICENSE"), "utf8")}`;
}

/**
 * @param {string} bundle the folder of the build
 * @param {boolean} minify
 */
export function addWorkspaceFiles(bundle, minify) {
  const styles = transformSync(readFileSync(`${SOURCES}/workspace.css`, "utf8"), { loader: "css", minify }).code;
  const { metafile } = buildSync({
    entryPoints: [`${SOURCES}/main.js`],
    outfile: join(bundle, "workspace.js"),
    nodePaths: ["tools/node_modules"],
    define: { WORKSPACE_STYLES: JSON.stringify(styles) },
    banner: { js: "/*! Licenses: workspace.js.LICENSE.txt */" },
    bundle: true,
    metafile: true,
    minify,
  });
  const packages = new Set(Object.keys(metafile.inputs).flatMap((path) => PACKAGE_FOLDER.exec(path)?.[0] ?? []));
  const notices = ["workspace.js contains unmodified parts of these packages.", ...[...packages].sort().map(licenseNotice)];
  writeFileSync(join(bundle, "workspace.js.LICENSE.txt"), notices.join("\n\n"));
}
