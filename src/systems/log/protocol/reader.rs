//! The consumer protocol: join the group, fetch from the assigned partitions, process records one at a time and commit
//! offsets.
//!
//! The time of the commit decides what happens to a record if its consumer crashes midway. With a commit after
//! processing, another consumer repeats the record (at least once). With a commit before, the record is skipped (at
//! most once). At-least-once delivery to a sink that deduplicates applies each effect once (effectively once).

use std::collections::VecDeque;

use crate::sim::{Item, Micros, NodeId, Port, Table};

use super::{Entry, Message, Told};

crate::choice! {
    /// The point at which a consumer commits offsets.
    pub enum Commits {
        /// The consumer commits after processing each record (at-least-once). A crash can repeat a record.
        After = "after",
        /// The consumer commits a fetched batch before processing it (at-most-once). A crash can skip records.
        Before = "before",
    }
}

/// A consumer's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// Whether offsets are committed before or after processing.
    pub commits: Commits,
    /// The maximum number of records per fetch.
    pub most: u32,
    /// The processing time per record.
    pub work: Micros,
    /// The delay before the next fetch after an empty one.
    pub poll: Micros,
    /// The heartbeat interval.
    pub heartbeat: Micros,
}

/// How long the consumer waits for a reply before it retries.
pub const PATIENCE: Micros = Micros::ms(700);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Retries joining the group.
    Join,
    /// Fetches records.
    Poll,
    /// The processing time of a record has elapsed.
    Worked,
    /// Retries applying a record whose effect has not been confirmed.
    Unconfirmed,
    /// Sends a heartbeat.
    Heartbeat,
}

/// An action that the host must perform for the consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Applies a record's effect. The host confirms it with [`Reader::applied`].
    Apply(Item),
}

/// The protocol state of one consumer.
#[derive(Clone, Debug, Default, Hash)]
pub struct Reader {
    /// The consumer's generation, or `None` while it is joining.
    pub generation: Option<u64>,
    /// The next offset to process in each assigned partition.
    pub places: Table<u32, u64>,
    /// The last offset sent in a commit for each partition.
    committed: Table<u32, u64>,
    /// The last known lag in each partition, in records.
    pub behind: Table<u32, u64>,
    /// The records fetched but not yet processed, each with its partition and offset.
    fetched: VecDeque<(u32, u64, Entry)>,
    /// Whether processing is waiting for a commit to be acknowledged (`Commits::Before`).
    waits: bool,
    /// The round-robin index of the partition fetched last.
    turn: usize,
    /// Events for the host to emit.
    pub told: Vec<Told>,
    /// The number of records processed.
    pub done: u64,
    /// The number of records that expired before they were fetched.
    pub skipped: u64,
}

impl Reader {
    /// Returns the record being processed, with its partition and offset.
    pub fn at_work(&self) -> Option<(u32, u64, Entry)> {
        self.fetched.front().copied().filter(|_| !self.waits)
    }

