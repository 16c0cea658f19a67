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

use crate::common::incarnation::format_serial;
use crate::common::multiset::Multiset;
use crate::common::rpc::IDS_PER_INCARNATION;
use crate::model::{Family, MessageRole, WireMessage};
use crate::sim::{Disk, ItemId, Micros, NodeId, Port, SortedMap, Time, Unhashed};

/// The maximum number of messages in a queue. Further messages are refused.
pub const MAX_MESSAGES: usize = 100_000;
/// The number of recent message IDs that are kept for deduplication.
pub const DEDUP_WINDOW: usize = 4_096;
/// The maximum number of dead letters. Further ones are discarded. It exceeds the number of messages that the
/// at-least-once check tracks, so the check never takes a discarded one for a lost one.
pub const MAX_DEAD_LETTERS: usize = 16_384;

/// A message between a broker, a consumer and a ledger.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A consumer polls for a message.
    Receive,
    /// The broker delivers a message, which is now invisible to other consumers.
    Deliver {
        item: ItemId,
        /// The number of deliveries, including this one.
        receives: u32,
    },
    /// The broker has no visible message.
    Empty,
    /// A consumer acknowledges a processed message.
    Delete { item: ItemId },
    /// A consumer requests that the ledger record a message's effect.
    Apply { item: ItemId },
    /// The ledger confirms that the effect is durable.
    Applied { item: ItemId },
}

/// Returns a message's display name, made of its sequence number and its producer.
pub fn label(item: ItemId) -> String {
    tr!("message {} of {}", serial(item), producer(item))
}

/// Returns the node that produced a message.
pub fn producer(item: ItemId) -> NodeId {
    NodeId((item >> 32) as u32)
}

/// Returns a message's per-producer sequence number.
pub fn number(item: ItemId) -> u64 {
    item & 0xffff_ffff
}

/// Formats that number. A producer starts a new range of numbers at each restart.
fn serial(item: ItemId) -> String {
    format_serial(number(item), IDS_PER_INCARNATION)
}

impl Message {
    /// Returns the queued message that this protocol message refers to, if any.
    pub(super) fn item(&self) -> Option<ItemId> {
        match self {
            Message::Receive | Message::Empty => None,
            Message::Deliver { item, .. }
            | Message::Delete { item }
            | Message::Apply { item }
            | Message::Applied { item } => Some(*item),
        }
    }
}

