//! A broker's storage: partitions on disk, each a sequence of records addressed by offset.
//!
//! A record is neither acknowledged nor served until it is durable. Producers number their records, so the broker can
//! recognize a retry and acknowledge it without appending it again (the idempotent producer of KIP-98).

use std::rc::Rc;

use crate::sim::{Blocks, Disk, Item, NodeId, Port, Table};
use crate::systems::queue::protocol::{number, producer};

use super::{Entry, MAX_PARTITIONS, Message, Told};

/// The maximum number of records in a partition. Beyond it, the oldest is deleted.
pub const MAX_RECORDS: usize = 50_000;
/// The maximum number of producers deduplicated per partition. A retry from any other producer is written twice.
pub const MAX_PRODUCERS: usize = 1_024;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Partition {
    /// The offset of the first remaining record.
    pub start: u64,
    records: Blocks<Entry>,
    /// Each producer's last sequence number, with that record's offset.
    last: Table<NodeId, (u64, u64)>,
}

impl Partition {
    /// Returns the offset that the next record will get.
    pub fn end(&self) -> u64 {
        self.start + self.records.len() as u64
    }

    fn append(&mut self, entry: Entry) {
        let offset = self.end();
        self.records.push(entry);
        let from = producer(entry.item);
        if self.last.len() < MAX_PRODUCERS || self.last.contains_key(&from) {
            self.last.insert(from, (number(entry.item), offset));
        }
    }

    fn trim(&mut self, start: u64) {
        let gone = start.min(self.end()).saturating_sub(self.start);
        let left = self.records.len() - gone as usize;
        self.records.keep(left);
        self.start += gone;
    }

    fn from(&self, offset: u64, until: u64, most: u32) -> Rc<[Entry]> {
        let skip = offset.saturating_sub(self.start) as usize;
        let count = until.saturating_sub(offset).min(u64::from(most)) as usize;
        self.records.iter(skip).take(count).copied().collect()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Stored {
    pub partitions: Table<u32, Partition>,
    /// The group's committed offset in each partition.
    pub committed: Table<u32, u64>,
    /// The last generation of the group.
    pub generation: u64,
}

/// A write to a broker's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Appends a record to a partition.
    Append(u32, Entry),
    /// Deletes a partition's records before an offset.
    Trim(u32, u64),
    /// Stores the group's committed offset in a partition.
    Commit(u32, u64),
    /// Starts a new generation.
    Generation(u64),
}

impl Disk for Stored {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Append(partition, entry) => self.partitions.or_default(partition).append(entry),
            Write::Trim(partition, start) => self.partitions.or_default(partition).trim(start),
            Write::Commit(partition, offset) => self.committed.insert(partition, offset),
            Write::Generation(generation) => self.generation = generation,
        }
    }
    fn carries(&self, item: Item) -> bool {
        self.partitions.values().any(|partition| partition.records.iter(0).any(|entry| entry.item == item))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A record is durable. Holds its partition, its offset, the record and its producer.
    Appended(u32, u64, Entry, NodeId),
    /// A commit is durable. Holds its partition, its offset and the consumer.
    Committed(u32, u64, NodeId),
    /// Checks for expired sessions.
    Look,
    /// The rebalance timeout, by which members must have rejoined.
    Gathered,
    /// A new generation is durable.
    Formed,
}

/// A broker's in-memory view of its partitions.
#[derive(Clone, Debug, Default, Hash)]
pub struct Partitions {
    /// The state including writes in flight to the disk.
    pub stored: Stored,
    /// The durable end offset of each partition.
    safe: Table<u32, u64>,
    /// The last offset requested in each partition, from which lag is measured.
    pub fetched: Table<u32, u64>,
    /// Events for the host to emit.
    pub told: Vec<Told>,
    /// The number of duplicate records ignored.
    pub known: u64,
}

impl Partitions {
    /// Loads the partitions from disk.
    pub fn boot(disk: &Stored) -> Partitions {
        let safe: Table<u32, u64> = disk.partitions.iter().map(|(partition, of)| (*partition, of.end())).collect();
        // Fetch offsets are not persisted, so assume no lag until a consumer fetches.
        Partitions { stored: disk.clone(), fetched: safe.clone(), safe, ..Partitions::default() }
    }

    /// Returns the offset after the last durable, and therefore readable, record.
    pub fn end(&self, partition: u32) -> u64 {
        self.safe.get(&partition).copied().unwrap_or(0)
    }

