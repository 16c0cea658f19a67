// The space–time diagram. Its axis counts microseconds, or events if they are spaced evenly.

import { Strokes, between, byId, clamp, distance, shape } from "./dom.js";
import { eventIndex, events, failure, messageStyle, partitionPoint, run, seconds, shownNodes } from "./run.js";

/** @import { Point } from "./dom.js" */
/** @import { Message, Position, RunEvent } from "./run.js" */

const NAME_WIDTH = 60;
/** The room for the violation's label, in pixels. */
const END_MARGIN = 80;
const AXIS_HEIGHT = 22;
const TICK_SPACING = 110;
const PIXELS_PER_EVENT = 16;
const HIT_DISTANCE = 12;
/** More messages than this are drawn fainter. */
const MAX_OPAQUE_MESSAGES = 120;

const provingMessages = new Set(run.evidence.map((line) => events[eventIndex(line)].message));
const latencies = run.messages.filter((message) => messageStyle(message) === "message").map(({ sent, due }) => due - sent.at);
const medianLatency = latencies.sort((a, b) => a - b)[latencies.length >> 1] ?? 0;

export class Diagram {
  #svg = byId("diagram");
  #area = this.#svg.getBoundingClientRect();
  /** @type {{ message: Message, from: Point, to: Point }[]} */
  #arrows = [];
  /** The coordinate at the left edge. */
  #start = 0;
  /** The length of the visible part of the axis. */
  span = 1;
  /** Without latency, the messages of one operation would coincide on a time axis. */
  isEven = medianLatency === 0;
  /** @type {number | null} The node whose messages are drawn besides the evidence, or null for all nodes. */
  onlyNode = null;

  /** Whether the last drawing had too many messages to tell apart. */
  get isCrowded() {
    return this.#arrows.length > 4 * MAX_OPAQUE_MESSAGES;
  }

