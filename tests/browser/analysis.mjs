// Waits for the runs behind a comparison.

import { computed } from "./progress.mjs";

/** Resolves once the cause, the other seeds and the remedies have been tested, which takes dozens of runs. */
export const analyzed = (page) => computed(page.locator(".comparison:not(.analyzing)"));

/** Resolves once the open report has made the same runs, and can be saved. */
export const reported = (page) => computed(page.locator("#report-html"));
