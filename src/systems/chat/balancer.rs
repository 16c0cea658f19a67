//! The load balancer: assigns each connecting client to a gateway that passes its health checks.

use crate::common::health::{self, FailureDetector};
use crate::model::names::choice_name;
use crate::model::{ComponentKind, Family, Glyph, Message};
use crate::sim::{Appearance, Component, Context, Discipline, Dist, Machine, Micros, NodeId, SortedMap, Time, Work};

use super::protocol::{self, RejectReason};

crate::choice! {
    /// Policy for assigning clients to gateways.
    pub enum Policy {
        /// Assigns clients to the healthy gateways in turn.
        RoundRobin = "round-robin",
        /// Assigns each client to a random healthy gateway.
        Random = "random",
        /// Picks the gateway with the fewest sessions, based on the latest load reports.
        LeastConnections = "least-connections",
        /// Samples two gateways at random and picks the one with fewer sessions (Mitzenmacher 2001).
        TwoChoices = "two-choices",
    }
}

crate::config! { /// Load balancer settings.
    pub struct BalancerConfig {
        /// Policy for choosing among the healthy gateways.
        choice: Policy = Policy::LeastConnections;
        /// Interval between health checks of each gateway.
        heartbeat: Micros = Micros::ms(250), in 0.02, 10.0;
        /// Number of missed heartbeats after which a gateway receives no new clients.
        missed: u32 = 3, in 1, 20;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Starts the next round of health checks.
    HealthCheck,
}

#[derive(Clone, Debug, Hash)]
struct GatewayState {
    detector: FailureDetector,
    /// The last reported session count, plus the clients assigned since.
    sessions: u32,
}

impl GatewayState {
    fn new(now: Time) -> GatewayState {
        GatewayState { detector: FailureDetector::new(now), sessions: 0 }
    }
}

#[derive(Clone, Debug, Hash)]
pub struct Balancer {
    gateways: SortedMap<NodeId, GatewayState>,
    round: u32,
    next_index: u32,
    assigned: u64,
}

impl Balancer {
    fn check_health(&mut self, cx: &mut Context<Self>) {
        self.round = self.round.wrapping_add(1);
        let failure_timeout = failure_timeout(cx.config());
        let now = cx.now();
        self.gateways.retain(|gateway, state| {
            let is_connected = cx.peers_of("gateway").any(|peer| peer == *gateway);
            if is_connected && state.detector.suspects(now, failure_timeout) {
                cx.note(tr!("{gateway} failed its health checks and receives no new clients"));
                return false;
            }
            is_connected
        });
        for gateway in cx.peers_of("gateway") {
            cx.send(gateway, health::Message::Ping { round: self.round }.into());
        }
        cx.set(Timer::HealthCheck, cx.config().heartbeat);
    }

    /// Picks a healthy gateway. Returns `avoid` only if there is no other.
    fn choose_gateway(&mut self, cx: &mut Context<Self>, avoid: Option<NodeId>) -> Option<NodeId> {
        let (now, failure_timeout) = (cx.now(), failure_timeout(cx.config()));
        let mut healthy: Vec<(NodeId, u32)> = self
            .gateways
            .iter()
            .filter(|(_, state)| !state.detector.suspects(now, failure_timeout))
            .map(|(gateway, state)| (*gateway, state.sessions))
            .collect();
        if healthy.len() > 1 {
            healthy.retain(|(gateway, _)| Some(*gateway) != avoid);
        }
        // Always sample twice, so that changing the policy does not shift the rest of the random stream.
        let count = healthy.len() as u64;
        let (first, second) = (cx.rng().below(count) as usize, cx.rng().below(count) as usize);
        let least_loaded = |candidates: &mut dyn Iterator<Item = (NodeId, u32)>| {
            candidates.min_by_key(|(gateway, sessions)| (*sessions, *gateway)).map(|(gateway, _)| gateway)
        };
        self.next_index = self.next_index.wrapping_add(1);
        let candidate_at = |index: usize| healthy.get(index).copied();
        match cx.config().choice {
            Policy::RoundRobin => {
                candidate_at(self.next_index as usize % healthy.len().max(1)).map(|(gateway, _)| gateway)
            }
            Policy::Random => candidate_at(first).map(|(gateway, _)| gateway),
            Policy::LeastConnections => least_loaded(&mut healthy.iter().copied()),
            Policy::TwoChoices => least_loaded(&mut [candidate_at(first), candidate_at(second)].into_iter().flatten()),
        }
    }
}

fn failure_timeout(config: &BalancerConfig) -> Micros {
    Micros(config.heartbeat.0 * u64::from(config.missed))
}

impl Component for Balancer {
    type Message = Message;
    type Config = BalancerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        // Gateways count as healthy until they time out, so that clients need not wait for the first health check.
        let now = cx.now();
        let gateways = cx.peers_of("gateway").map(|gateway| (gateway, GatewayState::new(now))).collect();
        let mut balancer = Balancer { gateways, round: 0, next_index: 0, assigned: 0 };
        balancer.check_health(cx);
        balancer
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Chat(protocol::Message::Connect { avoid }) => {
                let Some(gateway) = self.choose_gateway(cx, avoid) else {
                    return cx.send(from, protocol::Message::Refused { why: RejectReason::NoGateway }.into());
                };
                if let Some(state) = self.gateways.get_mut(&gateway) {
                    state.sessions = state.sessions.saturating_add(1);
                }
                self.assigned += 1;
                cx.send(from, protocol::Message::Assigned { gateway }.into());
            }
            Message::Chat(protocol::Message::Load { sessions }) => {
                if let Some(state) = self.gateways.get_mut(&from) {
                    state.sessions = sessions;
                }
            }
            Message::Health(health::Message::Pong { .. }) => {
                if cx.peers_of("gateway").any(|peer| peer == from) {
                    let now = cx.now();
                    self.gateways.or_insert_with(from, || GatewayState::new(now)).detector.on_heartbeat(now);
                }
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::HealthCheck: Timer) {
        self.check_health(cx);
    }

    fn look(&self, config: &BalancerConfig) -> Appearance {
        let policy = crate::sim::FieldType::to_value(&config.choice).to_string();
        let policy = choice_name("choice", &policy).to_owned();
        let mut lines = vec![("policy", policy), ("clients assigned", self.assigned.to_string())];
        lines.extend(self.gateways.iter().map(|(gateway, state)| ("gateway", tr!("{gateway}: {}", state.sessions))));
        Appearance { role: "balancer".into(), star: false, ready: !self.gateways.is_empty(), lines, log: Vec::new() }
    }

    fn timer_name(Timer::HealthCheck: &Timer) -> &'static str {
        "health check"
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Chat(protocol::Message::Connect { .. }) => Work::Service,
            _ => Work::None,
        }
    }
}

impl ComponentKind for Balancer {
    const KIND: &'static str = "balancer";
    const TITLE: &'static str = "Connection balancer";
    const ABOUT: &'static str = "Assigns each connecting client to a gateway that passes its health checks.";
    const GLYPH: Glyph = Glyph::Balancer;
    const FAMILY: Family = Family::Edge;
    const TALKS_TO: &'static [&'static str] = &["client", "gateway"];
    const ROLES: Option<&'static [&'static str]> = Some(&["balancer"]);
    fn machine() -> Machine {
        Machine {
            cores: 1,
            service: Dist::Constant(Micros(200)),
            inbox: 256,
            disk: Dist::default(),
            startup: Micros::ms(300),
            discipline: Discipline::Fifo,
        }
    }
}
