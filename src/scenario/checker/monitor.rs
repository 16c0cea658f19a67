//! Checks invariants (`always`) and liveness properties (`eventually`). A property is evaluated after each event that
//! affects it, once per [`POLL_INTERVAL`](crate::scenario::POLL_INTERVAL), at its deadlines, and whenever the passage
//! of time alone may have changed it, so a run without further events is still checked.

use std::rc::Rc;

use crate::model::{Inconclusive, Record, RecordKind, Violation, ViolationKind, World};
use crate::scenario::condition::is_in_state;
use crate::scenario::{Condition, ConditionWatcher, EvalContext, Property};
use crate::sim::{CompactSort, Micros, NodeId, RecordId, Time, format_time};
use crate::trace::WINDOW;

use super::explanation::{explain_goal, explain_invariant, format_duration};

const INVARIANT_FALSE: ViolationKind = ViolationKind::new("invariant-false");
const DEADLINE_MISSED: ViolationKind = ViolationKind::new("deadline-missed");

/// The maximum number of pending deadlines of one property. Further triggers are not tracked, which can make the check
/// inconclusive.
pub const MAX_PENDING_DEADLINES: usize = 64;
/// The number of records that a violation cites for each part of a condition.
const MAX_EVIDENCE_RECORDS: usize = 4;
/// The maximum number of nodes for which the record of entering a state is kept.
const MAX_TRACKED_NODES: usize = 64;

/// The checker of an `always` or `eventually` property.
#[derive(Clone)]
pub struct PropertyMonitor {
    /// Why the check is inconclusive, if it is. See [`MAX_PENDING_DEADLINES`].
    pub inconclusive: Option<Inconclusive>,
    spec: Rc<PropertySpec>,
    state: State,
    /// The next time at which the condition can change without an event.
    next_check_at: Option<Time>,
}

/// The immutable definition of the property.
struct PropertySpec {
    name: Rc<str>,
    description: String,
    holds: Condition,
    from: Time,
    until: Option<Time>,
    within: Micros,
    after: Option<Condition>,
}

#[derive(Clone)]
enum State {
    Always {
        condition: TracedCondition,
        violated: bool,
        /// Whether the invariant has been evaluated at the start of its interval.
        started: bool,
    },
    Eventually {
        deadlines: Vec<Deadline>,
        trigger: Option<TriggerState>,
    },
}

/// The `after` condition of a liveness property. Each time it becomes true, a deadline starts.
#[derive(Clone)]
struct TriggerState {
    condition: TracedCondition,
    /// Whether the condition was true when it was last evaluated.
    was_true: bool,
    has_fired: bool,
}

/// A watched condition, with the records that serve as evidence for its value.
#[derive(Clone)]
struct TracedCondition {
    watcher: ConditionWatcher,
    states: Vec<StateMembers>,
    /// The metrics that the condition reads.
    metrics: Rc<[Rc<str>]>,
    /// The latest counted events and metric samples, with their nodes.
    recent_records: Vec<(RecordId, NodeId)>,
}

/// The nodes that satisfy an `is` condition, each with the record at which it entered the state.
#[derive(Clone)]
struct StateMembers {
    node: Rc<str>,
    state: Rc<str>,
    entered: Vec<(NodeId, RecordId)>,
}

/// A pending deadline of a liveness property.
#[derive(Clone)]
struct Deadline {
    started_at: Time,
    /// The record that started the deadline. `node` is `None` if the passage of time started it.
    record: RecordId,
    node: Option<NodeId>,
    expires_at: Time,
    condition: TracedCondition,
}

