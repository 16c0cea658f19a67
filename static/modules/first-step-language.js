// Translates the step on the loading screen, with the catalog that the loader fetches for the app.

/** The markup of a translation: `**term|text**` and `{kind|text}`. Each captures its text. */
const MARKUP = /\*\*(?:[^*|]*\|)?([^*]*)\*\*|\{(?:[^{}|]*\|)?([^{}]*)\}/;

/**
 * Resolves when lang.js has set the page's language.
 * @returns {Promise<unknown>}
 */
export function catalogLoaded() {
  const root = document.documentElement;
  return new Promise((resolve) => {
    if (root.lang === "en") new MutationObserver(resolve).observe(root, { attributeFilter: ["lang"] });
    else resolve(undefined);
  });
}

/**
 * Replaces each paragraph that has a translation.
 * @param {HTMLElement} screen
 */
export function translateStep(screen) {
  for (const block of screen.querySelectorAll("header > :is(h1, a, button), .modes > *, .step :is(h2, p, button)")) {
    const translated = window.faultlineSays?.((block.ariaLabel ?? block.textContent ?? "").replaceAll("\u00a0", " "));
    const parts = translated?.split(MARKUP).map((text = "", index) => {
      return index % 3 === 0 ? text : Object.assign(document.createElement("b"), { textContent: text });
    });
    if (parts) block.replaceChildren(...parts);
  }
}
