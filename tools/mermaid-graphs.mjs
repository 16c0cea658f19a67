// Generates seeded flowcharts, and prints the graphs that Mermaid's parser reads from them as JSON.
// src/editor/mermaid/syntax/tests.rs requires the same graphs. Install the pinned packages outside the checkout:
//
//   npm install --prefix ../mermaid-oracle mermaid@13.0.0 jsdom@29.1.1
//   node tools/mermaid-graphs.mjs ../mermaid-oracle [COUNT] [SEED] > tests/fixtures/mermaid-graphs.json
//
// A case is [text, nodes, edges], a node is [ID, label, shape, subgraph], and an edge is [from, to, heads, dotted, label].
// The generator avoids the deliberate differences that src/editor/mermaid/syntax.rs lists.

import { createRequire } from "node:module";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";

/**
 * The fields of Mermaid's model that are compared.
 * @typedef {object} Model
 * @property {{ id: string, text: string, labelType: string, type?: string }[]} vertices
 * @property {{ start: string, end: string, type: string, stroke: string, text: string, labelType: string }[]} edges
 * @property {{ title: string, labelType: string, nodes: string[] }[]} subgraphs
 */

const [directory, count = "250", seed = "1"] = process.argv.slice(2);
if (!directory) {
  console.error("usage: node tools/mermaid-graphs.mjs DIRECTORY [COUNT] [SEED]");
  process.exit(2);
}
const packages = resolve(directory, "node_modules");
// The package exports no function that returns the model.
const parserPath = resolve(packages, "@mermaid-js/diagram-flowchart/dist/parser/index.js");
/** @type {{ parseFlowchart: (text: string) => { model: Model, diagnostics: { severity: string }[] } }} */
const { parseFlowchart } = await import(pathToFileURL(parserPath).href);
const { JSDOM } = createRequire(import.meta.url)(resolve(packages, "jsdom"));
/** @type {HTMLElement} */
const element = new JSDOM().window.document.body;

