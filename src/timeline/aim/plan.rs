//! Turns the decisions of a tactic into actions. Every fault comes with its repair, and one network fault ends the last.

use crate::model::{Glyph, World, find_kind};
use crate::scenario::{NemesisFault, SimAction};
use crate::sim::{Dist, Micros, NodeId, RngStream, Status, Time, Value};
use crate::timeline::shrink::Fault;
use crate::timeline::{MAX_ACTIONS, TimedAction};

/// Actions fall on whole milliseconds, which keeps a link short.
const GRID: Micros = Micros::ms(1);
/// The setting of a client that gives its requests per second.
const RATE: &str = "rate";

/// The faults that a run may have.
#[derive(Clone)]
pub(in crate::timeline) struct Scope {
    /// The nodes that can be hit, with their released names.
    pub nodes: Vec<(NodeId, String)>,
    /// Their group, if they are a nemesis's. Their links to other groups then stay intact.
    pub group: Option<String>,
    pub kinds: Vec<NemesisFault>,
    /// The usual length of a fault, which should exceed the nodes' timeouts.
    pub pace: Micros,
    /// The time by which every fault is repaired.
    pub until: Time,
    pub max_concurrent: usize,
}

impl Scope {
    pub fn allows(&self, kind: NemesisFault) -> bool {
        self.kinds.contains(&kind)
    }
}

pub(super) struct Plan {
    pub scope: Scope,
    pub faults: Vec<Fault>,
    /// The time at which a fault that is added now starts.
    pub start: Time,
    /// The index of the latest fault of the network.
    network: Option<usize>,
    /// The end of the latest burst of load.
    load_ends_at: Time,
    action_count: usize,
}

impl Plan {
    pub fn new(scope: Scope) -> Plan {
        Plan {
            scope,
            faults: Vec::new(),
            start: Time::ZERO + GRID,
            network: None,
            load_ends_at: Time::ZERO,
            action_count: 0,
        }
    }

    /// Returns whether faults can still be added. Half of a link's actions are left for the user.
    pub fn advance_to(&mut self, now: Time) -> bool {
        self.start = Time((now.0 / GRID.0 + 1) * GRID.0);
        self.start < self.scope.until && self.action_count < MAX_ACTIONS / 2
    }

    pub fn any_node(&self, rng: &mut RngStream) -> NodeId {
        self.scope.nodes[rng.below(self.scope.nodes.len() as u64) as usize].0
    }

    /// Multiplies the clients' present rates for a time. Unless it ends before the faults do, it must be the first change.
    pub fn scale_load(&mut self, factor: f64, length: Micros, world: &World) {
        let is_too_late = !self.faults.is_empty() && self.start + length >= self.scope.until;
        if factor == 1.0 || is_too_late || self.start <= self.load_ends_at || !self.scope.allows(NemesisFault::Load) {
            return;
        }
        self.load_ends_at = if self.faults.is_empty() { Time::ZERO } else { self.start + length };
        self.change_load(|rate| (libm::ceil(rate * factor), rate), length, world);
    }

    /// Sets the clients' rates. From a present rate, `rates` derives that for the time and that afterward.
    pub fn change_load(&mut self, rates: impl Fn(f64) -> (f64, f64), length: Micros, world: &World) {
        if !self.faults.is_empty() && self.start + length >= self.scope.until {
            return;
        }
        let is_client = |kind| find_kind(kind).is_some_and(|kind| kind.glyph == Glyph::Client);
        for (id, node) in world.nodes().filter(|(_, node)| is_client(node.kind)) {
            let Some(Value::Number(rate)) = node.get(RATE) else { continue };
            let set = |rate: f64| SimAction::Set {
                node: world.released_name(id).to_owned(),
                field: RATE.to_owned(),
                value: Value::Number(rate),
            };
            let (during, after) = rates(rate);
            self.add(length, vec![set(during)], vec![set(after)]);
        }
    }

    /// Starts a fault that lasts until [`Plan::end`] is called with the index that this returns.
    pub fn begin(&mut self, action: SimAction, world: &World) -> Option<usize> {
        let repair = action.repair(world)?;
        self.add(Micros(self.scope.until.0), vec![action], vec![repair]);
        Some(self.faults.len() - 1)
    }

    pub fn end(&mut self, index: usize) {
        if let Some(repair) = self.faults[index].last_mut() {
            repair.at = self.start.min(self.scope.until);
        }
    }

    /// Gives the links among the nodes one of several kinds of delay. Most values of `choice` leave them as they are.
    pub fn vary_delays(&mut self, choice: u64, world: &World) {
        let Some(group) = self.scope.group.as_ref().filter(|_| self.scope.allows(NemesisFault::Delay)) else { return };
        let uniform = |min, max| Dist::Uniform { min: self.scope.pace.scaled(min), max: self.scope.pace.scaled(max) };
        let mut change = SimAction::link(group, group);
        let SimAction::Link { delay, reorder, detour, .. } = &mut change else { return };
        match choice {
            0 => *delay = Some(uniform(5, 15)),
            1 => (*reorder, *detour) = (Some(0.25), Some(uniform(50, 1_000))),
            _ => return,
        }
        let repair = Vec::from_iter(change.repair(world));
        self.add(Micros(self.scope.until.0), vec![change], repair);
    }

