// Joins the panels of one scenario to its draft and to the player.

import { consolePanel } from "./console.js";
import { button, element, render, tr } from "./dom.js";
import { Draft, isSameCode, recordSolved } from "./drafts.js";
import { Files } from "./files.js";
import { goalsPanel } from "./goals.js";
import { isChecking, resultPanel } from "./result.js";
import { taskPanel } from "./task.js";

/** @import { Assignment, Model, Row, Send } from "./model" */

const RUN_KEYS = /Mac|iPhone|iPad/.test(navigator.userAgent) ? "⌘↵" : "Ctrl+Enter";
/** A narrow screen shows one of these at a time. */
const SHEETS = { code: "Code", result: "Result", state: "State", console: "Console" };

export class Workspace {
  #actions = element("div", { className: "code-actions" });
  #sheetTabs = element("nav", { className: "code-sheets" });
  #language = document.documentElement.lang;
  #isRecorded = false;
  /** False during the first run of the starter code, whose failure must not hide the task. */
  #awaitsResult;
  #draft;
  #send;
  #model;
  #panels;

  /**
   * @param {Assignment} assignment
   * @param {Model} model
   * @param {Send} send
   */
  constructor(assignment, model, send) {
    this.#draft = new Draft(assignment);
    this.#send = send;
    this.#model = model;
    this.#awaitsResult = !assignment.isUntouched;
    this.files = new Files(this.#draft, { onChange: () => this.#renderCode(), run: () => this.run() });
    const reveal = (/** @type {Row} */ row) => {
      this.#showSheet("code");
      this.files.reveal(row, true);
    };
    this.#panels = [resultPanel(assignment, send, reveal), goalsPanel(), consolePanel(reveal)];
    const pane = element("section", { className: "code-pane", ariaLabel: tr("Code"), tabIndex: -1 }, taskPanel(assignment), this.files.element, this.#actions);
    const [result, goals, output] = this.#panels.map((panel) => panel.element);
    this.element = element("div", { className: "code-panels" }, this.#sheetTabs, pane, element("div", { className: "code-verdicts" }, result, goals), output);
    this.#showSheet(model.failure && this.#awaitsResult ? "result" : "code");
    if (this.#draft.resumes && this.#isEdited()) queueMicrotask(() => this.run());
  }

  /**
   * Follows a new document. Returns false if it needs a workspace of its own, as another link's code does.
   * @param {Assignment} assignment
   */
  follow({ name, code }) {
    return name === this.#draft.name && this.#language === document.documentElement.lang && this.#draft.follow(code);
  }

  /** @param {Model} model */
  update(model) {
    const hasJustFailed = model.failure && !this.#model.failure;
    // An error is shown at its line.
    if (hasJustFailed && this.#awaitsResult && !model.error?.file && !this.#isEdited()) this.#showSheet("result");
    this.#model = model;
    this.#panels.forEach((panel) => panel.update(model));
    this.#renderCode();
    if (model.check.kind === "solved" && this.#draft.slot === "own" && !this.#isRecorded) {
      recordSolved(this.#draft.name);
      this.#isRecorded = true;
    }
  }

  run() {
    this.#awaitsResult = true;
    this.#send("run", this.#draft.submit());
  }

  runToEnd() {
    this.#send("skip", this.#draft.submit());
    this.#showSheet("result");
  }

  #check() {
    this.#send("focus");
    this.#send("check", this.#draft.submit());
    this.#showSheet("result");
  }

  #isEdited() {
    return !isSameCode(this.#draft.code, this.#draft.running);
  }

  #renderCode() {
    const { error, selection, seeds } = this.#model;
    const [isEdited, isBusy] = [this.#isEdited(), isChecking(this.#model)];
    this.files.mark([error, selection].flatMap((row) => (row?.file ? [row] : [])));
    render(this.#actions, [isEdited, isBusy, seeds], () => [
      element("button", { id: "run-code", className: isEdited ? "edited" : "", onclick: () => this.run() }, tr(isEdited ? "Run the edits" : "Run the code"), " ", element("kbd", {}, RUN_KEYS)),
      button(tr("Run to the end"), () => this.runToEnd(), { id: "run-to-end", title: `Shift+${RUN_KEYS}` }),
      isBusy
        ? button(tr("Cancel"), () => this.#send("cancel"), { id: "check-code" })
        : button(tr("Check on {seeds} seeds", { seeds }), () => this.#check(), { id: "check-code", className: "code-primary" }),
    ]);
  }

  /** @param {string} shown */
  #showSheet(shown) {
    this.element.dataset.sheet = shown;
    render(this.#sheetTabs, shown, () =>
      Object.entries(SHEETS).map(([sheet, title]) => button(tr(title), () => this.#showSheet(sheet), { value: sheet, ariaPressed: String(sheet === shown) })),
    );
  }
}
