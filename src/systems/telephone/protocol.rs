//! Call setup, answer and release on the circuits between telephone exchanges.
//!
//! Exchanges use the ISDN User Part (ISUP) of Signaling System No. 7, with the messages of ITU-T Q.763 and the
//! procedures of Q.764. IAM seizes a circuit, ACM reports that the callee is ringing, and ANM that the callee has
//! answered. REL requests a release and is retransmitted (timer T1) until RLC confirms it. Only then is the circuit
//! idle. Telephones use Q.931.
//!
//! If both ends seize a circuit at once (dual seizure, or glare), the exchange that controls it proceeds, and the other
//! backs off and tries another (2.9.1.4). The higher-numbered exchange controls the even circuits and its peer the odd
//! ones. Each prefers the circuits that it controls, which makes glare rare. A restarted exchange has lost its state
//! and resets its circuit groups (GRS, GRA; 2.9.3). Restarted telephones send RESTART, and the exchange clears their
//! calls.
//!
//! A call takes a direct circuit if one is idle, and otherwise an alternate route through one transit exchange, which
//! must forward it directly. If the transit exchange cannot, it releases the call with cause 34, and the originating
//! exchange tries another (crankback). An alternate route uses two circuits instead of one, so trunk reservation can
//! keep a group's last idle circuits for direct calls (Akinpelu, "The Overload Performance of Engineered Networks with
//! Nonhierarchical and Hierarchical Routing", AT&T BLTJ 63(7), 1984; Gibbens, Hunt and Kelly, "Bistability in
//! Communication Networks", 1990). Call gapping limits mass calls at their origin: after admitting one, the exchange
//! rejects others for an interval (ITU-T E.412).
//!
//! Simplifications: the exchanges are fully meshed, all digits arrive at once, IAM needs no continuity check, and
//! timers have the shortest values that the standard allows.

use crate::model::SystemEvent;
use crate::sim::{CompactSort, Micros, NodeId, Port, SortedMap, Time, Unhashed};

use super::callers::call_name;

mod messages;

pub use messages::{Cause, IsupMessage, Q931Message};

/// The maximum number of circuits between two exchanges. Further ones are ignored.
pub const MAX_CIRCUITS: u32 = 500;
/// The maximum number of concurrent calls per exchange. Further ones are rejected.
pub const MAX_CALLS: usize = 20_000;
/// The call ID that stands for all calls of a line, like the global call reference of Q.931. No call has it.
pub(super) const ALL_CALLS: u64 = 0;
/// The REL retransmission interval (15 to 60 s in Q.764). It must exceed any pause of an exchange: REL and RLC do not
/// identify their call, so a REL retransmitted while RLC is in flight hits the next call on the circuit.
pub const T1: Micros = Micros::secs(15);
/// The timeout for ACM (20 to 30 s in Q.764).
pub const T7: Micros = Micros::secs(20);
/// The GRS retransmission interval (15 to 60 s in Q.764).
pub const T22: Micros = Micros::secs(15);

/// A Q.764 timer, identified by the peer exchange and, except for T22, the circuit.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Waits for RLC.
    T1(NodeId, u32),
    /// Waits for ACM.
    T7(NodeId, u32),
    /// Waits for GRA.
    T22(NodeId),
}

impl Timer {
    pub fn name(&self) -> &'static str {
        match self {
            Timer::T1(..) => "T1, release",
            Timer::T7(..) => "T7, address complete",
            Timer::T22(_) => "T22, group reset",
        }
    }
}

/// A message that an exchange sends.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Signal {
    /// To another exchange.
    Trunk(IsupMessage),
    /// To telephones.
    Line(Q931Message),
}

#[derive(Clone, Copy, Debug)]
pub struct ExchangePolicy {
    /// The number of circuits to each other exchange.
    pub circuits: u32,
    /// The number of alternate routes that a call may try.
    pub detours: u32,
    /// Trunk reservation: the number of idle circuits per group that only direct calls may use.
    pub reserve: u32,
    /// The minimum interval between admitted mass calls. Zero disables call gapping.
    pub gap: Micros,
    /// Whether REL is retransmitted until RLC arrives.
    pub repeats: bool,
    /// Whether the exchange backs off in a dual seizure of a circuit that it does not control.
    pub yields: bool,
    /// Whether the exchange resets its circuit groups at startup.
    pub resets: bool,
}

