//! Checks routing convergence: some time after the last fault, every router has a working route to every reachable
//! host, and no route contains a loop. The check follows next hops over the actual links, as a packet would, and
//! ignores the costs that routers report.

use std::rc::Rc;

use crate::common::checking::disturbs;
use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{Micros, NodeId, RecordId, Scale, Status, Table, Time};

use super::protocol::Told;

const NAME: &str = "routes";
const PROMISE: &str = "Routing converges within 20 s of the last fault: every router has a working route to every \
    reachable host, and no route contains a loop.";
/// The time that routing has to converge after a fault.
pub const WITHIN: Micros = Micros::secs(20);
/// The loss rate at which a link counts as an ongoing fault: its ends repeatedly declare each other failed.
const LOSSY: f64 = 0.5;
const EVERY: Micros = Micros::ms(500);
/// The maximum number of routers tracked, and of routes per router. Beyond it, the check is inconclusive.
pub const ROUTERS: usize = 1_000;

/// The next hop toward each host, and the record that reported it.
type NextHops = Table<NodeId, (NodeId, RecordId)>;

#[derive(Clone, Debug)]
pub struct Routes {
    next_hops: Table<NodeId, Rc<NextHops>>,
    last_fault: Time,
    last: RecordId,
    /// Whether the current routes have already been checked.
    checked: bool,
    /// Whether a violation has been reported since the last fault.
    told: bool,
    due: Time,
    limit: Limit,
}

fn up(world: &World, id: NodeId) -> bool {
    world.node(id).is_some_and(|node| node.status == Status::Up)
}

/// Returns whether the link from `from` to `to` delivers messages.
fn open(world: &World, from: NodeId, to: NodeId) -> bool {
    let link = world.node(from).and_then(|node| node.links.iter().find(|link| link.to == to));
    link.is_some_and(|link| !link.cut && !link.held)
}

fn of_kind(world: &World, kind: &str) -> Vec<NodeId> {
    world.nodes().filter(|(id, node)| node.kind == kind && up(world, *id)).map(|(id, _)| id).collect()
}

/// Returns the routers that can reach `host` over links that work in both directions.
fn reached(world: &World, routers: &[NodeId], host: NodeId) -> Vec<NodeId> {
    let both = |one: NodeId, other: NodeId| open(world, one, other) && open(world, other, one);
    let mut found: Vec<NodeId> = Vec::new();
    let mut at = vec![host];
    while let Some(here) = at.pop() {
        for next in routers {
            if !found.contains(next) && both(here, *next) {
                found.push(*next);
                at.push(*next);
            }
        }
    }
    found
}

/// The result of following next hops from a router.
enum End {
    Delivered,
    Loop,
    Dropped,
}

impl Routes {
    fn follow(&self, world: &World, from: NodeId, host: NodeId, max_hops: usize) -> (End, Option<RecordId>) {
        let (mut at, mut last) = (from, None);
        for _ in 0..=max_hops {
            let Some((next, record)) = self.next_hops.get(&at).and_then(|next_hops| next_hops.get(&host)).copied()
            else {
                return (End::Dropped, last);
            };
            last = Some(record);
            if !open(world, at, next) || !up(world, next) {
                return (End::Dropped, last);
            }
            if next == host {
                return (End::Delivered, last);
            }
            at = next;
        }
        (End::Loop, last)
    }

    fn on_fault(&mut self, record: &Record) {
        (self.last_fault, self.last, self.checked, self.told) = (record.at, record.id, false, false);
    }

    fn find_violation(&self, world: &World) -> Option<Violation> {
        let (routers, hosts) = (of_kind(world, "router"), of_kind(world, "host"));
        let mut links = routers.iter().filter_map(|id| world.node(*id)).flat_map(|router| &router.links);
        if routers.len() > ROUTERS || links.any(|link| link.profile.loss >= LOSSY) {
            return None;
        }
        for host in hosts {
            let reached = reached(world, &routers, host);
            for router in &routers {
                let (end, last) = self.follow(world, *router, host, routers.len());
                let (me, to) = (world.name(*router), world.name(host));
                let told = match end {
                    End::Loop => {
                        tr!("{WITHIN} after the last fault, the route from {me} to {to} contains a loop")
                    }
                    End::Dropped if reached.contains(router) => {
                        tr!("{WITHIN} after the last fault, {me} has no working route to {to}, although a path exists")
                    }
                    _ => continue,
                };
                let record = last.unwrap_or(self.last);
                let (check, told) = (Rc::from(NAME), Rc::from(told));
                let evidence = vec![record];
                return Some(Violation { check, at: world.now(), record, node: *router, told, evidence });
            }
        }
        None
    }
}

impl Check for Routes {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["routed"]
    }
    fn observe(&mut self, record: &Record, _: &World, _: &mut Vec<Violation>) {
        match &record.what {
            What::Fact(Fact::Network(Told::Routed { to, via, .. })) => {
                if self
                    .limit
                    .reached(self.next_hops.len() >= ROUTERS && !self.next_hops.contains_key(&record.node), record.at)
                {
                    return;
                }
                let next_hops = Rc::make_mut(self.next_hops.or_insert_with(record.node, Rc::default));
                match via {
                    Some(via)
                        if !self
                            .limit
                            .reached(next_hops.len() >= ROUTERS && !next_hops.contains_key(to), record.at) =>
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
            What::Crashed { .. } | What::Removed { .. } => {
                // The routing table is lost with the router's memory.
                self.next_hops.remove(&record.node);
                self.on_fault(record);
            }
            What::Dialled { .. } => self.on_fault(record),
            what if disturbs(what) => self.on_fault(record),
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.due)
    }
    fn on_due(&mut self, world: &World, found: &mut Vec<Violation>) {
        let now = self.due;
        self.due = now + EVERY;
        if self.checked || self.told || now.since(self.last_fault) < WITHIN {
            return;
        }
        self.checked = true;
        if let Some(violation) = self.find_violation(world) {
            self.told = true;
            found.push(violation);
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        for next_hops in self.next_hops.values() {
            scale.shared(Rc::as_ptr(next_hops).addr(), next_hops.bytes());
        }
        scale.own(100 + self.next_hops.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "routing converges without loops", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    let (last_fault, last) = (Time::ZERO, RecordId(0));
    Box::new(Routes {
        next_hops: Table::new(),
        last_fault,
        last,
        checked: true,
        told: false,
        due: Time(EVERY.0),
        limit: Limit::default(),
    })
}
