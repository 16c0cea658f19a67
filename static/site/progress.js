// Shows the reader's progress on the gallery's cards, and where the course continues. src/ui/services/progress.rs stores it.
(() => {
  /** The number of tasks that each lesson had before it was guided. `faultline.lessons` counts those. */
  const TASK_COUNTS = /** @type {Record<string, number>} */ ({
    "one-computer": 8, "shared-state": 7, concurrency: 5, "independent-failures": 6, "task-delegation": 5, latency: 5,
    observability: 5, deployment: 5, scaling: 7, "breaking-up-tasks": 7, "specialised-parts": 5, "the-body": 7,
    "fault-tolerance": 6, chat: 12, "chat-pair": 5, internet: 8, cloud: 6, telephone: 6, cellular: 7, mmo: 8, aircraft: 5,
    "outage-dynamodb": 5, "outage-facebook": 4, "outage-ebs": 4, raft: 11, paxos: 7, election: 7, "primary-backup": 7,
    "chain-replication": 6, quorum: 7, crdt: 5, "merkle-trees": 6, "two-phase-commit": 6, saga: 6, lease: 7,
    "logical-clocks": 8, "clock-synchronisation": 8, detectors: 5, swim: 10, gossip: 10, balancing: 4, overload: 5,
    autoscaling: 4, "tied-requests": 6, cache: 5, "consistent-hashing": 5, queue: 5, log: 6, voting: 4, generals: 5, pbft: 8,
  });

  /**
   * Returns a stored table, or an empty one if storage is unavailable or damaged.
   * @param {string} key
   * @returns {Record<string, unknown>}
   */
  function stored(key) {
    try {
      return JSON.parse(localStorage.getItem(key) ?? "{}") ?? {};
    } catch {
      return {};
    }
  }

  /**
   * Translates a text and fills in its `{name}` placeholders.
   * @param {string} template
   * @param {Record<string, number>} values
   */
  const format = (template, values = {}) =>
    (window.faultlineSays?.(template) ?? template).replace(/\{(\w+)\}/g, (_, name) => String(values[name]));

  /** @param {string | undefined} list step indices, separated by spaces */
  const indices = (list) => (list ?? "").split(" ").filter(Boolean).map(Number);

  /**
   * Returns what to say about a lesson, whether it was begun, and the step after the furthest one that was finished.
   * @param {HTMLElement} card
   * @returns {{ labels: string[], isBegun: boolean, next?: number }}
   */
  function progressOf(card) {
    const name = card.dataset.name ?? "";
    const list = stored("faultline.steps")[name];
    const finished = Array.isArray(list) ? list.filter(Number.isInteger) : [];
    const isFinished = (/** @type {number} */ step) => finished.includes(step);
    const [steps, challenges] = [indices(card.dataset.steps), indices(card.dataset.challenges)];
    const did = steps.filter(isFinished).length;
    // A step that the reader has skipped does not hold the course back.
    const next = steps.find((step) => step > Math.max(-1, ...finished));
    const tasks = Number(stored("faultline.lessons")[name]) || 0;
    const isBegun = finished.length > 0 || tasks > 0;
    const solved = challenges.length > 0 && challenges.every(isFinished) ? [format("★ challenge solved")] : [];
    if (did === steps.length || tasks >= TASK_COUNTS[name]) return { labels: [format("✓ done"), ...solved], isBegun };
    if (did > 0) return { labels: [format("{did} of {tasks} done", { did, tasks: steps.length }), ...solved], isBegun, next };
    return { labels: tasks > 0 ? [format("{did} of {tasks} done", { did: tasks, tasks: TASK_COUNTS[name] })] : [], isBegun, next };
  }

  /**
   * Points the button at the first open step from the furthest lesson that was begun.
   * @param {HTMLElement[]} cards
   */
  function showContinue(cards) {
    // A search reorders the cards, so their place in the course is written on them.
    const course = cards.filter((card) => card.dataset.order).sort((a, b) => Number(a.dataset.order) - Number(b.dataset.order));
    const furthest = course.findLastIndex((card) => progressOf(card).isBegun);
    const ahead = [...course.slice(Math.max(furthest, 0)), ...course];
    const current = ahead.find((card) => progressOf(card).next !== undefined);
    cards.forEach((card) => card.classList.toggle("current", card === current));
    const button = /** @type {HTMLAnchorElement} */ (document.querySelector(".hero .next"));
    button.hidden = !current;
    if (!current) return;
    const start = current.querySelector(".stage")?.getAttribute("href") ?? "";
    button.href = start.replace("step~1", `step~${(progressOf(current).next ?? 0) + 1}`);
    button.textContent = furthest < 0 ? format("Start the course") : `${format("Continue:")} ${current.querySelector("h3")?.textContent}`;
  }

  function show() {
    const cards = /** @type {HTMLElement[]} */ ([...document.querySelectorAll(".card")]);
    for (const card of cards) {
      card.querySelectorAll(".done").forEach((label) => label.remove());
      const badge = (/** @type {string} */ textContent) => Object.assign(document.createElement("span"), { className: "done", textContent });
      card.querySelector(".meta")?.append(...progressOf(card).labels.map(badge));
    }
    showContinue(cards);
  }

  window.faultlineShowProgress = show;
  addEventListener("pageshow", show);
  show();
})();
