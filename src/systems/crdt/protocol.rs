//! State-based conflict-free replicated data types (CRDTs). Replicas that have the same updates have the same state,
//! regardless of order and duplication (Shapiro, Preguiça, Baquero and Zawirski, "Conflict-free Replicated Data Types"
//! and "A comprehensive study", 2011).
//!
//! Each type is a join semilattice: merging is commutative, associative and idempotent, and updates are monotonic. The
//! observed-remove set needs no tombstones (Bieniusa et al., "An optimized conflict-free replicated set", 2012): if a
//! replica lacks a tag that its version vector covers, it has removed that tag. Otherwise, the tag is new to it.

use std::hash::{Hash, Hasher};

use crate::model::{Family, MessageRole, WireMessage};
use crate::sim::{Digest, NodeId, SkipIfDefault, SortedMap};

use std::rc::Rc;

/// The maximum number of replicas in a version vector or counter. Merges ignore the entries of further replicas.
pub const MAX_REPLICAS: usize = 1_024;
/// The maximum number of distinct elements in a set, beyond which a replica ignores adds of new ones. A merge never
/// drops an element, because its result would then depend on the order of merges.
pub const MAX_ELEMENTS: usize = 4_096;

/// A version vector: the number of known updates from each replica.
pub type VersionVector = SortedMap<NodeId, u64>;

/// Returns the number of updates from `node` that `version` covers.
pub fn count(version: &VersionVector, node: NodeId) -> u64 {
    version.get(&node).copied().unwrap_or(0)
}

fn merge_max(table: &mut SortedMap<NodeId, u64>, other: &SortedMap<NodeId, u64>) {
    for (node, other_count) in other.iter() {
        if table.len() < MAX_REPLICAS || table.contains_key(node) {
            let count = table.or_default(*node);
            *count = (*other_count).max(*count);
        }
    }
}

/// A grow-only counter, with one count per replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GCounter(pub SortedMap<NodeId, u64>);

impl GCounter {
    /// Adds `amount` to the count of replica `me`.
    pub fn increment(&mut self, me: NodeId, amount: u64) {
        *self.0.or_default(me) += amount;
    }
    /// Returns the sum of all counts.
    pub fn value(&self) -> u64 {
        self.0.values().sum()
    }
    /// Takes the maximum of each replica's count.
    pub fn merge(&mut self, other: &GCounter) {
        merge_max(&mut self.0, &other.0);
    }
}

/// A counter that can increase and decrease, made of two grow-only counters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PnCounter {
    /// The increments.
    pub plus: GCounter,
    /// The decrements.
    pub minus: GCounter,
}

impl PnCounter {
    /// Adds `amount`, which may be negative.
    pub fn change(&mut self, me: NodeId, amount: i64) {
        let counter = if amount < 0 { &mut self.minus } else { &mut self.plus };
        counter.increment(me, amount.unsigned_abs());
    }
    /// Returns the increments minus the decrements.
    pub fn value(&self) -> i64 {
        self.plus.value() as i64 - self.minus.value() as i64
    }
    /// Merges the increments and the decrements separately.
    pub fn merge(&mut self, other: &PnCounter) {
        self.plus.merge(&other.plus);
        self.minus.merge(&other.minus);
    }
}

/// An observed-remove set. Each add creates a tag, and a remove deletes only the tags that it has observed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct OrSet {
    /// The latest tag for each element and replica: the number of the update that added it.
    tags: SortedMap<(u64, NodeId), u64>,
    /// Tombstones of removed elements, as in a two-phase set. Used only with `SetKind::ForEver`.
    tombstones: SortedMap<u64, ()>,
}

impl OrSet {
    /// Adds `element`, tagged with update `number` of replica `me`.
    pub fn insert(&mut self, me: NodeId, number: u64, element: u64) {
        // An element has a tag from each replica that added it, so the number of tags is only an upper bound.
        if self.tags.len() < MAX_ELEMENTS || self.contains(element) || self.elements().len() < MAX_ELEMENTS {
            self.tags.insert((element, me), number);
        }
    }
    /// Removes all locally observed tags of `element`.
    pub fn remove(&mut self, element: u64) {
        self.tags.retain(|(tagged, _), _| *tagged != element);
    }
    /// Returns the elements in ascending order.
    pub fn elements(&self) -> Vec<u64> {
        let mut elements: Vec<u64> = self.tags.keys().map(|(element, _)| *element).collect();
        elements.dedup();
        elements.retain(|element| !self.tombstones.contains_key(element));
        elements
    }
    /// Returns each element with the replica and the number of an update that added it.
    pub(super) fn tags(&self) -> impl Iterator<Item = (u64, NodeId, u64)> {
        let live = self.tags.iter().filter(|((element, _), _)| !self.tombstones.contains_key(element));
        live.map(|((element, owner), number)| (*element, *owner, *number))
    }

