//! The space–time diagram (Lamport 1978). Time runs to the right, each node has a lifeline, and each message is an
//! arrow between lifelines. Selecting a message highlights its causal past and future.

use crate::model::{Family, MessageRole, Record, RecordKind, Violation, World};
use crate::scene::{
    Anchor, ColorRole, Dash, DisplayList, Font, Hit, HitArea, Layer, MIN_TEXT_SIZE, Pen, Point, Target, abbreviate,
    clamp, draw_tooltip, glyph_for_kind, node_label,
};
use crate::sim::{CompactSort, Micros, NodeId, Payload, RecordId, Time, format_time};
use crate::trace::causal_graph::CausalGraph;
use crate::trace::space_time::{Arrow, Delivery, arrows, lifelines};
use crate::trace::{Log, describe_record, is_routine};

use super::causality::{CausalRelation, causal_relations};
use super::{Axis, draw_icon};

/// The maximum number of records that are drawn. The latest ones are kept.
pub const MAX_RECORDS: usize = 6_000;
/// The default time span, in seconds of playback.
const DEFAULT_PLAYBACK_SECONDS: f64 = 8.0;
/// The minimum span and the maximum default span, in microseconds.
const SPAN_LIMITS: (f64, f64) = (5_000.0, 120e6);
/// The cursor's position as a fraction of the width, which leaves room for the arrivals of messages in flight.
const CURSOR_POSITION: f64 = 0.9;
/// The width of the name column, in pixels: by default, and on a narrow canvas.
const NAME_COLUMN_WIDTHS: (f32, f32) = (118.0, 84.0);
/// The width below which a canvas is narrow, in pixels.
const NARROW_WIDTH: f32 = 480.0;
/// The space that a cursor's time label needs on each side, in pixels.
const CURSOR_LABEL_WIDTH: f32 = 52.0;
/// The top margin for time labels, in pixels.
const MARGIN_TOP: f32 = 20.0;
/// The bottom margin, in pixels.
const MARGIN_BOTTOM: f32 = 10.0;
/// The minimum and maximum distance between lifelines, in pixels.
const PITCH_LIMITS: (f32, f32) = (12.5, 34.0);
/// The greatest distance between lifelines that carry descriptions, in pixels.
const MAX_DESCRIBED_PITCH: f32 = 140.0;
/// Events closer than this many pixels share one tick.
const MIN_TICK_SPACING: f32 = 4.0;
/// The hit distance of a tick, in pixels.
const TICK_HIT_DISTANCE: f32 = 5.0;
/// The length of an arrowhead, in pixels.
const ARROWHEAD_LENGTH: f32 = 7.0;
/// The maximum number of causes that are followed through hidden lifelines.
const MAX_CAUSE_DEPTH: usize = 64;
/// The density at which messages start to obscure each other, in messages per pixel for 8 lifelines.
const MAX_OPAQUE_DENSITY: f32 = 0.6;
/// The minimum opacity of dense messages.
const MIN_OPACITY: f32 = 0.28;
/// The opacity of events that are concurrent with the selected message.
const CONCURRENT_ALPHA: u8 = 46;
/// The distance between lifelines below which descriptions would overlap the next lifeline, in pixels.
const MIN_DESCRIBED_PITCH: f32 = 24.0;
/// The width below which a description is left out rather than cut, in pixels.
const MIN_DESCRIPTION_WIDTH: f32 = 36.0;

/// The view settings of the diagram.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SpaceTimeOptions {
    /// The visible time span, or `None` to derive it from the playback speed.
    pub span: Option<Micros>,
    /// How far the diagram is scrolled into the past, without rewinding the run.
    pub back: Micros,
    /// Whether events are evenly spaced instead of positioned by time.
    pub events: bool,
    /// The number of lifelines scrolled off the top.
    pub scroll: usize,
    /// The lifelines that the user has hidden.
    pub hidden: Vec<NodeId>,
    /// The user's order of lifelines. The others follow by node ID.
    pub order: Vec<NodeId>,
    /// Whether to show only the lifelines on the selected message's causal chain.
    pub related: bool,
    /// The message being dragged, and its new arrival time.
    pub dragged: Option<(RecordId, Time)>,
    /// The pointer position, in pixels.
    pub pointer: Option<Point>,
}

