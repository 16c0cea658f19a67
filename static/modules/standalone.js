// The simulator in a downloaded figure (tools/build/kit-files.mjs). It has no site around it, so it runs only as an embed.

export const isStandalone = document.documentElement.hasAttribute("data-standalone");

/** Reopens the page as an embed if it was opened as the app, and returns whether it does. */
export function reopensAsEmbed() {
  const url = new URL(location.href);
  if (!isStandalone || (url.searchParams.get("embed") === "1" && url.searchParams.has("lang"))) return false;
  url.searchParams.set("embed", "1");
  // A language that an app on the same host has stored may be missing here.
  url.searchParams.set("lang", url.searchParams.get("lang") ?? "en");
  location.replace(url);
  return true;
}
