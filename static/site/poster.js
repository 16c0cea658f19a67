// Shows the poster of the scenario that the URL names on the loading screen. A custom scenario has no poster.
(() => {
  /** The scenario that opens when the URL has no fragment (`DEFAULT_SCENARIO` in src/scenario/builtin.rs). */
  const DEFAULT_SCENARIO = "chat";
  const builtIn = document.currentScript?.dataset.scenarios?.split(" ") ?? [];
  const query = new URLSearchParams(location.search);

  /**
   * Removes percent-encoding, a leading URL and surrounding punctuation, as the link parser in src/link does.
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
    text = trim(text.replaceAll("\\~", "~"));
    return trim(text.slice(text.indexOf("#") + 1));
  }

  /**
   * Returns whether a packed link carries its own scenario document. Rejects if the data is corrupt.
   * @param {string} data base64url of deflated JSON (docs/link.md)
   */
  async function hasDocument(data) {
    const bytes = Uint8Array.from(atob(data.replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0));
    const json = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
    return Boolean((await new Response(json).json()).document);
  }

  /** Returns the name of the built-in scenario that the URL opens, or undefined if it names none. */
  async function scenarioName() {
    if (query.has("src")) return undefined;
    if (!location.hash) return DEFAULT_SCENARIO;
    const link = normalize(location.hash);
    const packed = /^1z~([\w-]+)~([\w-]+)/.exec(link);
    if (packed && (await hasDocument(packed[2]).catch(() => true))) return undefined;
    const name = (packed ?? /^1[.~]([\w-]+)/.exec(link))?.[1];
    return builtIn.find((known) => known === name);
  }

  const loadingScreen = document.getElementById("boot");
  if (!loadingScreen) return;
  const systemTheme = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  const theme = ["light", "dark"].find((name) => name === query.get("theme")) ?? systemTheme;
  loadingScreen.style.colorScheme = theme;
  loadingScreen.classList.toggle("embedded", query.get("embed") === "1");

  scenarioName().then((name) => {
    if (!name) return;
    const poster = new Image();
    poster.alt = "";
    poster.fetchPriority = "high";
    poster.onerror = () => poster.remove();
    poster.src = `posters/${name}-${theme}.svg`;
    loadingScreen.prepend(poster);
  });
})();
