//! The contract of a check: it observes a run and reports violations of a property.

use std::rc::Rc;

use crate::sim::{NodeId, RecordId, Scale, Time};

use super::{Doubt, Record, What, World};

/// A promise that was broken.
#[derive(Clone, Debug, PartialEq)]
pub struct Violation {
    /// The check's name in documents.
    pub check: Rc<str>,
    /// When.
    pub at: Time,
    /// The record that broke it.
    pub record: RecordId,
    /// Where.
    pub node: NodeId,
    /// What happened to what: a sentence that names the message, the places and the times.
    pub told: Rc<str>,
    /// The records that show it, oldest first.
    pub evidence: Vec<RecordId>,
}

/// A promise, watched.
pub trait Check {
    /// Its name in documents.
    fn name(&self) -> &str;
    /// What it promises: a sentence.
    fn promise(&self) -> &str;
    /// The events of which at least one must occur for the check to have examined anything. Empty if it reads only the
    /// engine's own records.
    fn events(&self) -> &'static [&'static str] {
        &[]
    }
    /// Returns whether a record is such an event. Until one occurs, the verdict is "not checked".
    fn is_evidence(&self, record: &Record, world: &World) -> bool {
        let _ = world;
        matches!(&record.what, What::Fact(fact) if self.events().contains(&fact.name()))
    }
    /// Looks at one record; `world` is as it is after the event that made it. Breaches go to `found`.
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>);
    /// Looks at the world after an event; `fresh` are its records, all of which were observed.
    fn settle(&mut self, fresh: &[Record], world: &World, found: &mut Vec<Violation>) {
        let _ = (fresh, world, found);
    }
    /// The instant at which it must look even if nothing happens, if there is one.
    fn due(&self) -> Option<Time> {
        None
    }
    /// Observes the records of one event and settles; when it is due then. Not to be written anew: it stands here so that
    /// an event is one call behind `dyn`, and not one for each record.
    fn follow(&mut self, fresh: &[Record], world: &World, found: &mut Vec<Violation>) -> Option<Time> {
        for record in fresh {
            self.observe(record, world, found);
        }
        if !fresh.is_empty() {
            self.settle(fresh, world, found);
        }
        self.due()
    }
    /// That instant has come, and everything of it has happened. [`Check::due`] must lie later afterwards.
    fn on_due(&mut self, world: &World, found: &mut Vec<Violation>) {
        let _ = (world, found);
    }
    /// The run is over: one that judges from time to time judges what has come since.
    fn conclude(&mut self, world: &World, found: &mut Vec<Violation>) {
        let _ = (world, found);
    }
    /// Why it cannot tell whether its promise holds, if it cannot.
    fn doubt(&self) -> Option<Doubt> {
        None
    }
    /// Puts on the scale what a copy of it holds, rather too much than too little, and tells what it shares with others.
    fn weigh(&self, scale: &mut Scale);
    /// A copy, for keyframes.
    fn clone_box(&self) -> Box<dyn Check>;
}

/// A check that documents can name.
#[derive(Clone, Copy)]
pub struct CheckKind {
    /// Its name in documents.
    pub name: &'static str,
    /// That it holds, in a few words.
    pub brief: &'static str,
    /// What it promises.
    pub promise: &'static str,
    /// Makes one.
    pub make: fn() -> Box<dyn Check>,
}
