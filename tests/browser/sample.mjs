// Which scenarios the sweeps in the browser cover. The native tests cover all of them in every run.

/** Returns the first scenario of each category in the picker, or every scenario in `make test-long`. */
export function sampledScenarios(page) {
  const selector = process.env.FAULTLINE_LONG ? "#scenario option" : "#scenario option:first-child";
  return page.locator(selector).evaluateAll((options) => options.map((option) => option.value));
}
