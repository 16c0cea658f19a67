//! A broker's storage: partitions on disk, each a sequence of records addressed by offset.
//!
//! A record is neither acknowledged nor served until it is durable. Producers number their records, so the broker can
//! recognize a retry and acknowledge it without appending it again (the idempotent producer of KIP-98).

use std::rc::Rc;

use crate::sim::{BlockList, Disk, ItemId, MemoryUsage, NodeId, Port, SortedMap};
use crate::systems::queue::protocol::{number, producer};

use super::{LogEvent, LogRecord, MAX_PARTITIONS, Message};

/// The maximum number of records in a partition. Beyond it, the oldest is deleted.
pub const MAX_RECORDS: usize = 50_000;
/// The maximum number of producers deduplicated per partition. A retry from any other producer is written twice.
pub const MAX_PRODUCERS: usize = 1_024;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Partition {
    /// The offset of the first remaining record.
    pub start: u64,
    records: BlockList<LogRecord>,
    /// Each producer's last sequence number, with that record's offset.
    last_seq: SortedMap<NodeId, (u64, u64)>,
}

impl Partition {
    /// Returns the offset that the next record will get.
    pub fn end(&self) -> u64 {
        self.start + self.records.len() as u64
    }

    /// Returns the offset and the ID of each remaining record.
    pub(in crate::systems::log) fn items(&self) -> impl Iterator<Item = (u64, ItemId)> {
        (self.start..).zip(self.records.iter(0).map(|record| record.item))
    }

    /// Returns whether a record remains, by binary search. The records' IDs must ascend.
    pub(in crate::systems::log) fn contains_sorted(&self, item: ItemId) -> bool {
        let (mut low, mut high) = (0, self.records.len());
        while low < high {
            let middle = low.midpoint(high);
            if self.records.get(middle).is_some_and(|record| record.item < item) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        self.records.get(low).is_some_and(|record| record.item == item)
    }

    pub(crate) fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.records.add_memory_usage(usage);
    }

    fn append(&mut self, entry: LogRecord) {
        let offset = self.end();
        self.records.push(entry);
        let producer_id = producer(entry.item);
        if self.last_seq.len() < MAX_PRODUCERS || self.last_seq.contains_key(&producer_id) {
            self.last_seq.insert(producer_id, (number(entry.item), offset));
        }
    }

    fn trim(&mut self, start: u64) {
        let removed = start.min(self.end()).saturating_sub(self.start);
        let remaining = self.records.len() - removed as usize;
        self.records.keep_last(remaining);
        self.start += removed;
    }