impl PropertyMonitor {
    /// Creates the checker. Returns `None` unless the property is `always` or `eventually`.
    pub fn new(property: &Property) -> Option<PropertyMonitor> {
        let (name, text, holds, from, until, within, after) = match property {
            Property::Always { name, promise: text, holds, from, until } => {
                (name, text, holds, from.unwrap_or(Time::ZERO), *until, Micros::ZERO, None)
            }
            Property::Eventually { name, promise: text, holds, within, after } => {
                (name, text, holds, Time::ZERO, None, *within, after.clone())
            }
            _ => return None,
        };
        let is_invariant = matches!(property, Property::Always { .. });
        let description = if text.is_empty() {
            default_description(name, is_invariant, within, after.is_some())
        } else {
            text.clone()
        };
        let (name, holds) = (Rc::from(&**name), holds.clone());
        let spec = PropertySpec { name, description, holds, from, until, within, after };
        let state = if is_invariant {
            State::Always { condition: TracedCondition::new(&spec.holds), violated: false, started: from == Time::ZERO }
        } else {
            let trigger = spec.after.as_ref().map(|after| TriggerState {
                condition: TracedCondition::new(after),
                was_true: false,
                has_fired: false,
            });
            let deadlines = if trigger.is_some() {
                Vec::new()
            } else {
                let (expires_at, traced) = (Time(within.0), TracedCondition::new(&spec.holds));
                vec![Deadline {
                    started_at: Time::ZERO,
                    record: RecordId(0),
                    node: None,
                    expires_at,
                    condition: traced,
                }]
            };
            State::Eventually { deadlines, trigger }
        };
        Some(PropertyMonitor {
            inconclusive: None,
            next_check_at: spec.next_check_time(from),
            spec: Rc::new(spec),
            state,
        })
    }
    pub fn name(&self) -> &str {
        &self.spec.name
    }
    /// Returns the property as a sentence.
    pub fn description(&self) -> &str {
        &self.spec.description
    }

    /// Returns whether a liveness property has a deadline open.
    pub fn is_waiting(&self) -> bool {
        matches!(&self.state, State::Eventually { deadlines, .. } if !deadlines.is_empty())
    }

    /// Returns whether the trigger has fired, or `None` if the property has no trigger.
    pub fn was_triggered(&self) -> Option<bool> {
        let State::Eventually { trigger, .. } = &self.state else { return None };
        trigger.as_ref().map(|trigger| trigger.has_fired)
    }

    /// Estimates the size of a clone, in bytes.
    pub fn size_estimate(&self) -> usize {
        let deadline_count = if let State::Eventually { deadlines, .. } = &self.state { deadlines.len() } else { 1 };
        (2 + deadline_count) * 2_000
    }

    /// Returns the next time at which the property must be evaluated even if no event occurs.
    pub fn next_due(&self) -> Option<Time> {
        match &self.state {
            State::Always { started: false, .. } => Some(self.spec.from),
            State::Always { .. } => self.next_check_at,
            State::Eventually { deadlines, trigger: None } if deadlines.is_empty() => None,
            State::Eventually { deadlines, .. } => {
                deadlines.iter().map(|deadline| deadline.expires_at).chain(self.next_check_at).min()
            }
        }
    }

    /// Processes the records of one event. `poll` is true when conditions are due to be polled.
    pub fn observe(&mut self, records: &[Record], poll: bool, cx: &EvalContext, violations: &mut Vec<Violation>) {
        let spec = self.spec.clone();
        match &mut self.state {
            State::Always { condition: traced, violated, started } => {
                let mut cause = None;
                for record in records {
                    if traced.observe(record, cx) {
                        cause = Some(record);
                    }
                }
                if poll {
                    traced.watcher.poll(cx);
                }
                let now = cx.world.now();
                let in_interval = now >= spec.from && spec.until.is_none_or(|until| now <= until);
                if in_interval && (cause.is_some() || poll || !*started) {
                    *started = true;
                    spec.check_invariant(traced, violated, cause, cx, violations);
                }
            }
            State::Eventually { deadlines, trigger } => {
                for record in records {
                    deadlines.retain_mut(|deadline| {
                        !(deadline.condition.observe(record, cx) && deadline.condition.watcher.holds(cx))
                    });
                    let Some(trigger) = trigger else { continue };
                    if trigger.condition.observe(record, cx) {
                        self.inconclusive = self.inconclusive.or(spec.on_trigger(trigger, Some(record), deadlines, cx));
                    }
                }
                if poll {
                    deadlines.retain_mut(|deadline| !deadline.condition.poll_holds(cx));
                    if let Some(trigger) = trigger {
                        trigger.condition.watcher.poll(cx);
                        self.inconclusive = self.inconclusive.or(spec.on_trigger(trigger, None, deadlines, cx));
                    }
                }
            }
        }
    }

