// The fonts, locale and time zone of the tests' browser, which do not depend on the machine.

import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Options of a browser context. Unlike environment variables, they also work on macOS. */
export const REGION = { locale: "en-US", timezoneId: "UTC" };

/** The variables through which a user configures text rendering and the locale. */
const USER_SETTING = /^(FONTCONFIG_|FC_|FREETYPE_|LC_|LANG)/;

/**
 * Returns the environment variables for the browser.
 * @param {string} packages the folder in which tools/setup.sh has installed the tests' npm packages
 * @returns {NodeJS.ProcessEnv}
 */
export function browserEnvironment(packages) {
  const inherited = Object.entries(process.env).filter(([name]) => !USER_SETTING.test(name));
  return {
    ...Object.fromEntries(inherited),
    FONTCONFIG_FILE: fileURLToPath(new URL("fonts.conf", import.meta.url)),
    // fonts.conf names its font folder relative to this one.
    XDG_DATA_HOME: join(packages, "node_modules"),
    LC_ALL: "C.UTF-8",
    TZ: REGION.timezoneId,
  };
}
