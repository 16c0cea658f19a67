// The programs' output up to the cursor. Selecting a node shows only its lines.

import { button, element, render, tr } from "./dom.js";

/** @import { Model, Row } from "./model" */

/** The list follows new lines while it is scrolled to within this many pixels of its end. */
const FOLLOW_MARGIN = 24;

/** @param {(row: Row) => void} reveal */
export function consolePanel(reveal) {
  const heading = element("h2");
  const list = element("ol", { tabIndex: 0, ariaLabel: tr("Console") });
  const empty = element("p", { className: "code-muted" }, tr("Output of console.error() appears here."));
  /** @type {Map<string, HTMLElement>} Lines keep their elements, and so their text selection, as the list grows. */
  let items = new Map();
  let isFollowing = true;
  const follow = () => isFollowing && list.scrollTo(0, list.scrollHeight);
  list.onscroll = () => {
    isFollowing = list.scrollHeight - list.scrollTop - list.clientHeight < FOLLOW_MARGIN;
  };
  new ResizeObserver(follow).observe(list);

  /** @param {Row} row */
  function line(row) {
    const place = row.file && button(`${row.file}:${row.line}`, () => reveal(row), { tabIndex: row.kind === "error" ? 0 : -1 });
    const node = row.kind !== "fault" && element("b", {}, `${row.label} `);
    return element("li", { className: `is-${row.kind}` }, place, element("time", {}, `${row.time} `), node, element("span", {}, row.text));
  }

  /** @param {Model} model */
  function update({ console: lines, selection }) {
    const node = selection?.kind === "node" && selection.label;
    render(heading, node, () => [tr("Console"), node && ` · ${node}`]);
    const previous = items;
    const repeats = new Map();
    items = new Map();
    for (const row of lines.filter(({ label }) => !node || label === node)) {
      const json = JSON.stringify(row);
      const key = json + repeats.set(json, (repeats.get(json) ?? 0) + 1).get(json);
      items.set(key, previous.get(key) ?? line(row));
    }
    previous.forEach((item, key) => items.has(key) || item.remove());
    let next = list.firstChild;
    for (const item of items.values()) {
      if (item === next) next = item.nextSibling;
      else list.insertBefore(item, next);
    }
    empty.hidden = items.size > 0;
    follow();
  }

  return { element: element("section", { className: "code-console", ariaLabel: tr("Console") }, heading, empty, list), update };
}
