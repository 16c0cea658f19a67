//! The inside of a card that holds no subject: its name, the slots of its queue, its workers and its status.
//! With less room it drops the status and then the slots. The name wraps, and goes last.

use crate::model::state::probe;
use crate::model::{Icon, Message, Node};
use crate::sim::{CompactSort, Discipline, MessageView, NodeId, RequestId, Status, Time};
use crate::trace::trail::Leg;

use super::glyph::Sprite;
use crate::scene::context::Scene;
use crate::scene::layout::Form;
use crate::scene::output::display_list::{DisplayList, Dot};
use crate::scene::output::font::Font;
use crate::scene::output::geometry::{BoundingBox, Point};
use crate::scene::output::layer::{Anchor, Item, Layer, MIN_TEXT_SIZE, Pen, Text};
use crate::scene::output::placer::TextPlacer;
use crate::scene::output::text::{abbreviate, bold_factor, split_name, text_width};
use crate::scene::output::theme::ColorRole;
use crate::scene::traffic::journeys::ON_TIME;
use crate::scene::traffic::messages::{colors, progress};

const CENTERED: Font = Font::PLAIN.anchor(Anchor::Middle);
const PADDING: f32 = 7.0;
/// From this height on, the name has a line above the slots, and from that one on, the status has a line below them.
pub(in crate::scene) const TWO_LINES: f32 = 38.0;
pub(in crate::scene) const THREE_LINES: f32 = 62.0;
pub(in crate::scene) const LINE_HEIGHT: f32 = 13.0;
/// The least room for slots beside a name.
const MIN_SLOTS_WIDTH: f32 = 40.0;
const MAX_SLOTS: usize = 8;
/// The series colors that no request has.
const ZONE_COLORS: [u8; 3] = [4, 5, 3];
/// More workers are drawn as one dial.
const MAX_WORKERS: u32 = 3;

pub(in crate::scene) struct Station<'a> {
    node: &'a Node,
    sprite: &'a Sprite,
    body: BoundingBox,
    /// The height of the body, without the second line of a wrapped name.
    height: f32,
    is_wrapped: bool,
    /// Whether it has crashed. A stack never has.
    is_down: bool,
    /// The center of the first worker. The queue is to its left.
    worker: Point,
    /// The distance between slots, and the radius of a worker.
    pitch: f32,
    worker_radius: f32,
    slots: usize,
    /// 0 for a node that does no work of its own.
    workers: u32,
}

/// Returns where within its sender a message starts: where its request came in, or where it was served.
pub(in crate::scene) fn origin(scene: &Scene, leg: &Leg) -> Option<Point> {
    let station = Station::of(scene, leg.from)?;
    if let Some(previous) = scene.previous_leg(leg) {
        return Some(scene.in_lane(&scene.path(previous.from, previous.to)?, 1.0));
    }
    (station.workers > 0 && leg.request.is_some()).then_some(station.worker)
}

