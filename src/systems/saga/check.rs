//! Checks the saga guarantee (Garcia-Molina and Salem 1987, section 1): either T1 … Tn, or T1 … Tj followed by Cj … C1.
//! Also checks that each saga conserves money.
//!
//! A saga must end within [`ENDED_WITHIN`] of its start or of the end of the last failure, whichever is later.

use std::rc::Rc;

use crate::common::check_support::{has_fault, is_disruption_or_loss};
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, Micros, NodeId, RecordId, SortedMap, Time};

use super::protocol::{SagaEvent, SagaId};

const NAME: &str = "saga";
const PROPERTY: &str = "Within 20 s after the last failure ends, every saga either completes all steps or compensates \
    each completed step exactly once, in reverse order. Money is conserved.";
/// Maximum number of sagas tracked. The oldest finished saga is evicted first.
pub const MAX_TRACKED: usize = 512;
/// How long after the end of the last failure a saga must have ended.
pub const ENDED_WITHIN: Micros = Micros::secs(20);
/// The interval between checks for overdue sagas.
const CHECK_INTERVAL: Micros = Micros::secs(1);

const REPEATED_STEP: ViolationKind = ViolationKind::new("repeated-step");
const REPEATED_COMPENSATION: ViolationKind = ViolationKind::new("repeated-compensation");
const COMPENSATION_OUT_OF_ORDER: ViolationKind = ViolationKind::new("compensation-out-of-order");
const MISSING_STEP: ViolationKind = ViolationKind::new("missing-step");
const MISSING_COMPENSATION: ViolationKind = ViolationKind::new("missing-compensation");
const UNBALANCED_SAGA: ViolationKind = ViolationKind::new("unbalanced-saga");
const UNFINISHED_SAGA: ViolationKind = ViolationKind::new("unfinished-saga");

/// The observed state of a saga.
#[derive(Clone, Debug)]
struct ObservedSaga {
    steps: u32,
    started_at: Time,
    record: RecordId,
    /// The services with a committed, uncompensated step, in commit order.
    committed: Vec<NodeId>,
    /// The services that have compensated their step.
    compensated: Vec<NodeId>,
    net_change: i64,
    ended: bool,
    /// Whether a violation has already been reported for this saga.
    reported: bool,
    /// Whether the coordinator has crashed since the saga began, perhaps before the saga was in its log.
    interrupted: bool,
}

impl ObservedSaga {
    /// Returns whether the saga still has to end. One that a crash erased before its first step has had no effect.
    fn is_open(&self) -> bool {
        let has_effects = !self.committed.is_empty() || !self.compensated.is_empty();
        !self.ended && !self.reported && (has_effects || !self.interrupted)
    }
}

#[derive(Clone, Debug)]
struct SagaCheck {
    sagas: SortedMap<SagaId, Rc<ObservedSaga>>,
    /// The time of the last failure or repair.
    last_fault: Time,
    next_check: Time,
    limit: LimitTracker,
}

