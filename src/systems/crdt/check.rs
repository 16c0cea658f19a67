//! Checks strong eventual consistency: replicas that have the same updates have the same state (Shapiro, Preguiça,
//! Baquero and Zawirski, 2011). That state must also match each type's specification: no increment is lost, an element
//! is in the set if and only if some add was not observed by any remove, and the register holds the last write.
//!
//! The expected state is computed from the updates themselves, independently of the replicas' data structures.

use std::rc::Rc;

use crate::model::{
    Check, CheckKind, DISK_LOSS_REASON, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation,
    ViolationKind, World,
};
use crate::sim::{MemoryUsage, NodeId, RC_HEADER_BYTES, RecordId, SortedMap};

use super::protocol::{Update, Values};

const NAME: &str = "crdt";
const PROPERTY: &str =
    "Replicas with the same updates have the same state, and no increment, set element or latest write is lost.";
/// The maximum number of updates tracked. Beyond it, the check stops and the verdict is inconclusive.
pub const MAX_UPDATES: usize = 20_000;
/// The maximum number of observed states retained for comparison. The oldest is evicted first.
pub const MAX_STATES: usize = 512;
/// The maximum number of violations reported. Every later merge would repeat them.
const MAX_VIOLATIONS: u32 = 4;

const WRONG_G_COUNTER: ViolationKind = ViolationKind::new("wrong-g-counter");
const WRONG_PN_COUNTER: ViolationKind = ViolationKind::new("wrong-pn-counter");
const WRONG_REGISTER: ViolationKind = ViolationKind::new("wrong-register");
const WRONG_SET: ViolationKind = ViolationKind::new("wrong-set");
const STATES_DIVERGED: ViolationKind = ViolationKind::new("states-diverged");

type VersionVector = Rc<[(NodeId, u64)]>;

/// An update, with the cumulative effect of its replica's updates up to and including it.
#[derive(Clone, Debug)]
struct TrackedUpdate {
    update: Update,
    version: VersionVector,
    g_counter: u64,
    pn_counter: i64,
    register: Option<(u64, NodeId, u64)>,
    record: RecordId,
}

/// A state observed at a replica: its version vector and digest.
#[derive(Clone, Debug)]
struct ObservedState {
    version: VersionVector,
    hash: u64,
    record: RecordId,
    node: NodeId,
}

#[derive(Clone, Debug, Default)]
pub struct CrdtCheck {
    /// Each replica's updates, in order.
    updates: SortedMap<NodeId, Rc<Vec<TrackedUpdate>>>,
    update_count: usize,
    states: Rc<Vec<ObservedState>>,
    /// Every element ever added, in ascending order.
    elements: Rc<Vec<u64>>,
    violation_count: u32,
    limit: LimitTracker,
}

fn updates_from(version: &[(NodeId, u64)], node: NodeId) -> u64 {
    version.iter().find(|(replica, _)| *replica == node).map_or(0, |(_, count)| *count)
}

impl CrdtCheck {
    fn on_updated(&mut self, record: &Record, number: u64, update: Update, version: &VersionVector) {
        let updates = self.updates.or_default(record.node);
        // A replica that lost its disk reuses update numbers, which makes the verdict inconclusive.
        if updates.len() as u64 + 1 != number {
            self.limit.mark_inconclusive(record.at, DISK_LOSS_REASON);
        }
        if self.limit.0.is_some() || self.limit.mark_if_full(self.update_count >= MAX_UPDATES, record.at) {
            return;
        }
        self.update_count += 1;
        if let Update::Insert(element) = update
            && let Err(index) = self.elements.binary_search(&element)
        {
            Rc::make_mut(&mut self.elements).insert(index, element);
        }
        let last = updates.last();
        let (g_counter, pn_counter) = (last.map_or(0, |last| last.g_counter), last.map_or(0, |last| last.pn_counter));
        let register = last.and_then(|last| last.register);
        let write = if let Update::Write { at: timestamp, value } = update {
            Some((timestamp, record.node, value))
        } else {
            None
        };
        let tracked = TrackedUpdate {
            update,
            version: version.clone(),
            g_counter: g_counter + update.increment(),
            pn_counter: pn_counter + if let Update::Change(amount) = update { amount } else { 0 },
            register: register.max(write),
            record: record.id,
        };
        Rc::make_mut(updates).push(tracked);
    }

