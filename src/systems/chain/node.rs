//! The chain server component, which acts as head, middle or tail.

use std::rc::Rc;

use crate::common::{health, kv};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, Component, Context, LogCell, Machine, MemoryUsage, Micros, NodeId, PortAdapter, Work};

use super::master::ChainMaster;
use super::protocol::{
    ChainConfig, ChainEvent, Heartbeat, InjectedBug, Message as Chain, Output, Role, Server, Store,
    Timer as ServerTimer, Write,
};

const RETRANSMIT_TIMER: TimerKind = TimerKind::named("retransmit");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[RETRANSMIT_TIMER];

crate::config! {
    /// Settings of a chain server.
    pub struct ChainNodeConfig {
        /// The interval between heartbeats to the master.
        report: Micros = Micros::ms(100), in 0.01, 5.0;
        /// The time without progress after which the server retransmits updates that the tail has not acknowledged.
        again: Micros = Micros::ms(300), in 0.01, 60.0;
        /// The bug injected into the protocol, if any.
        mistake: InjectedBug = InjectedBug::None;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Heartbeat,
    Server(ServerTimer),
}

/// Hosts a [`Server`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct ChainNode {
    pub(super) server: Server,
    replies_sent: u64,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, ChainNode>) -> PortAdapter<'c, 'a, ChainNode, Chain, ServerTimer, Write> {
    PortAdapter { cx, message: Message::Chain, timer: Timer::Server, write: |write| write }
}

fn protocol_config(config: &ChainNodeConfig) -> ChainConfig {
    ChainConfig { again: config.again, mistake: config.mistake }
}

impl ChainNode {
    fn send_heartbeat(&self, cx: &mut Context<Self>) {
        let heartbeat: Heartbeat = self.server.report(cx.now());
        for master in cx.peers_of(ChainMaster::KIND) {
            cx.send(master, Chain::Report(heartbeat).into());
        }
    }

    fn flush_outputs(&mut self, cx: &mut Context<Self>) {
        for output in self.server.take_outputs() {
            match output {
                Output::Answer(client, reply) => {
                    match reply {
                        kv::Message::Unable { .. } => cx.measure("unavailable", 1),
                        kv::Message::Elsewhere { .. } => cx.measure("sent on", 1),
                        _ => {
                            self.replies_sent += 1;
                            cx.measure("answers", 1);
                        }
                    }
                    cx.send(client, reply.into());
                }
                Output::Told(event) => {
                    if let ChainEvent::Took { .. } = event {
                        cx.measure("updates", 1);
                    }
                    cx.emit(Event::Chain(event));
                }
                Output::Report => self.send_heartbeat(cx),
            }
        }
    }
}

impl Component for ChainNode {
    type Message = Message;
    type Config = ChainNodeConfig;
    type Disk = Store;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Store) -> Self {
        let config = protocol_config(cx.config());
        let node = ChainNode { server: Server::boot(&mut port(cx), disk, &config), replies_sent: 0 };
        node.send_heartbeat(cx);
        cx.set(Timer::Heartbeat, cx.config().report);
        node
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = protocol_config(cx.config());
        match message {
            Message::Kv(kv::Message::Ask { number, key, op }) => {
                self.server.on_client_request(&mut port(cx), &config, from, number, key, op);
            }
            Message::Chain(message) => self.server.on_message(&mut port(cx), &config, from, message),
            Message::Health(health::Message::Ping { round }) => {
                return cx.send(from, health::Message::Pong { round }.into());
            }
            other => return crate::common::log_unexpected_message(cx, from, &other),
        }
        self.flush_outputs(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Heartbeat => {
                self.send_heartbeat(cx);
                cx.set(Timer::Heartbeat, cx.config().report);
            }
            Timer::Server(timer) => {
                let config = protocol_config(cx.config());
                self.server.on_timer(&mut port(cx), &config, timer);
                self.flush_outputs(cx);
            }
        }
    }

    fn look(&self, _: &ChainNodeConfig) -> Appearance {
        let (server, role) = (&self.server, self.server.role());
        let (machine, position) = server.durable();
        let lines = vec![
            ("view", server.view().map_or("none".to_owned(), ToString::to_string)),
            ("last update", position.to_string()),
            ("unacknowledged (Sent)", server.sent().len().to_string()),
            ("replies", self.replies_sent.to_string()),
            ("keys", machine.keys().to_string()),
        ];
        let role_name = match role {
            Role::Idle => "in no view",
            Role::Joining => "joins",
            Role::Head => "head",
            Role::Middle => "middle",
            Role::Tail => "tail",
            Role::Alone => "head and tail",
        };
        let cell = |(position, value): &(u64, crate::common::state_machine::Command)| LogCell {
            text: tr!("{position} {}", value.short_label()),
            settled: false,
        };
        let log = server.sent().iter().rev().take(8).rev().map(cell).collect();
        let star = matches!(role, Role::Tail | Role::Alone);
        Appearance { role: Rc::from(role_name), star, ready: !matches!(role, Role::Idle | Role::Joining), lines, log }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Heartbeat => "heartbeat",
            Timer::Server(ServerTimer::Stored(..)) => "update written",
            Timer::Server(ServerTimer::Installed(_)) => "view installed",
            Timer::Server(ServerTimer::Replaced(..)) => "state transfer stored",
            Timer::Server(ServerTimer::Again) => RETRANSMIT_TIMER.name,
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Kv(_) | Message::Chain(Chain::Update { .. } | Chain::Transfer { .. }) => Work::Service,
            _ => Work::None,
        }
    }

    fn weigh(&self, disk: &Store, usage: &mut MemoryUsage) {
        self.server.add_memory_usage(usage);
        disk.machine.add_memory_usage(usage);
    }
}

impl ComponentKind for ChainNode {
    const KIND: &'static str = "chain-node";
    const TITLE: &'static str = "Chain server";
    const ABOUT: &'static str = "Stores key-value data in a chain. Writes enter at the head, and the tail replies.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["kv-client", "chain-node", "chain-master"];
    const METRICS: &'static [Metric] =
        &[Metric::count("unavailable"), Metric::count("sent on"), Metric::count("answers"), Metric::count("updates")];
    const EVENTS: &'static [&'static str] = &["took", "transferred"];
    const ROLES: Option<&'static [&'static str]> =
        Some(&["in no view", "joins", "head", "middle", "tail", "head and tail"]);
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
