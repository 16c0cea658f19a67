// The service worker: keeps every file of one version, so that the page opens without a connection, and so that what it is
// made of always fits together. The build puts in the version and the files (tools/build/post-build.mjs).
const VERSION = "@version@";
/** The files by their paths, each with the beginning of its SHA-256 in hexadecimal. */
const FILES = {
  /* @files@ */
};
/** The files that are cached only once a page has used them. */
const ON_DEMAND = [/* @on-demand@ */];

// An origin may have other pages, and other copies of this one, with workers of their own.
const OURS = `faultline ${registration.scope} `;
const cacheOf = (version) => OURS + version;

/** The files that pages request with `?v=VERSION`. They must all come from one build. */
const VERSIONED = /\.(js|css|wasm|xz)$/;

const fits = async (path, bytes) => {
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
  return [...digest].map((byte) => byte.toString(16).padStart(2, "0")).join("").startsWith(FILES[path]);
};

/**
 * Returns whether a downloaded file may be cached for this version. Hosts rewrite HTML and recompress images, so their
 * checksums prove nothing. index.html has to request this version's code, and no page may request only another version's.
 * @param {string} path
 * @param {ArrayBuffer} bytes
 */
async function belongs(path, bytes) {
  if (VERSIONED.test(path)) return fits(path, bytes);
  if (!path.endsWith(".html")) return true;
  const html = new TextDecoder().decode(bytes);
  return html.includes(`?v=${VERSION}`) || (path !== "index.html" && !html.includes("?v="));
}

/**
 * Downloads a file by a URL that no earlier version has used, because a shared cache may ignore `no-cache`. Such a cache
 * keeps the wrong file under that URL if it was requested during an upload, so a mismatch is retried by a unique URL.
 * @param {string} path
 */
async function download(path) {
  // Some hosts redirect index.html to its folder.
  const url = `./${path.replace(/(^|\/)index\.html$/, "$1")}?v=${VERSION}`;
  const response = await fetch(url, { cache: "no-cache" });
  if (await fits(path, await response.clone().arrayBuffer())) return response;
  return fetch(`${url}&retry=${crypto.randomUUID()}`, { cache: "no-store" });
}

/** Keeps a file: from an earlier version where it has not changed, or else from the host. */
async function keep(cache, path) {
  const old = (await cache.match(path)) ?? (await caches.match(path));
  if (old && (await fits(path, await old.clone().arrayBuffer()))) return cache.put(path, old);
  const response = await download(path);
  const bytes = await response.arrayBuffer();
  // Half of the files are new already: the browser tries again another time.
  if (!response.ok || !(await belongs(path, bytes))) throw new Error(`${path} is of another version`);
  const headers = new Headers(response.headers);
  headers.delete("Content-Encoding"); // it is unpacked
  headers.delete("Content-Length");
  return cache.put(path, new Response(bytes, { headers }));
}

/** Caches a file of this version, and returns it. */
async function keepOnDemand(path) {
  const cache = await caches.open(cacheOf(VERSION));
  await keep(cache, path);
  return cache.match(path);
}

addEventListener("install", (event) => {
  const all = async () => {
    const cache = await caches.open(cacheOf(VERSION));
    const isWanted = async (path) => !ON_DEMAND.includes(path) || caches.match(path);
    await Promise.all(Object.keys(FILES).map(async (path) => (await isWanted(path)) && keep(cache, path)));
  };
  event.waitUntil(all());
});

addEventListener("activate", (event) => {
  const clean = async () => {
    const old = (await caches.keys()).filter((name) => name.startsWith(OURS) && name !== cacheOf(VERSION));
    // Another window may still show any earlier version, and what it requests later has to match.
    const windows = await clients.matchAll({ type: "window", includeUncontrolled: true });
    // The hidden frames with which a page retries the activation show no version.
    const pages = windows.filter(({ url }) => url !== "about:blank" && !url.endsWith(".png"));
    if (pages.length <= 1) await Promise.all(old.map((name) => caches.delete(name)));
  };
  event.waitUntil(clean());
});

addEventListener("message", ({ data }) => data === "take over" && skipWaiting());

addEventListener("message", (event) => {
  const path = event.data?.used;
  if (ON_DEMAND.includes(path)) event.waitUntil(keepOnDemand(path));
});

/**
 * Returns the key in FILES that a URL refers to, or undefined if this version has no such file.
 * @param {string} url
 */
function pathOf(url) {
  if (!url.startsWith(registration.scope)) return undefined;
  const bare = decodeURI(url.slice(registration.scope.length).replace(/[?#].*/, ""));
  return [bare, `${bare}index.html`, `${bare}.html`].find((path) => path in FILES);
}

addEventListener("fetch", (event) => {
  const { url, method } = event.request;
  const path = method === "GET" && pathOf(url);
  if (!path) return;
  // Scripts, styles and wasm are asked for by version, and are never had of another.
  const version = VERSIONED.test(path) ? new URL(url).searchParams.get("v") : null;
  const kept = caches.match(path, { cacheName: cacheOf(version ?? VERSION) });
  const other = async () => {
    if (!version || version === VERSION) return ON_DEMAND.includes(path) ? keepOnDemand(path) : fetch(event.request);
    // A page that this version lacks came from the host, so the host's code matches it.
    const page = await clients.get(event.clientId);
    return page && !pathOf(page.url) ? fetch(event.request) : Response.error();
  };
  event.respondWith(kept.then((found) => found ?? other()));
});
