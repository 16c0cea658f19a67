// Shows a lesson step on the loading screen, and keeps what the reader does there for the app
// (src/ui/services/poster.rs). src/cli/site/first_step.rs writes its HTML.

const WAITING = "It starts as soon as the simulator has loaded …";
/** What an embedded step does not have. */
const APP_ONLY = "header, .step-picker, .steps";

/**
 * Downloads the HTML of a step. Resolves to undefined if there is none.
 * @param {string} name of a built-in scenario
 * @param {number} step counted from 1
 * @param {string} version the query that identifies the build
 * @returns {Promise<string | undefined>}
 */
export function loadStep(name, step, version) {
  return new Promise((resolve) => {
    const script = Object.assign(document.createElement("script"), { src: `steps/${name}.js${version}`, fetchPriority: "high" });
    script.onload = script.onerror = () => resolve(window.faultlineSteps?.[step - 1] ?? undefined);
    document.head.append(script);
  });
}

/**
 * Gives the loading screen the layout of the guided screen.
 * @param {HTMLElement} screen
 * @param {string} html
 * @param {boolean} isEmbed
 */
export function showStep(screen, html, isEmbed) {
  screen.querySelector("h1")?.remove();
  screen.insertAdjacentHTML("afterbegin", html);
  screen.className = isEmbed ? "page guided embedded-step" : "page guided";
  if (isEmbed) screen.querySelectorAll(APP_ONLY).forEach((part) => part.remove());

  const answers = [...screen.querySelectorAll(".answer")];
  /** @type {number | undefined} */
  let guess;
  let hasActed = false;
  answers.forEach((answer, index) => {
    answer.addEventListener("click", () => {
      guess = index;
      answers.forEach((other) => other.setAttribute("aria-pressed", String(other === answer)));
    });
  });
  screen.querySelector(".act")?.addEventListener("click", () => {
    hasActed = true;
    screen.querySelector(".prompt")?.replaceChildren(window.faultlineSays?.(WAITING) ?? WAITING);
  });
  window.faultlineActedEarly = () => hasActed;
  // The app asks just before it replaces the screen.
  window.faultlineEarlyGuess = () => {
    const focused = answers.findIndex((answer) => answer === document.activeElement);
    if (focused >= 0) moveFocus(answers[focused], focused);
    return guess;
  };
}

/**
 * Focuses the app's answer once it has replaced that of the loading screen.
 * @param {Element} early
 * @param {number} index
 */
function moveFocus(early, index) {
  const observer = new MutationObserver(() => {
    const answer = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll(".answer"))[index];
    if (early.isConnected || !answer) return;
    observer.disconnect();
    answer.focus({ preventScroll: true });
  });
  observer.observe(document.body, { childList: true, subtree: true });
}
