//! The state of the space-time diagram.

use crate::model::{Record, World};
use crate::player::parts::notices::Notices;
use crate::player::parts::playback::Playback;
use crate::player::parts::selection::Selection;
use crate::scenario::SimAction;
use crate::scene::{DisplayList, Point, View};
use crate::sim::{Micros, NodeId, Payload, RecordId, Time, format_time};
use crate::timeline::Timeline;
use crate::trace::{Log, causal_graph};
use crate::views::{self, Annotations, Axis, SpaceTimeInput, SpaceTimeOptions};

/// The diagram's display options, and the time axis that maps pointer positions to times.
#[derive(Clone, Default)]
pub struct SpaceTimeView {
    options: SpaceTimeOptions,
    /// The axis of the last frame.
    axis: Axis,
}

/// A change to a message's delivery time, made by dragging its arrowhead.
pub struct Reschedule {
    /// When to perform the action. This is in the past if the message must still be in flight.
    pub at: Time,
    pub action: SimAction,
    message: &'static str,
    receiver: NodeId,
    delivery: Time,
}

impl Reschedule {
    /// Returns the notice to show once the action has succeeded.
    pub fn confirmation(&self, world: &World) -> String {
        let (message, receiver) = (self.message, world.name(self.receiver));
        tr!("{message} now arrives at {receiver} at {} s. Press z to undo.", format_time(self.delivery))
    }
}

impl SpaceTimeView {
    pub fn options(&self) -> &SpaceTimeOptions {
        &self.options
    }

    /// Returns the time at `x` pixels, or `None` left of the axis.
    pub fn time_at(&self, x: f32) -> Option<Time> {
        (x >= self.axis.left).then(|| self.axis.at(x))
    }

    pub fn x_of(&self, at: Time) -> f32 {
        self.axis.x(at)
    }

    pub fn draw(
        &mut self,
        size: (f32, f32),
        timeline: &Timeline,
        playback: &Playback,
        canvas: &View,
        hovered_time: Option<Time>,
        list: &mut DisplayList,
    ) {
        let input = SpaceTimeInput {
            world: &timeline.run().world,
            log: timeline.log(),
            look: &self.options,
            size,
            speed: playback.speed(),
            selected: canvas.selected,
            hovered: canvas.hovered,
            instant: hovered_time,
        };
        let annotations =
            Annotations { violations: timeline.run().violations(), descriptions: timeline.document().is_recording() };
        self.axis = views::annotated_space_time(&input, annotations, list);
    }

    /// Shows everything up to `now`, with room for the last descriptions.
    pub fn fit(&mut self, now: Time) {
        self.options.span = Some(Micros(now.0 + now.0 / 5));
    }

    pub fn reset(&mut self) {
        self.options = SpaceTimeOptions::default();
    }

    pub fn follow_cursor(&mut self) {
        self.options.back = Micros::ZERO;
    }

    /// Multiplies the visible interval, keeping it between 5 ms and 2 minutes.
    pub fn zoom(&mut self, factor: f64) {
        let duration = self.axis.until.since(self.axis.from).0.max(1) as f64 * factor;
        self.options.span = Some(Micros(duration.clamp(5e3, 120e6) as u64));
    }

    pub fn pan(&mut self, pixels: f32, now: Time) {
        let duration = self.axis.until.since(self.axis.from).0 as f64;
        let shift = f64::from(pixels) / f64::from(self.axis.right - self.axis.left).max(1.0) * duration;
        self.options.back = Micros((self.options.back.0 as f64 + shift).clamp(0.0, now.0 as f64) as u64);
    }

    pub fn scroll(&mut self, rows: i32) {
        self.options.scroll = self.options.scroll.saturating_add_signed(rows as isize);
    }

    /// Moves the pointer and returns the time under it.
    pub fn hover(&mut self, pointer: Option<Point>) -> Option<Time> {
        self.options.pointer = pointer;
        self.time_at(pointer?.x)
    }