  get #width() {
    return this.#area.width - NAME_WIDTH;
  }

  /** @param {Position} position */
  coordinate(position) {
    if (!this.isEven) return position.at;
    const index = eventIndex(position);
    return events[index]?.id === position.id ? index : index + 0.5;
  }

  /**
   * Returns the index of the last event at or before a coordinate.
   * @param {number} coordinate
   */
  indexAt(coordinate) {
    const index = this.isEven ? Math.floor(coordinate) : partitionPoint(events, ({ at }) => at <= coordinate) - 1;
    return clamp(index, 0, events.length - 1);
  }

  /** @param {Position} center */
  resetZoom(center) {
    this.span = this.isEven ? this.#width / PIXELS_PER_EVENT : 5 * medianLatency || 1e6;
    this.zoom(1, center);
  }

  /**
   * @param {number} factor
   * @param {Position} center
   */
  zoom(factor, center) {
    const length = this.coordinate(events[events.length - 1]) - this.coordinate(events[0]);
    this.span = clamp(this.span / factor, this.isEven ? 8 : 1_000, 1.5 * length);
    this.#scrollTo(this.coordinate(center) - this.span / 2);
  }

  /**
   * Scrolls until a position is clear of the edges.
   * @param {Position} position
   */
  reveal(position) {
    const at = this.coordinate(position);
    this.#scrollTo(clamp(this.#start, at - (1 - END_MARGIN / this.#width) * this.span, at - 0.1 * this.span));
  }

  /** @param {number} pixels */
  pan(pixels) {
    this.#scrollTo(this.#start + (pixels / this.#width) * this.span);
  }

  /** @param {number} start */
  #scrollTo(start) {
    const [first, last] = [events[0], events[events.length - 1]].map((event) => this.coordinate(event));
    this.#start = clamp(start, first - 0.04 * this.span, last - (1 - END_MARGIN / this.#width) * this.span);
  }

  /**
   * Returns the index of the event of the message at a point, or else of the event at its x.
   * @param {Point} point
   */
  hit(point) {
    let [index, nearest] = [this.indexAt(this.#coordinateAt(point.x)), HIT_DISTANCE];
    for (const { message, from, to } of this.#arrows) {
      const projected = (point.x - from.x) * (to.x - from.x) + (point.y - from.y) * (to.y - from.y);
      const gap = distance(point, between(from, to, clamp(projected / (distance(from, to) ** 2 || 1), 0, 1)));
      if (gap >= nearest) continue;
      const own = [message.end ?? message.sent, message.sent].map(eventIndex).find((at) => events[at]?.message === message);
      [index, nearest] = [own ?? index, gap];
    }
    return index;
  }

  /** @param {number} x */
  #coordinateAt = (x) => this.#start + ((x - NAME_WIDTH) / this.#width) * this.span;

  /** @param {Position} position */
  #x = (position) => NAME_WIDTH + ((this.coordinate(position) - this.#start) / this.span) * this.#width;

  /** @param {Position} position */
  #visibleX = (position) => clamp(this.#x(position), NAME_WIDTH, this.#area.width);

  /** @param {number} node */
  #y = (node) => AXIS_HEIGHT + ((shownNodes.indexOf(node) + 0.5) * (this.#area.height - AXIS_HEIGHT)) / shownNodes.length;

  /** @param {RunEvent} event */
  draw(event) {
    const svg = this.#svg;
    this.#area = svg.getBoundingClientRect();
    svg.replaceChildren();
    this.#drawFaults();
    this.#drawGrid();
    this.#drawMessages(event.message);
    this.#drawGaps();
    shape(svg, "path", { class: "cursor", d: `M${this.#x(event)} ${AXIS_HEIGHT}V${this.#area.height}` });
    if (failure) {
      const [x, y] = [this.#x(failure), this.#y(failure.node)];
      shape(svg, "circle", { class: "cross", cx: x, cy: y, r: 7 });
      shape(svg, "text", { class: "label alert beside", x: x + 11, y }, "violation");
    }
    shape(svg, "rect", { width: NAME_WIDTH, height: this.#area.height - 4, fill: "var(--panel)" });
    for (const node of shownNodes) shape(svg, "text", { x: 10, y: this.#y(node) }, run.nodes[node].name);
  }

  /**
   * @param {string} style
   * @param {number[]} edges
   * @param {string} label
   */
  #drawBand(style, [left, right], label) {
    if (right <= left) return;
    const { height } = this.#area;
    shape(this.#svg, "rect", { class: style, x: left, y: AXIS_HEIGHT, width: right - left, height });
    if (right - left > 7 * label.length) shape(this.#svg, "text", { class: "tick", x: left + 4, y: AXIS_HEIGHT + 7 }, label);
  }

  #drawFaults() {
    const outages = new Strokes();
    run.states.forEach((state, index) => {
      const edges = [state, run.states[index + 1] ?? events[events.length - 1]].map(this.#visibleX);
      if (state.cuts.length > 0) this.#drawBand("partition", edges, "partition");
      for (const node of Object.keys(state.statuses)) outages.line("outage", ...edges.map((x) => ({ x, y: this.#y(Number(node)) })));
    });
    outages.appendTo(this.#svg);
  }

  #drawGaps() {
    run.windows.forEach(([first], index) => {
      const left = index > 0 ? this.#visibleX(run.windows[index - 1][1]) : NAME_WIDTH;
      if (first.at > 0) this.#drawBand("gap", [left, this.#visibleX(first)], "not in this file");
    });
  }

  #drawGrid() {
    const [grid, minStep] = [new Strokes(), Math.max(1, (this.span * TICK_SPACING) / this.#width)];
    const magnitude = 10 ** Math.floor(Math.log10(minStep));
    const step = magnitude * ([1, 2, 5].find((factor) => factor * magnitude >= minStep) ?? 10);
    for (let at = Math.max(0, Math.ceil(this.#start / step)) * step; at < this.#start + this.span; at += step) {
      const tick = this.isEven ? events[at] : { id: 0, at };
      if (!tick) break;
      const [x, label] = [this.#x(tick), seconds(tick.at, this.isEven || step >= 1_000 ? 3 : 5)];
      grid.line("grid", { x, y: 4 }, { x, y: this.#area.height });
      if (x + 7 * label.length < this.#area.width) shape(this.#svg, "text", { class: "tick", x: x + 4, y: 10 }, label);
    }
    const ends = [events[0], events[events.length - 1]].map(this.#visibleX);
    for (const y of shownNodes.map(this.#y)) grid.line("lifeline", ...ends.map((x) => ({ x, y })));
    grid.appendTo(this.#svg);
  }

  /** @param {Message | undefined} current */
  #drawMessages(current) {
    const [plain, bold, last] = [new Strokes(), new Strokes(), events[events.length - 1]];
    this.#arrows = [];
    for (const message of run.messages) {
      const emphasis = message === current ? "current" : provingMessages.has(message) ? "evidence" : "";
      if (!emphasis && ![null, message.from, message.to].includes(this.onlyNode)) continue;
      const { sent, end, due, lost } = message;
      const [left, right] = [this.#x(sent), this.#x(end ?? last)];
      if (right < NAME_WIDTH || left > this.#area.width) continue;
      const covered = end ? 1 : (last.at - sent.at) / (due - sent.at || 1);
      const from = { x: left, y: this.#y(message.from) };
      const rise = this.#y(message.to) - from.y;
      // A loss is marked just short of the receiver, so that it never lies on a third node's line.
      const to = { x: right, y: from.y + (lost ? rise - 8 * Math.sign(rise) : rise * covered) };
      const [strokes, style] = [emphasis ? bold : plain, `${lost ? "lost" : messageStyle(message)} ${emphasis}`];
      if (end && !lost) strokes.arrow(style, from, to);
      else strokes.line(style, from, to);
      if (lost) strokes.cross(to);
      this.#arrows.push({ message, from, to });
    }
    plain.appendTo(this.#svg, clamp(MAX_OPAQUE_MESSAGES / this.#arrows.length, 0.35, 0.8));
    bold.appendTo(this.#svg);
    this.#drawLabels(current);
  }

  /**
   * Names the current message, then the evidence, then the others where there is room.
   * @param {Message | undefined} current
   */
  #drawLabels(current) {
    /** @type {(arrow: { message: Message }) => number} */
    const priority = ({ message }) => (message === current ? 2 : Number(provingMessages.has(message)));
    const isSparse = this.#arrows.length < this.#width / PIXELS_PER_EVENT;
    const candidates = this.#arrows.filter((arrow) => isSparse || priority(arrow) > 0).sort((a, b) => priority(b) - priority(a));
    /** @type {(Point & { half: number })[]} */
    const placed = [];
    for (const arrow of candidates) {
      const [{ x, y }, { name }] = [between(arrow.from, arrow.to, 0.35), arrow.message];
      const half = 3.5 * name.length + 4;
      const overlaps = placed.some((other) => Math.abs(other.x - x) < other.half + half && Math.abs(other.y - y) < 14);
      if (overlaps || x - half < NAME_WIDTH || x + half > this.#area.width) continue;
      placed.push({ x, y, half });
      shape(this.#svg, "text", { class: priority(arrow) > 0 ? "label" : "label tick", x, y }, name);
    }
  }
}
