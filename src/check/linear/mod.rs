//! A linearizability checker. A history is linearizable if each operation can take effect atomically between its call
//! and its return, in an order that the object's sequential specification allows (Herlihy and Wing 1990).
//!
//! A [`History`] records events in Jepsen's format and is partitioned by key. Each partition is decided directly if the
//! observed values determine the order (`direct`), and otherwise by a memoized search (`search`). A violation is shrunk
//! to a small counterexample that can be drawn. `docs/import.md` describes the format, the models and the verdicts.
//!
//! The checker reads no clock. Instead, a callback decides after every [`SLICE`] steps whether to continue.

mod blocks;
mod counter;
mod draw;
mod fifo;
mod history;
mod memo;
mod model;
mod quick;
mod search;
mod shrink;
mod state;
mod value;
mod whole;
mod witness;

use std::rc::Rc;

pub use draw::MAX_DRAWN;
pub use history::{Event, History, Kind};
pub use model::Model;
pub use search::{MAX_CONFIGURATIONS, SLICE};
pub use value::{Value, Values};

use history::{NEVER, Partition};
use search::Budget;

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
    pub operations: Vec<Shown>,
    /// The index of the operation that cannot be linearized.
    pub stuck: usize,
    /// The states that this operation could have found, as JSON. Empty if they are unknown.
    pub states: Vec<String>,
    /// A description of the violation, in a sentence or two.
    pub told: String,
}

/// An operation, formatted for display.
#[derive(Clone, Debug, PartialEq)]
pub struct Shown {
    pub process: Rc<str>,
    /// The action and its result: `read 3`, `cas 1 → 2`.
    pub what: String,
    /// The line of its call, from 1.
    pub called: u32,
    /// The line of its return, or `None` if it may have taken effect at any time after its call, or never.
    pub returned: Option<u32>,
}

/// The number of steps that each partition gets before any partition gets more.
const FAIR_STEPS: u64 = 1 << 20;

impl History {
    /// Decides whether the history is linearizable from the state `initial`, which defaults to `null` or empty.
    ///
    /// `go_on` is called after every [`SLICE`] steps with the number of steps so far. A step takes tens to hundreds of
    /// nanoseconds. If `go_on` depends only on its argument, the verdict is deterministic.
    ///
    /// # Errors
    /// Returns a message if a call that never returned lacks its value, or if `initial` does not fit the model.
    pub fn check(mut self, initial: Option<Value>, go_on: &mut dyn FnMut(u64) -> bool) -> Result<Verdict, String> {
        let parts = self.parts(initial)?;
        let mut budget = Budget { steps: 0, go_on, over: false };
        // Try the direct algorithms, then a bounded search of each partition, then an unbounded one.
        let mut open = Vec::new();
        for part in parts {
            budget.spend(part.operations.len() as u64 / 4);
            match quick::decide(&mut self.store, &part) {
                Some(true) => {}
                Some(false) => return Ok(self.violated(part, &mut budget)),
                None => open.push(part),
            }
        }
        for limit in [FAIR_STEPS, u64::MAX] {
            let mut still = Vec::new();
            for part in open {
                match search::decide(&mut self.store, &part, &mut budget, limit) {
                    Some(true) => {}
                    Some(false) => return Ok(self.violated(part, &mut budget)),
                    None => still.push(part),
                }
            }
            open = still;
        }
        let key = |part: Partition| part.key.map(|key| self.store.values.text(key));
        let unknown: Vec<_> = open.into_iter().map(key).collect();
        Ok(if unknown.is_empty() { Verdict::Holds } else { Verdict::Unknown(unknown) })
    }

    fn violated(&mut self, part: Partition, budget: &mut Budget) -> Verdict {
        let (part, stuck, states) = shrink::shrink(&mut self.store, part, budget);
        let line = |instant: u32| self.lines[instant as usize];
        let operations: Vec<Shown> = part
            .operations
            .iter()
            .map(|one| Shown {
                process: self.processes[one.process as usize].clone(),
                what: self.words(part.model, one.action),
                called: line(one.invoked),
                returned: (one.returned != NEVER).then(|| line(one.returned)),
            })
            .collect();
        let known = !part.model.holds_a_value() || part.initial != Value::ANYTHING.0;
        let states = states.iter().filter(|state| known || **state != Value::ANYTHING.0);
        let mut violation = Violation {
            key: part.key.map(|key| self.store.values.text(key)),
            initial: known.then(|| self.store.state_text(part.model, part.initial)),
            operations,
            stuck,
            states: states.map(|state| self.store.state_text(part.model, *state)).collect(),
            told: String::new(),
        };
        violation.told = violation.sentence();
        Verdict::Violated(Box::new(violation))
    }
}
