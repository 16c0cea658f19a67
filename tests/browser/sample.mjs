// @ts-nocheck
// The sweeps in the browser cover a sample in `make test` and everything in `make test-long`.

export const IS_LONG = Boolean(process.env.FAULTLINE_LONG);

/** The options of a test that only `make test-long` runs, because it varies a case that `make test` covers. */
export const LONG_ONLY = { skip: !IS_LONG && "runs in make test-long" };

/** Returns the first scenario of each category in the picker, or all. The native tests always cover all. */
export async function sampledScenarios(page) {
  await page.locator("#scenario").click();
  await page.locator(".found").waitFor();
  const all = await page.locator(".found button").evaluateAll((buttons) => buttons.map((button) => [button.id.replace("open-", ""), button.querySelector("span").textContent]));
  await page.keyboard.press("Escape");
  // The exercises open in the code editor, which has its own tests.
  const isWanted = ([, category], index) => category !== "Write it yourself" && (IS_LONG || category !== all[index - 1]?.[1]);
  return all.filter(isWanted).map(([name]) => name);
}

/** Returns every `step`th item, starting at the index `first`, or all. */
export const sampled = (items, step, first = 0) => items.filter((_, index) => IS_LONG || index % step === first);
