//! Checks strong eventual consistency: replicas that have the same updates have the same state (Shapiro, Preguiça,
//! Baquero and Zawirski, 2011). That state must also match each type's specification: no increment is lost, an element
//! is in the set if and only if some add was not observed by any remove, and the register holds the last write.
//!
//! The expected state is computed from the updates themselves, independently of the replicas' data structures.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Doubt, FORGOTTEN, Fact, Limit, Record, Violation, What, World};
use crate::sim::{COUNTS, NodeId, RecordId, Scale, Table};

use super::protocol::{Shown, Update};

const NAME: &str = "crdt";
const PROPERTY: &str =
    "Replicas with the same updates have the same state, and no increment, set element or latest write is lost.";
/// The maximum number of updates tracked. Beyond it, the check stops and the verdict is inconclusive.
pub const UPDATES: usize = 20_000;
/// The maximum number of observed states retained for comparison. The oldest is evicted first.
pub const STATES: usize = 512;

type Seen = Rc<[(NodeId, u64)]>;

/// An update, with the cumulative effect of its replica's updates up to and including it.
#[derive(Clone, Debug)]
struct TrackedUpdate {
    update: Update,
    seen: Seen,
    counter: u64,
    stock: i64,
    register: Option<(u64, NodeId, u64)>,
    record: RecordId,
}

/// A state observed at a replica: its version vector and digest.
#[derive(Clone, Debug)]
struct ObservedState {
    seen: Seen,
    mark: u64,
    record: RecordId,
    node: NodeId,
}

#[derive(Clone, Debug, Default)]
pub struct Crdt {
    /// Each replica's updates, in order.
    made: Table<NodeId, Rc<Vec<TrackedUpdate>>>,
    count: usize,
    had: Rc<Vec<ObservedState>>,
    /// Every element ever added, in ascending order.
    elements: Rc<Vec<u64>>,
    /// The number of violations reported. It is capped so that every later merge does not repeat them.
    told: u32,
    limit: Limit,
}

fn count(seen: &[(NodeId, u64)], node: NodeId) -> u64 {
    seen.iter().find(|(known, _)| *known == node).map_or(0, |(_, count)| *count)
}

impl Crdt {
    fn updated(&mut self, record: &Record, number: u64, update: Update, seen: &Seen) {
        let made = self.made.or_default(record.node);
        // A replica that lost its disk reuses update numbers, which makes the verdict inconclusive.
        if made.len() as u64 + 1 != number {
            self.limit.meet(record.at, FORGOTTEN);
        }
        if self.limit.0.is_some() || self.limit.reached(self.count >= UPDATES, record.at) {
            return;
        }
        self.count += 1;
        if let Update::Insert(element) = update
            && let Err(index) = self.elements.binary_search(&element)
        {
            Rc::make_mut(&mut self.elements).insert(index, element);
        }
        let last = made.last();
        let (counter, stock) = (last.map_or(0, |last| last.counter), last.map_or(0, |last| last.stock));
        let register = last.and_then(|last| last.register);
        let written = if let Update::Write { at, value } = update { Some((at, record.node, value)) } else { None };
        let made_now = TrackedUpdate {
            update,
            seen: seen.clone(),
            counter: counter + if let Update::Count(by) = update { by } else { 0 },
            stock: stock + if let Update::Change(by) = update { by } else { 0 },
            register: register.max(written),
            record: record.id,
        };
        Rc::make_mut(made).push(made_now);
    }

