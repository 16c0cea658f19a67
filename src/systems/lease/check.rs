//! Checks mutual exclusion: no ticket is sold twice, no write is accepted under a lease after the holder of a later
//! lease has accessed the resource, and tokens strictly increase.
//!
//! A write under an expired lease is harmless *before* the next holder's first access. The resource cannot prevent it
//! either, because it knows only the tokens that it has seen (Kleppmann 2016).

use std::rc::Rc;

use crate::model::{Check, CheckKind, Fact, Record, Violation, What, World};
use crate::sim::{NodeId, RecordId, Scale, Table};

use super::protocol::Told;

const NAME: &str = "mutual-exclusion";
const PROPERTY: &str = "No ticket is sold twice, no write is accepted with a token lower than one already seen, and \
    lease tokens strictly increase.";
/// The number of recent tickets retained per box office.
pub const REMEMBERED: usize = 1_024;

/// The accesses to one box office.
#[derive(Clone, Debug, Default)]
struct Office {
    /// The highest token seen, with its holder and record.
    shown: Option<(u64, NodeId, RecordId)>,
    /// Each ticket sold, with its buyer and record.
    sold: Table<u64, (NodeId, RecordId)>,
}

#[derive(Clone, Debug, Default)]
struct MutualExclusion {
    /// The last token of each lock service, and its record.
    granted: Table<NodeId, (u64, RecordId)>,
    offices: Table<NodeId, Rc<Office>>,
}

impl MutualExclusion {
    fn granted(&mut self, record: &Record, token: u64, to: NodeId, world: &World) -> Option<(String, Vec<RecordId>)> {
        let before = self.granted.get(&record.node).copied();
        self.granted.insert(record.node, (token, record.id));
        let (last, when) = before.filter(|(last, _)| *last >= token)?;
        let (service, to) = (world.name(record.node), world.name(to));
        Some((tr!("{service} grants token {token} to {to} after already issuing token {last}"), vec![when]))
    }

    /// Records an access to a box office. Returns a violation if it is a write with a stale token.
    fn record_access(
        &mut self,
        record: &Record,
        by: NodeId,
        token: u64,
        writes: bool,
        world: &World,
    ) -> Option<(String, Vec<RecordId>)> {
        let office = Rc::make_mut(self.offices.or_default(record.node));
        match office.shown {
            Some((larger, who, when)) if larger > token => {
                let (by, who) = (world.name(by), world.name(who));
                let told = tr!("{by} writes with stale token {token} after {who} used token {larger}");
                writes.then(|| (told, vec![when]))
            }
            _ => {
                office.shown = Some((token, by, record.id));
                None
            }
        }
    }

    fn sold(&mut self, record: &Record, ticket: u64, by: NodeId, world: &World) -> Option<(String, Vec<RecordId>)> {
        let office = Rc::make_mut(self.offices.or_default(record.node));
        if let Some((first, when)) = office.sold.get(&ticket) {
            let (by, first) = (world.name(by), world.name(*first));
            return Some((
                tr!("double sale: ticket {ticket} is sold to {by} after being sold to {first}"),
                vec![*when],
            ));
        }
        let oldest = office.sold.keys().next().copied();
        if let Some(oldest) = oldest.filter(|_| office.sold.len() >= REMEMBERED) {
            office.sold.remove(&oldest);
        }
        office.sold.insert(ticket, (by, record.id));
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
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        let What::Fact(Fact::Lease(told)) = &record.what else { return };
        let violations = match *told {
            Told::Granted { token, to } => [self.granted(record, token, to, world), None],
            Told::Looked { by, token } => {
                [token.and_then(|token| self.record_access(record, by, token, false, world)), None]
            }
            Told::Sold { ticket, by, token } => {
                let under = token.and_then(|token| self.record_access(record, by, token, true, world));
                [self.sold(record, ticket, by, world), under]
            }
            Told::TurnedAway { .. } => return,
        };
        for (told, mut evidence) in violations.into_iter().flatten() {
            evidence.push(record.id);
            let (at, record, node) = (record.at, record.id, record.node);
            found.push(Violation { check: Rc::from(NAME), at, record, node, told: Rc::from(told), evidence });
        }
    }
    fn weigh(&self, scale: &mut Scale) {
        for office in self.offices.values() {
            scale.shared(Rc::as_ptr(office).addr(), 100 + office.sold.bytes());
        }
        scale.own(500 + self.granted.bytes() + self.offices.bytes());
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
