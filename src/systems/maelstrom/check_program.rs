//! Invariant: no program is stopped by an error, a limit or a violation of the protocol.

use crate::js::StopCause;
use crate::model::program::ProgramEvent;
use crate::model::{Check, CheckKind, Event, Inconclusive, Record, RecordKind, Violation, World};
use crate::sim::MemoryUsage;

pub(super) const CHECK: CheckKind = CheckKind {
    name: "no-program-errors",
    brief: "the program runs without errors",
    promise: "No program stops with an error, exceeds a limit or sends an invalid message.",
    make: || Box::new(NoErrors(None)),
};

#[derive(Clone)]
struct NoErrors(Option<Inconclusive>);

impl Check for NoErrors {
    fn name(&self) -> &str {
        CHECK.name
    }

    fn promise(&self) -> &str {
        CHECK.promise
    }

    fn events(&self) -> &'static [&'static str] {
        &["program-started"]
    }

    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let RecordKind::Fact(Event::Program(ProgramEvent::Stopped(error))) = &record.what else { return };
        if error.kind.name() == StopCause::Unavailable.keyword() {
            self.0.get_or_insert(Inconclusive { since: record.at, why: "the program could not be run" });
            return;
        }
        violations.push(Violation {
            check: CHECK.name.into(),
            kind: error.kind,
            at: record.at,
            record: record.id,
            node: record.node,
            told: tr!("{} stopped: {}", world.name(record.node), error.with_location()).into(),
            evidence: vec![record.cause, record.id],
        });
    }

    fn doubt(&self) -> Option<Inconclusive> {
        self.0
    }

    fn weigh(&self, _: &mut MemoryUsage) {}

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
