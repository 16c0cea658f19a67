// What a page does besides, once it runs: it can be installed and works without a connection, and it makes films.
// boot.js loads this after the app has started. Embeds do not install the service worker.
(() => {
  // In the reader's language, where there is one (lang.js).
  const said = (part) => (typeof part === "string" && window.faultlineSays?.(part)) || part;
  const element = (tag, more, ...inside) => {
    const made = Object.assign(document.createElement(tag), more);
    if (more.ariaLabel) made.ariaLabel = said(more.ariaLabel);
    made.append(...inside.map(said));
    return made;
  };

  // What goes on beside the run is told in a corner.
  const corner = faultlineCorner();
  const tell = (words, way) => {
    const close = element("button", { onclick: () => told.remove(), ariaLabel: "Not now" }, "×");
    const told = element("p", {}, element("span", {}, words), way, close);
    told.setAttribute("role", "status");
    corner.append(told);
  };

  // The wasm calls this when somebody wants a film; what makes one comes then. `given` is as film.js says.
  window.faultlineFilm = (...given) => {
    faultlineRequire("film.js", () => window.faultlineFilming).then(() => faultlineFilming(element, corner, ...given));
  };

  // A published site keeps the last build of each engine (tools/publish.sh). A link says with which it was made.
  const ENGINE = "@engine@";
  /** What a packed link holds (docs/link.md). */
  const unpacked = async (data) => {
    const bytes = Uint8Array.from(atob(data.replace(/-/g, "+").replace(/_/g, "/")), (letter) => letter.charCodeAt(0));
    const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
    return new Response(stream).json();
  };
  const lookBack = async () => {
    const link = location.hash.replace(/%7E|(%5C|\\)~/gi, "~");
    const packed = /^#1z~[^~.]*~([\w-]+)/.exec(link);
    const engine = packed ? (await unpacked(packed[1])).engine : /^#1~.*?\.e~(\d+)/.exec(link)?.[1];
    if (!(engine < ENGINE)) return;
    const kept = await (await fetch("engines.json")).json();
    if (!kept.includes(Number(engine))) return;
    const there = element("a", { href: `v/${engine}/${location.hash}` }, "Open in that version");
    tell("This link was created with an older version of the simulator, which can replay it exactly.", there);
  };
  // A link that cannot be read was told of already.
  lookBack().catch(() => {});

  // A frame is somebody else's page; an opaque origin and a folder have no workers.
  if (window !== top || document.body.classList.contains("embed") || !navigator.serviceWorker) return;

  /** Says quietly that there is a new version. Whoever takes it goes on where they stood. */
  let offered = false;
  const offer = (registration) => {
    if (offered) return;
    offered = true;
    const take = () => {
      // Only who asks for it is loaded anew: other windows go on with the version that they have.
      const { waiting } = registration;
      // The new worker is already active if another tab took the update, or if the old one controlled no tab.
      if (!waiting) return location.reload();
      // A tab that no worker controls gets no `controllerchange`. The navigation waits until the activation is complete.
      waiting.addEventListener("statechange", () => location.reload(), { once: true });
      waiting.postMessage("take over");
      // Chromium postpones the activation if a request restarts the old worker while it stops. Any navigation retries it.
      const retry = { hidden: true, src: "icon-192.png", onload: ({ target }) => target.remove() };
      setInterval(() => document.body.append(element("iframe", retry)), 1000);
    };
    tell("A new version is available.", element("button", { onclick: take }, "Reload"));
  };

  const install = async () => {
    document.head.append(
      element("link", { rel: "manifest", href: "manifest.json" }),
      element("link", { rel: "apple-touch-icon", href: "icon-192.png" }),
      element("meta", { name: "theme-color", content: getComputedStyle(document.body).backgroundColor }),
    );
    const registration = await navigator.serviceWorker.register("offline.js", { updateViaCache: "none" });
    // The first version replaces none.
    const fresh = () => registration.waiting && registration.active && offer(registration);
    const watch = () => registration.installing?.addEventListener("statechange", fresh);
    // The browser may have found a new one before it answered.
    fresh();
    watch();
    registration.addEventListener("updatefound", watch);
    // A browser looks for a new one when it likes, which may be long after. Without a connection there is none to be had.
    if (registration.active) registration.update().catch(() => {});
  };
  // Where a browser does not let us, the page works as before.
  const begin = () => install().catch((why) => console.info(`Offline mode is unavailable: ${why.message}`));
  // A run that goes on may leave a slow machine no idle moment: then it begins all the same.
  window.requestIdleCallback ? requestIdleCallback(begin, { timeout: 4000 }) : setTimeout(begin, 2000);
})();
