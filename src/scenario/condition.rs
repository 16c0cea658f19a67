//! Conditions, which trigger events, complete tasks and define properties. They are evaluated from the run's records,
//! so rewinding the run also rewinds them.

use std::rc::Rc;

use crate::model::names::Vocabulary;
use crate::model::{Fact, Record, What, World};
use crate::sim::{Micros, NodeId, Plain, Status, Time, Value};
use crate::trace::{KIND_WORDS, MAX_SPREAD, Metrics, Stat, kind_word};

use super::schema::{Reader, schema};
use super::validate::MAX_LIST;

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
pub const MAX_DEPTH: usize = 8;

impl Condition {
    /// Reports unknown names, non-numeric bounds and excessive nesting.
    pub(super) fn check(&self, names: &dyn Fn(&str) -> bool, checks: &[&str], depth: usize, found: &mut Reader) {
        if found.full() {
            return;
        }
        if depth > MAX_DEPTH {
            return found.wrong(&tr!("conditions are nested more than {MAX_DEPTH} levels deep"));
        }
        let known = |name: &str, field: &str, found: &mut Reader| {
            if !names(name) {
                found.wrong_in(field, &tr!("there is no node or group \"{}\"", super::problem::short(name)));
            }
        };
        match self {
            Condition::After(_) => {}
            Condition::Happened { what, at: place, .. } => {
                if let Some(place) = place {
                    known(place, "happened.at", found);
                }
                let words = KIND_WORDS.iter().chain(Fact::NAMES).copied();
                if !words.clone().any(|word| word == what) {
                    let events: Vec<_> = words.map(|word| Vocabulary::Event.standard(word)).collect();
                    found.unknown_in("happened.what", "event", what, &mut events.iter().map(|event| &**event));
                }
            }
            Condition::Is { node, .. } => known(node, "is.node", found),
            Condition::Measure { stat, above, below, over, .. } => {
                if *over > MAX_SPREAD && stat.share().is_some() {
                    found.wrong_in("measure.over", &tr!("the window of a percentile can be at most {MAX_SPREAD}"));
                }
                if above.is_none() && below.is_none() {
                    found.wrong_in("measure", "expected above or below, or both");
                }
                for value in [above, below].into_iter().flatten() {
                    if let Err(told) = number(value) {
                        found.wrong_in("measure", &told);
                    }
                }
            }
            Condition::Violated(check) => {
                if !checks.contains(&&**check) {
                    let names = &mut checks.iter().copied();
                    found.unknown_in("violated", "property", check, names);
                }
            }
            Condition::All(parts) | Condition::Any(parts) | Condition::Then(parts) => {
                if parts.is_empty() || parts.len() > MAX_LIST {
                    found.wrong(&tr!("expected 1 to {MAX_LIST} conditions"));
                }
                found.each(self.word(), parts.len(), &mut |found, place| {
                    parts[place].check(names, checks, depth + 1, found);
                });
            }
            Condition::Not(part) => {
                let before = found.path.enter("not");
                part.check(names, checks, depth + 1, found);
                found.path.leave(before);
            }
        }
    }
}

impl Condition {
    /// Counts this condition and all conditions nested in it.
    pub(super) fn count(&self) -> usize {
        let parts = match self {
            Condition::All(parts) | Condition::Any(parts) | Condition::Then(parts) => &parts[..],
            Condition::Not(part) => std::slice::from_ref(&**part),
            _ => &[],
        };
        1 + parts.iter().map(Condition::count).sum::<usize>()
    }

    /// Calls `call` for each leaf condition.
    pub(super) fn leaves(&self, call: &mut dyn FnMut(&Condition)) {
        match self {
            Condition::All(parts) | Condition::Any(parts) | Condition::Then(parts) => {
                parts.iter().for_each(|part| part.leaves(call));
            }
            Condition::Not(part) => part.leaves(call),
            leaf => call(leaf),
        }
    }
}

/// Converts a value to a number. A duration is converted to microseconds.
fn number(value: &Value) -> Result<f64, String> {
    match value {
        Value::Number(number) if number.is_finite() => Ok(*number),
        Value::Number(number) => Err(tr!("expected a number or a duration, found {}", Plain(*number))),
        Value::Text(text) => Micros::parse(text).map(|span| span.0 as f64),
        Value::Flag(_) => Err("expected a number or a duration, found true or false".to_owned()),
    }
}