/// A call or circuit event. `peer` is the exchange at the other end, and `cic` is the circuit identification code.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CallEvent {
    /// An exchange seized a circuit.
    Seized { peer: NodeId, cic: u32, call: u64 },
    /// ACM was sent or received, so the circuit carries the call.
    Through { peer: NodeId, cic: u32, call: u64 },
    /// A circuit became idle.
    Freed { peer: NodeId, cic: u32, call: u64 },
    /// Both ends seized a circuit, and this end does not control it.
    DualSeizure {
        peer: NodeId,
        cic: u32,
        /// This end's call.
        call: u64,
    },
    /// A call took an alternate route.
    Detoured {
        call: u64,
        /// The transit exchange.
        by: NodeId,
    },
    /// Call gapping rejected a call.
    Gapped { call: u64 },
    /// A call ended on the caller's side.
    Over { call: u64 },
}

impl SystemEvent for CallEvent {
    const NAMES: &[&str] = &["seized", "through", "freed", "dual-seizure", "detoured", "gapped", "call-over"];
}

impl CallEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            CallEvent::Seized { .. } => "seized",
            CallEvent::Through { .. } => "through",
            CallEvent::Freed { .. } => "freed",
            CallEvent::DualSeizure { .. } => "dual-seizure",
            CallEvent::Detoured { .. } => "detoured",
            CallEvent::Gapped { .. } => "gapped",
            CallEvent::Over { .. } => "call-over",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            CallEvent::Seized { peer, cic, call } => {
                tr!("seizes circuit {cic} to {peer} for call {call}", call = call_name(*call))
            }
            CallEvent::Through { peer, cic, call } => {
                tr!("connects call {call} on circuit {cic} to {peer}", call = call_name(*call))
            }
            CallEvent::Freed { peer, cic, call } => {
                tr!("releases circuit {cic} to {peer} after call {call}", call = call_name(*call))
            }
            CallEvent::DualSeizure { peer, cic, call } => {
                tr!("detects glare on circuit {cic} for call {call} and yields to {peer}", call = call_name(*call))
            }
            CallEvent::Detoured { call, by: transit } => {
                tr!("routes call {call} via {transit}", call = call_name(*call))
            }
            CallEvent::Gapped { call } => tr!("rejects call {call} by call gapping", call = call_name(*call)),
            CallEvent::Over { call } => tr!("ends call {call}", call = call_name(*call)),
        }
    }
}

/// The state of a busy circuit at this end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum CircuitState {
    /// IAM was sent.
    Seized,
    /// IAM was received.
    Incoming,
    /// ACM was sent or received.
    Connected,
    /// REL was sent with this cause.
    Releasing(Unhashed<Cause>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Circuit {
    call: u64,
    state: CircuitState,
}

impl Circuit {
    fn is_releasing(self) -> bool {
        matches!(self.state, CircuitState::Releasing(_))
    }
}

/// The busy circuits to one other exchange.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct CircuitGroup {
    busy: SortedMap<u32, Circuit>,
    /// Whether GRS is unacknowledged, in which case no circuit may be seized.
    resetting: bool,
}

/// One side of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Leg {
    /// A telephone.
    Line(NodeId),
    /// A circuit to another exchange.
    Circuit(NodeId, u32),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Call {
    from: Leg,
    to: Option<Leg>,
    /// The index of the destination exchange.
    area: u32,
    /// Whether this is a mass call.
    mass_call: bool,
    /// Whether the call arrived on an alternate route and must be forwarded directly.
    is_transit: bool,
    /// The exchanges that have already been tried.
    tried: Vec<NodeId>,
}

/// The call-control state of an exchange.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Exchange {
    groups: SortedMap<NodeId, CircuitGroup>,
    calls: SortedMap<u64, Call>,
    /// Mass calls are rejected until this time.
    gap_until: Time,
    /// The node that simulates this exchange's telephones.
    subscribers: Option<NodeId>,
    /// Pending events, which the hosting component drains.
    pub told: Vec<CallEvent>,
}

/// The port through which an exchange sends messages and sets timers.
pub trait ExchangePort: Port<Message = Signal, Timer = Timer, Write = ()> {}
impl<P: Port<Message = Signal, Timer = Timer, Write = ()>> ExchangePort for P {}

