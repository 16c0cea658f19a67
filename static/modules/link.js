// What a poster needs to know about a link (docs/link.md), before the parser in src/link has arrived.

/** The scenario that opens when the URL has no fragment (`DEFAULT_SCENARIO` in build.rs). */
const DEFAULT_SCENARIO = "chat";
/** The words that change nothing: revisions, checksum and defaults. */
const NEUTRAL_WORD = /^([rek]~\w+|play|end)$/;
/** The words that open a view beside the same run. */
const VIEW_WORD = /^view~(state|space-time|log|trace|charts)$/;

/**
 * @typedef {object} LinkSummary
 * @property {string} [name] the built-in scenario; absent if the link has its own document
 * @property {boolean} isStart whether it plays the scenario as written, from its start
 * @property {boolean} isPlain whether it also says nothing else, so that the app opens the lesson
 * @property {number} [step] the lesson step, counted from 1, if it names one and says nothing else
 */

/**
 * Removes percent-encoding, a leading URL, surrounding punctuation and an appended query, such as WordPress's `#?secret=…`.
 * @param {string} pasted
 */
function normalize(pasted) {
  const trim = (/** @type {string} */ text) => /[a-z\d](.*[a-z\d])?/is.exec(text)?.[0] ?? "";
  let text = pasted;
  try {
    // Some messengers encode a URL twice.
    for (let round = 0; round < 2; round++) text = decodeURIComponent(text);
  } catch {
    // Malformed escapes stay as they are.
  }
  text = trim(text.replaceAll("\\~", "~").replace(/#\?.*/s, ""));
  return trim(text.slice(text.indexOf("#") + 1).replace(/[?&].*/s, ""));
}

/**
 * Returns whether a packed link carries its own scenario document. Rejects if the data is corrupt.
 * @param {string} data base64url of deflated JSON
 */
async function hasDocument(data) {
  const bytes = Uint8Array.from(atob(data.replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0));
  const json = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
  return Boolean((await new Response(json).json()).document);
}

/**
 * @param {string} fragment
 * @returns {Promise<LinkSummary>}
 */
export async function summarize(fragment) {
  const link = normalize(fragment) || `1.${DEFAULT_SCENARIO}`;
  const packed = /^1z~([\w-]+)~([\w-]+)/.exec(link);
  if (packed) {
    const isCustom = await hasDocument(packed[2]).catch(() => true);
    return { name: isCustom ? undefined : packed[1], isStart: false, isPlain: false };
  }
  const [, name, rest = ""] = /^1[.~]([\w-]+)(.*)/s.exec(link) ?? [];
  const words = rest.split(".").filter((word) => word && !NEUTRAL_WORD.test(word));
  const step = Number(/^step~(\d+)$/.exec(words.join("."))?.[1]);
  if (step) return { name, isStart: step === 1, isPlain: step === 1, step };
  return { name, isStart: words.every((word) => VIEW_WORD.test(word)), isPlain: words.length === 0 };
}
