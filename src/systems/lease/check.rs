//! Checks mutual exclusion: no ticket is sold twice, no write is accepted under a lease after the holder of a later
//! lease has accessed the resource, and tokens strictly increase.
//!
//! A write under an expired lease is harmless *before* the next holder's first access. The resource cannot prevent it
//! either, because it knows only the tokens that it has seen (Kleppmann 2016).

use std::rc::Rc;

use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap};

use super::protocol::LeaseEvent;

const NAME: &str = "mutual-exclusion";
const PROPERTY: &str = "No ticket is sold twice, no write is accepted with a token lower than one already seen, and \
    lease tokens strictly increase.";
/// The number of recent tickets retained per box office.
pub const MAX_TICKETS: usize = 1_024;

const TOKEN_NOT_INCREASING: ViolationKind = ViolationKind::new("token-not-increasing");
const STALE_TOKEN_WRITE: ViolationKind = ViolationKind::new("stale-token-write");
const DOUBLE_SALE: ViolationKind = ViolationKind::new("double-sale");

/// The accesses to one box office.
#[derive(Clone, Debug, Default)]
struct OfficeState {
    /// The highest token seen, with its holder and record.
    max_token: Option<(u64, NodeId, RecordId)>,
    /// Each ticket sold, with its buyer and record.
    sold: SortedMap<u64, (NodeId, RecordId)>,
}

#[derive(Clone, Debug, Default)]
struct MutualExclusion {
    /// The last token of each lock service, and its record.
    last_grant: SortedMap<NodeId, (u64, RecordId)>,
    offices: SortedMap<NodeId, Rc<OfficeState>>,
}

impl MutualExclusion {
    fn on_granted(
        &mut self,
        record: &Record,
        token: u64,
        to: NodeId,
        world: &World,
    ) -> Option<(ViolationKind, String, Vec<RecordId>)> {
        let previous = self.last_grant.get(&record.node).copied();
        self.last_grant.insert(record.node, (token, record.id));
        let (last, earlier_record) = previous.filter(|(last, _)| *last >= token)?;
        let (service, to) = (world.name(record.node), world.name(to));
        Some((
            TOKEN_NOT_INCREASING,
            tr!("{service} grants token {token} to {to} after already issuing token {last}"),
            vec![earlier_record],
        ))
    }

    /// Records an access to a box office. Returns a violation if it is a write with a stale token.
    fn record_access(
        &mut self,
        record: &Record,
        buyer: NodeId,
        token: u64,
        is_write: bool,
        world: &World,
    ) -> Option<(ViolationKind, String, Vec<RecordId>)> {
        let office = Rc::make_mut(self.offices.or_default(record.node));
        match office.max_token {
            Some((max_token, holder, earlier_record)) if max_token > token => {
                let (buyer, holder) = (world.name(buyer), world.name(holder));
                let description = tr!("{buyer} writes with stale token {token} after {holder} used token {max_token}");
                is_write.then(|| (STALE_TOKEN_WRITE, description, vec![earlier_record]))
            }
            _ => {
                office.max_token = Some((token, buyer, record.id));
                None
            }
        }
    }

    fn on_sold(
        &mut self,
        record: &Record,
        ticket: u64,
        buyer: NodeId,
        world: &World,
    ) -> Option<(ViolationKind, String, Vec<RecordId>)> {
        let office = Rc::make_mut(self.offices.or_default(record.node));
        if let Some((first_buyer, earlier_record)) = office.sold.get(&ticket) {
            let (buyer, first_buyer) = (world.name(buyer), world.name(*first_buyer));
            return Some((
                DOUBLE_SALE,
                tr!("double sale: ticket {ticket} is sold to {buyer} after being sold to {first_buyer}"),
                vec![*earlier_record],
            ));
        }
        let oldest = office.sold.keys().next().copied();
        if let Some(oldest) = oldest.filter(|_| office.sold.len() >= MAX_TICKETS) {
            office.sold.remove(&oldest);
        }
        office.sold.insert(ticket, (buyer, record.id));
        None
    }
}

impl Check for MutualExclusion {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["granted", "looked", "sold"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let RecordKind::Fact(Event::Lease(event)) = &record.what else { return };
        let findings = match *event {
            LeaseEvent::Granted { token, to } => [self.on_granted(record, token, to, world), None],
            LeaseEvent::Looked { by: buyer, token } => {
                [token.and_then(|token| self.record_access(record, buyer, token, false, world)), None]
            }
            LeaseEvent::Sold { ticket, by: buyer, token } => {
                let stale_write = token.and_then(|token| self.record_access(record, buyer, token, true, world));
                [self.on_sold(record, ticket, buyer, world), stale_write]
            }
            LeaseEvent::TurnedAway { .. } => return,
        };
        for (kind, description, mut evidence) in findings.into_iter().flatten() {
            evidence.push(record.id);
            let (at, record, node) = (record.at, record.id, record.node);
            violations.push(Violation {
                check: Rc::from(NAME),
                kind,
                at,
                record,
                node,
                told: Rc::from(description),
                evidence,
            });
        }
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        for office in self.offices.values() {
            usage.add_shared(Rc::as_ptr(office).addr(), 100 + office.sold.bytes());
        }
        usage.add_exclusive(500 + self.last_grant.bytes() + self.offices.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no double sales or stale writes", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(MutualExclusion::default())
}
