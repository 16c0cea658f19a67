//! A chat client: writes messages at random times, retries each until it is acknowledged, and displays the
//! conversation in order and without duplicates.
//!
//! An outgoing message is persisted before it is sent, so its number is never reused. The position of an incoming
//! message is persisted before it is displayed, so a crash cannot display it twice. Several messages may be in flight
//! at once. Each carries the lowest unacknowledged number, so the history stores them in the order they were written.

use crate::common::backoff::Backoff;
use crate::common::health;
use crate::common::post::{Page, Post, Text, count, item};
use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{
    Cell, Component, Context, Discipline, Disk, Dist, Item, Later, Look, Machine, Micros, NodeId, Table, Work,
};

use super::protocol::{self, Why};

mod texts;

use texts::TEXTS;

/// Maximum number of unacknowledged messages. The client stops writing while its outbox is full. The history's
/// deduplication window ([`crate::common::history::Seen`]) relies on this bound.
pub const OUTBOX: usize = 32;
/// Maximum number of messages in flight.
const MAX_IN_FLIGHT: usize = 8;
/// Maximum number of out-of-order messages buffered.
pub const EARLY: usize = 256;
/// Number of recent messages shown in the inspector.
const SCREEN: usize = 6;
/// Number of consecutive unanswered requests after which the client switches gateways.
const GIVE_UP: u32 = 3;
/// How long a gap may last before the client fetches the missing messages. Most gaps close by themselves.
const GAP: Micros = Micros::ms(60);

crate::config! { /// Chat client settings.
    pub struct ClientConfig {
        /// Mean number of messages that the user writes per second; 0 disables automatic messages.
        rate: f64 = 0.3, in 0.0, 50.0, "1/s";
        /// Number of conversations. A client joins the one given by its node ID modulo this number.
        conversations: u32 = 2, in 1, 4096, "";
        /// Initial time to wait for a response before retrying.
        timeout: Micros = Micros::ms(500), in 0.02, 60.0, "";
        /// Maximum delay between retries.
        cap: Micros = Micros::secs(2), in 0.02, 60.0, "";
        /// Interval between checks for missed messages.
        sync: Micros = Micros::secs(2), in 0.1, 60.0, "";
        later:
        /// Count of manually sent messages. Increasing it sends one message immediately.
        extra: u32 = 0, in 0, 1000000, "";
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Device {
    /// The number of the last message written.
    count: u64,
    /// The conversation and the last sequence number displayed in it.
    place: Option<(u32, u64)>,
    /// Unacknowledged messages, each with its conversation.
    outbox: Vec<(u32, Post)>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Adds a message to the outbox.
    Wrote(u32, Post),
    /// Removes an acknowledged message from the outbox.
    Done(Item),
    /// Records the conversation and the sequence number about to be displayed.
    At(u32, u64),
}

impl Disk for Device {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Wrote(conversation, post) => {
                self.count = count(post.item);
                self.outbox.push((conversation, post));
            }
            Write::Done(item) => self.outbox.retain(|(_, post)| post.item != item),
            Write::At(conversation, place) => self.place = Some((conversation, place)),
        }
    }
    fn carries(&self, item: Item) -> bool {
        self.outbox.iter().any(|(_, post)| post.item == item)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The user writes a message.
    Write,
    /// Retries `Connect` or `Hello`.
    Connect,
    /// Resends unacknowledged messages.
    Resend,
    /// Polls for missed messages.
    Sync,
    Unanswered,
    /// A gap has not closed by itself.
    Gap,
    /// An outgoing message is persisted and can be sent.
    Written { conversation: u32, post: Post },
    /// The read position is persisted, so the message at that position can be displayed.
    Show { conversation: u32, place: u64, post: Post },
    /// The read position is persisted after skipping messages that the history no longer retains.
    Leap { conversation: u32, place: u64 },
}

/// The state of the client's connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Link {
    /// Waiting to be assigned a gateway.
    Asking,
    /// Sent `Hello` and is waiting for `Welcome`.
    Greeting(NodeId),
    /// Has a session.
    Open(NodeId),
}

