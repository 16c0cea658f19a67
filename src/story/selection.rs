//! Chooses the messages to follow, within a budget of playback time.

mod interest;
mod rules;

use std::ops::Range;

use crate::model::World;
use crate::model::state::message_label;
use crate::scenario::{LessonStep, StoryArrow};
use crate::sim::{CompactSort, Payload, Time};

use super::pace::{Demand, segments};
use super::recording::{Hop, IncidentKind, Recording};
use super::{Brief, timing};

/// The playback time for followed messages, in seconds: if the rest of the traffic needs time too, and otherwise.
const CROWDED_BUDGET: f64 = 6.5;
const QUIET_BUDGET: f64 = 11.0;
/// The same for the one exchange of a passage.
const PASSAGE_BUDGET: f64 = 9.5;
/// An interval with more messages than this, besides heartbeats, is crowded.
const MAX_QUIET_HOPS: usize = 60;
/// The most messages that a story follows, and that one choice tries.
const MAX_FOLLOWED: usize = 64;
/// The most messages before the action that a replay shows.
const MAX_PROLOGUE_HOPS: usize = 4;
/// A type of message or event is rare if it occurs at most this often.
pub(super) const MAX_RARE: usize = 12;

pub(super) struct Selection<'a> {
    recording: &'a Recording,
    world: &'a World,
    brief: &'a Brief,
    interval: Range<Time>,
    /// Whether each hop crosses the canvas within the interval.
    is_visible: Vec<bool>,
    is_crowded: bool,
    budget: f64,
    followed: Vec<usize>,
    demands: Vec<Demand>,
    arrows: Vec<Option<usize>>,
}

pub(super) struct Selected {
    /// The indices of the followed hops, in the order of their sends.
    pub hops: Vec<usize>,
    /// For each of the step's arrows, the position of its message among those.
    pub arrows: Vec<Option<usize>>,
    pub interval: Range<Time>,
    pub is_crowded: bool,
}

impl<'a> Selection<'a> {
    pub fn new(recording: &'a Recording, world: &'a World, brief: &'a Brief, interval: Range<Time>) -> Selection<'a> {
        let mut is_visible = Vec::new();
        let mut traffic = 0;
        for hop in &recording.hops {
            let is_within = hop.ended.is_some_and(|end| hop.sent.max(interval.start) < end && end <= interval.end);
            let crosses_canvas = is_within && !hop.is_irrelevant && brief.shows_link(hop.from, hop.to, world);
            is_visible.push(crosses_canvas);
            if crosses_canvas && !hop.is_heartbeat() {
                traffic += 1;
            }
        }
        let is_crowded = traffic > MAX_QUIET_HOPS;
        Selection {
            recording,
            world,
            brief,
            interval,
            is_visible,
            is_crowded,
            budget: if is_crowded { CROWDED_BUDGET } else { QUIET_BUDGET },
            followed: Vec::new(),
            demands: Vec::new(),
            arrows: Vec::new(),
        }
    }

    pub fn finish(mut self) -> Selected {
        self.sort_followed();
        let mut arrows = Vec::new();
        for arrow in &self.arrows {
            arrows.push(self.followed.iter().position(|hop| Some(*hop) == *arrow));
        }
        Selected { hops: self.followed, arrows, interval: self.interval, is_crowded: self.is_crowded }
    }

    fn sort_followed(&mut self) {
        let hops = &self.recording.hops;
        self.followed.compact_sort();
        // A message through a relay is listed where the relay passes it on, but was sent before.
        self.followed.compact_sort_by_key(|hop| hops[*hop].sent.0);
    }

    fn hop(&self, index: usize) -> &'a Hop {
        &self.recording.hops[index]
    }

    fn visible(&self) -> Vec<usize> {
        (0..self.is_visible.len()).filter(|hop| self.is_visible[*hop]).collect()
    }

    fn visible_hops(&self, thread: usize) -> Vec<usize> {
        self.recording.threads[thread].hops.iter().copied().filter(|hop| self.is_visible[*hop]).collect()
    }