impl<'a> Station<'a> {
    pub fn of(scene: &Scene<'a>, id: NodeId) -> Option<Station<'a>> {
        let node = scene.world.node(id)?;
        let mut form = scene.layout.body(node.template).filter(|body| body.form.is_station())?.form;
        let sprite = scene.sprite(id)?;
        let half = sprite.card?;
        let body = scene.body(sprite);
        let name = scene.layout.name_width(node.template);
        let is_wrapped = name.whole > 2.0 * half.x && name.wrapped < name.whole && half.y > LINE_HEIGHT;
        let second_line = if is_wrapped { LINE_HEIGHT } else { 0.0 };
        let height = 2.0 * half.y - second_line;
        let width = 2.0 * (half.x - PADDING) - if height < TWO_LINES { name.whole - PADDING } else { 0.0 };
        if width < MIN_SLOTS_WIDTH {
            form = Form::Plain;
        }
        let workers = match (form, node.machine.cores) {
            (Form::Worker, cores @ ..=MAX_WORKERS) if half.x >= 30.0 * cores as f32 => cores,
            (Form::Worker, _) => 1,
            _ => 0,
        };
        let capacity = if form == Form::Buffer { usize::MAX } else { node.queue_capacity() as usize };
        let pitch = (width / (capacity.clamp(4, 6) as f32 + 1.6 * workers as f32))
            .min(2.0 * scene.dot_radius() + 6.0)
            .min(0.6 * height);
        let worker_radius = 0.68 * pitch;
        let workers_width = 1.6 * pitch * workers as f32;
        let room = ((width - workers_width) / pitch + 0.01) as usize;
        let slots = if form == Form::Plain { 0 } else { room.min(capacity).min(MAX_SLOTS) };
        let left = body.min.x + PADDING + 0.5 * (width - workers_width - slots as f32 * pitch);
        let y = station_center(sprite.at, Point::new(half.x, 0.5 * height)).y + 0.5 * second_line;
        let is_down = node.status == Status::Crashed && scene.stack(id).is_none();
        let worker = Point::new(left + (slots as f32 + 0.8) * pitch, y);
        Some(Station { node, sprite, body, height, is_wrapped, is_down, worker, pitch, worker_radius, slots, workers })
    }

    /// Returns slots that hang from the bottom of a card, if there is room for them.
    pub fn tray(scene: &Scene<'a>, node: &'a Node, placer: &mut TextPlacer) -> Option<Station<'a>> {
        const PITCH: f32 = 13.0;
        let sprite = scene.sprite(node.id)?;
        let half = sprite.card?;
        let slots = ((2.0 * (half.x - PADDING) / PITCH) as usize).min(node.queue_capacity() as usize).min(MAX_SLOTS);
        let width = slots as f32 * PITCH;
        let min = sprite.at.offset(-0.5 * width, half.y, 1.0);
        let max = min.offset(width, PITCH, 1.0);
        // Its top edge is the card's, which is taken.
        if !placer.is_free(min.offset(0.0, 1.0, 1.0), max) {
            return None;
        }
        placer.reserve(min, max);
        let worker = max.offset(0.8, -0.5, PITCH);
        Some(Station {
            node,
            sprite,
            body: BoundingBox { min, max },
            height: PITCH,
            is_wrapped: false,
            is_down: false,
            worker,
            pitch: PITCH,
            worker_radius: 0.0,
            slots,
            workers: 0,
        })
    }

    pub fn draw_tray(&self, scene: &Scene, placer: &mut TextPlacer, list: &mut DisplayList) {
        let size = (self.slots as f32 * self.pitch, self.height);
        list.live.rect(self.body.min, size, 6.0, Some(ColorRole::Paper), Some(Pen::new(ColorRole::Line, 1.0)));
        self.draw_places(&mut list.live);
        self.draw_queue(scene, placer, list);
    }

    /// Returns the center of a place in the queue, from 0 at its head.
    fn slot(&self, place: f32) -> Point {
        self.worker.offset(-1.0, 0.0, (1.3 + place) * self.pitch)
    }

    fn worker_at(&self, core: usize) -> Point {
        self.worker.offset(1.0, 0.0, 1.6 * self.pitch * core as f32)
    }

    fn dot_radius(&self) -> f32 {
        0.36 * self.pitch
    }

    /// Draws what does not change from frame to frame: the name, and the empty places.
    pub fn draw_ground(&self, scene: &Scene, layer: &mut Layer) {
        self.draw_name(scene, layer);
        self.draw_tags(scene, layer);
        if self.is_down {
            return;
        }
        self.draw_places(layer);
        if self.is_plain() && self.height >= TWO_LINES && self.value(scene).is_empty() {
            self.draw_icon(
                scene,
                layer,
                Point::new(self.sprite.at.x, self.worker.y + 1.0),
                (self.height - 22.0).min(22.0),
            );
        }
    }

    fn draw_places(&self, layer: &mut Layer) {
        for place in 0..self.slots {
            layer.circle(self.slot(place as f32), self.dot_radius(), Some(ColorRole::Faint), None);
        }
        for core in 0..self.workers {
            layer.circle(self.worker_at(core as usize), self.worker_radius, Some(ColorRole::Faint), None);
        }
    }

    /// Returns the size of a stack, or the state that the protocol shows on a node, such as its term.
    fn value(&self, scene: &Scene) -> String {
        match scene.stack(self.node.id) {
            Some(stack) => format!("×{}", stack.count),
            None => scene.badges.get(&self.node.id).map(|badge| badge.value.clone()).unwrap_or_default(),
        }
    }

