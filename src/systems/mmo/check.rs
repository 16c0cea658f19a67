//! Checks that no player or item is duplicated or lost.
//!
//! Duplication is checked whenever a player enters a zone. Loss is checked after a crash or a lost offer: a player who
//! is in no zone must exist on a disk, in memory or in a message in flight. Data that disappears with a lost disk or a
//! removed zone is not a violation.

use std::rc::Rc;

use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{ItemId, MemoryUsage, NodeId, RecordId, SortedMap};

use super::handover::{PlayerEvent, label, player_item};

const NAME: &str = "one-place";
const PROPERTY: &str = "No player or item is ever lost or duplicated.";
/// Bounds the tracked players and items, at 4 entries per player. Beyond it, the check is inconclusive.
pub const MAX_PLAYERS: usize = 4_096;

const DUPLICATE_PLAYER: ViolationKind = ViolationKind::new("duplicate-player");
const DUPLICATE_ITEM: ViolationKind = ViolationKind::new("duplicate-item");
const LOST_LAST_COPY: ViolationKind = ViolationKind::new("lost-last-copy");

/// A player who is in a zone.
#[derive(Clone, Debug)]
struct Presence {
    items: Rc<[ItemId]>,
    since: RecordId,
}

/// Where each player and item is, according to the observed events.
#[derive(Clone, Debug, Default)]
struct Census {
    /// The players in each zone, keyed by (player, zone).
    present: SortedMap<(NodeId, NodeId), Presence>,
    /// Every player and item that must exist, with its latest record.
    tracked: SortedMap<ItemId, RecordId>,
    /// The duplicates already reported.
    duplicated: Vec<ItemId>,
    limit: LimitTracker,
}

#[derive(Clone, Debug, Default)]
struct UniquenessCheck {
    census: Rc<Census>,
    /// A crash, removal or message loss that may just have destroyed the last copy of something.
    possible_loss: Option<Record>,
}

fn item_name(item: ItemId, world: &World) -> String {
    match item >> 48 {
        1 => tr!("player {}", world.name(NodeId(item as u32))),
        _ => world.expand_names(&label(item)),
    }
}

impl Census {
    fn on_enter(
        &mut self,
        record: &Record,
        player: NodeId,
        items: &Rc<[ItemId]>,
        world: &World,
    ) -> Vec<(ViolationKind, String, RecordId)> {
        let mut duplicates = Vec::new();
        let zone = record.node;
        for ((other, other_zone), presence) in self.present.iter().filter(|((_, other_zone), _)| *other_zone != zone) {
            if *other == player && !self.duplicated.contains(&player_item(player)) {
                let (name, zone_name, other_zone) = (world.name(player), world.name(zone), world.name(*other_zone));
                duplicates.push((
                    player_item(player),
                    DUPLICATE_PLAYER,
                    tr!("{name} is in both {zone_name} and {other_zone}"),
                    presence.since,
                ));
            }
        }
        for ((other, _), presence) in self.present.iter().filter(|((other, _), _)| *other != player) {
            for item in presence.items.iter().filter(|item| items.contains(item) && !self.duplicated.contains(item)) {
                let (item_label, holder, other_holder) =
                    (item_name(*item, world), world.name(player), world.name(*other));
                duplicates.push((
                    *item,
                    DUPLICATE_ITEM,
                    tr!("{item_label} is duplicated: both {holder} and {other_holder} have it"),
                    presence.since,
                ));
            }
        }
        self.duplicated.extend(duplicates.iter().map(|(item, ..)| *item));
        if !self.limit.mark_if_full(self.tracked.len() >= 4 * MAX_PLAYERS, record.at) {
            for item in items.iter().copied().chain([player_item(player)]) {
                self.tracked.insert(item, record.id);
            }
            self.present.insert((player, zone), Presence { items: items.clone(), since: record.id });
        }
        duplicates.into_iter().map(|(_, kind, description, evidence)| (kind, description, evidence)).collect()
    }