    /// Drops the current assignment and joins or rejoins the group.
    pub fn join<P>(&mut self, port: &mut P, coordinator: NodeId)
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        self.generation = None;
        self.places.clear();
        self.behind.clear();
        self.fetched.clear();
        self.waits = false;
        for timer in [Timer::Poll, Timer::Worked, Timer::Unconfirmed, Timer::Heartbeat] {
            port.cancel(&timer);
        }
        port.send(coordinator, Message::JoinGroup);
        port.set(Timer::Join, PATIENCE);
    }

    /// Handles a message. `leader` maps a partition to its broker.
    pub fn on_message<P>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        (coordinator, leader): (NodeId, impl Fn(u32) -> Option<NodeId>),
        message: &Message,
    ) -> Option<Order>
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        match message {
            Message::Assigned { generation, partitions } if self.generation.is_none_or(|own| own < *generation) => {
                self.generation = Some(*generation);
                self.places = partitions.iter().copied().collect();
                self.committed = self.places.clone();
                self.behind.clear();
                self.fetched.clear();
                self.waits = false;
                port.cancel(&Timer::Worked);
                port.cancel(&Timer::Unconfirmed);
                port.cancel(&Timer::Join);
                port.set(Timer::Heartbeat, rules.heartbeat);
                self.poll(port, rules, leader);
            }
            Message::Rebalance if self.generation.is_some() => {
                self.commit(port, coordinator);
                self.join(port, coordinator);
            }
            Message::Fenced if self.generation.is_some() => self.join(port, coordinator),
            Message::Records { partition, from, entries, end } => {
                let own = self.places.get(partition).copied();
                // Ignore stale replies, such as those to fetches from before a rebalance.
                if !self.fetched.is_empty() || own.is_none_or(|place| place > *from) {
                    return None;
                }
                self.skipped += from - own.unwrap_or(*from);
                self.places.insert(*partition, *from);
                self.behind.insert(*partition, end.saturating_sub(*from));
                if entries.is_empty() {
                    port.set(Timer::Poll, rules.poll);
                    return None;
                }
                let each = entries.iter().enumerate();
                self.fetched = each.map(|(n, entry)| (*partition, from + n as u64, *entry)).collect();
                if rules.commits == Commits::Before {
                    self.waits = true;
                    let (generation, partition) = (self.generation?, *partition);
                    let offset = from + entries.len() as u64;
                    self.committed.insert(partition, offset);
                    port.send(coordinator, Message::Commit { generation, partition, offset });
                    port.set(Timer::Poll, PATIENCE);
                } else {
                    port.cancel(&Timer::Poll);
                    port.set(Timer::Worked, rules.work);
                }
            }
            Message::Committed { .. } if self.waits => {
                self.waits = false;
                port.cancel(&Timer::Poll);
                port.set(Timer::Worked, rules.work);
            }
            _ => {}
        }
        None
    }

    /// Handles an expired timer.
    pub fn on_timer<P>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        (coordinator, leader): (NodeId, impl Fn(u32) -> Option<NodeId>),
        timer: Timer,
    ) -> Option<Order>
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        match timer {
            Timer::Join => self.join(port, coordinator),
            Timer::Poll => {
                // Drop any batch whose commit is still unacknowledged.
                self.fetched.clear();
                self.waits = false;
                self.poll(port, rules, leader);
            }
            Timer::Worked | Timer::Unconfirmed => {
                let (_, _, entry) = self.at_work()?;
                port.set(Timer::Unconfirmed, PATIENCE);
                return Some(Order::Apply(entry.item));
            }
            Timer::Heartbeat => {
                if let Some(generation) = self.generation {
                    port.send(coordinator, Message::Heartbeat { generation });
                    port.set(Timer::Heartbeat, rules.heartbeat);
                }
            }
        }
        None
    }

    /// Advances past the current record once its effect has been applied.
    pub fn applied<P>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        (coordinator, leader): (NodeId, impl Fn(u32) -> Option<NodeId>),
        item: Item,
    ) where
        P: Port<Message = Message, Timer = Timer>,
    {
        let Some((partition, offset, _)) = self.at_work().filter(|(_, _, entry)| entry.item == item) else { return };
        port.cancel(&Timer::Unconfirmed);
        self.fetched.pop_front();
        self.done += 1;
        self.told.push(Told::Did { partition, offset, item });
        self.places.insert(partition, offset + 1);
        self.behind.get_mut(&partition).into_iter().for_each(|behind| *behind = behind.saturating_sub(1));
        if rules.commits == Commits::After {
            self.commit(port, coordinator);
        }
        if !self.fetched.is_empty() {
            return port.set(Timer::Worked, rules.work);
        }
        self.poll(port, rules, leader);
    }

    /// Commits the offset of each partition that has advanced.
    fn commit<P: Port<Message = Message>>(&mut self, port: &mut P, coordinator: NodeId) {
        let Some(generation) = self.generation else { return };
        for (partition, offset) in self.places.iter() {
            if self.committed.get(partition).is_none_or(|committed| committed < offset) {
                port.send(coordinator, Message::Commit { generation, partition: *partition, offset: *offset });
            }
        }
        for (partition, offset) in self.places.iter() {
            let further = self.committed.get(partition).is_none_or(|committed| committed < offset);
            if further {
                self.committed.insert(*partition, *offset);
            }
        }
    }

    /// Fetches from the next assigned partition, round-robin.
    fn poll<P>(&mut self, port: &mut P, rules: &Rules, leader: impl Fn(u32) -> Option<NodeId>)
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        if self.places.is_empty() {
            return;
        }
        self.turn = (self.turn + 1) % self.places.len();
        if let Some((partition, offset)) = self.places.iter().nth(self.turn)
            && let Some(leader) = leader(*partition)
        {
            port.send(leader, Message::Fetch { partition: *partition, offset: *offset, most: rules.most });
        }
        port.set(Timer::Poll, PATIENCE);
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::common::testing::Desk;

    type Tested = Desk<Message, Timer, ()>;
    const BROKER: NodeId = NodeId(1);
    const RULES: Rules = Rules {
        commits: Commits::After,
        most: 10,
        work: Micros::ms(50),
        poll: Micros::ms(100),
        heartbeat: Micros::ms(500),
    };

    fn entry(number: u64) -> Entry {
        Entry { item: 5 << 32 | number, key: number }
    }

    fn receive(reader: &mut Reader, desk: &mut Tested, rules: &Rules, message: &Message) -> Vec<&'static str> {
        use crate::systems::log::protocol::Wire;
        reader.on_message(desk, rules, (BROKER, |_| Some(BROKER)), message);
        desk.sent().iter().map(|(_, message)| message.name()).collect()
    }

    fn records(from: u64) -> Message {
        let entries: Rc<[Entry]> = Rc::from([entry(1), entry(2)]);
        Message::Records { partition: 0, from, entries, end: from + 2 }
    }

    #[test]
    fn commits_after_or_before_processing() {
        for (commits, then) in [
            (Commits::After, [&[][..], &["Commit", "Commit", "Fetch"][..]]),
            (Commits::Before, [&["Commit"], &["Fetch"]]),
        ] {
            let rules = Rules { commits, ..RULES };
            let (mut desk, mut reader) = (Tested::new(3), Reader::default());
            reader.join(&mut desk, BROKER);
            desk.sent();
            let assigned = Message::Assigned { generation: 4, partitions: [(0, 7)].into() };
            assert_eq!(receive(&mut reader, &mut desk, &rules, &assigned), ["Fetch"]);
            assert_eq!(receive(&mut reader, &mut desk, &rules, &records(7)), then[0]);
            receive(&mut reader, &mut desk, &rules, &Message::Committed { partition: 0, offset: 9 });
            for number in [1, 2] {
                let order = reader.on_timer(&mut desk, &rules, (BROKER, |_| Some(BROKER)), Timer::Worked);
                assert_eq!(order, Some(Order::Apply(entry(number).item)));
                reader.applied(&mut desk, &rules, (BROKER, |_| Some(BROKER)), entry(number).item);
            }
            let sent: Vec<&str> =
                desk.sent().iter().map(|(_, message)| crate::systems::log::protocol::Wire::name(message)).collect();
            assert_eq!(sent, then[1], "{commits:?}");
            assert_eq!(reader.places.get(&0), Some(&9));
        }
    }

    #[test]
    fn fenced_consumer_drops_its_records_and_rejoins() {
        let (mut desk, mut reader) = (Tested::new(3), Reader::default());
        reader.join(&mut desk, BROKER);
        receive(&mut reader, &mut desk, &RULES, &Message::Assigned { generation: 4, partitions: [(0, 0)].into() });
        receive(&mut reader, &mut desk, &RULES, &records(0));
        assert!(reader.at_work().is_some());
        assert_eq!(receive(&mut reader, &mut desk, &RULES, &Message::Fenced), ["JoinGroup"]);
        assert!(reader.at_work().is_none() && reader.generation.is_none());
    }
}
