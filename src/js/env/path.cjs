// node:path. The program's folder is the root and the working directory.

/** @param {string} path */
function normalize(path) {
  /** @type {string[]} */
  const parts = [];
  for (const part of path.split("/")) {
    if (part === ".." && (isAbsolute(path) || (parts.length > 0 && parts.at(-1) !== ".."))) parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return (isAbsolute(path) ? "/" : "") + parts.join("/") || ".";
}

/** @param {string} path */
const isAbsolute = (path) => path.startsWith("/");
/** @param {string[]} paths */
const join = (...paths) => normalize(paths.filter(Boolean).join("/"));
/** @param {string[]} paths */
const resolve = (...paths) => normalize(paths.reduce((base, path) => (isAbsolute(path) ? path : `${base}/${path}`), "/"));
/** @param {string} path */
const dirname = (path) => path.replace(/\/*[^/]*\/*$/, "") || (isAbsolute(path) ? "/" : ".");
/** @param {string} path */
const extname = (path) => /.(\.[^.]*)$/.exec(basename(path))?.[1] ?? "";

/** @param {string} path */
function basename(path, suffix = "") {
  const name = path.split("/").findLast(Boolean) ?? "";
  return suffix && name.endsWith(suffix) ? name.slice(0, -suffix.length) : name;
}

module.exports = { sep: "/", normalize, isAbsolute, join, resolve, dirname, basename, extname };