#[derive(Clone, Debug, Hash)]
pub struct Client {
    pub(super) conversation: u32,
    pub(super) link: Link,
    /// A gateway that timed out or refused the session.
    avoid: Option<NodeId>,
    count: u64,
    /// Unacknowledged messages, in the order they were written.
    pub(super) outbox: Vec<(u32, Post)>,
    /// Length of the outbox prefix that is in flight.
    sent: usize,
    /// Consecutive attempts to connect, send and fetch, for backoff.
    connects: u32,
    sends: u32,
    fetches: u32,
    /// Consecutive request timeouts.
    unanswered: u32,
    /// The last sequence number received in order, or `None` before the first page.
    pub(super) place: Option<u64>,
    early: Table<u64, Post>,
    pub(super) screen: Vec<(u64, Text)>,
    full: bool,
    /// The last seen value of the `extra` setting.
    extra: Later<u32>,
}

impl Client {
    fn backoff(cx: &Context<Self>) -> Backoff {
        Backoff { base: Micros(cx.config().timeout.0 / 2), cap: cx.config().cap }
    }

    /// Returns the delay before the next attempt: the timeout plus a backoff.
    fn later(cx: &mut Context<Self>, tries: u32) -> Micros {
        let pause = Client::backoff(cx).pause(tries, cx.rng());
        cx.config().timeout + pause
    }

    /// Requests a gateway from a balancer, or picks one at random if there is no balancer.
    fn connect(&mut self, cx: &mut Context<Self>) {
        for timer in [Timer::Resend, Timer::Unanswered, Timer::Sync, Timer::Gap] {
            cx.cancel(&timer);
        }
        self.sent = 0;
        self.unanswered = 0;
        self.link = Link::Asking;
        let delay = Client::later(cx, self.connects);
        cx.set(Timer::Connect, delay);
        let random = cx.rng().bits();
        let balancers: Vec<NodeId> = cx.peers_of("balancer").collect();
        let turn = self.connects as usize;
        self.connects = self.connects.saturating_add(1);
        if let Some(balancer) = balancers.get(turn % balancers.len().max(1)) {
            cx.send(*balancer, protocol::Message::Connect { avoid: self.avoid }.into());
            return;
        }
        let mut gateways: Vec<NodeId> = cx.peers_of("gateway").collect();
        if gateways.len() > 1 {
            gateways.retain(|gateway| Some(*gateway) != self.avoid);
        }
        if let Some(gateway) = gateways.get((random % gateways.len().max(1) as u64) as usize) {
            self.greet(cx, *gateway);
        }
    }

    fn greet(&mut self, cx: &mut Context<Self>, gateway: NodeId) {
        self.link = Link::Greeting(gateway);
        let delay = Client::later(cx, self.connects);
        cx.set(Timer::Connect, delay);
        cx.send(gateway, protocol::Message::Hello { conversation: self.conversation }.into());
    }

    /// Counts a request timeout, and switches gateways after `GIVE_UP` in a row.
    fn miss(&mut self, cx: &mut Context<Self>) {
        self.unanswered += 1;
        if self.unanswered >= GIVE_UP
            && let Link::Open(gateway) = self.link
        {
            cx.note(tr!("{gateway} is not responding: requesting another gateway"));
            self.avoid = Some(gateway);
            self.connect(cx);
        }
    }

    /// Sends queued messages up to the in-flight limit, if a session is open.
    fn send(&mut self, cx: &mut Context<Self>) {
        let Link::Open(gateway) = self.link else { return };
        let Some(floor) = self.outbox.first().map(|(_, post)| count(post.item)) else { return };
        while let Some((conversation, post)) = self.outbox.get(self.sent).filter(|_| self.sent < MAX_IN_FLIGHT).cloned()
        {
            self.sent += 1;
            cx.send(gateway, protocol::Message::Send { conversation, post, floor }.into());
        }
        if !cx.is_set(&Timer::Resend) {
            let delay = Client::later(cx, self.sends);
            cx.set(Timer::Resend, delay);
        }
    }

