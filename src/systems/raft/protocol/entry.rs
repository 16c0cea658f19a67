//! Log entries.

use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::rc::Rc;

use crate::common::state_machine::Command;
use crate::sim::{COUNTS, Digest, Scale};

/// An entry of the log. There is one of it, however many logs, disks and messages it stands in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry(Rc<Taken>);

/// What an entry is.
#[derive(Debug, PartialEq, Eq)]
pub struct Taken {
    /// The term in which a leader took it in.
    pub term: u64,
    /// What it says.
    pub command: Command,
    /// Stands for what it says.
    mark: u64,
}

impl Entry {
    /// A command that a leader takes in in a term.
    pub fn new(term: u64, command: Command) -> Entry {
        let mut digest = Digest::default();
        command.hash(&mut digest);
        Entry(Rc::new(Taken { term, command, mark: digest.finish() }))
    }
    /// Its term, and a number that stands for what it says: for the checks.
    pub fn stamp(&self) -> (u64, u64) {
        (self.term, self.mark)
    }
    /// Puts it on the scale.
    pub fn weigh(&self, scale: &mut Scale) {
        scale.shared(Rc::as_ptr(&self.0).addr(), COUNTS + size_of::<Taken>());
    }
}

impl Deref for Entry {
    type Target = Taken;
    fn deref(&self) -> &Taken {
        &self.0
    }
}

impl Hash for Entry {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.term, &self.command).hash(state);
    }
}