    /// Evaluates the property at its due time, after all events at that time.
    pub fn on_due(&mut self, cx: &EvalContext, violations: &mut Vec<Violation>) {
        let (spec, now) = (self.spec.clone(), cx.world.now());
        self.next_check_at = spec.next_check_time(now);
        match &mut self.state {
            State::Always { condition: traced, violated, started } => {
                *started = true;
                traced.watcher.poll(cx);
                spec.check_invariant(traced, violated, None, cx, violations);
            }
            State::Eventually { deadlines, .. } => {
                deadlines.retain_mut(|deadline| {
                    if deadline.expires_at <= now && !deadline.condition.poll_holds(cx) {
                        violations.push(spec.deadline_violation(deadline, cx));
                    }
                    deadline.expires_at > now
                });
                self.observe(&[], true, cx, violations);
            }
        }
    }
}

fn default_description(name: &str, is_invariant: bool, within: Micros, has_trigger: bool) -> String {
    match (is_invariant, has_trigger) {
        (true, _) => tr!("“{name}” holds at all times."),
        (_, true) => tr!("“{name}” becomes true within {within} of each trigger."),
        _ => tr!("“{name}” becomes true within {within}."),
    }
}

impl PropertySpec {
    /// Returns the first time after `now` that an `after` condition names or at which a relevant metrics window ends.
    fn next_check_time(&self, now: Time) -> Option<Time> {
        let mut next = None;
        for condition in self.after.iter().chain([&self.holds]) {
            condition.for_each_leaf(&mut |leaf| match *leaf {
                Condition::After(at) if at > now => next = Time::earliest(next, Some(at)),
                Condition::Measure { .. } => next = Time::earliest(next, Some(now.window_end(WINDOW))),
                _ => {}
            });
        }
        next.filter(|next| self.until.is_none_or(|until| *next <= until))
    }

    /// Evaluates an invariant. A violation is reported once, and again only after the invariant has held in between.
    fn check_invariant(
        &self,
        traced: &TracedCondition,
        violated: &mut bool,
        cause_record: Option<&Record>,
        cx: &EvalContext,
        violations: &mut Vec<Violation>,
    ) {
        let holds = !traced.watcher.is_false(cx);
        if !holds && !*violated {
            // Attribute a metric's violation to its latest sample, not to an unrelated event at the same time.
            let last_sample = traced.recent_records.last().filter(|_| !traced.metrics.is_empty()).copied();
            let cause = last_sample.or(cause_record.map(|record| (record.id, record.node)));
            let (record, node) = cause.unwrap_or((cx.world.last_record(), NodeId(0)));
            let message = explain_invariant(&traced.watcher, cx);
            violations.push(Violation {
                check: self.name.clone(),
                kind: INVARIANT_FALSE,
                at: cx.world.now(),
                record,
                node,
                told: Rc::from(message),
                evidence: traced.evidence(&[record]),
            });
        }
        *violated = !holds;
    }

    /// Starts a deadline if the trigger has just become true. Returns `Inconclusive` if there is no room for it.
    fn on_trigger(
        &self,
        trigger: &mut TriggerState,
        record: Option<&Record>,
        deadlines: &mut Vec<Deadline>,
        cx: &EvalContext,
    ) -> Option<Inconclusive> {
        let TriggerState { condition: traced, was_true, has_fired } = trigger;
        let (holds, mut inconclusive) = (traced.watcher.holds(cx), None);
        *has_fired |= holds;
        if holds && !*was_true && deadlines.len() >= MAX_PENDING_DEADLINES {
            // A pending deadline without any progress covers this one too: it needs the same events, and sooner.
            if deadlines.last().is_some_and(|last| last.condition.watcher.has_progress()) {
                inconclusive =
                    Some(Inconclusive { since: cx.world.now(), why: "too many deadlines were pending at once" });
            }
        } else if holds && !*was_true {
            let started_at = cx.world.now();
            let id = record.map_or(cx.world.last_record(), |record| record.id);
            let node = record.map(|record| record.node);
            let goal = TracedCondition::new(&self.holds);
            if !goal.watcher.holds(cx) {
                deadlines.push(Deadline {
                    started_at,
                    record: id,
                    node,
                    expires_at: started_at + self.within,
                    condition: goal,
                });
            }
        }
        *was_true = holds;
        if let Some(after) = self.after.as_ref().filter(|_| holds) {
            // Reset the trigger's counts, so that its next occurrence starts a new deadline.
            traced.watcher = ConditionWatcher::new(after);
            *was_true = traced.watcher.holds(cx);
        }
        inconclusive
    }

