// Downloads the wasm for boot.js and drives the progress bar of the loading screen.
(() => {
  /** @param {number} fraction from 0 to 1 */
  function showProgress(fraction) {
    document.querySelector("#boot progress")?.setAttribute("value", String(fraction));
    // <faultline-figure> hides its frame until the app runs, and shows a bar of its own.
    if (parent !== window) parent.postMessage({ faultlineLoading: fraction }, "*");
  }

  /**
   * Counts decoded bytes against the size from the build. Content-Length is of no use when the host compresses.
   * @param {Response} response
   * @param {number} size in bytes, uncompressed
   */
  async function trackProgress(response, size) {
    const reader = response.body?.getReader();
    if (!reader) return;
    let received = 0;
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      received += chunk.value.length;
      showProgress(Math.min(received / size, 1));
    }
  }

  /**
   * Resolves as soon as the headers arrive, so that the browser compiles while it downloads.
   * @param {string} url
   * @param {number} size in bytes, uncompressed
   */
  async function viaFetch(url, size) {
    const response = await fetch(url, { priority: "low" });
    if (!response.ok) throw new Error(`${response.status} for ${url}`);
    // The compiler reads the original response, and reports a download that breaks off.
    trackProgress(response.clone(), size).catch(() => {});
    return response;
  }

  /**
   * Loads the copy that tools/post-build.mjs wraps in a classic script. Scripts report no progress, so the bar stays
   * indeterminate.
   * @param {string} url
   */
  async function viaScript(url) {
    /** @type {string} */
    const base64 = await new Promise((resolve, reject) => {
      const script = document.createElement("script");
      script.src = url.replace(".wasm", ".wasm.js");
      script.fetchPriority = "low";
      // A complete script has resolved the promise before its load event.
      script.onload = script.onerror = () => reject(new Error(`cannot load ${url}`));
      window.faultlineWasm = resolve;
      document.head.append(script);
    });
    delete window.faultlineWasm;
    const binary = atob(base64);
    // A loop, because Uint8Array.from with a callback blocks the page noticeably at this size.
    const gzipped = new Uint8Array(binary.length);
    for (let index = 0; index < binary.length; index++) gzipped[index] = binary.charCodeAt(index);
    const body = new Blob([gzipped]).stream().pipeThrough(new DecompressionStream("gzip"));
    return new Response(body, { headers: { "Content-Type": "application/wasm" } });
  }

  window.faultlineDownload = (url, size) => {
    // With an opaque origin, a fetch would cost a round trip and log a CORS error in the embedding page's console.
    if (window.origin === "null" || location.protocol === "file:") return viaScript(url);
    return viaFetch(url, size).catch(() => viaScript(url));
  };
})();
