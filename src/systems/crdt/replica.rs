//! The CRDT replica component. It applies local updates without coordination and periodically gossips its state to a
//! random peer.

use std::rc::Rc;

use crate::common::health;
use crate::common::kv::{self, Op};
use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Disk, Later, Look, Machine, Micros, NodeId, Table, Work};

use super::protocol::{self, Counting, Removing, Rules, State, Update};

crate::config! {
    /// Settings of a CRDT replica.
    pub struct CrdtConfig {
        /// The mean number of local updates per second; 0 for none.
        rate: f64 = 1.0, in 0.0, 100.0, "1/s";
        /// The number of distinct elements that updates add to and remove from the set.
        elements: u32 = 6, in 1, 64, "";
        /// The interval at which the replica sends its state to a random peer.
        gossip: Micros = Micros::ms(500), in 0.01, 60.0, "";
        /// The rule for merging another replica's counter.
        counting: Counting = Counting::Merge, in 0, 0, "";
        /// The set CRDT, which determines whether a removed element can be added again.
        removing: Removing = Removing::Observed, in 0, 0, "";
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Kept(pub(super) Rc<State>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Applies a local update.
    Update {
        me: NodeId,
        /// The timestamp from the replica's clock.
        at: u64,
        update: Update,
        rules: Rules,
    },
    /// Merges another replica's state.
    Merge(Rc<State>, Rules),
}

impl Disk for Kept {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        let state = Rc::make_mut(&mut self.0);
        match write {
            Write::Update { me, at, update, rules } => state.update(me, at, update, rules),
            Write::Merge(other, rules) => state.merge(&other, rules),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Next,
    /// Sends the state to a random peer.
    Gossip,
    /// A write is durable.
    Written(Write),
    /// A client's increment is durable. Holds the write, the client and its request number.
    Counted(Write, NodeId, u64),
}

#[derive(Clone, Debug, Hash)]
pub struct CrdtReplica {
    /// The durable state, which is the only state that is read or gossiped.
    durable: Kept,
    updates: u64,
    /// The number of each client's last increment request.
    asked: Later<Table<NodeId, u64>>,
}

/// The maximum number of clients that may increment. Further ones are rejected.
const MAX_CLIENTS: usize = 4_096;

impl CrdtReplica {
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

    fn rules(cx: &Context<Self>) -> Rules {
        Rules { counting: cx.config().counting, removing: cx.config().removing }
    }

    /// Generates a random local update. Always consumes three random numbers.
    fn update(cx: &mut Context<Self>) {
        let what = cx.load_rng().below(10);
        let elements = u64::from(cx.config().elements);
        let element = cx.load_rng().below(elements);
        let drawn = cx.load_rng().below(1_000_000);
        let at = cx.now().0;
        let update = match what {
            0..4 => Update::Count(1),
            4..6 => Update::Change(drawn as i64 % 11 - 5),
            6..8 => Update::Insert(element),
            8 => Update::Remove(element),
            _ => Update::Write { at, value: drawn },
        };
        let write = Write::Update { me: cx.id(), at, update, rules: CrdtReplica::rules(cx) };
        cx.persist(write.clone(), Some(Timer::Written(write)));
    }

    /// Serves a client's increment or read. Other operations cannot be merged and are rejected.
    fn ask(&mut self, cx: &mut Context<Self>, from: NodeId, number: u64, op: Op) {
        // Ignore duplicate requests. The table is in memory, so it does not survive a restart.
        if op != Op::Read && self.asked.0.get(&from).is_some_and(|last| *last >= number) {
            return;
        }
        match op {
            Op::Read => {
                let value = Some(self.durable.0.shown().counter);
                cx.send(from, kv::Message::Done { number, value }.into());
            }
            Op::Add(by) if self.asked.0.len() < MAX_CLIENTS || self.asked.0.contains_key(&from) => {
                self.asked.0.insert(from, number);
                let (me, at, rules) = (cx.id(), cx.now().0, CrdtReplica::rules(cx));
                let write = Write::Update { me, at, update: Update::Count(by), rules };
                cx.persist(write.clone(), Some(Timer::Counted(write, from, number)));
            }
            _ => cx.send(from, kv::Message::Unable { number, perhaps: false }.into()),
        }
    }

    fn written(&mut self, cx: &mut Context<Self>, write: Write) {
        if let Write::Update { update, .. } = &write {
            let number = protocol::count(&self.durable.0.seen, cx.id()) + 1;
            let seen = self.durable.0.seen.iter().map(|(node, count)| (*node, *count)).collect();
            self.updates += 1;
            cx.measure("updates", 1);
            cx.fact(Fact::Updated { number, update: *update, seen });
        }
        self.durable.apply(write);
        self.emit_state(cx);
    }

    fn others(cx: &Context<Self>) -> Vec<NodeId> {
        cx.peers_of(CrdtReplica::KIND).collect()
    }

    /// Emits the current state for the checks.
    fn emit_state(&self, cx: &mut Context<Self>) {
        let state = &self.durable.0;
        let shown = Rc::new(state.shown());
        let seen: Rc<[(NodeId, u64)]> = state.seen.iter().map(|(node, count)| (*node, *count)).collect();
        let mark = state.mark();
        let told = Rc::from(tr!("{} updates", state.seen.values().sum::<u64>()));
        let mut homes = CrdtReplica::others(cx);
        homes.push(cx.id());
        homes.sort_unstable();
        cx.fact(Fact::Merged { seen, mark, shown });
        cx.fact(Fact::Kept { key: 0, mark, told, homes: homes.into(), through: Rc::from([]) });
    }
}

impl Component for CrdtReplica {
    type Message = Message;
    type Config = CrdtConfig;
    type Disk = Kept;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Kept) -> Self {
        let replica = CrdtReplica { durable: disk.clone(), updates: 0, asked: Later::default() };
        CrdtReplica::later(cx);
        // Stagger the replicas' gossip.
        let gossip = cx.config().gossip.0;
        let first = cx.rng().below(gossip);
        cx.set(Timer::Gossip, Micros(first));
        replica.emit_state(cx);
        replica
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Crdt(protocol::Message::Merge(state)) => {
                if !self.durable.0.covers(&state) {
                    let write = Write::Merge(state, CrdtReplica::rules(cx));
                    cx.persist(write.clone(), Some(Timer::Written(write)));
                }
            }
            Message::Kv(kv::Message::Ask { number, key: _, op }) => self.ask(cx, from, number, op),
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Next => {
                CrdtReplica::update(cx);
                CrdtReplica::later(cx);
            }
            Timer::Gossip => {
                let others = CrdtReplica::others(cx);
                let drawn = cx.rng().bits();
                if !others.is_empty() {
                    let other = others[(drawn % others.len() as u64) as usize];
                    cx.send(other, protocol::Message::Merge(self.durable.0.clone()).into());
                }
                cx.set(Timer::Gossip, cx.config().gossip);
            }
            Timer::Counted(write, client, number) => {
                self.written(cx, write);
                cx.send(client, kv::Message::Done { number, value: None }.into());
            }
            Timer::Written(write) => self.written(cx, write),
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        CrdtReplica::later(cx);
    }

    fn look(&self, _: &CrdtConfig) -> Look {
        let shown = self.durable.0.shown();
        let set: Vec<String> = shown.set.iter().map(u64::to_string).collect();
        let lines = vec![
            ("G-counter", shown.counter.to_string()),
            ("PN-counter", shown.stock.to_string()),
            ("OR-set", if set.is_empty() { "empty".to_owned() } else { set.join(" ") }),
            ("LWW register", shown.register.map_or("empty".to_owned(), |value| value.to_string())),
            ("local updates", self.updates.to_string()),
            ("updates applied", self.durable.0.seen.values().sum::<u64>().to_string()),
        ];
        Look { role: tr!("count {}", shown.counter).into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Next => "next update",
            Timer::Gossip => "gossip",
            Timer::Written(_) | Timer::Counted(..) => "written",
        }
    }

    fn work(&self, message: &Message) -> Work {
        if let Message::Crdt(_) | Message::Kv(_) = message { Work::Service } else { Work::None }
    }
}

impl Placeable for CrdtReplica {
    const KIND: &'static str = "crdt-replica";
    const TITLE: &'static str = "CRDT replica";
    const ABOUT: &'static str =
        "Updates counters, a set and a register locally, and merges its state with other replicas by gossip.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["kv-client", "crdt-replica"];
    const METRICS: &'static [Metric] = &[Metric::count("updates")];
    const EVENTS: &'static [&'static str] = &["updated", "merged", "kept"];
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
