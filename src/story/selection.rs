//! Chooses the messages to follow, within a budget of playback time.

use std::ops::Range;

use crate::model::state::message_label;
use crate::model::{MessageRole, World};
use crate::scenario::{FollowRule, LessonStep, RequestChoice};
use crate::sim::{CompactSort, Micros, Payload, SortedMap, Time};
use crate::trace::Stat;

use super::pace::{Demand, segments};
use super::recording::{Hop, IncidentKind, Recording, Thread};
use super::{Brief, RequestPick, timing};

/// The playback time for followed messages, in seconds: if the rest of the traffic needs time too, and otherwise.
const CROWDED_BUDGET: f64 = 9.5;
const QUIET_BUDGET: f64 = 11.0;
/// An interval with more messages than this, besides heartbeats, is crowded.
const MAX_QUIET_HOPS: usize = 60;
/// The most messages that a story follows, and that one choice tries.
const MAX_FOLLOWED: usize = 64;
/// The most exchanges that a story follows by default.
const MAX_THREADS: usize = 4;
/// The most messages before the action that a replay shows.
const MAX_PROLOGUE_HOPS: usize = 4;
/// A type of message or event is rare if it occurs at most this often.
pub(super) const MAX_RARE: usize = 12;
/// A latency chart places a point within this time of the requests that it stands for.
const LATENCY_TOLERANCE: Micros = Micros::secs(1);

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
}

fn is_heartbeat(hop: &Hop) -> bool {
    hop.message.form() == MessageRole::Beat
}

impl<'a> Selection<'a> {
    pub fn new(recording: &'a Recording, world: &'a World, brief: &'a Brief, interval: Range<Time>) -> Selection<'a> {
        let is_visible = |hop: &Hop| {
            hop.ended.is_some_and(|end| hop.sent.max(interval.start) < end && end <= interval.end)
                && brief.shows_link(hop.from, hop.to, world)
        };
        let is_visible: Vec<bool> = recording.hops.iter().map(is_visible).collect();
        let traffic =
            recording.hops.iter().zip(&is_visible).filter(|(hop, is_visible)| **is_visible && !is_heartbeat(hop));
        let is_crowded = traffic.count() > MAX_QUIET_HOPS;
        let budget = if is_crowded { CROWDED_BUDGET } else { QUIET_BUDGET };
        let (followed, demands) = Default::default();
        Selection { recording, world, brief, interval, is_visible, is_crowded, budget, followed, demands }
    }

    /// Returns the followed hops in the order of their sends, the story's interval, and whether it is crowded.
    pub fn into_parts(mut self) -> (Vec<usize>, Range<Time>, bool) {
        self.followed.compact_sort();
        (self.followed, self.interval, self.is_crowded)
    }

    fn hop(&self, index: usize) -> &'a Hop {
        &self.recording.hops[index]
    }

    /// Follows a hop if it fits into the budget. Returns whether it is followed now.
    fn try_follow(&mut self, index: usize) -> bool {
        if self.followed.contains(&index) {
            return true;
        }
        let hop = self.hop(index);
        let own_label = || self.world.expand_names(&message_label(self.world, [hop.from, hop.to], &hop.message));
        let label = if hop.label.is_empty() { own_label() } else { hop.label.clone() };
        let demand = timing::demand(hop, &label, self.interval.start).filter(|_| self.followed.len() < MAX_FOLLOWED);
        let Some(demand) = demand else { return false };
        self.demands.push(demand);
        let parts = segments(&self.demands, self.interval.start, self.interval.end);
        if parts.iter().map(|part| part.seconds).sum::<f64>() > self.budget {
            self.demands.pop();
            return false;
        }
        self.followed.push(index);
        true
    }

    fn visible_hops(&self, thread: &'a Thread) -> impl Iterator<Item = usize> {
        thread.hops.iter().copied().filter(|hop| self.is_visible[*hop])
    }

    /// Follows as much of a thread as fits: its first loss, the chain to its end, and then the rest without repeats.
    fn follow_thread(&mut self, thread: usize, limit: usize) {
        let recording = self.recording;
        let hops: Vec<usize> = self.visible_hops(&recording.threads[thread]).collect();
        let chain_to = |hop: Option<usize>| {
            let mut chain: Vec<usize> = recording
                .ancestors(hop)
                .filter(|hop| self.is_visible[*hop] && self.hop(*hop).thread == thread)
                .collect();
            chain.reverse();
            chain
        };
        let loss = hops.iter().copied().find(|hop| self.hop(*hop).lost.is_some());
        let end = recording.threads[thread].completion.and_then(|completion| completion.hop);
        let mut order = [chain_to(loss), chain_to(end)].concat();
        let route = |hop: &Hop| (hop.from, hop.to, hop.message.name(), hop.lost.is_some());
        for hop in hops.into_iter().take(MAX_FOLLOWED) {
            if order.iter().all(|other| route(self.hop(*other)) != route(self.hop(hop))) {
                order.push(hop);
            }
        }
        self.follow_in_order(order, limit);
    }

