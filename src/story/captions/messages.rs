//! The captions of the followed messages, and of the timers that they wait for.

use crate::model::MessageRole;
use crate::model::state::{Hue, format_duration, message_hue};
use crate::sim::{DropReason, NodeId, Payload, Time};
use crate::story::recording::{Hop, Wait};
use crate::story::selection::MAX_RARE;

use super::{Caption, Experiment, Focus, Place, Rank, Writer};

/// A timer is worth watching if at least one in this many parts of it is still to run.
const MIN_REMAINING_PARTS: u64 = 4;

/// Returns a label in quotation marks, unless it is a quotation.
fn quoted(label: &str) -> String {
    if label.contains('“') { label.to_owned() } else { format!("“{label}”") }
}

/// Returns whether two messages of one type are in flight at the same time, and have the same fate.
fn crosses_with(a: &Hop, b: &Hop) -> bool {
    a.message.name() == b.message.name()
        && a.lost.is_some() == b.lost.is_some()
        && Some(a.sent) < b.ended
        && Some(b.sent) < a.ended
}

/// Returns the messages that form one event with `hop`, including it: a broadcast, or else the replies to one.
fn companions<'a>(hop: &Hop, all: &[&'a Hop]) -> Vec<&'a Hop> {
    let is_broadcast = all.iter().any(|other| crosses_with(other, hop) && other.from == hop.from && other.to != hop.to);
    let mut companions = Vec::new();
    for &other in all {
        let shares_end = if is_broadcast { other.from == hop.from } else { other.to == hop.to };
        if other.record == hop.record || shares_end && crosses_with(other, hop) {
            companions.push(other);
        }
    }
    companions
}

fn count_nodes(hops: &[&Hop], end: fn(&Hop) -> NodeId) -> usize {
    let mut nodes: Vec<NodeId> = Vec::new();
    for hop in hops {
        if !nodes.contains(&end(hop)) {
            nodes.push(end(hop));
        }
    }
    nodes.len()
}

/// Returns whether a request has been sent before.
fn is_repeat(hop: &Hop, all: &[&Hop]) -> bool {
    let is_first_copy = |other: &&Hop| {
        (other.thread, other.from, &other.label) == (hop.thread, hop.from, &hop.label)
            && other.message.name() == hop.message.name()
            && (other.to == hop.to || other.message == hop.message)
            && other.ended.is_some_and(|end| end <= hop.sent)
    };
    hop.message.form() == MessageRole::Request && all.iter().any(is_first_copy)
}

