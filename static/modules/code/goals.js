// The verdicts at the cursor, and the clients' measurements.

import { element, render, tr } from "./dom.js";

/** @import { Model } from "./model" */

const VERDICTS = { holds: ["✓", "holds"], violated: ["✗", "violated"], pending: ["○", "not checked yet"], unknown: ["?", "inconclusive"], unused: ["–", "not checked"] };

/** @param {Model["goals"][number]} goal */
function goalItem({ kind, label, text }) {
  const [symbol, verdict] = VERDICTS[kind];
  const icon = element("span", { role: "img", ariaLabel: tr(verdict) }, symbol);
  return element("li", { className: `is-${kind}`, title: tr(text) }, icon, tr(label), ["unknown", "unused"].includes(kind) && element("small", {}, tr(text)));
}

export function goalsPanel() {
  const [heading, list, measured] = [element("h2"), element("ul"), element("dl")];

  /** @param {Model} model */
  function update({ goals, figures, isOver }) {
    render(heading, isOver, () => [tr(isOver ? "Goals" : "Goals so far")]);
    render(list, goals, () => goals.map(goalItem));
    render(measured, figures, () => figures.map(({ label, text }) => element("div", {}, element("dt", {}, tr(label)), element("dd", {}, text))));
  }

  return { element: element("section", { className: "code-goals", ariaLabel: tr("Goals"), tabIndex: 0 }, heading, list, measured), update };
}
