// The excerpt of a run that excerpt.rs writes, and the events through which the reader steps.

import { byId } from "./dom.js";

/**
 * @typedef {{ id: number, at: number }} Position A record's ID, which gives the order, and its time in microseconds.
 * @typedef {Position & { text: string }} Line
 * @typedef {Position & { statuses: Record<number, string>, cuts: number[][] }} State The faults from a position on.
 * @typedef {Position & { message?: Message, text?: string, node?: number }} RunEvent
 *
 * @typedef {object} Message
 * @property {number} from An index into the nodes.
 * @property {number} to
 * @property {string} route The addresses, such as "c1 → n0".
 * @property {string} name
 * @property {string} body
 * @property {Position} sent
 * @property {number} due When it was to arrive.
 * @property {Position | null} end Its arrival or loss, unless the run ended first.
 * @property {string | null} lost The reason.
 *
 * @typedef {object} Run
 * @property {{ name: string, role: "node" | "clients" | "service", log: Line[] }[]} nodes
 * @property {Message[]} messages Those that were in flight during a window.
 * @property {number} omittedMessages Those of them that did not fit.
 * @property {State[]} states Of the whole run.
 * @property {Position[][]} windows The first and last position of each part that is included.
 * @property {boolean} isWhole
 * @property {Line[]} evidence
 * @property {(Position & { node: number, isPeriodic: boolean }) | null} violation Where a check detected it.
 */

/** @type {Run} */
export const run = JSON.parse(byId("run").textContent ?? "");

/** @param {number} micros */
export const seconds = (micros, digits = 3) => `${(Math.floor(micros / 10 ** (6 - digits)) / 10 ** digits).toFixed(digits)} s`;

/**
 * Returns the length of the prefix of a list whose items satisfy a predicate.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => boolean} isBefore
 */
export function partitionPoint(items, isBefore) {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(items[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** @type {(position: Position) => State} */
export const stateAt = ({ id }) => run.states.findLast((state) => state.id <= id) ?? { id: 0, at: 0, statuses: {}, cuts: [] };

/** @param {State} state */
export function describeState({ statuses, cuts }) {
  const faults = Object.entries(statuses).map(([node, status]) => `${run.nodes[Number(node)].name} ${status}`);
  if (cuts.length > 0) faults.push(`${cuts.length} ${cuts.length === 1 ? "link" : "links"} cut`);
  return faults.join(", ") || "no active fault";
}

/** @param {RunEvent} event */
export function describeEvent({ id, message, text = "" }) {
  if (!message) return text;
  const end = message.lost ? `Lost (${message.lost})` : "Delivered";
  return `${id === message.sent.id ? "Sent" : end}: ${message.route} ${message.body}`;
}

function listEvents() {
  /** @type {RunEvent[]} Of two events with the same record, the later one in this list is kept. */
  const candidates = run.windows.flatMap(([first, last], index) => [
    { ...first, text: first.at === 0 ? "The run starts." : "This part of the run starts." },
    { ...last, text: index === run.windows.length - 1 ? "The run ends." : "This part of the run ends." },
  ]);
  if (run.violation) candidates.push({ ...run.violation, text: "The violation is detected." });
  candidates.push(...run.evidence);
  for (const state of run.states) candidates.push({ ...state, text: `The cluster now has ${describeState(state)}.` });
  for (const message of run.messages) {
    const [first, second] = [message.from, message.to].filter((node) => run.nodes[node].role === "node");
    candidates.push({ ...message.sent, message, node: first });
    if (message.end) candidates.push({ ...message.end, message, node: message.lost ? first : (second ?? first) });
  }
  const included = candidates.filter(({ id }) => run.windows.some(([first, last]) => first.id <= id && id <= last.id));
  return [...new Map(included.map((event) => [event.id, event])).values()].sort((a, b) => a.id - b.id);
}

export const events = listEvents();

/**
 * Returns the index of the last event at or before a position, or -1.
 * @param {Position} position
 */
export const eventIndex = ({ id }) => partitionPoint(events, (event) => event.id <= id) - 1;

/** A check that searches periodically detects a violation at an unrelated operation, so its last evidence is used. */
function locateFailure() {
  const last = run.evidence.at(-1);
  if (!last || !run.violation?.isPeriodic) return run.violation;
  return { ...last, node: events[eventIndex(last)].node ?? run.violation.node };
}

/** Where the page marks the violation. */
export const failure = locateFailure();

/** Where the page opens: at a lost message of the evidence, which explains more than the read that missed it. */
export const opening = run.evidence.find(({ id }) => run.messages.some(({ lost, end }) => lost && end?.id === id)) ?? failure;

/** The indices of the nodes that are drawn, which leave out the unused services. */
export const shownNodes = [...run.nodes.keys()].filter(
  (node) => run.nodes[node].role !== "service" || run.messages.some(({ from, to }) => from === node || to === node),
);

/** @param {Message} message */
export const messageStyle = ({ from, to }) =>
  run.nodes[from].role === "clients" || run.nodes[to].role === "clients" ? "message client" : "message";
