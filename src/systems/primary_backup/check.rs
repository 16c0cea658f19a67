//! Checks that at most one primary replies at a time (Pb1 of Budhiraja, Marzullo, Schneider and Toueg, 1993), and that
//! a new primary has every acknowledged write.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{NodeId, RecordId, Scale, Table};

/// The check's name in documents.
const NAME: &str = "primary";
const PROPERTY: &str =
    "At most 1 primary serves at a time, and a new primary has every write that was acknowledged earlier.";
/// The maximum number of keys tracked. Writes to more keys make the verdict inconclusive.
pub const KEYS: usize = 65_536;

/// The last acknowledged write to a key. Its log position is a (view, sequence number) pair.
#[derive(Clone, Copy, Debug)]
struct Last {
    place: (u64, u64),
    record: RecordId,
}

#[derive(Clone, Debug, Default)]
pub struct Primary {
    /// The newest view that a primary began to serve, with that primary and the record.
    newest: Option<(u64, NodeId, RecordId)>,
    acknowledged: Rc<Table<u32, Last>>,
    /// The last view for which split brain was reported, so that it is reported once per view.
    told: u64,
    limit: Limit,
}

impl Primary {
    fn serves(&mut self, view: u64, holds: &[(u32, u64, u64)], record: &Record, world: &World) -> Option<Violation> {
        let has = |key: u32| {
            let place = holds.binary_search_by_key(&key, |(known, _, _)| *known).ok()?;
            Some((holds[place].1, holds[place].2))
        };
        let lost = self.acknowledged.iter().find(|(key, last)| has(**key).is_none_or(|place| place < last.place));
        let violation = lost.map(|(key, last)| {
            let me = world.name(record.node);
            let (of, position) = last.place;
            let told = tr!(
                "durability: {me} became primary of view {view} without acknowledged write {position} of view {of} \
                    (key {key})"
            );
            new_violation(record, told, vec![last.record, record.id])
        });
        if self.newest.is_none_or(|(newest, _, _)| newest < view) {
            self.newest = Some((view, record.node, record.id));
        }
        if violation.is_some() {
            // Report the loss once. The next failover is checked only against writes acknowledged from now on.
            self.acknowledged = Rc::default();
        }
        violation
    }

    fn answered(
        &mut self,
        view: u64,
        key: u32,
        written: Option<(u64, u64)>,
        record: &Record,
        world: &World,
    ) -> Option<Violation> {
        if let Some(place) = written
            && !self.limit.reached(self.acknowledged.len() >= KEYS && !self.acknowledged.contains_key(&key), record.at)
        {
            let acknowledged = Rc::make_mut(&mut self.acknowledged);
            if acknowledged.get(&key).is_none_or(|last| last.place < place) {
                acknowledged.insert(key, Last { place, record: record.id });
            }
        }
        let (newest, who, since) = self.newest?;
        if view >= newest || self.told >= newest {
            return None;
        }
        self.told = newest;
        let (me, other) = (world.name(record.node), world.name(who));
        let told = tr!("split brain: {me} replied as primary of view {view} after {other} began serving view {newest}");
        Some(new_violation(record, told, vec![since, record.id]))
    }
}

fn new_violation(record: &Record, told: String, evidence: Vec<RecordId>) -> Violation {
    let (at, node) = (record.at, record.node);
    Violation { check: Rc::from(NAME), at, record: record.id, node, told: Rc::from(told), evidence }
}

impl Check for Primary {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["serves"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Fact(Fact::Serves { view, holds }) => found.extend(self.serves(*view, holds, record, world)),
            What::Fact(Fact::Answered { view, key, written }) => {
                found.extend(self.answered(*view, *key, *written, record, world));
            }
            _ => {}
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        scale.shared(Rc::as_ptr(&self.acknowledged).addr(), self.acknowledged.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "one primary, no lost writes", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(Primary::default())
}
