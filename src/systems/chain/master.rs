//! The master component, which decides the membership and order of a chain.

use crate::common::health;
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Dist, Machine, Micros, NodeId, PortAdapter, Time, Work};

use super::node::ChainNode;
use super::protocol::Message as Chain;
use super::protocol::master::{Master, MasterConfig, MasterStore, Timer as MasterTimer};

crate::config! {
    /// Settings of a chain master.
    pub struct ChainMasterConfig {
        /// The time without a heartbeat after which a server is removed from the chain.
        patience: Micros = Micros::ms(600), in 0.02, 60.0;
        /// The time for which the tail may serve reads without a renewal from the master, capped at 90% of the timeout.
        lease: Micros = Micros::ms(500), in 0.02, 60.0;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Checks for failed servers.
    Tick,
    Master(MasterTimer),
}

/// Hosts a [`Master`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct ChainMaster {
    master: Master,
    last_tick: Time,
}

/// The interval between failure checks.
const TICK_INTERVAL: Micros = Micros::ms(100);

fn port<'c, 'a>(
    cx: &'c mut Context<'a, ChainMaster>,
) -> PortAdapter<'c, 'a, ChainMaster, Chain, MasterTimer, super::protocol::View> {
    PortAdapter { cx, message: Message::Chain, timer: Timer::Master, write: |write| write }
}

fn protocol_config(config: &ChainMasterConfig) -> MasterConfig {
    MasterConfig { patience: config.patience, lease: config.lease }
}

impl Component for ChainMaster {
    type Message = Message;
    type Config = ChainMasterConfig;
    type Disk = MasterStore;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &MasterStore) -> Self {
        cx.set(Timer::Tick, TICK_INTERVAL);
        let now = cx.now();
        ChainMaster { master: Master::boot(disk, now), last_tick: now }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Chain(Chain::Report(heartbeat)) => {
                let config = protocol_config(cx.config());
                self.master.on_report(&mut port(cx), from, heartbeat, &config);
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        let (config, now) = (protocol_config(cx.config()), cx.now());
        match timer {
            Timer::Tick => {
                if now.since(self.last_tick).0 > 3 * TICK_INTERVAL.0 {
                    // The master itself was paused, so the servers' silence is no evidence of failure.
                    self.master.reset_timeouts(now);
                }
                self.last_tick = now;
                let connected: Vec<NodeId> = cx.peers_of(ChainNode::KIND).collect();
                self.master.tick(&mut port(cx), &config, &connected);
                cx.set(Timer::Tick, TICK_INTERVAL);
            }
            Timer::Master(timer) => self.master.on_timer(&mut port(cx), timer, &config),
        }
        for event in std::mem::take(&mut self.master.told) {
            cx.measure("views", 1);
            cx.emit(Event::Chain(event));
        }
    }

    fn look(&self, _: &ChainMasterConfig) -> Appearance {
        let view = self.master.view().map_or("none".to_owned(), ToString::to_string);
        Appearance { role: "watches".into(), star: false, ready: true, lines: vec![("view", view)], log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Tick => "failure check",
            Timer::Master(_) => "view written",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for ChainMaster {
    const KIND: &'static str = "chain-master";
    const TITLE: &'static str = "Chain master";
    const ABOUT: &'static str = "Detects failed servers and announces the order of the chain in numbered views.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["chain-node"];
    const METRICS: &'static [Metric] = &[Metric::count("views")];
    const EVENTS: &'static [&'static str] = &["formed"];
    const ROLES: Option<&'static [&'static str]> = Some(&["watches"]);
    fn machine() -> Machine {
        Machine {
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(300),
            ..Machine::default()
        }
    }
}
