//! The network's invariant: each sent message arrives once, is lost once for a stated reason, or is still in flight.
//! After every event, sent = arrived + lost + in flight.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{DropReason, MemoryUsage, Payload, RecordId, SortedMap};

const NAME: &str = "messages";
const PROPERTY: &str = "Every sent message is delivered once, lost once, or still in flight.";
/// The maximum number of tracked in-flight messages. With more, checking stops and the verdict is inconclusive.
pub const MAX_TRACKED: usize = 65_536;

const PHANTOM_ARRIVAL: ViolationKind = ViolationKind::new("phantom-arrival");
const PHANTOM_LOSS: ViolationKind = ViolationKind::new("phantom-loss");
const UNACCOUNTED_MESSAGE: ViolationKind = ViolationKind::new("unaccounted-message");

/// The message conservation check. A message is identified by its send record.
#[derive(Clone, Debug, Default)]
struct MessageConservationCheck {
    in_flight: SortedMap<RecordId, ()>,
    sent: u64,
    arrived: u64,
    lost: u64,
    /// The last record that sent, delivered or lost a message.
    last: Option<(RecordId, crate::sim::NodeId)>,
    /// Whether reporting has stopped, because the sum is permanently wrong or the limit was exceeded.
    stopped: bool,
    limit: LimitTracker,
}

impl MessageConservationCheck {
    /// Removes a message from those in flight, and returns whether it was there.
    fn untrack(&mut self, sent: RecordId) -> bool {
        self.in_flight.remove(&sent).is_some()
    }

    fn report_violation(
        kind: ViolationKind,
        record: &Record,
        message: String,
        evidence: Vec<RecordId>,
        violations: &mut Vec<Violation>,
    ) {
        let (at, record, node) = (record.at, record.id, record.node);
        violations.push(Violation { check: Rc::from(NAME), kind, at, record, node, told: Rc::from(message), evidence });
    }
}

impl Check for MessageConservationCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            // A duplicate counts as a separate message.
            RecordKind::Sent { .. } | RecordKind::Duplicated { .. } => {
                self.sent += 1;
                self.in_flight.insert(record.id, ());
                self.stopped |= self.limit.mark_if_full(self.in_flight.len() > MAX_TRACKED, record.at);
            }
            RecordKind::Arrived { from, message, .. } => {
                if self.untrack(record.cause) {
                    self.arrived += 1;
                } else if !self.stopped {
                    let (to, from, name) = (world.name(record.node), world.name(*from), message.name());
                    let message = tr!("{to} received {name} from {from}, but that message was not in flight to it");
                    Self::report_violation(PHANTOM_ARRIVAL, record, message, vec![record.cause, record.id], violations);
                }
            }
            RecordKind::Lost { to, message, why: reason } => {
                // A message without a link was never in flight, and one that dies with its receiver had arrived.
                if self.untrack(record.cause) {
                    self.lost += 1;
                } else if !self.stopped
                    && !matches!(
                        reason,
                        DropReason::NoLink
                            | DropReason::Died
                            | DropReason::Swallowed
                            | DropReason::Shed
                            | DropReason::Recalled
                    )
                {
                    let (to, from, name) = (world.name(*to), world.name(record.node), message.name());
                    let message = tr!("{name} from {from} to {to} was lost, but it was not in flight");
                    Self::report_violation(PHANTOM_LOSS, record, message, vec![record.cause, record.id], violations);
                }
            }
            _ => return,
        }
        self.last = Some((record.id, record.node));
    }
    fn settle(&mut self, _: &[Record], world: &World, violations: &mut Vec<Violation>) {
        let in_flight = world.in_flight() as u64;
        let (tracked, last) = (self.in_flight.len() as u64, self.last.take());
        let Some((record, node)) = last.filter(|_| tracked != in_flight && !self.stopped) else { return };
        self.stopped = true;
        let message = tr!(
            "{} messages were sent or duplicated, {} arrived and {} were lost, but {in_flight} are in flight instead of {tracked}",
            self.sent,
            self.arrived,
            self.lost
        );
        let evidence = self.in_flight.keys().next().copied().into_iter().chain([record]).collect();
        violations.push(Violation {
            check: Rc::from(NAME),
            kind: UNACCOUNTED_MESSAGE,
            at: world.now(),
            record,
            node,
            told: Rc::from(message),
            evidence,
        });
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(500 + self.in_flight.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "every message is accounted for", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(MessageConservationCheck::default())
}
