//! A global view of all clients' reads and writes per key, for detecting stale reads. No real node has this view.
//!
//! A value becomes stale when a write is acknowledged that was invoked after the value's own write completed.
//! Concurrent writes may take effect in either order, and a write with an unknown outcome makes nothing stale. Writes
//! are identified by their values, which clients never reuse.

use std::rc::Rc;

use crate::model::{Datum, Fact, Record, Step, What};
use crate::sim::{NodeId, RecordId, Scale, Table, Time};

/// The maximum number of tracked keys. Operations on further keys are not checked.
pub const KEYS: usize = 4_096;
/// The maximum number of still-readable writes per key. A key with more is no longer tracked.
pub const WRITES: usize = 512;

/// A record's ID and time.
pub type Instant = (RecordId, Time);

#[derive(Clone, Copy, Debug)]
pub struct Wrote {
    /// The record of its invocation.
    pub called: RecordId,
    /// When it was acknowledged.
    pub over: Option<Instant>,
    /// Whether it definitely failed.
    pub failed: bool,
}

/// The tracked state of one key.
#[derive(Clone, Debug, Default)]
pub struct Of {
    /// The writes, by value.
    pub writes: Table<u64, Wrote>,
    /// The start of each outstanding read, by process.
    pub reads: Table<(NodeId, u64), Instant>,
    /// When the first write completed. From then on, an empty read is stale.
    pub first: Option<Instant>,
    /// The latest time at which any pruned write became stale.
    pub forgotten: Option<Instant>,
    /// Whether the key is no longer tracked.
    pub silent: bool,
}

impl Of {
    /// Returns the writes that were invoked after `write` completed and that completed before `before`.
    pub fn successors(&self, write: Wrote, before: RecordId) -> impl Iterator<Item = (u64, Wrote)> {
        let after = move |other: &Wrote| write.over.is_some_and(|(over, _)| other.called > over);
        let over = move |other: &Wrote| other.over.is_some_and(|(over, _)| over < before);
        self.writes.iter().filter(move |(_, other)| after(other) && over(other)).map(|(value, other)| (*value, *other))
    }

    /// Returns when a write became stale, if that was before `before`.
    fn old(&self, write: Wrote, before: RecordId) -> Option<Instant> {
        self.successors(write, before).filter_map(|(_, other)| other.over).min()
    }

    /// Forgets writes that no read may return any more.
    pub fn prune(&mut self, now: RecordId) {
        let before = self.reads.values().map(|(began, _)| *began).min().unwrap_or(now);
        let old: Vec<(u64, Instant)> =
            self.writes.iter().filter_map(|(value, write)| Some((*value, self.old(*write, before)?))).collect();
        self.forgotten = old.iter().map(|(_, since)| *since).max().max(self.forgotten);
        self.writes.retain(|value, _| old.binary_search_by_key(value, |(value, _)| *value).is_err());
        self.silent |= self.writes.len() >= WRITES;
    }
}

pub struct Answered<'a> {
    pub key: u64,
    /// The key's tracked state.
    pub of: &'a mut Of,
    pub began: Instant,
    pub value: Option<u64>,
}

impl Answered<'_> {
    /// Returns when the value became stale, if it was already stale when the read began.
    pub fn old(&self) -> Option<Instant> {
        let before = self.began.0;
        let old = match self.value.map(|value| self.of.writes.get(&value)) {
            None => self.of.first,
            Some(Some(write)) => self.of.old(*write, before),
            Some(None) => self.of.forgotten,
        };
        old.filter(|(record, _)| *record < before)
    }
}

/// The tracked state of all keys.
#[derive(Clone, Debug, Default)]
pub struct Writes {
    keys: Table<u64, Rc<Of>>,
    /// Whether a limit has left some key untracked.
    pub overflown: bool,
}

impl Writes {
    /// Processes a record, and returns the read that it completes, if any.
    #[inline]
    pub fn see(&mut self, record: &Record) -> Option<Answered<'_>> {
        let What::Fact(Fact::Operation { process, step, op, key, value, result }) = &record.what else { return None };
        let (key, now) = (key.unwrap_or(0), (record.id, record.at));
        match (*op, value) {
            ("write", Some(Datum::Number(value))) => self.wrote(key, *value, *step, now),
            ("cas", Some(Datum::Pair(_, value))) => {
                let step = if *result == Some(false) { Step::Fail } else { *step };
                self.wrote(key, *value, step, now);
            }
            ("read", value) => return self.read(key, (record.node, *process), *step, value.as_ref(), now),
            _ => {}
        }
        None
    }

    fn of(&mut self, key: u64) -> Option<&mut Of> {
        if self.keys.len() >= KEYS && !self.keys.contains_key(&key) {
            self.overflown = true;
            return None;
        }
        Some(Rc::make_mut(self.keys.or_default(key))).filter(|of| !of.silent)
    }

    fn wrote(&mut self, key: u64, value: u64, step: Step, now: Instant) {
        let Some(of) = self.of(key) else { return };
        if step == Step::Invoke {
            if of.writes.len() >= WRITES {
                of.prune(now.0);
            }
            of.writes.insert(value, Wrote { called: now.0, over: None, failed: false });
            self.overflown |= of.silent;
        } else if let Some(write) = of.writes.get_mut(&value) {
            write.over = (step == Step::Ok).then_some(now);
            write.failed = step == Step::Fail;
            of.first = of.first.or(write.over);
        }
    }

    fn read(
        &mut self,
        key: u64,
        process_id: (NodeId, u64),
        step: Step,
        value: Option<&Datum>,
        now: Instant,
    ) -> Option<Answered<'_>> {
        let of = self.of(key)?;
        if step == Step::Invoke {
            of.reads.insert(process_id, now);
            return None;
        }
        let began = of.reads.remove(&process_id).filter(|_| step == Step::Ok)?;
        let value = match value {
            None | Some(Datum::Nothing) => None,
            Some(Datum::Number(value)) => Some(*value),
            Some(Datum::Pair(..) | Datum::List(_)) => return None,
        };
        Some(Answered { key, of, began, value })
    }

    /// Adds the memory use to `scale`.
    pub fn weigh(&self, scale: &mut Scale) {
        for of in self.keys.values() {
            scale.shared(Rc::as_ptr(of).addr(), 100 + of.writes.bytes() + of.reads.bytes());
        }
        scale.own(self.keys.bytes());
    }
}
