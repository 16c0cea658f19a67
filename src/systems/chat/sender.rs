//! The message sender: writes messages to the history, acknowledges them, and fans them out to the conversation.
//!
//! A sender needs no durable state, because it acknowledges only stored messages. The exception is
//! `AckPolicy::BeforeStore`, an injected bug that shows why the order matters.

use crate::common::health;
use crate::common::post::{Post, author};
use crate::model::{ComponentKind, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{
    Appearance, Component, Context, Discipline, Dist, ItemId, Machine, Micros, NodeId, SkipIfDefault, SortedMap, Time,
    Work,
};
use crate::systems::operations;
use crate::systems::operations::protocol::LogLine;

use super::protocol::RejectReason;
use super::{delivery, primary_backup, routing};

const RETRY_TIMER: TimerKind = TimerKind::named("retry");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[RETRY_TIMER];

/// Maximum number of pending writes, and separately of pending reads.
pub const MAX_PENDING: usize = 256;
/// Interval between scans for timed-out requests.
const RETRY_SCAN_INTERVAL: Micros = Micros::ms(100);
/// Number of attempts after which the sender drops a request and leaves retrying to the client.
const MAX_ATTEMPTS: u32 = 16;

crate::choice! {
    /// When a sender acknowledges a message.
    pub enum AckPolicy {
        /// Acknowledges a message only after storage has committed it.
        AfterStore = "after-store",
        /// Injected bug: acknowledges immediately, so a crash loses messages that are not yet stored.
        BeforeStore = "before-store",
    }
}

crate::choice! {
    /// When a sender returns a storage connection to its pool.
    pub enum ReleasePolicy {
        /// Releases the connection after a reply or a timeout.
        Always = "always",
        /// Injected bug: releases the connection only after a reply, so every timeout leaks one.
        OnReply = "when-answered",
    }
}

crate::config! { /// Sender settings.
    pub struct SenderConfig {
        /// Point at which a message is acknowledged; before-store is an injected bug.
        acknowledge: AckPolicy = AckPolicy::AfterStore;
        /// Time for which messages are buffered before they are stored. Applies only with before-store.
        flush: Micros = Micros::ms(400), in 0.0, 10.0;
        /// Time to wait for a reply from storage before retrying.
        timeout: Micros = Micros::ms(250), in 0.01, 10.0;
        later:
        /// Size of the storage connection pool, with one message per connection at a time; 0 means unlimited.
        connections: u32 = 0, in 0, 256;
        /// Condition for returning a connection to the pool; on-reply-only is an injected bug.
        returns: ReleasePolicy = ReleasePolicy::Always;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Retries timed-out requests.
    Retry,
    /// Writes the buffered messages to the history.
    Flush,
}

#[derive(Clone, Debug, Hash)]
pub(super) struct PendingWrite {
    conversation: u32,
    post: Post,
    first_unacked: u64,
    gateway: NodeId,
    client: NodeId,
    /// When the message was last sent to the history, or `None` while it is buffered or waiting for a connection.
    sent_at: Option<Time>,
    attempts: u32,
    /// Whether the message was acknowledged before being stored.
    acked_early: bool,
}

#[derive(Clone, Debug, Hash)]
struct PendingRead {
    conversation: u32,
    gateway: NodeId,
    after: Option<u64>,
    sent_at: Time,
    attempts: u32,
}

#[derive(Clone, Debug, Hash)]
pub struct Sender {
    primary: Option<NodeId>,
    pub(super) writes: SortedMap<ItemId, PendingWrite>,
    /// Pending reads, by client.
    reads: SortedMap<NodeId, PendingRead>,
    /// When the history last responded. The sender tries another server if the primary stays silent.
    last_heard: Time,
    delivered: u64,
    leaked_connections: SkipIfDefault<u32>,
}

/// Returns the connected history servers, whether they use primary-backup replication or Raft.
fn databases(cx: &Context<Sender>) -> impl Iterator<Item = NodeId> {
    cx.peers_of("database").chain(cx.peers_of("raft-node"))
}

/// Sends a log line to the connected operators.
fn log(cx: &mut Context<Sender>, line: LogLine) {
    for operator in cx.peers_of("operator") {
        cx.send(operator, operations::protocol::Message::Log { line }.into());
    }
}

impl Sender {
    /// Returns the database to contact: the last known primary, or else the first one.
    fn target_database(&mut self, cx: &Context<Self>) -> Option<NodeId> {
        let known_primary = self.primary.filter(|primary| databases(cx).any(|peer| peer == *primary));
        self.primary = known_primary.or_else(|| databases(cx).next());
        self.primary
    }

    /// Switches to the next database.
    fn try_next_database(&mut self, cx: &Context<Self>) {
        let next = databases(cx).find(|peer| Some(*peer) > self.primary);
        self.primary = next.or_else(|| databases(cx).next());
        self.last_heard = cx.now();
    }

    /// Returns whether a connection is available for a message, counting one that it already holds. Only an author's
    /// oldest pending message gets a connection, because later ones would have to wait for it anyway.
    fn has_connection(&self, cx: &Context<Self>, item: ItemId) -> bool {
        let pool_size = cx.config().connections;
        if pool_size == 0 {
            return true;
        }
        let (mut in_use, mut is_oldest) = (self.leaked_connections.0, true);
        for (other, write) in self.writes.iter() {
            let is_same_author = author(*other) == author(item);
            in_use += u32::from(!is_same_author && write.sent_at.is_some());
            is_oldest &= !is_same_author || *other >= item;
        }
        is_oldest && in_use < pool_size
    }

    /// Handles a timed-out write. With the injected bug, its connection leaks.
    fn on_write_timeout(&mut self, cx: &mut Context<Self>, item: ItemId) {
        let config = cx.config();
        log(cx, LogLine::TimedOut { item });
        if config.connections == 0
            || config.returns == ReleasePolicy::Always
            || self.leaked_connections.0 >= config.connections
        {
            return;
        }
        if let Some(write) = self.writes.get_mut(&item) {
            write.sent_at = None;
        }
        self.leaked_connections.0 += 1;
        log(cx, LogLine::NotReturned { left: config.connections - self.leaked_connections.0 });
        if self.leaked_connections.0 == config.connections {
            cx.measure("out of connections", 1);
        }
    }

    /// Sends the messages that are waiting for a connection, each author's oldest first.
    fn send_queued(&mut self, cx: &mut Context<Self>) {
        if cx.config().connections > 0 {
            self.send_unsent(cx);
        }
    }

    fn send_unsent(&mut self, cx: &mut Context<Self>) {
        let is_queued = |(_, write): &(&ItemId, &PendingWrite)| write.sent_at.is_none() && !write.acked_early;
        let items: Vec<ItemId> = self.writes.iter().filter(is_queued).map(|(item, _)| *item).collect();
        for item in items {
            self.send_append(cx, item);
        }
    }

    fn send_append(&mut self, cx: &mut Context<Self>, item: ItemId) {
        if !self.has_connection(cx, item) {
            return;
        }
        let Some(primary) = self.target_database(cx) else { return };
        if cx.config().connections > 0 {
            // Take over the connection from any later message by the same author.
            let is_later =
                |(other, _): &(&ItemId, &mut PendingWrite)| author(**other) == author(item) && **other > item;
            self.writes.iter_mut().filter(is_later).for_each(|(_, write)| write.sent_at = None);
        }
        if let Some(write) = self.writes.get_mut(&item) {
            write.sent_at = Some(cx.now());
            write.attempts += 1;
            let (conversation, post, first_unacked) = (write.conversation, write.post.clone(), write.first_unacked);
            cx.send(primary, primary_backup::Message::Append { conversation, post, floor: first_unacked }.into());
        }
    }

    fn send_read(&mut self, cx: &mut Context<Self>, reader: NodeId) {
        let Some(primary) = self.target_database(cx) else { return };
        if let Some(read) = self.reads.get_mut(&reader) {
            read.sent_at = cx.now();
            read.attempts += 1;
            let (conversation, after) = (read.conversation, read.after);
            cx.send(primary, primary_backup::Message::Read { conversation, reader, after }.into());
        }
    }

    /// Evicts the author's newest pending message in favor of the earlier `item`. The client will retry the evicted
    /// one. Otherwise a sender could fill up with messages that all wait for one that it rejects.
    fn evict_later_write(&mut self, item: ItemId) -> bool {
        let is_later = |(other, write): &(&ItemId, &PendingWrite)| {
            author(**other) == author(item) && **other > item && !write.acked_early
        };
        let newest = self.writes.iter().rev().find(is_later).map(|(other, _)| *other);
        newest.is_some_and(|newest| self.writes.remove(&newest).is_some())
    }

    fn on_delivery(&mut self, cx: &mut Context<Self>, gateway: NodeId, message: delivery::Message) {
        let was_idle = self.writes.is_empty() && self.reads.is_empty();
        match message {
            delivery::Message::Send { client, conversation, post, floor: first_unacked } => {
                let item = post.item;
                if let Some(write) = self.writes.get_mut(&item) {
                    // A retry: respond through the gateway of the latest attempt.
                    (write.gateway, write.client, write.first_unacked) = (gateway, client, first_unacked);
                    if write.acked_early {
                        cx.send(gateway, delivery::Message::Accepted { client, item }.into());
                    }
                    return;
                }
                if self.writes.len() >= MAX_PENDING && !self.evict_later_write(item) {
                    return cx.send(gateway, delivery::Message::Refused { client, why: RejectReason::Busy }.into());
                }
                let acked_early = cx.config().acknowledge == AckPolicy::BeforeStore;
                let write = PendingWrite {
                    conversation,
                    post,
                    first_unacked,
                    gateway,
                    client,
                    sent_at: None,
                    attempts: 0,
                    acked_early,
                };
                self.writes.insert(item, write);
                if acked_early {
                    cx.send(gateway, delivery::Message::Accepted { client, item }.into());
                    if !cx.is_set(&Timer::Flush) {
                        cx.set(Timer::Flush, cx.config().flush);
                    }
                } else {
                    if !self.has_connection(cx, item) {
                        log(cx, LogLine::NoneFree { item });
                    }
                    self.send_append(cx, item);
                }
            }
            delivery::Message::Fetch { client, conversation, after } => {
                if self.reads.len() >= MAX_PENDING && !self.reads.contains_key(&client) {
                    return cx.send(gateway, delivery::Message::Refused { client, why: RejectReason::Busy }.into());
                }
                let read = PendingRead { conversation, gateway, after, sent_at: cx.now(), attempts: 0 };
                self.reads.insert(client, read);
                self.send_read(cx, client);
            }
            other => crate::common::log_unexpected_message(cx, gateway, &other.into()),
        }
        if was_idle {
            self.last_heard = cx.now();
            cx.set(Timer::Retry, RETRY_SCAN_INTERVAL);
        }
    }

    fn on_history(&mut self, cx: &mut Context<Self>, from: NodeId, message: primary_backup::Message) {
        match message {
            primary_backup::Message::Appended { item, place: seq, .. } => {
                self.last_heard = cx.now();
                self.primary = Some(from);
                let Some(PendingWrite { conversation, post, gateway, client, acked_early, .. }) =
                    self.writes.remove(&item)
                else {
                    return;
                };
                self.send_queued(cx);
                if !acked_early {
                    cx.send(gateway, delivery::Message::Accepted { client, item }.into());
                }
                if seq == 0 {
                    // The message has expired from the log, so there is no position to deliver it at.
                    return;
                }
                self.delivered += 1;
                for gateway in cx.peers_of("gateway") {
                    cx.send(
                        gateway,
                        delivery::Message::Deliver { conversation, place: seq, post: post.clone() }.into(),
                    );
                }
            }
            primary_backup::Message::Entries { conversation, reader, page } => {
                self.last_heard = cx.now();
                self.primary = Some(from);
                let pending_read = self.reads.get(&reader).filter(|read| read.conversation == conversation);
                if let Some(gateway) = pending_read.map(|read| read.gateway) {
                    self.reads.remove(&reader);
                    cx.send(gateway, delivery::Message::History { client: reader, conversation, page }.into());
                }
            }
            primary_backup::Message::NotPrimary { primary } => {
                if self.primary != Some(from) {
                    return;
                }
                let connected_primary = primary.filter(|primary| databases(cx).any(|peer| peer == *primary));
                let Some(primary) = connected_primary else { return self.try_next_database(cx) };
                self.primary = Some(primary);
                self.last_heard = cx.now();
                // Follow a redirect immediately only after the first attempt. Later ones wait for the retry timer.
                let items: Vec<ItemId> =
                    self.writes.iter().filter(|(_, write)| write.attempts == 1).map(|(item, _)| *item).collect();
                for item in items {
                    self.send_append(cx, item);
                }
                let readers: Vec<NodeId> =
                    self.reads.iter().filter(|(_, read)| read.attempts == 1).map(|(reader, _)| *reader).collect();
                for reader in readers {
                    self.send_read(cx, reader);
                }
            }
            primary_backup::Message::Busy => self.last_heard = cx.now(),
            other => crate::common::log_unexpected_message(cx, from, &other.into()),
        }
    }

    /// Retries timed-out requests, and drops those that have used all their attempts.
    fn retry_timed_out(&mut self, cx: &mut Context<Self>) {
        let (now, timeout) = (cx.now(), cx.config().timeout);
        let has_timed_out = |sent_at: Time| now.since(sent_at) >= timeout;
        // Retry only each author's oldest message, since later ones cannot be stored before it. Otherwise the retries
        // of a single full sender could keep the history overloaded.
        let mut items: Vec<ItemId> = self.writes.keys().copied().collect();
        items.dedup_by_key(|item| author(*item));
        items.retain(|item| self.writes.get(item).and_then(|write| write.sent_at).is_some_and(has_timed_out));
        let readers: Vec<NodeId> =
            self.reads.iter().filter(|(_, read)| has_timed_out(read.sent_at)).map(|(reader, _)| *reader).collect();
        if (!items.is_empty() || !readers.is_empty()) && has_timed_out(self.last_heard) {
            self.try_next_database(cx);
        }
        for item in items {
            if self.writes.get(&item).is_some_and(|write| write.attempts >= MAX_ATTEMPTS && !write.acked_early) {
                self.writes.remove(&item);
            } else {
                self.on_write_timeout(cx, item);
                self.send_append(cx, item);
            }
        }
        for reader in readers {
            if self.reads.get(&reader).is_some_and(|read| read.attempts >= MAX_ATTEMPTS) {
                self.reads.remove(&reader);
            } else {
                self.send_read(cx, reader);
            }
        }
        self.send_queued(cx);
        if !self.writes.is_empty() || !self.reads.is_empty() {
            cx.set(Timer::Retry, RETRY_SCAN_INTERVAL);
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
            writes: SortedMap::new(),
            reads: SortedMap::new(),
            last_heard: cx.now(),
            delivered: 0,
            leaked_connections: SkipIfDefault::default(),
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Delivery(message) => self.on_delivery(cx, from, message),
            Message::History(message) => self.on_history(cx, from, message),
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            Message::Operations(operations::protocol::Message::Drain) => {
                let messages = (self.writes.len() + self.reads.len()) as u32;
                cx.send(from, operations::protocol::Message::Left { messages }.into());
            }
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Retry => self.retry_timed_out(cx),
            Timer::Flush => {
                let items: Vec<ItemId> =
                    self.writes.iter().filter(|(_, write)| write.sent_at.is_none()).map(|(item, _)| *item).collect();
                for item in items {
                    self.send_append(cx, item);
                }
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        // Without a pool, nothing else sends the messages that were waiting for a connection.
        if cx.config().connections == 0 {
            self.send_unsent(cx);
        }
    }

    fn look(&self, config: &SenderConfig) -> Appearance {
        let role = match config.acknowledge {
            AckPolicy::AfterStore => "sender",
            AckPolicy::BeforeStore => "sender, promises first",
        };
        let mut lines = vec![
            ("pending writes", self.writes.len().to_string()),
            ("pending reads", self.reads.len().to_string()),
            ("delivered", self.delivered.to_string()),
            ("storage leader", self.primary.map_or("unknown".to_owned(), |primary| primary.to_string())),
        ];
        if config.connections > 0 {
            lines.push((
                "connections",
                tr!("{} of {}", config.connections.saturating_sub(self.leaked_connections.0), config.connections),
            ));
        }
        let ready = self.primary.is_some() || self.writes.is_empty();
        Appearance { role: role.into(), star: false, ready, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Retry => RETRY_TIMER.name,
            Timer::Flush => "flush buffer",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Delivery(delivery::Message::Send { .. } | delivery::Message::Fetch { .. }) => Work::Service,
            _ => Work::None,
        }
    }

    fn carries(&self, item: ItemId) -> bool {
        self.writes.contains_key(&item)
    }
}

impl ComponentKind for Sender {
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
