//! A key-value client that issues reads, writes and compare-and-sets one at a time and records them as a history.
//!
//! By default, the client does not retry. After a timeout, the operation may or may not have taken effect, so the
//! client records `info` and continues as a new process, because a process has one operation at a time (as in Jepsen).
//!
//! With more `attempts`, it retries under the same request number: at another server after a timeout, or at the server
//! that a redirect names. This is safe only with stores that deduplicate requests. A definite reply to any attempt
//! completes the operation. Otherwise, the client records `fail` only if its single attempt was definitely rejected,
//! and `info` in all other cases. Replies do not identify their attempt, so a late rejection of an early attempt proves
//! nothing about the last one.

use crate::common::kv::{self, Op};
use crate::model::{Datum, Fact, Family, Glyph, Message, Metric, Placeable, Step};
use crate::sim::{Component, Context, Disk, Later, Look, Micros, NodeId, Table, Time, Work};

crate::choice! {
    /// The policy for choosing the server that receives a request.
    pub enum Asks {
        /// Every request goes to the first connected server.
        First = "first",
        /// Each request goes to a random server.
        Any = "any",
        /// Requests go to the server that last completed one, which is the leader if there is one.
        Last = "last",
        /// Reads go to the server that last served a read, and writes to the server that last accepted a write.
        Apart = "apart",
        /// Each client always uses the same server, and clients are spread evenly over the servers.
        Own = "own",
        /// Reads go to the last connected server, and writes to the first.
        Ends = "ends",
    }
}

/// Defines the list of store kinds and the per-kind metrics of a client that increments.
macro_rules! stores {
    ($($kind:literal),+) => {
        /// The component kinds that store values, in the order in which a client lists them.
        pub const STORES: &[&str] = &[$($kind),+];
        /// The metric names for each kind: completed operations, failed operations and latency.
        const COUNTED: &[[&str; 3]] =
            &[$([concat!("answered by ", $kind), concat!("not answered by ", $kind), concat!("latency of ", $kind)]),+];
        const METRICS: &[Metric] = &[
            Metric::count("operations"),
            Metric::duration("latency"),
            Metric::count("reads"),
            Metric::duration("stale reads"),
            $(
                Metric::count(concat!("answered by ", $kind)),
                Metric::count(concat!("not answered by ", $kind)),
                Metric::duration(concat!("latency of ", $kind)),
            )+
        ];
    };
}

stores!("kv-store", "raft-node", "quorum-node", "kv-replica", "paxos-node", "chain-node", "crdt-replica");

crate::config! {
    /// Settings of a key-value client.
    pub struct KvClientConfig {
        /// The mean number of operations started per second while no operation is in flight; 0 for none.
        rate: f64 = 5.0, in 0.0, 1000.0, "1/s";
        /// The number of distinct keys.
        keys: u32 = 3, in 1, 65536, "";
        /// The fraction of operations that are reads, from 0 to 1.
        reads: f64 = 0.5, in 0.0, 1.0, "";
        /// The fraction of non-read operations that are compare-and-set, from 0 to 1.
        compares: f64 = 0.3, in 0.0, 1.0, "";
        /// The policy for choosing the server that receives an operation's first attempt.
        asks: Asks = Asks::First, in 0, 0, "";
        /// The time the client waits for a response to each attempt.
        timeout: Micros = Micros::ms(500), in 0.001, 600.0, "";
        /// The maximum number of attempts per operation. A retry follows a redirect or tries another server.
        attempts: u32 = 1, in 1, 1000, "";
        /// The delay before a retry when a server rejects a request without a redirect.
        pause: Micros = Micros::ms(50), in 0.001, 60.0, "";
        later:
        /// The fraction of increments among operations that are neither reads nor compare-and-set, from 0 to 1.
        adds: f64 = 0.0, in 0.0, 1.0, "";
        /// The fraction of writes that are followed by a read of the same key, to test read-your-writes.
        rereads: f64 = 0.0, in 0.0, 1.0, "";
        /// The delay between a write's acknowledgment and the read that follows it.
        reread_after: Micros = Micros(0), in 0.0, 600.0, "";
    }
}

/// A client's disk: the base of this incarnation's request numbers, so that no number is reused after a restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Numbers(u64);

impl Disk for Numbers {
    type Write = u64;
    fn apply(&mut self, number: u64) {
        self.0 = number;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The incarnation's base request number is durable.
    Ready,
    Next,
    Unanswered,
    Again,
}

/// An operation in flight.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct Open {
    number: u64,
    key: u32,
    op: Op,
    pub(super) since: Time,
    /// The store that received the last attempt.
    asked: NodeId,
    attempts: u32,
    /// Whether an earlier attempt may still take effect.
    perhaps: bool,
}

