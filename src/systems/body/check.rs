//! Checks conservation of substances: every organ's ledger balances, and no organ receives more than was sent to it.
//!
//! Organs keep their own ledgers, so the check compares them with the observed messages. The reported inflow must not
//! exceed what was sent to the organ minus what was lost, and the reported outflow must equal what the organ sent.

use std::rc::Rc;

use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Message, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap, Time};

use super::protocol::{Content, Ledger, Message as Body, SUBSTANCES};

const NAME: &str = "flows";
const PROPERTY: &str =
    "Oxygen, carbon dioxide, sugar and urea are conserved: an organ uses, sends or holds all it receives or produces.";
/// The maximum number of organs tracked. Beyond it, the check is inconclusive.
pub const MAX_ORGANS: usize = 1_024;

const UNBALANCED_LEDGER: ViolationKind = ViolationKind::new("unbalanced-ledger");
const EXCESS_INFLOW: ViolationKind = ViolationKind::new("excess-inflow");
const MISREPORTED_OUTFLOW: ViolationKind = ViolationKind::new("misreported-outflow");

#[derive(Clone, Debug, Default)]
struct ObservedFlows {
    /// The total sent to the organ, minus losses.
    inbound: Content,
    /// The total that the organ has sent since it started.
    sent: Content,
    /// The record of the organ's latest ledger.
    last_ledger: Option<RecordId>,
}

#[derive(Clone, Debug, Default)]
struct MassBalanceCheck {
    organs: Rc<SortedMap<NodeId, ObservedFlows>>,
    limit: LimitTracker,
}

fn blood_content(message: &Message) -> Option<&Content> {
    match message {
        Message::Body(Body::Blood { content, .. }) => Some(content),
        _ => None,
    }
}

impl MassBalanceCheck {
    fn organ_mut(&mut self, node: NodeId, at: Time) -> Option<&mut ObservedFlows> {
        let organs = Rc::make_mut(&mut self.organs);
        (!self.limit.mark_if_full(organs.len() >= MAX_ORGANS && !organs.contains_key(&node), at))
            .then(|| organs.or_default(node))
    }

    /// Describes the discrepancy in an organ's ledger, if there is one.
    fn find_discrepancy(&self, node: NodeId, ledger: &Ledger, world: &World) -> Option<(ViolationKind, String)> {
        let name = world.name(node);
        if let Some((substance, imbalance)) = ledger.imbalance() {
            let (label, amount) = (substance.name(), imbalance.unsigned_abs());
            let direction = if imbalance > 0 { "more than it received" } else { "less than it received" };
            return Some((UNBALANCED_LEDGER, tr!("{name} accounts for {amount} units of {label} {direction}")));
        }
        let flows = self.organs.get(&node)?;
        for substance in SUBSTANCES {
            let (inflow, inbound) = (ledger.brought.get(substance), flows.inbound.get(substance));
            if inflow > inbound {
                let excess = inflow - inbound;
                return Some((
                    EXCESS_INFLOW,
                    tr!("{name} received {excess} more units of {} than were sent to it", substance.name()),
                ));
            }
            let (outflow, sent) = (ledger.took.get(substance), flows.sent.get(substance));
            if outflow != sent {
                return Some((
                    MISREPORTED_OUTFLOW,
                    tr!("{name} reports an outflow of {outflow} units of {} but sent {sent}", substance.name()),
                ));
            }
        }
        None
    }
}

impl Check for MassBalanceCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["books"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Sent { to, message, .. } => {
                let Some(content) = blood_content(message).copied() else { return };
                if let Some(flows) = self.organ_mut(record.node, record.at) {
                    flows.sent.add_all(&content);
                }
                if let Some(flows) = self.organ_mut(*to, record.at) {
                    flows.inbound.add_all(&content);
                }
            }
            RecordKind::Lost { to, message, .. } => {
                let Some(content) = blood_content(message).copied() else { return };
                if let Some(flows) = self.organ_mut(*to, record.at) {
                    for substance in SUBSTANCES {
                        flows.inbound.take(substance, content.get(substance));
                    }
                }
            }
            // A restarted organ has a new ledger, but blood in flight can still reach it, so keep its inbound total.
            RecordKind::Booted => {
                if let Some(flows) = self.organ_mut(record.node, record.at) {
                    flows.sent = Content::default();
                }
            }
            RecordKind::Fact(Event::Books(ledger)) => {
                let discrepancy = self.find_discrepancy(record.node, ledger, world);
                let previous =
                    self.organ_mut(record.node, record.at).and_then(|flows| flows.last_ledger.replace(record.id));
                if let Some((kind, description)) = discrepancy {
                    violations.push(Violation {
                        check: Rc::from(NAME),
                        kind,
                        at: record.at,
                        record: record.id,
                        node: record.node,
                        told: Rc::from(description),
                        evidence: previous.into_iter().chain([record.id]).collect(),
                    });
                }
            }
            _ => {}
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut MemoryUsage) {
        scale.add_shared(Rc::as_ptr(&self.organs).addr(), self.organs.len() * 100);
        scale.add_exclusive(300);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "substances are conserved", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(MassBalanceCheck::default())
}
