//! A router, which forwards packets along routes computed by distance-vector or link-state routing.

use crate::common::health;
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, Component, Context, Dist, Machine, Micros, NodeId, PortAdapter, SortedMap, Time, Work};

use super::distance_vector::{self, RouteChange, SplitHorizon};
use super::host::{HEARTBEAT_INTERVAL, Host};
use super::link_state;
use super::protocol::{Message as Packet, NetworkEvent, PacketPayload};

const RETRANSMIT_TIMER: TimerKind = TimerKind::named("retransmit");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[RETRANSMIT_TIMER];

/// The number of missed heartbeats after which a host is declared failed.
const MAX_MISSED_HEARTBEATS: u64 = 4;
/// The initial TTL of ICMP errors.
const ICMP_TTL: u32 = 64;

crate::choice! {
    /// The routing protocol.
    pub enum RoutingProtocol {
        /// Each router advertises its distance to every host to its neighbors (Bellman-Ford, as in RIP).
        DistanceVector = "distance-vector",
        /// Each router floods its list of links to all routers and computes shortest paths (as in OSPF).
        LinkState = "link-state",
    }
}

crate::config! {
    /// Settings of a router.
    pub struct RouterConfig {
        /// Routing protocol.
        routing: RoutingProtocol = RoutingProtocol::DistanceVector;
        /// distance-vector: Time between full updates. A route expires after 6 intervals without a refresh.
        update: Micros = Micros::secs(1), in 0.1, 60.0;
        /// distance-vector: Loop prevention: how a route is advertised back to its next hop.
        horizon: SplitHorizon = SplitHorizon::Poisoned;
        /// distance-vector: Cost that means unreachable (16 in RIP). A large value prolongs counting to infinity.
        infinity: u32 = 16, in 2, 1_000_000;
        /// distance-vector: Triggered updates: changed routes are advertised without waiting for the next full update.
        triggered: bool = true;
        /// link-state: Time between hello messages. A neighbor is declared down after 4 missed hellos.
        hello: Micros = Micros::ms(500), in 0.05, 60.0;
    }
}

impl RouterConfig {
    fn distance_vector(&self) -> distance_vector::DistanceVectorConfig {
        let RouterConfig { update, horizon, infinity, triggered, .. } = *self;
        distance_vector::DistanceVectorConfig { update, horizon, infinity, triggered }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Detects failed hosts.
    HostCheck,
    DistanceVector(distance_vector::Timer),
    LinkState(link_state::Timer),
}

/// The state of the routing protocol in use.
#[derive(Clone, Debug, Hash)]
pub(super) enum RoutingState {
    DistanceVector(distance_vector::Router),
    LinkState(link_state::Router),
}

#[derive(Clone, Debug, Hash)]
pub struct Router {
    pub(super) routing: RoutingState,
    /// The directly attached hosts, with the time of each one's last heartbeat.
    pub(super) hosts: SortedMap<NodeId, Time>,
    forwarded: u64,
    dropped: u64,
}

type DistanceVectorPort<'c, 'a> = PortAdapter<'c, 'a, Router, distance_vector::Message, distance_vector::Timer, ()>;
type LinkStatePort<'c, 'a> = PortAdapter<'c, 'a, Router, link_state::Message, link_state::Timer, ()>;

fn distance_vector_port<'c, 'a>(cx: &'c mut Context<'a, Router>) -> DistanceVectorPort<'c, 'a> {
    PortAdapter { cx, message: Message::DistanceVector, timer: Timer::DistanceVector, write: |()| () }
}

fn link_state_port<'c, 'a>(cx: &'c mut Context<'a, Router>) -> LinkStatePort<'c, 'a> {
    PortAdapter { cx, message: Message::LinkState, timer: Timer::LinkState, write: |()| () }
}

fn linked_routers(cx: &Context<Router>) -> Vec<NodeId> {
    cx.peers_of(Router::KIND).collect()
}

impl Router {
    fn start_routing(cx: &mut Context<Self>) -> RoutingState {
        let (config, hello_interval) = (cx.config().distance_vector(), cx.config().hello);
        match cx.config().routing {
            RoutingProtocol::DistanceVector => {
                let mut router = distance_vector::Router::default();
                router.start(&mut distance_vector_port(cx), &config);
                RoutingState::DistanceVector(router)
            }
            RoutingProtocol::LinkState => {
                let mut router = link_state::Router::default();
                router.start(&mut link_state_port(cx), hello_interval);
                RoutingState::LinkState(router)
            }
        }
    }