/// Returns whether `me` wins a dual seizure of circuit `cic` to `other`.
pub fn controls(me: NodeId, other: NodeId, cic: u32) -> bool {
    (me > other) == cic.is_multiple_of(2)
}

impl Exchange {
    /// Adds neighboring exchanges and sets the subscribers' node.
    pub fn set_peers(&mut self, neighbors: impl Iterator<Item = NodeId>, subscribers: Option<NodeId>) {
        for neighbor in neighbors {
            self.groups.or_default(neighbor);
        }
        self.subscribers = subscribers;
    }

    /// Announces a restart to the subscribers and resets all circuit groups, if resets are enabled.
    pub fn start(&mut self, port: &mut impl ExchangePort, policy: &ExchangePolicy) {
        if !policy.resets {
            return;
        }
        if let Some(subscribers) = self.subscribers {
            port.send(subscribers, Signal::Line(Q931Message::Restart));
        }
        let neighbors: Vec<NodeId> = self.groups.keys().copied().collect();
        for neighbor in neighbors {
            self.reset_group(port, neighbor);
        }
    }

    fn reset_group(&mut self, port: &mut impl ExchangePort, neighbor: NodeId) {
        self.groups.or_default(neighbor).resetting = true;
        port.send(neighbor, Signal::Trunk(IsupMessage::Grs));
        port.set(Timer::T22(neighbor), T22);
    }

    /// Returns the number of busy circuits to `neighbor`.
    pub fn busy(&self, neighbor: NodeId) -> usize {
        self.groups.get(&neighbor).map_or(0, |group| group.busy.len())
    }
    /// Returns the calls on the busy circuits to `neighbor`, each with its circuit's number.
    pub(super) fn circuits(&self, neighbor: NodeId) -> impl Iterator<Item = (u32, u64)> {
        let busy = self.groups.get(&neighbor).into_iter().flat_map(|group| group.busy.iter());
        busy.map(|(cic, circuit)| (*cic, circuit.call))
    }
    /// Returns whether this exchange knows a call to be a mass call, and whether to be on an alternate route.
    pub(super) fn classify(&self, call: u64) -> (bool, bool) {
        self.calls.get(&call).map_or((false, false), |call| (call.mass_call, call.tried.len() > 1))
    }
    /// Returns the neighboring exchanges.
    pub fn neighbours(&self) -> impl Iterator<Item = NodeId> {
        self.groups.keys().copied()
    }
    /// Returns the number of active calls.
    pub fn calls(&self) -> usize {
        self.calls.len()
    }

    /// Handles a Q.931 message from a telephone.
    pub fn on_line(
        &mut self,
        port: &mut impl ExchangePort,
        policy: &ExchangePolicy,
        from: NodeId,
        message: Q931Message,
    ) {
        match message {
            Q931Message::Setup { call, area, show: mass_call } => {
                let now = port.now();
                if mass_call && policy.gap > Micros::ZERO && now < self.gap_until {
                    self.told.push(CallEvent::Gapped { call });
                    return port.send(from, Signal::Line(Q931Message::Release { call, cause: Cause::Congestion }));
                }
                if mass_call {
                    self.gap_until = now + policy.gap;
                }
                if self.calls.len() >= MAX_CALLS || self.calls.contains_key(&call) {
                    return port.send(from, Signal::Line(Q931Message::Release { call, cause: Cause::Congestion }));
                }
                let (to, tried) = (None, Vec::new());
                self.calls.insert(call, Call { from: Leg::Line(from), to, area, mass_call, is_transit: false, tried });
                self.route(port, policy, call);
            }
            Q931Message::Alerting { call } => self.signal_alerting(port, call),
            Q931Message::Connect { call } => self.signal_answer(port, call),
            Q931Message::Disconnect { call, cause } => {
                port.send(from, Signal::Line(Q931Message::Release { call, cause }));
                self.clear_call(port, policy, call, cause, Some(Leg::Line(from)));
            }
            Q931Message::Restart => self.clear_line(port, policy, from),
            Q931Message::Release { .. } => {}
        }
    }

