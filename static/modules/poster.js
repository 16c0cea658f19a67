// A poster: the animated SVG that plays until the simulator has loaded. It keeps the time that it has played and the
// reader's click, from which the live run continues (src/player/coordinator/takeover.rs).

/**
 * `built-in` and `shared` show the link's run, and come from the site and from Share. `example` shows another run of its
 * scenario, and is labeled so. `picture` is the author's own image.
 * @typedef {{ url: string, kind: "built-in" | "shared" | "example" | "picture" }} PosterSource
 */

/**
 * @typedef {object} PosterState
 * @property {boolean} isBuiltIn
 * @property {[number, number]} size of the image
 * @property {number} [startedAt] when it began to play, in milliseconds since 1970; absent while it is off screen
 * @property {[number, number]} [click] in the image's pixels
 * @property {[number, number, number]} [frame] as `Poster.frame` returns it, if the simulator starts in the same page
 */

/** Below this width in pixels, a poster is in portrait. */
const NARROW_WIDTH = 520;
const EXAMPLE_NOTE = "Example run, not the one in this link";
const CLICK_NOTE = "Your click will take effect when the simulator has loaded";
const NOTE_STYLE =
  "position:absolute;top:8px;left:50%;translate:-50%;width:max-content;max-width:90%;padding:3px 12px;border-radius:14px;" +
  "background:#23211c;color:#fff;font:13px/1.5 system-ui,sans-serif;text-align:center";
const RING_STYLE = "position:absolute;width:40px;height:40px;translate:-50% -50%;border:3px solid #0072b2;border-radius:50%;outline:2px solid #fff";

/** @type {Map<string, number>} How often each URL has been shown. */
const uses = new Map();

/**
 * Returns the site's images of a scenario, best first.
 * @param {string} site the URL of its folder
 * @param {string} name
 * @param {{ isSameRun: boolean, isLesson: boolean, step?: number, width: number, theme: string }} options
 * @returns {PosterSource[]}
 */
export function builtInPosters(site, name, { isSameRun, isLesson, step = 1, width, theme }) {
  const lesson = step > 1 ? `step-${step}` : "lesson";
  const variant = `${isLesson ? lesson : "run"}${width > 0 && width < NARROW_WIDTH ? "-narrow" : ""}`;
  return [
    { url: `${site}motion/${name}/${variant}.svg`, kind: isSameRun ? "built-in" : "example" },
    { url: `${site}posters/${name}-${theme}.svg`, kind: "example" },
  ];
}

export class Poster {
  #image = new Image();
  #note = Object.assign(document.createElement("span"), { role: "status" });
  #ring = document.createElement("span");
  /** @type {PosterSource[]} The source that is shown, and the fallbacks. */
  #sources = [];
  #key = "";
  #theme = "";
  #isStill = false;
  #isVisible = false;
  #startedAt = 0;
  /** @type {[number, number] | undefined} */
  #click;

