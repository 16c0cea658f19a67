//! A [PBFT](super::protocol) client component. It issues reads, writes and compare-and-sets one at a time, waits for
//! enough matching replies, and records each operation in the history.
//!
//! It retries with the same request number until it gets a result, so each operation is executed once.

use crate::common::kv::{self, Op};
use crate::common::state_machine::Command;
use crate::model::{Datum, Fact, Family, Glyph, Message, Metric, Placeable, Step};
use crate::sim::{Component, Context, Disk, Look, Micros, NodeId, Table, Time, Work};

use super::protocol::{Believes, Client, Message as Pbft, Outcome};

crate::config! {
    /// Settings of a PBFT client.
    pub struct PbftClientConfig {
        /// Mean number of operations started per second while no request is pending. 0 sends no requests.
        rate: f64 = 1.0, in 0.0, 1000.0, "1/s";
        /// Number of distinct keys.
        keys: u32 = 3, in 1, 65536, "";
        /// Fraction of operations that are reads, from 0 to 1.
        reads: f64 = 0.5, in 0.0, 1.0, "";
        /// Fraction of the remaining operations that are compare-and-set, from 0 to 1.
        compares: f64 = 0.3, in 0.0, 1.0, "";
        /// Number of Byzantine replicas to tolerate. It should match the replicas' f.
        f: u32 = 1, in 0, 20, "";
        /// Number of matching replies that the client requires before it accepts a result.
        believes: Believes = Believes::Enough, in 0, 0, "";
        /// Time that the client waits for a result before each retransmission to all replicas.
        timeout: Micros = Micros::secs(1), in 0.01, 600.0, "";
    }
}

/// The range of request numbers for each incarnation, large enough that no number is reused after a restart.
const REQUESTS_PER_INCARNATION: u64 = 1 << 32;

/// A client's persistent state: its incarnation number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Lives(u64);

impl Disk for Lives {
    type Write = u64;
    fn apply(&mut self, lives: u64) {
        self.0 = lives;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The incarnation number is durable.
    Ready,
    Next,
    /// The request timed out and is broadcast to all replicas.
    Unanswered,
}

/// A PBFT client.
#[derive(Clone, Debug, Hash)]
pub struct PbftClient {
    client: Client,
    process: u64,
    number: u64,
    pub(super) open: Option<(u32, Op, Time)>,
    ready: bool,
    /// The last value read or written for each key, used as the expected value in compare-and-set.
    seen: Table<u32, u64>,
    done: u64,
}

fn replicas(cx: &Context<PbftClient>) -> Vec<NodeId> {
    cx.peers_of("pbft-replica").collect()
}

impl PbftClient {
    fn schedule_next(cx: &mut Context<Self>) {
        // Poisson arrivals. Consumes a random number even if the rate is 0.
        let unit = cx.load_rng().unit();
        let rate = cx.config().rate;
        if rate > 0.0 {
            cx.set(Timer::Next, Micros::from_f64(-libm::log(1.0 - unit) / rate * 1e6));
        } else {
            cx.cancel(&Timer::Next);
        }
    }

    fn begin(&mut self, cx: &mut Context<Self>) {
        // Always consumes three random numbers.
        let (reads, compares) = (cx.load_rng().unit(), cx.load_rng().unit());
        let keys = u64::from(cx.config().keys);
        let key = cx.load_rng().below(keys) as u32;
        self.number += 1;
        let (life, count) = (self.number / REQUESTS_PER_INCARNATION - 1, self.number % REQUESTS_PER_INCARNATION);
        let value = (life * 1_000_000 + count) * 1_000 + u64::from(cx.id().0) % 1_000;
        let op = match () {
            () if reads < cx.config().reads => Op::Read,
            () if compares < cx.config().compares => Op::Cas(self.seen.get(&key).copied().unwrap_or(0), value),
            () => Op::Write(value),
        };
        let command = Command::Ask { client: cx.id(), number: self.number, key, op };
        self.open = Some((key, op, cx.now()));
        self.record_operation(cx, Step::Invoke, key, op, None);
        if let Some((primary, message)) = self.client.ask(&replicas(cx), self.number, command) {
            cx.send(primary, message.into());
        }
        cx.set(Timer::Unanswered, cx.config().timeout);
    }