/// The inputs for drawing the diagram.
pub struct SpaceTimeInput<'a> {
    pub world: &'a World,
    /// The records up to the cursor.
    pub log: &'a Log,
    /// The view settings.
    pub look: &'a SpaceTimeOptions,
    /// The canvas size in CSS pixels.
    pub size: (f32, f32),
    /// Simulated seconds per second of playback.
    pub speed: f64,
    /// The selection, which all views share.
    pub selected: Option<Target>,
    /// The hovered target, which all views share.
    pub hovered: Option<Target>,
    /// The time that is hovered over in any view.
    pub instant: Option<Time>,
}

impl SpaceTimeInput<'_> {
    /// Returns the visible time span.
    pub fn span(&self) -> Micros {
        let default = self.speed * DEFAULT_PLAYBACK_SECONDS * 1e6;
        let requested = self.look.span.map_or(default.min(SPAN_LIMITS.1), |span| span.0 as f64);
        Micros(requested.max(SPAN_LIMITS.0) as u64)
    }
}

/// What to draw on top of the messages.
#[derive(Clone, Copy, Default)]
pub(crate) struct Annotations<'a> {
    pub violations: &'a [Violation],
    /// Whether to print each event's description. Recordings have little else to show.
    pub descriptions: bool,
}

/// A diagram that is being drawn.
struct Diagram<'a> {
    input: &'a SpaceTimeInput<'a>,
    graph: &'a CausalGraph<'a>,
    axis: Axis,
    /// The visible lifelines, from top to bottom.
    rows: Vec<NodeId>,
    /// The numbers of lifelines scrolled off the top and the bottom.
    offscreen_rows: (usize, usize),
    /// The distance between lifelines, in pixels.
    pitch: f32,
    /// Each record's causal relation to the selected message, by index. `None` if no message is selected.
    relations: Option<Vec<CausalRelation>>,
    /// The width of the name column, in pixels.
    name_width: f32,
    /// The opacity of messages. It drops with density, so that overlapping arrows do not merge into a block.
    message_opacity: f32,
}

/// Draws the diagram and returns its time axis.
pub fn build(input: &SpaceTimeInput, list: &mut DisplayList) -> Axis {
    build_annotated(input, Annotations::default(), list)
}

/// Like [`build`], with descriptions and violations.
pub(crate) fn build_annotated(input: &SpaceTimeInput, annotations: Annotations, list: &mut DisplayList) -> Axis {
    list.clear();
    let name_width = if input.size.0 < NARROW_WIDTH { NAME_COLUMN_WIDTHS.1 } else { NAME_COLUMN_WIDTHS.0 };
    let axis = time_axis(input, name_width);
    // Include messages that were sent before the left edge and arrive after it.
    let from = Time(axis.from.0.saturating_sub(input.span().0 / 2));
    // A recording is small enough to be drawn whole.
    let limit = if annotations.descriptions { usize::MAX } else { MAX_RECORDS };
    let mut records: Vec<&Record> = input.log.since(from).rev().take(limit).collect();
    records.reverse();
    let graph = CausalGraph::new(records.into_iter());
    let messages = arrows(&graph);
    let relations = causal_relations(input.selected, &graph);
    let mut diagram = Diagram {
        input,
        graph: &graph,
        axis,
        rows: Vec::new(),
        offscreen_rows: (0, 0),
        pitch: PITCH_LIMITS.0,
        relations,
        name_width,
        message_opacity: 1.0,
    };
    if input.look.events {
        diagram.axis.ranks = Some(diagram.event_times());
    }
    diagram.arrange_rows(&messages, if annotations.descriptions { MAX_DESCRIBED_PITCH } else { PITCH_LIMITS.1 });
    let width = (diagram.axis.right - diagram.axis.left).max(1.0);
    let visible_count = messages.iter().filter(|arrow| arrow.left >= diagram.axis.from).count() as f32;
    // More lifelines give the messages more room.
    diagram.message_opacity =
        clamp(MAX_OPAQUE_DENSITY * width * diagram.rows.len() as f32 / 8.0 / visible_count.max(1.0), MIN_OPACITY, 1.0);
    diagram.draw_grid(&mut list.live);
    diagram.draw_lifelines(&mut list.live);
    for arrow in &messages {
        diagram.draw_arrow(arrow, list);
    }
    diagram.draw_hidden_chains(&messages, &mut list.live);
    let hovered = diagram.draw_events(&mut list.live);
    if annotations.descriptions {
        diagram.draw_descriptions(&mut list.live);
    }
    diagram.draw_violations(annotations.violations, &mut list.live);
    diagram.draw_names(list);
    diagram.draw_cursors(&mut list.over);
    diagram.draw_tooltip(&messages, hovered, &mut list.over);
    diagram.axis
}