    /// Returns each replica's updates that the version vector `seen` covers, in order.
    fn among<'a>(&'a self, seen: &'a [(NodeId, u64)]) -> impl Iterator<Item = (NodeId, &'a [TrackedUpdate])> {
        self.made.iter().map(|(node, made)| (*node, &made[..made.len().min(count(seen, *node) as usize)]))
    }

    /// Returns whether `element` should be in the set. Only each replica's last add and last remove matter, because
    /// each has observed all of that replica's earlier updates.
    fn contains(&self, seen: &[(NodeId, u64)], element: u64) -> bool {
        let last = |made: &[TrackedUpdate], update: Update| made.iter().rposition(|one| one.update == update);
        let unseen = |node: NodeId, number: u64| {
            let mut removals = self.among(seen).filter_map(|(_, made)| {
                let index = last(made, Update::Remove(element))?;
                Some(&made[index].seen)
            });
            !removals.any(|seen| count(seen, node) >= number)
        };
        let mut inserts = self.among(seen).filter_map(|(node, made)| {
            let index = last(made, Update::Insert(element))?;
            Some((node, index as u64 + 1))
        });
        inserts.any(|(node, number)| unseen(node, number))
    }

    /// Describes how `shown` deviates from the specification for the updates in `seen`, if it does.
    fn wrong(&self, seen: &[(NodeId, u64)], shown: &Shown) -> Option<String> {
        let lasts = || self.among(seen).filter_map(|(_, made)| made.last());
        let (counter, stock) = (lasts().map(|one| one.counter).sum::<u64>(), lasts().map(|one| one.stock).sum::<i64>());
        if counter != shown.counter {
            return Some(tr!("the increments total {counter}, but its G-counter is {}", shown.counter));
        }
        if stock != shown.stock {
            return Some(tr!("the changes total {stock}, but its PN-counter is {}", shown.stock));
        }
        let register = lasts().filter_map(|one| one.register).max().map(|(_, _, value)| value);
        if register != shown.register {
            return Some(tr!("the latest write is {register:?}, but its register holds {:?}", shown.register));
        }
        let wrong = |element: &&u64| self.contains(seen, **element) != shown.set.contains(element);
        let other = self.elements.iter().find(wrong)?;
        let (should, does) = if shown.set.contains(other) { ("removed", "is still") } else { ("added", "is not") };
        Some(tr!("element {other} was last {should}, but {does} in its set"))
    }

    fn merged(&mut self, record: &Record, seen: &Seen, mark: u64, shown: &Shown, world: &World) -> Option<Violation> {
        let me = world.name(record.node);
        if let Some(told) = self.wrong(seen, shown) {
            let last = self.among(seen).filter_map(|(_, made)| made.last()).map(|one| one.record).max();
            let told = tr!("specification: in the updates that {me} has received, {told}");
            return Some(new_violation(record, told, last.into_iter().chain([record.id]).collect()));
        }
        if let Some(had) = self.had.iter().find(|had| had.seen == *seen) {
            if had.mark == mark {
                return None;
            }
            let told =
                tr!("strong convergence: {me} and {} have the same updates but different states", world.name(had.node));
            return Some(new_violation(record, told, vec![had.record, record.id]));
        }
        let had = Rc::make_mut(&mut self.had);
        if had.len() >= STATES {
            had.remove(0);
        }
        had.push(ObservedState { seen: seen.clone(), mark, record: record.id, node: record.node });
        None
    }
}

fn new_violation(record: &Record, told: String, evidence: Vec<RecordId>) -> Violation {
    let (at, node) = (record.at, record.node);
    Violation { check: Rc::from(NAME), at, record: record.id, node, told: Rc::from(told), evidence }
}

impl Check for Crdt {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["updated"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Fact(Fact::Updated { number, update, seen }) => self.updated(record, *number, *update, seen),
            What::Fact(Fact::Merged { seen, mark, shown }) if self.limit.0.is_none() && self.told < 4 => {
                let violation = self.merged(record, seen, *mark, shown, world);
                self.told += u32::from(violation.is_some());
                found.extend(violation);
            }
            _ => {}
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        // Each version vector is a separate allocation with one entry per replica.
        let seen = COUNTS + self.made.len() * size_of::<(NodeId, u64)>();
        for made in self.made.values() {
            scale.shared(Rc::as_ptr(made).addr(), COUNTS + made.capacity() * (size_of::<TrackedUpdate>() + seen));
        }
        scale.shared(Rc::as_ptr(&self.had).addr(), self.had.capacity() * (size_of::<ObservedState>() + seen));
        scale.shared(Rc::as_ptr(&self.elements).addr(), self.elements.capacity() * 8);
        scale.own(500 + self.made.len() * 32);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "strong eventual consistency", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(Crdt::default())
}