    /// Builds the violation for a missed deadline.
    fn deadline_violation(&self, deadline: &Deadline, cx: &EvalContext) -> Violation {
        let origin = match (deadline.record, deadline.node) {
            (RecordId(0), _) => "the start".to_owned(),
            (_, None) => tr!("the trigger at {} s", format_time(deadline.started_at)),
            (_, Some(node)) => tr!("the event on {} at {} s", cx.world.name(node), format_time(deadline.started_at)),
        };
        let status = explain_goal(&deadline.condition.watcher, cx);
        let message = tr!("{} after {origin}, {status}", format_duration(self.within.0 as f64, 3));
        let last = cx.world.last_record();
        Violation {
            check: self.name.clone(),
            kind: DEADLINE_MISSED,
            at: cx.world.now(),
            record: last,
            node: deadline.node.unwrap_or(NodeId(0)),
            told: Rc::from(message),
            evidence: deadline.condition.evidence(&[deadline.record, last]),
        }
    }
}

impl TracedCondition {
    fn new(condition: &Condition) -> TracedCondition {
        let (mut states, mut metrics) = (Vec::new(), Vec::new());
        condition.for_each_leaf(&mut |leaf| match leaf {
            Condition::Is { node, state, .. } => {
                states.push(StateMembers { node: Rc::from(&**node), state: Rc::from(&**state), entered: Vec::new() });
            }
            Condition::Measure { name, .. } => metrics.push(Rc::from(&**name)),
            _ => {}
        });
        TracedCondition {
            watcher: ConditionWatcher::new(condition),
            states,
            metrics: metrics.into(),
            recent_records: Vec::new(),
        }
    }

    /// Processes one record and returns whether the condition may have changed. A node's state changes only in its own
    /// events, each of which leaves a record at that node.
    fn observe(&mut self, record: &Record, cx: &EvalContext) -> bool {
        let is_counted = self.watcher.observe(record, cx);
        // A metric is evaluated when its window ends. Its samples are kept only as evidence.
        let sampled_metric = match record.what {
            RecordKind::Measure { name, .. } => Some(name),
            RecordKind::Lost { why: reason, .. } if !self.metrics.is_empty() => Some(reason.label()),
            _ => None,
        };
        let is_sample = sampled_metric.is_some_and(|name| self.metrics.iter().any(|metric| **metric == *name));
        if is_counted || is_sample {
            if self.recent_records.len() >= MAX_EVIDENCE_RECORDS {
                self.recent_records.remove(0);
            }
            self.recent_records.push((record.id, record.node));
        }
        let mut relevant = is_counted;
        for leaf in &mut self.states {
            if cx.world.matches_target(record.node, &leaf.node) {
                relevant = true;
                leaf.update(record, cx.world);
            }
        }
        relevant
    }

    fn poll_holds(&mut self, cx: &EvalContext) -> bool {
        self.watcher.poll(cx);
        self.watcher.holds(cx)
    }

    /// Returns the records that explain the condition's value, merged with `others`, oldest first.
    fn evidence(&self, others: &[RecordId]) -> Vec<RecordId> {
        let states = self
            .states
            .iter()
            .flat_map(|leaf| leaf.entered.iter().rev().take(MAX_EVIDENCE_RECORDS).map(|(_, record)| *record));
        let recent = self.recent_records.iter().map(|(record, _)| record);
        let mut records: Vec<RecordId> = states.chain(recent.chain(others).copied()).collect();
        records.retain(|record| *record != RecordId(0));
        records.compact_sort();
        records.dedup();
        records
    }
}

impl StateMembers {
    fn update(&mut self, record: &Record, world: &World) {
        let index = self.entered.iter().position(|(node, _)| *node == record.node);
        let is_member = world.node(record.node).is_some_and(|node| is_in_state(node, &self.state));
        match index {
            Some(index) if !is_member => drop(self.entered.remove(index)),
            None if is_member && self.entered.len() < MAX_TRACKED_NODES => self.entered.push((record.node, record.id)),
            _ => {}
        }
    }
}
