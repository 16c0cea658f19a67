//! Counts stale reads and lost writes, and detects split brain.
//!
//! No real node could know these, so the audit inspects the other nodes out of band. No decision depends on it.

use crate::common::panels::{LOST_WRITES, STALE_READS};
use crate::sim::{Context, SortedMap, Time};

use super::replication::Stored;
use super::{Database, replicas};

/// The maximum number of writes that are tracked until every replica has them. Beyond it, the older half is forgotten,
/// and a read that misses only those is not counted.
const MAX_RECENT_WRITES: usize = 10_000;

/// The writes that a primary has acknowledged in its epoch: each key and time, by key and number.
#[derive(Clone, Debug, Default, Hash)]
pub struct RecentWrites(SortedMap<(u64, u64), (u64, Time)>);

impl RecentWrites {
    pub fn insert(&mut self, key: u64, number: u64, now: Time) {
        if self.0.len() >= MAX_RECENT_WRITES {
            self.forget_up_to(number - MAX_RECENT_WRITES as u64 / 2);
        }
        self.0.insert((key, number), (key, now));
    }

    pub fn forget_up_to(&mut self, last: u64) {
        self.0.retain(|(_, number), _| *number > last);
    }

    /// Returns when a key was first written after the write with this number.
    fn overwritten_at(&self, key: u64, number: u64) -> Option<Time> {
        let (next_key, at) = self.0.values_after(|write| *write <= (key, number)).next()?;
        (*next_key == key).then_some(*at)
    }
}

/// Returns the memory, unless it is down, and the disk of each other node.
fn others<'a>(cx: &Context<'a, Database>) -> impl Iterator<Item = (Option<&'a Database>, &'a Stored)> {
    replicas(cx).filter_map(|id| cx.inspect(id)?.component::<Database>()).map(|(state, _, disk)| (state, &disk.0))
}

pub fn has_other_primary(cx: &Context<Database>) -> bool {
    others(cx).any(|(state, _)| state.is_some_and(Database::is_primary))
}

/// Counts a read if this node lacks an acknowledged write of its key. Returns whether it does.
pub fn count_stale_read(cx: &mut Context<Database>, own: &mut Stored, key: u64) -> bool {
    let writers = others(cx).filter_map(|(state, _)| state?.replica.0.as_ref());
    let missed =
        writers.filter_map(|writer| writer.recent_writes.overwritten_at(key, own.data.count(writer.stored.epoch)));
    let Some(stale_since) = missed.min() else { return false };
    own.stale_reads += 1;
    cx.measure(STALE_READS, cx.true_now().since(stale_since).0);
    true
}

/// On the latest primary, counts each acknowledged write that it lacks, once. Returns whether there were new ones.
pub fn count_lost_writes(cx: &mut Context<Database>, own: &mut Stored) -> bool {
    let snapshot = own.clone();
    let nodes: Vec<&Stored> = others(cx).map(|(_, stored)| stored).chain([&snapshot]).collect();
    if nodes.iter().any(|node| node.epoch > own.epoch) {
        return false;
    }
    for (epoch, lost) in nodes.iter().flat_map(|node| node.acknowledged.missing_from(&snapshot.data)) {
        let reported = nodes.iter().map(|node| node.reported_lost.count(epoch)).fold(0, u64::max);
        if lost > reported {
            own.reported_lost.set(epoch, lost);
            own.lost_writes += lost - reported;
            (reported..lost).for_each(|_| cx.measure(LOST_WRITES, 1));
        }
    }
    own.lost_writes > snapshot.lost_writes
}
