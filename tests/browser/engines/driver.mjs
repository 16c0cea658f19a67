// Drives the system's Firefox or WebKitGTK through WebDriver, because Playwright needs its own builds of them.
// `sh tools/setup.sh npm firefox webkit` installs what this needs.
//
//   const browser = await launch("webkit", { theme: "dark", width: 360 });
//   try {
//     await browser.open(url);
//     await browser.enterFrame("faultline-figure");
//     await browser.click("button", "Kill");
//     await browser.screenshot("post.png");
//   } finally {
//     await browser.close();
//   }

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const SETUP = fileURLToPath(new URL("../../../tools/setup.sh", import.meta.url));
const TIMEOUT_MS = 40_000;
/** The default toolbar keeps WebKitGTK's window wider than a phone. */
const COMPACT_TOOLBAR = "button, entry { min-width: 0; padding: 0; margin: 0; border-width: 0; }";

/** @type {(tool: string) => string} */
const where = (tool) => execFileSync("sh", [SETUP, "where", tool], { encoding: "utf8" }).trim();

const load = createRequire(`${where("npm")}/`);
const { Capabilities, WebDriver } = load("selenium-webdriver");
const browsingContext = load("selenium-webdriver/bidi/browsingContext");
const { Executor, HttpClient } = load("selenium-webdriver/http");
const { waitForServer } = load("selenium-webdriver/http/util");
const { findFreePort } = load("selenium-webdriver/net/portprober");

/** @type {Record<string, (isDark: boolean) => { command: string[], env?: object, capabilities: object }>} */
const ENGINES = {
  firefox: (isDark) => ({
    command: [where("geckodriver"), "--websocket-port=0"],
    capabilities: {
      webSocketUrl: true,
      "moz:firefoxOptions": { binary: where("firefox"), args: ["--headless"], prefs: { "ui.systemUsesDarkTheme": Number(isDark) } },
    },
  }),
  webkit: (isDark) => ({
    command: ["xvfb-run", "--auto-servernum", "--server-args=-screen 0 1920x1600x24", "dbus-run-session", where("webkit")],
    env: { GDK_BACKEND: "x11", GTK_THEME: isDark ? "Adwaita:dark" : "Adwaita" },
    capabilities: {},
  }),
};

// A signal would otherwise skip the exit handlers, which stop the browsers.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

/**
 * Starts a browser with an empty profile. Its theme cannot change afterward.
 * @param {"firefox" | "webkit"} engine
 * @param {{ theme?: "light" | "dark", width?: number, height?: number }} [options]
 */
export async function launch(engine, { theme = "light", width = 1280, height = 800 } = {}) {
  const { command, env, capabilities } = ENGINES[engine](theme === "dark");
  const server = await startServer(command, env);
  try {
    await waitForServer(server.url, TIMEOUT_MS);
    const driver = WebDriver.createSession(new Executor(new HttpClient(server.url)), new Capabilities(capabilities));
    const browser = new Browser(driver, server.stop);
    await browser.setSize(width, height);
    return browser;
  } catch (error) {
    await server.stop();
    throw error;
  }
}

/**
 * Starts a WebDriver server in its own process group, so that stopping it also stops its browser and display.
 * @param {string[]} command
 * @param {object} [env]
 */
async function startServer([program, ...args], env) {
  const port = await findFreePort("127.0.0.1");
  const home = mkdtempSync(join(tmpdir(), "faultline-"));
  for (const version of ["3.0", "4.0"]) writeFile(join(home, `gtk-${version}/gtk.css`), COMPACT_TOOLBAR);
  const child = spawn(program, [...args, "--host=127.0.0.1", `--port=${port}`], {
    detached: true,
    stdio: "ignore",
    env: { ...process.env, ...env, HOME: home, XDG_CONFIG_HOME: home, TMPDIR: home },
  });
  const exited = once(child, "exit");
  const kill = () => child.exitCode === null && child.signalCode === null && process.kill(-child.pid);
  process.once("exit", kill);
  const stop = async () => {
    process.off("exit", kill);
    kill();
    await exited;
    rmSync(home, { recursive: true, force: true, maxRetries: 5 });
  };
  return { url: `http://127.0.0.1:${port}`, stop };
}

/** @type {(path: string, data: string | Buffer) => void} */
function writeFile(path, data) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, data);
}