/// The stores that the pending operation has tried in its current round. It is left out of the digest, which already
/// covers the messages that it follows from.
#[derive(Clone, Debug, Default)]
struct Tried(Vec<NodeId>);

impl std::hash::Hash for Tried {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

#[derive(Clone, Debug, Hash)]
pub struct KvClient {
    /// The last request number. Both it and `process` start at the incarnation's base.
    number: u64,
    process: u64,
    pub(super) open: Option<Open>,
    tried: Tried,
    ready: bool,
    /// The last value read or written for each key, which a compare-and-set expects.
    seen: Table<u32, u64>,
    /// The store to try first with `Asks::Last`, normally the last one that succeeded.
    last: Option<NodeId>,
    /// The preferred stores for reads and for writes, with `Asks::Apart`.
    preferred_stores: Later<[Option<NodeId>; 2]>,
    /// The key that was just written and will be read next.
    rereads: Later<Option<u32>>,
    done: u64,
    refused: u64,
    unknown: u64,
}

/// The range of request numbers reserved for each incarnation, larger than any incarnation can use.
const IDS_PER_INCARNATION: u64 = 1 << 32;

impl KvClient {
    fn later(cx: &mut Context<Self>) {
        // Poisson arrivals. The random number is consumed even at rate 0, to keep the stream aligned.
        let unit = cx.load_rng().unit();
        let rate = cx.config().rate;
        if rate > 0.0 {
            cx.set(Timer::Next, Micros::from_f64(-libm::log(1.0 - unit) / rate * 1e6));
        } else {
            cx.cancel(&Timer::Next);
        }
    }

    fn begin(&mut self, cx: &mut Context<Self>) {
        // Always consume four random numbers, to keep the stream aligned.
        let (reads, compares) = (cx.load_rng().unit(), cx.load_rng().unit());
        let keys = u64::from(cx.config().keys);
        let (key, which) = (cx.load_rng().below(keys) as u32, cx.load_rng().bits());
        let Some(store) = self.store(cx, reads < cx.config().reads, which) else { return KvClient::later(cx) };
        self.number += 1;
        let (incarnation, count) = (self.number / IDS_PER_INCARNATION - 1, self.number % IDS_PER_INCARNATION);
        let value = (incarnation * 1_000_000 + count) * 1_000 + u64::from(cx.id().0) % 1_000;
        let op = match () {
            () if reads < cx.config().reads => Op::Read,
            () if compares < cx.config().compares => Op::Cas(self.seen.get(&key).copied().unwrap_or(0), value),
            () if adding(compares, cx.config()) => Op::Add(1),
            () => Op::Write(value),
        };
        self.call(cx, key, op, store);
    }

    /// Reads back a key that the client just wrote.
    fn reread(&mut self, cx: &mut Context<Self>, key: u32) {
        let which = cx.load_rng().bits();
        let Some(store) = self.store(cx, true, which) else { return KvClient::later(cx) };
        self.number += 1;
        self.call(cx, key, Op::Read, store);
    }

    /// Returns the store for an operation's first attempt.
    fn store(&self, cx: &Context<Self>, reads: bool, which: u64) -> Option<NodeId> {
        let stores = stores(cx);
        let place = match cx.config().asks {
            Asks::Any => which % stores.len().max(1) as u64,
            Asks::Own => u64::from(cx.id().0) % stores.len().max(1) as u64,
            Asks::Ends if reads => stores.len().saturating_sub(1) as u64,
            Asks::First | Asks::Last | Asks::Apart | Asks::Ends => 0,
        };
        let last = self.last.filter(|last| cx.config().asks == Asks::Last && stores.contains(last));
        let apart = cx.config().asks == Asks::Apart;
        let placed = self.preferred_stores.0[usize::from(!reads)].filter(|store| apart && stores.contains(store));
        last.or(placed).or_else(|| stores.get(place as usize).copied())
    }

    /// Starts an operation under the current request number.
    fn call(&mut self, cx: &mut Context<Self>, key: u32, op: Op, store: NodeId) {
        let open = Open { number: self.number, key, op, since: cx.now(), asked: store, attempts: 0, perhaps: false };
        self.record_step(cx, Step::Invoke, key, op, None);
        self.tried.0.clear();
        self.ask(cx, open, store);
    }

    /// Remembers the preferred store for this kind of operation.
    fn place(&mut self, cx: &Context<Self>, op: Op, store: Option<NodeId>) {
        if cx.config().asks == Asks::Apart {
            self.preferred_stores.0[usize::from(op != Op::Read)] = store;
        }
    }

    /// Sends one attempt of an operation to `store`.
    fn ask(&mut self, cx: &mut Context<Self>, open: Open, store: NodeId) {
        let Open { number, key, op, attempts, .. } = open;
        self.open = Some(Open { asked: store, attempts: attempts + 1, ..open });
        if self.untried_store(cx, store).is_none() {
            self.tried.0.clear();
        }
        if !self.tried.0.contains(&store) {
            self.tried.0.push(store);
        }
        cx.send(store, kv::Message::Ask { number, key, op }.into());
        cx.cancel(&Timer::Again);
        cx.set(Timer::Unanswered, cx.config().timeout);
    }