    /// Returns each replica's updates that `version` covers, in order.
    fn covered_updates<'a>(
        &'a self,
        version: &'a [(NodeId, u64)],
    ) -> impl Iterator<Item = (NodeId, &'a [TrackedUpdate])> {
        self.updates
            .iter()
            .map(|(node, updates)| (*node, &updates[..updates.len().min(updates_from(version, *node) as usize)]))
    }

    /// Returns whether `element` should be in the set. Only each replica's last add and last remove matter, because
    /// each has observed all of that replica's earlier updates.
    fn should_contain(&self, version: &[(NodeId, u64)], element: u64) -> bool {
        let last_index =
            |updates: &[TrackedUpdate], update: Update| updates.iter().rposition(|tracked| tracked.update == update);
        let survives_removes = |node: NodeId, number: u64| {
            let mut removals = self.covered_updates(version).filter_map(|(_, updates)| {
                let index = last_index(updates, Update::Remove(element))?;
                Some(&updates[index].version)
            });
            !removals.any(|version| updates_from(version, node) >= number)
        };
        let mut inserts = self.covered_updates(version).filter_map(|(node, updates)| {
            let index = last_index(updates, Update::Insert(element))?;
            Some((node, index as u64 + 1))
        });
        inserts.any(|(node, number)| survives_removes(node, number))
    }

    /// Describes how `values` deviates from the specification for the updates in `version`, if it does.
    fn find_deviation(&self, version: &[(NodeId, u64)], values: &Values) -> Option<(ViolationKind, String)> {
        let last_updates = || self.covered_updates(version).filter_map(|(_, updates)| updates.last());
        let (g_counter, pn_counter) = (
            last_updates().map(|tracked| tracked.g_counter).sum::<u64>(),
            last_updates().map(|tracked| tracked.pn_counter).sum::<i64>(),
        );
        if g_counter != values.counter {
            return Some((
                WRONG_G_COUNTER,
                tr!("the increments total {g_counter}, but its G-counter is {}", values.counter),
            ));
        }
        if pn_counter != values.stock {
            return Some((
                WRONG_PN_COUNTER,
                tr!("the changes total {pn_counter}, but its PN-counter is {}", values.stock),
            ));
        }
        let register = last_updates().filter_map(|tracked| tracked.register).max().map(|(_, _, value)| value);
        if register != values.register {
            return Some((
                WRONG_REGISTER,
                tr!("the latest write is {register:?}, but its register holds {:?}", values.register),
            ));
        }
        let is_wrong = |element: &&u64| self.should_contain(version, **element) != values.set.contains(element);
        let element = self.elements.iter().find(is_wrong)?;
        let (last_operation, membership) =
            if values.set.contains(element) { ("removed", "is still") } else { ("added", "is not") };
        Some((WRONG_SET, tr!("element {element} was last {last_operation}, but {membership} in its set")))
    }

    fn on_merged(
        &mut self,
        record: &Record,
        version: &VersionVector,
        hash: u64,
        values: &Values,
        world: &World,
    ) -> Option<Violation> {
        let name = world.name(record.node);
        if let Some((kind, description)) = self.find_deviation(version, values) {
            let last = self
                .covered_updates(version)
                .filter_map(|(_, updates)| updates.last())
                .map(|tracked| tracked.record)
                .max();
            let description = tr!("specification: in the updates that {name} has received, {description}");
            return Some(new_violation(kind, record, description, last.into_iter().chain([record.id]).collect()));
        }
        if let Some(state) = self.states.iter().find(|state| state.version == *version) {
            if state.hash == hash {
                return None;
            }
            let description = tr!(
                "strong convergence: {name} and {} have the same updates but different states",
                world.name(state.node)
            );
            return Some(new_violation(STATES_DIVERGED, record, description, vec![state.record, record.id]));
        }
        let states = Rc::make_mut(&mut self.states);
        if states.len() >= MAX_STATES {
            states.remove(0);
        }
        states.push(ObservedState { version: version.clone(), hash, record: record.id, node: record.node });
        None
    }
}

fn new_violation(kind: ViolationKind, record: &Record, description: String, evidence: Vec<RecordId>) -> Violation {
    let (at, node) = (record.at, record.node);
    Violation { check: Rc::from(NAME), kind, at, record: record.id, node, told: Rc::from(description), evidence }
}

impl Check for CrdtCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["updated"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Updated { number, update, seen: version }) => {
                self.on_updated(record, *number, *update, version)
            }
            RecordKind::Fact(Event::Merged { seen: version, mark: hash, shown: values })
                if self.limit.0.is_none() && self.violation_count < MAX_VIOLATIONS =>
            {
                let violation = self.on_merged(record, version, *hash, values, world);
                self.violation_count += u32::from(violation.is_some());
                violations.extend(violation);
            }
            _ => {}
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        // Each version vector is a separate allocation with one entry per replica.
        let version_bytes = RC_HEADER_BYTES + self.updates.len() * size_of::<(NodeId, u64)>();
        for updates in self.updates.values() {
            usage.add_shared(
                Rc::as_ptr(updates).addr(),
                RC_HEADER_BYTES + updates.capacity() * (size_of::<TrackedUpdate>() + version_bytes),
            );
        }
        usage.add_shared(
            Rc::as_ptr(&self.states).addr(),
            self.states.capacity() * (size_of::<ObservedState>() + version_bytes),
        );
        usage.add_shared(Rc::as_ptr(&self.elements).addr(), self.elements.capacity() * 8);
        usage.add_exclusive(500 + self.updates.len() * 32);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "strong eventual consistency", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(CrdtCheck::default())
}
