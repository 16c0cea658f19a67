//! The message sender: writes messages to the history, acknowledges them, and fans them out to the conversation.
//!
//! A sender needs no durable state, because it acknowledges only stored messages. The exception is
//! `Acknowledge::BeforeStore`, an injected bug that shows why the order matters.

use crate::common::health;
use crate::common::post::{Post, author};
use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Discipline, Dist, Item, Later, Look, Machine, Micros, NodeId, Table, Time, Work};
use crate::systems::operations;
use crate::systems::operations::protocol::Line;

use super::protocol::Why;
use super::{delivery, primary_backup, routing};

/// Maximum number of pending writes, and separately of pending reads.
pub const WAITING: usize = 256;
/// Interval between scans for timed-out requests.
const RETRY_SCAN: Micros = Micros::ms(100);
/// Number of attempts after which the sender drops a request and leaves retrying to the client.
const TRIES: u32 = 16;

crate::choice! {
    /// When a sender acknowledges a message.
    pub enum Acknowledge {
        /// Acknowledges a message only after storage has committed it.
        AfterStore = "after-store",
        /// Injected bug: acknowledges immediately, so a crash loses messages that are not yet stored.
        BeforeStore = "before-store",
    }
}

crate::choice! {
    /// When a sender returns a storage connection to its pool.
    pub enum Returns {
        /// Releases the connection after a reply or a timeout.
        Always = "always",
        /// Injected bug: releases the connection only after a reply, so every timeout leaks one.
        Answered = "when-answered",
    }
}

