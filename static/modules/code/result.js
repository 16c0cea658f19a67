// The cards below the canvas: the selected message, the result of the run or of the check, and the ways on from there.

import { button, element, render, tr } from "./dom.js";

/** @import { Assignment, Model, Row, Send } from "./model" */
/** @import { Child } from "./dom.js" */

/** @type {(tone: string, title: string, ...content: Child[]) => HTMLElement} */
const card = (tone, title, ...content) => element("div", { className: `code-card ${tone}` }, element("h2", {}, title), ...content);

/** @param {Model} model */
export const isChecking = ({ check }) => check.kind === "running" || check.kind === "shrinking";

/**
 * @param {Assignment} assignment
 * @param {Send} send
 * @param {(row: Row) => void} reveal
 */
export function resultPanel({ next }, send, reveal) {
  const [message, outcome, ways] = [element("div"), element("div", { role: "status" }), element("p", { className: "run-ways" })];

  /** @param {Row} row */
  function messageCard(row) {
    const place = row.file && button(tr("Sent at {place}", { place: `${row.file}:${row.line}` }), () => reveal(row), { className: "code-link" });
    const close = button("×", () => send("deselect"), { ariaLabel: tr("Close"), className: "code-link" });
    return card("selected-message", row.label, place, close, element("code", { tabIndex: 0 }, row.text));
  }

  /** @type {(row: Row, index: number) => HTMLElement} */
  function evidenceButton({ kind, time, label, text }, index) {
    const properties = { onclick: () => send("evidence", String(index)), title: tr("Go to this message, sent at {time} s", { time }) };
    return element("button", properties, kind === "lost" && element("b", {}, tr("Lost:"), " "), `${text} `, element("small", {}, label));
  }

  /** @type {(failure: Row, model: Model) => HTMLElement} */
  function failureCard({ label, time, text }, { evidence, error }) {
    const place = error?.file && button(tr("Go to {place}", { place: `${error.file}:${error.line}` }), () => reveal(error));
    const follow = evidence.length > 0 && button(tr("Follow"), () => send("follow"));
    const buttons = element("p", { className: "code-evidence" }, place, ...evidence.map(evidenceButton), follow);
    return card("failed", label || tr("This run fails at {time} s.", { time }), element("p", {}, text), buttons);
  }

  /** @param {Model} model */
  function checkCard({ check, seeds, passed }) {
    if (check.kind === "inconclusive") return card("", check.text);
    if (check.kind === "passed" || check.kind === "solved") {
      const onward = next && button(`${tr("Next:")} ${tr(next[1])}`, () => send("open", next[0]), { className: "code-primary" });
      return card("passed", tr("All goals hold on {seeds} seeds.", { seeds }), onward);
    }
    const isShrinking = check.kind === "shrinking";
    const title = isShrinking ? tr("Found a violation. Shrinking the list of faults…") : tr("{passed} of {seeds} seeds passed …", { passed, seeds });
    const bar = element("progress", { ariaLabel: title, max: seeds, ...(!isShrinking && { value: passed }) });
    return card("", title, isShrinking && element("p", {}, check.text), bar);
  }

  /** @param {boolean} holds */
  const endCard = (holds) =>
    holds
      ? card("", tr("All goals hold in this run."), element("p", {}, tr("Other seeds bring other timings and faults, so check those next.")))
      : card("", tr("This run is inconclusive: not every goal could be checked."));

  /** @param {Model} model */
  function update(model) {
    const { selection, check, passed, failure, evidence, error, goals, isOver, variant, canCompare } = model;
    const holds = goals.length > 0 && goals.every(({ kind }) => kind === "holds" || kind === "unused");
    render(message, selection, () => [selection?.kind === "message" && messageCard(selection)]);
    render(outcome, [check, passed, failure, evidence, error, isOver, isOver && holds], () => [
      check.kind !== "idle" && checkCard(model),
      failure && !isChecking(model) && failureCard(failure, model),
      !failure && check.kind === "idle" && isOver && endCard(holds),
    ]);
    render(ways, [variant, canCompare], () => [
      variant && element("span", { className: "code-muted" }, tr("Run keeps seed {seed} and its faults.", { seed: variant })),
      variant && button(tr("Back to the original run"), () => send("restore"), { className: "code-link" }),
      canCompare && button(tr("Compare with the previous code"), () => send("compare"), { className: "code-link" }),
    ]);
  }

  const section = element("section", { className: "code-result", ariaLabel: tr("Result"), tabIndex: -1 }, message, outcome, ways);
  // The cards take their room from the canvas instead of covering it. A grid row for them would also move the side panels.
  const reserveRoom = () => section.isConnected && document.body.style.setProperty("--result-height", `${section.offsetHeight}px`);
  new ResizeObserver(() => requestAnimationFrame(reserveRoom)).observe(section);
  return { element: section, update };
}
