//! Tracks the outages of members and of the paths between them: when each began and how long it lasted.

use crate::model::{Record, What, World};
use crate::sim::{Micros, NodeId, Status, Table, Time, Value};

/// Number of past outages kept per member or pair. Beyond it, the oldest is dropped.
pub const STRETCHES: usize = 16;

/// The outages of one member or one pair.
#[derive(Clone, Debug, Default)]
struct Outages {
    /// The start of the current outage, if any.
    since: Option<Time>,
    /// The start of the latest healthy interval.
    calm: Time,
    /// Past outages, oldest first.
    past: Vec<(Time, Time)>,
}

impl Outages {
    /// Begins or ends an outage, and returns whether the state changed.
    fn set(&mut self, trouble: bool, now: Time) -> bool {
        match self.since {
            None if trouble => self.since = Some(now),
            Some(since) if !trouble => {
                self.since = None;
                self.calm = now;
                if self.past.len() >= STRETCHES {
                    self.past.remove(0);
                }
                self.past.push((since, now));
            }
            _ => return false,
        }
        true
    }

    /// Returns the total length of the outages that overlap `from..=now`, each counted in full.
    fn length(&self, from: Time, now: Time) -> Micros {
        let past = self.past.iter().filter(|(_, end)| *end >= from).map(|(begin, end)| end.since(*begin).0);
        Micros(past.chain(self.since.map(|since| now.since(since).0)).sum())
    }
}

/// The outages of all members and pairs.
#[derive(Clone, Debug, Default)]
pub struct Troubles {
    nodes: Table<NodeId, Outages>,
    /// When each member that is still down crashed or was removed.
    down: Table<NodeId, Time>,
    /// Pairs whose direct link has changed at some time, with the lower ID first.
    pairs: Table<(NodeId, NodeId), Outages>,
    /// Whether reachability may have changed.
    stale: bool,
}

fn pair(a: NodeId, b: NodeId) -> (NodeId, NodeId) {
    (a.min(b), a.max(b))
}

/// Returns whether a link works in both directions.
fn linked(a: NodeId, b: NodeId, world: &World) -> bool {
    let works = |from, to| world.node(from).and_then(|node| node.link(to)).is_some_and(|link| !link.cut && !link.held);
    works(a, b) && works(b, a)
}

fn up(node: NodeId, world: &World) -> bool {
    world.node(node).is_some_and(|node| node.status == Status::Up)
}

impl Troubles {
    /// Returns the heap size in bytes.
    pub fn bytes(&self) -> usize {
        let courses = self.nodes.values().chain(self.pairs.values());
        let past: usize = courses.map(|outages| outages.past.capacity() * 16).sum();
        past + self.nodes.bytes() + self.down.bytes() + self.pairs.bytes()
    }
    /// Processes a member's record, and returns whether its state or its links may have changed.
    pub fn see(&mut self, record: &Record, world: &World) -> bool {
        let (node, now) = (record.node, record.at);
        match &record.what {
            // A member that is already down can still lose its disk or be removed. Keep the original time.
            What::Crashed { .. } | What::Removed { .. } if self.down.contains_key(&node) => {}
            What::Crashed { .. } | What::Removed { .. } => self.down.insert(node, now),
            What::Booted => {
                self.down.remove(&node);
            }
            What::Paused | What::Resumed | What::Dialled { .. } => {}
            What::Cut { to }
            | What::Healed { to }
            | What::Wired { to }
            | What::Unwired { to }
            | What::Held { to }
            | What::Released { to } => {
                // `settle` recomputes the pair's reachability after the event.
                self.pairs.or_default(pair(node, *to));
                self.stale = true;
                return true;
            }
            _ => return false,
        }
        let member = world.node(node).and_then(|node| node.get("member")) != Some(Value::Flag(false));
        let trouble = !up(node, world) || !member;
        let first = !self.nodes.contains_key(&node);
        let outages = self.nodes.or_default(node);
        let turned = outages.set(trouble, now);
        // A boot starts a new healthy interval, even if the member crashed and restarted at the same time.
        if matches!(record.what, What::Booted | What::Dialled { .. }) && !trouble {
            outages.calm = now;
        }
        self.stale = true;
        turned || first || matches!(record.what, What::Booted | What::Dialled { .. })
    }

    /// Recomputes reachability after an event.
    pub fn settle(&mut self, world: &World) {
        if !std::mem::take(&mut self.stale) {
            return;
        }
        let now = world.now();
        let nodes: Vec<NodeId> = self.nodes.keys().copied().filter(|node| up(*node, world)).collect();
        for ((a, b), outages) in self.pairs.iter_mut() {
            outages.set(!reach(*a, *b, &nodes, world), now);
        }
    }

    /// Returns the combined outage time since `from` of `a`, `b` and the paths between them.
    pub fn between(&self, a: NodeId, b: NodeId, from: Time, now: Time, world: &World) -> Micros {
        let nodes: Vec<NodeId> = self.nodes.keys().copied().filter(|node| up(*node, world)).collect();
        let apart = !self.pairs.contains_key(&pair(a, b)) && !reach(a, b, &nodes, world);
        if apart {
            // They were never connected.
            return now.since(Time::ZERO);
        }
        let of_node = |node| self.nodes.get(&node).map_or(Micros::ZERO, |outages| outages.length(from, now));
        let of_pair = self.pairs.get(&pair(a, b)).map_or(Micros::ZERO, |outages| outages.length(from, now));
        of_node(a) + of_node(b) + of_pair
    }

    /// Returns since when a member has been healthy, or `None` during an outage.
    pub fn calm_since(&self, node: NodeId) -> Option<Time> {
        self.nodes.get(&node).filter(|outages| outages.since.is_none()).map(|outages| outages.calm)
    }

    /// Returns since when a member has been down, if it is.
    pub fn down_since(&self, node: NodeId) -> Option<Time> {
        self.down.get(&node).copied()
    }

    /// Returns since when two members have been able to reach each other, if they can.
    pub fn together_since(&self, a: NodeId, b: NodeId, world: &World) -> Option<Time> {
        match self.pairs.get(&pair(a, b)) {
            Some(outages) => Some(outages.calm).filter(|_| outages.since.is_none()),
            None => linked(a, b, world).then_some(Time::ZERO),
        }
    }
}

/// Returns whether two members can reach each other, directly or through a majority of the others in `over`.
fn reach(a: NodeId, b: NodeId, over: &[NodeId], world: &World) -> bool {
    let others = || over.iter().filter(|between| **between != a && **between != b);
    let ways = || others().filter(|between| linked(a, **between, world) && linked(**between, b, world));
    linked(a, b, world) || 2 * ways().count() > others().count()
}
