//! A message queue with a visibility timeout. Messages and settings are named as in Amazon Simple Queue Service (SQS).
//!
//! Receiving a message does not remove it, but hides it from other consumers until the visibility timeout. The consumer
//! deletes it after processing. Otherwise it becomes visible again and is redelivered. Every message is therefore
//! processed at least once, and again if processing outlasts the timeout or the deletion is lost. After too many
//! unsuccessful deliveries, a message moves to the dead-letter queue.
//!
//! A message is durable before it is acknowledged. Visibility need not be durable: a crash makes all messages visible,
//! which is an ordinary redelivery. A producer's retries are deduplicated by message ID.
//!
//! Simplifications: there is one broker with one disk, whereas SQS replicates. Consumers use short polling instead of
//! long polling. Any consumer that has processed a message may delete it, even if it has since been redelivered.

use std::collections::VecDeque;

use crate::model::{Family, Form, Wire};
use crate::sim::{Disk, Item, Micros, NodeId, Port, Table, Time};

/// The maximum number of messages in a queue. Further messages are refused.
pub const MAX_MESSAGES: usize = 100_000;
/// The number of recent message IDs that are kept for deduplication.
pub const MAX_SEEN: usize = 4_096;
/// The maximum number of dead letters. At the limit, the one with the lowest ID is evicted.
pub const MAX_DEAD: usize = 4_096;

/// A message between a broker, a consumer and a ledger.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A consumer polls for a message.
    Receive,
    /// The broker delivers a message, which is now invisible to other consumers.
    Deliver {
        item: Item,
        /// The number of deliveries, including this one.
        receives: u32,
    },
    /// The broker has no visible message.
    Empty,
    /// A consumer acknowledges a processed message.
    Delete { item: Item },
    /// A consumer requests that the ledger record a message's effect.
    Apply { item: Item },
    /// The ledger confirms that the effect is durable.
    Applied { item: Item },
}

/// Returns a message's display name, made of its sequence number and its producer.
pub fn label(item: Item) -> String {
    tr!("message {} of {}", number(item), producer(item))
}

/// Returns the node that produced a message.
pub fn producer(item: Item) -> NodeId {
    NodeId((item >> 32) as u32)
}

/// Returns a message's per-producer sequence number.
pub fn number(item: Item) -> u64 {
    item & 0xffff_ffff
}

impl Message {
    /// Returns the queued message that this protocol message refers to, if any.
    fn item(&self) -> Option<Item> {
        match self {
            Message::Receive | Message::Empty => None,
            Message::Deliver { item, .. }
            | Message::Delete { item }
            | Message::Apply { item }
            | Message::Applied { item } => Some(*item),
        }
    }
}

impl Wire for Message {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self {
            Message::Receive => "Receive",
            Message::Deliver { .. } => "Deliver",
            Message::Empty => "Empty",
            Message::Delete { .. } => "Delete",
            Message::Apply { .. } => "Apply",
            Message::Applied { .. } => "Applied",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Receive | Message::Empty => Form::Beat,
            Message::Deliver { .. } | Message::Apply { .. } => Form::Request,
            Message::Delete { .. } | Message::Applied { .. } => Form::Accept,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields: Vec<_> =
            self.item().map(|item| ("message", tr!("{} of {}", number(item), producer(item)))).into_iter().collect();
        if let Message::Deliver { receives, .. } = self {
            fields.push(("receives", receives.to_string()));
        }
        fields
    }
    fn carries(&self, item: Item) -> bool {
        // An acknowledgment is not a copy: the message cannot be processed from it.
        matches!(self, Message::Deliver { item: of, .. } | Message::Apply { item: of } if *of == item)
    }
}

crate::choice! {
    /// The delivery guarantee of a queue.
    pub enum Deletes {
        /// The queue deletes a message after the consumer acknowledges it. A crash can cause a duplicate delivery.
        WhenDone = "when-done",
        /// The queue deletes a message before delivering it. A consumer crash can lose the message.
        BeforeDelivery = "before-delivery",
    }
}

