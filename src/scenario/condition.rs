//! Conditions, which trigger events, complete tasks and define properties. They are evaluated from the run's records,
//! so rewinding the run also rewinds them.

use std::rc::Rc;

use crate::model::{Record, RecordKind, World};
use crate::sim::{Micros, NodeId, PlainNumber, Status, Time, Value};
use crate::trace::{Metrics, Stat, kind_name};

use super::schema::schema;

schema! {
    /// A condition on the state or history of a run.
    #[derive(Clone, Debug, PartialEq)]
    pub enum Condition {
        /// True once the run reaches this time.
        After = "after" (at: Time),
        /// True once an event has occurred a given number of times.
        Happened = "happened" {
            /// The event: `crashed`, `booted`, `cut`, `lost`, …, or a protocol event such as `accepted`.
            what: String,
            /// The node or group where the event must occur. Defaults to any node.
            at: Option<String> [silent],
            /// The minimum number of occurrences.
            count: u32 = 1,
        },
        /// True while a node, or enough members of a group, are in a state (`up`, `crashed`, `paused`, `starting`, `slow`)
        /// or have a role such as `primary`.
        Is = "is" {
            /// The node or group to test.
            node: String,
            /// The required state or role.
            state: String,
            /// The minimum number of matching members. Defaults to 1.
            count: Option<u32> [silent],
        },
        /// True while a metric is above or below a threshold over a moving window.
        Measure = "measure" {
            /// The name of the metric.
            name: String,
            /// The statistic to compare with the threshold.
            stat: Stat,
            /// The value that the statistic must exceed: a number or a duration.
            above: Option<Value> [silent],
            /// The value that the statistic must stay below: a number or a duration.
            below: Option<Value> [silent],
            /// The length of the moving window.
            over: Micros = Micros::secs(5),
        },
        /// True once the named property is violated.
        Violated = "violated" (check: String),
        /// True if all of these conditions are true.
        All = "all" (parts: Vec<Condition>),
        /// True if at least one of these conditions is true.
        Any = "any" (parts: Vec<Condition>),
        /// True if this condition is false.
        Not = "not" (part: Box<Condition>),
        /// True once these conditions have been met in order. Each is evaluated from the time the previous one was met.
        Then = "then" (parts: Vec<Condition>),
    }
}

/// The maximum nesting depth of conditions. A document that exceeds it is rejected.
pub const MAX_CONDITION_DEPTH: usize = 8;

impl Condition {
    /// Counts this condition and all conditions nested in it.
    pub(super) fn node_count(&self) -> usize {
        let parts = match self {
            Condition::All(parts) | Condition::Any(parts) | Condition::Then(parts) => &parts[..],
            Condition::Not(part) => std::slice::from_ref(&**part),
            _ => &[],
        };
        1 + parts.iter().map(Condition::node_count).sum::<usize>()
    }

    /// Calls `visit` for each leaf condition.
    pub(super) fn for_each_leaf(&self, visit: &mut dyn FnMut(&Condition)) {
        match self {
            Condition::All(parts) | Condition::Any(parts) | Condition::Then(parts) => {
                parts.iter().for_each(|part| part.for_each_leaf(visit));
            }
            Condition::Not(part) => part.for_each_leaf(visit),
            leaf => visit(leaf),
        }
    }
}

/// Converts a value to a number. A duration is converted to microseconds.
pub(super) fn to_number(value: &Value) -> Result<f64, String> {
    match value {
        Value::Number(number) if number.is_finite() => Ok(*number),
        Value::Number(number) => Err(tr!("expected a number or a duration, found {}", PlainNumber(*number))),
        Value::Text(text) => Micros::parse(text).map(|duration| duration.0 as f64),
        Value::Flag(_) => Err("expected a number or a duration, found true or false".to_owned()),
    }
}

/// The context in which a condition is evaluated.
pub struct EvalContext<'a> {
    /// The world after the event.
    pub world: &'a World,
    pub metrics: &'a Metrics,
    /// The violated properties, each with the position of its latest violation.
    pub broken: &'a [(Rc<str>, RunPosition)],
    /// Violations before this position are ignored.
    pub since: RunPosition,
}

/// A position in a run: the simulated time and the number of steps taken.
pub type RunPosition = (Time, u64);

impl EvalContext<'_> {
    /// Returns whether a check has reported a violation at or after `since`.
    pub fn violated(&self, check: &str) -> bool {
        self.broken.iter().any(|(name, position)| **name == *check && *position >= self.since)
    }
}

/// The polling interval, in simulated time, for conditions that can change without a matching record.
pub const POLL_INTERVAL: Micros = Micros::ms(10);