    /// Handles a `Produce` request.
    pub fn produce<P>(&mut self, port: &mut P, from: NodeId, partition: u32, entry: Entry, sequenced: bool)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if partition >= MAX_PARTITIONS {
            return;
        }
        let safe = self.end(partition);
        let of = self.stored.partitions.or_default(partition);
        let last = of.last.get(&producer(entry.item)).copied();
        if let Some((last, offset)) = last.filter(|(last, _)| sequenced && number(entry.item) <= *last) {
            self.known += 1;
            // If the original is not durable yet, it is acknowledged when its write completes.
            if number(entry.item) < last || offset < safe {
                port.send(from, Message::Produced { item: entry.item, offset });
            }
            return;
        }
        let offset = of.end();
        of.append(entry);
        port.persist(Write::Append(partition, entry), Some(Timer::Appended(partition, offset, entry, from)));
        if of.records.len() > MAX_RECORDS {
            let start = of.start + 1;
            self.trim(port, partition, start);
        }
    }

    /// Acknowledges a record that has become durable.
    pub fn appended<P>(&mut self, port: &mut P, partition: u32, offset: u64, entry: Entry, from: NodeId)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.safe.insert(partition, offset + 1);
        self.told.push(Told::Accepted { partition, offset, item: entry.item });
        port.send(from, Message::Produced { item: entry.item, offset });
    }

    /// Handles a `Fetch` request for up to `most` records.
    pub fn fetch<P>(&mut self, port: &mut P, from: NodeId, partition: u32, offset: u64, most: u32)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if partition >= MAX_PARTITIONS {
            return;
        }
        let end = self.end(partition);
        let of = self.stored.partitions.or_default(partition);
        let offset = offset.max(of.start);
        self.fetched.insert(partition, offset);
        let entries = of.from(offset, end, most);
        port.send(from, Message::Records { partition, from: offset, entries, end });
    }

    /// Deletes the records before offset `start`.
    pub fn trim<P>(&mut self, port: &mut P, partition: u32, start: u64)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let Some(of) = self.stored.partitions.get_mut(&partition) else { return };
        if start > of.start && start <= of.end() {
            of.trim(start);
            port.persist(Write::Trim(partition, start), None);
            self.told.push(Told::Expired { partition, start });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;

    type Tested = Desk<Message, Timer, Write>;

    fn entry(number: u64) -> Entry {
        Entry { item: 5 << 32 | number, key: number }
    }

    fn settle(broker: &mut Partitions, desk: &mut Tested) {
        for (_, done) in std::mem::take(&mut desk.writes) {
            if let Some(Timer::Appended(partition, offset, entry, from)) = done {
                broker.appended(desk, partition, offset, entry, from);
            }
        }
    }

    #[test]
    fn records_are_acknowledged_and_served_only_when_durable() {
        let (mut desk, mut broker) = (Tested::new(1), Partitions::default());
        broker.produce(&mut desk, NodeId(5), 0, entry(1), true);
        broker.fetch(&mut desk, NodeId(7), 0, 0, 10);
        let none: Rc<[Entry]> = Rc::from([]);
        assert_eq!(desk.sent(), [(NodeId(7), Message::Records { partition: 0, from: 0, entries: none, end: 0 })]);
        settle(&mut broker, &mut desk);
        assert_eq!(desk.sent(), [(NodeId(5), Message::Produced { item: entry(1).item, offset: 0 })]);
        broker.fetch(&mut desk, NodeId(7), 0, 0, 10);
        let one: Rc<[Entry]> = Rc::from([entry(1)]);
        assert_eq!(desk.sent(), [(NodeId(7), Message::Records { partition: 0, from: 0, entries: one, end: 1 })]);
    }

    #[test]
    fn retries_are_deduplicated_only_for_idempotent_producers() {
        for (sequenced, expected) in [(true, 2), (false, 3)] {
            let (mut desk, mut broker) = (Tested::new(1), Partitions::default());
            for number in [1, 1, 2] {
                broker.produce(&mut desk, NodeId(5), 0, entry(number), sequenced);
                settle(&mut broker, &mut desk);
            }
            assert_eq!(broker.end(0), expected, "sequenced: {sequenced}");
            assert_eq!(desk.sent().len(), 3, "every request is acknowledged");
        }
    }

    #[test]
    fn fetch_of_expired_records_starts_at_the_first_remaining() {
        let (mut desk, mut broker) = (Tested::new(1), Partitions::default());
        for number in 1..=5 {
            broker.produce(&mut desk, NodeId(5), 0, entry(number), true);
        }
        settle(&mut broker, &mut desk);
        broker.trim(&mut desk, 0, 3);
        desk.sent();
        broker.fetch(&mut desk, NodeId(7), 0, 0, 10);
        let two: Rc<[Entry]> = Rc::from([entry(4), entry(5)]);
        assert_eq!(desk.sent(), [(NodeId(7), Message::Records { partition: 0, from: 3, entries: two, end: 5 })]);
    }
}
