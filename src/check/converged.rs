//! Checks convergence: once a key has had no updates and no faults for a while, all its replicas hold the same value
//! (Vogels, "Eventually Consistent", CACM 2009). Strong eventual consistency requires more.
//!
//! Faults are a node that is not up or has a gray failure, a link that is cut, held or lossy, and a disk that is full
//! or stalled on one write. With a long-tailed disk latency, one write can exceed the 5 s and block all later writes.

use std::rc::Rc;

use crate::common::check_support::{StalledDisks, is_disruption, is_reliable, is_working};
use crate::common::written_values::name_values;
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, Micros, NodeId, RecordId, SortedMap, Time};

const NAME: &str = "converged";
const PROPERTY: &str = "All replicas of a key hold the same value 5 s after its last update and the last fault.";
/// The time that replicas have to converge.
pub const CONVERGENCE_DEADLINE: Micros = Micros::secs(5);
/// The interval between checks.
const CHECK_INTERVAL: Micros = Micros::ms(500);
/// The maximum number of tracked keys. With more keys, the verdict is inconclusive.
pub const MAX_KEYS: usize = 4_096;

const REPLICAS_DIVERGED: ViolationKind = ViolationKind::new("replicas-diverged");

/// One replica's value.
#[derive(Clone, Debug)]
struct ReplicaValue {
    hash: u64,
    text: Rc<str>,
    record: RecordId,
}

/// The state of one key.
#[derive(Clone, Debug)]
struct KeyState {
    values: SortedMap<NodeId, ReplicaValue>,
    replicas: Rc<[NodeId]>,
    /// The intermediate nodes, which must be healthy too.
    intermediaries: Rc<[NodeId]>,
    changed_at: Time,
    /// Whether the replicas have been compared since the last change.
    checked: bool,
}

#[derive(Clone, Debug)]
pub struct ConvergenceCheck {
    keys: SortedMap<u64, Rc<KeyState>>,
    /// The time of the last fault.
    last_fault: Time,
    disks: StalledDisks,
    due: Time,
    limit: LimitTracker,
}

impl ConvergenceCheck {
    fn record_value(
        &mut self,
        record: &Record,
        key: u64,
        value: ReplicaValue,
        (replicas, intermediaries): (&Rc<[NodeId]>, &Rc<[NodeId]>),
    ) {
        if self.limit.mark_if_full(self.keys.len() >= MAX_KEYS && !self.keys.contains_key(&key), record.at) {
            return;
        }
        let (changed_at, checked) = (record.at, false);
        let new_state = || {
            Rc::new(KeyState {
                values: SortedMap::new(),
                replicas: replicas.clone(),
                intermediaries: intermediaries.clone(),
                changed_at,
                checked,
            })
        };
        let state = Rc::make_mut(self.keys.or_insert_with(key, new_state));
        state.intermediaries = intermediaries.clone();
        // A node that restarts may report an unchanged value, which is not an update.
        if state.values.get(&record.node).is_none_or(|old| old.hash != value.hash) || state.replicas != *replicas {
            (state.changed_at, state.checked, state.replicas) = (record.at, false, replicas.clone());
        }
        state.values.insert(record.node, value);
    }

    /// Forgets a node's values. The node reports those that survive when it restarts.
    fn forget_node(&mut self, node: NodeId) {
        for state in self.keys.values_mut().filter(|state| state.values.contains_key(&node)) {
            let state = Rc::make_mut(state);
            state.values.remove(&node);
            state.checked = false;
        }
    }
}

/// Returns whether the key's replicas, its intermediate nodes and the links among them are all healthy.
fn is_healthy(world: &World, state: &KeyState) -> bool {
    let (replicas, intermediaries) = (&state.replicas, &state.intermediaries);
    let is_up = |id: &NodeId| world.node(*id).is_some_and(is_working);
    let has_healthy_links = |id: &NodeId| {
        let links = world.node(*id).map_or(&[][..], |node| &node.links[..]);
        let is_involved = |to: &NodeId| replicas.contains(to) || intermediaries.contains(to);
        links.iter().filter(|link| is_involved(&link.to)).all(is_reliable)
    };
    replicas.iter().chain(intermediaries.iter()).all(|node| is_up(node) && has_healthy_links(node))
}

fn find_divergence(state: &KeyState, key: u64, world: &World) -> Option<Violation> {
    let hash = |node: &NodeId| state.values.get(node).map(|value| value.hash);
    let first = state.replicas.first()?;
    let other = state.replicas.iter().find(|node| hash(node) != hash(first))?;
    let describe = |node: &NodeId| {
        let text = state.values.get(node).map_or("no value".to_owned(), |value| name_values(&value.text, world));
        tr!("{} has {text}", world.name(*node))
    };
    let evidence: Vec<RecordId> = state.values.values().map(|value| value.record).collect();
    let record = evidence.iter().copied().max()?;
    Some(Violation {
        check: Rc::from(NAME),
        kind: REPLICAS_DIVERGED,
        at: world.now(),
        record,
        node: *other,
        told: Rc::from(tr!(
            "convergence: {CONVERGENCE_DEADLINE} after the last update of key {key}, {} and {}",
            describe(first),
            describe(other)
        )),
        evidence,
    })
}

impl Check for ConvergenceCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["kept"]
    }
    fn observe(&mut self, record: &Record, _: &World, _: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Kept { key, mark: hash, told: text, homes: replicas, through: intermediaries }) => {
                let value = ReplicaValue { hash: *hash, text: text.clone(), record: record.id };
                self.record_value(record, *key, value, (replicas, intermediaries));
            }
            RecordKind::Written { .. } => self.disks.on_written(record.node),
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } => {
                self.forget_node(record.node);
                self.last_fault = record.at;
            }
            RecordKind::Dialled { .. } => self.last_fault = record.at,
            kind if is_disruption(kind) => self.last_fault = record.at,
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.due)
    }
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let now = self.due;
        self.due = now + CHECK_INTERVAL;
        if self.disks.sample(world) {
            self.last_fault = now;
        }
        let last_fault = self.last_fault;
        for (key, state) in self.keys.iter_mut() {
            if state.checked
                || now.since(state.changed_at.max(last_fault)) < CONVERGENCE_DEADLINE
                || !is_healthy(world, state)
            {
                continue;
            }
            Rc::make_mut(state).checked = true;
            violations.extend(find_divergence(state, *key, world));
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        for state in self.keys.values() {
            usage.add_shared(Rc::as_ptr(state).addr(), 200 + state.values.len() * 120);
        }
        usage.add_exclusive(500 + self.keys.len() * 32);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind = CheckKind { name: NAME, brief: "replicas converge", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(ConvergenceCheck {
        keys: SortedMap::new(),
        last_fault: Time::ZERO,
        disks: StalledDisks::default(),
        due: Time(CHECK_INTERVAL.0),
        limit: LimitTracker::default(),
    })
}
