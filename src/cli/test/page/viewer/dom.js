// Builds elements. A program's output enters the page only as text.

/** @typedef {{ x: number, y: number }} Point */

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {string} id */
export const inputById = (id) => /** @type {HTMLInputElement} */ (byId(id));

/**
 * @param {string} text
 * @param {() => void} onclick
 */
export const button = (text, onclick) => Object.assign(document.createElement("button"), { textContent: text, onclick });

/**
 * Appends an SVG element.
 * @param {Element} parent
 * @param {string} tag
 * @param {Record<string, string | number>} attributes
 */
export function shape(parent, tag, attributes, text = "") {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.textContent = text;
  return parent.appendChild(element);
}

/** @type {(value: number, min: number, max: number) => number} */
export const clamp = (value, min, max) => Math.max(min, Math.min(max, value));

/** @type {(from: Point, to: Point, share: number) => Point} */
export const between = (from, to, share) => ({ x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share });

/** @type {(from: Point, to: Point) => number} */
export const distance = (from, to) => Math.hypot(to.x - from.x, to.y - from.y);

/** Collects lines into one path per class, so that thousands of messages need few elements. */
export class Strokes {
  /** @type {Map<string, string>} */
  #paths = new Map();

  /**
   * @param {string} style
   * @param {Point[]} points
   */
  line(style, ...points) {
    const path = points.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`).join("L");
    this.#paths.set(style, `${this.#paths.get(style) ?? ""}M${path}`);
  }

  /**
   * @param {string} style
   * @param {Point} from
   * @param {Point} to
   */
  arrow(style, from, to) {
    const angle = Math.atan2(from.y - to.y, from.x - to.x);
    const [left, right] = [angle - 0.45, angle + 0.45].map((turn) => ({ x: to.x + 7 * Math.cos(turn), y: to.y + 7 * Math.sin(turn) }));
    this.line(style, from, to);
    this.line(style, left, to, right);
  }

  /** @param {Point} center */
  cross({ x, y }) {
    for (const dy of [-4, 4]) this.line("cross", { x: x - 4, y: y - dy }, { x: x + 4, y: y + dy });
  }

  /** @param {Element} parent */
  appendTo(parent, opacity = 1) {
    for (const [style, d] of this.#paths) shape(parent, "path", { class: style, d, opacity });
  }
}
