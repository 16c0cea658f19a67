//! The contract of a check: it observes a run and reports violations of a property.

use std::rc::Rc;

use crate::sim::{MemoryUsage, NodeId, RecordId, Time};

use super::{Inconclusive, Record, RecordKind, World};

/// The cause of a [`Violation`]. Each check declares a constant for every cause that it can detect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ViolationKind(&'static str);

impl ViolationKind {
    /// Declares a cause. The name is in kebab-case, and never changes, because JSON output contains it.
    pub const fn new(name: &'static str) -> ViolationKind {
        ViolationKind(name)
    }

    /// Returns the stable name, such as `split-brain`.
    pub const fn name(self) -> &'static str {
        self.0
    }
}

/// A violation of a property.
#[derive(Clone, Debug, PartialEq)]
pub struct Violation {
    /// The check's name in documents.
    pub check: Rc<str>,
    /// The cause. Match on this rather than on the explanation, whose wording and language can change.
    pub kind: ViolationKind,
    pub at: Time,
    /// The record that violated the property.
    pub record: RecordId,
    pub node: NodeId,
    /// A one-sentence explanation that names the message, nodes and times.
    pub told: Rc<str>,
    /// The records that show it, oldest first.
    pub evidence: Vec<RecordId>,
}

/// A monitor for one property.
pub trait Check {
    /// Its name in documents.
    fn name(&self) -> &str;
    /// Returns the property as a sentence.
    fn promise(&self) -> &str;
    /// The events of which at least one must occur for the check to have examined anything. Empty if it reads only the
    /// engine's own records.
    fn events(&self) -> &'static [&'static str] {
        &[]
    }
    /// Returns whether a record is such an event. Until one occurs, the verdict is "not checked".
    fn is_evidence(&self, record: &Record, world: &World) -> bool {
        let _ = world;
        matches!(&record.what, RecordKind::Fact(event) if self.events().contains(&event.name()))
    }
    /// Observes one record and appends any violations. `world` is the state after the record's event.
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>);
    /// Inspects the world after an event. `records` holds the event's records, which have all been observed.
    fn settle(&mut self, records: &[Record], world: &World, violations: &mut Vec<Violation>) {
        let _ = (records, world, violations);
    }
    /// Returns the time at which [`Check::on_due`] must run even if nothing else happens.
    fn due(&self) -> Option<Time> {
        None
    }
    /// Observes one event's records, calls `settle` and returns `due`. Do not override it: it exists so that an event
    /// costs one dynamic call instead of one per record.
    fn follow(&mut self, records: &[Record], world: &World, violations: &mut Vec<Violation>) -> Option<Time> {
        for record in records {
            self.observe(record, world, violations);
        }
        if !records.is_empty() {
            self.settle(records, world, violations);
        }
        self.due()
    }
    /// Called at the due time, after all events at that time. It must move [`Check::due`] forward.
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let _ = (world, violations);
    }
    /// Called at the end of the run, so that a periodic check can examine what remains.
    fn conclude(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let _ = (world, violations);
    }
    /// Returns the reason if the check is inconclusive.
    fn doubt(&self) -> Option<Inconclusive> {
        None
    }
    /// Returns why the check has had nothing to examine, if the input that it reads is optional.
    fn omission(&self) -> Option<&'static str> {
        None
    }
    /// Returns whether a test may end this run once its nemesis has stopped, because the nodes have recovered.
    fn ends_test(&self) -> bool {
        false
    }
    /// Returns whether the check searches the history at intervals. It then detects a violation at an unrelated record,
    /// and only the evidence locates it.
    fn is_periodic(&self) -> bool {
        false
    }
    /// Returns the limit that the check applies, as a short phrase, if a setting gives it.
    fn limit(&self, world: &World) -> Option<String> {
        let _ = world;
        None
    }
    /// Adds the check's memory use to `usage`, marking shared data. Prefer to overestimate.
    fn weigh(&self, usage: &mut MemoryUsage);
    /// Clones the check for a snapshot.
    fn clone_box(&self) -> Box<dyn Check>;
}

/// A check that documents can name.
#[derive(Clone, Copy)]
pub struct CheckKind {
    /// Its name in documents.
    pub name: &'static str,
    /// The property in a few words.
    pub brief: &'static str,
    /// The property as a sentence.
    pub promise: &'static str,
    /// Creates the check.
    pub make: fn() -> Box<dyn Check>,
}
