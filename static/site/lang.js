// The catalogs of other languages. boot.js loads this script when one is chosen, and it loads that language from lang/.
//
// As with gettext, the English text or template is the key. `make words` lists the texts that have no translation.
(() => {
  /** The browser languages that each catalog serves, and its full stop. */
  const LANGUAGES = { "zh-Hans": { wish: /^zh/i, stop: "。" } };
  /** Lists of phrases are translated item by item. */
  const SEPARATORS = [" · ", ", ", ": "];
  /** The cache is cleared when it reaches this size. */
  const MAX_CACHED = 8192;

  const script = (src) =>
    new Promise((onload, onerror) => document.head.append(Object.assign(document.createElement("script"), { src, onload, onerror })));

  const catalogs = {};
  window.faultlineWords = (language, texts) => {
    // Canvas headings are in capitals, and notices start with one.
    const sentence = (english) => (english.includes(" ") ? english[0].toUpperCase() + english.slice(1) : english);
    const variants = ([english, text]) => [english.toUpperCase(), sentence(english)].map((key) => [key, text]);
    const entries = Object.entries(texts);
    catalogs[language] = { ...LANGUAGES[language], texts: new Map([...entries.flatMap(variants), ...entries]), cache: new Map() };
  };

  /** A sentence whose entry has no full stop. */
  const ended = (text) => {
    const found = text.endsWith(".") && active.texts.get(text.slice(0, -1));
    return found ? found + active.stop : undefined;
  };
  /** A text that was shortened to fit on a canvas. */
  const shortened = (text) => {
    if (text.length <= 5 || !text.endsWith("…")) return undefined;
    for (const [english, found] of active.texts) if (english.startsWith(text.slice(0, -1)) && !english.includes("{")) return found;
  };
  const listed = (text) => {
    const separator = !text.includes("{") && SEPARATORS.find((one) => text.includes(one));
    const items = separator ? text.split(separator) : [];
    // Half a translated sentence is worse than none, so an item without a translation must not be a phrase.
    const isPhrase = (item) => /[a-z]+ [a-z]+/i.test(item);
    const isComplete = items.every((item) => lookUp(item) !== undefined || !isPhrase(item));
    return isComplete && items.some(lookUp) ? items.map((item) => lookUp(item) ?? item).join(separator) : undefined;
  };
  const lookUp = (text) => {
    const { cache, texts } = active;
    if (!cache.has(text)) {
      if (cache.size >= MAX_CACHED) cache.clear();
      const bare = text.trim();
      const found = texts.get(bare) ?? ended(bare) ?? shortened(bare) ?? listed(bare);
      cache.set(text, texts.get(text) ?? (found && text.replace(bare, () => found)));
    }
    return cache.get(text);
  };
  const ENGLISH = { texts: new Map(), cache: new Map() };
  let active = ENGLISH;
  /** Returns the translation of a text or template, or undefined if there is none. */
  window.faultlineSays = lookUp;

  const title = document.title;
  const version = new URL(document.currentScript.src).search;
  window.faultlineSpeak = async (language) => {
    const name = Object.keys(LANGUAGES).find((name) => LANGUAGES[name].wish.test(language)) ?? "en";
    const path = `lang/${name}.js`;
    // Only the app's page has a loader that offers to retry.
    if (name !== "en" && !catalogs[name]) await (window.faultlineRequire?.(path, () => catalogs[name]) ?? script(path + version));
    active = catalogs[name] ?? ENGLISH;
    document.documentElement.lang = name;
    document.title = lookUp(title) ?? title;
  };
})();