/// A set of record kinds, as a 64-bit Bloom filter with one hash function. It has false positives but no false
/// negatives, so a condition can skip records whose kinds are not in its set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct KindSet(u64);

impl KindSet {
    /// Hashes a kind's name by its length and its first and last letters. Collisions are possible, but a test checks
    /// that the kinds that lessons wait for do not collide with the most frequent kinds.
    const fn from_name(name: &str) -> KindSet {
        let bytes = name.as_bytes();
        let (Some(first), Some(last)) = (bytes.first(), bytes.last()) else { return KindSet(1) };
        KindSet(1 << ((bytes.len() * 7 + *first as usize * 11 + *last as usize * 9) % 64))
    }
    /// Returns the set of the kinds of `records`.
    pub fn from_records(records: &[Record]) -> KindSet {
        let mut kind_set = 0;
        for record in records {
            // The most frequent kinds are hashed at compile time.
            kind_set |= match &record.what {
                RecordKind::Sent { .. } => const { KindSet::from_name("sent").0 },
                RecordKind::Arrived { .. } => const { KindSet::from_name("arrived").0 },
                RecordKind::Served { .. } => const { KindSet::from_name("served").0 },
                RecordKind::Timer { .. } => const { KindSet::from_name("timer").0 },
                RecordKind::Written { .. } => const { KindSet::from_name("written").0 },
                RecordKind::Measure { .. } => const { KindSet::from_name("measured").0 },
                kind => KindSet::from_name(kind_name(kind)).0,
            };
        }
        KindSet(kind_set)
    }
    pub fn union(self, other: KindSet) -> KindSet {
        KindSet(self.0 | other.0)
    }
    pub fn intersects(self, other: KindSet) -> bool {
        self.0 & other.0 != 0
    }
}

/// The state of the incremental evaluation of a condition.
#[derive(Clone, Debug)]
pub struct ConditionWatcher {
    /// The condition without its subconditions, which are in `parts`. Snapshots share it.
    condition: Rc<Condition>,
    count: u32,
    /// For `then`: the number of parts satisfied so far.
    next_part: usize,
    /// The cached value of the metric, with the number of completed windows at which it was computed.
    cached_metric: Option<(u64, Option<f64>)>,
    /// The record kinds that can affect the condition next.
    kind_set: KindSet,
    /// Whether the condition needs polling, because it can hold initially or become true without a matching record.
    needs_polling: bool,
    parts: Vec<ConditionWatcher>,
}

impl ConditionWatcher {
    /// Starts evaluating a condition. Earlier events do not count.
    pub fn new(condition: &Condition) -> ConditionWatcher {
        let parts: Vec<ConditionWatcher> = match condition {
            Condition::All(parts) | Condition::Any(parts) | Condition::Then(parts) => {
                parts.iter().map(ConditionWatcher::new).collect()
            }
            Condition::Not(part) => vec![ConditionWatcher::new(part)],
            _ => Vec::new(),
        };
        let condition = match condition {
            Condition::All(_) => Condition::All(Vec::new()),
            Condition::Any(_) => Condition::Any(Vec::new()),
            Condition::Then(_) => Condition::Then(Vec::new()),
            Condition::Not(_) => Condition::Not(Box::new(Condition::After(Time::ZERO))),
            leaf => leaf.clone(),
        };
        let needs_polling = match condition {
            Condition::Happened { count, .. } => count == 0,
            Condition::All(_) | Condition::Any(_) | Condition::Then(_) => parts.iter().any(|part| part.needs_polling),
            _ => true,
        };
        let (condition, kind_set) = (Rc::new(condition), KindSet::default());
        let mut watcher =
            ConditionWatcher { condition, count: 0, next_part: 0, cached_metric: None, kind_set, needs_polling, parts };
        watcher.kind_set = watcher.relevant_kinds();
        watcher
    }

    /// Returns the record kinds that can affect the condition next.
    pub(super) fn kind_set(&self) -> KindSet {
        self.kind_set
    }

    /// Recomputes `kind_set`. A `then` sequence depends only on its next part.
    fn relevant_kinds(&self) -> KindSet {
        match &*self.condition {
            Condition::Happened { what: event, .. } => KindSet::from_name(event),
            Condition::Then(_) => {
                self.parts.get(self.next_part).map_or(KindSet::default(), ConditionWatcher::relevant_kinds)
            }
            _ => self.parts.iter().fold(KindSet::default(), |kind_set, part| kind_set.union(part.relevant_kinds())),
        }
    }

