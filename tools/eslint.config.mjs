// Lints every JavaScript file that unchecked.json does not list. Patterns are relative to the repository's root.

import { readFileSync } from "node:fs";
import js from "@eslint/js";
import globals from "globals";

/** @type {{ exclude: string[] }} */
const unchecked = JSON.parse(readFileSync(new URL("unchecked.json", import.meta.url), "utf8"));

export default [
  { ignores: ["target/", "dist/", ...unchecked.exclude.map((path) => path.replace("../", ""))] },
  js.configs.recommended,
  {
    files: ["**/*.{js,mjs,cjs,jsx}"],
    languageOptions: { globals: globals.browser, parserOptions: { ecmaFeatures: { jsx: true } } },
    rules: { eqeqeq: "error", "no-var": "error", "prefer-const": "error" },
  },
  { files: ["static/course/**/*.js"], languageOptions: { sourceType: "commonjs" } },
  // Tools and tests run in Node, and pass functions to the browser.
  { files: ["tools/**", "tests/**"].map((folder) => `${folder}/*.{js,mjs,cjs}`), languageOptions: { globals: globals.node } },
];
