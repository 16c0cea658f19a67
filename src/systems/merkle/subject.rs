//! The subjects of anti-entropy: what a comparison costs and repairs, and the deleted keys that it brings back.

use crate::model::state::{Card, CardLine, Chip, Hue, Instance, LOG_WINDOW_DURATION, Scope, Subject};
use crate::model::{Event, Icon, Message, RecordKind};
use crate::sim::NodeId;
use crate::systems::gossip::protocol::{Entry, GossipEvent};

use super::protocol::{ComparisonMethod, Cost, Message as AntiEntropy, Replica};
use super::replica::MerkleReplica;

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "merkle-keys", cards: key_cards, message, event },
    Subject { id: "merkle-comparison", cards: comparison_cards, message, event },
    Subject { id: "merkle-deletes", cards: delete_cards, message, event },
];

fn replica<'a>(node: &Instance<'a, MerkleReplica>) -> Option<&'a Replica> {
    Some(&node.state?.replica)
}

fn key_count(count: usize) -> String {
    tr_count!(count, "{} key", "{} keys")
}

/// Returns a card with the number of keys for every replica, which `fill` completes if the replica is running.
fn cards(scope: &Scope, fill: &dyn Fn(Card, &Instance<MerkleReplica>, &Replica) -> Card) -> Vec<Card> {
    let card = |node: &Instance<MerkleReplica>| {
        let keys = node.disk.rows().values().filter(|entry| entry.value.is_some()).count();
        let card = Card::new(node.id).picture(Icon::Database).headline(key_count(keys));
        if let Some(replica) = replica(node) { fill(card, node, replica) } else { card }
    };
    scope.all::<MerkleReplica>().iter().map(card).collect()
}

fn key_cards(scope: &Scope) -> Vec<Card> {
    let nodes = scope.all::<MerkleReplica>();
    cards(scope, &|card, node, own| {
        let others = || nodes.iter().filter_map(replica);
        let is_newer = |entry: &&Entry| own.item(entry.key).is_none_or(|local| local.stamp < entry.stamp);
        let behind = others().map(|other| other.items().filter(is_newer).map(|entry| entry.key).collect::<Vec<_>>());
        let card = match behind.max_by_key(Vec::len).unwrap_or_default()[..] {
            [] => card.note(tr!("up to date"), Hue::Good),
            [key] => card.note(tr!("behind on key {key}"), Hue::Bad),
            ref keys => card.note(tr!("behind on {} keys", keys.len()), Hue::Bad),
        };
        if node.config.compares == ComparisonMethod::All {
            return card;
        }
        let root = tr!("root {:04x}", own.root() >> 48);
        card.line(match others().all(|other| other.root() == own.root()) {
            true => CardLine::Item(Chip::light(root, Hue::Good), tr!("equal")),
            false => CardLine::Item(Chip::light(root, Hue::Bad), tr!("differs")),
        })
    })
}

/// Adds the cost of the latest comparison to the card of the replica that began it.
fn comparison_cards(scope: &Scope) -> Vec<Card> {
    let (mut cards, mut initiator, mut cost) = (key_cards(scope), None, Cost::default());
    for record in scope.records(LOG_WINDOW_DURATION) {
        let RecordKind::Sent { message: Message::AntiEntropy(message), .. } = &record.what else { continue };
        match message {
            AntiEntropy::Compare { nodes, spent, .. } => {
                initiator = if spent.hashes == 0 { Some(record.node) } else { initiator };
                cost = Cost { hashes: spent.hashes + nodes.len() as u32, ..*spent };
            }
            AntiEntropy::Same { spent, .. } | AntiEntropy::Entries { spent, .. } => cost = *spent,
            AntiEntropy::Store(_) => {}
        }
    }
    if let Some(card) = cards.iter_mut().find(|card| Some(card.node) == initiator) {
        let text = match cost.hashes {
            0 => tr!("{bytes} bytes", bytes = cost.bytes),
            hashes => tr_count!(hashes, "{} hash", "{} hashes"),
        };
        card.lines.insert(0, CardLine::Item(Chip::solid(text, Hue::Series(0)), tr!("sent")));
    }
    cards
}

/// Returns whether a recent delete should have removed this value.
fn is_deleted(scope: &Scope, entry: &Entry) -> bool {
    let removes = |delete: &Entry| delete.value.is_none() && delete.key == entry.key && delete.stamp > entry.stamp;
    let mut events = scope.events();
    entry.value.is_some()
        && events.any(|(.., event)| matches!(event, Event::Rumour(GossipEvent::Published(d)) if removes(d)))
}

fn delete_cards(scope: &Scope) -> Vec<Card> {
    let deletes = scope.events().filter_map(|(.., event)| match event {
        Event::Rumour(GossipEvent::Published(entry)) if entry.value.is_none() => Some(entry),
        _ => None,
    });
    let deletes: Vec<&Entry> = deletes.collect();
    cards(scope, &|card, _, own| {
        let mut tombstones = 0;
        let mut undead = Vec::new();
        for entry in own.items() {
            if entry.value.is_none() {
                tombstones += 1;
            } else if deletes.iter().any(|delete| delete.key == entry.key && delete.stamp > entry.stamp) {
                undead.push(Chip::solid(entry.key, Hue::Bad));
            }
        }
        let note = if undead.is_empty() { String::new() } else { tr!("{} once deleted", undead.len()) };
        let tombstones = CardLine::Item(Chip::dashed(tr!("tombstones"), Hue::Plain), tombstones.to_string());
        card.note(note, Hue::Bad).line(tombstones).line(CardLine::Chips(String::new(), undead))
    })
}

fn message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::AntiEntropy(message) = message else { return None };
    Some(match message {
        AntiEntropy::Store(Entry { key, value: None, .. }) => tr!("delete key {key}"),
        AntiEntropy::Store(Entry { key, .. }) => tr!("write key {key}"),
        AntiEntropy::Compare { nodes, leaves, .. } => match nodes[..] {
            [] => tr!("list of {}", key_count(leaves.iter().map(|(_, versions)| versions.len()).sum())),
            [(_, root)] => tr!("root {:04x}", root >> 48),
            [(node, _), ..] => tr!("level {}: {} hashes", node.ilog2(), nodes.len()),
        },
        AntiEntropy::Same { .. } => return None,
        AntiEntropy::Entries { entries, wants, .. } => match (&entries[..], &wants[..]) {
            ([], []) => tr!("no difference"),
            ([], [key]) => tr!("send me key {key}"),
            ([], _) => return None,
            ([entry], _) => tr!("here is key {}", entry.key),
            _ => tr!("here are {} keys", entries.len()),
        },
    })
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let node = scope.name(id);
    Some(match event {
        Event::Rumour(GossipEvent::Published(Entry { key, value: None, .. })) => tr!("{node} deletes key {key}"),
        Event::Rumour(GossipEvent::Discarded { key }) => tr!("{node} discards the tombstone of key {key}"),
        Event::Rumour(GossipEvent::Learnt { entry, from }) if is_deleted(scope, entry) => {
            tr!("{node} gets deleted key {} back from {}", entry.key, scope.name(*from))
        }
        Event::Rumour(GossipEvent::Learnt { entry, .. }) if entry.value.is_some() => {
            tr!("{node} catches up on key {}", entry.key)
        }
        // Without deletes, only bit rot makes a key disappear.
        Event::Kept { key, mark: 0, .. } if scope.get::<MerkleReplica>(id)?.config.deletes == 0.0 => {
            tr!("{node}’s disk loses key {key}")
        }
        _ => return None,
    })
}
