// Shows one node's standard error, scrolled to the cursor.

import { button, byId } from "./dom.js";
import { partitionPoint, run, seconds } from "./run.js";

/** As in style.css, in pixels. */
const LINE_HEIGHT = 18;
/** The lines after the cursor that are kept in view. */
const LINES_AHEAD = 2;

export class LogPanel {
  /** @type {Map<number, HTMLElement>} */
  #buttons = new Map();
  #pastLines = -1;
  node = -1;

  /** @param {(node: number) => void} onSelect */
  constructor(onSelect) {
    run.nodes.forEach(({ name, role }, node) => {
      if (role === "node") this.#buttons.set(node, button(name, () => onSelect(node)));
    });
    byId("log-nodes").append(...this.#buttons.values());
    this.select([...this.#buttons.keys()][0]);
  }

  /** @param {number | undefined} node It is ignored unless it runs the program. */
  select(node) {
    if (node === undefined || node === this.node || !this.#buttons.has(node)) return;
    [this.node, this.#pastLines] = [node, -1];
    for (const [other, element] of this.#buttons) element.ariaPressed = String(other === node);
    const { name, log } = run.nodes[node];
    const lines = log.map(({ at, text }) => `${seconds(at).padStart(9)}  ${text}`);
    byId("log-text").textContent = lines.join("\n") || `${name} wrote nothing to standard error.`;
  }

  /** @param {import("./run.js").Position} cursor */
  draw(cursor) {
    const { log } = run.nodes[this.node];
    const pastLines = log.length > 0 ? partitionPoint(log, ({ at }) => at <= cursor.at) : 1;
    if (pastLines === this.#pastLines) return;
    this.#pastLines = pastLines;
    byId("log-text").style.setProperty("--past-height", `${pastLines * LINE_HEIGHT}px`);
    byId("log").scrollTop = (pastLines + LINES_AHEAD) * LINE_HEIGHT - byId("log").clientHeight;
  }
}
