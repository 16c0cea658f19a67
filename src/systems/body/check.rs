//! Checks conservation of substances: every organ's ledger balances, and no organ receives more than was sent to it.
//!
//! Organs keep their own ledgers, so the check compares them with the observed messages. The reported inflow must not
//! exceed what was sent to the organ minus what was lost, and the reported outflow must equal what the organ sent.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Message, Record, Violation, What, World};
use crate::sim::{NodeId, RecordId, Scale, Table, Time};

use super::protocol::{Content, Ledger, Message as Body, SUBSTANCES};

const NAME: &str = "flows";
const PROMISE: &str =
    "Oxygen, carbon dioxide, sugar and urea are conserved: an organ uses, sends or holds all it receives or produces.";
/// The maximum number of organs tracked. Beyond it, the check is inconclusive.
pub const WATCHED: usize = 1_024;

#[derive(Clone, Debug, Default)]
struct Seen {
    /// The total sent to the organ, minus losses.
    coming: Content,
    /// The total that the organ has sent since it started.
    sent: Content,
    /// The record of the organ's latest ledger.
    books: Option<RecordId>,
}

#[derive(Clone, Debug, Default)]
struct Flows {
    organs: Rc<Table<NodeId, Seen>>,
    limit: Limit,
}

fn blood(message: &Message) -> Option<&Content> {
    match message {
        Message::Body(Body::Blood { content, .. }) => Some(content),
        _ => None,
    }
}

impl Flows {
    fn organ(&mut self, node: NodeId, at: Time) -> Option<&mut Seen> {
        let organs = Rc::make_mut(&mut self.organs);
        (!self.limit.reached(organs.len() >= WATCHED && !organs.contains_key(&node), at))
            .then(|| organs.or_default(node))
    }

    /// Describes the discrepancy in an organ's ledger, if there is one.
    fn wrong(&self, node: NodeId, ledger: &Ledger, world: &World) -> Option<String> {
        let me = world.name(node);
        if let Some((what, off)) = ledger.wrong() {
            let (word, much) = (what.word(), off.unsigned_abs());
            let side = if off > 0 { "more than it received" } else { "less than it received" };
            return Some(tr!("{me} accounts for {much} units of {word} {side}"));
        }
        let seen = self.organs.get(&node)?;
        for what in SUBSTANCES {
            let (brought, coming) = (ledger.brought.get(what), seen.coming.get(what));
            if brought > coming {
                let more = brought - coming;
                return Some(tr!("{me} received {more} more units of {} than were sent to it", what.word()));
            }
            let (took, sent) = (ledger.took.get(what), seen.sent.get(what));
            if took != sent {
                return Some(tr!("{me} reports an outflow of {took} units of {} but sent {sent}", what.word()));
            }
        }
        None
    }
}

impl Check for Flows {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["books"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Sent { to, message, .. } => {
                let Some(content) = blood(message).copied() else { return };
                if let Some(seen) = self.organ(record.node, record.at) {
                    seen.sent.pour(&content);
                }
                if let Some(seen) = self.organ(*to, record.at) {
                    seen.coming.pour(&content);
                }
            }
            What::Lost { to, message, .. } => {
                let Some(content) = blood(message).copied() else { return };
                if let Some(seen) = self.organ(*to, record.at) {
                    for what in SUBSTANCES {
                        seen.coming.take(what, content.get(what));
                    }
                }
            }
            // A restarted organ has a new ledger, but blood in flight can still reach it, so keep its inbound total.
            What::Booted => {
                if let Some(seen) = self.organ(record.node, record.at) {
                    seen.sent = Content::default();
                }
            }
            What::Fact(Fact::Books(ledger)) => {
                let told = self.wrong(record.node, ledger, world);
                let before = self.organ(record.node, record.at).and_then(|seen| seen.books.replace(record.id));
                if let Some(told) = told {
                    found.push(Violation {
                        check: Rc::from(NAME),
                        at: record.at,
                        record: record.id,
                        node: record.node,
                        told: Rc::from(told),
                        evidence: before.into_iter().chain([record.id]).collect(),
                    });
                }
            }
            _ => {}
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        scale.shared(Rc::as_ptr(&self.organs).addr(), self.organs.len() * 100);
        scale.own(300);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind = CheckKind { name: NAME, brief: "substances are conserved", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Flows::default())
}
