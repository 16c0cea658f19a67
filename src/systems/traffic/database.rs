//! A SQL database: a primary with read replicas, each with a fixed number of connections.
//!
//! The connections are the machine's cores and the pool's wait queue is its inbox, so one node is an M/M/c queue under
//! Poisson arrivals. Any node serves reads. A replica forwards writes to the primary, which the nodes choose with the
//! [bully algorithm](crate::systems::election::protocol), preferring the first node.
//!
//! Only load and availability are modeled: there is no data, and therefore no replication lag and no lost write. The
//! `replication` scenario shows those.

use crate::common::calls::{self, Calling, Calls, Manner, Outcome};
use crate::common::choosing::{Choosing, Policy};
use crate::common::request::{About, Message as Request};
use crate::model::{Family, Glyph, Message, Placeable};
use crate::sim::{Component, Context, Dist, Lift, Look, Machine, Micros, NodeId, Port, Stream, Time, Turn, Work};
use crate::systems::election::protocol::{self as election, Desk, Elector, News, Rules};

/// The largest group. Its nodes form a full mesh without a link in the document.
pub const MAX_REPLICAS: u32 = 16;

crate::config! {
    /// The settings of a SQL database.
    pub struct DatabaseConfig {
        /// The time without a heartbeat from the primary after which the replicas elect another.
        failover_time: Micros = Micros::secs(5), in 0.1, 3600, "";
        /// The slowdown per additional active connection, from lock contention (σ of the Universal Scalability Law).
        contention: f64 = 0.0, in 0.0, 1.0, "";
        /// The slowdown per pair of active connections (κ of the Universal Scalability Law). Above 0, throughput falls
        /// once there are more than about 1/√κ of them.
        coherency: f64 = 0.0, in 0.0, 1.0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Election(election::Timer),
    Forward(calls::Timer),
}

#[derive(Clone, Debug, Hash)]
pub struct Database {
    id: NodeId,
    /// `None` for a node without replicas, which is always the primary.
    elector: Option<Elector>,
    forwards: Calls,
    /// The sender and attempt ID of each forwarded write, by call ID.
    senders: crate::sim::Table<u64, (NodeId, u64)>,
    last_forward: u64,
    reads: u64,
    writes: u64,
}

/// Converts between a node's ID and its election ID. The highest election ID wins, and that should be the first node.
fn mirror(id: NodeId) -> NodeId {
    NodeId(u32::MAX / 2 - id.0)
}

fn replicas<'a>(cx: &Context<'a, Database>) -> impl Iterator<Item = NodeId> + use<'a> {
    let own = cx.template();
    cx.peers().iter().filter(move |peer| peer.template == own).map(|peer| peer.id)
}