    pub fn contains(&self, element: u64) -> bool {
        self.elements().contains(&element)
    }
    /// Merges `other` into this set. `version` and `other_version` are the version vectors of the two sets.
    pub fn merge(&mut self, version: &VersionVector, other: &OrSet, other_version: &VersionVector) {
        // A tag survives if the other side also has it or has not yet observed it.
        self.tags.retain(|tag, number| {
            let is_in_other = other.tags.get(tag).is_some_and(|other| other >= number);
            is_in_other || *number > count(other_version, tag.1)
        });
        for (tag, number) in other.tags.iter() {
            if *number > count(version, tag.1) {
                self.tags.insert(*tag, *number);
            }
        }
        for element in other.tombstones.keys() {
            self.tombstones.insert(*element, ());
        }
    }
}

/// A last-writer-wins register, ordered by timestamp and then by replica ID.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LwwRegister(pub Option<(u64, NodeId, u64)>);

impl LwwRegister {
    /// Writes `value` with a timestamp from the writer's clock.
    pub fn write(&mut self, me: NodeId, timestamp: u64, value: u64) {
        self.merge(&LwwRegister(Some((timestamp, me, value))));
    }
    /// Returns the value of the latest write.
    pub fn value(&self) -> Option<u64> {
        self.0.map(|(_, _, value)| value)
    }
    /// Keeps the later of the two writes.
    pub fn merge(&mut self, other: &LwwRegister) {
        self.0 = self.0.max(other.0);
    }
}

/// An operation on a replica's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Update {
    /// Increments the G-counter.
    Count(u64),
    /// Changes the PN-counter.
    Change(i64),
    /// Adds an element to the set.
    Insert(u64),
    /// Removes an element from the set.
    Remove(u64),
    /// Writes the register.
    Write {
        /// The timestamp from the replica's clock.
        at: u64,
        value: u64,
    },
}

impl Update {
    /// Returns the amount that the update adds to the G-counter.
    pub(crate) fn increment(self) -> u64 {
        if let Update::Count(amount) = self { amount } else { 0 }
    }
}

impl std::fmt::Display for Update {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Update::Count(amount) => write!(f, "increments the G-counter by {amount}"),
            Update::Change(amount) => write!(f, "changes the PN-counter by {amount}"),
            Update::Insert(element) => write!(f, "adds {element} to the set"),
            Update::Remove(element) => write!(f, "removes {element} from the set"),
            Update::Write { value, .. } => write!(f, "writes {value} to the register"),
        }
    }
}

crate::choice! {
    /// The rule for merging another replica's counter.
    pub enum CounterMerge {
        /// A merge takes the maximum of each replica's entry, so no increment is lost.
        Merge = "merge",
        /// The most recently updated counter replaces the other.
        Overwrite = "overwrite",
    }
}

crate::choice! {
    /// The set CRDT, which determines the effect of a remove.
    pub enum SetKind {
        /// Observed-remove set: a remove deletes only the adds that it has seen, so a concurrent add wins.
        Observed = "observed",
        /// Two-phase set: a removed element can never be added again.
        ForEver = "for-ever",
    }
}

impl SetKind {
    pub(super) fn title(self) -> &'static str {
        match self {
            SetKind::Observed => "OR-set",
            SetKind::ForEver => "2P-set",
        }
    }
}

/// A replica's configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct CrdtOptions {
    /// How G-counters are merged.
    pub counting: CounterMerge,
    /// How elements are removed from the set.
    pub removing: SetKind,
}

/// A replica's whole state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The version vector of the updates included.
    pub seen: VersionVector,
    pub counter: GCounter,
    /// The timestamp of the latest known increment, which `CounterMerge::Overwrite` compares.
    last_increment: (u64, NodeId),
    /// The PN-counter.
    pub stock: PnCounter,
    pub set: OrSet,
    pub register: LwwRegister,
    /// The share of `counter` that clients added to each key other than 0. The rest belongs to key 0.
    keyed: SkipIfDefault<SortedMap<u32, GCounter>>,
}

/// The user-visible values of a state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Values {
    /// The G-counter.
    pub counter: u64,
    /// The PN-counter.
    pub stock: i64,
    /// The elements of the OR-set, in ascending order.
    pub set: Rc<[u64]>,
    /// The LWW register.
    pub register: Option<u64>,
}