    /// Processes one record and returns whether it may have made the condition true.
    pub fn observe(&mut self, record: &Record, cx: &EvalContext) -> bool {
        match &*self.condition {
            Condition::Happened { what: event, at, .. } => {
                let is_at = |target: &String| cx.world.matches_target(record.node, target);
                let matches = kind_name(&record.what) == event && at.as_ref().is_none_or(is_at);
                self.count = self.count.saturating_add(u32::from(matches));
                matches
            }
            Condition::Then(_) => {
                let Some(part) = self.parts.get_mut(self.next_part) else { return false };
                let matched = part.observe(record, cx) && part.holds(cx);
                self.next_part += usize::from(matched);
                matched
            }
            // Do not short-circuit: every part must see the record.
            _ => self.parts.iter_mut().map(|part| part.observe(record, cx)).filter(|matched| *matched).count() > 0,
        }
    }

    /// Updates the parts that can become true through the passage of time alone.
    pub(super) fn poll(&mut self, cx: &EvalContext) {
        match &*self.condition {
            Condition::Then(_) => {
                if let Some(part) = self.parts.get_mut(self.next_part) {
                    part.poll(cx);
                    self.next_part += usize::from(part.holds(cx));
                }
            }
            // The value changes only when a metrics window ends.
            Condition::Measure { name, stat, over, .. } => {
                let windows = cx.metrics.finished_windows();
                if self.cached_metric.is_none_or(|(cached_windows, _)| cached_windows != windows) {
                    self.cached_metric = Some((windows, cx.metrics.recent(name, *stat, *over)));
                }
            }
            _ => self.parts.iter_mut().for_each(|part| part.poll(cx)),
        }
    }

    /// Processes the records of one event, whose kinds are `kind_set`, and returns whether the condition is now true.
    /// Evaluating states and metrics costs more than an event, so it happens only when a record matches the condition
    /// or once per [`POLL_INTERVAL`].
    pub(super) fn process(&mut self, records: &[Record], kind_set: KindSet, poll: bool, cx: &EvalContext) -> bool {
        let (relevant, poll) = (self.kind_set.intersects(kind_set), poll && self.needs_polling);
        if !relevant && !poll {
            return false;
        }
        let matched =
            relevant && records.iter().map(|record| self.observe(record, cx)).filter(|matched| *matched).count() > 0;
        if poll {
            self.poll(cx);
        }
        if !matched && !poll {
            return false;
        }
        self.kind_set = self.relevant_kinds();
        self.holds(cx)
    }

