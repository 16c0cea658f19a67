//! Shrinks the faults of a failing run. It proposes smaller sets of faults, and its caller runs them.

use crate::model::Violation;
use crate::scenario::SimAction;
use crate::sim::{Micros, Time};

use super::TimedAction;

/// Fault times are multiples of this many microseconds, to keep the resulting link readable.
pub(super) const TIME_GRID_MICROS: u64 = 100_000;
/// The runs that may be spent on shortening faults.
const MAX_SHORTENING_RUNS: u32 = 12;
/// A fault of up to this length is not shortened, so that it stays easy to see.
const SHORT_FAULT: Micros = Micros::secs(1);

/// The actions that start a fault, followed by those that repair it.
pub(super) type Fault = Vec<TimedAction>;

/// A violation, and the smallest set of faults known to cause it.
pub(super) struct Shrinker {
    pub violation: Violation,
    pub faults: Vec<Fault>,
    /// The index of the fault that the current candidate omits. Past the end, the candidate shortens a fault instead.
    omitted: usize,
    /// The number of faults that it omits, from that index on.
    width: usize,
    /// The half that it then keeps. Fault `i` has the halves `2i` and `2i + 1`.
    kept_half: usize,
    shortening_runs_left: u32,
    /// Whether this pass changed the faults. If so, others may have become unnecessary, and another pass follows.
    has_changed: bool,
}

impl Shrinker {
    /// With `shortens`, the necessary faults are also halved in length while the violation remains.
    pub fn new(violation: Violation, faults: Vec<Fault>, shortens: bool) -> Shrinker {
        let faults = started_by(violation.at, faults);
        let shortening_runs_left = if shortens { MAX_SHORTENING_RUNS } else { 0 };
        Shrinker { violation, faults, omitted: 0, width: 1, kept_half: 0, shortening_runs_left, has_changed: false }
    }

    /// Omits several faults at a time first, which is faster if there are many.
    pub fn by_halves(self) -> Shrinker {
        Shrinker { width: (self.faults.len() / 2).max(1), ..self }
    }

    /// Returns whether every fault has been shown to be necessary.
    pub fn is_minimal(&self) -> bool {
        self.omitted >= self.faults.len() && (self.width == 1 || self.faults.is_empty())
    }

    /// Records that the last candidate still causes the violation.
    pub fn accept(&mut self, violation: Violation, candidate: Vec<Fault>) {
        // Shortening the only fault cannot make it unnecessary.
        self.has_changed = !self.is_minimal() || candidate.len() > 1;
        self.kept_half = if self.is_minimal() { self.kept_half / 2 * 2 } else { 0 };
        self.faults = started_by(violation.at, candidate);
        self.violation = violation;
    }

    /// Records that the last candidate does not cause the violation.
    pub fn reject(&mut self) {
        if self.is_minimal() {
            self.kept_half += 1;
        } else {
            self.omitted += self.width;
        }
    }

    /// Returns the faults to try next, or `None` if shrinking is over.
    pub fn next_candidate(&mut self) -> Option<Vec<Fault>> {
        loop {
            let candidate = self.propose()?;
            // A burst of load returns to the run's own rate, which only another fault restores. Without that one, correct
            // code could miss a goal too.
            if last_setting(&candidate).is_none_or(|last| Some(last) == last_setting(&self.faults)) {
                return Some(candidate);
            }
            self.reject();
        }
    }

    fn propose(&mut self) -> Option<Vec<Fault>> {
        if self.omitted >= self.faults.len() && self.width > 1 {
            self.width = (self.width / 2).min(self.faults.len()).max(1);
            self.omitted = 0;
            self.has_changed = false;
        }
        if self.is_minimal() && std::mem::take(&mut self.has_changed) {
            self.omitted = 0;
        }
        let mut candidate = self.faults.clone();
        if !self.is_minimal() {
            candidate.drain(self.omitted..candidate.len().min(self.omitted + self.width));
            return Some(candidate);
        }
        self.shortening_runs_left = self.shortening_runs_left.checked_sub(1)?;
        loop {
            let fault = candidate.get_mut(self.kept_half / 2)?;
            let (start, end) = (fault.first()?.at, fault.last()?.at);
            let length = end.min(self.violation.at).since(start);
            if length > SHORT_FAULT {
                let middle = start + Micros(length.0 / 2 / TIME_GRID_MICROS * TIME_GRID_MICROS);
                let moved = if self.kept_half.is_multiple_of(2) { end } else { start };
                fault.iter_mut().filter(|timed| timed.at == moved).for_each(|timed| timed.at = middle);
                return Some(candidate);
            }
            self.kept_half += 1;
        }
    }
}

fn started_by(time: Time, mut faults: Vec<Fault>) -> Vec<Fault> {
    faults.retain(|fault| fault.first().is_some_and(|first| first.at <= time));
    faults
}

fn last_setting(faults: &[Fault]) -> Option<&SimAction> {
    let settings = faults.iter().flatten().filter(|timed| matches!(timed.act, SimAction::Set { .. }));
    settings.max_by_key(|timed| timed.at).map(|timed| &timed.act)
}

#[cfg(test)]
mod tests {
    use crate::model::ViolationKind;
    use crate::sim::{NodeId, RecordId, Value};

    use super::*;

    #[test]
    fn no_candidate_leaves_the_load_changed() {
        let set = |(seconds, rate): (u64, f64)| TimedAction {
            at: Time::ZERO + Micros::secs(seconds),
            act: SimAction::Set { node: "clients".into(), field: "rate".into(), value: Value::Number(rate) },
        };
        let (quiet, burst) = ([(1, 1.0), (9, 12.0)].map(set).to_vec(), [(7, 40.0), (8, 1.0)].map(set).to_vec());
        let violation = Violation {
            check: "goal".into(),
            kind: ViolationKind::new("missed"),
            at: Time::ZERO + Micros::secs(10),
            record: RecordId(0),
            node: NodeId(0),
            told: "".into(),
            evidence: Vec::new(),
        };
        let (mut shrinker, mut candidates) = (Shrinker::new(violation, vec![quiet.clone(), burst], true), Vec::new());
        while let Some(candidate) = shrinker.next_candidate() {
            assert_eq!(last_setting(&candidate), Some(&quiet[1].act));
            candidates.push(candidate);
            shrinker.reject();
        }
        assert!(candidates.contains(&vec![quiet]));
    }
}
