//! Checks that only one tower carries a call, except during handover, and that paging finds every reachable idle phone.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{Micros, NodeId, RecordId, Scale, Status, Table, Time};

use super::protocol::Told;

const NAME: &str = "cells";
const PROMISE: &str =
    "No two towers carry the same call for more than 5 s, and paging finds every reachable idle phone.";
/// How long two towers may carry one call.
const HANDOVER: Micros = Micros::secs(5);
/// The grace period after a fault, during which paging may fail.
const GRACE_PERIOD: Micros = Micros::secs(10);
const EVERY: Micros = Micros::ms(500);
/// The maximum number of calls tracked, and of phones with failed calls. Beyond it, the check is inconclusive.
pub const WATCHED: usize = 65_536;

/// A phone and a tower that carries its call.
type Carried = (NodeId, NodeId);

#[derive(Clone, Debug)]
struct Cells {
    carried: Table<Carried, (Time, RecordId)>,
    /// When each phone's call was last blocked, unanswered or dropped.
    refused: Table<NodeId, Time>,
    last_fault: Time,
    due: Time,
    limit: Limit,
}

fn is_healthy(world: &World) -> bool {
    world.nodes().all(|(_, node)| node.status == Status::Up && node.links.iter().all(|link| !link.cut && !link.held))
}

impl Check for Cells {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["carries", "page-lost"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Fact(Fact::Cellular(Told::Carries { phone }))
                if !self.limit.reached(self.carried.len() >= WATCHED, record.at) =>
            {
                self.carried.insert((*phone, record.node), (record.at, record.id));
            }
            What::Fact(Fact::Cellular(Told::LetsGo { phone })) => {
                self.carried.remove(&(*phone, record.node));
            }
            What::Fact(Fact::Cellular(Told::PageLost { phone })) => {
                let quiet = record.at.since(self.last_fault) > GRACE_PERIOD;
                let refused = self.refused.get(phone).is_some_and(|at| record.at.since(*at) <= GRACE_PERIOD);
                // A phone in a call does not respond to paging.
                let busy = self.carried.keys().any(|(who, _)| who == phone);
                if quiet && !refused && !busy && is_healthy(world) && world.node(*phone).is_some() {
                    let told = tr!("{} failed to page reachable phone {}", world.name(record.node), world.name(*phone));
                    let (at, node, evidence) = (record.at, record.node, vec![record.id]);
                    let (check, told) = (Rc::from(NAME), Rc::from(told));
                    found.push(Violation { check, at, record: record.id, node, told, evidence });
                }
            }
            What::Measure { name: "blocked" | "unanswered" | "dropped", .. }
                if !self.limit.reached(self.refused.len() >= WATCHED, record.at) =>
            {
                self.refused.insert(record.node, record.at);
            }
            What::Crashed { .. } => {
                self.last_fault = record.at;
                self.carried.retain(|(_, tower), _| *tower != record.node);
            }
            What::Lost { .. } | What::Restarted | What::Resumed | What::Dialled { .. } => self.last_fault = record.at,
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.due)
    }
    fn on_due(&mut self, world: &World, found: &mut Vec<Violation>) {
        let now = world.now();
        self.due = now + EVERY;
        if !is_healthy(world) {
            self.last_fault = now;
        }
        let mut reported: Vec<Carried> = Vec::new();
        let mut before: Option<(Carried, Time, RecordId)> = None;
        for (carried, (since, record)) in self.carried.iter() {
            if let Some((other, earlier, first)) = before.filter(|(other, ..)| other.0 == carried.0) {
                let both = earlier.max(*since).max(self.last_fault);
                if now.since(both) > HANDOVER {
                    reported.push(if earlier < *since { other } else { *carried });
                    let told = tr!(
                        "{} and {} have both carried the call of {} for more than 5 s",
                        world.name(other.1),
                        world.name(carried.1),
                        world.name(carried.0)
                    );
                    let (check, told) = (Rc::from(NAME), Rc::from(told));
                    let evidence = vec![first, *record];
                    found.push(Violation { check, at: now, record: *record, node: carried.1, told, evidence });
                }
            }
            before = Some((*carried, *since, *record));
        }
        // Report each violation once.
        self.carried.retain(|carried, _| !reported.contains(carried));
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        scale.own(500 + self.carried.bytes() + self.refused.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "one tower per call, paging succeeds", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Cells {
        carried: Table::new(),
        refused: Table::new(),
        last_fault: Time::ZERO,
        due: Time::ZERO + EVERY,
        limit: Limit::default(),
    })
}
