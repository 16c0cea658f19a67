// CodeMirror, with an undo history per file and marks on the lines that the run refers to.

import { autocompletion, closeBrackets, closeBracketsKeymap } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { javascriptLanguage, localCompletionSource } from "@codemirror/lang-javascript";
import { bracketMatching, indentOnInput, syntaxHighlighting } from "@codemirror/language";
import { EditorState, StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, highlightSpecialChars, keymap, lineNumbers, WidgetType } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";
import { element, tr } from "./dom.js";

/** @typedef {{ line: number, error?: string }} Mark A mark without an error is on the line that sent a message. */

class ErrorNote extends WidgetType {
  /** @param {string} text */
  constructor(text) {
    super();
    this.text = text;
  }

  /** @param {ErrorNote} other */
  eq(other) {
    return other.text === this.text;
  }

  toDOM() {
    return element("div", { className: "error-note" }, this.text);
  }
}

/** @type {import("@codemirror/state").StateEffectType<Mark[]>} */
const setMarks = StateEffect.define();

const marksField = StateField.define({
  create: () => Decoration.none,
  update(decorations, { effects, changes, newDoc }) {
    /** @type {Mark[] | undefined} */
    const marks = effects.find((effect) => effect.is(setMarks))?.value;
    const decorate = (/** @type {Mark} */ { line, error }) => {
      const { from, to } = newDoc.line(line);
      const note = error ? [Decoration.widget({ widget: new ErrorNote(error), block: true, side: 1 }).range(to)] : [];
      return [Decoration.line({ class: error ? "error-line" : "sent-line" }).range(from), ...note];
    };
    return marks ? Decoration.set(marks.flatMap(decorate), true) : decorations.map(changes);
  },
  provide: (field) => EditorView.decorations.from(field),
});

const EXTENSIONS = [
  lineNumbers(),
  history(),
  highlightSpecialChars(),
  indentOnInput(),
  bracketMatching(),
  closeBrackets(),
  autocompletion({ override: [localCompletionSource], activateOnTyping: false, icons: false }),
  javascriptLanguage,
  syntaxHighlighting(classHighlighter),
  EditorView.lineWrapping,
  // Mod-Enter runs the code.
  keymap.of([...closeBracketsKeymap, ...defaultKeymap.filter(({ key }) => key !== "Mod-Enter"), ...historyKeymap, indentWithTab]),
  marksField,
];

export class Editor {
  /** @type {Map<string, EditorState>} */
  #states = new Map();
  #path = "";
  #marks = "";

  /** @param {(text: string) => void} onChange */
  constructor(onChange) {
    this.view = new EditorView({
      dispatchTransactions: (transactions, view) => {
        view.update(transactions);
        if (!transactions.some(({ docChanged }) => docChanged)) return;
        this.#marks = "";
        // Half of a surrogate pair has no UTF-8 form.
        onChange(view.state.doc.toString().replace(/\p{Surrogate}/gu, "\ufffd"));
      },
    });
  }

  /**
   * @param {string} path
   * @param {string} text
   */
  open(path, text) {
    this.#states.set(this.#path, this.view.state);
    const known = this.#states.get(path);
    const labels = { "aria-label": path, "aria-description": tr("Tab indents. To leave the editor, press Escape and then Tab."), tabindex: "0" };
    const extensions = [EXTENSIONS, EditorView.contentAttributes.of(labels)];
    const state = known?.doc.toString() === text ? known : EditorState.create({ doc: text, extensions });
    if (state === this.view.state) return;
    [this.#path, this.#marks] = [path, ""];
    this.view.setState(state);
    this.view.dispatch({ scrollIntoView: true });
  }

  /** @param {Mark[]} marks */
  mark(marks) {
    const key = JSON.stringify(marks);
    if (key !== this.#marks) this.view.dispatch({ effects: setMarks.of(marks) });
    this.#marks = key;
  }

  /**
   * @param {number} line
   * @param {boolean} movesCursor
   */
  reveal(line, movesCursor) {
    const anchor = this.view.state.doc.line(line).to;
    this.view.dispatch({ effects: EditorView.scrollIntoView(anchor, { y: "center" }), selection: movesCursor ? { anchor } : undefined });
    if (movesCursor) this.view.focus();
  }
}
