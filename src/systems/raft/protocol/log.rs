//! The log: a snapshot and the entries after it. The same type is used in memory and on disk.

use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::rc::Rc;

use crate::common::state_machine::{Command, Member, StateMachine};
use crate::sim::{Digest, ItemId, MemoryUsage, RC_HEADER_BYTES, hash_shared};

/// A log entry. All logs, disks and messages that contain it share one allocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry(Rc<EntryData>);

/// The contents that all clones of an [`Entry`] share.
#[derive(Debug, PartialEq, Eq)]
pub struct EntryData {
    /// The term in which a leader appended the entry.
    pub term: u64,
    pub command: Command,
    command_hash: u64,
}

impl Entry {
    /// Creates an entry and hashes its command.
    pub fn new(term: u64, command: Command) -> Entry {
        let mut digest = Digest::default();
        command.hash(&mut digest);
        Entry(Rc::new(EntryData { term, command, command_hash: digest.finish() }))
    }
    /// Returns the term and the command's hash, which identify the entry for the checks.
    pub fn stamp(&self) -> (u64, u64) {
        (self.term, self.command_hash)
    }
    /// Adds the entry's memory to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_shared(Rc::as_ptr(&self.0).addr(), RC_HEADER_BYTES + size_of::<EntryData>());
    }
}

impl Deref for Entry {
    type Target = EntryData;
    fn deref(&self) -> &EntryData {
        &self.0
    }
}

impl Hash for Entry {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.term, &self.command).hash(state);
    }
}

/// The state up to and including one entry (§7).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Snapshot {
    /// lastIncludedIndex, or 0 for the initial snapshot.
    pub index: u64,
    /// That entry's term (lastIncludedTerm).
    pub term: u64,
    /// The members as of that entry. Empty if no configuration is known.
    pub members: Rc<[Member]>,
    /// The state machine after that entry.
    pub machine: Rc<StateMachine>,
}

impl Default for Snapshot {
    fn default() -> Snapshot {
        Snapshot { index: 0, term: 0, members: Rc::from([]), machine: Rc::default() }
    }
}

/// A log. Indices are counted from 1, as in the paper.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Log {
    snapshot: Rc<Snapshot>,
    entries: Vec<Entry>,
}

impl Hash for Log {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.snapshot.hash(state);
        hash_shared(state, |state| self.entries.hash(state));
    }
}

impl Log {
    pub fn new(snapshot: Rc<Snapshot>, entries: Vec<Entry>) -> Log {
        Log { snapshot, entries }
    }
    /// Adds the log's memory to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_shared(Rc::as_ptr(&self.snapshot).addr(), RC_HEADER_BYTES + size_of::<Snapshot>());
        self.snapshot.machine.add_memory_usage(usage);
        usage.add_exclusive(size_of_val(&*self.entries));
        self.entries.iter().for_each(|entry| entry.add_memory_usage(usage));
    }
    pub fn snapshot(&self) -> &Rc<Snapshot> {
        &self.snapshot
    }
    /// Returns the index of the last entry, or 0 if there has never been one.
    pub fn last(&self) -> u64 {
        self.snapshot.index + self.entries.len() as u64
    }
    /// Returns the term of the last entry.
    pub fn last_term(&self) -> u64 {
        self.entries.last().map_or(self.snapshot.term, |entry| entry.term)
    }
    /// Returns the term at `index`, or `None` if the index is past the end or before the snapshot's last index.
    pub fn term(&self, index: u64) -> Option<u64> {
        if index == self.snapshot.index {
            return Some(self.snapshot.term);
        }
        self.get(index).map(|entry| entry.term)
    }
    /// Returns the entry at `index`, unless it is compacted or past the end.
    pub fn get(&self, index: u64) -> Option<&Entry> {
        self.entries.get(index.checked_sub(self.snapshot.index + 1)? as usize)
    }
    /// Returns up to `max` entries, starting at `index` or after the snapshot, whichever is later.
    pub fn entries_from(&self, index: u64, max: usize) -> &[Entry] {
        let first = (index.max(self.snapshot.index + 1) - self.snapshot.index - 1) as usize;
        let rest = self.entries.get(first..).unwrap_or(&[]);
        &rest[..rest.len().min(max)]
    }
    /// Returns whether the entries or the snapshot contain this chat message.
    pub fn carries(&self, item: ItemId) -> bool {
        self.entries.iter().rev().any(|entry| entry.command.carries(item))
            || self.snapshot.machine.board().carries(item)
    }
    /// Returns the number of entries after the snapshot.
    pub fn len(&self) -> usize {
        self.entries.len()
    }
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }
    /// Returns the first index with the same term as `index`, without searching into the snapshot.
    pub fn first_of_term(&self, index: u64) -> u64 {
        let term = self.term(index);
        let mut first = index;
        while first > self.snapshot.index + 1 && self.term(first - 1) == term {
            first -= 1;
        }
        first
    }
    /// Returns the last index of `term`, if the log has an entry of that term.
    pub fn last_of_term(&self, term: u64) -> Option<u64> {
        let position = self.entries.iter().rposition(|entry| entry.term == term);
        let position = position.map(|position| self.snapshot.index + 1 + position as u64);
        position.or((self.snapshot.term == term && self.snapshot.index > 0).then_some(self.snapshot.index))
    }
    /// Writes entries at `index`, replacing everything from there on. Skips entries that the snapshot covers, and does
    /// nothing if the write would leave a gap.
    pub fn put(&mut self, index: u64, entries: &[Entry]) {
        let skip = (self.snapshot.index + 1).saturating_sub(index);
        let offset = (index + skip - self.snapshot.index - 1) as usize;
        if offset <= self.entries.len() && skip as usize <= entries.len() {
            self.entries.truncate(offset);
            self.entries.extend_from_slice(&entries[skip as usize..]);
        }
    }
    /// Installs a snapshot. Later entries are retained if the log contains the snapshot's last entry. Otherwise the
    /// whole log is discarded (figure 13, rules 6 and 7).
    pub fn install(&mut self, snapshot: Rc<Snapshot>) {
        if snapshot.index < self.snapshot.index {
            return;
        }
        if self.term(snapshot.index) == Some(snapshot.term) {
            self.entries.drain(..(snapshot.index - self.snapshot.index) as usize);
        } else {
            self.entries.clear();
        }
        self.snapshot = snapshot;
    }
}
