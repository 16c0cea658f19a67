//! A linearizability checker. A history is linearizable if each operation can take effect atomically between its call
//! and its return, in an order that the object's sequential specification allows (Herlihy and Wing 1990).
//!
//! A [`History`] records events in Jepsen's format and is partitioned by key. Each partition is decided directly if the
//! observed values determine the order (`direct`), and otherwise by a memoized search (`search`). A violation is shrunk
//! to a small counterexample that can be drawn. `docs/import.md` describes the format, the models and the verdicts.
//!
//! The checker reads no clock. Instead, a callback decides after every [`STEPS_PER_POLL`] steps whether to continue.

mod appends;
mod counter;
mod direct;
mod draw;
mod history;
mod memo;
mod model;
mod queue;
mod search;
mod set;
mod shrink;
mod state;
mod value;
mod witness;

use std::rc::Rc;

pub use draw::MAX_DRAWN;
pub use history::{EventType, History, HistoryEvent};
pub use model::Model;
pub use search::{MAX_CONFIGURATIONS, STEPS_PER_POLL};
pub use value::{Value, Values};

use history::{NEVER, Partition};
use search::Budget;

#[doc(hidden)]
pub use crate::compat::check_linear::*;

/// The result of a check.
#[derive(Clone, Debug, PartialEq)]
pub enum Verdict {
    /// The history is linearizable.
    Holds,
    /// The history is not linearizable.
    Violated(Box<Violation>),
    /// The budget ran out for the partitions with these keys, as JSON (`None` if the history has no keys).
    Unknown(Vec<Option<String>>),
}

/// The smallest non-linearizable subhistory that was found.
#[derive(Clone, Debug, PartialEq)]
pub struct Violation {
    /// The key, as JSON.
    pub key: Option<String>,
    /// The initial state, as JSON, or `None` if the violation occurs from every state.
    pub initial: Option<String>,
    /// The operations, sorted by call time.
    pub operations: Vec<DisplayedOp>,
    /// The index of the operation that cannot be linearized.
    pub stuck: usize,
    /// The states that this operation could have found, as JSON. Empty if they are unknown.
    pub states: Vec<String>,
    /// A description of the violation, in a sentence or two.
    pub told: String,
}

/// An operation, formatted for display.
#[derive(Clone, Debug, PartialEq)]
pub struct DisplayedOp {
    pub process: Rc<str>,
    /// The action and its result: `read 3`, `cas 1 → 2`.
    pub what: String,
    /// The line of its call, from 1.
    pub called: u32,
    /// The line of its return, or `None` if it may have taken effect at any time after its call, or never.
    pub returned: Option<u32>,
}

/// The number of steps that each partition gets before any partition gets more.
const FIRST_PASS_STEPS: u64 = 1 << 20;

impl History {
    /// Decides whether the history is linearizable from the state `initial`, which defaults to `null` or empty.
    ///
    /// `should_continue` is called after every [`STEPS_PER_POLL`] steps with the number of steps so far. A step takes
    /// tens to hundreds of nanoseconds. If `should_continue` depends only on its argument, the verdict is
    /// deterministic.
    ///
    /// # Errors
    /// Returns a message if a call that never returned lacks its value, or if `initial` does not fit the model.
    pub fn check(
        mut self,
        initial: Option<Value>,
        should_continue: &mut dyn FnMut(u64) -> bool,
    ) -> Result<Verdict, String> {
        let partitions = self.split_by_key(initial)?;
        let mut budget = Budget { steps: 0, should_continue, exhausted: false };
        // Try the direct algorithms, then a bounded search of each partition, then an unbounded one.
        let mut undecided = Vec::new();
        for partition in partitions {
            budget.spend(partition.operations.len() as u64 / 4);
            match direct::decide(&mut self.store, &partition) {
                Some(true) => {}
                Some(false) => return Ok(self.report_violation(partition, &mut budget)),
                None => undecided.push(partition),
            }
        }
        for limit in [FIRST_PASS_STEPS, u64::MAX] {
            let mut still_undecided = Vec::new();
            for partition in undecided {
                match search::decide(&mut self.store, &partition, &mut budget, limit) {
                    Some(true) => {}
                    Some(false) => return Ok(self.report_violation(partition, &mut budget)),
                    None => still_undecided.push(partition),
                }
            }
            undecided = still_undecided;
        }
        let key = |partition: Partition| partition.key.map(|key| self.store.values.text(key));
        let unknown: Vec<_> = undecided.into_iter().map(key).collect();
        Ok(if unknown.is_empty() { Verdict::Holds } else { Verdict::Unknown(unknown) })
    }

    fn report_violation(&mut self, partition: Partition, budget: &mut Budget) -> Verdict {
        let (partition, stuck, states) = shrink::shrink(&mut self.store, partition, budget);
        let line = |time: u32| self.lines[time as usize];
        let operations: Vec<DisplayedOp> = partition
            .operations
            .iter()
            .map(|op| DisplayedOp {
                process: self.processes[op.process as usize].clone(),
                what: self.action_label(partition.model, op.action),
                called: line(op.invoked),
                returned: (op.returned != NEVER).then(|| line(op.returned)),
            })
            .collect();
        let initial_is_known = !partition.model.is_register_like() || partition.initial != Value::UNKNOWN.0;
        let states = states.iter().filter(|state| initial_is_known || **state != Value::UNKNOWN.0);
        let mut violation = Violation {
            key: partition.key.map(|key| self.store.values.text(key)),
            initial: initial_is_known.then(|| self.store.state_text(partition.model, partition.initial)),
            operations,
            stuck,
            states: states.map(|state| self.store.state_text(partition.model, *state)).collect(),
            told: String::new(),
        };
        violation.told = violation.sentence();
        Verdict::Violated(Box::new(violation))
    }
}
