//! Checks that at most one primary replies at a time (Pb1 of Budhiraja, Marzullo, Schneider and Toueg, 1993), and that
//! a new primary has every acknowledged write.

use std::rc::Rc;

use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap};

/// The check's name in documents.
const NAME: &str = "primary";
const PROPERTY: &str =
    "At most 1 primary serves at a time, and a new primary has every write that was acknowledged earlier.";
/// The maximum number of keys tracked. Writes to more keys make the verdict inconclusive.
pub const MAX_KEYS: usize = 65_536;

const LOST_WRITE: ViolationKind = ViolationKind::new("lost-write");
const SPLIT_BRAIN: ViolationKind = ViolationKind::new("split-brain");

/// The last acknowledged write to a key. Its log position is a (view, sequence number) pair.
#[derive(Clone, Copy, Debug)]
struct AcknowledgedWrite {
    position: (u64, u64),
    record: RecordId,
}

#[derive(Clone, Debug, Default)]
pub struct PrimaryCheck {
    /// The newest view that a primary began to serve, with that primary and the record.
    latest_view: Option<(u64, NodeId, RecordId)>,
    acknowledged: Rc<SortedMap<u32, AcknowledgedWrite>>,
    /// The last view for which split brain was reported, so that it is reported once per view.
    reported_view: u64,
    limit: LimitTracker,
}

impl PrimaryCheck {
    fn on_serving(
        &mut self,
        view: u64,
        writes: &[(u32, u64, u64)],
        record: &Record,
        world: &World,
    ) -> Option<Violation> {
        let position_of = |key: u32| {
            let index = writes.binary_search_by_key(&key, |(other_key, _, _)| *other_key).ok()?;
            Some((writes[index].1, writes[index].2))
        };
        let lost = self
            .acknowledged
            .iter()
            .find(|(key, last)| position_of(**key).is_none_or(|position| position < last.position));
        let violation = lost.map(|(key, last)| {
            let node_name = world.name(record.node);
            let (write_view, position) = last.position;
            let description = tr!(
                "durability: {node_name} became primary of view {view} without acknowledged write {position} of view {write_view} \
                    (key {key})"
            );
            new_violation(LOST_WRITE, record, description, vec![last.record, record.id])
        });
        if self.latest_view.is_none_or(|(latest_view, _, _)| latest_view < view) {
            self.latest_view = Some((view, record.node, record.id));
        }
        if violation.is_some() {
            // Report the loss once. The next failover is checked only against writes acknowledged from now on.
            self.acknowledged = Rc::default();
        }
        violation
    }

    fn on_reply(
        &mut self,
        view: u64,
        key: u32,
        written: Option<(u64, u64)>,
        record: &Record,
        world: &World,
    ) -> Option<Violation> {
        if let Some(position) = written
            && !self
                .limit
                .mark_if_full(self.acknowledged.len() >= MAX_KEYS && !self.acknowledged.contains_key(&key), record.at)
        {
            let acknowledged = Rc::make_mut(&mut self.acknowledged);
            if acknowledged.get(&key).is_none_or(|last| last.position < position) {
                acknowledged.insert(key, AcknowledgedWrite { position, record: record.id });
            }
        }
        let (latest_view, primary, serving_record) = self.latest_view?;
        if view >= latest_view || self.reported_view >= latest_view {
            return None;
        }
        self.reported_view = latest_view;
        let (node_name, other) = (world.name(record.node), world.name(primary));
        let description = tr!(
            "split brain: {node_name} replied as primary of view {view} after {other} began serving view {latest_view}"
        );
        Some(new_violation(SPLIT_BRAIN, record, description, vec![serving_record, record.id]))
    }
}

fn new_violation(kind: ViolationKind, record: &Record, description: String, evidence: Vec<RecordId>) -> Violation {
    let (at, node) = (record.at, record.node);
    Violation { check: Rc::from(NAME), kind, at, record: record.id, node, told: Rc::from(description), evidence }
}

impl Check for PrimaryCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["serves"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Serves { view, holds: writes }) => {
                violations.extend(self.on_serving(*view, writes, record, world))
            }
            RecordKind::Fact(Event::Answered { view, key, written }) => {
                violations.extend(self.on_reply(*view, *key, *written, record, world));
            }
            _ => {}
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_shared(Rc::as_ptr(&self.acknowledged).addr(), self.acknowledged.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "one primary, no lost writes", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(PrimaryCheck::default())
}
