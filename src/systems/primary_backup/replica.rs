//! The key-value replica component, which acts as primary or backup in the views that a view manager decides.

use std::rc::Rc;

use crate::common::{health, kv};
use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Lift, Look, Machine, Micros, NodeId, Work};

use super::protocol::{self, Outcome, Role, Rules, Server, Store, Timer as ServerTimer};
use super::view_manager::ViewManager;

crate::choice! {
    /// The mechanism that stops a replaced primary from serving.
    pub enum Fencing {
        /// The primary serves only while it holds a lease from the view manager and is not sealed for a newer view.
        Lease = "lease",
        /// Injected bug: a replaced primary keeps serving, which causes a split brain.
        None = "none",
    }
}

crate::choice! {
    /// The point at which the primary acknowledges a write.
    pub enum Answers {
        /// The primary acknowledges a write once the backups required by the replication mode have stored it.
        Backed = "backed",
        /// Injected bug: the primary acknowledges a write as soon as its own disk has it.
        Early = "early",
    }
}

crate::choice! {
    /// The retransmission policy for writes sent to backups.
    pub enum Forwards {
        /// The primary retransmits a write until the backup acknowledges it.
        Confirmed = "until-confirmed",
        /// Injected bug: the primary sends each write once, so a backup that misses one stays behind.
        Once = "once",
    }
}

crate::config! {
    /// Settings of a primary-backup replica.
    pub struct KvReplicaConfig {
        /// The mechanism that stops a replaced primary from serving.
        fencing: Fencing = Fencing::Lease, in 0, 0, "";
        /// The point at which the primary acknowledges a write to the client.
        answers: Answers = Answers::Backed, in 0, 0, "";
        /// The interval between heartbeats to the view manager.
        report: Micros = Micros::ms(150), in 0.01, 5.0, "";
        /// The retransmission policy for writes that the primary sends to backups.
        forwards: Forwards = Forwards::Confirmed, in 0, 0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Report,
    Server(ServerTimer),
}

/// Hosts a [`Server`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct KvReplica {
    pub(super) server: Server,
    answered: u64,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, KvReplica>,
) -> Lift<'c, 'a, KvReplica, protocol::Message, ServerTimer, protocol::Write> {
    Lift { cx, message: Message::PrimaryCopy, timer: Timer::Server, write: |write| write }
}

fn rules(config: &KvReplicaConfig) -> Rules {
    let (fenced, early) = (config.fencing == Fencing::Lease, config.answers == Answers::Early);
    Rules { fenced, early, once: config.forwards == Forwards::Once }
}

impl KvReplica {
    fn report(&self, cx: &mut Context<Self>) {
        let report = self.server.report(cx.now());
        for manager in cx.peers_of(ViewManager::KIND) {
            cx.send(manager, protocol::Message::Report(report).into());
        }
    }

    fn kept(&self, cx: &mut Context<Self>, keys: Vec<u32>) {
        let Some(view) = self.server.view() else { return };
        let mut homes: Vec<NodeId> = view.backups.iter().copied().chain([view.primary]).collect();
        homes.sort_unstable();
        let homes: Rc<[NodeId]> = homes.into();
        if !homes.contains(&cx.id()) {
            return;
        }
        // A replica that crashed or was cut off can rejoin only through the manager.
        let through: Rc<[NodeId]> = cx.peers_of(ViewManager::KIND).collect();
        for key in keys {
            let Some((value, _)) = self.server.durable().0.held.get(&key) else { continue };
            let told = Rc::from(value.to_string());
            let (key, homes, through) = (u64::from(key), homes.clone(), through.clone());
            cx.fact(Fact::Kept { key, mark: *value, told, homes, through });
        }
    }