    pub fn toggle_event_spacing(&mut self) {
        self.options.events = !self.options.events;
    }

    pub fn toggle_related_only(&mut self) {
        self.options.related = !self.options.related;
    }

    pub fn hide(&mut self, node: NodeId) {
        if !self.options.hidden.contains(&node) {
            self.options.hidden.push(node);
        }
    }

    /// Moves a node's lifeline down by `rows`.
    pub fn reorder(&mut self, node: NodeId, rows: i32, world: &World) {
        let order = &mut self.options.order;
        for (id, _) in world.nodes() {
            if !order.contains(&id) {
                order.push(id);
            }
        }
        let Some(from) = order.iter().position(|id| *id == node) else { return };
        let to = from.saturating_add_signed(rows as isize).min(order.len() - 1);
        order.remove(from);
        order.insert(to, node);
    }

    /// Drags a message's arrowhead to `x` pixels, but not before the message was sent. Delays snap to milliseconds.
    pub fn drag_message(&mut self, record: RecordId, x: f32, timeline: &Timeline) {
        let Some(sent) = timeline.log().get(record) else { return };
        let Some((.., due)) = sent.what.as_send() else { return };
        let due = timeline.run().world.flight(record).map_or(due, |flight| flight.due);
        let to = self.axis.at(x);
        let to = if to > due { due + Micros::ms((to.since(due).0 + 500) / 1_000) } else { to.max(sent.at) };
        self.options.dragged = Some((record, to));
    }

    /// Ends the drag and returns the action that delivers the message at its new time.
    pub fn drop_message(&mut self, timeline: &Timeline) -> Option<Reschedule> {
        let (record, delivery) = self.options.dragged.take()?;
        let sent = timeline.log().get(record)?;
        let (receiver, message, due) = sent.what.as_send()?;
        let in_flight = timeline.run().world.flight(record);
        let due = in_flight.map_or(due, |flight| flight.due);
        let (at, action) = if delivery > due {
            let at = if in_flight.is_some() { timeline.now() } else { sent.at };
            (at, SimAction::Delay { message: record.0, by: delivery.since(due) })
        } else {
            (delivery.max(sent.at), SimAction::Hurry { message: record.0 })
        };
        Some(Reschedule { at, action, message: Payload::name(message), receiver, delivery })
    }

    /// Selects the next or previous visible message in sending order, or the latest if none is selected.
    pub fn select_adjacent(&self, forward: bool, log: &Log, mut selection: Selection<'_>) {
        let mut visible = log.iter().filter(|record| is_send(record) && record.at >= self.axis.from);
        let next = match selection.message() {
            Some(current) if forward => visible.find(|record| record.id > current),
            Some(current) => visible.rfind(|record| record.id < current),
            None => visible.next_back(),
        };
        if let Some(record) = next {
            selection.select_message(record.id);
        }
    }
}

/// Selects the first message that the selected message caused or, going backward, the message that caused it.
pub fn select_causal(forward: bool, log: &Log, mut selection: Selection<'_>, notices: &mut Notices) {
    let Some(current) = selection.message() else { return };
    let next = if forward {
        let later = log.iter().filter(|record| record.id > current && is_send(record));
        later.map(|record| record.id).find(|id| causing_message(log, *id) == Some(current))
    } else {
        causing_message(log, current)
    };
    match next {
        Some(record) => selection.select_message(record),
        None if forward => notices.info("This message caused no other visible message."),
        None => notices.info("This message was not caused by another message."),
    }
}

fn causing_message(log: &Log, id: RecordId) -> Option<RecordId> {
    let ancestors = std::iter::successors(log.get(id), |record| log.get(causal_graph::cause(record)));
    ancestors.skip(1).find(|record| is_send(record)).map(|record| record.id)
}

fn is_send(record: &Record) -> bool {
    record.what.as_send().is_some()
}
