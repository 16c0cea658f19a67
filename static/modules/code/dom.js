// Builds elements. Strings always become text nodes, so a user's text is never parsed as HTML.

/** @typedef {Node | string | false | null | undefined} Child */

/** @param {Child[]} children */
const present = (children) => /** @type {(Node | string)[]} */ (children.filter(Boolean));

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @param {Child[]} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function element(tag, properties = {}, ...children) {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...present(children));
  return created;
}

/**
 * @param {string} text
 * @param {() => void} onclick
 * @param {Partial<HTMLButtonElement>} [properties]
 */
export const button = (text, onclick, properties) => element("button", { type: "button", onclick, ...properties }, text);

/**
 * Translates a text and fills in its `{name}` placeholders.
 * @param {string} english
 * @param {Record<string, string | number>} [values]
 */
export function tr(english, values) {
  const text = window.faultlineSays?.(english) ?? english;
  return values ? text.replace(/\{(\w+)\}/g, (_, name) => String(values[name])) : text;
}

/** @type {WeakMap<Element, string>} */
const renderedInputs = new WeakMap();

/**
 * Replaces an element's children if their inputs have changed. The focus stays on the button in the same position.
 * @param {Element} parent
 * @param {unknown} inputs
 * @param {() => Child[]} build
 */
export function render(parent, inputs, build) {
  const key = JSON.stringify([inputs]);
  if (renderedInputs.get(parent) === key) return;
  renderedInputs.set(parent, key);
  const buttons = () => [...parent.querySelectorAll("button")];
  const focused = buttons().findIndex((other) => other === document.activeElement);
  parent.replaceChildren(...present(build()));
  if (focused >= 0) (buttons()[focused] ?? buttons().at(-1) ?? parent.closest("section"))?.focus({ preventScroll: true });
}