    fn on_transfer(&mut self, zone: NodeId, item: ItemId, from: NodeId, to: NodeId) {
        if let Some(giver) = self.present.get_mut(&(from, zone)) {
            giver.items = giver.items.iter().copied().filter(|other| *other != item).collect();
        }
        if let Some(receiver) = self.present.get_mut(&(to, zone)) {
            receiver.items = receiver.items.iter().copied().chain([item]).collect();
        }
    }

    /// Records that a zone is down. Its players remain on its disk unless `disk_lost` is set.
    fn on_zone_down(&mut self, zone: NodeId, disk_lost: bool) {
        if disk_lost {
            for ((player, _), presence) in self.present.iter().filter(|((_, other_zone), _)| *other_zone == zone) {
                for item in presence.items.iter().copied().chain([player_item(*player)]) {
                    self.tracked.remove(&item);
                }
            }
        }
        self.present.retain(|(_, other_zone), _| *other_zone != zone);
    }

    fn is_present(&self, item: ItemId) -> bool {
        let holds_item = |((player, _), presence): (&(NodeId, NodeId), &Presence)| {
            player_item(*player) == item || presence.items.contains(&item)
        };
        self.present.iter().any(holds_item)
    }
}

impl Check for UniquenessCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["entered-zone"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let event = match &record.what {
            RecordKind::Fact(Event::Player(event)) => event,
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } => {
                let disk_lost =
                    matches!(record.what, RecordKind::Removed { .. } | RecordKind::Crashed { disk_lost: true });
                Rc::make_mut(&mut self.census).on_zone_down(record.node, disk_lost);
                self.possible_loss = Some(record.clone());
                return;
            }
            RecordKind::Lost {
                message: crate::model::Message::Handover(super::handover::Message::Offer { .. }),
                ..
            } => {
                self.possible_loss = Some(record.clone());
                return;
            }
            _ => return,
        };
        match event {
            PlayerEvent::Entered { player, items } => {
                for (kind, description, since) in Rc::make_mut(&mut self.census).on_enter(record, *player, items, world)
                {
                    violations.push(Violation {
                        check: Rc::from(NAME),
                        kind,
                        at: record.at,
                        record: record.id,
                        node: record.node,
                        told: Rc::from(description),
                        evidence: vec![since, record.id],
                    });
                }
            }
            PlayerEvent::Left { player, .. } => Rc::make_mut(&mut self.census)
                .present
                .retain(|(other, zone), _| *other != *player || *zone != record.node),
            PlayerEvent::Given { item, from, to } => {
                Rc::make_mut(&mut self.census).on_transfer(record.node, *item, *from, *to)
            }
        }
    }
    fn settle(&mut self, _: &[Record], world: &World, violations: &mut Vec<Violation>) {
        let Some(possible_loss) = self.possible_loss.take() else { return };
        let missing = self.census.tracked.iter().filter(|(item, _)| !self.census.is_present(**item));
        let lost: Vec<(ItemId, RecordId)> =
            missing.filter(|(item, _)| !world.carries(**item)).map(|(item, since)| (*item, *since)).collect();
        for (item, since) in &lost {
            Rc::make_mut(&mut self.census).tracked.remove(item);
            let cause = match &possible_loss.what {
                RecordKind::Lost { to, why: reason, .. } => reason.sentence(world.name(*to)),
                _ => tr!("{} crashed", world.name(possible_loss.node)),
            };
            violations.push(Violation {
                check: Rc::from(NAME),
                kind: LOST_LAST_COPY,
                at: possible_loss.at,
                record: possible_loss.id,
                node: possible_loss.node,
                told: Rc::from(tr!("the last copy of {} is lost: {cause}", item_name(*item, world))),
                evidence: vec![*since, possible_loss.id],
            });
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.census.limit.0
    }
    fn weigh(&self, scale: &mut MemoryUsage) {
        let census = &self.census;
        let bytes = census.present.len() * 120 + census.tracked.bytes() + census.duplicated.len() * 8;
        scale.add_shared(Rc::as_ptr(census).addr(), bytes);
        scale.add_exclusive(500);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no lost or duplicated players or items", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(UniquenessCheck::default())
}