    /// Handles an ISUP message from another exchange.
    pub fn on_trunk(
        &mut self,
        port: &mut impl ExchangePort,
        policy: &ExchangePolicy,
        from: NodeId,
        message: IsupMessage,
    ) {
        match message {
            // The sender drops this call when it receives the reset.
            IsupMessage::Iam { .. } if self.groups.or_default(from).resetting => {}
            IsupMessage::Iam { cic, call, area, show: mass_call, detour } => {
                let mut yielded = None;
                match self.circuit(from, cic) {
                    None => {}
                    // Dual seizure.
                    Some(local)
                        if local.state == CircuitState::Seized && controls(port.id(), from, cic) && policy.yields =>
                    {
                        return;
                    }
                    Some(local) if local.state == CircuitState::Seized => {
                        port.cancel(&Timer::T7(from, cic));
                        self.told.push(CallEvent::DualSeizure { peer: from, cic, call: local.call });
                        if policy.yields {
                            self.free(from, cic);
                            if let Some(state) = self.calls.get_mut(&local.call) {
                                state.tried.retain(|hop| *hop != from);
                            }
                            yielded = Some(local.call);
                        }
                    }
                    Some(_) => {
                        return port.send(from, Signal::Trunk(IsupMessage::Rel { cic, cause: Cause::NoCircuit }));
                    }
                }
                self.seize(from, cic, call, CircuitState::Incoming);
                let (from, to, tried) = (Leg::Circuit(from, cic), None, vec![from]);
                self.calls.insert(call, Call { from, to, area, mass_call, is_transit: detour, tried });
                self.route(port, policy, call);
                // The peer won the circuit, so reroute the local call.
                if let Some(local_call) = yielded {
                    self.reroute(port, policy, local_call);
                }
            }
            IsupMessage::Acm { cic } => {
                port.cancel(&Timer::T7(from, cic));
                if let Some(call) = self.connect(from, cic) {
                    self.signal_alerting(port, call);
                }
            }
            IsupMessage::Anm { cic } => {
                if let Some(circuit) = self.circuit(from, cic) {
                    self.signal_answer(port, circuit.call);
                }
            }
            IsupMessage::Rel { cic, cause } => {
                port.send(from, Signal::Trunk(IsupMessage::Rlc { cic }));
                let Some(circuit) = self.circuit(from, cic) else { return };
                // Both ends are releasing. The circuit becomes idle here when the peer's RLC arrives.
                if circuit.is_releasing() {
                    return;
                }
                port.cancel(&Timer::T7(from, cic));
                self.free(from, cic);
                let leg = Leg::Circuit(from, cic);
                let state = self.calls.get(&circuit.call);
                let originated_here =
                    state.is_some_and(|call| call.to == Some(leg) && matches!(call.from, Leg::Line(_)));
                if originated_here && cause == Cause::NoCircuit {
                    self.reroute(port, policy, circuit.call);
                } else {
                    self.clear_call(port, policy, circuit.call, cause, Some(leg));
                }
            }
            IsupMessage::Rlc { cic } => {
                port.cancel(&Timer::T1(from, cic));
                match self.circuit(from, cic) {
                    Some(circuit) if circuit.is_releasing() => self.free(from, cic),
                    // The peer considers the circuit idle because a retransmitted REL arrived late (2.9.5.1).
                    Some(circuit) => {
                        self.clear_call(port, policy, circuit.call, Cause::Unreachable, Some(Leg::Circuit(from, cic)));
                        self.release(port, policy, from, cic, Cause::Unreachable);
                    }
                    None => {}
                }
            }
            IsupMessage::Grs => {
                self.clear_group(port, policy, from);
                port.send(from, Signal::Trunk(IsupMessage::Gra));
            }
            IsupMessage::Gra => {
                port.cancel(&Timer::T22(from));
                self.groups.or_default(from).resetting = false;
            }
        }
    }

    pub fn on_timer(&mut self, port: &mut impl ExchangePort, policy: &ExchangePolicy, timer: Timer) {
        match timer {
            Timer::T1(peer, cic) => {
                if let Some(Circuit { state: CircuitState::Releasing(cause), .. }) = self.circuit(peer, cic) {
                    self.release(port, policy, peer, cic, cause.0);
                }
            }
            Timer::T7(peer, cic) => {
                if let Some(circuit) = self.circuit(peer, cic).filter(|circuit| circuit.state == CircuitState::Seized) {
                    self.clear_call(port, policy, circuit.call, Cause::Unreachable, None);
                }
            }
            Timer::T22(peer) => {
                if self.groups.or_default(peer).resetting {
                    self.reset_group(port, peer);
                }
            }
        }
    }