crate::config! { /// Sender settings.
    pub struct SenderConfig {
        /// Point at which a message is acknowledged; before-store is an injected bug.
        acknowledge: Acknowledge = Acknowledge::AfterStore, in 0, 0, "";
        /// Time for which messages are buffered before they are stored. Applies only with before-store.
        flush: Micros = Micros::ms(400), in 0.0, 10.0, "";
        /// Time to wait for a reply from storage before retrying.
        timeout: Micros = Micros::ms(250), in 0.01, 10.0, "";
        later:
        /// Size of the storage connection pool, with one message per connection at a time; 0 means unlimited.
        connections: u32 = 0, in 0, 256, "";
        /// Condition for returning a connection to the pool; on-reply-only is an injected bug.
        returns: Returns = Returns::Always, in 0, 0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Retries timed-out requests.
    Look,
    /// Writes the buffered messages to the history.
    Flush,
}

#[derive(Clone, Debug, Hash)]
pub(super) struct Waiting {
    conversation: u32,
    post: Post,
    floor: u64,
    gateway: NodeId,
    client: NodeId,
    /// When the message was last sent to the history, or `None` while it is buffered or waiting for a connection.
    sent_at: Option<Time>,
    tries: u32,
    /// Whether the message was acknowledged before being stored.
    acked_early: bool,
}

#[derive(Clone, Debug, Hash)]
struct Reading {
    conversation: u32,
    gateway: NodeId,
    after: Option<u64>,
    sent_at: Time,
    tries: u32,
}

#[derive(Clone, Debug, Hash)]
pub struct Sender {
    primary: Option<NodeId>,
    pub(super) waiting: Table<Item, Waiting>,
    /// Pending reads, by client.
    reading: Table<NodeId, Reading>,
    /// When the history last responded. The sender tries another server if the primary stays silent.
    heard: Time,
    delivered: u64,
    leaked: Later<u32>,
}

/// Returns the connected history servers, whether they use primary-backup replication or Raft.
fn databases(cx: &Context<Sender>) -> impl Iterator<Item = NodeId> {
    cx.peers_of("database").chain(cx.peers_of("raft-node"))
}

/// Sends a log line to the connected operators.
fn log(cx: &mut Context<Sender>, line: Line) {
    for operator in cx.peers_of("operator") {
        cx.send(operator, operations::protocol::Message::Log { line }.into());
    }
}

impl Sender {
    /// Returns the database to contact: the last known primary, or else the first one.
    fn target(&mut self, cx: &Context<Self>) -> Option<NodeId> {
        let known = self.primary.filter(|primary| databases(cx).any(|peer| peer == *primary));
        self.primary = known.or_else(|| databases(cx).next());
        self.primary
    }

    /// Switches to the next database.
    fn try_next_database(&mut self, cx: &Context<Self>) {
        let next = databases(cx).find(|peer| Some(*peer) > self.primary);
        self.primary = next.or_else(|| databases(cx).next());
        self.heard = cx.now();
    }

    /// Returns whether a connection is available for a message, counting one that it already holds. Only an author's
    /// oldest pending message gets a connection, because later ones would have to wait for it anyway.
    fn has_connection(&self, cx: &Context<Self>, item: Item) -> bool {
        let all = cx.config().connections;
        if all == 0 {
            return true;
        }
        let (mut busy, mut first) = (self.leaked.0, true);
        for (other, waiting) in self.waiting.iter() {
            let own = author(*other) == author(item);
            busy += u32::from(!own && waiting.sent_at.is_some());
            first &= !own || *other >= item;
        }
        first && busy < all
    }

    /// Handles a timed-out write. With the injected bug, its connection leaks.
    fn give_up_connection(&mut self, cx: &mut Context<Self>, item: Item) {
        let config = cx.config();
        log(cx, Line::TimedOut { item });
        if config.connections == 0 || config.returns == Returns::Always || self.leaked.0 >= config.connections {
            return;
        }
        if let Some(waiting) = self.waiting.get_mut(&item) {
            waiting.sent_at = None;
        }
        self.leaked.0 += 1;
        log(cx, Line::NotReturned { left: config.connections - self.leaked.0 });
        if self.leaked.0 == config.connections {
            cx.measure("out of connections", 1);
        }
    }

    /// Sends the messages that are waiting for a connection, each author's oldest first.
    fn send_queued(&mut self, cx: &mut Context<Self>) {
        if cx.config().connections == 0 {
            return;
        }
        let waits = |(_, waiting): &(&Item, &Waiting)| waiting.sent_at.is_none() && !waiting.acked_early;
        let items: Vec<Item> = self.waiting.iter().filter(waits).map(|(item, _)| *item).collect();
        for item in items {
            self.append(cx, item);
        }
    }

    fn append(&mut self, cx: &mut Context<Self>, item: Item) {
        if !self.has_connection(cx, item) {
            return;
        }
        let Some(primary) = self.target(cx) else { return };
        if cx.config().connections > 0 {
            // Take over the connection from any later message by the same author.
            let later = |(other, _): &(&Item, &mut Waiting)| author(**other) == author(item) && **other > item;
            self.waiting.iter_mut().filter(later).for_each(|(_, waiting)| waiting.sent_at = None);
        }
        if let Some(waiting) = self.waiting.get_mut(&item) {
            waiting.sent_at = Some(cx.now());
            waiting.tries += 1;
            let (conversation, post, floor) = (waiting.conversation, waiting.post.clone(), waiting.floor);
            cx.send(primary, primary_backup::Message::Append { conversation, post, floor }.into());
        }
    }

    fn read(&mut self, cx: &mut Context<Self>, reader: NodeId) {
        let Some(primary) = self.target(cx) else { return };
        if let Some(reading) = self.reading.get_mut(&reader) {
            reading.sent_at = cx.now();
            reading.tries += 1;
            let (conversation, after) = (reading.conversation, reading.after);
            cx.send(primary, primary_backup::Message::Read { conversation, reader, after }.into());
        }
    }

    /// Evicts the author's newest pending message in favor of the earlier `item`. The client will retry the evicted
    /// one. Otherwise a sender could fill up with messages that all wait for one that it rejects.
    fn make_room(&mut self, item: Item) -> bool {
        let later = |(other, waiting): &(&Item, &Waiting)| {
            author(**other) == author(item) && **other > item && !waiting.acked_early
        };
        let last = self.waiting.iter().rev().find(later).map(|(other, _)| *other);
        last.is_some_and(|last| self.waiting.remove(&last).is_some())
    }

    fn on_delivery(&mut self, cx: &mut Context<Self>, gateway: NodeId, message: delivery::Message) {
        let idle = self.waiting.is_empty() && self.reading.is_empty();
        match message {
            delivery::Message::Send { client, conversation, post, floor } => {
                let item = post.item;
                if let Some(waiting) = self.waiting.get_mut(&item) {
                    // A retry: respond through the gateway of the latest attempt.
                    (waiting.gateway, waiting.client, waiting.floor) = (gateway, client, floor);
                    if waiting.acked_early {
                        cx.send(gateway, delivery::Message::Accepted { client, item }.into());
                    }
                    return;
                }
                if self.waiting.len() >= WAITING && !self.make_room(item) {
                    return cx.send(gateway, delivery::Message::Refused { client, why: Why::Busy }.into());
                }
                let acked_early = cx.config().acknowledge == Acknowledge::BeforeStore;
                let waiting =
                    Waiting { conversation, post, floor, gateway, client, sent_at: None, tries: 0, acked_early };
                self.waiting.insert(item, waiting);
                if acked_early {
                    cx.send(gateway, delivery::Message::Accepted { client, item }.into());
                    if !cx.is_set(&Timer::Flush) {
                        cx.set(Timer::Flush, cx.config().flush);
                    }
                } else {
                    if !self.has_connection(cx, item) {
                        log(cx, Line::NoneFree { item });
                    }
                    self.append(cx, item);
                }
            }
            delivery::Message::Fetch { client, conversation, after } => {
                if self.reading.len() >= WAITING && !self.reading.contains_key(&client) {
                    return cx.send(gateway, delivery::Message::Refused { client, why: Why::Busy }.into());
                }
                let reading = Reading { conversation, gateway, after, sent_at: cx.now(), tries: 0 };
                self.reading.insert(client, reading);
                self.read(cx, client);
            }
            other => crate::common::not_understood(cx, gateway, &other.into()),
        }
        if idle {
            self.heard = cx.now();
            cx.set(Timer::Look, RETRY_SCAN);
        }
    }

    fn on_history(&mut self, cx: &mut Context<Self>, from: NodeId, message: primary_backup::Message) {
        match message {
            primary_backup::Message::Appended { item, place, .. } => {
                self.heard = cx.now();
                self.primary = Some(from);
                let Some(Waiting { conversation, post, gateway, client, acked_early, .. }) = self.waiting.remove(&item)
                else {
                    return;
                };
                self.send_queued(cx);
                if !acked_early {
                    cx.send(gateway, delivery::Message::Accepted { client, item }.into());
                }
                if place == 0 {
                    // The message has expired from the log, so there is no position to deliver it at.
                    return;
                }
                self.delivered += 1;
                for gateway in cx.peers_of("gateway") {
                    cx.send(gateway, delivery::Message::Deliver { conversation, place, post: post.clone() }.into());
                }
            }
            primary_backup::Message::Entries { conversation, reader, page } => {
                self.heard = cx.now();
                self.primary = Some(from);
                let same = self.reading.get(&reader).filter(|reading| reading.conversation == conversation);
                if let Some(gateway) = same.map(|reading| reading.gateway) {
                    self.reading.remove(&reader);
                    cx.send(gateway, delivery::Message::History { client: reader, conversation, page }.into());
                }
            }
            primary_backup::Message::NotPrimary { primary } => {
                if self.primary != Some(from) {
                    return;
                }
                let wired = primary.filter(|primary| databases(cx).any(|peer| peer == *primary));
                let Some(primary) = wired else { return self.try_next_database(cx) };
                self.primary = Some(primary);
                self.heard = cx.now();
                // Follow a redirect immediately only after the first attempt. Later ones wait for the retry timer.
                let items: Vec<Item> =
                    self.waiting.iter().filter(|(_, waiting)| waiting.tries == 1).map(|(item, _)| *item).collect();
                for item in items {
                    self.append(cx, item);
                }
                let readers: Vec<NodeId> =
                    self.reading.iter().filter(|(_, reading)| reading.tries == 1).map(|(reader, _)| *reader).collect();
                for reader in readers {
                    self.read(cx, reader);
                }
            }
            primary_backup::Message::Busy => self.heard = cx.now(),
            other => crate::common::not_understood(cx, from, &other.into()),
        }
    }

    /// Retries timed-out requests, and drops those that have used all their attempts.
    fn retry_timed_out(&mut self, cx: &mut Context<Self>) {
        let (now, timeout) = (cx.now(), cx.config().timeout);
        let late = |sent_at: Time| now.since(sent_at) >= timeout;
        // Retry only each author's oldest message, since later ones cannot be stored before it. Otherwise the retries
        // of a single full sender could keep the history overloaded.
        let mut items: Vec<Item> = self.waiting.keys().copied().collect();
        items.dedup_by_key(|item| author(*item));
        items.retain(|item| self.waiting.get(item).and_then(|waiting| waiting.sent_at).is_some_and(late));
        let readers: Vec<NodeId> =
            self.reading.iter().filter(|(_, reading)| late(reading.sent_at)).map(|(reader, _)| *reader).collect();
        if (!items.is_empty() || !readers.is_empty()) && late(self.heard) {
            self.try_next_database(cx);
        }
        for item in items {
            if self.waiting.get(&item).is_some_and(|waiting| waiting.tries >= TRIES && !waiting.acked_early) {
                self.waiting.remove(&item);
            } else {
                self.give_up_connection(cx, item);
                self.append(cx, item);
            }
        }
        for reader in readers {
            if self.reading.get(&reader).is_some_and(|reading| reading.tries >= TRIES) {
                self.reading.remove(&reader);
            } else {
                self.read(cx, reader);
            }
        }
        self.send_queued(cx);
        if !self.waiting.is_empty() || !self.reading.is_empty() {
            cx.set(Timer::Look, RETRY_SCAN);
        }
    }
}

impl Component for Sender {
    type Message = Message;
    type Config = SenderConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        for supervisor in cx.peers_of("supervisor") {
            cx.send(supervisor, routing::Message::Ready.into());
        }
        Sender {
            primary: None,
            waiting: Table::new(),
            reading: Table::new(),
            heard: cx.now(),
            delivered: 0,
            leaked: Later::default(),
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Delivery(message) => self.on_delivery(cx, from, message),
            Message::History(message) => self.on_history(cx, from, message),
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            Message::Operations(operations::protocol::Message::Drain) => {
                let messages = (self.waiting.len() + self.reading.len()) as u32;
                cx.send(from, operations::protocol::Message::Left { messages }.into());
            }
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Look => self.retry_timed_out(cx),
            Timer::Flush => {
                let items: Vec<Item> = self
                    .waiting
                    .iter()
                    .filter(|(_, waiting)| waiting.sent_at.is_none())
                    .map(|(item, _)| *item)
                    .collect();
                for item in items {
                    self.append(cx, item);
                }
            }
        }
    }

    fn look(&self, config: &SenderConfig) -> Look {
        let role = match config.acknowledge {
            Acknowledge::AfterStore => "sender",
            Acknowledge::BeforeStore => "sender, promises first",
        };
        let mut lines = vec![
            ("pending writes", self.waiting.len().to_string()),
            ("pending reads", self.reading.len().to_string()),
            ("delivered", self.delivered.to_string()),
            ("storage leader", self.primary.map_or("unknown".to_owned(), |primary| primary.to_string())),
        ];
        if config.connections > 0 {
            lines.push((
                "connections",
                tr!("{} of {}", config.connections.saturating_sub(self.leaked.0), config.connections),
            ));
        }
        let ready = self.primary.is_some() || self.waiting.is_empty();
        Look { role: role.into(), star: false, ready, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Look => "retry",
            Timer::Flush => "flush buffer",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Delivery(delivery::Message::Send { .. } | delivery::Message::Fetch { .. }) => Work::Service,
            _ => Work::None,
        }
    }

    fn carries(&self, item: Item) -> bool {
        self.waiting.contains_key(&item)
    }
}

impl Placeable for Sender {
    const KIND: &'static str = "sender";
    const TITLE: &'static str = "Message sender";
    const ABOUT: &'static str =
        "Writes each message to storage, acknowledges it, and fans it out to the conversation’s members.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["gateway", "database", "supervisor", "raft-node", "operator"];
    const METRICS: &'static [Metric] = &[Metric::count("out of connections")];
    const ROLES: Option<&'static [&'static str]> = Some(&["sender", "sender, promises first"]);
    fn machine() -> Machine {
        Machine {
            cores: 2,
            service: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            inbox: 64,
            disk: Dist::default(),
            startup: Micros::ms(600),
            discipline: Discipline::Fifo,
        }
    }
}
