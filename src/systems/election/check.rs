//! Checks the election assertions of Garcia-Molina (1982) for the nodes that are running:
//!
//! - Assertion 1: no two nodes that can communicate are coordinators at the same time.
//! - Assertion 2: some time after the last failure, all nodes that can communicate follow the same coordinator. Here,
//!   that must be the node with the highest ID.
//!
//! The paper assumes no partitions and no pauses. After either, two nodes may both be coordinators for a grace period.
//! Nothing is checked where connectivity is not transitive or a link works in only one direction.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{Micros, NodeId, RecordId, Scale, Status, Table, Time};

use super::protocol::Told;

const NAME: &str = "election";
const PROMISE: &str = "Two nodes that have been running and connected for 3 s are never both leaders (Assertion 1). \
    Within 12 s of the last fault, all connected nodes follow the running node with the highest ID (Assertion 2).";
/// How long two coordinators may coexist after a partition heals or a pause ends.
pub const GRACE: Micros = Micros::secs(3);
/// How long after the last fault all nodes must follow the node with the highest ID.
pub const WITHIN: Micros = Micros::secs(12);
/// Maximum number of electors tracked. Beyond it, the verdict is inconclusive.
pub const WATCHED: usize = 4_096;
/// The interval between periodic checks.
const EVERY: Micros = Micros::ms(500);

/// The observed state of an elector.
#[derive(Clone, Debug)]
struct Known {
    template: u32,
    number: u32,
    /// The elector's coordinator, and the record that shows it.
    follows: Option<(NodeId, RecordId)>,
    /// When the elector last resumed from a pause or one of its links healed.
    healed_at: Option<Time>,
}

#[derive(Clone, Debug, Default)]
struct Election {
    electors: Table<NodeId, Known>,
    last_fault: Time,
    last: RecordId,
    checked: bool,
    /// Pairs already reported as simultaneous coordinators, retained while that remains true.
    told: Vec<(NodeId, NodeId)>,
    due: Time,
    limit: Limit,
}

fn up(world: &World, id: NodeId) -> bool {
    world.node(id).is_some_and(|node| node.status == Status::Up)
}

fn open(world: &World, from: NodeId, to: NodeId) -> bool {
    let link = world.node(from).and_then(|node| node.link(to));
    link.is_some_and(|link| !link.cut && !link.held)
}

fn connected(world: &World, one: NodeId, other: NodeId) -> bool {
    open(world, one, other) && open(world, other, one)
}

impl Election {
    fn elector(&mut self, record: &Record, world: &World) -> Option<&mut Known> {
        if self.limit.reached(self.electors.len() >= WATCHED && !self.electors.contains_key(&record.node), record.at) {
            return None;
        }
        let template = world.node(record.node)?.template;
        let new = || Known { template, number: 0, follows: None, healed_at: None };
        Some(self.electors.or_insert_with(record.node, new))
    }

    /// Returns the running electors in the group of `of` that can communicate with it, including itself.
    fn reachable(&self, world: &World, of: NodeId) -> Vec<NodeId> {
        let Some(group) = self.electors.get(&of).map(|known| known.template) else { return Vec::new() };
        let near = |(id, known): &(&NodeId, &Known)| {
            known.template == group && up(world, **id) && (**id == of || connected(world, **id, of))
        };
        self.electors.iter().filter(near).map(|(id, _)| *id).collect()
    }

    /// Returns whether any node in `reachable` has a one-way link with a running elector.
    fn one_way(&self, world: &World, reachable: &[NodeId]) -> bool {
        let half = |one: &NodeId, other: &NodeId| open(world, *one, *other) != open(world, *other, *one);
        let others = || self.electors.keys().filter(|id| up(world, **id));
        reachable.iter().any(|one| others().any(|other| half(one, other)))
    }