    fn read(&self, offset: u64, end: u64, max_records: u32) -> Rc<[LogRecord]> {
        let skip = offset.saturating_sub(self.start) as usize;
        let count = end.saturating_sub(offset).min(u64::from(max_records)) as usize;
        self.records.iter(skip).take(count).copied().collect()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct BrokerDisk {
    pub partitions: SortedMap<u32, Partition>,
    /// The group's committed offset in each partition.
    pub committed: SortedMap<u32, u64>,
    /// The last generation of the group.
    pub generation: u64,
}

/// A write to a broker's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Appends a record to a partition.
    Append(u32, LogRecord),
    /// Deletes a partition's records before an offset.
    Trim(u32, u64),
    /// Stores the group's committed offset in a partition.
    Commit(u32, u64),
    /// Starts a new generation.
    Generation(u64),
}

impl Disk for BrokerDisk {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Append(partition, entry) => self.partitions.or_default(partition).append(entry),
            Write::Trim(partition, start) => self.partitions.or_default(partition).trim(start),
            Write::Commit(partition, offset) => self.committed.insert(partition, offset),
            Write::Generation(generation) => self.generation = generation,
        }
    }
    fn carries(&self, item: ItemId) -> bool {
        self.partitions.values().any(|partition| partition.records.iter(0).any(|entry| entry.item == item))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A record is durable. Holds its partition, its offset, the record and its producer.
    Appended(u32, u64, LogRecord, NodeId),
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
pub struct PartitionStore {
    /// The state including writes in flight to the disk.
    pub stored: BrokerDisk,
    /// The durable end offset of each partition.
    durable_end: SortedMap<u32, u64>,
    /// The last offset requested in each partition, from which lag is measured.
    pub fetched: SortedMap<u32, u64>,
    /// Events for the host to emit.
    pub told: Vec<LogEvent>,
    /// The number of duplicate records ignored.
    pub known: u64,
}

impl PartitionStore {
    /// Loads the partitions from disk.
    pub fn boot(disk: &BrokerDisk) -> PartitionStore {
        let durable_end: SortedMap<u32, u64> =
            disk.partitions.iter().map(|(partition, log)| (*partition, log.end())).collect();
        // Fetch offsets are not persisted, so assume no lag until a consumer fetches.
        PartitionStore { stored: disk.clone(), fetched: durable_end.clone(), durable_end, ..PartitionStore::default() }
    }

    /// Returns the offset after the last durable, and therefore readable, record.
    pub fn end(&self, partition: u32) -> u64 {
        self.durable_end.get(&partition).copied().unwrap_or(0)
    }

    /// Handles a `Produce` request.
    pub fn produce<P>(&mut self, port: &mut P, from: NodeId, partition: u32, entry: LogRecord, idempotent: bool)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if partition >= MAX_PARTITIONS {
            return;
        }
        let durable_end = self.end(partition);
        let log = self.stored.partitions.or_default(partition);
        let last_seq = log.last_seq.get(&producer(entry.item)).copied();
        if let Some((last_seq, offset)) = last_seq.filter(|(last_seq, _)| idempotent && number(entry.item) <= *last_seq)
        {
            self.known += 1;
            // Only the last record's offset is known. An older record needs no reply, because its producer has moved
            // on. If the original is not durable yet, it is acknowledged when its write completes.
            if number(entry.item) == last_seq && offset < durable_end {
                port.send(from, Message::Produced { item: entry.item, offset });
            }
            return;
        }
        let offset = log.end();
        log.append(entry);
        port.persist(Write::Append(partition, entry), Some(Timer::Appended(partition, offset, entry, from)));
        if log.records.len() > MAX_RECORDS {
            let start = log.start + 1;
            self.trim(port, partition, start);
        }
    }

    /// Acknowledges a record that has become durable.
    pub fn appended<P>(&mut self, port: &mut P, partition: u32, offset: u64, entry: LogRecord, from: NodeId)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.durable_end.insert(partition, offset + 1);
        self.told.push(LogEvent::Accepted { partition, offset, item: entry.item });
        port.send(from, Message::Produced { item: entry.item, offset });
    }

    /// Handles a `Fetch` request for up to `max_records` records.
    pub fn fetch<P>(&mut self, port: &mut P, from: NodeId, partition: u32, offset: u64, max_records: u32)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        if partition >= MAX_PARTITIONS {
            return;
        }
        let end = self.end(partition);
        let log = self.stored.partitions.or_default(partition);
        let offset = offset.max(log.start);
        self.fetched.insert(partition, offset);
        let entries = log.read(offset, end, max_records);
        port.send(from, Message::Records { partition, from: offset, entries, end });
    }

    /// Deletes the records before offset `start`.
    pub fn trim<P>(&mut self, port: &mut P, partition: u32, start: u64)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let Some(log) = self.stored.partitions.get_mut(&partition) else { return };
        if start > log.start && start <= log.end() {
            log.trim(start);
            port.persist(Write::Trim(partition, start), None);
            self.told.push(LogEvent::Expired { partition, start });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::MockPort;

    type TestPort = MockPort<Message, Timer, Write>;

    fn entry(seq: u64) -> LogRecord {
        LogRecord { item: 5 << 32 | seq, key: seq }
    }

    fn complete_writes(broker: &mut PartitionStore, port: &mut TestPort) {
        for (_, timer) in std::mem::take(&mut port.writes) {
            if let Some(Timer::Appended(partition, offset, entry, from)) = timer {
                broker.appended(port, partition, offset, entry, from);
            }
        }
    }

    #[test]
    fn binary_search_finds_exactly_the_remaining_records() {
        let mut partition = Partition::default();
        assert!(!partition.contains_sorted(entry(0).item));
        (0..50).for_each(|offset| partition.append(entry(2 * offset)));
        partition.trim(20);
        let found = (0..110).filter(|seq| partition.contains_sorted(entry(*seq).item));
        assert!(found.eq((40..100).step_by(2)));
    }

    #[test]
    fn records_are_acknowledged_and_served_only_when_durable() {
        let (mut port, mut broker) = (TestPort::new(1), PartitionStore::default());
        broker.produce(&mut port, NodeId(5), 0, entry(1), true);
        broker.fetch(&mut port, NodeId(7), 0, 0, 10);
        let entries: Rc<[LogRecord]> = Rc::from([]);
        assert_eq!(port.take_sent(), [(NodeId(7), Message::Records { partition: 0, from: 0, entries, end: 0 })]);
        complete_writes(&mut broker, &mut port);
        assert_eq!(port.take_sent(), [(NodeId(5), Message::Produced { item: entry(1).item, offset: 0 })]);
        broker.fetch(&mut port, NodeId(7), 0, 0, 10);
        let entries: Rc<[LogRecord]> = Rc::from([entry(1)]);
        assert_eq!(port.take_sent(), [(NodeId(7), Message::Records { partition: 0, from: 0, entries, end: 1 })]);
    }

    #[test]
    fn retries_are_deduplicated_only_for_idempotent_producers() {
        for (idempotent, expected) in [(true, 2), (false, 3)] {
            let (mut port, mut broker) = (TestPort::new(1), PartitionStore::default());
            for seq in [1, 1, 2] {
                broker.produce(&mut port, NodeId(5), 0, entry(seq), idempotent);
                complete_writes(&mut broker, &mut port);
            }
            assert_eq!(broker.end(0), expected, "idempotent: {idempotent}");
            assert_eq!(port.take_sent().len(), 3, "every request is acknowledged");
        }
    }

    #[test]
    fn fetch_of_expired_records_starts_at_the_first_remaining() {
        let (mut port, mut broker) = (TestPort::new(1), PartitionStore::default());
        for seq in 1..=5 {
            broker.produce(&mut port, NodeId(5), 0, entry(seq), true);
        }
        complete_writes(&mut broker, &mut port);
        broker.trim(&mut port, 0, 3);
        port.take_sent();
        broker.fetch(&mut port, NodeId(7), 0, 0, 10);
        let entries: Rc<[LogRecord]> = Rc::from([entry(4), entry(5)]);
        assert_eq!(port.take_sent(), [(NodeId(7), Message::Records { partition: 0, from: 3, entries, end: 5 })]);
    }

    #[test]
    fn late_retry_is_not_acknowledged_with_a_later_offset() {
        let (mut port, mut broker) = (TestPort::new(1), PartitionStore::default());
        for seq in [1, 2, 1, 2] {
            broker.produce(&mut port, NodeId(5), 0, entry(seq), true);
            complete_writes(&mut broker, &mut port);
        }
        let ack = |seq: u64| (NodeId(5), Message::Produced { item: entry(seq).item, offset: seq - 1 });
        assert_eq!(port.take_sent(), [ack(1), ack(2), ack(2)]);
        assert_eq!((broker.end(0), broker.known), (2, 2));
    }
}
