// @ts-nocheck
// The sweeps in the browser cover a sample in `make test` and everything in `make test-long`.

export const IS_LONG = Boolean(process.env.FAULTLINE_LONG);

/** The options of a test that only `make test-long` runs, because it varies a case that `make test` covers. */
export const LONG_ONLY = { skip: !IS_LONG && "runs in make test-long" };

/** Returns the first scenario of each category in the picker, or all. The native tests always cover all. */
export function sampledScenarios(page) {
  // The exercises open in the code editor, which has its own tests.
  const selector = `#scenario optgroup:not([label="Write it yourself"]) option${IS_LONG ? "" : ":first-child"}`;
  return page.locator(selector).evaluateAll((options) => options.map((option) => option.value));
}

/** Returns every `step`th item, starting at the index `first`, or all. */
export const sampled = (items, step, first = 0) => items.filter((_, index) => IS_LONG || index % step === first);