    /// Checks Assertion 1 for every pair of coordinators that can communicate and is past the grace period.
    fn coordinators(&mut self, world: &World, found: &mut Vec<Violation>) {
        let now = world.now();
        let lead =
            |(id, known): &(&NodeId, &Known)| known.follows.is_some_and(|(node, _)| node == **id) && up(world, **id);
        let all: Vec<NodeId> = self.electors.iter().filter(lead).map(|(id, _)| *id).collect();
        let mut both = Vec::new();
        for (index, one) in all.iter().enumerate() {
            for other in &all[index + 1..] {
                let (Some(a), Some(b)) = (self.electors.get(one), self.electors.get(other)) else { continue };
                let since = a.healed_at.max(b.healed_at);
                let early = since.is_some_and(|since| now.since(since) < GRACE);
                let alike = || {
                    let reachable = self.reachable(world, *one);
                    reachable == self.reachable(world, *other) && !self.one_way(world, &reachable)
                };
                if a.template != b.template || early || !connected(world, *one, *other) || !alike() {
                    continue;
                }
                both.push((*one, *other));
                if self.told.contains(&(*one, *other)) {
                    continue;
                }
                let shown = |known: &Known| known.follows.map_or(RecordId(0), |(_, record)| record);
                let mut evidence = vec![shown(a), shown(b)];
                evidence.sort_unstable();
                let told = tr!(
                    "Assertion 1 is violated: {} and {} are both leaders although they can communicate",
                    world.name(*one),
                    world.name(*other)
                );
                let (check, told) = (Rc::from(NAME), Rc::from(told));
                let record = evidence[1];
                found.push(Violation { check, at: now, record, node: *other, told, evidence });
            }
        }
        self.told = both;
    }

    /// Checks Assertion 2: every node follows the reachable node with the highest ID.
    fn agreement(&self, world: &World) -> Option<Violation> {
        for (id, known) in self.electors.iter().filter(|(id, _)| up(world, **id)) {
            let reachable = self.reachable(world, *id);
            // The assertion applies only to fully connected sets of nodes.
            if self.one_way(world, &reachable)
                || reachable.iter().any(|other| self.reachable(world, *other) != reachable)
            {
                continue;
            }
            let number = |id: &&NodeId| self.electors.get(*id).map_or(0, |known| known.number);
            let highest = reachable.iter().max_by_key(number).copied()?;
            let follows = known.follows.map(|(node, _)| node);
            if follows == Some(highest) {
                continue;
            }
            let whom = follows.map_or("no leader", |node| world.name(node));
            let told = tr!(
                "Assertion 2 is violated: {WITHIN} after the last fault, {} follows {whom}, but {} has the highest ID",
                world.name(*id),
                world.name(highest)
            );
            let record = known.follows.map_or(self.last, |(_, record)| record);
            let (check, told, evidence) = (Rc::from(NAME), Rc::from(told), vec![record]);
            return Some(Violation { check, at: world.now(), record, node: *id, told, evidence });
        }
        None
    }
}

impl Check for Election {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["called", "coordinates"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        let here = record.node;
        match &record.what {
            What::Fact(Fact::Election(told)) => {
                let Some(known) = self.elector(record, world) else { return };
                match told {
                    Told::Called { number } => known.number = *number,
                    Told::Aside { .. } => known.follows = None,
                    Told::Follows { coordinator } => known.follows = Some((*coordinator, record.id)),
                    Told::Coordinates { number } => {
                        (known.number, known.follows) = (*number, Some((here, record.id)));
                    }
                }
                return self.coordinators(world, found);
            }
            What::Crashed { .. } | What::Removed { .. } => {
                if let Some(known) = self.electors.get_mut(&here) {
                    known.follows = None;
                }
            }
            What::Resumed | What::Healed { .. } | What::Released { .. } => {
                let other = if let What::Healed { to } | What::Released { to } = &record.what { *to } else { here };
                for node in [here, other] {
                    if let Some(known) = self.electors.get_mut(&node) {
                        known.healed_at = Some(record.at);
                    }
                }
            }
            What::Placed
            | What::Booted
            | What::Restarted
            | What::Paused
            | What::Slowed { .. }
            | What::Changed { .. }
            | What::Wired { .. }
            | What::Unwired { .. }
            | What::Cut { .. }
            | What::Held { .. }
            | What::Relinked { .. }
            | What::Dialled { .. } => {}
            _ => return,
        }
        (self.last_fault, self.last, self.checked) = (record.at, record.id, false);
    }
    fn due(&self) -> Option<Time> {
        Some(self.due)
    }
    fn on_due(&mut self, world: &World, found: &mut Vec<Violation>) {
        let now = self.due;
        self.due = now + EVERY;
        self.coordinators(world, found);
        if !self.checked && now.since(self.last_fault) >= WITHIN {
            self.checked = true;
            found.extend(self.agreement(world));
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        scale.own(self.electors.bytes() + self.told.len() * 8);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "one leader, with the highest running ID", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Election { due: Time::ZERO + EVERY, ..Election::default() })
}
