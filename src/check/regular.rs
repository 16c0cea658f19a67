//! Checks regularity: a read returns the last write that completed before the read began, or a concurrent write
//! (Lamport, "On Interprocess Communication", 1986). For multiple writers it uses the weaker form in Shao, Pierce and
//! Welch, DISC 2003: a read never returns a value that was overwritten before the read began.
//!
//! Regularity is weaker than linearizability: two reads during one write may return the new value and then the old one.
//! It needs no search, so a violation is reported at the offending read. Writes are identified by their unique values.

use std::rc::Rc;

use crate::model::writes::{Answered, Of, Writes, Wrote};
use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Step, Violation, What, World};
use crate::sim::{RecordId, Scale};

const NAME: &str = "regular";
const PROMISE: &str = "A read returns the last write that completed before it began, or a concurrent write, so no acknowledged write is lost.";

#[derive(Clone, Debug, Default)]
pub struct Regular {
    writes: Writes,
    limit: Limit,
}

impl Regular {
    /// Returns a description of the violation and the records that show it, or `None` if the read is valid.
    fn judge(of: &Of, began: RecordId, read: Option<u64>) -> Option<(String, Vec<RecordId>)> {
        let Some(value) = read else {
            let over = |write: &Wrote| write.over.filter(|(over, _)| *over < began);
            let (value, called, over) =
                of.writes.iter().find_map(|(value, write)| Some((value, write.called, over(write)?.0)))?;
            return Some((tr!("returned no value, but {value} was acknowledged before it began"), vec![called, over]));
        };
        match of.writes.get(&value) {
            None if of.forgotten.is_some() => {
                Some((tr!("returned {value}, which was overwritten long before"), Vec::new()))
            }
            None => Some((tr!("returned {value}, which was never written to that key"), Vec::new())),
            Some(write) if write.failed => Some((tr!("returned {value}, whose write failed"), vec![write.called])),
            Some(write) => {
                let (newer, other) = of.successors(*write, began).next()?;
                let told =
                    tr!("returned {value}, but {newer} was written after it and acknowledged before the read began");
                let shown = [write, &other].map(|write| [Some(write.called), write.over.map(|(over, _)| over)]);
                Some((told, shown.into_iter().flatten().flatten().collect()))
            }
        }
    }
}

impl Check for Regular {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["ok"]
    }
    fn is_evidence(&self, record: &Record, _: &World) -> bool {
        matches!(record.what, What::Fact(Fact::Operation { step: Step::Ok, op: "read", .. }))
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        self.limit.reached(self.writes.overflown, record.at);
        let Some(Answered { key, of, began: (began, _), value }) = self.writes.see(record) else { return };
        let Some((told, mut evidence)) = Regular::judge(of, began, value) else { return };
        of.silent = true;
        evidence.extend([began, record.id]);
        evidence.sort_unstable();
        let told = tr!("regularity: a read of key {key} by {} {told}", world.name(record.node));
        let (at, node, record) = (record.at, record.node, record.id);
        found.push(Violation { check: Rc::from(NAME), at, record, node, told: Rc::from(told), evidence });
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        self.writes.weigh(scale);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no acknowledged write is lost", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Regular::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{NodeId, Time};

    /// Builds a key's state from writes, each given as its value and the record IDs of its call and completion.
    fn of(writes: &[(u64, u64, Option<u64>)]) -> Of {
        let wrote = |called: u64, over: Option<u64>| Wrote {
            called: RecordId(called),
            over: over.map(|over| (RecordId(over), Time(over))),
            failed: false,
        };
        Of { writes: writes.iter().map(|(value, a, b)| (*value, wrote(*a, *b))).collect(), ..Of::default() }
    }

    fn wrong(of: &Of, began: u64, read: Option<u64>) -> bool {
        Regular::judge(of, RecordId(began), read).is_some()
    }

    #[test]
    fn reading_an_overwritten_value_is_a_violation() {
        let of = of(&[(1, 10, Some(20)), (2, 30, Some(40)), (3, 50, None)]);
        assert!(wrong(&of, 45, Some(1)) && wrong(&of, 45, None) && wrong(&of, 45, Some(9)));
        // The last completed write, a write that is concurrent with the read, and one with an unknown outcome.
        assert!(!wrong(&of, 45, Some(2)) && !wrong(&of, 35, Some(1)) && !wrong(&of, 60, Some(3)));
        // Concurrent writes may be ordered either way.
        let of = self::of(&[(1, 10, Some(40)), (2, 30, Some(35))]);
        assert!(!wrong(&of, 45, Some(1)) && !wrong(&of, 45, Some(2)) && !wrong(&of, 5, None));
    }

    #[test]
    fn reading_a_pruned_value_is_a_violation() {
        let writes: Vec<(u64, u64, Option<u64>)> = (1..500).map(|n| (n, n * 10, Some(n * 10 + 5))).collect();
        let mut of = of(&writes);
        of.reads.insert((NodeId(1), 1), (RecordId(20), Time(20)));
        of.prune(RecordId(6_000));
        assert_eq!(of.writes.len(), 499, "a read that began early may return the first");
        of.reads.clear();
        of.prune(RecordId(6_000));
        assert_eq!((of.writes.len(), of.silent), (1, false));
        assert!(wrong(&of, 6_001, Some(3)) && !wrong(&of, 6_001, Some(499)));
    }
}
