// The page in other languages. It is loaded when one is chosen (boot.js), with that language's texts from lang/.
//
// The English text is the key, as with gettext. «%1» to «%9» stand for what changes in it: a name, a figure, or a text with
// an entry of its own; «#1» to «#9» for figures only. Of several entries that fit, the one that says most counts. A
// lesson's paragraph is one entry, with its words for components as documents write them: «{sender|message sender}».
// `make words` tells what has no entry yet.
(() => {
  /** Whose browsers wish for it; its letters, if only it has them; its full stop. */
  const LANGUAGES = {
    "zh-Hans": { wish: /^zh/i, letters: /\p{Script=Han}/u, stop: "。" },
  };
  /** A message as protocols write it, which is the same in all languages: `server-1 → server-2 AppendEntries term 3`. */
  const WIRE = /^([\d.]+ )?(\S+ )?[→←] \S+( [A-Z]\w+.*)?$/s;
  /** What links say: `at~TIME or at~TIME~STEPS`. */
  const LINK = /^[\w-]+~\S*( or \S+)*$/;
  /** What no name has: a text with such a word is an English one. Quoted is what somebody wrote, in any language. */
  const ENGLISH = /\b(an? |and|are|as|at|for|from|has|have|how|in|is|it|its|not|of|on|the|that|to|what|who|with)\b/i;
  const QUOTED = /“[^”]*”/g;
  /** So many texts are remembered with what they came to; then it begins anew. */
  const MAX_REMEMBERED = 8192;

  const HOLE = /([%#][1-9])/;
  const escaped = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
  const script = (src) =>
    new Promise((onload, onerror) => document.head.append(Object.assign(document.createElement("script"), { src, onload, onerror })));

  /** An entry with holes, whose parts are text, hole, text, … */
  const pattern = (parts, said) => {
    const literals = parts.filter((_, place) => place % 2 === 0);
    const fits = (part) => (HOLE.test(part) ? (part[0] === "#" ? "(\\d[\\d.,]*[a-zµ]{0,3}|–)" : "(.+?)") : escaped(part));
    const words = literals.join("");
    return {
      said,
      holes: parts.filter((_, place) => place % 2),
      fits: new RegExp(`^${parts.map(fits).join("")}$`, "s"),
      // What a text must have, which is looked for first.
      needle: literals.reduce((longest, literal) => (literal.length > longest.length ? literal : longest)),
      // Which of the holes hold what somebody wrote.
      quoted: literals.map((literal) => literal.endsWith("“")),
      weight: words.length,
      wordless: !/[a-z]/i.test(words.replace(/ ms|\/s/g, "")),
    };
  };

  /** What is known of each language that was spoken: whole texts, and patterns with the one that says most first. */
  const known = {};
  window.faultlineWords = (language, texts) => {
    const whole = new Map();
    const capitals = new Map(); // headings of the stage
    const patterns = [];
    for (const [english, said] of Object.entries(texts)) {
      const parts = english.split(HOLE);
      if (parts.length > 1) {
        patterns.push(pattern(parts, said));
        continue;
      }
      capitals.set(english.toUpperCase(), said);
      whole.set(english.replace(/\{([^|}]+)\}/g, "{$1|$1}"), said);
    }
    patterns.sort((one, other) => other.weight - one.weight);
    known[language] = { whole, capitals, patterns, texts, ...LANGUAGES[language], remembered: new Map() };
  };

  const fitted = (text) => {
    for (const { needle, fits, holes, said, quoted, wordless } of spoken.patterns) {
      const [, ...found] = (text.includes(needle) && fits.exec(text)) || [];
      const filled = found.map((part, place) => (quoted[place] ? part : says(part)));
      const names = found.filter((_, place) => filled[place] === undefined);
      // Where English would be left, another entry was meant; and signs alone translate nothing.
      const english = (name) => !WIRE.test(name) && !LINK.test(name) && ENGLISH.test(name.replace(QUOTED, ""));
      if (!found.length || names.some(english) || (wordless && names.length === found.length)) continue;
      return said.replace(/[%#][1-9]/g, (hole) => filled[holes.indexOf(hole)] ?? found[holes.indexOf(hole)]);
    }
  };
  /** A sentence whose entry has no full stop. */
  const ended = (text) => {
    const said = /[^.]\.$/.test(text) && says(text.slice(0, -1));
    return said ? said + spoken.stop : undefined;
  };
  /** A text that was too long for its place on a canvas in English. */
  const cut = (text) => {
    const begins = (entry) => text.length > 5 && text.endsWith("…") && entry.startsWith(text.slice(0, -1));
    for (const entries of [spoken.whole, spoken.capitals]) {
      for (const [english, said] of entries) if (begins(english)) return said;
    }
  };
  const looked = (text) => {
    const bare = text.trim();
    if (spoken.letters?.test(bare.replace(QUOTED, ""))) return text; // said already
    const entry = spoken.whole.get(bare) ?? spoken.capitals.get(bare);
    const said = entry ?? (WIRE.test(bare) ? undefined : (fitted(bare) ?? ended(bare) ?? cut(bare)));
    return said === undefined ? undefined : text.replace(bare, () => said);
  };
  /** A text in the language that is spoken; undefined where that does not know it. */
  const says = (text) => {
    const { remembered } = spoken;
    if (!remembered.has(text)) {
      if (remembered.size >= MAX_REMEMBERED) remembered.clear();
      remembered.set(text, looked(text));
    }
    return remembered.get(text);
  };
  const NOTHING = { whole: new Map(), capitals: new Map(), patterns: [], texts: {}, remembered: new Map() };
  let spoken = NOTHING;
  window.faultlineSays = says;

  // Who looks for words of this language in English lines looks for the texts that they may have come of.
  window.faultlineMeans = (words) => {
    const come = Object.entries(spoken.texts).filter(([, said]) => said.includes(words));
    return [words, ...come.map(([english]) => english)].map((text) => text.split(/[%#][1-9]/).map(escaped).join(".+?")).join("|");
  };

  const title = document.title;
  const version = new URL(document.currentScript.src).search;
  window.faultlineSpeak = async (language) => {
    // «zh» and «zh-CN» mean the same.
    const name = Object.keys(LANGUAGES).find((name) => LANGUAGES[name].wish.test(language)) ?? "en";
    if (name !== "en" && !known[name]) await script(`lang/${name}.js${version}`);
    spoken = known[name] ?? NOTHING;
    document.documentElement.lang = name;
    document.title = says(title) ?? title;
  };
})();
