//! The key-value replica component, which acts as primary or backup in the views that a view manager decides.

use std::rc::Rc;

use crate::common::{health, kv};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, CompactSort, Component, Context, Machine, Micros, NodeId, PortAdapter, Work};

use super::protocol::{self, Output, ReplicaConfig, Role, Server, Store, Timer as ServerTimer};
use super::view_manager::ViewManager;

const RETRANSMIT_TIMER: TimerKind = TimerKind::named("retransmit");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[RETRANSMIT_TIMER];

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
    pub enum AckPolicy {
        /// The primary acknowledges a write once the backups required by the replication mode have stored it.
        Backed = "backed",
        /// Injected bug: the primary acknowledges a write as soon as its own disk has it.
        Early = "early",
    }
}

crate::choice! {
    /// The retransmission policy for writes sent to backups.
    pub enum RetransmitPolicy {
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
        fencing: Fencing = Fencing::Lease;
        /// The point at which the primary acknowledges a write to the client.
        answers: AckPolicy = AckPolicy::Backed;
        /// The interval between heartbeats to the view manager.
        report: Micros = Micros::ms(150), in 0.01, 5.0;
        /// The retransmission policy for writes that the primary sends to backups.
        forwards: RetransmitPolicy = RetransmitPolicy::Confirmed;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Heartbeat,
    Server(ServerTimer),
}

/// Hosts a [`Server`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct KvReplica {
    pub(super) server: Server,
    replies_sent: u64,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, KvReplica>,
) -> PortAdapter<'c, 'a, KvReplica, protocol::Message, ServerTimer, protocol::Write> {
    PortAdapter { cx, message: Message::PrimaryCopy, timer: Timer::Server, write: |write| write }
}

fn protocol_config(config: &KvReplicaConfig) -> ReplicaConfig {
    let (fenced, early) = (config.fencing == Fencing::Lease, config.answers == AckPolicy::Early);
    ReplicaConfig { fenced, early, once: config.forwards == RetransmitPolicy::Once }
}

impl KvReplica {
    fn send_heartbeat(&self, cx: &mut Context<Self>) {
        let heartbeat = self.server.report(cx.now());
        for manager in cx.peers_of(ViewManager::KIND) {
            cx.send(manager, protocol::Message::Report(heartbeat).into());
        }
    }

    fn emit_stored_values(&self, cx: &mut Context<Self>, keys: Vec<u32>) {
        let Some(view) = self.server.view() else { return };
        let mut replicas: Vec<NodeId> = view.backups.iter().copied().chain([view.primary]).collect();
        replicas.compact_sort();
        let replicas: Rc<[NodeId]> = replicas.into();
        if !replicas.contains(&cx.id()) {
            return;
        }
        // A replica that crashed or was cut off can rejoin only through the manager.
        let managers: Rc<[NodeId]> = cx.peers_of(ViewManager::KIND).collect();
        for key in keys {
            let Some((value, _)) = self.server.durable().0.held.get(&key) else { continue };
            let text = Rc::from(value.to_string());
            let (key, replicas, managers) = (u64::from(key), replicas.clone(), managers.clone());
            cx.emit(Event::Kept { key, mark: *value, told: text, homes: replicas, through: managers });
        }
    }

    fn flush_output(&mut self, cx: &mut Context<Self>, output: Output) {
        self.emit_stored_values(cx, output.kept);
        let view = self.server.view().map_or(0, |view| view.number);
        if output.serves {
            let values = self.server.durable().0.held.iter();
            let writes = values.map(|(key, (_, position))| (*key, position.view, position.position)).collect();
            cx.emit(Event::Serves { view, holds: writes });
            // Newly admitted backups now count as replicas of every key.
            let keys = self.server.durable().0.held.keys().copied().collect();
            self.emit_stored_values(cx, keys);
        }
        for (key, written) in output.answered {
            let written = written.map(|position| (position.view, position.position));
            cx.emit(Event::Answered { view, key, written });
        }
        for (client, reply) in output.answers {
            match reply {
                kv::Message::Unable { .. } => cx.measure("unavailable", 1),
                kv::Message::Elsewhere { .. } => cx.measure("sent on", 1),
                _ => self.replies_sent += 1,
            }
            cx.send(client, reply.into());
        }
        if output.news {
            self.send_heartbeat(cx);
        }
    }
}

impl Component for KvReplica {
    type Message = Message;
    type Config = KvReplicaConfig;
    type Disk = Store;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Store) -> Self {
        let replica = KvReplica { server: Server::boot(disk, cx.now()), replies_sent: 0 };
        replica.send_heartbeat(cx);
        cx.set(Timer::Heartbeat, cx.config().report);
        replica
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = protocol_config(cx.config());
        let output = match message {
            Message::Kv(kv::Message::Ask { number, key, op }) => {
                self.server.on_client_request(&mut port(cx), from, number, key, op, &config)
            }
            Message::PrimaryCopy(message) => self.server.on_message(&mut port(cx), from, message, &config),
            Message::Health(health::Message::Ping { round }) => {
                return cx.send(from, health::Message::Pong { round }.into());
            }
            other => return crate::common::log_unexpected_message(cx, from, &other),
        };
        self.flush_output(cx, output);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Heartbeat => {
                self.send_heartbeat(cx);
                cx.set(Timer::Heartbeat, cx.config().report);
            }
            Timer::Server(timer) => {
                let config = protocol_config(cx.config());
                let output = self.server.on_timer(&mut port(cx), timer, &config);
                self.flush_output(cx, output);
            }
        }
    }

    fn look(&self, _: &KvReplicaConfig) -> Appearance {
        let (role, (state, pending)) = (self.server.role(), self.server.durable());
        let mut lines = vec![("view", self.server.view().map_or("none".to_owned(), ToString::to_string))];
        lines.extend([
            ("last write", state.last.position.to_string()),
            ("writes awaiting backups", pending.to_string()),
            ("replies", self.replies_sent.to_string()),
        ]);
        lines.extend(state.held.iter().take(8).map(|(key, (value, _))| ("value", tr!("{key}: {value}"))));
        let role_name = match role {
            Role::Idle => "waits for a view",
            Role::Preparing => "prepares",
            Role::Primary => "primary",
            Role::Backup => "backup",
        };
        let ready = matches!(role, Role::Primary | Role::Backup);
        Appearance { role: role_name.into(), star: role == Role::Primary, ready, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Heartbeat => "heartbeat",
            Timer::Server(ServerTimer::Stored { .. }) => "stored",
            Timer::Server(ServerTimer::Installed(_)) => "view installed",
            Timer::Server(ServerTimer::Replaced(_)) => "state transfer stored",
            Timer::Server(ServerTimer::Again) => RETRANSMIT_TIMER.name,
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

impl ComponentKind for KvReplica {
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
