// The Jekyll include, rendered by LiquidJS in its Jekyll mode, and the MDX component, rendered by React.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { load } from "./harness.mjs";

const path = (name) => fileURLToPath(new URL(`../../${name}`, import.meta.url));
const HOME = "https://example.org/app/";

function jekyll(parameters) {
  const liquid = new (load("liquidjs").Liquid)({ root: path("integrations/jekyll/_includes"), jekyllInclude: true });
  liquid.registerFilter("relative_url", (url) => `/blog/${url}`);
  return liquid.parseAndRenderSync(`{% include faultline.html ${parameters} %}`, { site: { faultline: HOME } });
}

test("the Jekyll include accepts every form of a link", () => {
  for (const [src, link] of [
    ["raft", "#1.raft"],
    ["1.raft", "#1.raft"],
    ["1~raft.at~2s.end", "#1~raft.at~2s.end"],
    ["#1%7Eraft.end", "#1%7Eraft.end"],
    [`${HOME}#1.raft`, "#1.raft"],
    [`${HOME}index.html#1.raft`, "#1.raft"],
    [`${HOME}?lang=zh-Hans#1.raft`, "?lang=zh-Hans#1.raft"],
    ["https://example.org/app#1.raft", "#1.raft"],
  ]) {
    const urls = [...jekyll(`src="${src}"`).matchAll(/ src="([^"]*)"/g)].map((match) => match[1]);
    assert.deepEqual(urls, [`${HOME}embed.js`, HOME + link, `${HOME}posters/raft-light.svg`], src);
  }
});

test("the Jekyll include finds a downloaded figure under the site's path", () => {
  const html = jekyll('src="faultline/engine-1/index.html#1.raft" picture="faultline/raft.svg"');
  const urls = [...html.matchAll(/ src="([^"]*)"/g)].map((match) => match[1]);
  assert.deepEqual(urls, ["engine-1/embed.js", "engine-1/#1.raft", "raft.svg"].map((url) => `/blog/faultline/${url}`));
});

test("the Jekyll include escapes a caption exactly once", () => {
  assert.match(jekyll('src="raft" caption="<i> &lt;b&gt;"'), / caption="&lt;i&gt; &lt;b&gt;"/);
});

test("the MDX component is a client component and takes its height as a number or a string", () => {
  const source = readFileSync(path("integrations/mdx/Faultline.jsx"), "utf8");
  const { code } = createRequire(path("tools/"))("esbuild").transformSync(source, { loader: "jsx", jsx: "automatic", format: "cjs" });
  assert.match(code, /^"use client";/);
  const module = { exports: {} };
  new Function("module", "require", code)(module, load);
  const render = (props) => load("react-dom/server").renderToStaticMarkup(load("react").createElement(module.exports.Faultline, props));
  for (const [height, style] of [[300, "300px"], ["300", "300px"], ["20rem", "20rem"]]) {
    const html = render({ src: `${HOME}index.html?lang=zh-Hans#1%7Eraft.end`, height });
    assert(html.includes(`style="height:${style}"`) && html.includes(`src="${HOME}posters/raft-light.svg"`), html);
  }
});
