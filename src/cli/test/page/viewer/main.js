// Connects the controls to the cursor, which all panels follow.

import { drawCluster } from "./cluster.js";
import { Diagram } from "./diagram.js";
import { button, byId, clamp, inputById } from "./dom.js";
import { LogPanel } from "./logs.js";
import { describeEvent, eventIndex, events, failure, opening, run, seconds, shownNodes } from "./run.js";

/** The time in which playback crosses the diagram. */
const SWEEP_MS = 6_000;
/** A press that moves further is a drag, in pixels. */
const MAX_CLICK_MOVEMENT = 4;

document.body.style.setProperty("--picture-height", `${Math.max(230, 15 * shownNodes.length)}px`);

const diagram = new Diagram();
const logPanel = new LogPanel(selectNode);
const slider = inputById("position");
const evidenceButtons = run.evidence.map((line) => button(`${seconds(line.at).padStart(9)}  ${line.text}`, () => jumpTo(line)));
let cursor = 0;
/** The animation frame of the playback, or 0 while it is paused. */
let playback = 0;

function render() {
  const event = events[cursor];
  slider.value = String(cursor);
  slider.ariaValueText = byId("time").textContent = seconds(event.at);
  byId("event").textContent = describeEvent(event);
  byId("play").textContent = playback ? "Pause" : "Play";
  evidenceButtons.forEach((element, index) => (element.ariaPressed = String(run.evidence[index].id === event.id)));
  drawCluster(event, logPanel.node);
  byId("filter-node").textContent = run.nodes[logPanel.node].name;
  diagram.onlyNode = inputById("filter").checked ? logPanel.node : null;
  diagram.draw(event);
  logPanel.draw(event);
}

/** @param {number} node */
function selectNode(node) {
  logPanel.select(node);
  render();
}

/**
 * Pauses at an event.
 * @param {number} index
 */
function seek(index) {
  cancelAnimationFrame(playback);
  [playback, cursor] = [0, clamp(index, 0, events.length - 1)];
  diagram.reveal(events[cursor]);
  render();
}

/** @param {import("./run.js").RunEvent} target */
function jumpTo(target) {
  logPanel.select(target.node ?? events[eventIndex(target)].node);
  diagram.zoom(1, target);
  seek(eventIndex(target));
  inputById("filter").checked ||= diagram.isCrowded;
  render();
}

function play() {
  if (cursor === events.length - 1 || events[cursor].id === failure?.id) cursor = 0;
  let [reached, previous] = [diagram.coordinate(events[cursor]), performance.now()];
  const frame = () => {
    const now = performance.now();
    // Skip most of an interval in which nothing happens.
    const next = diagram.coordinate(events[cursor + 1]) - diagram.span / 10;
    [reached, previous] = [Math.max(next, reached + (diagram.span * (now - previous)) / SWEEP_MS), now];
    cursor = diagram.indexAt(reached);
    playback = cursor < events.length - 1 ? requestAnimationFrame(frame) : 0;
    diagram.reveal(events[cursor]);
    render();
  };
  frame();
}

/** @param {number} factor */
function zoom(factor) {
  diagram.zoom(factor, events[cursor]);
  render();
}

function connectControls() {
  slider.max = String(events.length - 1);
  slider.oninput = () => seek(slider.valueAsNumber);
  byId("back").onclick = () => seek(cursor - 1);
  byId("forward").onclick = () => seek(cursor + 1);
  byId("play").onclick = () => (playback ? seek(cursor) : play());
  byId("failure").hidden = !failure;
  byId("failure").onclick = () => failure && jumpTo(failure);
  byId("zoom-in").onclick = () => zoom(2);
  byId("zoom-out").onclick = () => zoom(0.5);
  byId("filter").onchange = render;
  inputById("even").checked = diagram.isEven;
  inputById("even").onchange = () => {
    diagram.isEven = inputById("even").checked;
    diagram.resetZoom(events[cursor]);
    seek(cursor);
  };
  byId("cluster").onpointerdown = ({ target }) => target instanceof SVGElement && selectNode(Number(target.dataset.node));
  addEventListener("resize", render);
  addEventListener("keydown", ({ key, target, altKey, metaKey }) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[key];
    if (step && !altKey && !metaKey && target !== slider && target !== byId("log")) seek(cursor + step);
  });
}

function connectDiagram() {
  const svg = byId("diagram");
  let [lastX, movement] = [0, 0];
  svg.onpointerdown = ({ pointerId, clientX }) => {
    svg.setPointerCapture(pointerId);
    [lastX, movement] = [clientX, 0];
  };
  svg.onpointermove = ({ pointerId, clientX }) => {
    if (!svg.hasPointerCapture(pointerId)) return;
    diagram.pan(lastX - clientX);
    [lastX, movement] = [clientX, movement + Math.abs(lastX - clientX)];
    render();
  };
  svg.onpointerup = ({ clientX, clientY }) => {
    const { left, top } = svg.getBoundingClientRect();
    if (movement <= MAX_CLICK_MOVEMENT) seek(diagram.hit({ x: clientX - left, y: clientY - top }));
  };
}

function describeCoverage() {
  const parts = run.windows.map(([first, last]) => `${seconds(first.at)} to ${seconds(last.at)}`);
  const omitted = run.omittedMessages > 0 ? `, except for ${run.omittedMessages} that did not fit` : "";
  return `The verdict covers the whole run. This file has the messages from ${new Intl.ListFormat("en").format(parts)}${omitted}.`;
}

for (const element of evidenceButtons) byId("evidence").appendChild(document.createElement("li")).append(element);
if (!run.isWhole) byId("coverage").textContent = describeCoverage();
if (events.length > 0) {
  connectControls();
  connectDiagram();
  diagram.resetZoom(events[0]);
  jumpTo(opening ?? events[0]);
}