    fn record_operation(&mut self, cx: &mut Context<Self>, step: Step, key: u32, op: Op, came: Option<Option<u64>>) {
        let datum = |value: Option<u64>| value.map_or(Datum::Nothing, Datum::Number);
        let (name, value) = match op {
            Op::Read => ("read", came.map(datum)),
            Op::Write(value) => ("write", Some(Datum::Number(value))),
            Op::Cas(from, to) => ("cas", Some(Datum::Pair(from, to))),
            Op::Add(by) => ("increment", Some(Datum::Number(by))),
        };
        let result = (name == "cas" && step == Step::Ok).then_some(came.is_some());
        cx.fact(Fact::Operation { process: self.process, step, op: name, key: Some(u64::from(key)), value, result });
    }

    fn answered(&mut self, cx: &mut Context<Self>, answer: &kv::Message) {
        let Some((key, op, since)) = self.open.take() else { return };
        cx.cancel(&Timer::Unanswered);
        let came = if let kv::Message::Done { value, .. } = answer { Some(*value) } else { None };
        self.record_operation(cx, Step::Ok, key, op, came);
        match (op, came) {
            (Op::Read, Some(Some(value))) | (Op::Write(value), _) | (Op::Cas(_, value), Some(_)) => {
                self.seen.insert(key, value);
            }
            _ => {}
        }
        self.done += 1;
        cx.measure("operations", 1);
        cx.measure("latency", cx.now().since(since).0);
        PbftClient::schedule_next(cx);
    }
}

impl Component for PbftClient {
    type Message = Message;
    type Config = PbftClientConfig;
    type Disk = Lives;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Lives) -> Self {
        let lives = disk.0 + 1;
        // Send no request until the incarnation number is durable.
        cx.persist(lives, Some(Timer::Ready));
        let number = lives * REQUESTS_PER_INCARNATION;
        PbftClient {
            client: Client::default(),
            process: number,
            number,
            open: None,
            ready: false,
            seen: Table::new(),
            done: 0,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Pbft(Pbft::Reply { view, answer }) = message else {
            return crate::common::not_understood(cx, from, &message);
        };
        let (f, believes) = (cx.config().f, cx.config().believes);
        if let Outcome::Answer(answer) = self.client.on_reply(from, view, answer, f, believes) {
            self.answered(cx, &answer);
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Ready => {
                self.ready = true;
                PbftClient::schedule_next(cx);
            }
            Timer::Next if !self.client.waits() => self.begin(cx),
            Timer::Next => {}
            Timer::Unanswered => {
                if let Some(message) = self.client.again() {
                    for replica in replicas(cx) {
                        cx.send(replica, message.clone().into());
                    }
                    cx.set(Timer::Unanswered, cx.config().timeout);
                }
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        if self.ready && !self.client.waits() {
            PbftClient::schedule_next(cx);
        }
    }

    fn look(&self, _: &PbftClientConfig) -> Look {
        let waits = self.open.map_or("none".to_owned(), |(key, _, _)| tr!("key {key}"));
        let lines = vec![
            ("pending request", waits),
            ("replies received", self.client.replies().to_string()),
            ("last known view", self.client.view().to_string()),
            ("completed", self.done.to_string()),
        ];
        Look { role: "client".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Ready => "ready",
            Timer::Next => "next request",
            Timer::Unanswered => "retry",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for PbftClient {
    const KIND: &'static str = "pbft-client";
    const TITLE: &'static str = "PBFT client";
    const ABOUT: &'static str =
        "Sends reads, writes and compare-and-set requests to PBFT replicas, and waits for f + 1 matching replies.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["pbft-replica"];
    const METRICS: &'static [Metric] = &[
        Metric::count("operations"),
        Metric::duration("latency"),
        Metric::count("reads"),
        Metric::duration("stale reads"),
    ];
    const EVENTS: &'static [&'static str] = &["invoke", "ok", "fail", "info"];
    const ROLES: Option<&'static [&'static str]> = Some(&["client"]);
}