/// The context in which a condition is evaluated.
pub struct Surroundings<'a> {
    /// The world after the event.
    pub world: &'a World,
    pub metrics: &'a Metrics,
    /// The violated properties, each with the position of its latest violation.
    pub broken: &'a [(Rc<str>, Place)],
    /// Violations before this position are ignored.
    pub since: Place,
}

/// A position in a run: the simulated time and the number of steps taken.
pub type Place = (Time, u64);

impl Surroundings<'_> {
    /// Returns whether a check has reported a violation at or after `since`.
    pub fn violated(&self, check: &str) -> bool {
        self.broken.iter().any(|(broken, at)| **broken == *check && *at >= self.since)
    }
}

/// The polling interval, in simulated time, for conditions that can change without a matching record.
pub const GLANCE: Micros = Micros::ms(10);

/// A set of record kinds, as a 64-bit Bloom filter with one hash function. It has false positives but no false
/// negatives, so a condition can skip records whose kinds are not in its set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct KindSet(u64);

impl KindSet {
    /// Hashes a kind's name by its length and its first and last letters. Collisions are possible, but a test checks
    /// that the kinds that lessons wait for do not collide with the most frequent kinds.
    const fn of_word(word: &str) -> KindSet {
        let letters = word.as_bytes();
        let (Some(first), Some(last)) = (letters.first(), letters.last()) else { return KindSet(1) };
        KindSet(1 << ((letters.len() * 7 + *first as usize * 11 + *last as usize * 9) % 64))
    }
    /// Returns the set of the kinds of `records`.
    pub fn of(records: &[Record]) -> KindSet {
        let mut kind_set = 0;
        for record in records {
            // The most frequent kinds are hashed at compile time.
            kind_set |= match &record.what {
                What::Sent { .. } => const { KindSet::of_word("sent").0 },
                What::Arrived { .. } => const { KindSet::of_word("arrived").0 },
                What::Served { .. } => const { KindSet::of_word("served").0 },
                What::Timer { .. } => const { KindSet::of_word("timer").0 },
                What::Written { .. } => const { KindSet::of_word("written").0 },
                What::Measure { .. } => const { KindSet::of_word("measured").0 },
                what => KindSet::of_word(kind_word(what)).0,
            };
        }
        KindSet(kind_set)
    }
    pub fn and(self, other: KindSet) -> KindSet {
        KindSet(self.0 | other.0)
    }
    pub fn meets(self, other: KindSet) -> bool {
        self.0 & other.0 != 0
    }
}

/// The state of the incremental evaluation of a condition.
#[derive(Clone, Debug)]
pub struct Watch {
    /// The condition without its subconditions, which are in `parts`. Snapshots share it.
    condition: Rc<Condition>,
    count: u32,
    /// For `then`: the number of parts satisfied so far.
    reached: usize,
    /// The cached value of the metric, with the number of completed windows at which it was computed.
    measured: Option<(u64, Option<f64>)>,
    /// The record kinds that can affect the condition next.
    kind_set: KindSet,
    /// Whether the condition needs polling, because it can hold initially or become true without a matching record.
    timed: bool,
    parts: Vec<Watch>,
}

impl Watch {
    /// Starts evaluating a condition. Earlier events do not count.
    pub fn new(condition: &Condition) -> Watch {
        let parts: Vec<Watch> = match condition {
            Condition::All(parts) | Condition::Any(parts) | Condition::Then(parts) => {
                parts.iter().map(Watch::new).collect()
            }
            Condition::Not(part) => vec![Watch::new(part)],
            _ => Vec::new(),
        };
        let condition = match condition {
            Condition::All(_) => Condition::All(Vec::new()),
            Condition::Any(_) => Condition::Any(Vec::new()),
            Condition::Then(_) => Condition::Then(Vec::new()),
            Condition::Not(_) => Condition::Not(Box::new(Condition::After(Time::ZERO))),
            alone => alone.clone(),
        };
        let timed = match condition {
            Condition::Happened { count, .. } => count == 0,
            Condition::All(_) | Condition::Any(_) | Condition::Then(_) => parts.iter().any(|part| part.timed),
            _ => true,
        };
        let (condition, kind_set) = (Rc::new(condition), KindSet::default());
        let mut watch = Watch { condition, count: 0, reached: 0, measured: None, kind_set, timed, parts };
        watch.kind_set = watch.relevant_kinds();
        watch
    }

