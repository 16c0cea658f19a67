// The sweeps in the browser cover a sample in `make test` and everything in `make test-long`.

/** Returns the first scenario of each category in the picker, or all. The native tests always cover all. */
export function sampledScenarios(page) {
  const selector = process.env.FAULTLINE_LONG ? "#scenario option" : "#scenario option:first-child";
  return page.locator(selector).evaluateAll((options) => options.map((option) => option.value));
}

/** Returns every `step`th item, starting with the first, or all. */
export const sampled = (items, step) => items.filter((_, index) => process.env.FAULTLINE_LONG || index % step === 0);
