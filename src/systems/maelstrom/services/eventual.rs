//! An eventually consistent store. A random replica executes each request, and the write with the highest timestamp wins.

use crate::sim::{BlockList, MemoryUsage, Micros, RngStream, Time};
use crate::systems::maelstrom::text_map::{Entry, TextMap};

use super::Staleness;
use super::command::{Command, Response};

const REPLICAS: u64 = 2;
const REPLICATION_LAG: Micros = Micros::ms(200);
/// How far each replica's clock is ahead of the previous one's, so that an earlier write can win.
const CLOCK_SKEW: Micros = Micros::ms(10);

#[derive(Clone, Default, Hash)]
pub(super) struct EventualStore {
    replicas: [TextMap; REPLICAS as usize],
    /// The writes that only one replica has, each with the time at which it reaches the others.
    in_flight: BlockList<(Time, Entry)>,
}

impl EventualStore {
    pub fn execute(&mut self, command: &Command, now: Time, rng: &mut RngStream) -> (Response, Option<Staleness>) {
        self.replicate(now);
        let copies = self.replicas.iter().filter_map(|replica| replica.get(&command.key));
        let latest = copies.max_by_key(|entry| entry.version).map(|entry| entry.value.clone());
        let index = rng.below(REPLICAS);
        let replica = &mut self.replicas[index as usize];
        let used = command.current_value(replica);
        // The replica's index breaks ties.
        let timestamp = (now.0 + index * CLOCK_SKEW.0) * REPLICAS + index;
        let (response, written) = command.execute(replica, timestamp);
        if let Some(entry) = written {
            self.in_flight.push((now + REPLICATION_LAG, entry));
        }
        let is_stale = used != latest && !matches!(response, Response::Written);
        let reason = || tr!("A write takes {REPLICATION_LAG} to reach the other replica");
        (response, is_stale.then(|| Staleness { used, latest, reason: reason() }))
    }

    fn replicate(&mut self, now: Time) {
        while let Some((_, entry)) = self.in_flight.get(0).filter(|(due, _)| *due <= now) {
            for replica in &mut self.replicas {
                if replica.get(&entry.key).is_none_or(|stored| stored.version <= entry.version) {
                    replica.insert(entry.clone());
                }
            }
            self.in_flight.keep_last(self.in_flight.len() - 1);
        }
    }

    pub fn bytes(&self) -> usize {
        self.replicas.iter().map(TextMap::bytes).sum()
    }

    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.replicas.iter().for_each(|replica| replica.add_memory_usage(usage));
        self.in_flight.add_memory_usage(usage);
        for (_, entry) in self.in_flight.iter_stored() {
            usage.add_shared(entry.value.as_ptr().addr(), entry.bytes());
        }
    }
}