    fn circuit(&self, peer: NodeId, cic: u32) -> Option<Circuit> {
        self.groups.get(&peer)?.busy.get(&cic).copied()
    }

    fn seize(&mut self, peer: NodeId, cic: u32, call: u64, state: CircuitState) {
        self.groups.or_default(peer).busy.insert(cic, Circuit { call, state });
        self.told.push(CallEvent::Seized { peer, cic, call });
    }

    fn free(&mut self, peer: NodeId, cic: u32) {
        if let Some(circuit) = self.groups.or_default(peer).busy.remove(&cic) {
            self.told.push(CallEvent::Freed { peer, cic, call: circuit.call });
        }
    }

    /// Marks a circuit as connected by ACM and returns its call.
    fn connect(&mut self, peer: NodeId, cic: u32) -> Option<u64> {
        let circuit = self.groups.get_mut(&peer)?.busy.get_mut(&cic)?;
        if circuit.is_releasing() {
            return None;
        }
        circuit.state = CircuitState::Connected;
        let call = circuit.call;
        self.told.push(CallEvent::Through { peer, cic, call });
        Some(call)
    }

    /// Notifies the caller's side that the callee is ringing.
    fn signal_alerting(&mut self, port: &mut impl ExchangePort, call: u64) {
        match self.calls.get(&call).map(|state| state.from) {
            Some(Leg::Line(line)) => port.send(line, Signal::Line(Q931Message::Alerting { call })),
            Some(Leg::Circuit(peer, cic)) => {
                let connected = self.connect(peer, cic);
                connected.into_iter().for_each(|_| port.send(peer, Signal::Trunk(IsupMessage::Acm { cic })));
            }
            None => {}
        }
    }

    fn signal_answer(&mut self, port: &mut impl ExchangePort, call: u64) {
        match self.calls.get(&call).map(|state| state.from) {
            Some(Leg::Line(line)) => port.send(line, Signal::Line(Q931Message::Connect { call })),
            Some(Leg::Circuit(peer, cic)) => port.send(peer, Signal::Trunk(IsupMessage::Anm { cic })),
            None => {}
        }
    }

    /// Reroutes a call that has lost its outgoing leg.
    fn reroute(&mut self, port: &mut impl ExchangePort, policy: &ExchangePolicy, call: u64) {
        if let Some(state) = self.calls.get_mut(&call) {
            state.to = None;
            self.route(port, policy, call);
        }
    }

    /// Forwards a call to the callee or to the next exchange.
    fn route(&mut self, port: &mut impl ExchangePort, policy: &ExchangePolicy, call: u64) {
        let Some(state) = self.calls.get(&call).cloned() else { return };
        let mut areas: Vec<NodeId> = self.groups.keys().copied().chain([port.id()]).collect();
        areas.compact_sort();
        let destination = areas[state.area as usize % areas.len()];
        // Sample before branching, so that every path consumes the same random numbers.
        let rotation = port.rng().below(areas.len() as u64) as usize;
        if destination == port.id() {
            let Some(line) = self.subscribers else {
                return self.clear_call(port, policy, call, Cause::Unreachable, None);
            };
            port.send(line, Signal::Line(Q931Message::Setup { call, area: state.area, show: state.mass_call }));
            return self.set_outgoing_leg(call, Leg::Line(line));
        }
        let direct = if state.tried.contains(&destination) { None } else { Some(destination) };
        let detours = areas.iter().cycle().skip(rotation).take(areas.len()).copied();
        let is_untried = |hop: &NodeId| *hop != destination && *hop != port.id() && !state.tried.contains(hop);
        let detours_left =
            (policy.detours as usize).saturating_sub(state.tried.iter().filter(|hop| **hop != destination).count());
        let detours_left = if state.is_transit || !matches!(state.from, Leg::Line(_)) { 0 } else { detours_left };
        let next_hops: Vec<NodeId> = direct.into_iter().chain(detours.filter(is_untried).take(detours_left)).collect();
        for hop in next_hops {
            if let Some(state) = self.calls.get_mut(&call) {
                state.tried.push(hop);
            }
            let detour = state.is_transit || hop != destination;
            let reserved = if detour { policy.reserve } else { 0 };
            if let Some(cic) = self.find_idle_circuit(port.id(), hop, policy.circuits, reserved) {
                self.seize(hop, cic, call, CircuitState::Seized);
                self.set_outgoing_leg(call, Leg::Circuit(hop, cic));
                if hop != destination {
                    self.told.push(CallEvent::Detoured { call, by: hop });
                }
                let (area, mass_call) = (state.area, state.mass_call);
                port.send(
                    hop,
                    Signal::Trunk(IsupMessage::Iam { cic, call, area, show: mass_call, detour: hop != destination }),
                );
                return port.set(Timer::T7(hop, cic), T7);
            }
        }
        self.clear_call(port, policy, call, Cause::NoCircuit, None);
    }

