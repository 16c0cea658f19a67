//! Pairs each read with the write that it must see: the last one that was acknowledged before the read began.

use std::rc::Rc;

use crate::common::kv;
use crate::model::state::{Observer, Recorded};
use crate::model::{Event, Message, OpPhase, Record, RecordKind, World};
use crate::sim::{MemoryUsage, Micros, NodeId, RC_HEADER_BYTES, SortedMap, Time};

use super::super::node::QuorumNode;
use super::super::protocol::Outcome;

/// The maximum number of keys, and of clients, whose operations are followed.
const MAX_KEYS: usize = 16;
const MAX_CLIENTS: usize = 64;
/// How long a stale read stays on display.
const STALE_READ_DURATION: Micros = Micros::secs(3);

#[derive(Clone)]
pub struct Write {
    /// When the coordinator acknowledged it.
    pub at: Time,
    pub outcome: Outcome,
    /// The value of the last write that was acknowledged before this one began.
    replaces: Option<u64>,
}

/// A read at the time of its coordinator's reply.
pub struct Read {
    pub key: u32,
    pub at: Time,
    pub outcome: Outcome,
    pub succeeded: bool,
    pub write: Option<Rc<Write>>,
    /// The key's replicas, each with the value that it had stored.
    pub replicas: Vec<(NodeId, Option<u64>)>,
    /// Whether it returned a value that the write had replaced.
    pub is_stale: bool,
}

/// A coordinator's reply to a client.
#[derive(Clone, Copy)]
pub(crate) struct Reply {
    pub key: u32,
    pub is_read: bool,
    /// The value that was read or written.
    pub value: Option<u64>,
    /// For a stale read, the value that it should have seen.
    pub missed: Option<u64>,
}

#[derive(Clone)]
struct InFlight {
    key: u32,
    is_read: bool,
    /// The key's last write at the start.
    preceding: Option<Rc<Write>>,
    /// For a write, itself, once the coordinator has acknowledged it.
    acknowledged: Option<Rc<Write>>,
}

#[derive(Clone, Default)]
pub struct Operations {
    in_flight: SortedMap<NodeId, InFlight>,
    pub last_writes: SortedMap<u32, Rc<Write>>,
    /// The number of each key's writes that have failed or timed out since its last acknowledged one.
    pub failed_writes: SortedMap<u32, u64>,
    last_reads: SortedMap<u32, Rc<Read>>,
    stale_read: Option<Rc<Read>>,
    /// The last reply to each client.
    pub(crate) replies: SortedMap<NodeId, Reply>,
}

impl Operations {
    /// Returns a recent stale read, or else the last read of the lowest key.
    pub fn featured_read(&self, now: Time) -> Option<&Read> {
        let stale = self.stale_read.as_ref().filter(|read| now.since(read.at) < STALE_READ_DURATION);
        stale.or(self.last_reads.values().next()).map(Rc::as_ref)
    }

    fn on_step(&mut self, client: NodeId, step: OpPhase, key: u32, is_read: bool) {
        if step == OpPhase::Invoke {
            if self.in_flight.len() < MAX_CLIENTS || self.in_flight.contains_key(&client) {
                let preceding = self.last_writes.get(&key).cloned();
                self.in_flight.insert(client, InFlight { key, is_read, preceding, acknowledged: None });
            }
        } else if let Some(operation) = self.in_flight.remove(&client).filter(|operation| !operation.is_read) {
            if step != OpPhase::Ok {
                let failed = self.failed_writes.get(&key).map_or(1, |count| count + 1);
                insert_among_lowest(&mut self.failed_writes, key, failed);
            } else if let Some(write) = operation.acknowledged {
                self.failed_writes.remove(&key);
                insert_among_lowest(&mut self.last_writes, key, write);
            }
        }
    }