    /// Returns the record kinds that can affect the condition next.
    pub(super) fn kind_set(&self) -> KindSet {
        self.kind_set
    }

    /// Recomputes `kind_set`. A `then` sequence depends only on its next part.
    fn relevant_kinds(&self) -> KindSet {
        match &*self.condition {
            Condition::Happened { what, .. } => KindSet::of_word(what),
            Condition::Then(_) => self.parts.get(self.reached).map_or(KindSet::default(), Watch::relevant_kinds),
            _ => self.parts.iter().fold(KindSet::default(), |kind_set, part| kind_set.and(part.relevant_kinds())),
        }
    }

    /// Processes one record and returns whether it may have made the condition true.
    pub fn observe(&mut self, record: &Record, around: &Surroundings) -> bool {
        match &*self.condition {
            Condition::Happened { what, at, .. } => {
                let here = |place: &String| around.world.is_called(record.node, place);
                let counts = kind_word(&record.what) == what && at.as_ref().is_none_or(here);
                self.count = self.count.saturating_add(u32::from(counts));
                counts
            }
            Condition::Then(_) => {
                let Some(part) = self.parts.get_mut(self.reached) else { return false };
                let touched = part.observe(record, around) && part.holds(around);
                self.reached += usize::from(touched);
                touched
            }
            // Do not short-circuit: every part must see the record.
            _ => self.parts.iter_mut().map(|part| part.observe(record, around)).filter(|touched| *touched).count() > 0,
        }
    }

    /// Updates the parts that can become true through the passage of time alone.
    pub(super) fn pass(&mut self, around: &Surroundings) {
        match &*self.condition {
            Condition::Then(_) => {
                if let Some(part) = self.parts.get_mut(self.reached) {
                    part.pass(around);
                    self.reached += usize::from(part.holds(around));
                }
            }
            // The value changes only when a metrics window ends.
            Condition::Measure { name, stat, over, .. } => {
                let ended = around.metrics.ended();
                if self.measured.is_none_or(|(then, _)| then != ended) {
                    self.measured = Some((ended, around.metrics.recent(name, *stat, *over)));
                }
            }
            _ => self.parts.iter_mut().for_each(|part| part.pass(around)),
        }
    }

    /// Processes the records of one event, whose kinds are `kind_set`, and returns whether the condition was found true.
    /// Evaluating states and metrics costs more than an event, so it happens only when a record matches the condition
    /// or once per [`GLANCE`].
    pub(super) fn follow(&mut self, fresh: &[Record], kind_set: KindSet, glance: bool, around: &Surroundings) -> bool {
        let (concerned, glance) = (self.kind_set.meets(kind_set), glance && self.timed);
        if !concerned && !glance {
            return false;
        }
        let touched =
            concerned && fresh.iter().map(|record| self.observe(record, around)).filter(|touched| *touched).count() > 0;
        if glance {
            self.pass(around);
        }
        if !touched && !glance {
            return false;
        }
        self.kind_set = self.relevant_kinds();
        self.holds(around)
    }

    /// Appends the count of each `happened` leaf, in document order.
    pub(super) fn counts(&self, counts: &mut Vec<u32>) {
        if matches!(*self.condition, Condition::Happened { .. }) {
            counts.push(self.count);
        }
        self.parts.iter().for_each(|part| part.counts(counts));
    }

    /// Returns whether any event has been counted or any part of a sequence has been satisfied.
    pub(super) fn has_begun(&self) -> bool {
        self.count > 0 || self.reached > 0 || self.parts.iter().any(Watch::has_begun)
    }

    /// Returns whether the condition is known to be false. A bound on a metric without samples is unknown, not false.
    pub(super) fn fails(&self, around: &Surroundings) -> bool {
        match &*self.condition {
            Condition::Measure { .. } => self.value(around).is_some() && !self.holds(around),
            Condition::All(_) => self.parts.iter().any(|part| part.fails(around)),
            Condition::Any(_) => self.parts.iter().all(|part| part.fails(around)),
            _ => !self.holds(around),
        }
    }

