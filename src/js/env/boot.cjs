// The script that an engine runs first. The other files are CommonJS modules, which are compiled when first required.

(/** @type {typeof import("./host.cjs")} */ host) => {
  "use strict";
  /** @type {Record<string, { exports: unknown }>} */
  const modules = Object.create(null);
  modules["./host.cjs"] = { exports: host };

  /** @param {string} path */
  function load(path) {
    // faultline-node.cjs also runs in Node.js, so it uses the public name.
    if (path === "node:readline") path = "./readline.cjs";
    if (!modules[path]) {
      const file = path.slice("./".length);
      const source = `(function (module, require) {"use strict";${host.read(file)}\n})`;
      host.evaluate(source, `node:${file}`, false)((modules[path] = { exports: {} }), load);
    }
    return modules[path].exports;
  }

  // The engine sets `thrown` and `sites` when the heap may be too full to add a property.
  Object.assign(host, { thrown: undefined, sites: [], step() {} });
  load("./globals.cjs");
  load("./turn.cjs");
};