    fn fetch(&mut self, cx: &mut Context<Self>) {
        let Link::Open(gateway) = self.link else { return };
        cx.cancel(&Timer::Sync);
        cx.cancel(&Timer::Gap);
        cx.send(gateway, protocol::Message::Fetch { conversation: self.conversation, after: self.place }.into());
        let delay = Client::later(cx, self.fetches);
        cx.set(Timer::Unanswered, delay);
    }

    fn next_writing(cx: &mut Context<Self>) {
        // Poisson arrivals. Sample even at rate 0, so that the random stream does not depend on the rate.
        let unit = cx.load_rng().unit();
        let rate = cx.config().rate;
        if rate > 0.0 {
            cx.set(Timer::Write, Micros::from_f64(-libm::log(1.0 - unit) / rate * 1e6));
        } else {
            cx.cancel(&Timer::Write);
        }
    }

    fn write(&mut self, cx: &mut Context<Self>) {
        let text = &TEXTS[cx.load_rng().below(TEXTS.len() as u64) as usize];
        Client::next_writing(cx);
        // Measure the span of message numbers, not the count: one late acknowledgment holds back the rest, as it does
        // in the history's deduplication window.
        let ahead = self.outbox.first().map_or(0, |(_, post)| self.count - count(post.item) + 1);
        if ahead >= OUTBOX as u64 {
            if !self.full {
                cx.note(tr!("outbox full: {OUTBOX} messages are unacknowledged"));
            }
            self.full = true;
            return;
        }
        self.full = false;
        self.count += 1;
        let post = Post { item: item(cx.id(), self.count), text: Text::Written(text), written: cx.now() };
        cx.measure("written", 1);
        let conversation = self.conversation;
        cx.persist(Write::Wrote(conversation, post.clone()), Some(Timer::Written { conversation, post }));
    }

    /// Persists the next read position. The message is displayed when the write completes.
    fn show(&mut self, cx: &mut Context<Self>, place: u64, post: Post) {
        let conversation = self.conversation;
        self.place = Some(place);
        cx.persist(Write::At(conversation, place), Some(Timer::Show { conversation, place, post }));
    }

    /// Displays the buffered messages that are now in order.
    fn take(&mut self, cx: &mut Context<Self>) {
        // With an empty buffer, there is no gap timer to cancel either.
        let Some(mut place) = self.place.filter(|_| !self.early.is_empty()) else { return };
        while let Some(post) = self.early.remove(&(place + 1)) {
            place += 1;
            self.show(cx, place, post);
        }
        self.early.retain(|early, _| *early > place);
        if self.early.is_empty() {
            cx.cancel(&Timer::Gap);
        } else if !cx.is_set(&Timer::Gap) && !cx.is_set(&Timer::Unanswered) {
            cx.set(Timer::Gap, GAP);
        }
    }

    fn buffer(&mut self, place: u64, post: Post) {
        let new = self.place.is_none_or(|shown| place > shown);
        if new && (self.early.len() < EARLY || self.place.is_some_and(|shown| place == shown + 1)) {
            self.early.or_insert_with(place, || post);
        }
    }

    fn on_page(&mut self, cx: &mut Context<Self>, page: &Page) {
        self.unanswered = 0;
        self.fetches = 0;
        cx.cancel(&Timer::Unanswered);
        match self.place {
            None => {
                self.place = Some(page.after);
                cx.fact(Fact::Joined { conversation: self.conversation, place: page.after });
            }
            // The history no longer reaches back that far, unless this answers a repeated request for the end.
            Some(place) if page.after > place && page.asked.is_some() && !page.posts.is_empty() => {
                cx.note(tr!("offline for too long: {} messages are no longer retained", page.after - place));
                self.place = Some(page.after);
                let (conversation, place) = (self.conversation, page.after);
                // Disk writes complete in order, so messages with pending writes are displayed first.
                cx.persist(Write::At(conversation, place), Some(Timer::Leap { conversation, place }));
            }
            Some(_) => {}
        }
        let before = self.place;
        for (place, post) in (page.after.saturating_add(1)..).zip(page.posts.iter()) {
            self.buffer(place, post.clone());
        }
        self.take(cx);
        // Fetch the next page at once if this one made progress. Otherwise wait for the next poll, with jitter to
        // keep clients from polling in step.
        if self.place > before && self.place < Some(page.last) {
            return self.fetch(cx);
        }
        let sync = cx.config().sync;
        let jitter = Micros(cx.rng().below(sync.0 / 2 + 1));
        cx.set(Timer::Sync, Micros(sync.0 / 4 * 3) + jitter);
    }