    /// Follows hops until the budget is spent, and after that those that cross together with a followed one.
    fn follow_in_order(&mut self, hops: Vec<usize>, limit: usize) {
        let (before, mut is_spent) = (self.followed.len(), false);
        for hop in hops.into_iter().take(MAX_FOLLOWED) {
            let is_copy = |other: &usize| {
                (self.hop(*other).from, self.hop(*other).sent) == (self.hop(hop).from, self.hop(hop).sent)
            };
            if self.followed.len() - before < limit && (!is_spent || self.followed.iter().any(is_copy)) {
                is_spent |= !self.try_follow(hop);
            }
        }
    }

    /// Follows the first exchange that starts before a time, and ends the interval then or with the exchange.
    pub fn follow_typical(&mut self, latest_start: Time) {
        let threads = self.recording.threads.iter().enumerate();
        let started = threads.filter(|(_, thread)| (self.interval.start..latest_start).contains(&thread.start));
        let rank = |thread: &'a Thread| {
            let has_request = self.visible_hops(thread).any(|hop| !is_heartbeat(self.hop(hop)));
            self.visible_hops(thread).next().map(|_| (thread.completion.is_none(), !has_request))
        };
        let best = started.filter_map(|(index, thread)| Some((rank(thread)?, index))).min();
        if let Some((_, thread)) = best {
            self.budget = CROWDED_BUDGET;
            self.follow_thread(thread, MAX_FOLLOWED);
        }
        self.interval.end = self.followed.iter().filter_map(|hop| self.hop(*hop).ended).fold(latest_start, Time::max);
    }

    /// Follows a whole request, and makes it the interval. Returns `None` if none of its messages is drawn.
    pub fn follow_request(&mut self, index: usize) -> Option<()> {
        let thread = &self.recording.threads[index];
        let is_drawn = |hop: &usize| self.brief.shows_link(self.hop(*hop).from, self.hop(*hop).to, self.world);
        self.followed = thread.hops.iter().copied().filter(is_drawn).take(MAX_FOLLOWED).collect();
        let last = self.followed.iter().map(|hop| self.hop(*hop).handled).max()?;
        self.interval = thread.start..thread.completion.map_or(last, |end| end.at.max(last));
        self.is_crowded = false;
        Some(())
    }

    /// Follows what a step declares. By default that is every message if all fit, and otherwise the exchanges that
    /// differ most from the routine. `hold` is the moment of the evidence.
    pub fn follow_experiment(&mut self, step: Option<&LessonStep>, hold: Time) {
        let rules = step.and_then(|step| step.story.as_ref()).map_or(&[][..], |story| &story.follow);
        rules.iter().for_each(|rule| self.follow_rule(rule));
        if rules.is_empty() && !self.follow_all() {
            self.follow_notable(step, hold);
        }
        if step.is_some() && !self.is_crowded {
            self.add_prologue();
        }
    }

    fn follow_rule(&mut self, rule: &FollowRule) {
        let start = self.interval.start + rule.skip.unwrap_or_default();
        let is_at =
            |node, name: &Option<String>| name.as_ref().is_none_or(|name| self.world.matches_target(node, name));
        let matches = |index: &usize| {
            let hop = self.hop(*index);
            let is_named = rule.messages.iter().any(|name| name == hop.message.name());
            self.is_visible[*index]
                && (rule.skip.is_none() || hop.sent >= start)
                && (is_named || rule.messages.is_empty() && !is_heartbeat(hop))
                && is_at(hop.from, &rule.from)
                && is_at(hop.to, &rule.to)
        };
        let limit = rule.count.map_or(MAX_FOLLOWED, |count| count as usize);
        let Some(choice) = rule.request else {
            let hops = (0..self.is_visible.len()).filter(matches).take(MAX_FOLLOWED).collect();
            return self.follow_in_order(hops, limit);
        };
        let threads = &self.recording.threads;
        let is_candidate = |index: &usize| {
            let thread = &threads[*index];
            let is_new = thread.hops.iter().all(|hop| !self.followed.contains(hop));
            (thread.start >= start || rule.skip.is_none() && choice != RequestChoice::First)
                && is_new
                && thread.hops.iter().any(matches)
        };
        let mut candidates: Vec<usize> = (0..threads.len()).filter(is_candidate).collect();
        let latency = |index: &usize| {
            threads[*index].completion.filter(|end| end.at <= self.interval.end).map(|end| end.latency.0)
        };
        if matches!(choice, RequestChoice::Typical | RequestChoice::Slowest)
            && candidates.iter().any(|index| latency(index).is_some())
        {
            candidates.retain(|index| latency(index).is_some());
            candidates.compact_sort_by_key(latency);
        }
        let chosen = match choice {
            RequestChoice::First => candidates.first(),
            RequestChoice::Typical => candidates.get(candidates.len() / 2),
            RequestChoice::Slowest => candidates.last(),
            RequestChoice::Failed => {
                let has_failed = |index: &&usize| threads[**index].completion.is_some_and(|end| end.is_failure);
                let faults = self
                    .recording
                    .incidents
                    .iter()
                    .filter(|incident| incident.is_fault && incident.kind == IncidentKind::Declared);
                let blamed: Vec<usize> =
                    faults.filter_map(|fault| Some(self.recording.locate(fault.record)?.0)).collect();
                candidates
                    .iter()
                    .find(has_failed)
                    .or_else(|| candidates.iter().find(|index| blamed.contains(index)))
                    .or_else(|| candidates.iter().find(|index| self.has_trouble(&threads[**index])))
            }
        };
        if let Some(thread) = chosen {
            self.follow_thread(*thread, limit);
        }
    }

    fn has_trouble(&self, thread: &'a Thread) -> bool {
        self.visible_hops(thread)
            .map(|hop| self.hop(hop))
            .any(|hop| hop.lost.is_some() || hop.message.form() == MessageRole::Refuse)
    }

    /// Follows every message but repeats and heartbeats without an effect, if there are some and all fit.
    fn follow_all(&mut self) -> bool {
        let effects = self.recording.incidents.iter().filter(|incident| incident.kind == IncidentKind::Subject);
        let effective: Vec<usize> = effects.filter_map(|incident| self.recording.locate(incident.record)?.1).collect();
        let mut hops: Vec<usize> = Vec::new();
        for index in (0..self.is_visible.len()).filter(|hop| self.is_visible[*hop] && !self.is_crowded) {
            let route = |hop: &'a Hop| (hop.from, hop.to, &hop.message, hop.lost);
            let is_repeat = hops.iter().any(|other| route(self.hop(*other)) == route(self.hop(index)));
            if !is_repeat && (!is_heartbeat(self.hop(index)) || effective.contains(&index)) {
                hops.push(index);
            }
        }
        let fits = !hops.is_empty() && hops.into_iter().all(|hop| self.try_follow(hop));
        if !fits {
            self.followed.clear();
            self.demands.clear();
        }
        fits
    }

    fn follow_notable(&mut self, step: Option<&LessonStep>, hold: Time) {
        let scores = self.scores(step, hold);
        let mut threads: Vec<usize> = (0..scores.len()).filter(|thread| scores[*thread] > 0).collect();
        threads.compact_sort_by_key(|thread| u32::MAX - scores[*thread]);
        let mut seen: Vec<(&str, bool)> = Vec::new();
        let mut count = 0;
        for thread in threads {
            let hops = self.visible_hops(&self.recording.threads[thread]).map(|hop| self.hop(hop));
            let kinds: Vec<_> =
                hops.map(|hop| (hop.message.name(), hop.lost.is_some())).filter(|kind| !seen.contains(kind)).collect();
            if kinds.is_empty() {
                continue;
            }
            seen.extend(kinds);
            self.follow_thread(thread, MAX_FOLLOWED);
            count += 1;
            if count == MAX_THREADS {
                break;
            }
        }
    }

    /// Rates how much each thread says about the experiment. Routine heartbeats and unseen threads get 0.
    fn scores(&self, step: Option<&LessonStep>, hold: Time) -> Vec<u32> {
        const REQUEST: u32 = 2;
        const COMPLETE: u32 = 1;
        const AFTER_ACTION: u32 = 1;
        const BEFORE_HOLD: u32 = 2;
        const RARE_OR_COUNTED: u32 = 3;
        const TROUBLE: u32 = 3;
        const SLOWEST: u32 = 5;
        let recording = self.recording;
        let mut counts: SortedMap<&str, usize> = SortedMap::new();
        recording.hops.iter().for_each(|hop| *counts.or_default(hop.message.name()) += 1);
        let values = || step.into_iter().flat_map(|step| step.values.values());
        let is_special = |name: &'static str| {
            counts.get(&name).is_some_and(|count| *count <= MAX_RARE)
                || values().any(|value| value.sent.as_deref() == Some(name))
        };
        let mut events = vec![0; recording.threads.len()];
        for incident in recording.incidents.iter().filter(|incident| self.interval.contains(&incident.at)) {
            let weight = match incident.kind {
                IncidentKind::Violation => 8,
                IncidentKind::Milestone | IncidentKind::Subject | IncidentKind::Declared => 4,
                IncidentKind::Measured | IncidentKind::Recovery | IncidentKind::Fault | IncidentKind::Action => 2,
                IncidentKind::Setting => 0,
            };
            recording
                .locate(incident.record)
                .into_iter()
                .for_each(|(thread, _)| events[thread] = weight.max(events[thread]));
        }
        let measures_tail = values().any(|value| matches!(value.stat, Some(Stat::Max | Stat::P99)));
        let latency =
            |thread: &Thread| thread.completion.filter(|end| self.interval.contains(&end.at)).map(|end| end.latency);
        let slowest = recording.threads.iter().filter_map(latency).max().filter(|_| measures_tail);
        let score = |(thread, events): (&'a Thread, u32)| {
            let hops = || self.visible_hops(thread).map(|hop| self.hop(hop));
            let interest = events
                + REQUEST * u32::from(hops().any(|hop| !is_heartbeat(hop)))
                + RARE_OR_COUNTED * u32::from(hops().any(|hop| is_special(hop.message.name())))
                + TROUBLE * u32::from(self.has_trouble(thread))
                + SLOWEST * u32::from(slowest.is_some() && latency(thread) == slowest);
            let bonus = COMPLETE * u32::from(latency(thread).is_some())
                + AFTER_ACTION * u32::from(thread.start >= self.interval.start)
                + BEFORE_HOLD * u32::from(thread.start <= hold);
            if interest > 0 && hops().next().is_some() { interest + bonus } else { 0 }
        };
        recording.threads.iter().zip(events).map(score).collect()
    }

    /// Adds the last messages that led to the followed ones before the action, which only a replay shows.
    fn add_prologue(&mut self) {
        let start = self.interval.start;
        let begun = self
            .followed
            .iter()
            .map(|hop| &self.recording.threads[self.hop(*hop).thread])
            .find(|thread| thread.start < start);
        let is_earlier = |hop: &usize| {
            let hop = self.hop(*hop);
            hop.ended.is_some() && hop.handled <= start && self.brief.shows_link(hop.from, hop.to, self.world)
        };
        let earlier: Vec<usize> =
            begun.into_iter().flat_map(|thread| thread.hops.iter().rev().copied()).filter(is_earlier).collect();
        self.followed.extend(earlier.into_iter().take(MAX_PROLOGUE_HOPS));
    }
}