impl Writer<'_> {
    /// Adds the timers that the followed messages wait for, if they are worth watching from a time on, and returns them.
    pub(super) fn add_waits(&mut self, hops: &[Hop], from: Time) -> Vec<Wait> {
        let mut waits: Vec<Wait> = Vec::new();
        for timer in hops.iter().filter_map(|hop| hop.timer) {
            let wait = self.recording.timers[timer];
            let is_known = waits.iter().any(|other| (other.node, other.fired) == (wait.node, wait.fired));
            if is_known || !self.is_notable(&wait, from) {
                continue;
            }
            let name = self.name(wait.node);
            let length = format_duration(wait.fired.since(wait.set));
            let caption =
                Caption::new(wait.fired, tr!("After {length}, a timer runs out at {name}"), Place::Node(wait.node));
            self.push(caption, if wait.is_continuation { Rank::Delay } else { Rank::Message }, wait.name);
            waits.push(wait);
        }
        waits
    }

    /// Returns whether a timer is a timeout, or a rare timer of which much is still to run.
    fn is_notable(&self, wait: &Wait, from: Time) -> bool {
        if wait.is_continuation {
            return true;
        }
        if wait.is_client || wait.fired.since(from).0 * MIN_REMAINING_PARTS < wait.fired.since(wait.set).0 {
            return false;
        }
        self.recording.timers.iter().filter(|other| other.name == wait.name).count() <= MAX_RARE / 2
    }

    pub(super) fn add_messages(&mut self, hops: &[Hop], focus: &Focus) {
        let all: Vec<&Hop> = hops.iter().collect();
        for hop in hops {
            match hop.lost {
                Some(reason) => self.add_loss(hop, reason),
                None => self.add_time_in_queue(hop),
            }
            // In a result, the loss stands for the whole message.
            if hop.lost.is_none() || matches!(focus, Focus::Request) {
                self.add_send(hop, &all);
            }
        }
    }

    fn add_loss(&mut self, hop: &Hop, reason: DropReason) {
        let label = quoted(&hop.label);
        let receiver = self.world.name(hop.to);
        let is_canceled = reason == DropReason::Recalled;
        let text = if is_canceled {
            tr!("{label} to {receiver} is canceled")
        } else {
            tr!("{label} is lost: {}", reason.sentence(receiver))
        };
        // A node that was already down before the story is no news.
        let has_just_failed = self.recording.incidents.iter().any(|fault| fault.node == hop.to && fault.is_fault);
        let is_routine = is_canceled || reason == DropReason::Down && !has_just_failed;
        let caption =
            Caption { at: hop.handled, is_fault: !is_canceled, is_lost: true, ..self.caption_of(&[hop], text) };
        self.push(caption, if is_routine { Rank::Routine } else { Rank::Failure }, "lost");
    }

    /// Adds the time that a message waited, if that is longer than its flight.
    fn add_time_in_queue(&mut self, hop: &Hop) {
        let arrived = hop.ended.unwrap_or(hop.sent);
        if hop.waited <= arrived.since(hop.sent) {
            return;
        }
        let to = self.name(hop.to);
        let text = tr!("{} waits {} in the queue of {to}", quoted(&hop.label), format_duration(hop.waited));
        self.push(
            Caption { is_fault: true, ..Caption::new(arrived, text, Place::Node(hop.to)) },
            Rank::Delay,
            "queued",
        );
    }

    fn add_send(&mut self, hop: &Hop, all: &[&Hop]) {
        let together = companions(hop, all);
        if together[0].record != hop.record {
            return;
        }
        let from = self.name(hop.from);
        let to = self.name(hop.to);
        let label = quoted(&hop.label);
        if hop.is_retry {
            return self.push(
                self.caption_of(&[hop], tr!("The next attempt goes from {from} to {to}")),
                Rank::Delay,
                "retry",
            );
        }
        if together.len() == 1 && is_repeat(hop, all) {
            let text = tr!("{label} goes from {from} to {to} again");
            return self.push(self.caption_of(&[hop], text), Rank::Delay, "retry");
        }
        // Not every copy of a large broadcast is followed.
        let mut copies = together.clone();
        if together.len() > 1 {
            let thread = &self.recording.threads[hop.thread];
            let sent: Vec<&Hop> = thread.hops.iter().map(|index| &self.recording.hops[*index]).collect();
            copies.extend(companions(hop, &sent));
        }
        let senders = count_nodes(&copies, |copy| copy.from);
        let receivers = count_nodes(&copies, |copy| copy.to);
        let is_uniform = together.iter().all(|other| other.label == hop.label);
        let text = match (senders, receivers, is_uniform) {
            (1, 1, _) => tr!("{label} goes from {from} to {to}"),
            (1, _, true) => tr!("{label} goes from {from} to {receivers} nodes"),
            (1, _, false) => tr!("Messages go from {from} to {receivers} nodes"),
            (_, _, true) => tr!("{senders} nodes send {label} to {to}"),
            (_, _, false) => tr!("{senders} nodes send messages to {to}"),
        };
        self.push(self.caption_of(&together, text), Rank::Message, hop.message.name());
    }

    /// Adds the step's sentences about followed messages, in place of the generated ones.
    pub(super) fn add_arrows(&mut self, hops: &[Hop], experiment: &Experiment) {
        let Some(story) = experiment.story() else { return };
        for (arrow, index) in story.arrows.iter().zip(&experiment.arrows) {
            let Some(index) = *index else { continue };
            if !experiment.admits(arrow.solved) {
                continue;
            }
            let hop = &hops[index];
            let alike: Vec<&Hop> =
                hops[index..].iter().filter(|other| other.is_subject_of(arrow, self.world)).collect();
            let text = tr!("{}", arrow.text)
                .replace("{from}", &self.name(hop.from))
                .replace("{to}", &self.name(hop.to))
                .replace("{label}", &quoted(&hop.label));
            let mut caption = Caption { is_authored: true, ..self.caption_of(&companions(hop, &alike), text) };
            if hop.lost.is_some() {
                caption.at = hop.handled;
                caption.is_fault = true;
                caption.is_lost = true;
            }
            self.candidates
                .retain(|other| (other.caption.at, &other.caption.places[0]) != (caption.at, &caption.places[0]));
            self.push(caption, Rank::Authored, hop.message.name());
        }
    }

    /// Returns a caption with an arrow for each of these messages, of which there is at least one.
    fn caption_of(&self, hops: &[&Hop], text: String) -> Caption {
        let first = hops[0];
        let mut caption = Caption::new(first.sent, text, Place::Hop(first.from, first.to));
        caption.places.clear();
        caption.outdated_at = self.replaced_at(first);
        caption.is_fault = message_hue(self.world, [first.from, first.to], &first.message) == Some(Hue::Bad);
        for hop in hops {
            let is_new = caption.places.iter().all(|(_, label)| *label != hop.label);
            caption.places.push((Place::Hop(hop.from, hop.to), if is_new { hop.label.clone() } else { String::new() }));
            caption.until = caption.until.max(hop.handled);
        }
        caption
    }

    /// Returns when a message that carries a number is followed by a different one of its type on the same link.
    fn replaced_at(&self, hop: &Hop) -> Option<Time> {
        if hop.is_retry || !hop.label.contains(|c: char| c.is_ascii_digit()) {
            return None;
        }
        let replaces = |other: &&Hop| {
            (other.from, other.to, other.message.name()) == (hop.from, hop.to, hop.message.name())
                && other.sent > hop.sent
                && other.message.form() != MessageRole::Beat
                && other.message != hop.message
                && other.label != hop.label
        };
        Some(self.recording.hops.iter().find(replaces)?.handled)
    }
}