crate::choice! {
    /// The point at which a queue acknowledges a message to its producer.
    pub enum Answers {
        /// The queue acknowledges a message after writing it to disk.
        AfterDisk = "after-disk",
        /// Injected bug: the queue acknowledges a message before writing it to disk, so a crash can lose it.
        BeforeDisk = "before-disk",
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Manner {
    /// The visibility timeout.
    pub visibility: Micros,
    /// The number of deliveries after which a message becomes a dead letter, or 0 for no limit.
    pub max_receives: u32,
    /// When a message is deleted.
    pub deletes: Deletes,
    /// When the producer is acknowledged.
    pub answers: Answers,
    /// The maximum number of messages, including invisible ones. At most [`MAX_MESSAGES`].
    pub capacity: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Shelf {
    /// The delivery count of each message.
    pub(super) messages: Table<Item, u32>,
    pub(super) dead: Table<Item, u32>,
    /// The most recently enqueued IDs, including dead and deleted messages, for deduplication.
    seen: VecDeque<Item>,
}

/// A write to the broker's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Enqueues a message.
    Put(Item),
    /// Sets a message's delivery count.
    Received(Item, u32),
    /// Deletes a message.
    Gone(Item),
    /// Moves a message to the dead-letter queue.
    Dead(Item),
}

impl Disk for Shelf {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Put(item) => {
                self.messages.insert(item, 0);
                if self.seen.len() >= MAX_SEEN {
                    self.seen.pop_front();
                }
                self.seen.push_back(item);
            }
            Write::Received(item, receives) => {
                if let Some(known) = self.messages.get_mut(&item) {
                    *known = receives;
                }
            }
            Write::Gone(item) => _ = self.messages.remove(&item),
            Write::Dead(item) => {
                let receives = self.messages.remove(&item).unwrap_or(0);
                if self.dead.len() >= MAX_DEAD {
                    let oldest = self.dead.keys().next().copied();
                    oldest.and_then(|oldest| self.dead.remove(&oldest));
                }
                self.dead.insert(item, receives);
            }
        }
    }
    fn carries(&self, item: Item) -> bool {
        self.messages.contains_key(&item) || self.dead.contains_key(&item)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A message is durable. Includes its sender and the sender's request number.
    Stored(Item, NodeId, u64),
    /// A message's visibility timeout has expired.
    Visible(Item),
    /// A message's deletion is durable, so it can be delivered to this consumer (at-most-once delivery).
    Forgotten(Item, NodeId),
}

/// The port through which a broker sends messages, sets timers and writes to disk.
pub type Host<'a> = dyn Port<Message = Message, Timer = Timer, Write = Write> + 'a;

/// An event for the hosting component to handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Nothing,
    /// A message was accepted. The host must acknowledge this producer's request number.
    Accepted(Item, NodeId, u64),
    /// A message was refused because the queue is full.
    Full,
    /// A message was assigned to a consumer.
    Delivered {
        /// How long the message had been visible.
        waited: Micros,
        /// Whether this is a redelivery.
        again: bool,
    },
    /// A message became visible again because it was not deleted in time.
    Visible,
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Broker {
    receives: Table<Item, u32>,
    /// The visible messages in FIFO order, each with the local time at which it became visible.
    pub(super) ready: VecDeque<(Item, Time)>,
    /// The messages that are delivered but not deleted, each with its consumer.
    pub(super) invisible: Table<Item, NodeId>,
    dead: usize,
    seen: VecDeque<Item>,
}

impl Broker {
    /// Recovers a broker from its disk. All messages become visible at `now`.
    pub fn boot(disk: &Shelf, now: Time) -> Broker {
        Broker {
            receives: disk.messages.clone(),
            ready: disk.messages.keys().map(|item| (*item, now)).collect(),
            invisible: Table::new(),
            dead: disk.dead.len(),
            seen: disk.seen.clone(),
        }
    }

    /// Returns the numbers of visible, invisible and dead messages.
    pub fn counts(&self) -> (usize, usize, usize) {
        (self.ready.len(), self.invisible.len(), self.dead)
    }

    /// Enqueues a message. `number` is the producer's request number.
    pub fn put(&mut self, port: &mut Host, manner: &Manner, item: Item, from: NodeId, number: u64) -> Outcome {
        if self.seen.contains(&item) {
            // A retry. Acknowledge it unless the write is still in flight, in which case the producer retries again.
            let stored = !self.receives.contains_key(&item) || self.ready.iter().any(|(ready, _)| *ready == item);
            let known = stored || self.invisible.contains_key(&item);
            return if known { Outcome::Accepted(item, from, number) } else { Outcome::Nothing };
        }
        if self.receives.len() >= manner.capacity {
            return Outcome::Full;
        }
        if self.seen.len() >= MAX_SEEN {
            self.seen.pop_front();
        }
        self.seen.push_back(item);
        self.receives.insert(item, 0);
        if manner.answers == Answers::BeforeDisk {
            port.persist(Write::Put(item), None);
            self.ready.push_back((item, port.now()));
            return Outcome::Accepted(item, from, number);
        }
        port.persist(Write::Put(item), Some(Timer::Stored(item, from, number)));
        Outcome::Nothing
    }

    /// Delivers the next visible message to a consumer, or replies that there is none.
    pub fn receive(&mut self, port: &mut Host, manner: &Manner, from: NodeId) -> Outcome {
        while let Some((item, since)) = self.ready.pop_front() {
            let Some(receives) = self.receives.get_mut(&item) else { continue };
            if manner.max_receives > 0 && *receives >= manner.max_receives {
                self.dead_letter(port, item);
                continue;
            }
            *receives += 1;
            let receives = *receives;
            // The clock may have been set back.
            let waited = Micros(port.now().0.saturating_sub(since.0));
            self.invisible.insert(item, from);
            if manner.deletes == Deletes::BeforeDelivery {
                port.persist(Write::Gone(item), Some(Timer::Forgotten(item, from)));
                return Outcome::Delivered { waited, again: false };
            }
            port.persist(Write::Received(item, receives), None);
            port.set(Timer::Visible(item), manner.visibility);
            port.send(from, Message::Deliver { item, receives });
            return Outcome::Delivered { waited, again: receives > 1 };
        }
        port.send(from, Message::Empty);
        Outcome::Nothing
    }

    fn dead_letter(&mut self, port: &mut Host, item: Item) {
        self.receives.remove(&item);
        self.dead = (self.dead + 1).min(MAX_DEAD);
        port.persist(Write::Dead(item), None);
        port.note(tr!("moves {} to the dead-letter queue after too many deliveries", label(item)));
    }

    /// Deletes a processed message.
    pub fn delete(&mut self, port: &mut Host, item: Item) {
        if self.receives.remove(&item).is_none() {
            return;
        }
        port.cancel(&Timer::Visible(item));
        if self.invisible.remove(&item).is_none() {
            self.ready.retain(|(ready, _)| *ready != item);
        }
        port.persist(Write::Gone(item), None);
    }

    /// Handles a visibility timeout or a completed disk write.
    pub fn on_timer(&mut self, port: &mut Host, timer: Timer) -> Outcome {
        match timer {
            Timer::Stored(item, from, number) => {
                self.ready.push_back((item, port.now()));
                Outcome::Accepted(item, from, number)
            }
            Timer::Visible(item) => match self.invisible.remove(&item) {
                Some(_) => {
                    self.ready.push_back((item, port.now()));
                    Outcome::Visible
                }
                None => Outcome::Nothing,
            },
            Timer::Forgotten(item, to) => {
                self.receives.remove(&item);
                self.invisible.remove(&item);
                port.send(to, Message::Deliver { item, receives: 1 });
                Outcome::Nothing
            }
        }
    }

    /// Returns whether a message is in memory. The disk may lack it while its write or its deletion is in progress.
    pub fn carries(&self, item: Item) -> bool {
        self.receives.contains_key(&item)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;

    const MANNER: Manner = Manner {
        visibility: Micros::secs(4),
        max_receives: 2,
        deletes: Deletes::WhenDone,
        answers: Answers::AfterDisk,
        capacity: 3,
    };
    const PRODUCER: NodeId = NodeId(1);

    /// A broker with a mock port and a disk.
    struct Bench {
        broker: Broker,
        desk: Desk<Message, Timer, Write>,
        disk: Shelf,
    }

    fn bench() -> Bench {
        Bench { broker: Broker::default(), desk: Desk::new(9), disk: Shelf::default() }
    }

    impl Bench {
        /// Completes all pending writes.
        fn flush(&mut self) -> Vec<Outcome> {
            let written = std::mem::take(&mut self.desk.writes);
            let mut outcomes = Vec::new();
            for (write, done) in written {
                self.disk.apply(write);
                outcomes.extend(done.map(|timer| self.broker.on_timer(&mut self.desk, timer)));
            }
            outcomes
        }
        fn put(&mut self, item: Item) {
            assert_eq!(self.broker.put(&mut self.desk, &MANNER, item, PRODUCER, item), Outcome::Nothing);
            assert_eq!(self.flush(), [Outcome::Accepted(item, PRODUCER, item)]);
        }
        fn receive(&mut self, manner: &Manner, consumer: u32) -> Vec<(NodeId, Message)> {
            self.broker.receive(&mut self.desk, manner, NodeId(consumer));
            self.desk.sent()
        }
    }

    fn delivered(consumer: u32, item: Item, receives: u32) -> Vec<(NodeId, Message)> {
        vec![(NodeId(consumer), Message::Deliver { item, receives })]
    }

    #[test]
    fn message_is_invisible_until_deleted_or_timed_out() {
        let mut bench = bench();
        bench.put(5);
        assert_eq!(bench.receive(&MANNER, 7), delivered(7, 5, 1));
        assert_eq!(bench.receive(&MANNER, 8), [(NodeId(8), Message::Empty)]);
        assert_eq!(bench.desk.timers[0].1.0, 4_000_000);
        assert_eq!(bench.broker.on_timer(&mut bench.desk, Timer::Visible(5)), Outcome::Visible);
        assert_eq!(bench.receive(&MANNER, 8), delivered(8, 5, 2));
        // The first consumer was only slow, and its deletion still counts.
        bench.broker.delete(&mut bench.desk, 5);
        bench.flush();
        assert_eq!((bench.broker.counts(), bench.disk.messages.len()), ((0, 0, 0), 0));
        assert!(bench.desk.timers.is_empty());
    }

    #[test]
    fn message_is_dead_lettered_after_max_receives() {
        let mut bench = bench();
        bench.put(5);
        for receives in 1..=2 {
            assert_eq!(bench.receive(&MANNER, 7), delivered(7, 5, receives));
            bench.broker.on_timer(&mut bench.desk, Timer::Visible(5));
        }
        assert_eq!(bench.receive(&MANNER, 7), [(NodeId(7), Message::Empty)]);
        bench.flush();
        assert_eq!((bench.broker.counts(), bench.disk.dead.len()), ((0, 0, 1), 1));
        assert!(bench.disk.carries(5), "a dead letter is not lost");
        assert_eq!(bench.desk.notes, ["moves message 5 of @0 to the dead-letter queue after too many deliveries"]);
    }

    #[test]
    fn nothing_is_accepted_or_delivered_before_the_disk_has_it_and_a_crash_makes_all_visible() {
        let mut bench = bench();
        bench.put(5);
        assert_eq!(bench.broker.put(&mut bench.desk, &MANNER, 6, PRODUCER, 6), Outcome::Nothing);
        assert_eq!(bench.receive(&MANNER, 7), delivered(7, 5, 1));
        assert_eq!(bench.receive(&MANNER, 7), [(NodeId(7), Message::Empty)], "6 is not durable yet");
        // The broker crashes before these writes complete.
        bench.broker = Broker::boot(&bench.disk, Time::ZERO);
        assert_eq!(bench.receive(&MANNER, 8), delivered(8, 5, 1));
        // The producer retries 5, which is a duplicate, and 6, which was lost.
        assert_eq!(bench.broker.put(&mut bench.desk, &MANNER, 5, PRODUCER, 9), Outcome::Accepted(5, PRODUCER, 9));
        assert_eq!(bench.broker.put(&mut bench.desk, &MANNER, 6, PRODUCER, 10), Outcome::Nothing);
    }

    #[test]
    fn a_full_queue_refuses_until_something_is_done() {
        let mut bench = bench();
        (1..=3).for_each(|item| bench.put(item));
        let one_more = |bench: &mut Bench| bench.broker.put(&mut bench.desk, &MANNER, 4, PRODUCER, 4);
        bench.receive(&MANNER, 7);
        assert_eq!(one_more(&mut bench), Outcome::Full, "in-flight messages count toward the capacity");
        bench.broker.delete(&mut bench.desk, 1);
        assert_eq!(one_more(&mut bench), Outcome::Nothing, "the write is pending");
    }

    #[test]
    fn at_most_once_mode_deletes_durably_before_delivery() {
        let mut bench = bench();
        bench.put(5);
        let manner = Manner { deletes: Deletes::BeforeDelivery, ..MANNER };
        assert_eq!(bench.receive(&manner, 7), []);
        bench.flush();
        assert_eq!((bench.desk.sent(), bench.disk.messages.len()), (delivered(7, 5, 1), 0));
        assert_eq!(bench.receive(&manner, 8), [(NodeId(8), Message::Empty)]);
    }

    #[test]
    fn acknowledging_before_the_write_loses_the_message_in_a_crash() {
        let mut bench = bench();
        let manner = Manner { answers: Answers::BeforeDisk, ..MANNER };
        assert_eq!(bench.broker.put(&mut bench.desk, &manner, 5, PRODUCER, 5), Outcome::Accepted(5, PRODUCER, 5));
        bench.broker = Broker::boot(&bench.disk, Time::ZERO);
        assert!(!bench.disk.carries(5) && !bench.broker.carries(5));
    }
}
