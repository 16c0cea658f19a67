//! Checks the election assertions of Garcia-Molina (1982) for the nodes that are running:
//!
//! - Assertion 1: no two nodes that can communicate are coordinators at the same time.
//! - Assertion 2: some time after the last failure, all nodes that can communicate follow the same coordinator. Here,
//!   that must be the node with the highest ID.
//!
//! The paper assumes no partitions, pauses or lost messages. After any of these, two nodes may both be coordinators for
//! a grace period.
//! Nothing is checked where connectivity is not transitive or a link works in only one direction.

use std::rc::Rc;

use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{CompactSort, DropReason, MemoryUsage, Micros, NodeId, RecordId, SortedMap, Status, Time};

use super::protocol::ElectionEvent;

const NAME: &str = "election";
const PROPERTY: &str = "Two nodes that have been running and connected for 3 s are never both leaders (Assertion 1). \
    Within 12 s of the last fault, all connected nodes follow the running node with the highest ID (Assertion 2).";
/// How long two coordinators may coexist after a partition heals or a pause ends.
pub const GRACE_PERIOD: Micros = Micros::secs(3);
/// How long after the last fault all nodes must follow the node with the highest ID.
pub const AGREED_WITHIN: Micros = Micros::secs(12);
/// Maximum number of electors tracked. Beyond it, the verdict is inconclusive.
pub const MAX_TRACKED: usize = 4_096;
/// The interval between periodic checks.
const CHECK_INTERVAL: Micros = Micros::ms(500);

const TWO_LEADERS: ViolationKind = ViolationKind::new("two-leaders");
const WRONG_LEADER: ViolationKind = ViolationKind::new("wrong-leader");

/// The observed state of an elector.
#[derive(Clone, Debug)]
struct ObservedElector {
    template: u32,
    election_id: u32,
    /// The elector's coordinator, and the record that shows it.
    coordinator: Option<(NodeId, RecordId)>,
    /// When the elector last resumed from a pause or one of its links healed.
    healed_at: Option<Time>,
}

#[derive(Clone, Debug, Default)]
struct ElectionCheck {
    electors: SortedMap<NodeId, ObservedElector>,
    last_fault: Time,
    last_fault_record: RecordId,
    agreement_checked: bool,
    /// Pairs already reported as simultaneous coordinators, retained while that remains true.
    reported: Vec<(NodeId, NodeId)>,
    next_check: Time,
    limit: LimitTracker,
}

fn is_up(world: &World, id: NodeId) -> bool {
    world.node(id).is_some_and(|node| node.status == Status::Up)
}

fn is_link_open(world: &World, from: NodeId, to: NodeId) -> bool {
    let link = world.node(from).and_then(|node| node.link(to));
    link.is_some_and(|link| !link.cut && !link.held)
}

fn is_connected(world: &World, a: NodeId, b: NodeId) -> bool {
    is_link_open(world, a, b) && is_link_open(world, b, a)
}

impl ElectionCheck {
    fn start_grace_period(&mut self, nodes: &[NodeId], at: Time) {
        for node in nodes {
            if let Some(elector) = self.electors.get_mut(node) {
                elector.healed_at = Some(at);
            }
        }
    }

    fn elector(&mut self, record: &Record, world: &World) -> Option<&mut ObservedElector> {
        if self
            .limit
            .mark_if_full(self.electors.len() >= MAX_TRACKED && !self.electors.contains_key(&record.node), record.at)
        {
            return None;
        }
        let template = world.node(record.node)?.template;
        let initial = || ObservedElector { template, election_id: 0, coordinator: None, healed_at: None };
        Some(self.electors.or_insert_with(record.node, initial))
    }

    /// Returns the running electors in the group of `origin` that can communicate with it, including itself.
    fn reachable(&self, world: &World, origin: NodeId) -> Vec<NodeId> {
        let Some(group) = self.electors.get(&origin).map(|elector| elector.template) else { return Vec::new() };
        let is_reachable = |(id, elector): &(&NodeId, &ObservedElector)| {
            elector.template == group && is_up(world, **id) && (**id == origin || is_connected(world, **id, origin))
        };
        self.electors.iter().filter(is_reachable).map(|(id, _)| *id).collect()
    }

    /// Returns whether any node in `reachable` has a one-way link with a running elector.
    fn has_one_way_link(&self, world: &World, reachable: &[NodeId]) -> bool {
        let is_one_way = |a: &NodeId, b: &NodeId| is_link_open(world, *a, *b) != is_link_open(world, *b, *a);
        let others = || self.electors.keys().filter(|id| is_up(world, **id));
        reachable.iter().any(|node| others().any(|other| is_one_way(node, other)))
    }

