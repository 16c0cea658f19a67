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
//! and resets its circuit groups (GRS, GRA; 2.9.3).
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

use crate::model::{Family, Form, Wire};
use crate::sim::{Micros, NodeId, Port, Table, Time};

mod told;
mod wire;

pub use told::Told;
pub use wire::{Cause, Line, Trunk};

/// The maximum number of circuits between two exchanges. Further ones are ignored.
pub const MAX_CIRCUITS: u32 = 500;
/// The maximum number of concurrent calls per exchange. Further ones are rejected.
pub const MAX_CALLS: usize = 20_000;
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
    Trunk(Trunk),
    /// To telephones.
    Line(Line),
}

/// The configuration of an exchange.
#[derive(Clone, Copy, Debug)]
pub struct Manner {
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

/// The state of a busy circuit at this end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Use {
    /// IAM was sent.
    Seized,
    /// IAM was received.
    Incoming,
    /// ACM was sent or received.
    Through,
    /// REL was sent.
    Releasing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Circuit {
    call: u64,
    used: Use,
}

/// The busy circuits to one other exchange.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Group {
    busy: Table<u32, Circuit>,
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
    show: bool,
    /// Whether the call arrived on an alternate route and must be forwarded directly.
    detour: bool,
    /// The exchanges that have already been tried.
    tried: Vec<NodeId>,
}

/// The call-control state of an exchange.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Exchange {
    groups: Table<NodeId, Group>,
    calls: Table<u64, Call>,
    /// Mass calls are rejected until this time.
    gap: Time,
    /// The node that simulates this exchange's telephones.
    lines: Option<NodeId>,
    /// Pending events, which the hosting component drains.
    pub told: Vec<Told>,
}

/// The port through which an exchange sends messages and sets timers.
pub trait Switch: Port<Message = Signal, Timer = Timer, Write = ()> {}
impl<P: Port<Message = Signal, Timer = Timer, Write = ()>> Switch for P {}

/// Returns whether `me` wins a dual seizure of circuit `cic` to `other`.
pub fn controls(me: NodeId, other: NodeId, cic: u32) -> bool {
    (me > other) == cic.is_multiple_of(2)
}

impl Exchange {
    /// Adds neighboring exchanges and sets the subscribers' node.
    pub fn know(&mut self, neighbours: impl Iterator<Item = NodeId>, lines: Option<NodeId>) {
        for neighbour in neighbours {
            self.groups.or_default(neighbour);
        }
        self.lines = lines;
    }

    /// Announces a restart to the subscribers and resets all circuit groups, if resets are enabled.
    pub fn start(&mut self, port: &mut impl Switch, policy: &Manner) {
        if !policy.resets {
            return;
        }
        if let Some(lines) = self.lines {
            port.send(lines, Signal::Line(Line::Restart));
        }
        let neighbours: Vec<NodeId> = self.groups.keys().copied().collect();
        for neighbour in neighbours {
            self.reset(port, neighbour);
        }
    }

    fn reset(&mut self, port: &mut impl Switch, neighbour: NodeId) {
        self.groups.or_default(neighbour).resetting = true;
        port.send(neighbour, Signal::Trunk(Trunk::Grs));
        port.set(Timer::T22(neighbour), T22);
    }

