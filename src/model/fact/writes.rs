//! What clients write and read, key by key, as somebody sees it who hears of all of them at once: no client and no store
//! can know it.
//!
//! A value is out of date from the instant on at which a write was acknowledged that had been called after the value's
//! own write was over. Writes that overlap may stand in either order, and one of which nobody knows whether it took effect
//! puts nothing out of date. Writes are told apart by their values; clients write each once.

use std::rc::Rc;

use crate::model::{Datum, Fact, Record, Step, What};
use crate::sim::{NodeId, RecordId, Scale, Table, Time};

/// How many keys are followed; what is read and written under more is not judged.
pub const KEYS: usize = 4_096;
/// How many writes of a key are known at once; a key with more that may still be read is followed no longer.
pub const WRITES: usize = 512;

/// A place in the history.
pub type Instant = (RecordId, Time);

/// A write.
#[derive(Clone, Copy, Debug)]
pub struct Wrote {
    /// When it was asked for.
    pub called: RecordId,
    /// When its client was told that it is done.
    pub over: Option<Instant>,
    /// Its client was told that it did not happen.
    pub failed: bool,
}

/// What is known of a key.
#[derive(Clone, Debug, Default)]
pub struct Of {
    /// By their values.
    pub writes: Table<u64, Wrote>,
    /// Reads that wait for their answer, by process, and when they began.
    pub reads: Table<(NodeId, u64), Instant>,
    /// When the first write was over: since then it is out of date to find nothing.
    pub first: Option<Instant>,
    /// Since when the last was out of date of those that no read may return any more and that were let go.
    pub forgotten: Option<Instant>,
    /// Whether it is followed no longer.
    pub silent: bool,
}

impl Of {
    /// The writes that were called after this one was over, and were over before `before`.
    pub fn successors(&self, write: Wrote, before: RecordId) -> impl Iterator<Item = (u64, Wrote)> {
        let after = move |other: &Wrote| write.over.is_some_and(|(over, _)| other.called > over);
        let over = move |other: &Wrote| other.over.is_some_and(|(over, _)| over < before);
        self.writes.iter().filter(move |(_, other)| after(other) && over(other)).map(|(value, other)| (*value, *other))
    }

    /// Since when a write has been out of date, if it was before `before`.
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

/// A read that was answered.
pub struct Answered<'a> {
    /// Of which key.
    pub key: u64,
    /// What is known of that.
    pub of: &'a mut Of,
    /// When it began.
    pub began: Instant,
    /// What it found.
    pub value: Option<u64>,
}

impl Answered<'_> {
    /// Since when what it found had been out of date when it began.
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

/// What is known of all keys.
#[derive(Clone, Debug, Default)]
pub struct Writes {
    keys: Table<u64, Rc<Of>>,
    /// A key is not followed for want of room.
    pub overflown: bool,
}

impl Writes {
    /// Takes in one record; if it is the answer to a read, that.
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
        who: (NodeId, u64),
        step: Step,
        value: Option<&Datum>,
        now: Instant,
    ) -> Option<Answered<'_>> {
        let of = self.of(key)?;
        if step == Step::Invoke {
            of.reads.insert(who, now);
            return None;
        }
        let began = of.reads.remove(&who).filter(|_| step == Step::Ok)?;
        let value = match value {
            None | Some(Datum::Nothing) => None,
            Some(Datum::Number(value)) => Some(*value),
            Some(Datum::Pair(..) | Datum::List(_)) => return None,
        };
        Some(Answered { key, of, began, value })
    }

    /// Puts on the scale what a copy holds.
    pub fn weigh(&self, scale: &mut Scale) {
        for of in self.keys.values() {
            scale.shared(Rc::as_ptr(of).addr(), 100 + of.writes.bytes() + of.reads.bytes());
        }
        scale.own(self.keys.bytes());
    }
}