/// Returns the axis of the visible time range.
fn time_axis(input: &SpaceTimeInput, name_width: f32) -> Axis {
    let span = input.span().0;
    let before = (span as f64 * CURSOR_POSITION) as u64;
    let end = Time(input.world.now().0.saturating_sub(input.look.back.0));
    // Time 0 stays at the left edge until the cursor reaches its fixed position.
    let from = Time(end.0.saturating_sub(before));
    Axis {
        left: name_width,
        right: (input.size.0 - 10.0).max(name_width + 1.0),
        from,
        until: from + Micros(span),
        ranks: None,
    }
}

/// Returns whether a record is drawn as a tick on its lifeline.
fn has_tick(kind: &RecordKind) -> bool {
    !is_routine(kind)
        && kind.as_send().is_none()
        && !matches!(kind, RecordKind::Arrived { .. } | RecordKind::Lost { .. } | RecordKind::Relinked { .. })
}

impl Diagram<'_> {
    /// Returns the times of the visible sends, arrivals and events.
    fn event_times(&self) -> Vec<Time> {
        let is_in_range = |at: Time| at >= self.axis.from && at <= self.input.world.now();
        let is_drawn = |kind: &RecordKind| {
            has_tick(kind) || kind.as_send().is_some() || matches!(kind, RecordKind::Arrived { .. })
        };
        let records = self.graph.records().iter().filter(|record| is_in_range(record.at) && is_drawn(&record.what));
        let mut times: Vec<Time> = records.map(|record| record.at).collect();
        times.dedup();
        times
    }

    /// Chooses the visible lifelines and their spacing.
    fn arrange_rows(&mut self, messages: &[Arrow], max_pitch: f32) {
        let (input, options) = (self.input, self.input.look);
        let mut nodes: Vec<NodeId> = input.world.nodes().map(|(id, _)| id).collect();
        nodes.extend(
            self.graph.records().iter().filter(|record| record.what.as_send().is_some()).map(|record| record.node),
        );
        nodes.compact_sort();
        nodes.dedup();
        if let Some(relations) = self.relations.as_ref().filter(|_| options.related) {
            let records = self.graph.records().iter().zip(relations);
            let mut chain_nodes: Vec<NodeId> = records
                .filter(|(_, relation)| **relation == CausalRelation::Chain)
                .map(|(record, _)| record.node)
                .collect();
            chain_nodes.extend(
                messages
                    .iter()
                    .filter(|arrow| input.selected == Some(Target::Flight(arrow.record)))
                    .map(|arrow| arrow.to),
            );
            nodes.retain(|id| chain_nodes.contains(id));
        }
        nodes.retain(|id| !options.hidden.contains(id));
        let first = options.order.iter().copied().filter(|id| nodes.contains(id));
        let rest = nodes.iter().copied().filter(|id| !options.order.contains(id));
        let ordered: Vec<NodeId> = first.chain(rest).collect();
        let height = (input.size.1 - MARGIN_TOP - MARGIN_BOTTOM).max(PITCH_LIMITS.0);
        let capacity = ((height / PITCH_LIMITS.0) as usize).max(1);
        let start = options.scroll.min(ordered.len().saturating_sub(capacity));
        self.offscreen_rows = (start, ordered.len().saturating_sub(start + capacity));
        self.rows = ordered.into_iter().skip(start).take(capacity).collect();
        self.pitch = clamp(height / self.rows.len().max(1) as f32, PITCH_LIMITS.0, max_pitch);
    }

    /// Returns the y coordinate of a lifeline, if it is visible.
    fn y(&self, node: NodeId) -> Option<f32> {
        let row = self.rows.iter().position(|row| *row == node)?;
        Some(MARGIN_TOP + (row as f32 + 0.5) * self.pitch)
    }

    /// Returns the pointer position if it is over the time axis.
    fn pointer(&self) -> Option<Point> {
        self.input.look.pointer.filter(|pointer| pointer.x > self.axis.left)
    }

    fn bottom(&self) -> f32 {
        MARGIN_TOP + self.rows.len() as f32 * self.pitch
    }

    /// Returns the opacity of a record's marks.
    fn alpha(&self, record: RecordId) -> u8 {
        if self.relations.is_some() && self.relation(record) == CausalRelation::Concurrent {
            CONCURRENT_ALPHA
        } else {
            255
        }
    }

    fn relation(&self, record: RecordId) -> CausalRelation {
        let index = self.graph.index_of(record);
        self.relations.as_ref().and_then(|relations| Some(relations[index?])).unwrap_or(CausalRelation::Concurrent)
    }

    fn draw_grid(&self, layer: &mut Layer) {
        for (x, at) in self.axis.draw_grid(layer, (MARGIN_TOP - 4.0, self.bottom()), 0.0) {
            // Skip labels that would overlap those of the cursor and the pointer.
            let cursor_xs = [Some(self.axis.x(self.input.world.now())), self.pointer().map(|pointer| pointer.x)];
            let fits = x + CURSOR_LABEL_WIDTH * 0.5 < self.input.size.0;
            if fits && cursor_xs.iter().flatten().all(|other| (other - x).abs() > CURSOR_LABEL_WIDTH) {
                Font::NOTE.anchor(Anchor::Middle).write(layer, x, 12.0, &format_time(at));
            }
        }
    }

    fn family(&self, node: NodeId) -> Option<Family> {
        let state = self.input.world.node(node)?;
        Some(glyph_for_kind(state.kind).1)
    }

    /// Draws the lifelines, dotted while a node is down.
    fn draw_lifelines(&self, layer: &mut Layer) {
        let lifelines = lifelines(self.graph);
        let now = self.input.world.now();
        for node in &self.rows {
            let Some(y) = self.y(*node) else { continue };
            let is_focused = [self.input.selected, self.input.hovered].contains(&Some(Target::Node(*node)));
            let pen =
                if is_focused { Pen::new(ColorRole::Focus, 2.0) } else { Pen::new(ColorRole::Line, 1.0).alpha(140) };
            let down = lifelines.iter().find(|line| line.node == *node).map_or(&[][..], |line| &line.down);
            let mut at = self.axis.from;
            for (from, until) in down.iter().filter(|(_, until)| *until >= self.axis.from) {
                self.draw_segment(layer, y, at, *from, pen);
                self.draw_segment(layer, y, *from, *until, Pen::new(ColorRole::Warn, 1.25).dash(Dash::Dotted));
                at = *until;
            }
            // A node that is down at the last record is still down.
            let is_still_down =
                down.last().is_some_and(|(_, until)| self.graph.records().last().is_some_and(|last| last.at == *until));
            let pen = if is_still_down { Pen::new(ColorRole::Warn, 1.25).dash(Dash::Dotted) } else { pen };
            self.draw_segment(layer, y, at, now, pen);
        }
    }

    fn draw_segment(&self, layer: &mut Layer, y: f32, from: Time, until: Time, pen: Pen) {
        let (from, until) = (self.axis.x(from).max(self.axis.left), self.axis.x(until).min(self.axis.right));
        if from < until {
            layer.line(Point::new(from, y), Point::new(until, y), pen);
        }
    }

    /// Draws a message up to its arrival, its loss or its scheduled arrival.
    fn draw_arrow(&self, arrow: &Arrow, list: &mut DisplayList) {
        let (Some(from), Some(to)) = (self.y(arrow.from), self.y(arrow.to)) else { return };
        let Some((_, message, _)) = self.graph.get(arrow.record).and_then(|record| record.what.as_send()) else {
            return;
        };
        let now = self.input.world.now();
        let (end, due) = match arrow.end {
            Delivery::Arrived(_, at) => (at, at),
            Delivery::Lost(_, at) => (at, self.due_time(arrow).max(at)),
            // The user may have changed its delivery time since it was sent.
            Delivery::UnderWay(due) => (now, self.input.world.flight(arrow.record).map_or(due, |flight| flight.due)),
        };
        let start = Point::new(self.axis.x(arrow.left), from);
        let target = Point::new(self.axis.x(due), to);
        let width = (target.x - start.x).max(0.001);
        let tip = start.mix(target, clamp((self.axis.x(end) - start.x) / width, 0.0, 1.0));
        if target.x < self.axis.left || start.x > self.axis.right {
            return;
        }
        let is_focused = [self.input.selected, self.input.hovered].contains(&Some(Target::Flight(arrow.record)));
        let is_heartbeat = message.form() == MessageRole::Beat;
        let color = ColorRole::Family(message.family());
        let alpha = self.alpha(arrow.record);
        let alpha = if is_heartbeat && !is_focused { alpha / 2 } else { alpha };
        let alpha = if alpha == 255 { (255.0 * self.message_opacity) as u8 } else { alpha };
        let pen = match is_focused {
            true => Pen::new(ColorRole::Focus, 3.0),
            false if self.relation(arrow.record) == CausalRelation::Chain => Pen::new(color, 2.6),
            false => Pen::new(color, if is_heartbeat { 1.0 } else { 1.4 }).alpha(alpha),
        };
        if let Some((_, new_due)) = self.input.look.dragged.filter(|(record, _)| *record == arrow.record) {
            let pen = Pen::new(ColorRole::Warn, 2.0).dash(Dash::Dashed);
            self.draw_clipped_line(&mut list.over, start, Point::new(self.axis.x(new_due), to), pen);
        }
        let is_lost = matches!(arrow.end, Delivery::Lost(..));
        self.draw_clipped_line(&mut list.live, start, tip, if is_lost { pen.dash(Dash::Dashed) } else { pen });
        match arrow.end {
            Delivery::Lost(..) => {
                if tip.x >= self.axis.left {
                    list.live.cross(tip, 4.0, Pen::new(ColorRole::Warn, 1.8).alpha(alpha.max(CONCURRENT_ALPHA)));
                }
            }
            Delivery::UnderWay(_) => {
                self.draw_clipped_line(&mut list.live, tip, target, pen.dash(Dash::Dotted));
                if target.x <= self.axis.right {
                    list.live.circle(target, 3.0, Some(ColorRole::Paper), Some(pen.dash(Dash::Solid)));
                }
            }
            Delivery::Arrived(..) => self.draw_arrowhead(&mut list.live, start, tip, message.form(), pen),
        }
        let area = HitArea::Path { from: start, via: start.mix(tip, 0.5), to: if is_lost { tip } else { target } };
        list.hits.push(Hit { target: Target::Flight(arrow.record), area });
    }

    /// Returns when a lost message would have arrived.
    fn due_time(&self, arrow: &Arrow) -> Time {
        let sent = self.graph.get(arrow.record).and_then(|record| record.what.as_send());
        sent.map_or(arrow.left, |(.., due)| due)
    }

    /// Draws an arrowhead: filled for a request and hollow for a reply, like the dots on the canvas.
    fn draw_arrowhead(&self, layer: &mut Layer, from: Point, tip: Point, role: MessageRole, pen: Pen) {
        if tip.x < self.axis.left + ARROWHEAD_LENGTH || tip.x > self.axis.right || role == MessageRole::Beat {
            return;
        }
        let fill = if role == MessageRole::Request { pen.ink } else { ColorRole::Paper };
        // Fills cannot be translucent, so faded arrows have no head.
        if pen.alpha < 255 {
            return;
        }
        let length = from.distance(tip).max(0.001);
        let (dx, dy) = ((tip.x - from.x) / length, (tip.y - from.y) / length);
        let back = tip.offset(dx, dy, -ARROWHEAD_LENGTH);
        let wings = [tip, back.offset(-dy, dx, 2.8), back.offset(-dy, dx, -2.8)];
        layer.polygon(wings, Some(fill), Some(Pen::new(pen.ink, 1.0)));
    }

    /// Draws a line, clipped to the time axis.
    fn draw_clipped_line(&self, layer: &mut Layer, from: Point, to: Point, pen: Pen) {
        let (left, right) = (self.axis.left, self.axis.right);
        if to.x < left || from.x > right {
            return;
        }
        let length = (to.x - from.x).max(0.001);
        let at = |x: f32| from.mix(to, clamp((x - from.x) / length, 0.0, 1.0));
        layer.line(at(left.max(from.x)), at(right.min(to.x)), pen);
    }

    /// Draws a dashed line for each causal chain that leads from one visible lifeline to another through hidden ones.
    fn draw_hidden_chains(&self, messages: &[Arrow], layer: &mut Layer) {
        let arrow_of = |record: RecordId| {
            let index = messages.binary_search_by_key(&record, |arrow| arrow.record).ok()?;
            Some(&messages[index])
        };
        for arrow in messages.iter().filter(|arrow| self.y(arrow.from).is_none()) {
            let (Some(to), Delivery::Arrived(_, until)) = (self.y(arrow.to), arrow.end) else { continue };
            let mut at = self.graph.index_of(arrow.record).and_then(|index| self.graph.cause(index));
            for _ in 0..MAX_CAUSE_DEPTH {
                let Some(index) = at else { break };
                let record = self.graph.records()[index];
                let sent = record.what.as_send().and_then(|_| arrow_of(record.id));
                if let Some((first, from)) = sent.and_then(|first| Some((first, self.y(first.from)?))) {
                    // A chain that returns to its origin would coincide with the lifeline.
                    if first.from == arrow.to {
                        break;
                    }
                    let pen = Pen::new(ColorRole::Muted, 1.0).dash(Dash::Dashed).alpha(self.alpha(arrow.record));
                    let (from, to) = (Point::new(self.axis.x(first.left), from), Point::new(self.axis.x(until), to));
                    self.draw_clipped_line(layer, from, to, pen);
                    break;
                }
                at = self.graph.cause(index);
            }
        }
    }

    /// Draws a tick for each event, merging those that would touch. Returns the events under the pointer.
    fn draw_events(&self, layer: &mut Layer) -> Vec<&Record> {
        let mut last_tick_x: Vec<f32> = vec![f32::MIN; self.rows.len()];
        let mut hovered: Vec<&Record> = Vec::new();
        for record in self.graph.records().iter().filter(|record| has_tick(&record.what)) {
            let Some(row) = self.rows.iter().position(|row| *row == record.node) else { continue };
            let at = Point::new(self.axis.x(record.at), MARGIN_TOP + (row as f32 + 0.5) * self.pitch);
            if at.x < self.axis.left || at.x > self.axis.right {
                continue;
            }
            let is_near = |pointer: Point| {
                (pointer.x - at.x).abs() <= TICK_HIT_DISTANCE && (pointer.y - at.y).abs() <= self.pitch * 0.5
            };
            if self.input.look.pointer.is_some_and(is_near) {
                hovered.push(record);
            }
            let alpha = self.alpha(record.id);
            match &record.what {
                RecordKind::Crashed { .. } => layer.cross(at, 5.0, Pen::new(ColorRole::Warn, 2.2)),
                _ if at.x - last_tick_x[row] < MIN_TICK_SPACING => {}
                kind => {
                    let color = if is_fault(kind) {
                        ColorRole::Warn
                    } else {
                        self.family(record.node).map_or(ColorRole::Muted, ColorRole::Family)
                    };
                    let half = (self.pitch * 0.3).min(6.0);
                    layer.vertical(at.x, (at.y - half, at.y + half), Pen::new(color, 2.0).alpha(alpha));
                    last_tick_x[row] = at.x;
                }
            }
        }
        hovered
    }

    /// Prints notes and calls above their lifeline and responses below it, each as wide as the next one allows.
    fn draw_descriptions(&self, layer: &mut Layer) {
        if self.pitch < MIN_DESCRIBED_PITCH {
            return;
        }
        // For each lifeline and side, where the following description starts.
        let mut limits = vec![[self.input.size.0; 2]; self.rows.len()];
        for record in self.graph.records().iter().rev() {
            let (text, below) = match &record.what {
                RecordKind::Note(text) => (text.to_string(), false),
                RecordKind::Sent { message, .. } if message.form() == MessageRole::Request => {
                    (message.summary(), false)
                }
                RecordKind::Arrived { message, .. }
                    if matches!(message.form(), MessageRole::Accept | MessageRole::Refuse) =>
                {
                    let outcome = if message.form() == MessageRole::Accept { "ok" } else { "fail" };
                    (tr!("{outcome} {}", message.summary()), true)
                }
                _ => continue,
            };
            let x = self.axis.x(record.at);
            let row = self.rows.iter().position(|row| *row == record.node);
            let (Some(row), Some(y), true) = (row, self.y(record.node), x >= self.axis.left) else { continue };
            let max_width = std::mem::replace(&mut limits[row][usize::from(below)], x) - x - 6.0;
            let text = self.input.world.expand_names(text.trim_end());
            let font = Font::CAPTION.color(ColorRole::Text);
            if max_width >= MIN_DESCRIPTION_WIDTH.min(font.width(&text)) {
                font.write(layer, x + 2.0, if below { y + 15.0 } else { y - 8.0 }, &font.shorten(&text, max_width));
            }
        }
    }

    /// Rings each violation on its node's lifeline.
    fn draw_violations(&self, violations: &[Violation], layer: &mut Layer) {
        let mut last_label = f32::MIN;
        for violation in violations {
            let x = self.axis.x(violation.at);
            let Some(y) = self.y(violation.node).filter(|_| (self.axis.left..=self.axis.right).contains(&x)) else {
                continue;
            };
            layer.circle(Point::new(x, y), 8.0, None, Some(Pen::new(ColorRole::Warn, 2.5)));
            if x - last_label > Font::PLAIN.width("violation") {
                Font::CAPTION.bold().color(ColorRole::Warn).write(layer, x + 12.0, y + 4.0, "violation");
                last_label = x;
            }
        }
    }

    /// Draws the name and glyph of each lifeline.
    fn draw_names(&self, list: &mut DisplayList) {
        let height = self.bottom().max(self.input.size.1);
        list.live.rect(Point::new(0.0, 0.0), (self.name_width - 2.0, height), 0.0, Some(ColorRole::Paper), None);
        for (count, y) in [(self.offscreen_rows.0, MARGIN_TOP - 4.0), (self.offscreen_rows.1, self.bottom() + 8.0)] {
            if count > 0 {
                Font::NOTE.write(&mut list.live, 4.0, y, &tr!("{count} more: drag"));
            }
        }
        for node in &self.rows {
            let Some(y) = self.y(*node) else { continue };
            let state = self.input.world.node(*node);
            draw_icon(&mut list.live, glyph_for_kind(state.map_or("", |node| node.kind)), Point::new(10.0, y));
            let font = if state.is_some() { Font::PLAIN } else { Font::NOTE };
            let name = abbreviate(&node_label(self.input.world, *node), MIN_TEXT_SIZE, self.name_width - 26.0);
            font.bold_if(self.input.selected == Some(Target::Node(*node))).write(&mut list.live, 20.0, y + 4.0, &name);
            let [from, via, to] = [4.0, 50.0, self.name_width - 8.0].map(|x| Point::new(x, y));
            list.hits.push(Hit { target: Target::Node(*node), area: HitArea::Path { from, via, to } });
        }
    }

    /// Draws cursors at the current time, the hovered time and a dragged message's new arrival time.
    fn draw_cursors(&self, layer: &mut Layer) {
        let mut draw =
            |at, pen, label_y| self.axis.draw_cursor(layer, at, (MARGIN_TOP - 6.0, self.bottom()), pen, label_y);
        let hovered = self.pointer().map(|pointer| self.axis.at(pointer.x)).or(self.input.instant);
        draw(self.input.world.now(), Pen::new(ColorRole::Text, 1.5), hovered.is_none().then_some(12.0));
        if let Some(at) = hovered {
            draw(at, Pen::new(ColorRole::Focus, 1.0), Some(12.0));
        }
        if let Some((_, to)) = self.input.look.dragged {
            draw(to, Pen::new(ColorRole::Warn, 2.0), Some(12.0));
        }
    }

    /// Draws the tooltip of the hovered events or message.
    fn draw_tooltip(&self, messages: &[Arrow], hovered: Vec<&Record>, layer: &mut Layer) {
        let world = self.input.world;
        if let (Some(first), Some(at)) = (hovered.first(), self.input.look.pointer) {
            let mut lines: Vec<String> = hovered.iter().take(5).map(|record| describe_record(record, world)).collect();
            if hovered.len() > lines.len() {
                lines.push(tr!("and {} more", hovered.len() - lines.len()));
            }
            let lines: Vec<&str> = lines.iter().map(|line| &**line).collect();
            let color = self.family(first.node).map_or(ColorRole::Muted, ColorRole::Family);
            return draw_tooltip(layer, (self.input.size.0, 0.0), at, &lines, color);
        }
        // A selected message gets no tooltip: the inspector describes it, and a tooltip would cover its neighbors.
        let Some(Target::Flight(record)) = self.input.hovered else { return };
        let Some(arrow) = messages.iter().find(|arrow| arrow.record == record) else { return };
        let (Some(from), Some(to)) = (self.y(arrow.from), self.y(arrow.to)) else { return };
        let Some((_, message, _)) = self.graph.get(record).and_then(|record| record.what.as_send()) else { return };
        let (until, outcome) = match arrow.end {
            Delivery::Arrived(_, at) => (at, tr!("arrived {} s", format_time(at))),
            Delivery::Lost(reason, at) => (at, tr!("lost: {}", reason.sentence(world.name(arrow.to)))),
            Delivery::UnderWay(due) => (due, tr!("due {} s", format_time(due))),
        };
        let middle = Point::new(self.axis.x(arrow.left), from).mix(Point::new(self.axis.x(until), to), 0.5);
        let at = Point::new(clamp(middle.x, self.axis.left, self.axis.right), middle.y);
        let title = tr!("{} {}", message.name(), world.expand_names(&message.summary()));
        let route = format!("{} → {}", world.name(arrow.from), world.name(arrow.to));
        let times = tr!("sent {} · {outcome}", format_time(arrow.left));
        let color = ColorRole::Family(message.family());
        draw_tooltip(layer, (self.input.size.0, 0.0), at, &[title.trim_end(), &route, &times], color);
    }
}

/// Returns whether an event is a fault.
fn is_fault(kind: &RecordKind) -> bool {
    match kind {
        RecordKind::Crashed { .. }
        | RecordKind::Cut { .. }
        | RecordKind::Unwritten { .. }
        | RecordKind::Unsynced { .. }
        | RecordKind::Spoilt { .. } => true,
        RecordKind::Paused | RecordKind::Slowed { .. } => true,
        RecordKind::Changed { change, .. } => change.is_fault(),
        _ => false,
    }
}