const HEADERS = ["graph LR", "graph TD", "flowchart TB", "flowchart RL", "flowchart-elk BT", "graph >", "graph ^", "graph v"];
const IDS = "a b c db api auth orders xray web-1 v1.2 a_b 42 /api/users C++ C# $v it's db:5432 a,b 50% ok? é 数据 styles end1".split(" ");
const TEXTS = [
  ...["A", "Two words", " padded ", "p < 5", "1 < 2 > 0", "#35;1", "#quot;q#quot;", "R&D", "a &amp; b", "#lt;b#gt;", "a<br>b"],
  ...["a<br/>b", "<b>B</b>", "GET /a/*", "/cart", "a/", "10%", "a; b", "a: b, c", "re-try", "ok", "größe", "it's", "end"],
];
const QUOTED_TEXTS = ["a (b) [c]", "a|b", "a --> b", "{a}", "v1.2", "`**B** c`", "`_a_\nb`"];
const BRACKETS = ["[ ]", "( )", "([ ])", "[[ ]]", "[( )]", "(( ))", "((( )))", "> ]", "{ }", "{{ }}", "[/ /]", "[\\ \\]", "[/ \\]", "(- -)"];
const ARROWS = "--> --> --> ---> --- ---- -.-> -..-> -.- ==> === ===> --x --o ---o -.-x ==o <--> <-.-> <==> x--x o--o <--x ~~~".split(" ");
const SPLIT_ARROWS = ["-- -->", "-- ---", "-- --->", "-- --x", "-- --o", "-. .->", "-. .-", "-. ..->", "-. -.->", "== ==>", "== ===", "<-- -->"];
const SEPARATORS = ["\n", "\n", "\n  ", ";", "; ", ";\n", "\n\n", " \n", "\n%% a --> b\n"];
const OTHER_STATEMENTS = [
  ...["classDef k stroke-width:2px", "classDef k fill:#eef,stroke:#33a\n", "linkStyle default stroke:red", "class a,b k"],
  ...['click a "https://example.org/a;b" "c"', "\naccTitle: a; b\n", "\naccDescr {\na --> b\n}\n"],
];
/** An entity after a style, and a Markdown fence. */
const DELIBERATE_DIFFERENCES = [/(style|classDef).*:\S*#.*;/, /^ *~~~ *$/m];
/** Mermaid's names for each variant of `Shape`, except `Other`. */
const SHAPES = {
  Cylinder: ["cylinder", "cyl", "db", "disk", "datastore", "stored-data", "bucket"],
  Pipe: ["subroutine", "fr-rect", "h-cyl", "das"],
  Circle: ["circle", "doublecircle", "dbl-circ"],
  Hexagon: ["hexagon", "hex", "cloud"],
};

let state = Number(seed);
let names = 0;

/**
 * Returns a random integer from 0 to `limit - 1`.
 * @param {number} limit
 */
function below(limit) {
  state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
  return Math.floor((state / 2 ** 32) * limit);
}

/** @param {string[]} choices */
const pick = (choices) => choices[below(choices.length)];
const blank = () => pick(["", " ", " "]);
const label = () => (below(3) ? pick(TEXTS) : `"${pick(below(2) ? TEXTS : QUOTED_TEXTS)}"`);

function properties() {
  const quote = pick(["", "'", '"']);
  const shape = `shape: ${quote}${pick(["rect", "doc", ...Object.values(SHAPES).flat()])}${quote}`;
  const text = pick([`"${pick(TEXTS)}"`, "'it''s, a'", "Two words"]);
  return pick([`@{ ${shape} }`, `@{${shape}, label: ${text}}`, `@{\nlabel: ${text}\n${shape}\n}`]);
}

/** @param {string} id */
function node(id) {
  const [opening, closing] = pick(BRACKETS).split(" ");
  const shape = pick(["", "", "", opening + label() + closing, opening + label() + closing, properties()]);
  return id + shape + (below(10) ? "" : ":::k");
}

function arrow() {
  const [opening, closing] = pick(SPLIT_ARROWS).split(" ");
  const plain = pick(ARROWS);
  const text = pick([plain, plain, `${plain}${blank()}|${label()}|`, `${opening} ${label()} ${closing}`]);
  const before = below(20) ? (below(10) ? blank() : "\n  ") : ` e${names++}@`;
  return (before || (/^[xo]/.test(text) ? " " : "")) + text + (below(15) ? blank() : "\n");
}

function nodes() {
  const id = pick(IDS);
  return below(7) ? node(id) : `${node(id)} & ${node(pick(IDS.filter((other) => other !== id)))}`;
}

function chain() {
  return nodes() + Array.from({ length: Number(pick(["0", "1", "1", "1", "2"])) }, () => arrow() + nodes()).join("");
}

/**
 * @param {number} depth the number of subgraphs around the statement
 * @returns {string}
 */
function statement(depth) {
  const kind = below(10);
  if (kind === 0) return pick(OTHER_STATEMENTS);
  if (kind === 1) {
    const id = pick(IDS);
    return `${id}${pick(SEPARATORS)}style ${id} stroke-width:2px`;
  }
  if (kind > 3 || depth === 3) return chain();
  const id = `s${names++}`;
  const header = pick([id, `${id} words`, `"${id} (a)"`, `${id}${blank()}[${label()}]`]);
  return `subgraph ${header}${pick(["\n", ";", "\ndirection TB\n"])}${statements(depth + 1)}end`;
}

/** @param {number} depth */
function statements(depth) {
  return Array.from({ length: 1 + below(depth ? 2 : 3) }, () => statement(depth) + pick(SEPARATORS)).join("");
}

/**
 * Returns the text that a browser shows for a label.
 * @param {string} html
 * @param {string} labelType
 */
function shown(html, labelType) {
  element.innerHTML = (labelType === "markdown" ? html.replace(/[*_]/g, "") : html).replace(/<br\/?>/g, "\n");
  const lines = (element.textContent ?? "").split("\n").map((line) => line.trim().replace(/\s+/g, " "));
  return lines.filter(Boolean).join("\n");
}

/** @param {Model} model */
function graph({ vertices, edges, subgraphs }) {
  const boxes = vertices.map(({ id, text, labelType, type = "" }) => {
    const shape = Object.entries(SHAPES).find(([, aliases]) => aliases.includes(type))?.[0] ?? "Other";
    const subgraph = subgraphs.find((around) => around.nodes.includes(id));
    return [id, text === id ? "" : shown(text, labelType), shape, subgraph ? shown(subgraph.title, subgraph.labelType) : ""];
  });
  /** @param {string} id */
  const index = (id) => vertices.findIndex((vertex) => vertex.id === id);
  const links = edges
    .filter(({ stroke }) => stroke !== "invisible")
    .map(({ start, end, type, stroke, text, labelType }) => {
      const heads = type === "arrow_open" ? "None" : type.startsWith("double") ? "Both" : "One";
      return [index(start), index(end), heads, Number(stroke === "dotted"), shown(text, labelType)];
    });
  return [boxes, links];
}

const cases = [];
let refused = 0;
while (cases.length < Number(count)) {
  names = 0;
  const text = pick(HEADERS) + pick(["\n", "\n  ", ";"]) + statements(0);
  if (DELIBERATE_DIFFERENCES.some((pattern) => pattern.test(text))) continue;
  const { model, diagnostics } = parseFlowchart(text);
  if (diagnostics.some(({ severity }) => severity === "error")) refused++;
  else cases.push(JSON.stringify([text, ...graph(model)]));
}
console.log(`[\n${cases.join(",\n")}\n]`);
console.error(`${cases.length} flowcharts; Mermaid refused ${refused} others`);
