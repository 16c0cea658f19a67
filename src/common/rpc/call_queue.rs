//! The calls that wait for a free slot (backpressure).

use std::hash::{Hash, Hasher};

use crate::sim::{CompactSort, NodeId, SortedMap};

/// A FIFO queue of call IDs. Each call has a ticket, which gives its place in that order.
#[derive(Clone, Debug, Default)]
pub(super) struct CallQueue {
    /// The ID and ticket of each call.
    tickets: SortedMap<(u64, u64), ()>,
    /// The nonempty lanes. Calls that wait for a busy server are skipped together, instead of one by one.
    lanes: Vec<Lane>,
    last_ticket: u64,
}

/// The calls that can go to the same servers.
#[derive(Clone, Debug)]
struct Lane {
    /// Empty means all.
    servers: Vec<NodeId>,
    /// The ticket and ID of each call.
    calls: SortedMap<(u64, u64), ()>,
}

impl CallQueue {
    pub fn len(&self) -> usize {
        self.tickets.len()
    }

    pub fn is_empty(&self) -> bool {
        self.tickets.is_empty()
    }

    pub fn contains(&self, call_id: u64) -> bool {
        self.ticket_of(call_id).is_some()
    }

    /// Appends a call that can go to these servers.
    pub fn push(&mut self, call_id: u64, servers: &[NodeId]) {
        self.last_ticket += 1;
        self.tickets.insert((call_id, self.last_ticket), ());
        let index = self.lanes.iter().position(|lane| lane.servers == servers).unwrap_or(self.lanes.len());
        if index == self.lanes.len() {
            self.lanes.push(Lane { servers: servers.to_vec(), calls: SortedMap::new() });
        }
        self.lanes[index].calls.insert((self.last_ticket, call_id), ());
    }

    /// Removes a call, and returns whether it was queued.
    pub fn remove(&mut self, call_id: u64) -> bool {
        let Some(ticket) = self.ticket_of(call_id) else { return false };
        self.tickets.remove(&(call_id, ticket));
        for lane in &mut self.lanes {
            lane.calls.remove(&(ticket, call_id));
        }
        self.lanes.retain(|lane| !lane.calls.is_empty());
        true
    }

    /// Returns the oldest call whose servers match.
    pub fn first_for(&self, matches: &dyn Fn(&[NodeId]) -> bool) -> Option<u64> {
        let lanes = self.lanes.iter().filter(|lane| matches(&lane.servers));
        let (_, call_id) = lanes.filter_map(|lane| lane.calls.keys().next()).min()?;
        Some(*call_id)
    }

    /// Returns the calls whose servers match, oldest first.
    pub fn all_for(&self, matches: &dyn Fn(&[NodeId]) -> bool) -> Vec<u64> {
        let mut calls = Vec::new();
        for lane in self.lanes.iter().filter(|lane| matches(&lane.servers)) {
            calls.extend(lane.calls.keys().copied());
        }
        calls.compact_sort();
        calls.into_iter().map(|(_, call_id)| call_id).collect()
    }

    fn ticket_of(&self, call_id: u64) -> Option<u64> {
        let ((found, ticket), ()) = self.tickets.iter_after(|(other, _)| *other < call_id).next()?;
        (*found == call_id).then_some(*ticket)
    }
}

/// Hashes like a `VecDeque` of the IDs, and not at all if it is empty, so that released digests stay the same.
impl Hash for CallQueue {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if self.is_empty() {
            return;
        }
        state.write_usize(self.len());
        for call_id in self.all_for(&|_| true) {
            call_id.hash(state);
        }
    }
}
