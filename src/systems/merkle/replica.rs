//! The Merkle replica component. It stores local writes to a key range, sends them to the other replicas, and uses a
//! [Merkle tree](super::tree) to find the writes that were missed.

use std::rc::Rc;

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Digest, Lift, Look, Machine, Micros, NodeId, Work, clock};
use crate::systems::gossip::protocol::{Database, Told, Write};

use super::protocol::{
    Compares, Event, Hashes, MAX_KEYS, Message as AntiEntropy, Replica, Rules, Timer as Protocol, Upkeep,
};

crate::config! {
    /// Settings of a Merkle tree replica.
    pub struct MerkleReplicaConfig {
        /// The mean number of local writes and deletes per second; 0 for none.
        rate: f64 = 0.0, in 0.0, 1000.0, "1/s";
        /// The number of distinct keys.
        keys: u32 = 256, in 1, 4096, "";
        /// The fraction of writes that are deletes, from 0 to 1.
        deletes: f64 = 0.1, in 0.0, 1.0, "";
        /// The number of leaves in the Merkle tree, rounded up to a power of 2.
        leaves: u32 = 64, in 1, 4096, "";
        /// The interval between anti-entropy comparisons with a peer; 0 disables them.
        every: Micros = Micros::ms(500), in 0, 3600, "";
        /// The interval at which the tree is rebuilt from the stored data; 0 disables scrubbing.
        scrub: Micros = Micros::secs(2), in 0, 3600, "";
        /// The method by which two replicas find their differences.
        compares: Compares = Compares::Tree, in 0, 0, "";
        /// The input to a leaf's hash.
        hashes: Hashes = Hashes::Versions, in 0, 0, "";
        /// The point at which the Merkle tree is updated.
        upkeep: Upkeep = Upkeep::Always, in 0, 0, "";
        /// The time for which tombstones are kept; 0 keeps them forever. A longer outage can resurrect deleted keys.
        keeps: Micros = Micros::secs(60), in 0, 86400, "";
        /// The mean number of keys per second that the disk silently loses; 0 for none.
        rots: f64 = 0.0, in 0.0, 100.0, "1/s";
        /// The time within which an update must reach every reachable replica. Only the property check uses it.
        bound: Micros = Micros::secs(30), in 0.001, 86400, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Next,
    Rot,
    Protocol(Protocol),
}

/// Hosts a [`Replica`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct MerkleReplica {
    pub(super) replica: Replica,
    compared: u64,
    repaired: u64,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, MerkleReplica>) -> Lift<'c, 'a, MerkleReplica, AntiEntropy, Protocol, Write> {
    Lift { cx, message: Message::AntiEntropy, timer: Timer::Protocol, write: |write| write }
}

fn rules(config: &MerkleReplicaConfig) -> Rules {
    let MerkleReplicaConfig { keys, leaves, every, scrub, compares, hashes, upkeep, keeps, .. } = *config;
    Rules { keys: keys.min(MAX_KEYS), leaves, every, scrub, compares, hashes, upkeep, keeps }
}

fn others(cx: &Context<MerkleReplica>) -> Vec<NodeId> {
    cx.peers_of(MerkleReplica::KIND).collect()
}

impl MerkleReplica {
    /// Schedules the next event of a Poisson process with `rate` events per second.
    fn schedule_poisson(cx: &mut Context<Self>, timer: Timer, rate: f64) {
        let gap = -libm::log(1.0 - cx.load_rng().unit());
        if rate > 0.0 {
            cx.set(timer, Micros::from_f64(gap * 1e6 / rate));
        } else {
            cx.cancel(&timer);
        }
    }

    /// Emits the current value of `key` for the convergence check. A tombstone counts as absent.
    fn kept(&self, cx: &mut Context<Self>, key: u32) {
        let item = self.replica.item(key).and_then(|entry| entry.value.map(|value| (entry.stamp, value)));
        let (mark, told) = match item {
            Some((stamp, value)) => {
                let mut digest = Digest::default();
                std::hash::Hash::hash(&(stamp, value), &mut digest);
                (std::hash::Hasher::finish(&digest), tr!("{value} written at {} s", clock(stamp.at)))
            }
            None => (0, "no value".to_owned()),
        };
        let mut homes = others(cx);
        homes.push(cx.id());
        homes.sort_unstable();
        cx.fact(Fact::Kept {
            key: u64::from(key),
            mark,
            told: told.into(),
            homes: homes.into(),
            through: Rc::from([]),
        });
    }