    /// Follows a hop if it fits into the budget. Returns whether it is followed now.
    fn try_follow(&mut self, index: usize) -> bool {
        if self.followed.contains(&index) {
            return true;
        }
        if self.followed.len() >= MAX_FOLLOWED {
            return false;
        }
        let hop = self.hop(index);
        let mut label = hop.label.clone();
        if label.is_empty() {
            label = self.world.expand_names(&message_label(self.world, [hop.from, hop.to], &hop.message));
        }
        let Some(demand) = timing::demand(hop, &label, self.interval.start) else { return false };
        self.demands.push(demand);
        let parts = segments(&self.demands, self.interval.start, self.interval.end);
        if parts.iter().map(|part| part.seconds).sum::<f64>() > self.budget {
            self.demands.pop();
            return false;
        }
        self.followed.push(index);
        true
    }

    /// Returns the visible hops of a thread that led to one of them, and then that one.
    fn chain_to(&self, last: Option<usize>, thread: usize) -> Vec<usize> {
        let mut chain = Vec::new();
        for hop in self.recording.ancestors(last) {
            if self.is_visible[hop] && self.hop(hop).thread == thread {
                chain.push(hop);
            }
        }
        chain.reverse();
        chain
    }

    /// Follows as much of a thread as fits: its first loss, the chain to its end, and then the rest without repeats.
    fn follow_thread(&mut self, thread: usize, limit: usize) {
        let hops = self.visible_hops(thread);
        let loss = hops.iter().copied().find(|hop| self.hop(*hop).lost.is_some());
        let end = self.recording.threads[thread].completion.and_then(|completion| completion.hop);
        let mut order = self.chain_to(loss, thread);
        order.extend(self.chain_to(end, thread));
        for hop in hops.into_iter().take(MAX_FOLLOWED) {
            if !order.iter().any(|other| self.hop(*other).has_route_of(self.hop(hop))) {
                order.push(hop);
            }
        }
        self.follow_in_order(&order, limit);
    }

    /// Follows hops until the budget is spent, and after that only the copies of a followed broadcast.
    fn follow_in_order(&mut self, hops: &[usize], limit: usize) {
        let already_followed = self.followed.len();
        let mut is_spent = false;
        for &hop in hops.iter().take(MAX_FOLLOWED) {
            if self.followed.len() - already_followed >= limit {
                return;
            }
            if is_spent && !self.followed.iter().any(|other| self.hop(*other).is_sent_with(self.hop(hop))) {
                continue;
            }
            if !self.try_follow(hop) {
                is_spent = true;
            }
        }
    }

    /// Follows the first exchange that starts before a time, and ends the interval then or with the exchange.
    pub fn follow_typical(&mut self, latest_start: Time) {
        if let Some(thread) = self.typical_thread(self.interval.start..latest_start) {
            self.budget = PASSAGE_BUDGET;
            self.follow_thread(thread, MAX_FOLLOWED);
        }
        self.interval.end = latest_start;
        for hop in &self.followed {
            self.interval.end = self.interval.end.max(self.hop(*hop).ended.unwrap_or_default());
        }
    }

    /// Prefers a request that completes, then any exchange that is more than heartbeats.
    fn typical_thread(&self, starts: Range<Time>) -> Option<usize> {
        let mut best: Option<(u8, usize)> = None;
        for (index, thread) in self.recording.threads.iter().enumerate() {
            if !starts.contains(&thread.start) {
                continue;
            }
            let hops = self.visible_hops(index);
            let has_content = hops.iter().any(|hop| !self.hop(*hop).is_heartbeat());
            let merit = 2 * u8::from(thread.completion.is_some()) + u8::from(has_content);
            if !hops.is_empty() && best.is_none_or(|(best_merit, _)| merit > best_merit) {
                best = Some((merit, index));
            }
        }
        best.map(|(_, index)| index)
    }

    /// Follows a whole request, and makes it the interval. Returns `None` if none of its messages is drawn.
    pub fn follow_request(&mut self, index: usize) -> Option<()> {
        let thread = &self.recording.threads[index];
        let is_drawn = |hop: &usize| self.brief.shows_link(self.hop(*hop).from, self.hop(*hop).to, self.world);
        self.followed = thread.hops.iter().copied().filter(is_drawn).take(MAX_FOLLOWED).collect();
        let mut end = self.followed.iter().map(|hop| self.hop(*hop).handled).max()?;
        if let Some(completion) = thread.completion {
            end = end.max(completion.at);
        }
        self.interval = thread.start..end;
        self.is_crowded = false;
        Some(())
    }