    pub fn crash(&mut self, id: NodeId, length: Micros, world: &World) {
        if self.scope.allows(NemesisFault::Kill) && self.can_stop(id, world) {
            let node = self.name(id);
            self.add(
                length,
                vec![SimAction::Kill { node: node.clone(), disk: false }],
                vec![SimAction::Restart { node }],
            );
        }
    }

    pub fn pause(&mut self, id: NodeId, length: Micros, world: &World) {
        if self.scope.allows(NemesisFault::Pause) && self.can_stop(id, world) {
            let node = self.name(id);
            self.add(length, vec![SimAction::Pause { node: node.clone() }], vec![SimAction::Resume { node }]);
        }
    }

    pub fn isolate(&mut self, id: NodeId, length: Micros, world: &World) {
        let node = self.name(id);
        let (start, repair) = match self.scope.group {
            Some(_) => (SimAction::Partition { sides: vec![vec![node], self.others(id)] }, SimAction::HealAll {}),
            None => (SimAction::Isolate { node: node.clone() }, SimAction::Rejoin { node }),
        };
        self.replace_network_fault(length, start, repair, world);
    }

    /// Holds the messages between a node and its peers.
    pub fn hold(&mut self, id: NodeId, length: Micros, world: &World) {
        let Some(group) = self.group_of(id, world) else { return };
        self.block((self.name(id), group), false, false, length, world);
    }

    /// Blocks the messages from a node to its peers.
    pub fn mute(&mut self, id: NodeId, length: Micros, world: &World) {
        let Some(group) = self.group_of(id, world) else { return };
        self.block((self.name(id), group), true, self.scope.allows(NemesisFault::Partition), length, world);
    }

    /// Separates the other nodes from each other, so that only this one reaches them all.
    pub fn split_around(&mut self, id: NodeId, length: Micros, world: &World) {
        let others = self.others(id);
        let (left, right) = others.split_at(others.len() / 2);
        let (Some(first), Some(second), Some(_)) = (left.first(), right.first(), &self.scope.group) else { return };
        if self.scope.allows(NemesisFault::Partition) {
            let start = SimAction::Partition { sides: vec![left.to_vec(), right.to_vec()] };
            self.replace_network_fault(length, start, SimAction::HealAll {}, world);
        } else {
            self.block((first.clone(), second.clone()), false, false, length, world);
        }
    }

    fn block(&mut self, between: (String, String), one_way: bool, drops: bool, length: Micros, world: &World) {
        let start = if drops { SimAction::Cut { between, one_way } } else { SimAction::Hold { between, one_way } };
        if let Some(repair) = start.repair(world).filter(|_| drops || self.scope.allows(NemesisFault::Hold)) {
            self.replace_network_fault(length, start, repair, world);
        }
    }

    fn replace_network_fault(&mut self, length: Micros, start: SimAction, repair: SimAction, world: &World) {
        let previous = self.network.filter(|index| self.is_active(&self.faults[*index]));
        let has_just_begun = previous.is_some_and(|index| self.faults[index][0].at == self.start);
        if has_just_begun || self.active_count(world) - usize::from(previous.is_some()) >= self.scope.max_concurrent {
            return;
        }
        if let Some(repair) = previous.and_then(|index| self.faults[index].last_mut()) {
            repair.at = self.start;
        }
        self.network = Some(self.faults.len());
        self.add(length, vec![start], vec![repair]);
    }

    fn add(&mut self, length: Micros, start: Vec<SimAction>, repair: Vec<SimAction>) {
        let end = (self.start + length).min(self.scope.until);
        let timed = |at, actions: Vec<SimAction>| actions.into_iter().map(move |act| TimedAction { at, act });
        self.action_count += start.len() + repair.len();
        self.faults.push(timed(self.start, start).chain(timed(end, repair)).collect());
    }

    fn can_stop(&self, id: NodeId, world: &World) -> bool {
        let name = self.name(id);
        let stops_it = |fault: &Fault| matches!(&fault[0].act, SimAction::Kill { node, .. } | SimAction::Pause { node } if *node == name);
        world.node(id).is_some_and(|node| node.status == Status::Up)
            && !self.faults.iter().any(|fault| self.is_active(fault) && stops_it(fault))
            && self.active_count(world) < self.scope.max_concurrent
    }

    fn is_active(&self, fault: &Fault) -> bool {
        fault.last().is_some_and(|repair| repair.at >= self.start)
    }

    /// A node that is still starting counts as a fault.
    fn active_count(&self, world: &World) -> usize {
        let is_starting =
            |(id, _): &&(NodeId, String)| world.node(*id).is_some_and(|node| node.status == Status::Starting);
        self.faults.iter().filter(|fault| self.is_active(fault)).count()
            + self.scope.nodes.iter().filter(is_starting).count()
    }

    pub fn name(&self, id: NodeId) -> String {
        self.scope.nodes.iter().find(|(other, _)| *other == id).map(|(_, name)| name.clone()).unwrap_or_default()
    }

    fn others(&self, id: NodeId) -> Vec<String> {
        self.scope.nodes.iter().filter(|(other, _)| *other != id).map(|(_, name)| name.clone()).collect()
    }

    /// Returns the name of a node's group, if it has a link within that.
    fn group_of(&self, id: NodeId, world: &World) -> Option<String> {
        let node = world.node(id)?;
        let has_peer = node.links.iter().any(|link| world.group_index(link.to) == Some(node.template));
        has_peer.then(|| world.templates()[node.template as usize].name.to_string())
    }
}