    fn emit_outcome(&mut self, cx: &mut Context<Self>, outcome: Outcome) {
        self.kept(cx, outcome.kept);
        let view = self.server.view().map_or(0, |view| view.number);
        if outcome.serves {
            let held = self.server.durable().0.held.iter();
            let holds = held.map(|(key, (_, place))| (*key, place.view, place.position)).collect();
            cx.fact(Fact::Serves { view, holds });
            // Newly admitted backups now count as replicas of every key.
            let keys = self.server.durable().0.held.keys().copied().collect();
            self.kept(cx, keys);
        }
        for (key, written) in outcome.answered {
            let written = written.map(|place| (place.view, place.position));
            cx.fact(Fact::Answered { view, key, written });
        }
        for (client, answer) in outcome.answers {
            match answer {
                kv::Message::Unable { .. } => cx.measure("unavailable", 1),
                kv::Message::Elsewhere { .. } => cx.measure("sent on", 1),
                _ => self.answered += 1,
            }
            cx.send(client, answer.into());
        }
        if outcome.news {
            self.report(cx);
        }
    }
}

impl Component for KvReplica {
    type Message = Message;
    type Config = KvReplicaConfig;
    type Disk = Store;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Store) -> Self {
        let replica = KvReplica { server: Server::boot(disk, cx.now()), answered: 0 };
        replica.report(cx);
        cx.set(Timer::Report, cx.config().report);
        replica
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let rules = rules(cx.config());
        let outcome = match message {
            Message::Kv(kv::Message::Ask { number, key, op }) => {
                self.server.ask(&mut port(cx), from, number, key, op, &rules)
            }
            Message::PrimaryCopy(message) => self.server.on_message(&mut port(cx), from, message, &rules),
            Message::Health(health::Message::Ping { round }) => {
                return cx.send(from, health::Message::Pong { round }.into());
            }
            other => return crate::common::not_understood(cx, from, &other),
        };
        self.emit_outcome(cx, outcome);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Report => {
                self.report(cx);
                cx.set(Timer::Report, cx.config().report);
            }
            Timer::Server(timer) => {
                let rules = rules(cx.config());
                let outcome = self.server.on_timer(&mut port(cx), timer, &rules);
                self.emit_outcome(cx, outcome);
            }
        }
    }

    fn look(&self, _: &KvReplicaConfig) -> Look {
        let (role, (state, pending)) = (self.server.role(), self.server.durable());
        let mut lines = vec![("view", self.server.view().map_or("none".to_owned(), ToString::to_string))];
        lines.extend([
            ("last write", state.last.position.to_string()),
            ("writes awaiting backups", pending.to_string()),
            ("replies", self.answered.to_string()),
        ]);
        lines.extend(state.held.iter().take(8).map(|(key, (value, _))| ("value", tr!("{key}: {value}"))));
        let word = match role {
            Role::Idle => "waits for a view",
            Role::Preparing => "prepares",
            Role::Primary => "primary",
            Role::Backup => "backup",
        };
        let ready = matches!(role, Role::Primary | Role::Backup);
        Look { role: word.into(), star: role == Role::Primary, ready, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Report => "heartbeat",
            Timer::Server(ServerTimer::Stored { .. }) => "stored",
            Timer::Server(ServerTimer::Installed(_)) => "view installed",
            Timer::Server(ServerTimer::Replaced(_)) => "state transfer stored",
            Timer::Server(ServerTimer::Again) => "retransmit",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Kv(_)
            | Message::PrimaryCopy(protocol::Message::Forward { .. } | protocol::Message::Transfer { .. }) => {
                Work::Service
            }
            _ => Work::None,
        }
    }
}

impl Placeable for KvReplica {
    const KIND: &'static str = "kv-replica";
    const TITLE: &'static str = "Primary-backup replica";
    const ABOUT: &'static str =
        "Stores key-value data as primary or backup. The primary acknowledges a write once enough backups have it.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["kv-client", "kv-replica", "view-manager"];
    const METRICS: &'static [Metric] = &[Metric::count("unavailable"), Metric::count("sent on")];
    const EVENTS: &'static [&'static str] = &["kept", "serves", "answers"];
    const ROLES: Option<&'static [&'static str]> = Some(&["waits for a view", "prepares", "primary", "backup"]);
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
