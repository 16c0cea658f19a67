//! A sequentially consistent store. A request that changes nothing may run on any recent state that is at least as new
//! as the last state that its caller saw.

use std::rc::Rc;

use crate::sim::{MemoryUsage, NodeId, RngStream, SortedMap};
use crate::systems::maelstrom::text_map::TextMap;

use super::Staleness;
use super::command::{Command, Response};

/// The number of updates by which a response can be out of date.
const MAX_LAG: usize = 31;

#[derive(Clone, Default, Hash)]
pub(super) struct SequentialStore {
    entries: TextMap,
    /// The number of updates so far.
    version: u64,
    /// The key and the previous value of each recent update, oldest first.
    undo_log: Vec<(Rc<str>, Option<Rc<str>>)>,
    seen_versions: SortedMap<NodeId, u64>,
}

impl SequentialStore {
    pub fn execute(&mut self, command: &Command, caller: NodeId, rng: &mut RngStream) -> (Response, Option<Staleness>) {
        let seen = self.seen_versions.or_default(caller);
        let lag = rng.below((self.version - *seen).min(MAX_LAG as u64) + 1);
        let latest = command.current_value(&self.entries);
        let undone = &self.undo_log[self.undo_log.len() - lag as usize..];
        let used = undone.iter().find(|(key, _)| *key == command.key).map_or(&latest, |(_, value)| value).clone();
        let (response, written) = command.evaluate(used.as_ref());
        if written.is_none() || written == used.as_ref() {
            *seen = self.version - lag;
            let reason =
                || tr!("Sequential consistency allows this. A node catches up when it writes a new value to any key");
            return (response, (used != latest).then(|| Staleness { used, latest, reason: reason() }));
        }
        self.version += 1;
        *seen = self.version;
        if self.undo_log.len() == MAX_LAG {
            self.undo_log.remove(0);
        }
        self.undo_log.push((command.key.clone(), latest));
        (command.execute(&mut self.entries, self.version).0, None)
    }

    pub fn bytes(&self) -> usize {
        self.entries.bytes()
    }

    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.entries.add_memory_usage(usage);
        for value in self.undo_log.iter().filter_map(|(_, value)| value.as_ref()) {
            usage.add_shared(value.as_ptr().addr(), value.len());
        }
    }
}