    /// Reports route changes as events.
    fn report_routes(&mut self, cx: &mut Context<Self>) {
        let changes: Vec<RouteChange> = match &mut self.routing {
            RoutingState::DistanceVector(router) => router.take_route_changes(),
            RoutingState::LinkState(router) => router.take_route_changes(),
        };
        for (to, via, metric) in changes {
            cx.emit(Event::Network(NetworkEvent::Routed { to, via, metric }));
        }
    }

    /// Passes the current set of attached hosts to the routing protocol.
    fn update_attached_hosts(&mut self, cx: &mut Context<Self>) {
        let hosts: Vec<NodeId> = self.hosts.keys().copied().collect();
        let config = cx.config().distance_vector();
        match &mut self.routing {
            RoutingState::DistanceVector(router) => router.attached(&mut distance_vector_port(cx), &config, &hosts),
            RoutingState::LinkState(router) => router.attached(&mut link_state_port(cx), &hosts),
        }
    }

    fn next_hop(&self, cx: &Context<Self>, to: NodeId) -> Option<NodeId> {
        if self.hosts.contains_key(&to) {
            return Some(to);
        }
        match &self.routing {
            RoutingState::DistanceVector(router) => router.next(to, &cx.config().distance_vector()),
            RoutingState::LinkState(router) => router.next(to),
        }
    }