impl WireMessage for Message {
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
    fn label(&self) -> String {
        match self {
            Message::Receive => tr!("any messages?"),
            Message::Deliver { item, receives: 0 | 1 } => tr!("deliver #{}", serial(*item)),
            Message::Deliver { item, .. } => tr!("redeliver #{}", serial(*item)),
            Message::Empty => tr!("no messages"),
            Message::Delete { item } => tr!("ack #{}", serial(*item)),
            Message::Apply { item } => tr!("apply #{}", serial(*item)),
            Message::Applied { item } => tr!("#{} applied", serial(*item)),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Receive | Message::Empty => MessageRole::Beat,
            Message::Deliver { .. } | Message::Apply { .. } => MessageRole::Request,
            Message::Delete { .. } | Message::Applied { .. } => MessageRole::Accept,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields: Vec<_> =
            self.item().map(|item| ("message", tr!("{} of {}", serial(item), producer(item)))).into_iter().collect();
        if let Message::Deliver { receives, .. } = self {
            fields.push(("receives", receives.to_string()));
        }
        fields
    }
    fn carries(&self, item: ItemId) -> bool {
        // An acknowledgment is not a copy: the message cannot be processed from it.
        matches!(self, Message::Deliver { item: carried, .. } | Message::Apply { item: carried } if *carried == item)
    }
}

crate::choice! {
    /// The delivery guarantee of a queue.
    pub enum DeliveryMode {
        /// The queue deletes a message after the consumer acknowledges it. A crash can cause a duplicate delivery.
        WhenDone = "when-done",
        /// The queue deletes a message before delivering it. A consumer crash can lose the message.
        BeforeDelivery = "before-delivery",
    }
}

crate::choice! {
    /// The point at which a queue acknowledges a message to its producer.
    pub enum AckPolicy {
        /// The queue acknowledges a message after writing it to disk.
        AfterDisk = "after-disk",
        /// Injected bug: the queue acknowledges a message before writing it to disk, so a crash can lose it.
        BeforeDisk = "before-disk",
    }
}

#[derive(Clone, Copy, Debug)]
pub struct BrokerConfig {
    /// The visibility timeout.
    pub visibility: Micros,
    /// The number of deliveries after which a message becomes a dead letter, or 0 for no limit.
    pub max_receives: u32,
    /// When a message is deleted.
    pub deletes: DeliveryMode,
    /// When the producer is acknowledged.
    pub answers: AckPolicy,
    /// The maximum number of messages, including invisible ones. At most [`MAX_MESSAGES`].
    pub capacity: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct QueueDisk {
    /// The delivery count of each message.
    pub(super) messages: SortedMap<ItemId, u32>,
    pub(super) dead_letters: SortedMap<ItemId, u32>,
    /// The most recently enqueued IDs, including dead and deleted messages, for deduplication.
    recent_ids: VecDeque<ItemId>,
}

/// A write to the broker's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Enqueues a message.
    Put(ItemId),
    /// Sets a message's delivery count.
    Received(ItemId, u32),
    /// Deletes a message.
    Gone(ItemId),
    /// Moves a message to the dead-letter queue.
    Dead(ItemId),
}

impl Disk for QueueDisk {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Put(item) => {
                self.messages.insert(item, 0);
                if self.recent_ids.len() >= DEDUP_WINDOW {
                    self.recent_ids.pop_front();
                }
                self.recent_ids.push_back(item);
            }
            Write::Received(item, receives) => {
                if let Some(count) = self.messages.get_mut(&item) {
                    *count = receives;
                }
            }
            Write::Gone(item) => _ = self.messages.remove(&item),
            Write::Dead(item) => {
                let receives = self.messages.remove(&item).unwrap_or(0);
                if self.dead_letters.len() < MAX_DEAD_LETTERS {
                    self.dead_letters.insert(item, receives);
                }
            }
        }
    }
    fn carries(&self, item: ItemId) -> bool {
        self.messages.contains_key(&item) || self.dead_letters.contains_key(&item)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A message is durable. Includes its sender and the sender's request number.
    Stored(ItemId, NodeId, u64),
    /// A message's visibility timeout has expired.
    Visible(ItemId),
    /// A message's deletion is durable, so it can be delivered to this consumer (at-most-once delivery).
    Forgotten(ItemId, NodeId),
}

/// The port through which a broker sends messages, sets timers and writes to disk.
pub type QueuePort<'a> = dyn Port<Message = Message, Timer = Timer, Write = Write> + 'a;

/// An event for the hosting component to handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    Nothing,
    /// A message was accepted. The host must acknowledge this producer's request number.
    Accepted(ItemId, NodeId, u64),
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
    receive_counts: SortedMap<ItemId, u32>,
    /// The visible messages in FIFO order, each with the local time at which it became visible.
    pub(super) visible: VecDeque<(ItemId, Time)>,
    /// The messages that are delivered but not deleted, each with its consumer.
    pub(super) in_flight: SortedMap<ItemId, NodeId>,
    dead_letters: usize,
    recent_ids: VecDeque<ItemId>,
    /// The IDs in `visible`. A retry after the deduplication window adds an ID a second time.
    visible_ids: Unhashed<Multiset<ItemId>>,
}

impl Broker {
    /// Recovers a broker from its disk. All messages become visible at `now`.
    pub fn boot(disk: &QueueDisk, now: Time) -> Broker {
        let mut broker = Broker {
            receive_counts: disk.messages.clone(),
            dead_letters: disk.dead_letters.len(),
            recent_ids: disk.recent_ids.clone(),
            ..Broker::default()
        };
        for item in disk.messages.keys() {
            broker.push_visible(*item, now);
        }
        broker
    }

    fn push_visible(&mut self, item: ItemId, now: Time) {
        self.visible.push_back((item, now));
        self.visible_ids.0.insert(item);
    }