    /// Marks the corner with the letter of a zone that has no box, and with the size of a bigger machine.
    fn draw_tags(&self, scene: &Scene, layer: &mut Layer) {
        const RADIUS: f32 = 9.0;
        let mut tags = Vec::new();
        if scene.layout.is_board()
            && !scene.layout.has_zone_boxes()
            && let Some(index) = scene.layout.focus().zone(scene.world, self.node)
            && let Some(zone) = scene.world.zones().get(index)
            && let Some((_, letter)) = zone.name.rsplit_once('-')
            && letter.len() == 1
        {
            tags.push((letter.to_owned(), ColorRole::Series(ZONE_COLORS[usize::from(index) % ZONE_COLORS.len()])));
        }
        if let size @ 2..10 = scene.world.machine_size(self.node) {
            tags.push((format!("×{size}"), ColorRole::Muted));
        }
        // The room for them is on the side where the links arrive.
        let flow = scene.layout.flow();
        let mut at = self.body.min.offset(flow.y, flow.x, RADIUS).offset(flow.x, flow.y, -4.0);
        for (text, color) in tags {
            layer.circle(at, RADIUS, Some(color), None);
            CENTERED.bold().color(ColorRole::Paper).write(layer, at.x, at.y + 4.0, &text);
            let step = if flow.x > 0.0 && self.height < TWO_LINES {
                Point::new(-1.0, 0.0)
            } else {
                Point::new(flow.y, flow.x)
            };
            at = at.offset(step.x, step.y, 2.0 * RADIUS + 1.0);
        }
    }

    fn is_plain(&self) -> bool {
        self.slots == 0 && self.workers == 0
    }

    fn draw_icon(&self, scene: &Scene, layer: &mut Layer, at: Point, side: f32) {
        let color = if self.is_down { ColorRole::Line } else { ColorRole::Family(self.sprite.family) };
        let own = scene.badges.get(&self.node.id).and_then(|badge| badge.icon);
        own.unwrap_or_else(|| Icon::for_kind(self.node.kind, self.sprite.glyph)).draw(
            layer,
            at,
            side,
            Pen::new(color, 1.4),
        );
    }

    /// Returns the width of a line of text.
    fn room(&self) -> f32 {
        self.body.max.x - self.body.min.x - 2.0
    }

    fn draw_name(&self, scene: &Scene, layer: &mut Layer) {
        const ICON: f32 = 14.0;
        let BoundingBox { min, max } = self.body;
        let needed = scene.layout.name_width(self.node.template).whole;
        let is_high = self.height >= THREE_LINES;
        let size = if is_high && self.room() > (needed + ICON).max(110.0) { 13.0 } else { MIN_TEXT_SIZE };
        let name = scene.layout.label(scene.world, self.node.id);
        let width = text_width(&name, size * bold_factor(600));
        let mut at = Point::new(self.sprite.at.x, min.y + size + if is_high { 4.0 } else { 1.5 });
        if self.height < TWO_LINES {
            at.y = min.y + 0.5 * self.height + 0.35 * size;
            if !self.is_plain() {
                at.x = max.x - 0.5 * needed - 1.0;
            }
        } else if !(self.is_plain() && self.value(scene).is_empty()) && width + 2.0 * ICON < self.room() {
            at.x += 0.5 * ICON + 2.0;
            self.draw_icon(scene, layer, at.offset(-0.5 * (width + ICON) - 4.0, -0.35 * size, 1.0), ICON);
        }
        let color = if self.is_down { ColorRole::Muted } else { ColorRole::Text };
        let lines = if self.is_wrapped { split_name(&name) } else { [&name, ""] };
        for line in lines.into_iter().filter(|line| !line.is_empty()) {
            let text = abbreviate(line, size * bold_factor(600), self.room());
            layer.texts.push(Text { size, weight: 600, halo: false, ..Text::label(at, text, color) });
            at.y += LINE_HEIGHT;
        }
    }

    pub fn draw(&self, scene: &Scene, placer: &mut TextPlacer, list: &mut DisplayList) {
        if self.is_plain() {
            super::queues::draw(scene, placer, list, self.node);
        }
        self.draw_status(scene, placer, &mut list.live);
        if self.is_down || self.is_plain() {
            return;
        }
        self.draw_queue(scene, placer, list);
        if self.workers == self.node.machine.cores {
            self.draw_workers(scene, list);
        } else if self.workers > 0 {
            self.draw_dial(&mut list.live);
        }
    }