    fn emit_events(&mut self, cx: &mut Context<Self>) {
        for event in self.replica.events() {
            match event {
                Event::Told(told) => {
                    match &told {
                        Told::Published(_) => cx.measure("writes", 1),
                        Told::Learnt { entry, .. } => cx.measure("age of news", cx.now().since(entry.stamp.at).0),
                        _ => {}
                    }
                    cx.fact(Fact::Rumour(told));
                }
                Event::Changed(key) => self.kept(cx, key),
                Event::Compared(spent) => {
                    self.compared += 1;
                    self.repaired += u64::from(spent.keys);
                    cx.measure("a comparison, in bytes", spent.bytes);
                    cx.measure("a list of all keys, in bytes", self.replica.whole());
                    cx.measure("a comparison, in hashes", u64::from(spent.hashes));
                    for _ in 0..spent.keys {
                        cx.measure("keys repaired", 1);
                    }
                }
            }
        }
    }

    /// Generates a random write or delete. Always consumes three random numbers.
    fn next(&mut self, cx: &mut Context<Self>) {
        let (keys, deletes) = (u64::from(cx.config().keys), cx.config().deletes);
        let key = cx.load_rng().below(keys) as u32;
        let deletes = cx.load_rng().unit() < deletes;
        let value = cx.load_rng().below(1_000) as u32;
        self.replica.publish(&mut port(cx), key, Some(value).filter(|_| !deletes));
    }

    fn rot(&mut self, cx: &mut Context<Self>) {
        let keys: Vec<u32> = self.replica.items().map(|entry| entry.key).collect();
        let index = cx.load_rng().below(keys.len().max(1) as u64) as usize;
        if let Some(key) = keys.get(index)
            && self.replica.rot(&mut port(cx), *key)
        {
            cx.measure("keys lost by a disk", 1);
            cx.note(tr!("loses key {key} to bit rot"));
        }
    }
}

impl Component for MerkleReplica {
    type Message = Message;
    type Config = MerkleReplicaConfig;
    type Disk = Database;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Database) -> Self {
        let rules = rules(cx.config());
        let replica = Replica::boot(disk, &rules);
        replica.wake(&mut port(cx), &rules);
        let (rate, rots) = (cx.config().rate, cx.config().rots);
        MerkleReplica::schedule_poisson(cx, Timer::Next, rate);
        MerkleReplica::schedule_poisson(cx, Timer::Rot, rots);
        let mut own = MerkleReplica { replica, compared: 0, repaired: 0 };
        own.emit_events(cx);
        own
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::AntiEntropy(message) => {
                let rules = rules(cx.config());
                self.replica.on_message(&mut port(cx), &rules, from, &message);
            }
            other => crate::common::not_understood(cx, from, &other),
        }
        self.emit_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Next => {
                self.next(cx);
                let rate = cx.config().rate;
                MerkleReplica::schedule_poisson(cx, Timer::Next, rate);
            }
            Timer::Rot => {
                self.rot(cx);
                let rots = cx.config().rots;
                MerkleReplica::schedule_poisson(cx, Timer::Rot, rots);
            }
            Timer::Protocol(timer) => {
                let (rules, others) = (rules(cx.config()), others(cx));
                self.replica.on_timer(&mut port(cx), &rules, timer, &others);
            }
        }
        self.emit_events(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        let rules = rules(cx.config());
        self.replica.wake(&mut port(cx), &rules);
        let (rate, rots) = (cx.config().rate, cx.config().rots);
        MerkleReplica::schedule_poisson(cx, Timer::Next, rate);
        MerkleReplica::schedule_poisson(cx, Timer::Rot, rots);
    }

    fn look(&self, _: &MerkleReplicaConfig) -> Look {
        let live = self.replica.items().filter(|entry| entry.value.is_some()).count();
        let dead = self.replica.items().count() - live;
        let root = tr!("root {:04x}", self.replica.root() >> 48);
        let lines = vec![
            ("root hash", format!("{:016x}", self.replica.root())),
            ("keys", live.to_string()),
            ("tombstones", dead.to_string()),
            ("comparisons completed", self.compared.to_string()),
            ("keys repaired", self.repaired.to_string()),
        ];
        Look { role: root.into(), ready: true, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Next => "next write",
            Timer::Rot => "bit rot",
            Timer::Protocol(Protocol::Exchange) => "anti-entropy",
            Timer::Protocol(Protocol::Scrub) => "scrub",
            Timer::Protocol(Protocol::Written(_)) => "written",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for MerkleReplica {
    const KIND: &'static str = "merkle-replica";
    const TITLE: &'static str = "Merkle tree replica";
    const ABOUT: &'static str =
        "Stores a key range and compares Merkle trees with other replicas to find and repair differences.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["merkle-replica"];
    const METRICS: &'static [Metric] = &[
        Metric::count("writes"),
        Metric::duration("age of news"),
        Metric::amount("a comparison, in bytes", "bytes"),
        Metric::amount("a list of all keys, in bytes", "bytes"),
        Metric::amount("a comparison, in hashes", "hashes"),
        Metric::count("keys repaired"),
        Metric::count("keys lost by a disk"),
    ];
    const EVENTS: &'static [&'static str] = &["kept", "published", "deleted", "learnt", "discarded", "found"];
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