    /// Handles the timeout of the last attempt.
    fn unanswered(&mut self, cx: &mut Context<Self>, open: Open) {
        let open = Open { perhaps: true, ..open };
        self.place(cx, open.op, None);
        match self.next_store(cx, &open) {
            Some(store) => self.ask(cx, open, store),
            None => self.give_up(cx, open),
        }
    }

    /// Handles a rejection or redirect. `perhaps` means that the operation may still take effect.
    fn refused(&mut self, cx: &mut Context<Self>, from: NodeId, number: u64, ask: Option<NodeId>, perhaps: bool) {
        let Some(open) = self.open.filter(|open| open.number == number && open.asked == from) else { return };
        let open = Open { perhaps: open.perhaps || perhaps, ..open };
        if self.next_store(cx, &open).is_none() {
            return self.give_up(cx, open);
        }
        match ask.filter(|ask| *ask != from && stores(cx).contains(ask)) {
            Some(store) => {
                self.place(cx, open.op, Some(store));
                self.ask(cx, open, store);
            }
            None => {
                self.open = Some(open);
                cx.cancel(&Timer::Unanswered);
                cx.set(Timer::Again, cx.config().pause);
            }
        }
    }

    /// Returns the store to retry at, or `None` if the attempts are used up.
    fn next_store(&self, cx: &Context<Self>, open: &Open) -> Option<NodeId> {
        self.store_after(cx, open.asked).filter(|_| open.attempts < cx.config().attempts)
    }

    /// Returns the next store in rotation, skipping those already tried in this round. Otherwise a deposed leader and a
    /// follower that still redirects to it would use up every attempt.
    fn store_after(&self, cx: &Context<Self>, previous: NodeId) -> Option<NodeId> {
        self.untried_store(cx, previous).or_else(|| rotation(cx, previous).first().copied())
    }

    fn untried_store(&self, cx: &Context<Self>, previous: NodeId) -> Option<NodeId> {
        rotation(cx, previous).into_iter().find(|store| !self.tried.0.contains(store))
    }

    fn give_up(&mut self, cx: &mut Context<Self>, open: Open) {
        // With fewer attempts than stores, the next operation continues the search.
        if cx.config().asks == Asks::Last {
            self.last = self.store_after(cx, open.asked);
        }
        let step = if open.perhaps || open.attempts > 1 { Step::Info } else { Step::Fail };
        self.end(cx, open.number, step, None);
    }

    fn record_step(&mut self, cx: &mut Context<Self>, step: Step, key: u32, op: Op, result_value: Option<Option<u64>>) {
        let datum = |value: Option<u64>| value.map_or(Datum::Nothing, Datum::Number);
        let (op, value) = match op {
            Op::Read => ("read", result_value.map(datum)),
            Op::Write(value) => ("write", Some(Datum::Number(value))),
            Op::Cas(from, to) => ("cas", Some(Datum::Pair(from, to))),
            Op::Add(by) => ("increment", Some(Datum::Number(by))),
        };
        let result = (op == "cas" && step == Step::Ok).then_some(result_value.is_some());
        cx.fact(Fact::Operation { process: self.process, step, op, key: Some(u64::from(key)), value, result });
    }

    fn end(&mut self, cx: &mut Context<Self>, number: u64, step: Step, result_value: Option<Option<u64>>) {
        let Some(open) = self.open.filter(|open| open.number == number) else { return };
        self.open = None;
        cx.cancel(&Timer::Unanswered);
        cx.cancel(&Timer::Again);
        self.record_step(cx, step, open.key, open.op, result_value);
        match (open.op, result_value) {
            (Op::Read, Some(Some(value))) | (Op::Write(value), _) | (Op::Cas(_, value), Some(_)) => {
                self.seen.insert(open.key, value);
            }
            _ => {}
        }
        if step == Step::Ok {
            self.done += 1;
            cx.measure("operations", 1);
            cx.measure("latency", cx.now().since(open.since).0);
        }
        KvClient::measure(cx, &open, step);
        self.refused += u64::from(step == Step::Fail);
        if step == Step::Info {
            self.unknown += 1;
            self.process += 1;
        }
        // Consume no random number if rereads are disabled.
        let rereads = cx.config().rereads;
        if rereads > 0.0 && open.op != Op::Read && result_value.is_some() && cx.load_rng().unit() < rereads {
            self.rereads.0 = Some(open.key);
            cx.set(Timer::Next, cx.config().reread_after);
        } else {
            KvClient::later(cx);
        }
    }