    /// Draws the value and the status. A low card has its status outside, where it cannot be taken for a neighbor's.
    fn draw_status(&self, scene: &Scene, placer: &mut TextPlacer, layer: &mut Layer) {
        let fits = |text: &str| !text.is_empty() && text_width(text, MIN_TEXT_SIZE) < self.room();
        let line = |y: f32, text: &str, color| CENTERED.color(color).text(Point::new(self.sprite.at.x, y), text.into());
        let mut value = self.value(scene);
        if self.is_plain() && self.height >= TWO_LINES && fits(&value) {
            layer.texts.push(line(self.worker.y + 5.0, &std::mem::take(&mut value), ColorRole::Text));
        }
        let (long, short, color) = super::status::describe(scene, self.node.id);
        let both = if long.is_empty() || value.is_empty() { value } else { tr!("{} · {}", long, value) };
        let forms = [&both, &long, &short, super::status::first_phrase(&long)].into_iter();
        // A crashed card has no slots. On a board, its Restart button takes their place.
        let has_line = self.height >= if self.is_down && !scene.layout.is_board() { TWO_LINES } else { THREE_LINES };
        if has_line && let Some(text) = forms.clone().find(|text| fits(text)) {
            layer.texts.push(line(self.body.max.y - 6.0, text, color));
        } else if color == ColorRole::WarnText && !self.is_down || !scene.layout.is_board() {
            let BoundingBox { min, max } = self.body;
            let Point { x, y } = self.sprite.at;
            let mut places = [
                (x, max.y + 17.0, Anchor::Middle),
                (max.x + 8.0, y + 4.0, Anchor::Start),
                (min.x - 8.0, y + 4.0, Anchor::End),
                (x, min.y - 9.0, Anchor::Middle),
            ];
            if scene.cards_under(BoundingBox::around(Point::new(x, max.y + 24.0), 20.0)).next().is_some() {
                places.swap(0, 1);
            }
            for text in forms.filter(|text| !text.is_empty()) {
                let label = |(x, y, anchor)| Text { anchor, ..Text::label(Point::new(x, y), text, color) };
                places.compact_sort_by_key(|place| placer.crosses_line(&label(*place).bounds()));
                if places.into_iter().any(|place| placer.place(layer, label(place))) {
                    return;
                }
            }
        }
    }

    /// Returns the color that a message had on its link.
    fn color(&self, scene: &Scene, message: &MessageView<Message>, request: Option<RequestId>) -> ColorRole {
        if scene.narration.norm.is_none() {
            return colors(scene, [message.from, self.node.id], message.message).0;
        }
        scene.request_color(request).unwrap_or(ON_TIME)
    }

    /// Draws a message at its place, or on its way there from the end of its link.
    fn draw_message(
        &self,
        scene: &Scene,
        list: &mut DisplayList,
        message: &MessageView<Message>,
        request: Option<RequestId>,
        mut at: Point,
    ) {
        // A message that is drawn slower than it was has not reached the end of its link yet.
        // In an overflowing queue, its way would cross the number of the rest.
        if scene.narration.is_exact
            && self.node.queue_len() <= self.slots
            && let Some(path) = scene.path(message.from, self.node.id)
        {
            at = scene.in_lane(&path, 1.0).mix(at, scene.glide(message.arrived));
        }
        list.dots.push(Dot::plain(at, self.dot_radius(), self.color(scene, message, request), message.record));
        list.landed.push(message.record);
    }

    /// Returns when each message in service left the queue.
    fn departures(&self) -> impl Iterator<Item = Time> {
        self.node.jobs().filter_map(|job| job.message.started.filter(|started| *started > job.message.arrived))
    }

