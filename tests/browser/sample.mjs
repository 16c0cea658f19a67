// The sweeps in the browser cover a sample in `make test` and everything in `make test-long`.

/** Returns the first scenario of each category in the picker, or all. The native tests always cover all. */
export function sampledScenarios(page) {
  // The exercises open in the code editor, which has its own tests.
  const selector = `#scenario optgroup:not([label="Write it yourself"]) option${process.env.FAULTLINE_LONG ? "" : ":first-child"}`;
  return page.locator(selector).evaluateAll((options) => options.map((option) => option.value));
}

/** Returns every `step`th item, starting with the first, or all. */
export const sampled = (items, step) => items.filter((_, index) => process.env.FAULTLINE_LONG || index % step === 0);
