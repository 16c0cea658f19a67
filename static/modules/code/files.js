// The file tabs, their menu and the editor below them.

import { button, element, render, tr } from "./dom.js";
import { download } from "./download.js";
import { hasUnsavedCode } from "./drafts.js";
import { Editor } from "./editor.js";
import { ImportError, importFiles, isValidPath, pickedFiles } from "./import.js";
import { lineAfterEdits } from "./lines.js";

/** @import { Code, Row } from "./model" */

export class Files {
  #tabs = element("div", { className: "file-tabs", role: "group", ariaLabel: tr("Files") });
  #menu = element("div", { className: "file-menu", popover: "auto" });
  #banners = element("div", { role: "status" });
  #notice = element("div", { role: "status" });
  #editor = new Editor((text) => this.#type(text));
  #path = "";
  /** @type {Row[]} The error and the selected message. */
  #marked = [];
  #draft;
  #events;

  /**
   * @param {import("./drafts.js").Draft} draft
   * @param {{ onChange: () => void, run: () => void }} events
   */
  constructor(draft, events) {
    this.#draft = draft;
    this.#events = events;
    const add = button("+", () => this.#add(), { ariaLabel: tr("New file"), title: tr("New file") });
    const more = button(`${tr("Files")} ▾`, () => this.#fillMenu(more), { id: "file-menu", popoverTargetElement: this.#menu });
    const bar = element("div", { className: "file-bar" }, this.#tabs, add, element("small", {}, tr("or drop a folder")), more, this.#menu);
    this.element = element("div", { className: "code-files" }, this.#banners, bar, this.#notice, this.#editor.view.dom);
    this.#open(draft.code.main);
  }

  destroy() {
    this.#editor.view.destroy();
  }

  /**
   * Marks lines of the running code, and scrolls to a new mark unless the user is in the middle of an edit.
   * @param {Row[]} rows
   */
  mark(rows) {
    const isNew = (/** @type {Row} */ row) => !this.#marked.some((old) => old.file === row.file && old.line === row.line && old.text === row.text);
    const added = rows.findLast(isNew);
    const isTyping = this.#editor.view.hasFocus && this.#draft.code.files[this.#path] !== this.#draft.running.files[this.#path];
    this.#marked = rows;
    if (added && !isTyping) this.reveal(added, false);
    this.#render();
  }

  /**
   * @param {Row} row
   * @param {boolean} movesCursor
   */
  reveal(row, movesCursor) {
    const line = this.#lineOf(row);
    if (!row.file || !line) return;
    this.#open(row.file);
    this.#editor.reveal(line, movesCursor);
  }

  /** @param {Promise<import("./import.js").Upload[]>} uploads */
  async import(uploads) {
    try {
      const { code, count } = await importFiles(await uploads, this.#draft.code, this.#draft.name);
      this.#replace(code, tr("Files opened: {count}. The entry file is {path}.", { count, path: code.main }));
      this.#events.run();
    } catch (error) {
      const reason = error instanceof ImportError ? error.message : tr("The files cannot be read: {reason}", { reason: String(error) });
      this.#notify("warn", `${tr("Your code is unchanged.")} ${reason}`);
    }
  }

  /** @param {Row} row */
  #lineOf({ file, line }) {
    const { running, code } = this.#draft;
    const exists = file && Object.hasOwn(running.files, file) && Object.hasOwn(code.files, file);
    return exists ? lineAfterEdits(running.files[file], code.files[file], line) : undefined;
  }

  /** @param {string} path */
  #open(path) {
    this.#path = path;
    this.#editor.open(path, this.#draft.code.files[path]);
    this.#render();
    this.#tabs.querySelector("[aria-pressed=true]")?.scrollIntoView({ block: "nearest" });
  }

  #render() {
    const { code, slot } = this.#draft;
    const paths = [code.main, ...Object.keys(code.files).filter((path) => path !== code.main).sort()];
    const entry = paths.length > 1 ? { className: "entry", title: tr("Each node runs this file") } : {};
    render(this.#tabs, [paths, this.#path], () =>
      paths.map((path) => button(path, () => this.#open(path), { ariaPressed: String(path === this.#path), ...(path === code.main && entry) })),
    );
    render(this.#banners, [slot, hasUnsavedCode()], () => [slot === "linked" && this.#linkBanner(), hasUnsavedCode() && this.#storageBanner()]);
    const toMark = (/** @type {Row} */ row) => {
      const line = row.file === this.#path && this.#lineOf(row);
      return line ? [{ line, error: row.kind === "error" ? row.text : undefined }] : [];
    };
    this.#editor.mark(this.#marked.flatMap(toMark));
  }

  #linkBanner() {
    const openOwn = () => {
      this.#draft.openOwn();
      this.#showChange();
      this.#events.run();
    };
    const adopt = () => {
      this.#draft.adopt();
      this.#showChange(this.#path);
    };
    const text = tr("This code came with the link. Yours is kept separately.");
    return banner("", text, button(tr("Open my code"), openOwn), button(tr("Use as my code"), adopt));
  }

  #storageBanner() {
    const save = button(tr("Download"), () => download(this.#draft.code, this.#draft.name));
    return banner("warn", tr("This browser's storage is full or blocked, so your code is not saved."), save);
  }

  /** @param {string} text */
  #type(text) {
    const { main, files } = this.#draft.code;
    this.#draft.edit({ main, files: { ...files, [this.#path]: text } });
    this.#events.onChange();
  }

  #showChange(path = this.#draft.code.main) {
    this.#open(path);
    this.#closeNotice();
    this.#events.onChange();
  }

  /**
   * Makes a change that discards text, and offers to undo it.
   * @param {Code} code
   * @param {string} message
   */
  #replace(code, message) {
    const previous = this.#draft.code;
    this.#draft.replace(code);
    this.#showChange();
    const undo = () => {
      this.#draft.replace(previous);
      this.#showChange();
    };
    this.#notify("", message, button(tr("Undo"), undo));
  }

  /** @type {typeof banner} */
  #notify(tone, text, ...controls) {
    const notice = banner(tone, text, ...controls, button("×", () => this.#closeNotice(), { ariaLabel: tr("Dismiss") }));
    this.#notice.replaceChildren(notice);
    return notice;
  }

  #closeNotice() {
    if (this.element.contains(document.activeElement)) this.#editor.view.focus();
    this.#notice.replaceChildren();
  }

  /** @param {HTMLElement} opener */
  #fillMenu(opener) {
    const [draft, path] = [this.#draft, this.#path];
    /** @type {(text: string, action: () => void, disabled?: boolean) => HTMLElement} */
    const item = (text, action, disabled = false) => {
      const choose = () => {
        this.#menu.hidePopover();
        action();
      };
      return button(text, choose, { disabled });
    };
    const versions = draft.earlierVersions().map(({ code, at }) => {
      const time = new Date(at).toLocaleString(document.documentElement.lang, { dateStyle: "medium", timeStyle: "medium" });
      return item(tr("Restore the code of {time}", { time }), () => this.#replace(code, tr("Restored an earlier version.")));
    });
    this.#menu.replaceChildren(
      item(tr("Rename {path}", { path }), () => this.#rename()),
      item(tr("Make it the entry file"), () => this.#makeEntry(), path === draft.code.main),
      item(tr("Delete {path}", { path }), () => this.#delete(), Object.keys(draft.code.files).length === 1),
      element("hr"),
      item(tr("Add files …"), () => this.#pick({ multiple: true })),
      item(tr("Open a folder …"), () => this.#pick({ webkitdirectory: true })),
      item(tr("Download"), () => download(draft.code, draft.name)),
      element("p", {}, tr("Your code is saved only in this browser, and Safari may erase it after 7 days without a visit. Download it to keep a copy.")),
      element("hr"),
      item(tr("Reset to the starter code"), () => this.#replace(draft.starter, tr("Restored the starter code."))),
      ...versions,
    );
    const { bottom, right } = opener.getBoundingClientRect();
    this.#menu.style.cssText = `--top: ${bottom}px; --right: ${innerWidth - right}px`;
  }

  #add() {
    this.#askForPath("", (path, { main, files }) => ({ main, files: { ...files, [path]: "" } }));
  }

  #rename() {
    const old = this.#path;
    this.#askForPath(old, (path, { main, files: { [old]: text, ...others } }) => ({
      main: main === old ? path : main,
      files: { ...others, [path]: text },
    }));
  }

  #makeEntry() {
    this.#draft.edit({ ...this.#draft.code, main: this.#path });
    this.#showChange();
  }

  #delete() {
    const { main, files: all } = this.#draft.code;
    const files = Object.fromEntries(Object.entries(all).filter(([path]) => path !== this.#path));
    this.#replace({ main: main === this.#path ? Object.keys(files)[0] : main, files }, tr("Deleted {path}.", { path: this.#path }));
  }

  /**
   * @param {string} value the present path
   * @param {(path: string, code: Code) => Code} change
   */
  #askForPath(value, change) {
    const input = element("input", { value, ariaLabel: tr("File name"), placeholder: "lib/log.js", required: true, spellcheck: false, autocapitalize: "off" });
    const form = element("form", {}, input, element("button", {}, tr(value ? "Rename" : "Add")));
    input.oninput = () => input.setCustomValidity("");
    input.onkeydown = ({ key }) => {
      if (key === "Escape") this.#closeNotice();
    };
    form.onsubmit = (event) => {
      event.preventDefault();
      const path = input.value.trim().replace(/(^|\/)[^./]+$/, "$&.js");
      if (!isValidPath(path)) input.setCustomValidity(tr("“{path}” is not a relative path such as lib/node.js.", { path }));
      if (path !== value && Object.hasOwn(this.#draft.code.files, path)) input.setCustomValidity(tr("{path} already exists.", { path }));
      if (!input.reportValidity()) return;
      this.#draft.edit(change(path, this.#draft.code));
      this.#showChange(path);
    };
    this.#notify("naming", tr("File name"), form);
    input.focus();
    input.select();
  }

  /** @param {Partial<HTMLInputElement>} options */
  #pick(options) {
    const input = element("input", { type: "file", ...options });
    input.onchange = () => this.import(Promise.resolve(pickedFiles(input.files ?? [])));
    input.click();
  }
}

/** @type {(tone: string, text: string, ...controls: HTMLElement[]) => HTMLElement} */
const banner = (tone, text, ...controls) => element("div", { className: `code-banner ${tone}` }, element("span", {}, text), ...controls);
