// Draws the cluster at one event: the nodes in a ring, and the clients and services beside it.

import { Strokes, between, byId, clamp, distance, shape } from "./dom.js";
import { describeState, failure, messageStyle, run, shownNodes, stateAt } from "./run.js";

/** @import { Point } from "./dom.js" */
/** @import { RunEvent } from "./run.js" */

/** The width of the column of clients and services, in pixels. */
const SIDE_WIDTH = 76;
/** More cut links than this are drawn fainter. */
const MAX_OPAQUE_CUTS = 20;
/** Up to this many nodes have room for a status below each. */
const MAX_SMALL_RING = 7;

/** @param {DOMRect} area */
function placeNodes({ width, height }) {
  const ring = shownNodes.filter((node) => run.nodes[node].role === "node");
  const side = shownNodes.filter((node) => !ring.includes(node));
  const [rx, ry] = [(width - SIDE_WIDTH) / 2 - 28, height / 2 - 34];
  /** @type {Point[]} */
  const centers = [];
  /** @type {Point[]} The positions of the statuses. In a large ring they are inside, clear of the neighbors. */
  const labels = [];
  const radius = clamp((3 * Math.min(rx, ry)) / ring.length, 6, 19);
  side.forEach((node, index) => (centers[node] = { x: SIDE_WIDTH / 2, y: (height * (index + 0.5)) / side.length }));
  ring.forEach((node, index) => {
    const [angle, spread] = [(2 * Math.PI * index) / ring.length, ring.length > 1 ? 1 : 0];
    centers[node] = { x: (width + SIDE_WIDTH) / 2 + rx * Math.sin(angle), y: height / 2 - spread * ry * Math.cos(angle) };
    if (ring.length <= MAX_SMALL_RING) return;
    labels[node] = { x: centers[node].x - (radius + 42) * Math.sin(angle), y: centers[node].y + (radius + 18) * Math.cos(angle) };
  });
  centers.forEach(({ x, y }, node) => (labels[node] ??= { x, y: y + radius + 9 }));
  return { centers, labels, radius };
}

/**
 * @param {Element} svg
 * @param {RunEvent} event
 * @param {ReturnType<typeof placeNodes>} layout
 */
function drawTraffic(svg, event, { centers, radius }) {
  const strokes = new Strokes();
  for (const message of run.messages) {
    const { from, to, sent, due, end } = message;
    if (sent.id > event.id || (end && end.id < event.id) || from === to) continue;
    const [start, target] = [from, to].map((node) => {
      const [center, other] = [centers[node], centers[from + to - node]];
      return between(center, other, Math.min(0.45, (run.nodes[node].role === "node" ? radius + 3 : 32) / distance(center, other)));
    });
    if (message !== event.message) {
      const dot = between(start, target, due > sent.at ? (event.at - sent.at) / (due - sent.at) : 0.5);
      strokes.line(`${messageStyle(message)} dot`, dot, dot);
    } else if (message.lost && end?.id === event.id) {
      strokes.line("current", start, between(start, target, 0.5));
      strokes.cross(between(start, target, 0.5));
    } else {
      strokes.arrow("current", start, target);
    }
  }
  strokes.appendTo(svg);
}

/**
 * @param {RunEvent} event
 * @param {number} selected The node whose log is shown.
 */
export function drawCluster(event, selected) {
  const [svg, state, cuts] = [byId("cluster"), stateAt(event), new Strokes()];
  const layout = placeNodes(svg.getBoundingClientRect());
  const { centers, labels, radius } = layout;
  /** @param {number} node */
  const statusOf = (node) => state.statuses[node] ?? (node === failure?.node && event.id >= failure.id ? "violation" : "");
  byId("faults").textContent = describeState(state);
  svg.replaceChildren();
  for (const [a, b] of state.cuts) cuts.line("cut", centers[a], centers[b]);
  cuts.appendTo(svg, clamp(MAX_OPAQUE_CUTS / state.cuts.length, 0.25, 1));
  drawTraffic(svg, event, layout);
  for (const node of shownNodes) {
    const [{ name, role }, { x, y }] = [run.nodes[node], centers[node]];
    const [dx, dy, rx] = role === "node" ? [radius, radius, radius] : [29, 13, 5];
    const style = `${role} ${statusOf(node) ? "failed" : ""} ${node === selected ? "selected" : ""}`;
    shape(svg, "rect", { class: style, x: x - dx, y: y - dy, width: 2 * dx, height: 2 * dy, rx, "data-node": node });
    shape(svg, "text", { x, y, "font-size": clamp(dx * 0.85, 7, 12) }, name);
  }
  for (const node of shownNodes.filter(statusOf)) {
    shape(svg, "text", { class: "label alert", ...labels[node] }, statusOf(node));
  }
}