impl Recording {
    /// Returns the thread that a user has chosen, if the recording has it by the time `now`.
    pub(super) fn find_request(&self, pick: RequestPick, now: Time) -> Option<usize> {
        let has_hops = |thread: &usize| !self.threads[*thread].hops.is_empty();
        match pick {
            RequestPick::Record(record, _) => self.locate(record).map(|(thread, _)| thread).filter(has_hops),
            RequestPick::Violation(record, node, at) => {
                let last = || self.hops.iter().rfind(|hop| hop.to == node && hop.sent <= at && !is_heartbeat(hop));
                self.find_request(RequestPick::Record(record, at), now).or_else(|| Some(last()?.thread))
            }
            RequestPick::Node(node) => {
                let started = self.hops.iter().find(|hop| {
                    let thread = &self.threads[hop.thread];
                    hop.from == node && thread.origin == node && !is_heartbeat(hop) && hop.record.0 >= self.first_record
                });
                let is_last_try = now == Time(u64::MAX);
                let involved = || {
                    self.hops
                        .iter()
                        .filter(|hop| hop.from == node || hop.to == node)
                        .min_by_key(|hop| is_heartbeat(hop))
                };
                started.or_else(|| involved().filter(|_| is_last_try)).map(|hop| hop.thread)
            }
            RequestPick::Latency(at, _) if now <= at + LATENCY_TOLERANCE => None,
            RequestPick::Latency(at, latency) => {
                let distance = |thread: usize| {
                    let end = self.threads[thread].completion?;
                    let in_time = end.at.0.abs_diff(at.0) as f64 / LATENCY_TOLERANCE.0 as f64;
                    let in_latency = end.latency.0.abs_diff(latency.0) as f64 / latency.0.max(1) as f64;
                    (in_time <= 1.0).then_some((in_time / 4.0 + in_latency, thread))
                };
                let distances = (0..self.threads.len()).filter(has_hops).filter_map(distance);
                distances.min_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, thread)| thread)
            }
        }
    }
}