    fn set_outgoing_leg(&mut self, call: u64, leg: Leg) {
        if let Some(state) = self.calls.get_mut(&call) {
            state.to = Some(leg);
        }
    }

    /// Returns an idle circuit if more than `reserved` are idle. Prefers the lowest one that this exchange controls,
    /// and otherwise takes the highest, which the peer would pick last.
    fn find_idle_circuit(&self, me: NodeId, to: NodeId, circuits: u32, reserved: u32) -> Option<u32> {
        let group = self.groups.get(&to).filter(|group| !group.resetting)?;
        let is_idle = |cic: &u32| !group.busy.contains_key(cic);
        let cics = 1..=circuits.min(MAX_CIRCUITS);
        if cics.clone().filter(is_idle).count() as u32 <= reserved {
            return None;
        }
        let controlled = cics.clone().filter(is_idle).find(|cic| controls(me, to, *cic));
        controlled.or_else(|| cics.rev().find(is_idle))
    }

    /// Ends a call and releases every leg except the one that ended it.
    fn clear_call(
        &mut self,
        port: &mut impl ExchangePort,
        policy: &ExchangePolicy,
        call: u64,
        cause: Cause,
        initiator: Option<Leg>,
    ) {
        let Some(state) = self.calls.remove(&call) else { return };
        for leg in [Some(state.from), state.to].into_iter().flatten().filter(|leg| Some(*leg) != initiator) {
            match leg {
                Leg::Line(line) => port.send(line, Signal::Line(Q931Message::Release { call, cause })),
                Leg::Circuit(peer, cic) => {
                    let owns_circuit = self.circuit(peer, cic).is_some_and(|circuit| circuit.call == call);
                    if owns_circuit {
                        self.release(port, policy, peer, cic, cause);
                    }
                }
            }
        }
    }

    fn release(&mut self, port: &mut impl ExchangePort, policy: &ExchangePolicy, peer: NodeId, cic: u32, cause: Cause) {
        let group = self.groups.or_default(peer);
        if let Some(circuit) = group.busy.get_mut(&cic) {
            circuit.state = CircuitState::Releasing(Unhashed(cause));
        }
        port.cancel(&Timer::T7(peer, cic));
        port.send(peer, Signal::Trunk(IsupMessage::Rel { cic, cause }));
        if policy.repeats {
            port.set(Timer::T1(peer, cic), T1);
        }
    }

    /// Clears all calls of telephones that have restarted, and acknowledges the restart.
    fn clear_line(&mut self, port: &mut impl ExchangePort, policy: &ExchangePolicy, line: NodeId) {
        let leg = Leg::Line(line);
        let calls = self.calls.iter().filter(|(_, state)| state.from == leg || state.to == Some(leg));
        for call in calls.map(|(call, _)| *call).collect::<Vec<u64>>() {
            // The line is notified too, because it may have placed the call after its restart.
            self.clear_call(port, policy, call, Cause::Unreachable, None);
        }
        port.send(line, Signal::Line(Q931Message::Release { call: ALL_CALLS, cause: Cause::Normal }));
    }

    /// Clears all calls on the circuits to a peer that has restarted.
    fn clear_group(&mut self, port: &mut impl ExchangePort, policy: &ExchangePolicy, peer: NodeId) {
        let busy: Vec<(u32, u64)> =
            self.groups.or_default(peer).busy.iter().map(|(cic, circuit)| (*cic, circuit.call)).collect();
        for (cic, call) in busy {
            port.cancel(&Timer::T1(peer, cic));
            port.cancel(&Timer::T7(peer, cic));
            self.free(peer, cic);
            self.clear_call(port, policy, call, Cause::Unreachable, Some(Leg::Circuit(peer, cic)));
        }
    }
}

#[cfg(test)]
mod tests;