    fn on_chat(&mut self, cx: &mut Context<Self>, from: NodeId, message: protocol::Message) {
        match message {
            protocol::Message::Assigned { gateway } => {
                if self.link != Link::Asking {
                    return;
                }
                if cx.peers_of("gateway").any(|peer| peer == gateway) {
                    self.greet(cx, gateway);
                } else {
                    cx.note(tr!("assigned to {gateway}, but has no link to it"));
                }
            }
            protocol::Message::Welcome => {
                if self.link != Link::Greeting(from) {
                    return;
                }
                self.link = Link::Open(from);
                (self.connects, self.sends, self.fetches, self.unanswered) = (0, 0, 0, 0);
                cx.cancel(&Timer::Connect);
                self.fetch(cx);
                self.send(cx);
            }
            protocol::Message::Accepted { item, by } => {
                let Some(position) = self.outbox.iter().position(|(_, post)| post.item == item) else { return };
                let (conversation, post) = self.outbox.remove(position);
                self.unanswered = 0;
                cx.measure("accepted", cx.now().since(post.written).0);
                cx.fact(Fact::Accepted { item, conversation, text: post.text, by });
                cx.persist(Write::Done(item), None);
                // Restart the timeout for the other messages in flight.
                cx.cancel(&Timer::Resend);
                self.sent -= usize::from(position < self.sent);
                self.sends = 0;
                self.send(cx);
            }
            protocol::Message::Deliver { conversation, place, post } => {
                // The starting position is unknown before the first page, which will include this message.
                if conversation == self.conversation && self.place.is_some() {
                    match self.place == place.checked_sub(1) {
                        true => self.show(cx, place, post),
                        false => self.buffer(place, post),
                    }
                    self.take(cx);
                }
            }
            protocol::Message::History { conversation, page } => {
                if conversation == self.conversation {
                    self.on_page(cx, &page);
                }
            }
            protocol::Message::Refused { why: Why::NoSession } => {
                if self.link == Link::Open(from) {
                    self.greet(cx, from);
                    self.sent = 0;
                    cx.cancel(&Timer::Resend);
                    cx.cancel(&Timer::Unanswered);
                }
            }
            protocol::Message::Refused { .. } => {
                // The peer is alive but cannot serve the request. The running timers will retry. Without a session,
                // there is no timeout to wait for, only the backoff.
                self.unanswered = 0;
                if let Link::Greeting(gateway) = self.link {
                    self.avoid = Some(gateway);
                    self.link = Link::Asking;
                }
                if self.link == Link::Asking {
                    let pause = Client::backoff(cx).pause(self.connects, cx.rng());
                    cx.set(Timer::Connect, pause);
                }
            }
            other => crate::common::not_understood(cx, from, &other.into()),
        }
    }
}