class Browser {
  #stopServer;

  /**
   * @param {import("selenium-webdriver").WebDriver} driver
   * @param {() => Promise<void>} stopServer
   */
  constructor(driver, stopServer) {
    /** Selenium's full API. */
    this.driver = driver;
    this.#stopServer = stopServer;
  }

  /**
   * Loads a page again, even if only its fragment differs.
   * @param {string} url
   */
  async open(url) {
    await this.driver.get("about:blank");
    await this.driver.get(url);
  }

  /**
   * Sets the viewport in CSS pixels. Call it outside any frame.
   * @param {number} width
   * @param {number} height
   */
  async setSize(width, height) {
    if ((await this.driver.getCapabilities()).get("webSocketUrl")) {
      const context = await browsingContext(this.driver, { browsingContextId: await this.driver.getWindowHandle() });
      await context.setViewport(width, height);
    } else {
      const [border, toolbar] = await this.evaluate(() => [outerWidth - innerWidth, outerHeight - innerHeight]);
      await this.driver.manage().window().setRect({ width: width + border, height: height + toolbar });
    }
    await this.until((width, height) => innerWidth === width && innerHeight === height, width, height);
  }

  /**
   * Calls a function in the current frame, and awaits its result.
   * @param {Function} script
   * @param {...unknown} args
   */
  evaluate(script, ...args) {
    return this.driver.executeScript(script, ...args);
  }

  /**
   * Repeats `evaluate` until the result is truthy, and returns it.
   * @param {Function} script
   * @param {...unknown} args
   */
  until(script, ...args) {
    return this.driver.wait(() => this.evaluate(script, ...args), TIMEOUT_MS, `Waiting with (${args.join(", ")}) for ${script}`);
  }

  /**
   * Waits for a visible element whose text or label contains `text`.
   * @param {string} selector
   */
  find(selector, text = "") {
    const first = (selector, text) =>
      [...document.querySelectorAll(selector)].find((each) => each.checkVisibility() && `${each.textContent} ${each.ariaLabel ?? ""}`.includes(text));
    return this.until(first, selector, text);
  }

  /**
   * Clicks the center of an element with the mouse.
   * @param {string} selector
   */
  async click(selector, text = "") {
    const origin = await this.find(selector, text);
    await this.evaluate((element) => element.scrollIntoView({ block: "nearest", behavior: "instant" }), origin);
    await this.driver.actions().move({ origin, duration: 0 }).click().perform();
  }

  /**
   * Clicks a node on Faultline's canvas.
   * @param {string} name
   */
  async clickNode(name) {
    const position = await this.until((name) => {
      const node = [...document.querySelectorAll("button[data-x]")].find((each) => (each.ariaLabel ?? each.textContent).startsWith(`${name}, `));
      if (!node) return null;
      // In a frame, the drivers disagree on viewport coordinates. These are relative to the canvas's center.
      const origin = document.querySelector(".stage canvas");
      origin.scrollIntoView({ block: "nearest", behavior: "instant" });
      return { origin, x: Math.round(node.dataset.x - origin.clientWidth / 2), y: Math.round(node.dataset.y - origin.clientHeight / 2) };
    }, name);
    await this.driver.actions().move({ ...position, duration: 0 }).click().perform();
  }

  /**
   * Scrolls to an `<iframe>` or a `<faultline-figure>`, and directs further commands to its frame.
   * @param {string} selector
   */
  async enterFrame(selector, index = 0) {
    const frameOf = (selector, index) => {
      const element = document.querySelectorAll(selector)[index];
      element?.scrollIntoView({ block: "center", behavior: "instant" });
      return element?.matches("iframe") ? element : (element?.shadowRoot ?? element)?.querySelector("iframe");
    };
    await this.driver.switchTo().frame(await this.until(frameOf, selector, index));
  }

  leaveFrame() {
    return this.driver.switchTo().defaultContent();
  }

  /**
   * Returns a PNG of the viewport.
   * @param {string} [path] where to save it
   */
  async screenshot(path) {
    const png = Buffer.from(await this.driver.takeScreenshot(), "base64");
    if (path) writeFile(path, png);
    return png;
  }

  close() {
    return this.driver.quit().finally(this.#stopServer);
  }
}