    /// Follows what a step declares. By default that is every message if all fit, and otherwise the exchanges that
    /// differ most from the routine. `horizon` is the latest moment of the evidence.
    pub fn follow_experiment(&mut self, step: Option<&LessonStep>, horizon: Time) {
        let story = step.and_then(|step| step.story.clone()).unwrap_or_default();
        for rule in &story.follow {
            self.follow_rule(rule);
        }
        if story.follow.is_empty() && !self.follow_all() && story.arrows.is_empty() {
            self.follow_notable(step, horizon);
        }
        if step.is_some() && !self.is_crowded {
            self.add_prologue();
        }
        self.follow_arrows(&story.arrows);
    }

    /// Finds the message of each arrow after that of the one before, and follows it whatever the budget. A message
    /// that is followed anyway is preferred.
    fn follow_arrows(&mut self, arrows: &[StoryArrow]) {
        self.budget = f64::INFINITY;
        let mut previous: Option<&Hop> = None;
        for arrow in arrows {
            self.sort_followed();
            let mut matching = [self.followed.clone(), self.visible()].concat();
            matching.retain(|index| {
                let hop = self.hop(*index);
                let comes_next = previous.is_none_or(|previous| {
                    hop.sent >= previous.sent && (!arrow.continues || hop.thread == previous.thread)
                });
                comes_next && hop.is_subject_of(arrow, self.world) && !self.arrows.contains(&Some(*index))
            });
            self.arrows.push(matching.first().copied());
            let Some(first) = matching.first().map(|index| self.hop(*index)) else { continue };
            previous = Some(first);
            matching.retain(|index| self.hop(*index).is_sent_with(first));
            self.follow_in_order(&matching, MAX_FOLLOWED);
        }
    }

    /// Follows every message but repeats and heartbeats without an effect. Returns whether there are some and all fit.
    fn follow_all(&mut self) -> bool {
        if self.is_crowded {
            return false;
        }
        let mut effective: Vec<usize> = Vec::new();
        for incident in self.recording.incidents.iter().filter(|incident| incident.kind == IncidentKind::Subject) {
            if let Some((_, Some(hop))) = self.recording.locate(incident.record) {
                effective.push(hop);
            }
        }
        for index in self.visible() {
            let hop = self.hop(index);
            let repeats = |other: &usize| self.hop(*other).has_route_of(hop) && self.hop(*other).message == hop.message;
            if hop.is_heartbeat() && !effective.contains(&index) || self.followed.iter().any(repeats) {
                continue;
            }
            if !self.try_follow(index) {
                self.followed.clear();
                self.demands.clear();
                return false;
            }
        }
        !self.followed.is_empty()
    }

    /// Adds the last messages that led to the followed ones before the action, which only a replay shows.
    fn add_prologue(&mut self) {
        let start = self.interval.start;
        let mut threads = self.followed.iter().map(|hop| &self.recording.threads[self.hop(*hop).thread]);
        let Some(begun) = threads.find(|thread| thread.start < start) else { return };
        let mut added = 0;
        for &index in begun.hops.iter().rev() {
            let hop = self.hop(index);
            let is_over = hop.ended.is_some() && hop.handled <= start;
            if added < MAX_PROLOGUE_HOPS && is_over && self.brief.shows_link(hop.from, hop.to, self.world) {
                self.followed.push(index);
                added += 1;
            }
        }
    }
}

impl Hop {
    /// Returns whether two messages have the same type, ends and fate.
    fn has_route_of(&self, other: &Hop) -> bool {
        (self.from, self.to, self.message.name()) == (other.from, other.to, other.message.name())
            && self.lost.is_some() == other.lost.is_some()
    }

    fn is_sent_with(&self, other: &Hop) -> bool {
        (self.from, self.sent) == (other.from, other.sent)
    }
}