  /**
   * @param {HTMLElement} container positioned, and sized by its style sheet
   * @param {{ isLazy?: boolean, onClick?: () => void }} [options]
   */
  constructor(container, { isLazy = false, onClick } = {}) {
    this.container = container;
    this.#image.alt = "";
    this.#image.loading = isLazy ? "lazy" : "eager";
    this.#image.fetchPriority = "high";
    this.#image.onload = () => {
      this.#startedAt = Date.now();
      this.#explain();
    };
    this.#image.onerror = () => this.#display(this.#sources.slice(1));
    this.#note.style.cssText = NOTE_STYLE;
    this.#ring.style.cssText = RING_STYLE;
    new IntersectionObserver((entries) => entries.forEach((entry) => (this.#isVisible = entry.isIntersecting))).observe(container);
    container.addEventListener("click", (event) => {
      this.#recordClick(event);
      onClick?.();
    });
  }

  /**
   * Shows the first source that loads. If that is already playing, it continues.
   * @param {PosterSource[]} sources
   * @param {{ isStill?: boolean, alt?: string, theme?: string }} [options] a still poster stands in for a run that waits for Play
   */
  show(sources, { isStill = false, alt = "", theme = "light" } = {}) {
    this.#image.alt = alt;
    const key = JSON.stringify([sources[0], isStill, theme]);
    if (key === this.#key) return;
    this.#key = key;
    this.#theme = theme;
    // Not every browser passes this preference on to an image.
    this.#isStill = isStill || matchMedia("(prefers-reduced-motion: reduce)").matches;
    this.#display(sources);
  }

  /**
   * Returns what the reader has seen of the link's run, if anything.
   * @returns {PosterState | undefined}
   */
  state() {
    if (!this.#showsRun()) return undefined;
    const { naturalWidth, naturalHeight } = this.#image;
    const startedAt = this.#isVisible && !this.#isStill ? this.#startedAt : undefined;
    return { isBuiltIn: this.#sources[0].kind === "built-in", size: [naturalWidth, naturalHeight], startedAt, click: this.#click };
  }

  /**
   * Returns the picture's left and top in the page, and its magnification. It is centered in its box (`object-fit: contain`).
   * @returns {[number, number, number]}
   */
  frame() {
    const box = this.#image.getBoundingClientRect();
    const { naturalWidth, naturalHeight } = this.#image;
    const scale = Math.min(box.width / naturalWidth, box.height / naturalHeight);
    return [box.left + (box.width - naturalWidth * scale) / 2, box.top + (box.height - naturalHeight * scale) / 2, scale];
  }

  /** Frees the site's animation, which takes more memory than the running simulator. Its still image remains, for print. */
  release() {
    if (this.#sources[0]?.url.includes("/motion/")) this.#display(this.#sources.slice(1));
    else this.#forgetClick();
  }

  /** Frees the image for good. */
  remove() {
    this.#display([]);
  }

  #forgetClick() {
    this.#click = undefined;
    this.#ring.remove();
    this.#explain();
  }

  #showsRun() {
    return this.#startedAt > 0 && ["built-in", "shared"].includes(this.#sources[0]?.kind);
  }

  /** @param {PosterSource[]} sources */
  #display(sources) {
    this.#sources = sources;
    this.#startedAt = 0;
    this.#forgetClick();
    if (!sources.length) {
      this.#image.removeAttribute("src");
      return this.#image.remove();
    }
    const { url, kind } = sources[0];
    const count = uses.get(url) ?? 0;
    uses.set(url, count + 1);
    // Images with one URL share one clock, which would be older than this poster's.
    const query = count > 0 && kind === "built-in" ? `?${count}` : "";
    this.#image.src = url + query + this.#fragment(sources[0]);
    this.#image.style.opacity = kind === "example" ? "0.6" : "";
    this.container.prepend(this.#image);
  }

  /**
   * Selects the still frame and the theme (src/scene/svg/animated.rs). In WebKit, an image does not inherit `color-scheme`.
   * @param {PosterSource} source
   */
  #fragment({ url, kind }) {
    if (url.includes("#")) return "";
    if (!this.#isStill || kind === "picture") return `#${this.#theme}`;
    // An author's poster from before version 0.6 knows no other fragment.
    return kind === "shared" ? "#still" : `#still-${this.#theme}`;
  }

  /** @param {MouseEvent} event */
  #recordClick({ clientX, clientY }) {
    if (!this.#showsRun()) return this.#say(this.#sources[0]?.kind === "example" ? `${EXAMPLE_NOTE}. That one is loading` : "The simulator is loading");
    const [left, top, scale] = this.frame();
    this.#click = [(clientX - left) / scale, (clientY - top) / scale];
    const origin = this.container.getBoundingClientRect();
    this.#ring.style.left = `${clientX - origin.left}px`;
    this.#ring.style.top = `${clientY - origin.top}px`;
    this.container.append(this.#ring);
    this.#say(CLICK_NOTE);
  }

  #explain() {
    if (this.#startedAt && this.#sources[0]?.kind === "example") this.#say(EXAMPLE_NOTE);
    else this.#note.remove();
  }

  /** @param {string} english */
  #say(english) {
    this.#note.textContent = window.faultlineSays?.(english) ?? english;
    this.container.append(this.#note);
  }
}
