//! The CRDT replica component. It applies local updates without coordination and periodically gossips its state to a
//! random peer.
//!
//! Clients increment and read one counter per key. A replica stores each client's request number in the same write as
//! the increment, so it counts a retry once, even across a crash. A retry at another replica counts twice, because
//! replicas do not coordinate.

use std::rc::Rc;

use crate::common::health;
use crate::common::kv::{self, Op};
use crate::common::schedule_poisson;
use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FormattedRole, Glyph, Message, Metric};
use crate::sim::{
    Appearance, CompactSort, Component, Context, Disk, Machine, Micros, NodeId, SkipIfDefault, SortedMap, Unhashed,
    Work,
};

use super::protocol::{self, CounterMerge, CrdtOptions, SetKind, State, Update};

crate::config! {
    /// Settings of a CRDT replica.
    pub struct CrdtConfig {
        /// The mean number of local updates per second; 0 for none.
        rate: f64 = 1.0, in 0.0, 100.0, "1/s";
        /// The number of distinct elements that updates add to and remove from the set.
        elements: u32 = 6, in 1, 64;
        /// The interval at which the replica sends its state to a random peer.
        gossip: Micros = Micros::ms(500), in 0.01, 60.0;
        /// The rule for merging another replica's counter.
        counting: CounterMerge = CounterMerge::Merge;
        /// The set CRDT, which determines whether a removed element can be added again.
        removing: SetKind = SetKind::Observed;
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ReplicaDisk {
    pub(super) state: Rc<State>,
    /// The number of each client's last increment that `state` includes.
    last_request: Unhashed<SortedMap<NodeId, u64>>,
}

/// A client's request to increment a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Increment {
    client: NodeId,
    number: u64,
    key: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Write {
    /// Applies a local update.
    Update {
        me: NodeId,
        /// By the replica's clock.
        timestamp: u64,
        update: Update,
        options: CrdtOptions,
        /// The request that caused the update, or `None` if the replica generated it.
        request: Unhashed<Option<Increment>>,
    },
    /// Merges another replica's state.
    Merge(Rc<State>, CrdtOptions),
}

impl Disk for ReplicaDisk {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        let state = Rc::make_mut(&mut self.state);
        match write {
            Write::Update { me, timestamp, update, options, request } => {
                state.update(me, timestamp, update, options);
                if let Some(Increment { client, number, key }) = request.0 {
                    state.attribute_to_key(me, key, update.increment());
                    self.last_request.0.insert(client, number);
                }
            }
            Write::Merge(other, options) => state.merge(&other, options),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Timer {
    NextUpdate,
    /// Sends the state to a random peer.
    Gossip,
    /// A write is durable.
    Persisted(Write),
    /// A client's increment is durable. Holds the write, the client and its request number.
    IncrementPersisted(Write, NodeId, u64),
}

#[derive(Clone, Debug, Hash)]
pub(super) struct CrdtReplica {
    /// The durable state, which is the only state that is read or gossiped.
    durable: ReplicaDisk,
    updates: u64,
    /// The number of each client's last increment, including those in flight to the disk.
    last_request: SkipIfDefault<SortedMap<NodeId, u64>>,
}

/// The maximum number of clients that may increment. Further ones are rejected.
const MAX_CLIENTS: usize = 4_096;

impl CrdtReplica {
    fn schedule_update(cx: &mut Context<Self>) {
        let rate = cx.config().rate;
        schedule_poisson(cx, Timer::NextUpdate, rate);
    }

    fn options(cx: &Context<Self>) -> CrdtOptions {
        CrdtOptions { counting: cx.config().counting, removing: cx.config().removing }
    }

    /// Generates a random local update. Always consumes three random numbers.
    fn generate_update(cx: &mut Context<Self>) {
        let kind = cx.load_rng().below(10);
        let elements = u64::from(cx.config().elements);
        let element = cx.load_rng().below(elements);
        let sample = cx.load_rng().below(1_000_000);
        let timestamp = cx.now().0;
        let update = match kind {
            0..4 => Update::Count(1),
            4..6 => Update::Change(sample as i64 % 11 - 5),
            6..8 => Update::Insert(element),
            8 => Update::Remove(element),
            _ => Update::Write { at: timestamp, value: sample },
        };
        let options = CrdtReplica::options(cx);
        let write = Write::Update { me: cx.id(), timestamp, update, options, request: Unhashed(None) };
        cx.persist(write.clone(), Some(Timer::Persisted(write)));
    }

    /// Serves a client's increment or read. Other operations cannot be merged and are rejected.
    fn on_request(&mut self, cx: &mut Context<Self>, from: NodeId, number: u64, key: u32, op: Op) {
        // Ignore duplicate requests.
        if op != Op::Read && self.last_request.0.get(&from).is_some_and(|last| *last >= number) {
            return;
        }
        match op {
            Op::Read => {
                let value = Some(self.durable.state.count_of_key(key));
                cx.send(from, kv::Message::Done { number, value }.into());
            }
            Op::Add(amount) if self.last_request.0.len() < MAX_CLIENTS || self.last_request.0.contains_key(&from) => {
                self.last_request.0.insert(from, number);
                let (me, timestamp, options) = (cx.id(), cx.now().0, CrdtReplica::options(cx));
                let request = Unhashed(Some(Increment { client: from, number, key }));
                let write = Write::Update { me, timestamp, update: Update::Count(amount), options, request };
                cx.persist(write.clone(), Some(Timer::IncrementPersisted(write, from, number)));
            }
            _ => cx.send(from, kv::Message::Unable { number, perhaps: false }.into()),
        }
    }

    fn on_persisted(&mut self, cx: &mut Context<Self>, write: Write) {
        if let Write::Update { update, .. } = &write {
            let number = protocol::count(&self.durable.state.seen, cx.id()) + 1;
            let version = self.durable.state.seen.iter().map(|(node, count)| (*node, *count)).collect();
            self.updates += 1;
            cx.measure("updates", 1);
            cx.emit(Event::Updated { number, update: *update, seen: version });
        }
        self.durable.apply(write);
        self.emit_state(cx);
    }

    fn peers(cx: &Context<Self>) -> Vec<NodeId> {
        cx.peers_of(CrdtReplica::KIND).collect()
    }

    /// Emits the current state for the checks.
    fn emit_state(&self, cx: &mut Context<Self>) {
        let state = &self.durable.state;
        let values = Rc::new(state.values());
        let version: Rc<[(NodeId, u64)]> = state.seen.iter().map(|(node, count)| (*node, *count)).collect();
        let hash = state.digest();
        let description = Rc::from(tr!("{} updates", state.seen.values().sum::<u64>()));
        let mut replicas = CrdtReplica::peers(cx);
        replicas.push(cx.id());
        replicas.compact_sort();
        cx.emit(Event::Merged { seen: version, mark: hash, shown: values });
        cx.emit(Event::Kept { key: 0, mark: hash, told: description, homes: replicas.into(), through: Rc::from([]) });
    }
}

impl Component for CrdtReplica {
    type Message = Message;
    type Config = CrdtConfig;
    type Disk = ReplicaDisk;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &ReplicaDisk) -> Self {
        let last_request = SkipIfDefault(disk.last_request.0.clone());
        let replica = CrdtReplica { durable: disk.clone(), updates: 0, last_request };
        CrdtReplica::schedule_update(cx);
        // Stagger the replicas' gossip.
        let interval = cx.config().gossip.0;
        let phase = cx.rng().below(interval);
        cx.set(Timer::Gossip, Micros(phase));
        replica.emit_state(cx);
        replica
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Crdt(protocol::Message::Merge(state)) => {
                if !self.durable.state.covers(&state) {
                    let write = Write::Merge(state, CrdtReplica::options(cx));
                    cx.persist(write.clone(), Some(Timer::Persisted(write)));
                }
            }
            Message::Kv(kv::Message::Ask { number, key, op }) => self.on_request(cx, from, number, key, op),
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::NextUpdate => {
                CrdtReplica::generate_update(cx);
                CrdtReplica::schedule_update(cx);
            }
            Timer::Gossip => {
                let peers = CrdtReplica::peers(cx);
                let sample = cx.rng().bits();
                if !peers.is_empty() {
                    let peer = peers[(sample % peers.len() as u64) as usize];
                    cx.send(peer, protocol::Message::Merge(self.durable.state.clone()).into());
                }
                cx.set(Timer::Gossip, cx.config().gossip);
            }
            Timer::IncrementPersisted(write, client, number) => {
                self.on_persisted(cx, write);
                cx.send(client, kv::Message::Done { number, value: None }.into());
            }
            Timer::Persisted(write) => self.on_persisted(cx, write),
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        CrdtReplica::schedule_update(cx);
    }

    fn look(&self, config: &CrdtConfig) -> Appearance {
        let values = self.durable.state.values();
        let set: Vec<String> = values.set.iter().map(u64::to_string).collect();
        let lines = vec![
            ("G-counter", values.counter.to_string()),
            ("PN-counter", values.stock.to_string()),
            (config.removing.title(), if set.is_empty() { "empty".to_owned() } else { set.join(" ") }),
            ("LWW register", values.register.map_or("empty".to_owned(), |value| value.to_string())),
            ("local updates", self.updates.to_string()),
            ("updates applied", self.durable.state.seen.values().sum::<u64>().to_string()),
        ];
        Appearance { role: self.role(config).displayed().into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::NextUpdate => "next update",
            Timer::Gossip => "gossip",
            Timer::Persisted(_) | Timer::IncrementPersisted(..) => "written",
        }
    }

    fn work(&self, message: &Message) -> Work {
        if let Message::Crdt(_) | Message::Kv(_) = message { Work::Service } else { Work::None }
    }
}

impl FormattedRole for CrdtReplica {
    fn role(&self, _: &CrdtConfig) -> Phrase {
        phrase!("count {}", self.durable.state.values().counter)
    }
}

impl ComponentKind for CrdtReplica {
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
