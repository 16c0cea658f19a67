//! Checks that no player or item is duplicated or lost.
//!
//! Duplication is checked whenever a player enters a zone. Loss is checked after a crash or a lost offer: a player who
//! is in no zone must exist on a disk, in memory or in a message in flight. Data that disappears with a lost disk or a
//! removed zone is not a violation.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{Item, NodeId, Payload, RecordId, Scale, Table};

use super::handover::{Told, label, token};

const NAME: &str = "one-place";
const PROMISE: &str = "No player or item is ever lost or duplicated.";
/// Bounds the tracked players and items, at 4 entries per player. Beyond it, the check is inconclusive.
pub const WATCHED: usize = 4_096;

/// A player who is in a zone.
#[derive(Clone, Debug)]
struct Present {
    items: Rc<[Item]>,
    since: RecordId,
}

/// Where each player and item is, according to the observed events.
#[derive(Clone, Debug, Default)]
struct Seen {
    /// The players in each zone, keyed by (player, zone).
    present: Table<(NodeId, NodeId), Present>,
    /// Every player and item that must exist, with its latest record.
    known: Table<Item, RecordId>,
    /// The duplicates already reported.
    duplicated: Vec<Item>,
    limit: Limit,
}

#[derive(Clone, Debug, Default)]
struct OnePlace {
    seen: Rc<Seen>,
    /// A crash, removal or message loss that may just have destroyed the last copy of something.
    possible_loss: Option<Record>,
}

fn item_name(item: Item, world: &World) -> String {
    match item >> 48 {
        1 => tr!("player {}", world.name(NodeId(item as u32))),
        _ => world.named(&label(item)),
    }
}

impl Seen {
    fn enters(
        &mut self,
        record: &Record,
        player: NodeId,
        items: &Rc<[Item]>,
        world: &World,
    ) -> Vec<(String, RecordId)> {
        let mut found = Vec::new();
        let zone = record.node;
        for ((other, there), present) in self.present.iter().filter(|((_, there), _)| *there != zone) {
            if *other == player && !self.duplicated.contains(&token(player)) {
                let (who, here, there) = (world.name(player), world.name(zone), world.name(*there));
                found.push((token(player), tr!("{who} is in both {here} and {there}"), present.since));
            }
        }
        for ((other, _), present) in self.present.iter().filter(|((other, _), _)| *other != player) {
            for item in present.items.iter().filter(|item| items.contains(item) && !self.duplicated.contains(item)) {
                let (what, one, two) = (item_name(*item, world), world.name(player), world.name(*other));
                found.push((*item, tr!("{what} is duplicated: both {one} and {two} have it"), present.since));
            }
        }
        self.duplicated.extend(found.iter().map(|(item, _, _)| *item));
        if !self.limit.reached(self.known.len() >= 4 * WATCHED, record.at) {
            for item in items.iter().copied().chain([token(player)]) {
                self.known.insert(item, record.id);
            }
            self.present.insert((player, zone), Present { items: items.clone(), since: record.id });
        }
        found.into_iter().map(|(_, told, evidence)| (told, evidence)).collect()
    }

    fn given(&mut self, zone: NodeId, item: Item, from: NodeId, to: NodeId) {
        if let Some(giver) = self.present.get_mut(&(from, zone)) {
            giver.items = giver.items.iter().copied().filter(|other| *other != item).collect();
        }
        if let Some(taker) = self.present.get_mut(&(to, zone)) {
            taker.items = taker.items.iter().copied().chain([item]).collect();
        }
    }

    /// Records that a zone is down. Its players remain on its disk unless `gone` is set.
    fn down(&mut self, zone: NodeId, gone: bool) {
        if gone {
            for ((player, _), present) in self.present.iter().filter(|((_, there), _)| *there == zone) {
                for item in present.items.iter().copied().chain([token(*player)]) {
                    self.known.remove(&item);
                }
            }
        }
        self.present.retain(|(_, there), _| *there != zone);
    }

    fn is_somewhere(&self, item: Item) -> bool {
        let here = |((player, _), present): (&(NodeId, NodeId), &Present)| {
            token(*player) == item || present.items.contains(&item)
        };
        self.present.iter().any(here)
    }
}

impl Check for OnePlace {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["entered-zone"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        let told = match &record.what {
            What::Fact(Fact::Player(told)) => told,
            What::Crashed { .. } | What::Removed { .. } => {
                let gone = matches!(record.what, What::Removed { .. } | What::Crashed { disk_lost: true });
                Rc::make_mut(&mut self.seen).down(record.node, gone);
                self.possible_loss = Some(record.clone());
                return;
            }
            What::Lost { message, .. } if message.name() == "Offer" => {
                self.possible_loss = Some(record.clone());
                return;
            }
            _ => return,
        };
        match told {
            Told::Entered { player, items } => {
                for (told, since) in Rc::make_mut(&mut self.seen).enters(record, *player, items, world) {
                    found.push(Violation {
                        check: Rc::from(NAME),
                        at: record.at,
                        record: record.id,
                        node: record.node,
                        told: Rc::from(told),
                        evidence: vec![since, record.id],
                    });
                }
            }
            Told::Left { player, .. } => {
                Rc::make_mut(&mut self.seen).present.retain(|(who, zone), _| *who != *player || *zone != record.node)
            }
            Told::Given { item, from, to } => Rc::make_mut(&mut self.seen).given(record.node, *item, *from, *to),
        }
    }
    fn settle(&mut self, _: &[Record], world: &World, found: &mut Vec<Violation>) {
        let Some(possible_loss) = self.possible_loss.take() else { return };
        let missing = self.seen.known.iter().filter(|(item, _)| !self.seen.is_somewhere(**item));
        let lost: Vec<(Item, RecordId)> =
            missing.filter(|(item, _)| !world.carries(**item)).map(|(item, since)| (*item, *since)).collect();
        for (item, since) in &lost {
            Rc::make_mut(&mut self.seen).known.remove(item);
            let how = match &possible_loss.what {
                What::Lost { to, why, .. } => why.sentence(world.name(*to)),
                _ => tr!("{} crashed", world.name(possible_loss.node)),
            };
            found.push(Violation {
                check: Rc::from(NAME),
                at: possible_loss.at,
                record: possible_loss.id,
                node: possible_loss.node,
                told: Rc::from(tr!("the last copy of {} is lost: {how}", item_name(*item, world))),
                evidence: vec![*since, possible_loss.id],
            });
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.seen.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        let seen = &self.seen;
        let bytes = seen.present.len() * 120 + seen.known.bytes() + seen.duplicated.len() * 8;
        scale.shared(Rc::as_ptr(seen).addr(), bytes);
        scale.own(500);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no lost or duplicated players or items", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(OnePlace::default())
}
