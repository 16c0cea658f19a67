// Keeps the user's code in local storage. Each scenario has three entries:
//
//   faultline.code.own.NAME       the user's code
//   faultline.code.linked.NAME    edits of code that came with a link, which never displace the user's own
//   faultline.code.earlier.NAME   code that was replaced: by a reset, an import, a deletion or another tab

/** @import { Assignment, Code } from "./model" */
/** @typedef {{ code: Code, ran: Code[], starter?: Code }} Saved `ran` is the code that a reload may open. */
/** @typedef {{ code: Code, at: number }} Version */

const MAX_EARLIER_VERSIONS = 10;
/** The gallery's store of finished steps. An exercise has one. */
const PROGRESS_KEY = "faultline.steps";

/** @type {Map<string, string>} What the browser refused to store. It lasts until the page closes. */
const unsaved = new Map();

export const hasUnsavedCode = () => [...unsaved.keys()].some((key) => key !== PROGRESS_KEY);

let hasRequestedPersistence = false;

/** Asks the browser not to evict the storage, as Safari may after 7 days without a visit. Firefox prompts the user. */
function requestPersistence() {
  if (hasRequestedPersistence) return;
  hasRequestedPersistence = true;
  // The API is missing without HTTPS, and rejects in a sandboxed frame.
  navigator.storage?.persist().catch(() => {});
}

/** @param {string} key */
function read(key) {
  try {
    return JSON.parse(unsaved.get(key) ?? localStorage.getItem(key) ?? "null");
  } catch {
    return null;
  }
}

/** @type {(key: string, value: unknown) => void} */
function write(key, value) {
  const json = JSON.stringify(value);
  try {
    localStorage.setItem(key, json);
    unsaved.delete(key);
  } catch {
    unsaved.set(key, json);
  }
}

/** @param {Code | undefined} code from storage, which may be damaged */
const isCode = (code) => typeof code?.files?.[code.main] === "string" && Object.values(code.files).every((text) => typeof text === "string");

/** @type {(a: Code, b: Code | undefined) => boolean} */
export function isSameCode(a, b) {
  const paths = Object.keys(a.files);
  return a.main === b?.main && paths.length === Object.keys(b.files).length && paths.every((path) => a.files[path] === b.files[path]);
}

/** @param {string} name */
export const recordSolved = (name) => write(PROGRESS_KEY, { ...read(PROGRESS_KEY), [name]: [0] });

/** The code in the editor. */
export class Draft {
  /** @type {Code | undefined} What this tab last read or wrote. Anything else in storage is another's work. */
  #synced;
  /** @type {Code | undefined} The code that was last sent to the player, which confirms it later or refuses it. */
  #submitted;

  /** @param {Assignment} assignment */
  constructor({ name, code, starter, exercise, isUntouched }) {
    this.name = name;
    const own = this.#load("own");
    this.starter = starter ?? (own?.starter && isCode(own.starter) ? own.starter : code);
    this.isBuiltin = Boolean(starter);
    this.running = code;
    /** Whether the scenario itself was opened, so that the user's code should run in place of the starter. */
    this.resumes = isUntouched && isSameCode(code, this.starter);
    const hasRun = (/** @type {Saved | undefined} */ saved) => saved?.ran.some((other) => isSameCode(code, other));
    const isOwn = own ? this.resumes || hasRun(own) || isSameCode(code, own.code) : isSameCode(code, this.starter);
    /** @type {"own" | "linked"} */
    this.slot = isOwn ? "own" : "linked";
    const saved = this.#load(this.slot);
    this.#synced = isOwn || hasRun(saved) ? saved?.code : undefined;
    const previousStage = this.resumes && exercise?.continues ? this.#load("own", exercise.continues) : undefined;
    this.code = this.#synced ?? previousStage?.code ?? code;
  }

  /** @returns {Version[]} newest first */
  earlierVersions() {
    const versions = read(this.#key("earlier"));
    return Array.isArray(versions) ? versions.filter((version) => isCode(version?.code)) : [];
  }

  /**
   * Saves at once, because the next run may freeze the tab.
   * @param {Code} code
   */
  edit(code) {
    const stored = this.#load(this.slot)?.code;
    if (stored && !isSameCode(stored, this.#synced) && !isSameCode(stored, code)) this.#archive(stored);
    this.code = this.#synced = code;
    const ran = [this.running, this.#submitted].filter(Boolean);
    write(this.#key(this.slot), { code, ran, starter: this.isBuiltin ? undefined : this.starter });
  }

  /**
   * Like `edit`, but keeps the present code as an earlier version.
   * @param {Code} code
   */
  replace(code) {
    if (!isSameCode(code, this.code)) this.#archive(this.code);
    this.edit(code);
  }

  /** Returns the code as JSON for the player. */
  submit() {
    if (!isSameCode(this.code, this.running)) {
      this.#submitted = this.code;
      this.edit(this.code);
      requestPersistence();
    }
    return JSON.stringify(this.code);
  }

  /**
   * Notes the code that the player runs, unless it is not this draft's. The user may have typed since submitting it.
   * @param {Code} code
   */
  follow(code) {
    if (isSameCode(code, this.running)) return true;
    if (!isSameCode(code, this.#submitted)) return false;
    [this.running, this.#submitted] = [code, undefined];
    this.edit(this.code);
    return true;
  }

  /** Leaves a link's code for the user's own. */
  openOwn() {
    const edits = this.#load("linked")?.code;
    if (edits && isSameCode(edits, this.code)) this.#archive(edits);
    this.slot = "own";
    this.code = this.#synced = this.#load("own")?.code ?? this.starter;
  }

  /** Makes a link's code the user's own, which becomes an earlier version. */
  adopt() {
    this.slot = "own";
    this.#synced = undefined;
    this.edit(this.code);
  }

  /** @param {string} entry */
  #key(entry, name = this.name) {
    return `faultline.code.${entry}.${name}`;
  }

  /**
   * @param {"own" | "linked"} slot
   * @returns {Saved | undefined}
   */
  #load(slot, name = this.name) {
    const saved = read(this.#key(slot, name));
    return isCode(saved?.code) && Array.isArray(saved.ran) && saved.ran.every(isCode) ? saved : undefined;
  }

  /** @param {Code} code */
  #archive(code) {
    if (isSameCode(code, this.starter)) return;
    const others = this.earlierVersions().filter((version) => !isSameCode(version.code, code));
    write(this.#key("earlier"), [{ code, at: Date.now() }, ...others].slice(0, MAX_EARLIER_VERSIONS));
  }
}