    fn pop_visible(&mut self) -> Option<(ItemId, Time)> {
        let (item, since) = self.visible.pop_front()?;
        self.visible_ids.0.remove_one(item);
        Some((item, since))
    }

    /// Searches from the back, because a late deletion is of a message that has just become visible again.
    fn remove_visible(&mut self, item: ItemId) {
        for _ in 0..self.visible_ids.0.remove_all(item) {
            if let Some(index) = self.visible.iter().rposition(|(other, _)| *other == item) {
                self.visible.remove(index);
            }
        }
    }

    /// Returns the numbers of visible, invisible and dead messages.
    pub fn counts(&self) -> (usize, usize, usize) {
        (self.visible.len(), self.in_flight.len(), self.dead_letters)
    }

    /// Enqueues a message, unless it is a duplicate or the queue is full.
    pub fn put(
        &mut self,
        port: &mut QueuePort,
        config: &BrokerConfig,
        item: ItemId,
        from: NodeId,
        request_id: u64,
    ) -> Outcome {
        if self.recent_ids.contains(&item) {
            // A retry. Acknowledge it unless the write is still in flight, in which case the producer retries again.
            let is_stored = !self.receive_counts.contains_key(&item) || self.visible_ids.0.contains(item);
            let can_ack = is_stored || self.in_flight.contains_key(&item);
            return if can_ack { Outcome::Accepted(item, from, request_id) } else { Outcome::Nothing };
        }
        if self.receive_counts.len() >= config.capacity {
            return Outcome::Full;
        }
        if self.recent_ids.len() >= DEDUP_WINDOW {
            self.recent_ids.pop_front();
        }
        self.recent_ids.push_back(item);
        self.receive_counts.insert(item, 0);
        if config.answers == AckPolicy::BeforeDisk {
            port.persist(Write::Put(item), None);
            self.push_visible(item, port.now());
            return Outcome::Accepted(item, from, request_id);
        }
        port.persist(Write::Put(item), Some(Timer::Stored(item, from, request_id)));
        Outcome::Nothing
    }

    /// Delivers the next visible message to a consumer, or replies that there is none.
    pub fn receive(&mut self, port: &mut QueuePort, config: &BrokerConfig, from: NodeId) -> Outcome {
        while let Some((item, visible_since)) = self.pop_visible() {
            let Some(receives) = self.receive_counts.get_mut(&item) else { continue };
            if config.max_receives > 0 && *receives >= config.max_receives {
                self.dead_letter(port, item);
                continue;
            }
            *receives += 1;
            let receives = *receives;
            // The clock may have been set back.
            let waited = Micros(port.now().0.saturating_sub(visible_since.0));
            self.in_flight.insert(item, from);
            if config.deletes == DeliveryMode::BeforeDelivery {
                port.persist(Write::Gone(item), Some(Timer::Forgotten(item, from)));
                return Outcome::Delivered { waited, again: false };
            }
            port.persist(Write::Received(item, receives), None);
            port.set(Timer::Visible(item), config.visibility);
            port.send(from, Message::Deliver { item, receives });
            return Outcome::Delivered { waited, again: receives > 1 };
        }
        port.send(from, Message::Empty);
        Outcome::Nothing
    }

    fn dead_letter(&mut self, port: &mut QueuePort, item: ItemId) {
        self.receive_counts.remove(&item);
        self.dead_letters = (self.dead_letters + 1).min(MAX_DEAD_LETTERS);
        port.persist(Write::Dead(item), None);
        port.note(tr!("moves {} to the dead-letter queue after too many deliveries", label(item)));
    }

    /// Deletes a processed message.
    pub fn delete(&mut self, port: &mut QueuePort, item: ItemId) {
        if self.receive_counts.remove(&item).is_none() {
            return;
        }
        port.cancel(&Timer::Visible(item));
        if self.in_flight.remove(&item).is_none() {
            self.remove_visible(item);
        }
        port.persist(Write::Gone(item), None);
    }

