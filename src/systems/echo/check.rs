//! Invariant: a node receives replies only to pings that it has sent.

use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::MemoryUsage;

pub(super) const STRAY_REPLY: ViolationKind = ViolationKind::new("stray-reply");

pub(super) const CHECK: CheckKind = CheckKind {
    name: "echo",
    brief: "no reply without a ping",
    promise: "A node receives replies only to pings that it has sent.",
    make: || Box::new(NoStrayReply),
};

#[derive(Clone)]
struct NoStrayReply;

impl Check for NoStrayReply {
    fn name(&self) -> &str {
        CHECK.name
    }

    fn promise(&self) -> &str {
        CHECK.promise
    }

    fn events(&self) -> &'static [&'static str] {
        &["echoed"]
    }

    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        if let RecordKind::Fact(Event::Echo(echoed)) = &record.what
            && echoed.number > echoed.sent
        {
            violations.push(Violation {
                check: CHECK.name.into(),
                kind: STRAY_REPLY,
                at: record.at,
                record: record.id,
                node: record.node,
                told: tr!("{} never sent ping {}", world.name(record.node), echoed.number).into(),
                evidence: vec![record.cause, record.id],
            });
        }
    }

    fn weigh(&self, _: &mut MemoryUsage) {}

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