    fn forward(&mut self, cx: &mut Context<Self>, from: NodeId, to: NodeId, ttl: u32, payload: PacketPayload) {
        let next = self.next_hop(cx, to);
        let (metric, icmp_error) = match next {
            Some(next) if ttl > 1 => {
                self.forwarded += 1;
                return cx.send(next, Packet::Packet { from, to, ttl: ttl - 1, load: payload }.into());
            }
            Some(_) => ("ttl expired", PacketPayload::TimeExceeded { to }),
            None => ("no way", PacketPayload::Unreachable { to }),
        };
        self.dropped += 1;
        cx.measure(metric, 1);
        // Never send an ICMP error about an ICMP error (RFC 1122, 3.2.2).
        if !matches!(payload, PacketPayload::TimeExceeded { .. } | PacketPayload::Unreachable { .. })
            && let Some(return_hop) = self.next_hop(cx, from)
        {
            cx.send(return_hop, Packet::Packet { from: cx.id(), to: from, ttl: ICMP_TTL, load: icmp_error }.into());
        }
    }
}

impl Component for Router {
    type Message = Message;
    type Config = RouterConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        cx.set(Timer::HostCheck, HEARTBEAT_INTERVAL);
        let mut router =
            Router { routing: Router::start_routing(cx), hosts: SortedMap::new(), forwarded: 0, dropped: 0 };
        router.report_routes(cx);
        router
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = cx.config().distance_vector();
        match (message, &mut self.routing) {
            (Message::Internet(Packet::Packet { from, to, ttl, load: payload }), _) => {
                return self.forward(cx, from, to, ttl, payload);
            }
            (Message::Internet(Packet::Here), _) => {
                let is_new = !self.hosts.contains_key(&from);
                self.hosts.insert(from, cx.now());
                if is_new {
                    self.update_attached_hosts(cx);
                }
            }
            (Message::DistanceVector(message), RoutingState::DistanceVector(router)) => {
                cx.measure("routing messages", 1);
                router.on_message(&mut distance_vector_port(cx), &config, from, &message);
            }
            (Message::LinkState(message), RoutingState::LinkState(router)) => {
                cx.measure("routing messages", 1);
                router.on_message(&mut link_state_port(cx), from, &message);
            }
            // The neighbor runs the other routing protocol.
            (Message::DistanceVector(_) | Message::LinkState(_), _) => {}
            (Message::Health(health::Message::Ping { round }), _) => {
                return cx.send(from, health::Message::Pong { round }.into());
            }
            (other, _) => return crate::common::log_unexpected_message(cx, from, &other),
        }
        self.report_routes(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        let (config, hello_interval, neighbors) =
            (cx.config().distance_vector(), cx.config().hello, linked_routers(cx));
        match (timer, &mut self.routing) {
            (Timer::HostCheck, _) => {
                let cutoff = cx.now().0.saturating_sub(MAX_MISSED_HEARTBEATS * HEARTBEAT_INTERVAL.0);
                let failed: Vec<NodeId> = self
                    .hosts
                    .iter()
                    .filter(|(_, last_heartbeat)| last_heartbeat.0 < cutoff)
                    .map(|(id, _)| *id)
                    .collect();
                for id in &failed {
                    self.hosts.remove(id);
                }
                if !failed.is_empty() {
                    self.update_attached_hosts(cx);
                }
                cx.set(Timer::HostCheck, HEARTBEAT_INTERVAL);
            }
            (Timer::DistanceVector(timer), RoutingState::DistanceVector(router)) => {
                router.on_timer(&mut distance_vector_port(cx), &config, timer, &neighbors);
            }
            (Timer::LinkState(timer), RoutingState::LinkState(router)) => {
                router.on_timer(&mut link_state_port(cx), hello_interval, timer, &neighbors)
            }
            // A stale timer from before the routing protocol was switched.
            (Timer::DistanceVector(_) | Timer::LinkState(_), _) => {}
        }
        self.report_routes(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        let other_protocol = match &self.routing {
            RoutingState::DistanceVector(_) => RoutingProtocol::LinkState,
            RoutingState::LinkState(_) => RoutingProtocol::DistanceVector,
        };
        if cx.config().routing != other_protocol {
            return;
        }
        let destinations: Vec<NodeId> = match &self.routing {
            RoutingState::DistanceVector(router) => router.routes().map(|(to, _)| to).collect(),
            RoutingState::LinkState(router) => router.routes().map(|(to, _)| to).collect(),
        };
        for to in destinations {
            cx.emit(Event::Network(NetworkEvent::Routed { to, via: None, metric: 0 }));
        }
        self.routing = Router::start_routing(cx);
        self.update_attached_hosts(cx);
        self.report_routes(cx);
    }

    fn look(&self, config: &RouterConfig) -> Appearance {
        let mut lines = vec![("forwarded", self.forwarded.to_string()), ("dropped", self.dropped.to_string())];
        let describe = |via: NodeId, metric: u32| tr!("via {via}, cost {metric}");
        let mut add_route = |to: NodeId, text: String| lines.push(("route", tr!("to {to} {text}")));
        match &self.routing {
            RoutingState::DistanceVector(router) => {
                for (to, route) in router.routes().take(16) {
                    match route.via {
                        _ if route.metric >= config.infinity => add_route(to, "unreachable".to_owned()),
                        Some(via) => add_route(to, describe(via, route.metric)),
                        None => add_route(to, "direct".to_owned()),
                    }
                }
            }
            RoutingState::LinkState(router) => {
                for (to, (via, metric)) in router.routes().take(16) {
                    add_route(to, describe(via, metric));
                }
                lines.push(("advertisements", router.advertisements().to_string()));
            }
        }
        Appearance { role: "router".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::HostCheck => "host check",
            Timer::DistanceVector(distance_vector::Timer::Update) => "periodic update",
            Timer::DistanceVector(distance_vector::Timer::Triggered) => "triggered update",
            Timer::DistanceVector(distance_vector::Timer::Sweep) => "route expiry",
            Timer::LinkState(link_state::Timer::Hello) => "hello",
            Timer::LinkState(link_state::Timer::Retransmit) => RETRANSMIT_TIMER.name,
        }
    }

    fn work(&self, message: &Message) -> Work {
        if let Message::Internet(Packet::Packet { .. }) = message { Work::Service } else { Work::None }
    }
}

impl ComponentKind for Router {
    const KIND: &'static str = "router";
    const TITLE: &'static str = "Router";
    const ABOUT: &'static str = "Forwards packets along routes computed by distance-vector or link-state routing.";
    const GLYPH: Glyph = Glyph::Balancer;
    const FAMILY: Family = Family::Edge;
    const TALKS_TO: &'static [&'static str] = &["router", Host::KIND];
    const METRICS: &'static [Metric] =
        &[Metric::count("ttl expired"), Metric::count("no way"), Metric::count("routing messages")];
    const EVENTS: &'static [&'static str] = &["routed"];
    const ROLES: Option<&'static [&'static str]> = Some(&["router"]);
    fn machine() -> Machine {
        Machine { service: Dist::Constant(Micros::ms(1)), ..Machine::default() }
    }
}