    /// Returns the leaves that keep the condition from being true, in document order.
    pub(super) fn obstacles(&self, cx: &EvalContext) -> Vec<Obstacle<'_>> {
        let mut obstacles = Vec::new();
        self.collect_obstacles(true, false, cx, &mut obstacles);
        obstacles
    }

    fn collect_obstacles<'a>(
        &'a self,
        wanted: bool,
        is_in_sequence: bool,
        cx: &EvalContext,
        out: &mut Vec<Obstacle<'a>>,
    ) {
        if self.holds(cx) == wanted {
            return;
        }
        match &*self.condition {
            Condition::All(_) | Condition::Any(_) => {
                self.parts.iter().for_each(|part| part.collect_obstacles(wanted, is_in_sequence, cx, out));
            }
            Condition::Not(_) => {
                self.parts.iter().for_each(|part| part.collect_obstacles(!wanted, is_in_sequence, cx, out))
            }
            // An unfinished sequence waits for its next part. A finished one ended with its last.
            Condition::Then(_) => {
                if let Some(part) = self.parts.get(self.next_part).or(self.parts.last()) {
                    part.collect_obstacles(wanted, is_in_sequence || wanted, cx, out);
                }
            }
            leaf => out.push(Obstacle { leaf, wanted, count: self.count, is_in_sequence }),
        }
    }

    /// Returns whether any event has been counted or any part of a sequence has been satisfied.
    pub(super) fn has_progress(&self) -> bool {
        self.count > 0 || self.next_part > 0 || self.parts.iter().any(ConditionWatcher::has_progress)
    }

    /// Returns whether the condition is known to be false. A bound on a metric without samples is unknown, not false.
    pub(super) fn is_false(&self, cx: &EvalContext) -> bool {
        match &*self.condition {
            Condition::Measure { .. } => self.metric_value(cx).is_some() && !self.holds(cx),
            Condition::All(_) => self.parts.iter().any(|part| part.is_false(cx)),
            Condition::Any(_) => self.parts.iter().all(|part| part.is_false(cx)),
            _ => !self.holds(cx),
        }
    }

    /// Returns the current value of a metric condition's statistic.
    fn metric_value(&self, cx: &EvalContext) -> Option<f64> {
        let Condition::Measure { name, stat, over, .. } = &*self.condition else { return None };
        let cached = self.cached_metric.filter(|(windows, _)| *windows == cx.metrics.finished_windows());
        cached.map_or_else(|| cx.metrics.recent(name, *stat, *over), |(_, value)| value)
    }

    /// Returns whether the condition is true now.
    pub fn holds(&self, cx: &EvalContext) -> bool {
        match &*self.condition {
            Condition::After(at) => cx.world.now() >= *at,
            Condition::Happened { count, .. } => self.count >= *count,
            Condition::Is { node, state, count } => {
                let node = cx.world.to_released(node);
                // Look up the named node and the members of the named group instead of scanning every node.
                let groups = cx.world.templates().iter().enumerate().filter(|(_, group)| *group.name == *node);
                let members = groups.flat_map(|(index, _)| cx.world.members(index)).copied();
                // A node that has the name of its own group is already among the members.
                let group = |id: NodeId| cx.world.templates().get(cx.world.node(id)?.template as usize);
                let is_outside_group = |id: &NodeId| group(*id).is_some_and(|group| *group.name != *node);
                let candidates =
                    members.chain(cx.world.find(node).filter(is_outside_group)).chain(cx.world.in_zone(node));
                let mut matching =
                    candidates.filter(|id| cx.world.node(*id).is_some_and(|node| is_in_state(node, state)));
                // Stop as soon as enough nodes match.
                matching.nth((*count).unwrap_or(1).saturating_sub(1) as usize).is_some()
            }
            Condition::Measure { above, below, .. } => {
                let Some(value) = self.metric_value(cx) else { return false };
                let bound = |bound: &Option<Value>| bound.as_ref().and_then(|bound| to_number(bound).ok());
                bound(above).is_none_or(|above| value > above) && bound(below).is_none_or(|below| value < below)
            }
            Condition::Violated(check) => cx.violated(check),
            Condition::All(_) => self.parts.iter().all(|part| part.holds(cx)),
            Condition::Any(_) => self.parts.iter().any(|part| part.holds(cx)),
            Condition::Not(_) => !self.parts.iter().any(|part| part.holds(cx)),
            Condition::Then(_) => self.next_part >= self.parts.len(),
        }
    }
}

/// A leaf whose value makes a condition false.
pub(super) struct Obstacle<'a> {
    pub leaf: &'a Condition,
    /// The value that the leaf would need to have.
    pub wanted: bool,
    /// The number of matching events, for `happened`.
    pub count: u32,
    /// Whether it is the next part of an unfinished sequence.
    pub is_in_sequence: bool,
}

/// The states that apply to every component. Any other name is a role.
pub const STATES: [&str; 9] =
    ["up", "crashed", "paused", "starting", "slow", "disk-full", "unsynced", "lying", "skewed"];

pub(super) fn is_in_state(node: &crate::model::Node, state: &str) -> bool {
    match state {
        "up" => node.status == Status::Up,
        "crashed" => node.status == Status::Crashed,
        "paused" => node.status == Status::Paused,
        "starting" => node.status == Status::Starting,
        "slow" => node.is_slowed(),
        "disk-full" => node.disk.full,
        "unsynced" => node.disk.forgets,
        "lying" => node.lies.is_some(),
        "skewed" => node.clock != crate::sim::Clock::default(),
        role => crate::model::names::matches_role(&crate::model::untranslated_role(node), role),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lesson_events_do_not_collide_with_frequent_record_kinds() {
        let frequent = ["sent", "arrived", "served", "timer", "written", "measured", "accepted", "stored", "shown"];
        let frequent = frequent.map(KindSet::from_name).into_iter().fold(KindSet::default(), KindSet::union);
        for name in ["crashed", "booted", "removed", "cut", "healed", "lost", "elected", "suspected", "dialled"] {
            assert!(!frequent.intersects(KindSet::from_name(name)), "{name} collides with a frequent record kind");
        }
    }

    #[test]
    fn sequence_watches_only_its_next_part() {
        let happened = |event: &str| Condition::Happened { what: event.to_owned(), at: None, count: 1 };
        let watcher = ConditionWatcher::new(&Condition::Then(vec![happened("crashed"), happened("elected")]));
        assert_eq!((watcher.kind_set(), watcher.needs_polling), (KindSet::from_name("crashed"), false));
        let polled = Condition::All(vec![happened("lost"), Condition::Violated("chat".to_owned())]);
        assert!(
            ConditionWatcher::new(&polled).needs_polling
                && ConditionWatcher::new(&Condition::Not(Box::new(happened("lost")))).needs_polling
        );
    }
}
