//! The durable storage of a program.

use std::rc::Rc;

use crate::sim::{Disk, SortedMap};

/// Keys and values, both as JSON. The runtime limits their total size.
#[derive(Clone, Default, Hash)]
pub struct ProgramDisk(pub SortedMap<Rc<str>, Rc<str>>);

impl Disk for ProgramDisk {
    /// A key and its new value, or `None` to delete it.
    type Write = (Rc<str>, Option<Rc<str>>);

    fn apply(&mut self, (key, value): Self::Write) {
        match value {
            Some(value) => self.0.insert(key, value),
            None => drop(self.0.remove(&key)),
        }
    }
}
