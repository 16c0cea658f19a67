//! Checks routing convergence: some time after the last fault, every router has a working route to every reachable
//! host, and no route contains a loop. The check follows next hops over the actual links, as a packet would, and
//! ignores the costs that routers report.

use std::rc::Rc;

use crate::common::check_support::{LOSSY_LINK_RATE, is_disruption};
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, Micros, NodeId, RecordId, SortedMap, Status, Time};

use super::protocol::NetworkEvent;

const NAME: &str = "routes";
const PROPERTY: &str = "Routing converges within 20 s of the last fault: every router has a working route to every \
    reachable host, and no route contains a loop.";
/// The time that routing has to converge after a fault.
pub const CONVERGENCE_TIME: Micros = Micros::secs(20);
const CHECK_INTERVAL: Micros = Micros::ms(500);
/// The maximum number of routers tracked, and of routes per router. Beyond it, the check is inconclusive.
pub const MAX_ROUTERS: usize = 1_000;

const ROUTING_LOOP: ViolationKind = ViolationKind::new("routing-loop");
const MISSING_ROUTE: ViolationKind = ViolationKind::new("missing-route");

/// The next hop toward each host, and the record that reported it.
type NextHops = SortedMap<NodeId, (NodeId, RecordId)>;

#[derive(Clone, Debug)]
pub struct RoutingCheck {
    next_hops: SortedMap<NodeId, Rc<NextHops>>,
    last_fault: Time,
    last_fault_record: RecordId,
    /// Whether the current routes have already been checked.
    checked: bool,
    /// Whether a violation has been reported since the last fault.
    reported: bool,
    next_check: Time,
    limit: LimitTracker,
}

fn is_up(world: &World, id: NodeId) -> bool {
    world.node(id).is_some_and(|node| node.status == Status::Up)
}

/// Returns whether the link from `from` to `to` delivers messages.
fn is_link_open(world: &World, from: NodeId, to: NodeId) -> bool {
    let link = world.node(from).and_then(|node| node.links.iter().find(|link| link.to == to));
    link.is_some_and(|link| !link.cut && !link.held)
}

fn live_nodes(world: &World, kind: &str) -> Vec<NodeId> {
    world.nodes().filter(|(id, node)| node.kind == kind && is_up(world, *id)).map(|(id, _)| id).collect()
}

/// Returns the routers that can reach `host` over links that work in both directions.
fn connected_routers(world: &World, routers: &[NodeId], host: NodeId) -> Vec<NodeId> {
    let is_bidirectional = |a: NodeId, b: NodeId| is_link_open(world, a, b) && is_link_open(world, b, a);
    let mut visited: Vec<NodeId> = Vec::new();
    let mut stack = vec![host];
    while let Some(current) = stack.pop() {
        for next in routers {
            if !visited.contains(next) && is_bidirectional(current, *next) {
                visited.push(*next);
                stack.push(*next);
            }
        }
    }
    visited
}

/// The result of following next hops from a router.
enum PathOutcome {
    Delivered,
    Loop,
    Dropped,
}

impl RoutingCheck {
    fn trace_route(
        &self,
        world: &World,
        from: NodeId,
        host: NodeId,
        max_hops: usize,
    ) -> (PathOutcome, Option<RecordId>) {
        let (mut current, mut last_record) = (from, None);
        for _ in 0..=max_hops {
            let Some((next, record)) = self.next_hops.get(&current).and_then(|next_hops| next_hops.get(&host)).copied()
            else {
                return (PathOutcome::Dropped, last_record);
            };
            last_record = Some(record);
            if !is_link_open(world, current, next) || !is_up(world, next) {
                return (PathOutcome::Dropped, last_record);
            }
            if next == host {
                return (PathOutcome::Delivered, last_record);
            }
            current = next;
        }
        (PathOutcome::Loop, last_record)
    }

    fn on_fault(&mut self, record: &Record) {
        (self.last_fault, self.last_fault_record, self.checked, self.reported) = (record.at, record.id, false, false);
    }

    fn find_violation(&self, world: &World) -> Option<Violation> {
        let (routers, hosts) = (live_nodes(world, "router"), live_nodes(world, "host"));
        let mut links = routers.iter().filter_map(|id| world.node(*id)).flat_map(|router| &router.links);
        if routers.len() > MAX_ROUTERS || links.any(|link| link.profile.loss >= LOSSY_LINK_RATE) {
            return None;
        }
        for host in hosts {
            let connected = connected_routers(world, &routers, host);
            for router in &routers {
                let (outcome, last_record) = self.trace_route(world, *router, host, routers.len());
                let (router_name, host_name) = (world.name(*router), world.name(host));
                let (kind, description) = match outcome {
                    PathOutcome::Loop => (
                        ROUTING_LOOP,
                        tr!(
                            "{CONVERGENCE_TIME} after the last fault, the route from {router_name} to {host_name} contains a loop"
                        ),
                    ),
                    PathOutcome::Dropped if connected.contains(router) => (
                        MISSING_ROUTE,
                        tr!(
                            "{CONVERGENCE_TIME} after the last fault, {router_name} has no working route to {host_name}, although a path exists"
                        ),
                    ),
                    _ => continue,
                };
                let record = last_record.unwrap_or(self.last_fault_record);
                let (check, description) = (Rc::from(NAME), Rc::from(description));
                let evidence = vec![record];
                return Some(Violation {
                    check,
                    kind,
                    at: world.now(),
                    record,
                    node: *router,
                    told: description,
                    evidence,
                });
            }
        }
        None
    }
}

impl Check for RoutingCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["routed"]
    }
    fn observe(&mut self, record: &Record, _: &World, _: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Network(NetworkEvent::Routed { to, via, .. })) => {
                if self.limit.mark_if_full(
                    self.next_hops.len() >= MAX_ROUTERS && !self.next_hops.contains_key(&record.node),
                    record.at,
                ) {
                    return;
                }
                let next_hops = Rc::make_mut(self.next_hops.or_insert_with(record.node, Rc::default));
                match via {
                    Some(via)
                        if !self
                            .limit
                            .mark_if_full(next_hops.len() >= MAX_ROUTERS && !next_hops.contains_key(to), record.at) =>
                    {
                        next_hops.insert(*to, (*via, record.id));
                    }
                    Some(_) => {}
                    None => {
                        next_hops.remove(to);
                    }
                }
                self.checked = false;
            }
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } => {
                // The routing table is lost with the router's memory.
                self.next_hops.remove(&record.node);
                self.on_fault(record);
            }
            RecordKind::Dialled { .. } => self.on_fault(record),
            kind if is_disruption(kind) => self.on_fault(record),
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.next_check)
    }
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let now = self.next_check;
        self.next_check = now + CHECK_INTERVAL;
        if self.checked || self.reported || now.since(self.last_fault) < CONVERGENCE_TIME {
            return;
        }
        self.checked = true;
        if let Some(violation) = self.find_violation(world) {
            self.reported = true;
            violations.push(violation);
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut MemoryUsage) {
        for next_hops in self.next_hops.values() {
            scale.add_shared(Rc::as_ptr(next_hops).addr(), next_hops.bytes());
        }
        scale.add_exclusive(100 + self.next_hops.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "routing converges without loops", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    let (last_fault, last_fault_record) = (Time::ZERO, RecordId(0));
    Box::new(RoutingCheck {
        next_hops: SortedMap::new(),
        last_fault,
        last_fault_record,
        checked: true,
        reported: false,
        next_check: Time(CHECK_INTERVAL.0),
        limit: LimitTracker::default(),
    })
}
