// The task: its first paragraph, and on request the rest and one hint after another.

import { button, element, render, tr } from "./dom.js";

/** @type {(text: string) => (string | HTMLElement)[]} */
const inline = (text) =>
  text.split(/(`[^`]+`|\*\*[^*`]+\*\*)/).map((part, index) => {
    if (index % 2 === 0) return part;
    return part.startsWith("`") ? element("code", {}, part.slice(1, -1)) : element("b", {}, part.slice(2, -2));
  });

/** @param {string} english */
function paragraph(english) {
  const text = tr(english);
  if (!text.startsWith("- ")) return element("p", {}, ...inline(text));
  return element("ul", {}, ...text.slice(2).split("\n- ").map((item) => element("li", {}, ...inline(item))));
}

/** @param {string} text */
const paragraphs = (text) => text.trim().split("\n\n").map(paragraph);

/** @param {import("./model").Assignment} assignment */
export function taskPanel({ exercise, summary }) {
  const [first, ...rest] = paragraphs(exercise?.task ?? summary);
  const hints = (exercise?.hints ?? []).map((hint) => element("div", { className: "task-hint" }, ...paragraphs(hint)));
  const controls = element("p", { className: "task-controls" });
  const more = element("div", { className: "task-more", tabIndex: 0, role: "group", ariaLabel: tr("Task details"), ariaLive: "polite" });
  let hintCount = 1;

  /** @param {"details" | "hints"} [open] */
  function show(open) {
    /** @type {(text: string, part: "details" | "hints") => HTMLElement} */
    const toggle = (text, part) => button(text, () => show(open === part ? undefined : part), { ariaExpanded: String(open === part) });
    const showNextHint = () => {
      hintCount += 1;
      show("hints");
    };
    render(controls, [open, hintCount], () => [
      rest.length > 0 && toggle(tr("Task details"), "details"),
      hints.length > 0 && toggle(tr("Hints"), "hints"),
      open === "hints" && hintCount < hints.length && button(tr("Another hint"), showNextHint),
    ]);
    more.replaceChildren(...(open ? { details: rest, hints: hints.slice(0, hintCount) }[open] : []));
    more.scrollTop = open === "hints" ? more.scrollHeight : 0;
  }

  show();
  return element("div", { className: "code-task" }, first, controls, more);
}