    /// Records the outcome per store kind, if the client issues increments.
    fn measure(cx: &mut Context<Self>, open: &Open, step: Step) {
        if cx.config().adds == 0.0 {
            return;
        }
        let kind = cx.peers().iter().find(|peer| peer.id == open.asked).map_or("", |peer| peer.kind);
        let place = STORES.iter().position(|store| *store == kind).unwrap_or(0);
        let [counted, not_counted, latency] = COUNTED[place];
        if step == Step::Ok {
            cx.measure(counted, 1);
            cx.measure(latency, cx.now().since(open.since).0);
        } else {
            cx.measure(not_counted, 1);
        }
    }

    /// Completes an operation after a definite reply.
    fn answered(&mut self, cx: &mut Context<Self>, from: NodeId, number: u64, result_value: Option<Option<u64>>) {
        if let Some(open) = self.open.filter(|open| open.number == number) {
            self.last = Some(from);
            self.place(cx, open.op, Some(if open.op == Op::Read { from } else { open.asked }));
        }
        self.end(cx, number, Step::Ok, result_value);
    }
}

/// Returns whether a write that is not a compare-and-set is an increment, by reusing the same random number.
fn adding(drawn: f64, config: &KvClientConfig) -> bool {
    drawn - config.compares < config.adds * (1.0 - config.compares)
}

/// Returns the connected stores, grouped by kind.
fn stores(cx: &Context<KvClient>) -> Vec<NodeId> {
    STORES.iter().flat_map(|kind| cx.peers_of(kind)).collect()
}

/// Returns all stores, starting with the one after `previous`.
fn rotation(cx: &Context<KvClient>, previous: NodeId) -> Vec<NodeId> {
    let mut stores = stores(cx);
    let next = stores.iter().position(|store| *store == previous).map_or(0, |index| index + 1);
    stores.rotate_left(next);
    stores
}

impl Component for KvClient {
    type Message = Message;
    type Config = KvClientConfig;
    type Disk = Numbers;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Numbers) -> Self {
        let number = (disk.0 / IDS_PER_INCARNATION + 1) * IDS_PER_INCARNATION;
        // The client sends nothing until its base request number is durable.
        cx.persist(number, Some(Timer::Ready));
        KvClient {
            number,
            process: number,
            open: None,
            tried: Tried::default(),
            ready: false,
            seen: Table::new(),
            last: None,
            preferred_stores: Later::default(),
            rereads: Later::default(),
            done: 0,
            refused: 0,
            unknown: 0,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Kv(kv::Message::Done { number, value }) => self.answered(cx, from, number, Some(value)),
            Message::Kv(kv::Message::Differs { number }) => self.answered(cx, from, number, None),
            Message::Kv(kv::Message::Elsewhere { number, ask }) => self.refused(cx, from, number, ask, false),
            Message::Kv(kv::Message::Unable { number, perhaps }) => self.refused(cx, from, number, None, perhaps),
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match (timer, self.open) {
            (Timer::Unanswered, Some(open)) => self.unanswered(cx, open),
            (Timer::Again, Some(open)) => match self.next_store(cx, &open) {
                Some(store) => self.ask(cx, open, store),
                None => self.give_up(cx, open),
            },
            (Timer::Ready, _) => {
                self.ready = true;
                KvClient::later(cx);
            }
            (Timer::Next, None) => match self.rereads.0.take() {
                Some(key) => self.reread(cx, key),
                None => self.begin(cx),
            },
            _ => {}
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        if self.ready && self.open.is_none() && self.rereads.0.is_none() {
            KvClient::later(cx);
        }
    }

    fn look(&self, config: &KvClientConfig) -> Look {
        let waits = self.open.map_or("none".to_owned(), |open| tr!("key {}", open.key));
        let mut lines =
            vec![("in flight", waits), ("completed", self.done.to_string()), ("unknown", self.unknown.to_string())];
        if self.refused > 0 {
            lines.push(("rejected", self.refused.to_string()));
        }
        if let Some(open) = self.open {
            lines.push(("sent to", tr!("{}, attempt {}", open.asked, open.attempts)));
        }
        // A client that increments shows the last count that it read.
        let role = match self.seen.get(&0) {
            Some(count) if config.adds > 0.0 => tr!("sees {count}").into(),
            _ => "client".into(),
        };
        Look { role, star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Ready => "ready",
            Timer::Next => "next operation",
            Timer::Unanswered => "unanswered",
            Timer::Again => "retry",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for KvClient {
    const KIND: &'static str = "kv-client";
    const TITLE: &'static str = "Key-value client";
    const ABOUT: &'static str =
        "Issues reads, writes and compare-and-set operations one at a time, and records them for consistency checks.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = STORES;
    const METRICS: &'static [Metric] = METRICS;
    const EVENTS: &'static [&'static str] = &["invoke", "ok", "fail", "info"];
}