impl SagaCheck {
    fn on_event(&mut self, record: &Record, event: &SagaEvent, world: &World) -> Option<Violation> {
        if let SagaEvent::Began { saga, steps } = event {
            if self.sagas.len() >= MAX_TRACKED {
                let finished = self.sagas.iter().filter(|(_, observed)| !observed.is_open());
                let oldest = finished.min_by_key(|(_, observed)| observed.record).map(|(saga, _)| *saga);
                self.limit.mark_if_full(oldest.is_none(), record.at);
                self.sagas.remove(&oldest?);
            }
            let (started_at, record, steps) = (record.at, record.id, *steps);
            let (committed, compensated) = (Vec::new(), Vec::new());
            self.sagas.insert(
                *saga,
                Rc::new(ObservedSaga {
                    steps,
                    started_at,
                    record,
                    committed,
                    compensated,
                    net_change: 0,
                    ended: false,
                    reported: false,
                    interrupted: false,
                }),
            );
            return None;
        }
        let (SagaEvent::Did { saga, .. }
        | SagaEvent::Declined { saga }
        | SagaEvent::Undid { saga, .. }
        | SagaEvent::Ended { saga, .. }) = event
        else {
            return None;
        };
        let observed = Rc::make_mut(self.sagas.get_mut(saga)?);
        let (node, node_name) = (record.node, world.name(record.node));
        let problem = match event {
            SagaEvent::Did { change, .. } => {
                let is_repeat = observed.committed.contains(&node) || observed.compensated.contains(&node);
                observed.committed.push(node);
                observed.net_change += change;
                is_repeat.then(|| (REPEATED_STEP, tr!("{node_name} executes its step of {saga} twice")))
            }
            SagaEvent::Undid { change, .. } => {
                observed.net_change += change;
                let last = observed.committed.last().copied();
                let index = observed.committed.iter().position(|other| *other == node);
                index.map(|index| observed.committed.remove(index));
                let is_repeat = observed.compensated.contains(&node);
                observed.compensated.push(node);
                match last {
                    _ if is_repeat => Some((
                        REPEATED_COMPENSATION,
                        tr!("{node_name} compensates its step of {saga} twice, applying {change:+} again"),
                    )),
                    Some(last) if last != node => Some((
                        COMPENSATION_OUT_OF_ORDER,
                        tr!("{node_name} compensates {saga} before the later step at {}", world.name(last)),
                    )),
                    _ => None,
                }
            }
            SagaEvent::Ended { whole: completed, .. } => {
                observed.ended = true;
                match completed {
                    true if observed.committed.len() != observed.steps as usize => Some((
                        MISSING_STEP,
                        tr!("{saga} completes with only {} of {} steps done", observed.committed.len(), observed.steps),
                    )),
                    false if !observed.committed.is_empty() => Some((
                        MISSING_COMPENSATION,
                        tr!("{saga} ends with the step at {} not compensated", world.name(observed.committed[0])),
                    )),
                    _ if observed.net_change != 0 => Some((
                        UNBALANCED_SAGA,
                        tr!("money: {saga} changes the total balance by {}", observed.net_change),
                    )),
                    _ => None,
                }
            }
            _ => None,
        };
        let (kind, description) = problem.filter(|_| !observed.reported)?;
        observed.reported = true;
        Some(violation(kind, record.at, record.id, node, &world.expand_names(&description), observed))
    }
}

fn violation(
    kind: ViolationKind,
    at: Time,
    record: RecordId,
    node: NodeId,
    description: &str,
    observed: &ObservedSaga,
) -> Violation {
    let mut evidence = vec![observed.record, record];
    evidence.dedup();
    Violation { check: Rc::from(NAME), kind, at, record, node, told: Rc::from(description), evidence }
}

impl Check for SagaCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["saga-began"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Saga(event)) => violations.extend(self.on_event(record, event, world)),
            RecordKind::Crashed { .. } => {
                self.last_fault = record.at;
                for (saga, observed) in self.sagas.iter_mut() {
                    if saga.coordinator == record.node && observed.is_open() {
                        Rc::make_mut(observed).interrupted = true;
                    }
                }
            }
            kind if is_disruption_or_loss(kind) => self.last_fault = record.at,
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.next_check)
    }
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        let now = world.now();
        self.next_check = now + CHECK_INTERVAL;
        let last_fault = self.last_fault;
        let is_overdue = |observed: &ObservedSaga| {
            observed.is_open() && now.since(observed.started_at.max(last_fault)) > ENDED_WITHIN
        };
        if !self.sagas.values().any(|observed| is_overdue(observed)) {
            return;
        }
        if has_fault(world) {
            self.last_fault = now;
            return;
        }
        for (saga, observed) in self.sagas.iter_mut().filter(|(_, observed)| is_overdue(observed)) {
            let observed = Rc::make_mut(observed);
            observed.reported = true;
            let progress = (observed.committed.len(), observed.steps);
            let description = tr!(
                "{saga} has not ended within {ENDED_WITHIN} after the last failure: {} of {} steps are done",
                progress.0,
                progress.1
            );
            violations.push(violation(
                UNFINISHED_SAGA,
                now,
                observed.record,
                saga.coordinator,
                &world.expand_names(&description),
                observed,
            ));
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(1_000 + self.sagas.len() * 200);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "every saga completes or is compensated", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(SagaCheck {
        sagas: SortedMap::new(),
        last_fault: Time::ZERO,
        next_check: Time(CHECK_INTERVAL.0),
        limit: LimitTracker::default(),
    })
}
