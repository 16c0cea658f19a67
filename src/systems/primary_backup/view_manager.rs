//! The view manager component, which assigns the primary and its backups.

use crate::common::health;
use crate::model::{ComponentKind, Family, Glyph, Message};
use crate::sim::{Appearance, Component, Context, Dist, Machine, Micros, NodeId, PortAdapter, Time, Work};

use super::protocol::manager::{self, Manager, ManagerConfig, ManagerStore, ReplicationMode};
use super::protocol::{self};
use super::replica::KvReplica;

crate::config! {
    /// Settings of a view manager.
    pub struct ViewManagerConfig {
        /// The replication mode, which sets how many backups must store a write before it is acknowledged.
        acknowledge: ReplicationMode = ReplicationMode::All;
        /// The number of backups that must store a write in semi-synchronous mode.
        some: u32 = 1, in 1, 16;
        /// The time without a heartbeat after which a replica is declared failed.
        patience: Micros = Micros::ms(600), in 0.02, 60.0;
        /// The time for which the primary may serve without a renewal from the view manager.
        lease: Micros = Micros::ms(500), in 0.02, 60.0;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Checks for failed servers.
    Tick,
    Manager(manager::Timer),
}

/// Hosts a [`Manager`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct ViewManager {
    manager: Manager,
    last_tick: Time,
}

/// The interval between failure checks.
const TICK_INTERVAL: Micros = Micros::ms(100);

fn port<'c, 'a>(
    cx: &'c mut Context<'a, ViewManager>,
) -> PortAdapter<'c, 'a, ViewManager, protocol::Message, manager::Timer, manager::Write> {
    PortAdapter { cx, message: Message::PrimaryCopy, timer: Timer::Manager, write: |write| write }
}

fn protocol_config(config: &ViewManagerConfig) -> ManagerConfig {
    let ViewManagerConfig { acknowledge, some, patience, lease } = *config;
    ManagerConfig { acknowledge, some, patience, lease }
}

fn connected_replicas(cx: &Context<ViewManager>) -> Vec<NodeId> {
    cx.peers_of(KvReplica::KIND).collect()
}

impl Component for ViewManager {
    type Message = Message;
    type Config = ViewManagerConfig;
    type Disk = ManagerStore;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &ManagerStore) -> Self {
        cx.set(Timer::Tick, TICK_INTERVAL);
        let now = cx.now();
        ViewManager { manager: Manager::boot(disk, now, &protocol_config(cx.config())), last_tick: now }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let (config, connected) = (protocol_config(cx.config()), connected_replicas(cx));
        match message {
            Message::PrimaryCopy(protocol::Message::Report(heartbeat)) => {
                self.manager.on_report(&mut port(cx), from, heartbeat, &config, &connected);
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        let (config, connected, now) = (protocol_config(cx.config()), connected_replicas(cx), cx.now());
        match timer {
            Timer::Tick => {
                if now.since(self.last_tick).0 > 3 * TICK_INTERVAL.0 {
                    // The manager itself was paused, so the servers' silence is no evidence of failure.
                    self.manager.reset_timeouts(now);
                }
                self.last_tick = now;
                self.manager.tick(&mut port(cx), &config, &connected);
                cx.set(Timer::Tick, TICK_INTERVAL);
            }
            Timer::Manager(timer) => self.manager.on_timer(&mut port(cx), timer, &config),
        }
    }

    fn look(&self, _: &ViewManagerConfig) -> Appearance {
        let mut lines = Vec::new();
        if let Some(view) = self.manager.view() {
            lines.push(("view", view.number.to_string()));
            lines.push(("primary", view.primary.to_string()));
            let backups: Vec<String> = view.backups.iter().map(NodeId::to_string).collect();
            lines.push(("backups", if backups.is_empty() { "none".to_owned() } else { backups.join(" ") }));
            lines.push(("backup acks required", view.acks.to_string()));
            lines.push(("view active", if self.manager.active() { "yes" } else { "not yet" }.to_owned()));
        }
        let role = if self.manager.pending_view().is_some() { "changes the view" } else { "watches" };
        Appearance { role: role.into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Tick => "failure check",
            Timer::Manager(_) => "view written",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for ViewManager {
    const KIND: &'static str = "view-manager";
    const TITLE: &'static str = "View manager";
    const ABOUT: &'static str = "Detects failed replicas and assigns the primary and backups in numbered views.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["kv-replica"];
    const ROLES: Option<&'static [&'static str]> = Some(&["changes the view", "watches"]);
    fn machine() -> Machine {
        Machine {
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(300),
            ..Machine::default()
        }
    }
}