    /// Checks Assertion 1 for every pair of coordinators that can communicate and is past the grace period.
    fn check_single_coordinator(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let now = world.now();
        let is_coordinator = |(id, elector): &(&NodeId, &ObservedElector)| {
            elector.coordinator.is_some_and(|(node, _)| node == **id) && is_up(world, **id)
        };
        let coordinators: Vec<NodeId> = self.electors.iter().filter(is_coordinator).map(|(id, _)| *id).collect();
        let mut conflicts = Vec::new();
        for (index, first) in coordinators.iter().enumerate() {
            for second in &coordinators[index + 1..] {
                let (Some(a), Some(b)) = (self.electors.get(first), self.electors.get(second)) else { continue };
                let healed_at = a.healed_at.max(b.healed_at);
                let in_grace_period = healed_at.is_some_and(|healed_at| now.since(healed_at) < GRACE_PERIOD);
                let same_component = || {
                    let reachable = self.reachable(world, *first);
                    reachable == self.reachable(world, *second) && !self.has_one_way_link(world, &reachable)
                };
                if a.template != b.template
                    || in_grace_period
                    || !is_connected(world, *first, *second)
                    || !same_component()
                {
                    continue;
                }
                conflicts.push((*first, *second));
                if self.reported.contains(&(*first, *second)) {
                    continue;
                }
                let record_of =
                    |elector: &ObservedElector| elector.coordinator.map_or(RecordId(0), |(_, record)| record);
                let mut evidence = vec![record_of(a), record_of(b)];
                evidence.compact_sort();
                let description = tr!(
                    "Assertion 1 is violated: {} and {} are both leaders although they can communicate",
                    world.name(*first),
                    world.name(*second)
                );
                let (check, description) = (Rc::from(NAME), Rc::from(description));
                let record = evidence[1];
                violations.push(Violation {
                    check,
                    kind: TWO_LEADERS,
                    at: now,
                    record,
                    node: *second,
                    told: description,
                    evidence,
                });
            }
        }
        self.reported = conflicts;
    }

    /// Checks Assertion 2: every node follows the reachable node with the highest ID.
    fn check_agreement(&self, world: &World) -> Option<Violation> {
        for (id, elector) in self.electors.iter().filter(|(id, _)| is_up(world, **id)) {
            let reachable = self.reachable(world, *id);
            // The assertion applies only to fully connected sets of nodes.
            if self.has_one_way_link(world, &reachable)
                || reachable.iter().any(|other| self.reachable(world, *other) != reachable)
            {
                continue;
            }
            let election_id = |id: &&NodeId| self.electors.get(*id).map_or(0, |elector| elector.election_id);
            let highest = reachable.iter().max_by_key(election_id).copied()?;
            let coordinator = elector.coordinator.map(|(node, _)| node);
            if coordinator == Some(highest) {
                continue;
            }
            let coordinator_name = coordinator.map_or("no leader", |node| world.name(node));
            let description = tr!(
                "Assertion 2 is violated: {AGREED_WITHIN} after the last fault, {} follows {coordinator_name}, but {} has the highest ID",
                world.name(*id),
                world.name(highest)
            );
            let record = elector.coordinator.map_or(self.last_fault_record, |(_, record)| record);
            let (check, description, evidence) = (Rc::from(NAME), Rc::from(description), vec![record]);
            return Some(Violation {
                check,
                kind: WRONG_LEADER,
                at: world.now(),
                record,
                node: *id,
                told: description,
                evidence,
            });
        }
        None
    }
}

impl Check for ElectionCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["called", "coordinates"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let record_node = record.node;
        match &record.what {
            RecordKind::Fact(Event::Election(event)) => {
                let Some(elector) = self.elector(record, world) else { return };
                match event {
                    ElectionEvent::Called { number: election_id } => elector.election_id = *election_id,
                    ElectionEvent::Aside { .. } => elector.coordinator = None,
                    ElectionEvent::Follows { coordinator } => elector.coordinator = Some((*coordinator, record.id)),
                    ElectionEvent::Coordinates { number: election_id } => {
                        (elector.election_id, elector.coordinator) = (*election_id, Some((record_node, record.id)));
                    }
                }
                return self.check_single_coordinator(world, violations);
            }
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } => {
                if let Some(elector) = self.electors.get_mut(&record_node) {
                    elector.coordinator = None;
                }
            }
            RecordKind::Resumed => self.start_grace_period(&[record_node], record.at),
            RecordKind::Healed { to }
            | RecordKind::Released { to }
            | RecordKind::Lost {
                to,
                why: DropReason::Loss | DropReason::Congested | DropReason::Dropped | DropReason::Swallowed,
                ..
            } => self.start_grace_period(&[record_node, *to], record.at),
            RecordKind::Placed
            | RecordKind::Booted
            | RecordKind::Restarted
            | RecordKind::Paused
            | RecordKind::Slowed { .. }
            | RecordKind::Changed { .. }
            | RecordKind::Wired { .. }
            | RecordKind::Unwired { .. }
            | RecordKind::Cut { .. }
            | RecordKind::Held { .. }
            | RecordKind::Relinked { .. }
            | RecordKind::Dialled { .. } => {}
            _ => return,
        }
        (self.last_fault, self.last_fault_record, self.agreement_checked) = (record.at, record.id, false);
    }
    fn due(&self) -> Option<Time> {
        Some(self.next_check)
    }
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let now = self.next_check;
        self.next_check = now + CHECK_INTERVAL;
        self.check_single_coordinator(world, violations);
        if !self.agreement_checked && now.since(self.last_fault) >= AGREED_WITHIN {
            self.agreement_checked = true;
            violations.extend(self.check_agreement(world));
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.electors.bytes() + self.reported.len() * 8);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "one leader, with the highest running ID", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(ElectionCheck { next_check: Time::ZERO + CHECK_INTERVAL, ..ElectionCheck::default() })
}
