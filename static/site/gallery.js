// The gallery: finding, and cards that run while one points at them.
(() => {
  // The query of this script's URL identifies the build. Files that are loaded later must be from the same one.
  const { search: version } = new URL(document.currentScript.src);
  const cards = [...document.querySelectorAll(".card")];
  const form = document.querySelector(".find");
  const told = form.querySelector("output");
  /** In the reader's language, where there is one (lang.js). */
  const said = (text) => window.faultlineSays?.(text) ?? text;
  const filled = (template, values) => said(template).replace(/\{(\w+)\}/g, (_, name) => values[name]);
  const homes = new Map(cards.map((card) => [card, card.parentElement]));
  const results = document.querySelector(".results");
  let index = [];

  const show = () => {
    const [query, level] = [form.words.value.trim(), form.level.value];
    const ranked = window.faultlineSearch(index, query).map((name) => cards.find((card) => card.dataset.name === name));
    // A translated page, and one without the index, finds what its cards say.
    const literal = cards.filter((card) => card.textContent.toLowerCase().includes(query.toLowerCase()));
    const found = (ranked.length ? ranked : literal).filter((card) => !level || card.dataset.level === level);
    for (const card of cards) card.hidden = !found.includes(card);
    if (query || results.children.length) for (const card of cards) homes.get(card).append(card);
    if (query) results.append(...found);
    for (const shelf of document.querySelectorAll(".cards")) {
      const empty = [...shelf.children].every((card) => card.hidden);
      shelf.hidden = shelf.previousElementSibling.hidden = empty;
    }
    if (level) document.querySelector(".side-trips").open = true;
    document.querySelector(".none").hidden = found.length > 0;
    told.textContent = found.length === cards.length ? "" : filled("{shown} of {all}", { shown: found.length, all: cards.length });
  };
  form.addEventListener("input", show);
  const listen = async () => {
    try {
      index = await (await fetch(`search.json${version}`)).json();
      show();
    } catch {
      // A page from a folder finds what its cards say.
    }
  };
  form.words.addEventListener("focus", listen, { once: true });
  form.addEventListener("submit", (event) => event.preventDefault());

  // One card runs at a time: the one that is pointed at, or has the focus.
  let wait;
  let runs;
  const stop = () => {
    clearTimeout(wait);
    runs?.remove();
    runs = undefined;
  };
  const still = matchMedia("(prefers-reduced-motion: reduce)");
  const run = (card) => {
    stop();
    if (still.matches) return;
    wait = setTimeout(() => {
      runs = Object.assign(new Image(), { className: "live", alt: "", src: `motion/${card.dataset.name}/run.svg` });
      runs.onload = ({ target }) => target.classList.add("runs");
      card.querySelector("picture").after(runs);
    }, 100);
  };
  for (const card of cards) {
    const stage = card.querySelector(".stage");
    stage.addEventListener("pointerenter", (event) => event.pointerType === "mouse" && run(card));
    stage.addEventListener("pointerleave", stop);
    stage.addEventListener("focus", () => stage.matches(":focus-visible") && run(card));
    stage.addEventListener("blur", stop);
  }

  show();

  // In the language that was chosen in the laboratory. A paragraph is one entry, tags and all; what has none stays English.
  const put = (element, english, into) => {
    const known = window.faultlineSays(english);
    if (known !== undefined) into(known);
    else if (/[a-z]{2}/i.test(english)) element.lang = "en";
  };
  const translate = (element) => {
    for (const name of ["aria-label", "title", "placeholder"]) {
      if (element.getAttribute(name)) element.setAttribute(name, said(element.getAttribute(name)));
    }
    const speaks = [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim());
    if (element.matches("p") && speaks) {
      const english = element.innerHTML.trim().replace(/\s+/g, " ");
      return put(element, english, (known) => (element.innerHTML = known));
    }
    for (const node of element.childNodes) {
      if (node.nodeType === Node.ELEMENT_NODE && !node.matches("script, .brand, .done, .next")) translate(node);
      if (node.nodeType === Node.TEXT_NODE && node.data.trim()) put(element, node.data.trim(), (known) => (node.data = known));
    }
  };
  const speak = async () => {
    let language = new URLSearchParams(location.search).get("lang");
    try {
      language ??= localStorage.getItem("faultline.language");
    } catch {
      // A frame without storage.
    }
    if (!language || /^en/.test(language)) return;
    await new Promise((onload, onerror) => document.head.append(Object.assign(document.createElement("script"), { src: `lang.js${version}`, onload, onerror })));
    await window.faultlineSpeak(language);
    translate(document.body);
    window.faultlineShowProgress();
    show();
  };
  speak().catch(() => {}); // without a connection it stays English
})();