impl State {
    /// Applies a local update at replica `me`, whose clock reads `timestamp`.
    pub fn update(&mut self, me: NodeId, timestamp: u64, update: Update, options: CrdtOptions) {
        let number = count(&self.seen, me) + 1;
        self.seen.insert(me, number);
        match update {
            Update::Count(amount) => {
                self.counter.increment(me, amount);
                // The timestamp must not decrease if the clock is set back.
                self.last_increment = self.last_increment.max((timestamp, me));
            }
            Update::Change(amount) => self.stock.change(me, amount),
            Update::Insert(element) => self.set.insert(me, number, element),
            Update::Remove(element) => {
                self.set.remove(element);
                if options.removing == SetKind::ForEver && self.set.tombstones.len() < MAX_ELEMENTS {
                    self.set.tombstones.insert(element, ());
                }
            }
            Update::Write { at: timestamp, value } => self.register.write(me, timestamp, value),
        }
    }
    /// Attributes an increment of the G-counter by replica `me` to a client's key.
    pub(super) fn attribute_to_key(&mut self, me: NodeId, key: u32, amount: u64) {
        if key != 0 {
            self.keyed.0.or_default(key).increment(me, amount);
        }
    }
    /// Returns the count that a client reads for `key`.
    pub(super) fn count_of_key(&self, key: u32) -> u64 {
        match key {
            0 => self.counter.value().saturating_sub(self.keyed.0.values().map(GCounter::value).sum()),
            _ => self.keyed.0.get(&key).map_or(0, GCounter::value),
        }
    }
    /// Merges another replica's state into this one.
    pub fn merge(&mut self, other: &State, options: CrdtOptions) {
        match options.counting {
            CounterMerge::Merge => {
                self.counter.merge(&other.counter);
                for (key, counter) in other.keyed.0.iter() {
                    self.keyed.0.or_default(*key).merge(counter);
                }
            }
            CounterMerge::Overwrite if other.last_increment > self.last_increment => {
                self.counter = other.counter.clone();
                self.keyed = other.keyed.clone();
            }
            CounterMerge::Overwrite => {}
        }
        self.last_increment = self.last_increment.max(other.last_increment);
        self.stock.merge(&other.stock);
        self.set.merge(&self.seen, &other.set, &other.seen);
        self.register.merge(&other.register);
        merge_max(&mut self.seen, &other.seen);
    }
    /// Returns whether this state includes every update in `other`.
    pub fn covers(&self, other: &State) -> bool {
        other.seen.iter().all(|(node, other_count)| count(&self.seen, *node) >= *other_count)
    }
    /// Returns the user-visible values.
    pub fn values(&self) -> Values {
        Values {
            counter: self.counter.value(),
            stock: self.stock.value(),
            set: self.set.elements().into(),
            register: self.register.value(),
        }
    }
    /// Returns a digest of the whole state.
    pub fn digest(&self) -> u64 {
        let mut digest = Digest::default();
        self.hash(&mut digest);
        digest.finish()
    }
}

