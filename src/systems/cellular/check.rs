//! Checks that only one tower carries a call, except during handover, and that paging finds every reachable idle phone.

use std::rc::Rc;

use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, Micros, NodeId, RecordId, SortedMap, Status, Time};

use super::protocol::CellularEvent;

const NAME: &str = "cells";
const PROPERTY: &str =
    "No two towers carry the same call for more than 5 s, and paging finds every reachable idle phone.";
/// How long two towers may carry one call.
const MAX_HANDOVER_DURATION: Micros = Micros::secs(5);
/// The grace period after a fault, during which paging may fail.
const GRACE_PERIOD: Micros = Micros::secs(10);
const CHECK_INTERVAL: Micros = Micros::ms(500);
/// The maximum number of calls tracked, and of phones with failed calls. Beyond it, the check is inconclusive.
pub const MAX_TRACKED: usize = 65_536;

const PAGING_FAILED: ViolationKind = ViolationKind::new("paging-failed");
const HANDOVER_OVERLAP: ViolationKind = ViolationKind::new("handover-overlap");

/// A phone and a tower that carries its call.
type Bearer = (NodeId, NodeId);

#[derive(Clone, Debug)]
struct CellularCheck {
    bearers: SortedMap<Bearer, (Time, RecordId)>,
    /// When each phone's call was last blocked, unanswered or dropped.
    last_call_failure: SortedMap<NodeId, Time>,
    last_fault: Time,
    next_check: Time,
    limit: LimitTracker,
}

fn is_healthy(world: &World) -> bool {
    world.nodes().all(|(_, node)| node.status == Status::Up && node.links.iter().all(|link| !link.cut && !link.held))
}

impl Check for CellularCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["carries", "page-lost"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Cellular(CellularEvent::Carries { phone }))
                if !self.limit.mark_if_full(self.bearers.len() >= MAX_TRACKED, record.at) =>
            {
                self.bearers.insert((*phone, record.node), (record.at, record.id));
            }
            RecordKind::Fact(Event::Cellular(CellularEvent::LetsGo { phone })) => {
                self.bearers.remove(&(*phone, record.node));
            }
            RecordKind::Fact(Event::Cellular(CellularEvent::PageLost { phone })) => {
                let stable = record.at.since(self.last_fault) > GRACE_PERIOD;
                let recently_failed =
                    self.last_call_failure.get(phone).is_some_and(|at| record.at.since(*at) <= GRACE_PERIOD);
                // A phone in a call does not respond to paging.
                let busy = self.bearers.keys().any(|(caller, _)| caller == phone);
                if stable && !recently_failed && !busy && is_healthy(world) && world.node(*phone).is_some() {
                    let description =
                        tr!("{} failed to page reachable phone {}", world.name(record.node), world.name(*phone));
                    let (at, node, evidence) = (record.at, record.node, vec![record.id]);
                    let (check, description) = (Rc::from(NAME), Rc::from(description));
                    violations.push(Violation {
                        check,
                        kind: PAGING_FAILED,
                        at,
                        record: record.id,
                        node,
                        told: description,
                        evidence,
                    });
                }
            }
            RecordKind::Measure { name: "blocked" | "unanswered" | "dropped", .. }
                if !self.limit.mark_if_full(self.last_call_failure.len() >= MAX_TRACKED, record.at) =>
            {
                self.last_call_failure.insert(record.node, record.at);
            }
            RecordKind::Crashed { .. } => {
                self.last_fault = record.at;
                self.bearers.retain(|(_, tower), _| *tower != record.node);
            }
            RecordKind::Lost { .. } | RecordKind::Restarted | RecordKind::Resumed | RecordKind::Dialled { .. } => {
                self.last_fault = record.at
            }
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.next_check)
    }
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let now = world.now();
        self.next_check = now + CHECK_INTERVAL;
        if !is_healthy(world) {
            self.last_fault = now;
        }
        let mut reported: Vec<Bearer> = Vec::new();
        let mut previous: Option<(Bearer, Time, RecordId)> = None;
        for (bearer, (since, record)) in self.bearers.iter() {
            if let Some((other, other_since, other_record)) = previous.filter(|(other, ..)| other.0 == bearer.0) {
                let overlap_start = other_since.max(*since).max(self.last_fault);
                if now.since(overlap_start) > MAX_HANDOVER_DURATION {
                    reported.push(if other_since < *since { other } else { *bearer });
                    let description = tr!(
                        "{} and {} have both carried the call of {} for more than 5 s",
                        world.name(other.1),
                        world.name(bearer.1),
                        world.name(bearer.0)
                    );
                    let (check, description) = (Rc::from(NAME), Rc::from(description));
                    let evidence = vec![other_record, *record];
                    violations.push(Violation {
                        check,
                        kind: HANDOVER_OVERLAP,
                        at: now,
                        record: *record,
                        node: bearer.1,
                        told: description,
                        evidence,
                    });
                }
            }
            previous = Some((*bearer, *since, *record));
        }
        // Report each violation once.
        self.bearers.retain(|bearer, _| !reported.contains(bearer));
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut MemoryUsage) {
        scale.add_exclusive(500 + self.bearers.bytes() + self.last_call_failure.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "one tower per call, paging succeeds", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(CellularCheck {
        bearers: SortedMap::new(),
        last_call_failure: SortedMap::new(),
        last_fault: Time::ZERO,
        next_check: Time::ZERO + CHECK_INTERVAL,
        limit: LimitTracker::default(),
    })
}