    fn on_reply(
        &mut self,
        record: &Record,
        (client, number): (NodeId, u64),
        world: &World,
        recorded: &Recorded,
    ) -> Option<()> {
        let (coordinator, config, _) = world.node(record.node)?.component::<QuorumNode>()?;
        let node = &coordinator?.node;
        let outcome =
            node.outcomes.0.iter().find(|outcome| (outcome.client, outcome.number) == (client, number))?.clone();
        let succeeded = matches!(record.what, RecordKind::Sent { message: Message::Kv(kv::Message::Done { .. }), .. });
        let operation = self.in_flight.get_mut(&client)?;
        let (key, write) = (operation.key, operation.preceding.clone());
        let value = outcome.value.map(|(_, value)| value);
        let reply = Reply { key, is_read: operation.is_read, value, missed: None };
        if !operation.is_read {
            self.replies.insert(client, reply);
            let replaces = write.and_then(|write| write.outcome.value).map(|(_, value)| value);
            operation.acknowledged = succeeded.then(|| Rc::new(Write { at: record.at, outcome, replaces }));
            return Some(());
        }
        let stored = |id: NodeId| Some(world.node(id)?.component::<QuorumNode>()?.2.get(key).last()?.value);
        let replicas = node.ring.preference(u64::from(key), config.n as usize).into_iter().map(|id| (id, stored(id)));
        // Either of two concurrent writes may win, so an earlier start alone does not make a value stale.
        let is_replaced_by = |write: &Rc<Write>| match outcome.value.zip(write.outcome.value) {
            Some(((read_stamp, read), (written_stamp, written))) => {
                let began_earlier = recorded.versions.number(key, read) < recorded.versions.number(key, written);
                write.replaces == Some(read) || began_earlier && read_stamp < written_stamp
            }
            None => true,
        };
        let is_stale = succeeded && write.as_ref().is_some_and(is_replaced_by);
        let missed = write.as_ref().filter(|_| is_stale).and_then(|write| write.outcome.value).map(|(_, value)| value);
        self.replies.insert(client, Reply { missed, ..reply });
        let read =
            Rc::new(Read { key, at: record.at, outcome, succeeded, write, replicas: replicas.collect(), is_stale });
        if is_stale {
            self.stale_read = Some(read.clone());
        }
        insert_among_lowest(&mut self.last_reads, key, read);
        Some(())
    }
}

fn insert_among_lowest<T>(map: &mut SortedMap<u32, T>, key: u32, value: T) {
    map.insert(key, value);
    if let Some(excess) = map.keys().copied().skip(MAX_KEYS).last() {
        map.remove(&excess);
    }
}

impl Observer for Operations {
    fn observe(&mut self, record: &Record, world: &World, recorded: &mut Recorded) {
        match record.what {
            RecordKind::Fact(Event::Operation { step, op, key: Some(key), .. }) => {
                self.on_step(record.node, step, key as u32, op == "read");
            }
            RecordKind::Sent {
                to,
                message: Message::Kv(kv::Message::Done { number, .. } | kv::Message::Unable { number, .. }),
                ..
            } => {
                self.on_reply(record, (to, number), world, recorded);
            }
            _ => {}
        }
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.in_flight.bytes() + self.last_writes.bytes() + self.last_reads.bytes());
        usage.add_exclusive(self.failed_writes.bytes() + self.replies.bytes());
        let reads = || self.last_reads.values().chain(&self.stale_read);
        for read in reads() {
            let lists = size_of_val(&*read.replicas) + size_of_val(&*read.outcome.members);
            usage.add_shared(Rc::as_ptr(read).addr(), RC_HEADER_BYTES + size_of::<Read>() + lists);
        }
        let pending =
            self.in_flight.values().flat_map(|operation| operation.preceding.iter().chain(&operation.acknowledged));
        for write in self.last_writes.values().chain(pending).chain(reads().flat_map(|read| &read.write)) {
            let bytes = RC_HEADER_BYTES + size_of::<Write>() + size_of_val(&*write.outcome.members);
            usage.add_shared(Rc::as_ptr(write).addr(), bytes);
        }
    }
}