impl Component for Client {
    type Message = Message;
    type Config = ClientConfig;
    type Disk = Device;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Device) -> Self {
        let conversation = cx.id().0 % cx.config().conversations;
        let place = disk.place.filter(|(kept, _)| *kept == conversation).map(|(_, place)| place);
        if let Some(place) = place {
            cx.fact(Fact::Joined { conversation, place });
        }
        // A client that lost its disk must not reuse a number, so it resumes from the clock in milliseconds. The count
        // always trails the clock, because no client writes 1,000 messages per second.
        let count = if disk.count == 0 { cx.now().0 / 1000 } else { disk.count };
        let mut client = Client {
            conversation,
            link: Link::Asking,
            avoid: None,
            count,
            outbox: disk.outbox.clone(),
            sent: 0,
            connects: 0,
            sends: 0,
            fetches: 0,
            unanswered: 0,
            place,
            early: Table::new(),
            screen: Vec::new(),
            full: false,
            extra: Later(cx.config().extra),
        };
        Client::next_writing(cx);
        client.connect(cx);
        client
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Chat(message) => self.on_chat(cx, from, message),
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Write => self.write(cx),
            Timer::Written { conversation, post } => {
                self.outbox.push((conversation, post));
                self.send(cx);
            }
            Timer::Connect => {
                if let Link::Greeting(gateway) = self.link {
                    self.avoid = Some(gateway);
                }
                self.connect(cx);
            }
            Timer::Resend => {
                self.sent = 0;
                self.sends = self.sends.saturating_add(1);
                self.miss(cx);
                self.send(cx);
            }
            Timer::Unanswered => {
                self.fetches = self.fetches.saturating_add(1);
                self.miss(cx);
                self.fetch(cx);
            }
            Timer::Sync | Timer::Gap => self.fetch(cx),
            Timer::Leap { conversation, place } => {
                if conversation == self.conversation {
                    cx.fact(Fact::Joined { conversation, place });
                }
            }
            Timer::Show { conversation, place, post } => {
                if conversation != self.conversation {
                    return;
                }
                if post.author() != cx.id() {
                    cx.measure("delivery", cx.now().since(post.written).0);
                }
                cx.measure("shown", 1);
                self.screen.push((place, post.text.clone()));
                if self.screen.len() > SCREEN {
                    self.screen.remove(0);
                }
                cx.fact(Fact::Shown { item: post.item, conversation, place, text: post.text });
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        Client::next_writing(cx);
        if std::mem::replace(&mut self.extra.0, cx.config().extra) < cx.config().extra {
            self.write(cx);
        }
        let conversation = cx.id().0 % cx.config().conversations;
        if conversation != self.conversation {
            self.conversation = conversation;
            self.place = None;
            self.early.clear();
            self.screen.clear();
            self.connect(cx);
        }
    }

    fn look(&self, _: &ClientConfig) -> Look {
        let (role, gateway) = match self.link {
            Link::Asking => ("finding a gateway", "none".to_owned()),
            Link::Greeting(gateway) => ("connecting", gateway.to_string()),
            Link::Open(gateway) => ("connected", gateway.to_string()),
        };
        let mut log: Vec<Cell> =
            self.screen.iter().map(|(place, text)| Cell { text: tr!("{place} {text}"), settled: true }).collect();
        let waiting = self.outbox.iter().take(SCREEN);
        log.extend(waiting.map(|(_, post)| Cell { text: post.text.to_string(), settled: false }));
        Look {
            role: role.into(),
            star: false,
            ready: matches!(self.link, Link::Open(_)),
            lines: vec![
                ("conversation", self.conversation.to_string()),
                ("gateway", gateway),
                ("outbox", tr!("{} of {OUTBOX}", self.outbox.len())),
                ("last sequence number", self.place.map_or("none".to_owned(), |place| place.to_string())),
            ],
            log,
        }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Write => "write",
            Timer::Connect => "retry connect",
            Timer::Resend => "retry send",
            Timer::Sync => "sync",
            Timer::Unanswered => "retry fetch",
            Timer::Gap => "gap timeout",
            Timer::Written { .. } => "outbox persisted",
            Timer::Show { .. } => "display message",
            Timer::Leap { .. } => "skip ahead",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }

    fn carries(&self, item: Item) -> bool {
        self.outbox.iter().any(|(_, post)| post.item == item)
    }
}

impl Placeable for Client {
    const KIND: &'static str = "client";
    const TITLE: &'static str = "Chat client";
    const ABOUT: &'static str =
        "Sends a user’s messages, retries until they are acknowledged, and displays the conversation in order.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["balancer", "gateway"];
    const METRICS: &'static [Metric] =
        &[Metric::count("written"), Metric::duration("accepted"), Metric::duration("delivery"), Metric::count("shown")];
    const EVENTS: &'static [&'static str] = &["joined", "accepted", "shown"];
    fn machine() -> Machine {
        Machine {
            cores: 1,
            service: Dist::default(),
            inbox: 256,
            disk: Dist::Constant(Micros::ms(1)),
            startup: Micros::ms(300),
            discipline: Discipline::Fifo,
        }
    }
}