    /// Handles a visibility timeout or a completed disk write.
    pub fn on_timer(&mut self, port: &mut QueuePort, timer: Timer) -> Outcome {
        match timer {
            Timer::Stored(item, from, request_id) => {
                self.push_visible(item, port.now());
                Outcome::Accepted(item, from, request_id)
            }
            Timer::Visible(item) => match self.in_flight.remove(&item) {
                Some(_) => {
                    self.push_visible(item, port.now());
                    Outcome::Visible
                }
                None => Outcome::Nothing,
            },
            Timer::Forgotten(item, to) => {
                self.receive_counts.remove(&item);
                self.in_flight.remove(&item);
                port.send(to, Message::Deliver { item, receives: 1 });
                Outcome::Nothing
            }
        }
    }

    /// Returns whether a message is in memory. The disk may lack it while its write or its deletion is in progress.
    pub fn carries(&self, item: ItemId) -> bool {
        self.receive_counts.contains_key(&item)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::MockPort;

    const CONFIG: BrokerConfig = BrokerConfig {
        visibility: Micros::secs(4),
        max_receives: 2,
        deletes: DeliveryMode::WhenDone,
        answers: AckPolicy::AfterDisk,
        capacity: 3,
    };
    const PRODUCER: NodeId = NodeId(1);

    /// A broker with a mock port and a disk.
    struct Fixture {
        broker: Broker,
        port: MockPort<Message, Timer, Write>,
        disk: QueueDisk,
    }

    fn fixture() -> Fixture {
        Fixture { broker: Broker::default(), port: MockPort::new(9), disk: QueueDisk::default() }
    }

    impl Fixture {
        /// Completes all pending writes.
        fn flush(&mut self) -> Vec<Outcome> {
            let writes = std::mem::take(&mut self.port.writes);
            let mut outcomes = Vec::new();
            for (write, timer) in writes {
                self.disk.apply(write);
                outcomes.extend(timer.map(|timer| self.broker.on_timer(&mut self.port, timer)));
            }
            outcomes
        }
        fn put(&mut self, item: ItemId) {
            assert_eq!(self.broker.put(&mut self.port, &CONFIG, item, PRODUCER, item), Outcome::Nothing);
            assert_eq!(self.flush(), [Outcome::Accepted(item, PRODUCER, item)]);
        }
        fn receive(&mut self, config: &BrokerConfig, consumer: u32) -> Vec<(NodeId, Message)> {
            self.broker.receive(&mut self.port, config, NodeId(consumer));
            self.port.take_sent()
        }
    }

    fn delivered(consumer: u32, item: ItemId, receives: u32) -> Vec<(NodeId, Message)> {
        vec![(NodeId(consumer), Message::Deliver { item, receives })]
    }

    #[test]
    fn message_is_invisible_until_deleted_or_timed_out() {
        let mut fixture = fixture();
        fixture.put(5);
        assert_eq!(fixture.receive(&CONFIG, 7), delivered(7, 5, 1));
        assert_eq!(fixture.receive(&CONFIG, 8), [(NodeId(8), Message::Empty)]);
        assert_eq!(fixture.port.timers[0].1.0, 4_000_000);
        assert_eq!(fixture.broker.on_timer(&mut fixture.port, Timer::Visible(5)), Outcome::Visible);
        assert_eq!(fixture.receive(&CONFIG, 8), delivered(8, 5, 2));
        // The first consumer was only slow, and its deletion still counts.
        fixture.broker.delete(&mut fixture.port, 5);
        fixture.flush();
        assert_eq!((fixture.broker.counts(), fixture.disk.messages.len()), ((0, 0, 0), 0));
        assert!(fixture.port.timers.is_empty());
    }

    #[test]
    fn late_deletion_removes_every_visible_entry_of_a_message() {
        let mut fixture = fixture();
        let config = BrokerConfig { capacity: MAX_MESSAGES, ..CONFIG };
        let last = DEDUP_WINDOW as u64 + 2;
        // The retries of 1 and 2 come after the deduplication window.
        for item in (1..=last).chain([1, 2]) {
            fixture.broker.put(&mut fixture.port, &config, item, PRODUCER, item);
        }
        fixture.flush();
        assert_eq!(fixture.receive(&config, 7), delivered(7, 1, 1));
        fixture.broker.on_timer(&mut fixture.port, Timer::Visible(1));
        assert_eq!(fixture.broker.counts(), (DEDUP_WINDOW + 4, 0, 0));
        fixture.broker.delete(&mut fixture.port, 1);
        fixture.broker.delete(&mut fixture.port, 2);
        assert!(fixture.broker.visible.iter().map(|(item, _)| *item).eq(3..=last));
        assert!((1..=last).all(|item| fixture.broker.visible_ids.0.contains(item) == (item >= 3)));
    }

    #[test]
    fn message_is_dead_lettered_after_max_receives() {
        let mut fixture = fixture();
        fixture.put(5);
        for receives in 1..=2 {
            assert_eq!(fixture.receive(&CONFIG, 7), delivered(7, 5, receives));
            fixture.broker.on_timer(&mut fixture.port, Timer::Visible(5));
        }
        assert_eq!(fixture.receive(&CONFIG, 7), [(NodeId(7), Message::Empty)]);
        fixture.flush();
        assert_eq!((fixture.broker.counts(), fixture.disk.dead_letters.len()), ((0, 0, 1), 1));
        assert!(fixture.disk.carries(5), "a dead letter is not lost");
        assert_eq!(fixture.port.notes, ["moves message 5 of @0 to the dead-letter queue after too many deliveries"]);
    }

    #[test]
    fn only_durable_messages_are_delivered_and_survive_a_crash() {
        let mut fixture = fixture();
        fixture.put(5);
        assert_eq!(fixture.broker.put(&mut fixture.port, &CONFIG, 6, PRODUCER, 6), Outcome::Nothing);
        assert_eq!(fixture.receive(&CONFIG, 7), delivered(7, 5, 1));
        assert_eq!(fixture.receive(&CONFIG, 7), [(NodeId(7), Message::Empty)], "6 is not durable yet");
        // The broker crashes before these writes complete.
        fixture.broker = Broker::boot(&fixture.disk, Time::ZERO);
        assert_eq!(fixture.receive(&CONFIG, 8), delivered(8, 5, 1));
        // The producer retries 5, which is a duplicate, and 6, which was lost.
        assert_eq!(fixture.broker.put(&mut fixture.port, &CONFIG, 5, PRODUCER, 9), Outcome::Accepted(5, PRODUCER, 9));
        assert_eq!(fixture.broker.put(&mut fixture.port, &CONFIG, 6, PRODUCER, 10), Outcome::Nothing);
    }

    #[test]
    fn full_queue_refuses_until_a_message_is_deleted() {
        let mut fixture = fixture();
        (1..=3).for_each(|item| fixture.put(item));
        let put_fourth = |fixture: &mut Fixture| fixture.broker.put(&mut fixture.port, &CONFIG, 4, PRODUCER, 4);
        fixture.receive(&CONFIG, 7);
        assert_eq!(put_fourth(&mut fixture), Outcome::Full, "in-flight messages count toward the capacity");
        fixture.broker.delete(&mut fixture.port, 1);
        assert_eq!(put_fourth(&mut fixture), Outcome::Nothing, "the write is pending");
    }

    #[test]
    fn at_most_once_mode_deletes_durably_before_delivery() {
        let mut fixture = fixture();
        fixture.put(5);
        let config = BrokerConfig { deletes: DeliveryMode::BeforeDelivery, ..CONFIG };
        assert_eq!(fixture.receive(&config, 7), []);
        fixture.flush();
        assert_eq!((fixture.port.take_sent(), fixture.disk.messages.len()), (delivered(7, 5, 1), 0));
        assert_eq!(fixture.receive(&config, 8), [(NodeId(8), Message::Empty)]);
    }

    #[test]
    fn acknowledging_before_the_write_loses_the_message_in_a_crash() {
        let mut fixture = fixture();
        let config = BrokerConfig { answers: AckPolicy::BeforeDisk, ..CONFIG };
        assert_eq!(fixture.broker.put(&mut fixture.port, &config, 5, PRODUCER, 5), Outcome::Accepted(5, PRODUCER, 5));
        fixture.broker = Broker::boot(&fixture.disk, Time::ZERO);
        assert!(!fixture.disk.carries(5) && !fixture.broker.carries(5));
    }
}
