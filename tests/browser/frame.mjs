// Gestures on the header and the drawer.

/**
 * The parts of Playwright's types that are used here. The type checker runs without that package.
 * @typedef {{ click(): Promise<void>, waitFor(): Promise<void>, getAttribute(name: string): Promise<string | null> }} Locator
 * @typedef {{ locator(selector: string, options?: { hasText: string | RegExp }): Locator }} Page
 */

/**
 * @param {Page} page
 */
export async function openTools(page) {
  if ((await page.locator("#tools").getAttribute("aria-pressed")) === "false") await page.locator("#tools").click();
}

/**
 * Opens a tab of the drawer: inspect, events, charts, settings or experiment.
 * @param {Page} page
 * @param {string} name
 */
export async function openTab(page, name) {
  await openTools(page);
  const tab = page.locator(`#tab-${name}`);
  if ((await tab.getAttribute("aria-selected")) === "false") await tab.click();
}

/**
 * Clicks a button in a tab of the drawer.
 * @param {Page} page
 * @param {string} tab
 * @param {string} selector
 */
export async function useTool(page, tab, selector) {
  await openTab(page, tab);
  await page.locator(`.drawer ${selector}`).click();
}

/**
 * @param {Page} page
 * @param {string} name
 */
export async function openScenario(page, name) {
  await page.locator("#scenario").click();
  await page.locator(`#open-${name}`).click();
}

/**
 * @param {Page} page
 * @param {string | RegExp} title
 */
export const showsScenario = (page, title) => page.locator("#scenario", { hasText: title }).waitFor();

/**
 * Turns a plain link to the app into one to the whole scenario, with the drawer open. An exercise keeps its workspace.
 * @param {string} address
 */
export function withTools(address) {
  const url = new URL(address);
  const name = url.hash === "" ? "chat" : /^#1\.([a-z-]+)$/.exec(url.hash)?.[1];
  const isApp = /\/(index\.html)?$/.test(url.pathname) && !url.searchParams.has("embed") && !url.searchParams.has("src");
  if (!isApp || !name || name.startsWith("write-")) return address;
  url.hash = `#1~${name}.view~tools.play.end`;
  return url.href;
}