    /// Returns the number of busy circuits to `neighbour`.
    pub fn busy(&self, neighbour: NodeId) -> usize {
        self.groups.get(&neighbour).map_or(0, |group| group.busy.len())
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
    pub fn on_line(&mut self, port: &mut impl Switch, policy: &Manner, from: NodeId, message: Line) {
        match message {
            Line::Setup { call, area, show } => {
                let now = port.now();
                if show && policy.gap > Micros::ZERO && now < self.gap {
                    self.told.push(Told::Gapped { call });
                    return port.send(from, Signal::Line(Line::Release { call, cause: Cause::Congestion }));
                }
                if show {
                    self.gap = now + policy.gap;
                }
                if self.calls.len() >= MAX_CALLS || self.calls.contains_key(&call) {
                    return port.send(from, Signal::Line(Line::Release { call, cause: Cause::Congestion }));
                }
                let (to, tried) = (None, Vec::new());
                self.calls.insert(call, Call { from: Leg::Line(from), to, area, show, detour: false, tried });
                self.route(port, policy, call);
            }
            Line::Alerting { call } => self.rings(port, call),
            Line::Connect { call } => self.answered(port, call),
            Line::Disconnect { call, cause } => {
                port.send(from, Signal::Line(Line::Release { call, cause }));
                self.clear(port, policy, call, cause, Some(Leg::Line(from)));
            }
            Line::Release { .. } | Line::Restart => {}
        }
    }

    /// Handles an ISUP message from another exchange.
    pub fn on_trunk(&mut self, port: &mut impl Switch, policy: &Manner, from: NodeId, message: Trunk) {
        match message {
            // The sender drops this call when it receives the reset.
            Trunk::Iam { .. } if self.groups.or_default(from).resetting => {}
            Trunk::Iam { cic, call, area, show, detour } => {
                let mut yielded = None;
                match self.circuit(from, cic) {
                    None => {}
                    // Dual seizure.
                    Some(own) if own.used == Use::Seized && controls(port.id(), from, cic) && policy.yields => return,
                    Some(own) if own.used == Use::Seized => {
                        port.cancel(&Timer::T7(from, cic));
                        self.told.push(Told::DualSeizure { peer: from, cic, call: own.call });
                        if policy.yields {
                            self.free(from, cic);
                            if let Some(known) = self.calls.get_mut(&own.call) {
                                known.tried.retain(|by| *by != from);
                            }
                            yielded = Some(own.call);
                        }
                    }
                    Some(_) => return port.send(from, Signal::Trunk(Trunk::Rel { cic, cause: Cause::NoCircuit })),
                }
                self.take(from, cic, call, Use::Incoming);
                let (from, to, tried) = (Leg::Circuit(from, cic), None, vec![from]);
                self.calls.insert(call, Call { from, to, area, show, detour, tried });
                self.route(port, policy, call);
                // The peer won the circuit, so reroute the local call.
                if let Some(own) = yielded {
                    self.reroute(port, policy, own);
                }
            }
            Trunk::Acm { cic } => {
                port.cancel(&Timer::T7(from, cic));
                if let Some(call) = self.through(from, cic) {
                    self.rings(port, call);
                }
            }
            Trunk::Anm { cic } => {
                if let Some(circuit) = self.circuit(from, cic) {
                    self.answered(port, circuit.call);
                }
            }
            Trunk::Rel { cic, cause } => {
                port.send(from, Signal::Trunk(Trunk::Rlc { cic }));
                let Some(circuit) = self.circuit(from, cic) else { return };
                // Both ends are releasing. The circuit becomes idle here when the peer's RLC arrives.
                if circuit.used == Use::Releasing {
                    return;
                }
                port.cancel(&Timer::T7(from, cic));
                self.free(from, cic);
                let leg = Leg::Circuit(from, cic);
                let begun = self.calls.get(&circuit.call);
                let sent = begun.is_some_and(|call| call.to == Some(leg) && matches!(call.from, Leg::Line(_)));
                if sent && cause == Cause::NoCircuit {
                    self.reroute(port, policy, circuit.call);
                } else {
                    self.clear(port, policy, circuit.call, cause, Some(leg));
                }
            }
            Trunk::Rlc { cic } => {
                port.cancel(&Timer::T1(from, cic));
                match self.circuit(from, cic) {
                    Some(circuit) if circuit.used == Use::Releasing => self.free(from, cic),
                    // The peer considers the circuit idle because a retransmitted REL arrived late (2.9.5.1).
                    Some(circuit) => {
                        self.clear(port, policy, circuit.call, Cause::Unreachable, Some(Leg::Circuit(from, cic)));
                        self.release(port, policy, from, cic, Cause::Unreachable);
                    }
                    None => {}
                }
            }
            Trunk::Grs => {
                self.drop_group(port, policy, from);
                port.send(from, Signal::Trunk(Trunk::Gra));
            }
            Trunk::Gra => {
                port.cancel(&Timer::T22(from));
                self.groups.or_default(from).resetting = false;
            }
        }
    }

    pub fn on_timer(&mut self, port: &mut impl Switch, policy: &Manner, timer: Timer) {
        match timer {
            Timer::T1(peer, cic) => {
                if self.circuit(peer, cic).is_some_and(|circuit| circuit.used == Use::Releasing) {
                    self.release(port, policy, peer, cic, Cause::Normal);
                }
            }
            Timer::T7(peer, cic) => {
                if let Some(circuit) = self.circuit(peer, cic).filter(|circuit| circuit.used == Use::Seized) {
                    self.clear(port, policy, circuit.call, Cause::Unreachable, None);
                }
            }
            Timer::T22(peer) => {
                if self.groups.or_default(peer).resetting {
                    self.reset(port, peer);
                }
            }
        }
    }

    fn circuit(&self, peer: NodeId, cic: u32) -> Option<Circuit> {
        self.groups.get(&peer)?.busy.get(&cic).copied()
    }

    fn take(&mut self, peer: NodeId, cic: u32, call: u64, used: Use) {
        self.groups.or_default(peer).busy.insert(cic, Circuit { call, used });
        self.told.push(Told::Seized { peer, cic, call });
    }

    fn free(&mut self, peer: NodeId, cic: u32) {
        if let Some(circuit) = self.groups.or_default(peer).busy.remove(&cic) {
            self.told.push(Told::Freed { peer, cic, call: circuit.call });
        }
    }

    /// Marks a circuit as connected by ACM and returns its call.
    fn through(&mut self, peer: NodeId, cic: u32) -> Option<u64> {
        let circuit = self.groups.get_mut(&peer)?.busy.get_mut(&cic)?;
        if circuit.used == Use::Releasing {
            return None;
        }
        circuit.used = Use::Through;
        let call = circuit.call;
        self.told.push(Told::Through { peer, cic, call });
        Some(call)
    }

    /// Notifies the caller's side that the callee is ringing.
    fn rings(&mut self, port: &mut impl Switch, call: u64) {
        match self.calls.get(&call).map(|known| known.from) {
            Some(Leg::Line(line)) => port.send(line, Signal::Line(Line::Alerting { call })),
            Some(Leg::Circuit(peer, cic)) => {
                let through = self.through(peer, cic);
                through.into_iter().for_each(|_| port.send(peer, Signal::Trunk(Trunk::Acm { cic })));
            }
            None => {}
        }
    }

    fn answered(&mut self, port: &mut impl Switch, call: u64) {
        match self.calls.get(&call).map(|known| known.from) {
            Some(Leg::Line(line)) => port.send(line, Signal::Line(Line::Connect { call })),
            Some(Leg::Circuit(peer, cic)) => port.send(peer, Signal::Trunk(Trunk::Anm { cic })),
            None => {}
        }
    }

    /// Reroutes a call that has lost its outgoing leg.
    fn reroute(&mut self, port: &mut impl Switch, policy: &Manner, call: u64) {
        if let Some(known) = self.calls.get_mut(&call) {
            known.to = None;
            self.route(port, policy, call);
        }
    }

    /// Forwards a call to the callee or to the next exchange.
    fn route(&mut self, port: &mut impl Switch, policy: &Manner, call: u64) {
        let Some(known) = self.calls.get(&call).cloned() else { return };
        let mut areas: Vec<NodeId> = self.groups.keys().copied().chain([port.id()]).collect();
        areas.sort_unstable();
        let home = areas[known.area as usize % areas.len()];
        // Sample before branching, so that every path consumes the same random numbers.
        let turn = port.rng().below(areas.len() as u64) as usize;
        if home == port.id() {
            let Some(line) = self.lines else { return self.clear(port, policy, call, Cause::Unreachable, None) };
            port.send(line, Signal::Line(Line::Setup { call, area: known.area, show: known.show }));
            return self.goes_to(call, Leg::Line(line));
        }
        let first = if known.tried.contains(&home) { None } else { Some(home) };
        let detours = areas.iter().cycle().skip(turn).take(areas.len()).copied();
        let fresh = |by: &NodeId| *by != home && *by != port.id() && !known.tried.contains(by);
        let left = (policy.detours as usize).saturating_sub(known.tried.iter().filter(|by| **by != home).count());
        let left = if known.detour || !matches!(known.from, Leg::Line(_)) { 0 } else { left };
        let next_hops: Vec<NodeId> = first.into_iter().chain(detours.filter(fresh).take(left)).collect();
        for by in next_hops {
            if let Some(known) = self.calls.get_mut(&call) {
                known.tried.push(by);
            }
            let detour = known.detour || by != home;
            let reserved = if detour { policy.reserve } else { 0 };
            if let Some(cic) = self.idle(port.id(), by, policy.circuits, reserved) {
                self.take(by, cic, call, Use::Seized);
                self.goes_to(call, Leg::Circuit(by, cic));
                if by != home {
                    self.told.push(Told::Detoured { call, by });
                }
                let (area, show) = (known.area, known.show);
                port.send(by, Signal::Trunk(Trunk::Iam { cic, call, area, show, detour: by != home }));
                return port.set(Timer::T7(by, cic), T7);
            }
        }
        self.clear(port, policy, call, Cause::NoCircuit, None);
    }

    fn goes_to(&mut self, call: u64, leg: Leg) {
        if let Some(known) = self.calls.get_mut(&call) {
            known.to = Some(leg);
        }
    }

    /// Returns an idle circuit if more than `reserved` are idle. Prefers the lowest one that this exchange controls, and
    /// otherwise takes the highest, which the peer would pick last.
    fn idle(&self, me: NodeId, to: NodeId, circuits: u32, reserved: u32) -> Option<u32> {
        let group = self.groups.get(&to).filter(|group| !group.resetting)?;
        let idle = |cic: &u32| !group.busy.contains_key(cic);
        let all = 1..=circuits.min(MAX_CIRCUITS);
        if all.clone().filter(idle).count() as u32 <= reserved {
            return None;
        }
        let own = all.clone().filter(idle).find(|cic| controls(me, to, *cic));
        own.or_else(|| all.rev().find(idle))
    }

    /// Ends a call and releases every leg except the one that ended it.
    fn clear(&mut self, port: &mut impl Switch, policy: &Manner, call: u64, cause: Cause, by: Option<Leg>) {
        let Some(known) = self.calls.remove(&call) else { return };
        for leg in [Some(known.from), known.to].into_iter().flatten().filter(|leg| Some(*leg) != by) {
            match leg {
                Leg::Line(line) => port.send(line, Signal::Line(Line::Release { call, cause })),
                Leg::Circuit(peer, cic) => {
                    let still = self.circuit(peer, cic).is_some_and(|circuit| circuit.call == call);
                    if still {
                        self.release(port, policy, peer, cic, cause);
                    }
                }
            }
        }
    }

    fn release(&mut self, port: &mut impl Switch, policy: &Manner, peer: NodeId, cic: u32, cause: Cause) {
        let group = self.groups.or_default(peer);
        if let Some(circuit) = group.busy.get_mut(&cic) {
            circuit.used = Use::Releasing;
        }
        port.cancel(&Timer::T7(peer, cic));
        port.send(peer, Signal::Trunk(Trunk::Rel { cic, cause }));
        if policy.repeats {
            port.set(Timer::T1(peer, cic), T1);
        }
    }

    /// Clears all calls on the circuits to a peer that has restarted.
    fn drop_group(&mut self, port: &mut impl Switch, policy: &Manner, peer: NodeId) {
        let busy: Vec<(u32, u64)> =
            self.groups.or_default(peer).busy.iter().map(|(cic, circuit)| (*cic, circuit.call)).collect();
        for (cic, call) in busy {
            port.cancel(&Timer::T1(peer, cic));
            port.cancel(&Timer::T7(peer, cic));
            self.free(peer, cic);
            self.clear(port, policy, call, Cause::Unreachable, Some(Leg::Circuit(peer, cic)));
        }
    }
}

#[cfg(test)]
mod tests;
