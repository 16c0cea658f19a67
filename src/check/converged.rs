//! Checks convergence: once a key has had no updates and no faults for a while, all its replicas hold the same value
//! (Vogels, "Eventually Consistent", CACM 2009). Strong eventual consistency requires more.
//!
//! Faults are a node that is not up, a link that is cut, held or very lossy, and a disk that is full or stalled on one
//! write. With a long-tailed disk latency, one write can exceed the 5 s and block all writes behind it. A disk that is
//! always busy but keeps completing writes does not count as a fault.

use std::rc::Rc;

use crate::common::checking::disturbs;
use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{Micros, NodeId, RecordId, Scale, Status, Table, Time};

const NAME: &str = "converged";
const PROMISE: &str = "All replicas of a key hold the same value 5 s after its last update and the last fault.";
/// The time that replicas have to converge.
pub const WITHIN: Micros = Micros::secs(5);
/// The interval between checks.
const EVERY: Micros = Micros::ms(500);
/// The loss rate from which a link counts as faulty. Comparing replicas takes many consecutive messages.
const LOSSY: f64 = 0.25;
/// The maximum number of tracked keys. With more keys, the verdict is inconclusive.
pub const KEYS: usize = 4_096;

/// One replica's value.
#[derive(Clone, Debug)]
struct ReplicaValue {
    mark: u64,
    told: Rc<str>,
    record: RecordId,
}

/// The state of one key.
#[derive(Clone, Debug)]
struct KeyState {
    has: Table<NodeId, ReplicaValue>,
    homes: Rc<[NodeId]>,
    /// The intermediate nodes, which must be healthy too.
    through: Rc<[NodeId]>,
    changed: Time,
    /// Whether the replicas have been compared since the last change.
    judged: bool,
}

#[derive(Clone, Debug)]
pub struct Converged {
    keys: Table<u64, Rc<KeyState>>,
    /// The time of the last fault.
    last_fault: Time,
    /// The nodes whose disks had a write pending at the last check and have completed none since, in ascending order.
    writing: Vec<NodeId>,
    due: Time,
    limit: Limit,
}

impl Converged {
    fn keep(&mut self, record: &Record, key: u64, has: ReplicaValue, (homes, through): (&Rc<[NodeId]>, &Rc<[NodeId]>)) {
        if self.limit.reached(self.keys.len() >= KEYS && !self.keys.contains_key(&key), record.at) {
            return;
        }
        let (changed, judged) = (record.at, false);
        let none =
            || Rc::new(KeyState { has: Table::new(), homes: homes.clone(), through: through.clone(), changed, judged });
        let of = Rc::make_mut(self.keys.or_insert_with(key, none));
        of.through = through.clone();
        // A node that restarts may report an unchanged value, which is not an update.
        if of.has.get(&record.node).is_none_or(|old| old.mark != has.mark) || of.homes != *homes {
            (of.changed, of.judged, of.homes) = (record.at, false, homes.clone());
        }
        of.has.insert(record.node, has);
    }

    /// Counts a disk as faulty if it is still on the same write as at the previous check.
    fn look_at_disks(&mut self, now: Time, world: &World) {
        let writing: Vec<NodeId> = world.nodes().filter(|(_, node)| node.writing()).map(|(id, _)| id).collect();
        if writing.iter().any(|id| self.writing.binary_search(id).is_ok()) {
            self.last_fault = now;
        }
        self.writing = writing;
    }

    /// Forgets a node's values. The node reports those that survive when it restarts.
    fn forget(&mut self, node: NodeId) {
        for of in self.keys.values_mut().filter(|of| of.has.contains_key(&node)) {
            let of = Rc::make_mut(of);
            of.has.remove(&node);
            of.judged = false;
        }
    }
}

/// Returns whether the key's replicas, its intermediate nodes and the links among them are all healthy.
fn is_healthy(world: &World, of: &KeyState) -> bool {
    let (homes, through) = (&of.homes, &of.through);
    let up = |id: &NodeId| {
        world.node(*id).is_some_and(|node| node.status == Status::Up && !node.disk.full && !node.disk.stuck)
    };
    let open = |id: &NodeId| {
        let links = world.node(*id).map_or(&[][..], |node| &node.links[..]);
        let between = |to: &NodeId| homes.contains(to) || through.contains(to);
        links.iter().filter(|link| between(&link.to)).all(|link| !link.cut && !link.held && link.profile.loss < LOSSY)
    };
    homes.iter().chain(through.iter()).all(|node| up(node) && open(node))
}

fn find_divergence(of: &KeyState, key: u64, world: &World) -> Option<Violation> {
    let mark = |node: &NodeId| of.has.get(node).map(|has| has.mark);
    let first = of.homes.first()?;
    let other = of.homes.iter().find(|node| mark(node) != mark(first))?;
    let told = |node: &NodeId| {
        let what = of.has.get(node).map_or("no value", |has| &has.told);
        tr!("{} has {what}", world.name(*node))
    };
    let evidence: Vec<RecordId> = of.has.values().map(|has| has.record).collect();
    let record = evidence.iter().copied().max()?;
    Some(Violation {
        check: Rc::from(NAME),
        at: world.now(),
        record,
        node: *other,
        told: Rc::from(tr!(
            "convergence: {WITHIN} after the last update of key {key}, {} and {}",
            told(first),
            told(other)
        )),
        evidence,
    })
}

impl Check for Converged {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["kept"]
    }
    fn observe(&mut self, record: &Record, _: &World, _: &mut Vec<Violation>) {
        match &record.what {
            What::Fact(Fact::Kept { key, mark, told, homes, through }) => {
                let has = ReplicaValue { mark: *mark, told: told.clone(), record: record.id };
                self.keep(record, *key, has, (homes, through));
            }
            What::Written { .. } => self.writing.retain(|id| *id != record.node),
            What::Crashed { .. } | What::Removed { .. } => {
                self.forget(record.node);
                self.last_fault = record.at;
            }
            What::Dialled { .. } => self.last_fault = record.at,
            what if disturbs(what) => self.last_fault = record.at,
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.due)
    }
    fn on_due(&mut self, world: &World, found: &mut Vec<Violation>) {
        let now = self.due;
        self.due = now + EVERY;
        self.look_at_disks(now, world);
        let last_fault = self.last_fault;
        for (key, of) in self.keys.iter_mut() {
            if of.judged || now.since(of.changed.max(last_fault)) < WITHIN || !is_healthy(world, of) {
                continue;
            }
            Rc::make_mut(of).judged = true;
            found.extend(find_divergence(of, *key, world));
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        for of in self.keys.values() {
            scale.shared(Rc::as_ptr(of).addr(), 200 + of.has.len() * 120);
        }
        scale.own(500 + self.keys.len() * 32);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind = CheckKind { name: NAME, brief: "replicas converge", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Converged {
        keys: Table::new(),
        last_fault: Time::ZERO,
        writing: Vec::new(),
        due: Time(EVERY.0),
        limit: Limit::default(),
    })
}