    fn draw_queue(&self, scene: &Scene, placer: &mut TextPlacer, list: &mut DisplayList) {
        let queued = self.node.queue_len();
        let waiting = queued + probe(self.node).backlog;
        if waiting == 0 || self.slots == 0 {
            return;
        }
        let radius = self.dot_radius() + 2.5;
        let corner = self.slot(self.slots as f32 - 1.0).offset(-1.0, -1.0, radius);
        let size = ((self.slots as f32 - 1.0) * self.pitch + 2.0 * radius, 2.0 * radius);
        let is_full = queued >= self.node.queue_capacity() as usize;
        if is_full || waiting > self.slots {
            list.live.rect(
                corner,
                size,
                radius,
                Some(ColorRole::WarnFill),
                Some(Pen::new(ColorRole::Warn, if is_full { 2.0 } else { 1.0 })),
            );
        }
        let mut shown = waiting;
        if waiting > self.slots {
            // The last slots give way to the number of the rest.
            let taken = libm::ceilf(text_width(&format!("+{waiting}"), MIN_TEXT_SIZE + 3.0) / self.pitch) as usize;
            shown = self.slots.saturating_sub(taken);
            list.live.rect(
                corner,
                ((self.slots - shown) as f32 * self.pitch, size.1),
                radius,
                Some(ColorRole::WarnText),
                None,
            );
            let (font, rest) = (Font::PLAIN.bold().color(ColorRole::Paper), format!("+{}", waiting - shown));
            font.write(&mut list.live, corner.x + 3.0, corner.y + radius + 4.2, &rest);
        }
        let last_place = if shown < waiting { shown } else { self.slots } as f32 - 1.0;
        let moves_up = scene.narration.is_exact && self.node.machine.discipline == Discipline::Fifo;
        for (place, (message, request)) in self.node.traced_inbox().take(shown).enumerate() {
            let moves = self.departures().filter(|at| moves_up && *at > message.arrived);
            let behind: f32 = moves.map(|at| 1.0 - scene.glide(at)).sum();
            self.draw_message(scene, list, &message, request, self.slot((place as f32 + behind).min(last_place)));
        }
        // On a board, the roads take the room beside a card.
        if queued > shown && !scene.layout.is_board() {
            super::queues::draw_pile(scene, placer, list, self.node, shown);
        }
        // Stored jobs are state, and no messages.
        for place in queued..shown {
            list.live.circle(self.slot(place as f32), self.dot_radius(), Some(ON_TIME), None);
        }
    }

    fn draw_workers(&self, scene: &Scene, list: &mut DisplayList) {
        let mut idle = Vec::from_iter(0..self.workers as usize);
        let now = if self.node.status == Status::Paused { self.node.since } else { scene.world.now() };
        for job in self.node.jobs().filter(|job| job.core < self.workers as usize) {
            idle.retain(|core| *core != job.core);
            let center = self.worker_at(job.core);
            let started = job.message.started.unwrap_or(now);
            let has_queued = scene.narration.is_exact && started > job.message.arrived;
            let at = if has_queued { self.slot(0.0).mix(center, scene.glide(started)) } else { center };
            self.draw_message(scene, list, &job.message, job.request, at);
            let pen = Pen::new(self.color(scene, &job.message, job.request), 2.25);
            list.live.items.push(Item::Arc {
                at: center,
                radius: self.worker_radius,
                turn: progress(now, started, job.due),
                pen,
            });
        }
        // A thread that waits for a callee is taken, although its request is elsewhere.
        for core in idle.into_iter().take(self.node.blocked as usize) {
            list.live.circle(self.worker_at(core), self.dot_radius(), Some(ColorRole::Line), None);
        }
    }

    /// Draws the share of many workers that is taken.
    fn draw_dial(&self, layer: &mut Layer) {
        let turn =
            ((self.node.occupancy().busy() + self.node.blocked) as f32 / self.node.machine.cores as f32).min(1.0);
        if turn > 0.0 {
            let pen = Pen::new(if turn < 1.0 { ON_TIME } else { ColorRole::Warn }, 0.5 * self.worker_radius);
            layer.items.push(Item::Arc { at: self.worker, radius: 0.75 * self.worker_radius, turn, pen });
        }
    }
}

/// Returns the middle of the room that a station of this size has for its slots.
pub(crate) fn station_center(center: Point, half: Point) -> Point {
    match 2.0 * half.y {
        ..TWO_LINES => center.offset(-0.5, 0.0, half.x),
        TWO_LINES..THREE_LINES => center.offset(0.0, 1.0, 7.5),
        _ => center,
    }
}
