//! A global view of all clients' reads and writes per key, for detecting stale reads. No real node has this view.
//!
//! A value becomes stale when a write is acknowledged that was invoked after the value's own write completed.
//! Concurrent writes may take effect in either order, and a write with an unknown outcome makes nothing stale. Writes
//! are identified by their values, which clients never reuse.

use std::rc::Rc;

use crate::model::{Event, OpPhase, OpValue, Record, RecordKind};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap, Time};

/// The maximum number of tracked keys. Operations on further keys are not checked.
pub const MAX_KEYS: usize = 4_096;
/// The maximum number of still-readable writes per key. A key with more is no longer tracked.
pub const MAX_WRITES_PER_KEY: usize = 512;

/// A record's ID and time.
pub type HistoryPosition = (RecordId, Time);

#[derive(Clone, Copy, Debug)]
pub struct TrackedWrite {
    /// The record of its invocation.
    pub called: RecordId,
    /// When it was acknowledged.
    pub over: Option<HistoryPosition>,
    /// Whether it definitely failed.
    pub failed: bool,
}

/// The tracked state of one key.
#[derive(Clone, Debug, Default)]
pub struct KeyHistory {
    /// The writes, by value.
    pub writes: SortedMap<u64, TrackedWrite>,
    /// The start of each outstanding read, by process.
    pub reads: SortedMap<(NodeId, u64), HistoryPosition>,
    /// When the first write completed. From then on, an empty read is stale.
    pub first: Option<HistoryPosition>,
    /// The latest time at which any pruned write became stale.
    pub forgotten: Option<HistoryPosition>,
    /// Whether the key is no longer tracked.
    pub silent: bool,
}

impl KeyHistory {
    /// Returns the writes that were invoked after `write` completed and that completed before `before`.
    pub fn successors(&self, write: TrackedWrite, before: RecordId) -> impl Iterator<Item = (u64, TrackedWrite)> {
        let invoked_after =
            move |other: &TrackedWrite| write.over.is_some_and(|(completed, _)| other.called > completed);
        let completed = move |other: &TrackedWrite| other.over.is_some_and(|(completed, _)| completed < before);
        self.writes
            .iter()
            .filter(move |(_, other)| invoked_after(other) && completed(other))
            .map(|(value, other)| (*value, *other))
    }

    /// Returns when a write became stale, if that was before `before`.
    fn stale_since(&self, write: TrackedWrite, before: RecordId) -> Option<HistoryPosition> {
        self.successors(write, before).filter_map(|(_, other)| other.over).min()
    }

    /// Forgets writes that no read may return any more.
    pub fn prune(&mut self, now: RecordId) {
        let before = self.reads.values().map(|(start, _)| *start).min().unwrap_or(now);
        let stale: Vec<(u64, HistoryPosition)> =
            self.writes.iter().filter_map(|(value, write)| Some((*value, self.stale_since(*write, before)?))).collect();
        self.forgotten = stale.iter().map(|(_, since)| *since).max().max(self.forgotten);
        self.writes.retain(|value, _| stale.binary_search_by_key(value, |(value, _)| *value).is_err());
        self.silent |= self.writes.len() >= MAX_WRITES_PER_KEY;
    }
}

pub struct CompletedRead<'a> {
    pub key: u64,
    /// The key's tracked state.
    pub of: &'a mut KeyHistory,
    /// When the read was invoked.
    pub began: HistoryPosition,
    pub value: Option<u64>,
}

impl CompletedRead<'_> {
    /// Returns when the value became stale, if it was already stale when the read began.
    pub fn stale_since(&self) -> Option<HistoryPosition> {
        let before = self.began.0;
        let stale = match self.value.map(|value| self.of.writes.get(&value)) {
            None => self.of.first,
            Some(Some(write)) => self.of.stale_since(*write, before),
            Some(None) => self.of.forgotten,
        };
        stale.filter(|(record, _)| *record < before)
    }
}

/// The tracked state of all keys.
#[derive(Clone, Debug, Default)]
pub struct WriteTracker {
    keys: SortedMap<u64, Rc<KeyHistory>>,
    /// Whether a limit has left some key untracked.
    pub overflown: bool,
}

impl WriteTracker {
    /// Processes a record, and returns the read that it completes, if any.
    #[inline]
    pub fn observe(&mut self, record: &Record) -> Option<CompletedRead<'_>> {
        let RecordKind::Fact(Event::Operation { process, step: phase, op, key, value, result }) = &record.what else {
            return None;
        };
        let (key, now) = (key.unwrap_or(0), (record.id, record.at));
        match (*op, value) {
            ("write", Some(OpValue::Number(value))) => self.on_write(key, *value, *phase, now),
            ("cas", Some(OpValue::Pair(_, value))) => {
                let phase = if *result == Some(false) { OpPhase::Fail } else { *phase };
                self.on_write(key, *value, phase, now);
            }
            ("read", value) => return self.on_read(key, (record.node, *process), *phase, value.as_ref(), now),
            _ => {}
        }
        None
    }

    fn key_mut(&mut self, key: u64) -> Option<&mut KeyHistory> {
        if self.keys.len() >= MAX_KEYS && !self.keys.contains_key(&key) {
            self.overflown = true;
            return None;
        }
        Some(Rc::make_mut(self.keys.or_default(key))).filter(|history| !history.silent)
    }

    fn on_write(&mut self, key: u64, value: u64, phase: OpPhase, now: HistoryPosition) {
        let Some(history) = self.key_mut(key) else { return };
        if phase == OpPhase::Invoke {
            if history.writes.len() >= MAX_WRITES_PER_KEY {
                history.prune(now.0);
            }
            history.writes.insert(value, TrackedWrite { called: now.0, over: None, failed: false });
            self.overflown |= history.silent;
        } else if let Some(write) = history.writes.get_mut(&value) {
            write.over = (phase == OpPhase::Ok).then_some(now);
            write.failed = phase == OpPhase::Fail;
            history.first = history.first.or(write.over);
        }
    }

    fn on_read(
        &mut self,
        key: u64,
        process_id: (NodeId, u64),
        phase: OpPhase,
        value: Option<&OpValue>,
        now: HistoryPosition,
    ) -> Option<CompletedRead<'_>> {
        let history = self.key_mut(key)?;
        if phase == OpPhase::Invoke {
            history.reads.insert(process_id, now);
            return None;
        }
        let start = history.reads.remove(&process_id).filter(|_| phase == OpPhase::Ok)?;
        let value = match value {
            None | Some(OpValue::Nothing) => None,
            Some(OpValue::Number(value)) => Some(*value),
            Some(OpValue::Pair(..) | OpValue::List(_)) => return None,
        };
        Some(CompletedRead { key, of: history, began: start, value })
    }

    /// Adds the memory use to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        for history in self.keys.values() {
            usage.add_shared(Rc::as_ptr(history).addr(), 100 + history.writes.bytes() + history.reads.bytes());
        }
        usage.add_exclusive(self.keys.bytes());
    }
}
