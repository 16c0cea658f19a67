//! Log entries.

use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::rc::Rc;

use crate::common::state_machine::Command;
use crate::sim::{Digest, MemoryUsage, RC_HEADER_BYTES};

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
    /// Adds the entry's memory to `scale`.
    pub fn weigh(&self, scale: &mut MemoryUsage) {
        scale.add_shared(Rc::as_ptr(&self.0).addr(), RC_HEADER_BYTES + size_of::<EntryData>());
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