fn with_election<T>(cx: &mut Context<Database>, action: impl FnOnce(&mut Desk<'_, ElectionPort<'_, '_>>) -> T) -> T {
    let mut members: Vec<NodeId> = replicas(cx).chain([cx.id()]).map(mirror).collect();
    members.sort_unstable();
    let patience = cx.config().failover_time;
    let rules = Rules {
        algorithm: election::Algorithm::Bully,
        beat: Micros(patience.0 / 5),
        patience,
        timeout: Micros(patience.0 / 10),
        direction: election::Direction::default(),
        shuffle: 0,
        mistake: election::Mistake::None,
    };
    action(&mut Desk { port: &mut ElectionPort(cx), rules: &rules, members: &members })
}

fn join_election(desk: &mut Desk<'_, ElectionPort<'_, '_>>) -> Elector {
    Elector::boot(desk)
}

impl Database {
    fn primary(&self) -> Option<NodeId> {
        self.elector.as_ref().map_or(Some(self.id), |elector| elector.coordinator().map(mirror))
    }

    fn is_primary(&self) -> bool {
        self.primary() == Some(self.id)
    }

    fn report_election(&mut self, cx: &mut Context<Self>) {
        if self.elector.iter_mut().flat_map(Elector::news).any(|news| matches!(news, News::Won(_))) {
            cx.note("becomes the primary");
        }
    }

    fn execute(&mut self, cx: &mut Context<Self>, from: NodeId, attempt: u64, about: About) {
        if !about.write.0 || self.is_primary() {
            *(if about.write.0 { &mut self.writes } else { &mut self.reads }) += 1;
            return cx.send(from, Request::Response { attempt }.into());
        }
        // A write is forwarded at most once, so nodes that disagree about the primary cannot pass it around.
        let Some(primary) = self.primary().filter(|_| replicas(cx).all(|replica| replica != from)) else {
            return cx.send(from, Request::Refused { attempt }.into());
        };
        self.last_forward += 1;
        let number = self.last_forward;
        self.senders.insert(number, (from, attempt));
        self.forward(cx, |calls, port, manner| calls.start(port, manner, number, about, Some(primary)));
    }

    /// Acts on the forwarded writes, and relays the result of one that ends.
    fn forward(
        &mut self,
        cx: &mut Context<Self>,
        action: impl FnOnce(&mut Calls, &mut calls::Host, &Manner) -> Outcome,
    ) {
        let (choosing, calling) =
            (Choosing::default(), Calling { timeout: cx.config().failover_time, ..Calling::default() });
        let mut port = Lift { cx, message: Message::Request, timer: Timer::Forward, write: |()| () };
        let (number, succeeded) =
            match action(&mut self.forwards, &mut port, &Manner::new(Policy::Random, &choosing, &calling)) {
                Outcome::Answered(number) => (number, true),
                Outcome::Refused(number) | Outcome::Expired(number) => (number, false),
                _ => return,
            };
        if let Some((to, attempt)) = self.senders.remove(&number) {
            cx.send(to, if succeeded { Request::Response { attempt } } else { Request::Refused { attempt } }.into());
        }
    }
}

impl Component for Database {
    type Message = Message;
    type Config = DatabaseConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let elector = replicas(cx).next().map(|_| with_election(cx, join_election));
        let (forwards, senders) = Default::default();
        let mut database = Database { id: cx.id(), elector, forwards, senders, last_forward: 0, reads: 0, writes: 0 };
        database.report_election(cx);
        database
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Request(Request::Request { attempt, about }) => self.execute(cx, from, attempt, about),
            Message::Request(Request::Cancel { attempt }) => cx.abandon(from, attempt),
            Message::Request(response) => {
                self.forward(cx, |calls, port, manner| calls.on_message(port, manner, &response))
            }
            Message::Election(message) => {
                with_election(cx, |desk| {
                    // The first replica may have been added after this node started.
                    self.elector.get_or_insert_with(|| join_election(desk)).on_message(desk, mirror(from), message);
                });
                self.report_election(cx);
            }
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match (timer, &mut self.elector) {
            (Timer::Forward(timer), _) => self.forward(cx, |calls, port, manner| calls.on_timer(port, manner, timer)),
            (Timer::Election(timer), Some(elector)) => {
                with_election(cx, |desk| elector.on_timer(desk, timer));
                self.report_election(cx);
            }
            (Timer::Election(_), None) => {}
        }
    }

    fn on_full(&mut self, cx: &mut Context<Self>, from: NodeId, message: &Message) {
        if let Message::Request(Request::Request { attempt, .. }) = message {
            cx.send(from, Request::Refused { attempt: *attempt }.into());
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Request(Request::Request { about, .. }) if !about.write.0 || self.is_primary() => Work::Service,
            _ => Work::None,
        }
    }

    fn turn(&mut self, config: &DatabaseConfig, _: &Turn, message: &Message) -> Work {
        self.work(message).contended(config.contention, config.coherency)
    }

    fn look(&self, _: &DatabaseConfig) -> Look {
        let lines = vec![("reads", self.reads.to_string()), ("writes", self.writes.to_string())];
        let role = if self.is_primary() { "primary" } else { "replica" };
        let star = self.is_primary() && self.elector.is_some();
        Look { role: role.into(), star, ready: true, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Election(election::Timer::Beat) => "heartbeat",
            Timer::Election(_) => "failover",
            Timer::Forward(timer) => timer.name(),
        }
    }
}

impl Placeable for Database {
    const KIND: &'static str = "sql-database";
    const TITLE: &'static str = "SQL database";
    const ABOUT: &'static str = "Runs queries on a connection pool. The first node is the primary, and the others are read replicas that can take over.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["generator", "dispatcher", "server", "cache"];
    const ROLES: Option<&'static [&'static str]> = Some(&["primary", "replica"]);
    fn machine() -> Machine {
        Machine {
            cores: 10,
            service: Dist::Exponential { mean: Micros::ms(20) },
            inbox: 200,
            startup: Micros::secs(1),
            ..Machine::default()
        }
    }
}

/// The election's view of the node, with [mirrored](mirror) IDs.
struct ElectionPort<'c, 'a>(&'c mut Context<'a, Database>);

impl Port for ElectionPort<'_, '_> {
    type Message = election::Message;
    type Timer = election::Timer;
    type Write = ();

    fn id(&self) -> NodeId {
        mirror(self.0.id())
    }
    fn now(&self) -> Time {
        self.0.now()
    }
    fn rng(&mut self) -> &mut Stream {
        self.0.rng()
    }
    fn send(&mut self, to: NodeId, message: election::Message) {
        self.0.send(mirror(to), Message::Election(message));
    }
    fn set(&mut self, timer: election::Timer, span: Micros) {
        self.0.set(Timer::Election(timer), span);
    }
    fn cancel(&mut self, timer: &election::Timer) {
        self.0.cancel(&Timer::Election(timer.clone()));
    }
    fn persist(&mut self, (): (), _: Option<election::Timer>) {}
    fn note(&mut self, line: String) {
        self.0.note(line);
    }
}