/// A message between replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Gossips the sender's whole state.
    Merge(Rc<State>),
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        "Merge"
    }
    fn label(&self) -> String {
        tr!("replica state")
    }
    fn form(&self) -> MessageRole {
        MessageRole::Beat
    }
    fn bytes(&self) -> u32 {
        let Message::Merge(state) = self;
        let rows = state.seen.len() + state.counter.0.len() + state.stock.plus.0.len() + state.stock.minus.0.len();
        let keyed_rows: usize = state.keyed.0.values().map(|counter| counter.0.len()).sum();
        (32 + 12 * rows + 16 * keyed_rows + 20 * state.set.tags.len()) as u32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let Message::Merge(state) = self;
        let values = state.values();
        vec![
            ("updates", state.seen.values().sum::<u64>().to_string()),
            ("counter", values.counter.to_string()),
            ("stock", values.stock.to_string()),
            ("elements", values.set.len().to_string()),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{RngPurpose, RngStream};

    const OPTIONS: CrdtOptions = CrdtOptions { counting: CounterMerge::Merge, removing: SetKind::Observed };
    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);

    fn random_update(rng: &mut RngStream) -> Update {
        match rng.below(5) {
            0 => Update::Count(1 + rng.below(3)),
            1 => Update::Change(rng.below(7) as i64 - 3),
            2 => Update::Insert(rng.below(4)),
            3 => Update::Remove(rng.below(4)),
            _ => Update::Write { at: rng.below(50), value: rng.below(1_000) },
        }
    }

    /// Returns three replicas after a random sequence of updates and merges.
    fn random_states(rng: &mut RngStream, options: CrdtOptions) -> [State; 3] {
        let mut states = [State::default(), State::default(), State::default()];
        for _ in 0..rng.below(40) {
            let me = rng.below(3) as usize;
            if rng.below(3) == 0 {
                let other = states[rng.below(3) as usize].clone();
                states[me].merge(&other, options);
            } else {
                let (timestamp, update) = (rng.below(1_000), random_update(rng));
                states[me].update(NodeId(me as u32), timestamp, update, options);
            }
        }
        states
    }

    fn merged(state: &State, other: &State) -> State {
        let mut state = state.clone();
        state.merge(other, OPTIONS);
        state
    }

    #[test]
    fn merge_is_a_semilattice_join() {
        let mut rng = RngStream::new(3, RngPurpose::Faults);
        for _ in 0..3_000 {
            let [a, b, c] = random_states(&mut rng, OPTIONS);
            assert_eq!(merged(&a, &b), merged(&b, &a), "commutative");
            assert_eq!(merged(&merged(&a, &b), &c), merged(&a, &merged(&b, &c)), "associative");
            assert_eq!(merged(&a, &a), a, "idempotent");
            assert!(merged(&a, &b).covers(&a) && merged(&a, &b).covers(&b), "an upper bound");
            assert_eq!(merged(&merged(&a, &b), &b), merged(&a, &b));
            // This must hold even though the random timestamps go backward.
            assert!(!a.covers(&b) || merged(&a, &b) == a, "merging a covered state changes nothing");
        }
    }

    #[test]
    fn concurrent_add_wins_and_observed_add_is_removed() {
        let (mut a, mut b) = (State::default(), State::default());
        a.update(A, 0, Update::Insert(7), OPTIONS);
        b.merge(&a, OPTIONS);
        // One replica removes the element while the other concurrently adds it again.
        a.update(A, 0, Update::Insert(7), OPTIONS);
        b.update(B, 0, Update::Remove(7), OPTIONS);
        assert!(merged(&a, &b).set.contains(7) && merged(&b, &a).set.contains(7));
        a.merge(&b, OPTIONS);
        a.update(A, 0, Update::Remove(7), OPTIONS);
        assert!(!merged(&b, &a).set.contains(7));
        // A removed element can be added again, except in a two-phase set.
        for (removing, is_present) in [(SetKind::Observed, true), (SetKind::ForEver, false)] {
            let options = CrdtOptions { removing, ..OPTIONS };
            let mut c = State::default();
            c.update(A, 0, Update::Insert(7), options);
            c.update(A, 0, Update::Remove(7), options);
            c.update(A, 0, Update::Insert(7), options);
            assert_eq!(c.set.contains(7), is_present);
        }
    }

    #[test]
    fn concurrent_increments_add_up_unless_overwritten() {
        for (counting, sum) in [(CounterMerge::Merge, 5), (CounterMerge::Overwrite, 3)] {
            let options = CrdtOptions { counting, ..OPTIONS };
            let (mut a, mut b) = (State::default(), State::default());
            a.update(A, 10, Update::Count(2), options);
            b.update(B, 20, Update::Count(3), options);
            b.update(B, 21, Update::Change(-4), options);
            a.merge(&b, options);
            b.merge(&a, options);
            assert_eq!((a.values().counter, b.values().counter, a.values().stock), (sum, sum, -4));
        }
    }

    #[test]
    fn lww_register_breaks_ties_by_replica_id() {
        let (mut a, mut b) = (LwwRegister::default(), LwwRegister::default());
        a.write(A, 5, 1);
        b.write(B, 5, 2);
        let (mut c, mut d) = (a.clone(), b.clone());
        c.merge(&b);
        d.merge(&a);
        assert_eq!((c.value(), d.value()), (Some(2), Some(2)));
        // A write with an older timestamp has no effect.
        c.write(A, 4, 3);
        assert_eq!(c.value(), Some(2));
    }

    #[test]
    fn set_limit_counts_elements_rather_than_tags() {
        let mut set = OrSet::default();
        for replica in 0..MAX_ELEMENTS as u32 {
            set.insert(NodeId(replica), 1, 0);
        }
        for element in 1..=MAX_ELEMENTS as u64 {
            set.insert(NodeId(0), element + 1, element);
        }
        assert_eq!(set.elements(), (0..MAX_ELEMENTS as u64).collect::<Vec<_>>());
    }
}