    /// Returns the current value of a metric condition's statistic.
    fn value(&self, around: &Surroundings) -> Option<f64> {
        let Condition::Measure { name, stat, over, .. } = &*self.condition else { return None };
        let known = self.measured.filter(|(ended, _)| *ended == around.metrics.ended());
        known.map_or_else(|| around.metrics.recent(name, *stat, *over), |(_, value)| value)
    }

    /// Returns whether the condition is true now.
    pub fn holds(&self, around: &Surroundings) -> bool {
        match &*self.condition {
            Condition::After(at) => around.world.now() >= *at,
            Condition::Happened { count, .. } => self.count >= *count,
            Condition::Is { node, state, count } => {
                // Look up the named node and the members of the named group instead of scanning every node.
                let groups = around.world.templates().iter().enumerate().filter(|(_, group)| *group.name == **node);
                let members = groups.flat_map(|(place, _)| around.world.members(place)).copied();
                // A node that has the name of its own group is already among the members.
                let group = |id: NodeId| around.world.templates().get(around.world.node(id)?.template as usize);
                let alone = |id: &NodeId| group(*id).is_some_and(|group| *group.name != **node);
                let named = members.chain(around.world.find(node).filter(alone)).chain(around.world.in_zone(node));
                let mut there = named.filter(|id| around.world.node(*id).is_some_and(|node| is_in(node, state)));
                // Stop as soon as enough nodes match.
                there.nth((*count).unwrap_or(1).saturating_sub(1) as usize).is_some()
            }
            Condition::Measure { above, below, .. } => {
                let Some(value) = self.value(around) else { return false };
                let bound = |bound: &Option<Value>| bound.as_ref().and_then(|bound| number(bound).ok());
                bound(above).is_none_or(|above| value > above) && bound(below).is_none_or(|below| value < below)
            }
            Condition::Violated(check) => around.violated(check),
            Condition::All(_) => self.parts.iter().all(|part| part.holds(around)),
            Condition::Any(_) => self.parts.iter().any(|part| part.holds(around)),
            Condition::Not(_) => !self.parts.iter().any(|part| part.holds(around)),
            Condition::Then(_) => self.reached >= self.parts.len(),
        }
    }
}

/// The states that apply to every component. Any other name is a role.
pub const STATES: [&str; 9] =
    ["up", "crashed", "paused", "starting", "slow", "disk-full", "unsynced", "lying", "skewed"];

pub(super) fn is_in(node: &crate::model::Node, state: &str) -> bool {
    match state {
        "up" => node.status == Status::Up,
        "crashed" => node.status == Status::Crashed,
        "paused" => node.status == Status::Paused,
        "starting" => node.status == Status::Starting,
        "slow" => node.slow > 1000,
        "disk-full" => node.disk.full,
        "unsynced" => node.disk.forgets,
        "lying" => node.lies.is_some(),
        "skewed" => node.clock != crate::sim::Clock::default(),
        role => crate::model::names::is_role(&crate::i18n::in_english(|| node.look().role), role),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lesson_events_do_not_collide_with_frequent_record_kinds() {
        let always = ["sent", "arrived", "served", "timer", "written", "measured", "accepted", "stored", "shown"];
        let always = always.map(KindSet::of_word).into_iter().fold(KindSet::default(), KindSet::and);
        for word in ["crashed", "booted", "removed", "cut", "healed", "lost", "elected", "suspected", "dialled"] {
            assert!(!always.meets(KindSet::of_word(word)), "{word} collides with a frequent record kind");
        }
    }

    #[test]
    fn sequence_watches_only_its_next_part() {
        let happened = |what: &str| Condition::Happened { what: what.to_owned(), at: None, count: 1 };
        let watch = Watch::new(&Condition::Then(vec![happened("crashed"), happened("elected")]));
        assert_eq!((watch.kind_set(), watch.timed), (KindSet::of_word("crashed"), false));
        let late = Condition::All(vec![happened("lost"), Condition::Violated("chat".to_owned())]);
        assert!(Watch::new(&late).timed && Watch::new(&Condition::Not(Box::new(happened("lost")))).timed);
    }
}
