//! Breakpoints, which stop a run when a condition becomes true. They never change the run itself.

use crate::model::Record;
use crate::scenario::{Condition, ConditionWatcher, POLL_INTERVAL, Run};
use crate::sim::Time;
use crate::trace::{Stat, WINDOW, kind_name};

/// The maximum number of breakpoints. Further ones are rejected.
pub const MAX_BREAKPOINTS: usize = 32;

/// The condition of a breakpoint.
#[derive(Clone, Debug, PartialEq)]
pub enum BreakCondition {
    /// A point in time.
    At(Time),
    /// An event of a kind, at a component or a group, or anywhere.
    Event {
        /// The event name used in conditions: `crashed`, `lost`, `suspected`.
        what: String,
        /// A component or a group.
        place: Option<String>,
    },
    /// A number of nodes are in a state or role, such as two leaders.
    State {
        /// A component or a group.
        node: String,
        state: String,
        count: u32,
    },
    /// A metric crosses a threshold, measured over one 500 ms window.
    Measure {
        name: String,
        stat: Stat,
        /// Whether to stop above the threshold or below it.
        above: bool,
        /// The threshold, in microseconds for durations.
        value: f64,
    },
    /// The named property is violated, or any property if `None`.
    Broken(Option<String>),
}

/// A breakpoint and its evaluation state.
struct BreakpointState {
    condition: BreakCondition,
    /// Set for [`BreakCondition::State`].
    watcher: Option<ConditionWatcher>,
    /// Whether the condition held at the last evaluation. Breakpoints are edge-triggered.
    was_true: bool,
    /// The number of violations at the last evaluation.
    violation_count: u64,
}

/// The breakpoints of a timeline.
#[derive(Default)]
pub(super) struct BreakpointSet {
    states: Vec<BreakpointState>,
    /// Whether breakpoints are enabled. Seeking disables them.
    enabled: bool,
    new_records: Vec<Record>,
    /// The index of the last [`POLL_INTERVAL`] in which conditions were polled.
    last_poll: u64,
    /// The index of the breakpoint that stopped the run.
    hit: Option<usize>,
}

impl BreakpointSet {
    /// Replaces the breakpoints, and leaves them disabled.
    pub fn set(&mut self, breakpoints: &[BreakCondition], run: &Run) {
        self.states = breakpoints.iter().map(|condition| BreakpointState::new(condition, run)).collect();
        (self.hit, self.enabled) = (None, false);
    }

    /// Enables or disables breakpoints. A condition that already holds must become true again to trigger.
    pub fn set_enabled(&mut self, enabled: bool, run: &Run) {
        if self.states.is_empty() {
            return;
        }
        self.apply_enabled(enabled, run);
    }

    fn apply_enabled(&mut self, enabled: bool, run: &Run) {
        if enabled && !self.enabled {
            self.states.iter_mut().for_each(|state| state.reset(run));
            self.last_poll = run.world.now().0 / POLL_INTERVAL.0;
        }
        self.enabled = enabled;
        self.new_records.clear();
        self.hit = None;
    }

    /// Returns whether records need to be passed to [`BreakpointSet::observe`].
    #[inline]
    pub fn is_enabled(&self) -> bool {
        self.enabled
    }

    #[inline]
    pub fn observe(&mut self, record: &Record) {
        if self.enabled {
            self.push_record(record);
        }
    }

    fn push_record(&mut self, record: &Record) {
        self.new_records.push(record.clone());
    }

    /// Returns whether the run should stop. Called after an event and all its records.
    #[inline]
    pub fn should_stop(&mut self, run: &Run) -> bool {
        self.enabled && self.evaluate(run)
    }

    fn evaluate(&mut self, run: &Run) -> bool {
        let poll_index = run.world.now().0 / POLL_INTERVAL.0;
        let poll = poll_index != self.last_poll;
        self.last_poll = poll_index;
        let records = &self.new_records;
        let triggered = self.states.iter_mut().map(|state| state.becomes_true(records, poll, run));
        // Update every breakpoint, even after one has triggered.
        let triggered: Vec<bool> = triggered.collect();
        self.hit = triggered.iter().position(|triggered| *triggered).or(self.hit);
        self.new_records.clear();
        triggered.contains(&true)
    }

    pub fn hit(&self) -> Option<&BreakCondition> {
        Some(&self.states.get(self.hit?)?.condition)
    }
}

impl BreakpointState {
    fn new(condition: &BreakCondition, run: &Run) -> BreakpointState {
        let watcher = match condition {
            BreakCondition::State { node, state: role, count } => Some(ConditionWatcher::new(&Condition::Is {
                node: node.clone(),
                state: role.clone(),
                count: Some(*count),
            })),
            _ => None,
        };
        let mut state = BreakpointState { condition: condition.clone(), watcher, was_true: false, violation_count: 0 };
        state.reset(run);
        state
    }

    fn reset(&mut self, run: &Run) {
        self.violation_count = run.violation_count();
        self.was_true = self.poll(run);
    }

    fn becomes_true(&mut self, records: &[Record], poll: bool, run: &Run) -> bool {
        if let BreakCondition::Event { what: event, place: target } = &self.condition {
            let is_at =
                |record: &Record| target.as_ref().is_none_or(|target| run.world.matches_target(record.node, target));
            return records.iter().any(|record| kind_name(&record.what) == event && is_at(record));
        }
        let is_unchanged = match &self.condition {
            // States change with events that produce records; metrics change with time.
            BreakCondition::State { .. } => !poll && records.is_empty(),
            BreakCondition::Measure { .. } => !poll,
            // Every new violation triggers.
            BreakCondition::Broken(_) => return self.poll(run),
            _ => false,
        };
        if is_unchanged {
            return false;
        }
        let was_true = std::mem::replace(&mut self.was_true, false);
        self.was_true = self.poll(run);
        self.was_true && !was_true
    }

    fn poll(&mut self, run: &Run) -> bool {
        match &self.condition {
            BreakCondition::At(at) => run.world.now() >= *at,
            BreakCondition::Event { .. } => false,
            BreakCondition::State { .. } => {
                self.watcher.as_ref().is_some_and(|watcher| watcher.holds(&run.eval_context()))
            }
            BreakCondition::Measure { name, stat, above, value } => {
                let windows = run.metrics.finished_windows();
                let from = Time(windows.saturating_sub(1) * WINDOW.0);
                let Some((_, point)) = run.metrics.windows(name, from).last() else { return false };
                point
                    .stat(*stat, WINDOW)
                    .is_some_and(|current| if *above { current > *value } else { current < *value })
            }
            BreakCondition::Broken(None) => {
                std::mem::replace(&mut self.violation_count, run.violation_count()) < run.violation_count()
            }
            BreakCondition::Broken(Some(check)) => {
                let count = run.violations().iter().filter(|violation| *violation.check == **check).count() as u64;
                std::mem::replace(&mut self.violation_count, count) < count
            }
        }
    }
}
