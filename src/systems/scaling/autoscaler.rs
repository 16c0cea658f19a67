//! An autoscaler: periodically polls the load balancer for the number of requests in flight, and launches or terminates
//! servers accordingly. It drains a server first: the load balancer stops routing to it, and its requests complete.
//!
//! It has no durable state, so after a crash, draining servers return to service, which is harmless. It manages one
//! load balancer and one group of servers: the first of each that it is linked to.

use std::rc::Rc;

use crate::model::{ComponentKind, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, Work};

use super::protocol::{MAX_DRAINING, Message as Scaling, Scaler, ScalingDecision, ScalingPolicy};

crate::config! {
    /// Settings of an autoscaler.
    pub struct AutoscalerConfig {
        /// Target number of in-flight requests per server.
        target: f64 = 2.0, in 0.01, 10000.0, "";
        /// Minimum number of servers.
        least: u32 = 1, in 1, 10000, "";
        /// Maximum number of servers.
        most: u32 = 20, in 1, 10000, "";
        /// Time between load measurements.
        every: Micros = Micros::secs(1), in 0.01, 3600, "";
        /// Minimum time between scaling actions. 0 disables the cooldown, which can cause flapping.
        cooldown: Micros = Micros::secs(10), in 0, 86400, "";
        /// Connection draining: a server finishes its in-flight requests before termination. If off, they are lost.
        drain: bool = true, in 0, 0, "";
        later:
        /// Session handoff: a drained server saves its in-memory sessions to the shared state before termination.
        handover: bool = false, in 0, 0, "";
        /// Stabilization window: how long the load must stay low before scaling in. With 0, one low sample is enough.
        stabilization: Micros = Micros::ZERO, in 0, 86400, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Poll,
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Autoscaler {
    scaler: Scaler,
    /// The servers that are being drained before termination.
    pub(super) draining: Vec<NodeId>,
    /// The group from which servers are launched, once a member has been seen.
    pub(super) template: Option<u32>,
    launched: u64,
    terminated: u64,
    pub(super) in_flight: u32,
}

fn policy(config: &AutoscalerConfig) -> ScalingPolicy {
    let AutoscalerConfig { target, least, most, cooldown, stabilization, .. } = *config;
    ScalingPolicy { target: (target * 1000.0 + 0.5) as u64, least, most, cooldown, stabilization }
}

impl Autoscaler {
    /// Returns the servers that are not draining.
    fn servers(&self, cx: &Context<Self>) -> Vec<NodeId> {
        let in_group = |peer: &&crate::sim::Peer| Some(peer.template) == self.template;
        let members = cx.peers().iter().filter(in_group).map(|peer| peer.id);
        members.filter(|id| !self.draining.contains(id)).collect()
    }

    fn poll_load(&mut self, cx: &mut Context<Self>) {
        let kinds = [crate::systems::traffic::Server::KIND, super::machine::MulticoreMachine::KIND];
        let is_server = |peer: &&crate::sim::Peer| kinds.contains(&peer.kind);
        self.template = self.template.or(cx.peers().iter().find(is_server).map(|peer| peer.template));
        self.draining.retain(|id| cx.peers().iter().any(|peer| peer.id == *id));
        if let Some(balancer) = cx.peers_of(crate::systems::traffic::LoadBalancer::KIND).next() {
            cx.send(balancer, Scaling::Ask { draining: Rc::from(&*self.draining) }.into());
        }
        cx.set(Timer::Poll, cx.config().every);
    }

    fn terminate(&mut self, cx: &mut Context<Self>, server: NodeId) {
        self.terminated += 1;
        cx.note(tr!("terminates {server}"));
        cx.terminate(server);
    }

    /// Terminates a drained server, unless it has been returned to service.
    fn on_drained(&mut self, cx: &mut Context<Self>, server: NodeId) {
        if let Some(index) = self.draining.iter().position(|draining| *draining == server) {
            self.draining.remove(index);
            self.terminate(cx, server);
        }
    }

    fn decide(&mut self, cx: &mut Context<Self>, in_flight: u32) {
        let servers = self.servers(cx);
        let (decision, reversed) = self.scaler.decide(&policy(cx.config()), cx.now(), servers.len() as u32, in_flight);
        if reversed {
            cx.measure("turns", 1);
        }
        match decision {
            ScalingDecision::Stay => {}
            ScalingDecision::Out(count) => self.scale_out(cx, count, in_flight),
            ScalingDecision::In => {
                let Some(last) = servers.last().copied() else { return };
                cx.measure("scaled in", 1);
                if !cx.config().drain {
                    return self.terminate(cx, last);
                }
                if self.draining.len() < MAX_DRAINING {
                    cx.note(tr!("{in_flight} in flight: starts draining {last}"));
                    self.draining.push(last);
                }
            }
        }
    }

    /// Scales out. Returns draining servers to service before it launches new ones.
    fn scale_out(&mut self, cx: &mut Context<Self>, count: u32, in_flight: u32) {
        cx.measure("scaled out", 1);
        for _ in 0..count {
            if let Some(restored) = self.draining.pop() {
                cx.note(tr!("{in_flight} in flight: returns {restored} to service"));
            } else if let Some(template) = self.template {
                self.launched += 1;
                cx.note(tr!("{in_flight} in flight: launches a server"));
                cx.spawn(template);
            }
        }
    }
}

impl Component for Autoscaler {
    type Message = Message;
    type Config = AutoscalerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut autoscaler = Autoscaler::default();
        autoscaler.poll_load(cx);
        autoscaler
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let (in_flight, idle) = match message {
            Message::Scaling(Scaling::Load { under_way: in_flight, idle }) => (in_flight, idle),
            Message::Scaling(Scaling::Gone) => return self.on_drained(cx, from),
            Message::Scaling(_) => return,
            other => return crate::common::log_unexpected_message(cx, from, &other),
        };
        self.in_flight = in_flight;
        for server in idle.iter() {
            // With `handover`, `Leave` is resent at every poll until the server replies with `Gone`.
            if !cx.config().handover {
                self.on_drained(cx, *server);
            } else if self.draining.contains(server) {
                cx.send(*server, Scaling::Leave.into());
            }
        }
        self.decide(cx, in_flight);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Poll: Timer) {
        self.poll_load(cx);
    }

    fn look(&self, _: &AutoscalerConfig) -> Appearance {
        let lines = vec![
            ("requests in flight", self.in_flight.to_string()),
            ("draining", self.draining.len().to_string()),
            ("launched", self.launched.to_string()),
            ("terminated", self.terminated.to_string()),
        ];
        Appearance { role: "autoscaler".into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(Timer::Poll: &Timer) -> &'static str {
        "poll load"
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for Autoscaler {
    const KIND: &'static str = "autoscaler";
    const TITLE: &'static str = "Autoscaler";
    const ABOUT: &'static str = "Adds and removes servers to keep in-flight requests per server near a target.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["dispatcher", "server", "machine"];
    const METRICS: &'static [Metric] =
        &[Metric::count("turns"), Metric::count("scaled in"), Metric::count("scaled out")];
    const ROLES: Option<&'static [&'static str]> = Some(&["autoscaler"]);
}
