//! The quorum lessons' subject: the version that each node stores, next to the last confirmed write.

use crate::common::kv::{self, Op};
use crate::model::state::{Card, CardLine, Chip, Hue, Instance, Scope, Subject};
use crate::model::{ComponentKind, Event, Family, Icon, Message, OpPhase, OpValue, find_kind};
use crate::sim::{NodeId, fixed};

use super::node::QuorumNode;
use super::protocol::{Message as Quorum, Version, Versioning};
use super::state::Operations;

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "stored-versions", cards, message, event },
    Subject { id: "writers-and-readers", cards: cards_with_clients, message, event },
    Subject { id: "versioned-requests", message, event, ..Subject::NONE },
];

const MAX_LINES: usize = 4;

fn has_several_keys(scope: &Scope) -> bool {
    scope.all::<QuorumNode>().iter().any(|node| node.disk.iter().any(|(key, _)| key > 0))
}

/// Returns `v3`, or `k1 = v3` if the store has several keys.
fn value_name(scope: &Scope, key: u32, value: Option<u64>) -> String {
    let version = value.map_or_else(|| tr!("nothing"), |value| scope.version(key, value));
    if has_several_keys(scope) { tr!("k{key} = {version}") } else { version }
}

/// Returns whether clocks order the writes and disagree. Only then do timestamps matter.
fn shows_timestamps(scope: &Scope) -> bool {
    let is_skewed = |node: &Instance<QuorumNode>| node.node.clock.read(scope.now()) != scope.now();
    scope.all::<QuorumNode>().iter().any(|node| node.config.versions == Versioning::Clock && is_skewed(node))
}

fn seconds(micros: u64) -> String {
    fixed(micros as f64 / 1e6, 1)
}

/// Compares a stored version with the last write of its key that a client saw confirmed.
fn status(scope: &Scope, key: u32, stored: Option<&Version>) -> Option<(String, Hue)> {
    let (stamp, value) = scope.observer::<Operations>()?.last_writes.get(&key)?.outcome.value?;
    let confirmed = scope.version(key, value);
    let number = |value| scope.version_number(key, Some(value));
    Some(match stored.filter(|stored| stored.stamp >= stamp) {
        None => (tr!("lacks {confirmed}"), Hue::Caution),
        Some(stored) if stored.stamp == stamp => (tr!("up to date"), Hue::Good),
        Some(stored) if number(stored.value) < number(value) => (tr!("lost {confirmed}"), Hue::Bad),
        Some(_) => (tr!("unconfirmed"), Hue::Plain),
    })
}

fn card(scope: &Scope, node: &Instance<QuorumNode>) -> Card {
    let mut card = Card::new(node.id);
    if has_several_keys(scope) {
        for (key, versions) in node.disk.iter().take(MAX_LINES) {
            let name = value_name(scope, key, versions.last().map(|version| version.value));
            card = card.line(match status(scope, key, versions.last()) {
                Some((_, Hue::Caution)) => CardLine::Item(Chip::dashed(name, Hue::Caution), tr!("old")),
                _ => CardLine::Item(Chip::light(name, Hue::of_family(QuorumNode::FAMILY)), String::new()),
            });
        }
        return card;
    }
    let stored = node.disk.get(0).last();
    let (note, hue) = status(scope, 0, stored).unwrap_or_default();
    let value = value_name(scope, 0, stored.map(|version| version.value));
    card = card.picture(Icon::Database).headline(value).note(note, hue);
    if let Some(stored) = stored.filter(|_| shows_timestamps(scope)) {
        let hue = if stored.stamp.time > scope.now().0 { Hue::Caution } else { Hue::Plain };
        let stamp = Chip::light(tr!("{} s", seconds(stored.stamp.time)), hue);
        card = card.line(CardLine::Chips(tr!("stamp"), vec![stamp]));
    }
    card
}

fn cards(scope: &Scope) -> Vec<Card> {
    scope.all::<QuorumNode>().iter().map(|node| card(scope, node)).collect()
}

/// Shows a client's latest request, and how it ended.
fn client_card(scope: &Scope, client: NodeId) -> Card {
    let card = Card::new(client).picture(Icon::User);
    let latest = scope.events().rev().find(|(_, node, _)| *node == client);
    let Some((.., Event::Operation { step, op, key: Some(key), value, .. })) = latest else { return card };
    let number = if let Some(OpValue::Number(number)) = value { Some(*number) } else { None };
    let value = value_name(scope, *key as u32, number);
    let is_read = *op == "read";
    let card = card.headline(if is_read { tr!("read") } else { tr!("write {}", value) });
    match step {
        OpPhase::Invoke => card.note(tr!("waiting"), Hue::Plain),
        OpPhase::Fail | OpPhase::Info => card.note(tr!("failed"), Hue::Bad),
        OpPhase::Ok if !is_read => card.note(tr!("confirmed"), Hue::Good),
        OpPhase::Ok => {
            let card = card.headline(tr!("read {}", value));
            let reply = scope.observer::<Operations>().and_then(|operations| operations.replies.get(&client));
            match reply.and_then(|reply| reply.missed) {
                Some(missed) => card.note(tr!("missed {}", scope.version(*key as u32, missed)), Hue::Bad),
                None => card.note(tr!("up to date"), Hue::Good),
            }
        }
    }
}

fn cards_with_clients(scope: &Scope) -> Vec<Card> {
    let mut cards = cards(scope);
    for (id, node) in scope.world.nodes() {
        if find_kind(node.kind).is_some_and(|kind| kind.family == Family::People) {
            cards.push(client_card(scope, id));
        }
    }
    cards
}

fn message(scope: &Scope, [_, to]: [NodeId; 2], message: &Message) -> Option<String> {
    let newest = |key: u32, versions: &[Version]| value_name(scope, key, versions.last().map(|version| version.value));
    Some(match message {
        Message::Kv(kv::Message::Ask { key, op: Op::Write(value), .. }) => {
            tr!("write {}", value_name(scope, *key, Some(*value)))
        }
        Message::Kv(kv::Message::Ask { key, .. }) if has_several_keys(scope) => tr!("read k{key}"),
        Message::Kv(kv::Message::Ask { .. }) => tr!("read"),
        Message::Kv(kv::Message::Done { .. }) => {
            let reply = scope.observer::<Operations>()?.replies.get(&to)?;
            let value = value_name(scope, reply.key, reply.value);
            if reply.is_read { tr!("it is {value}") } else { tr!("{value} confirmed") }
        }
        Message::Kv(kv::Message::Unable { .. }) => tr!("timed out"),
        Message::Quorum(Quorum::Get { .. }) => tr!("your version?"),
        Message::Quorum(Quorum::Versions { key, versions, .. }) => tr!("I have {}", newest(*key, versions)),
        Message::Quorum(Quorum::Put { id: 0, key, versions, .. }) => tr!("repair: {}", newest(*key, versions)),
        Message::Quorum(Quorum::Put { key, versions, .. }) if shows_timestamps(scope) => {
            tr!("store {} ({} s)", newest(*key, versions), seconds(versions.last()?.stamp.time))
        }
        Message::Quorum(Quorum::Put { key, versions, .. }) => tr!("store {}", newest(*key, versions)),
        _ => return None,
    })
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let node = scope.name(id);
    match event {
        Event::Kept { key, .. } => {
            let (key, replica) = (*key as u32, scope.get::<QuorumNode>(id)?);
            let value = value_name(scope, key, Some(replica.disk.get(key).last()?.value));
            Some(match replica.state?.node.ready {
                true => tr!("{node} stores {value}"),
                false => tr!("{node} restarts with {value}"),
            })
        }
        Event::Operation { step, op, key: Some(key), value, .. } if *step != OpPhase::Invoke => {
            let number = if let Some(OpValue::Number(number)) = value { Some(*number) } else { None };
            let (key, reply) = (*key as u32, scope.observer::<Operations>()?.replies.get(&id));
            let value = value_name(scope, key, number);
            Some(match (*op == "read", *step == OpPhase::Ok, reply.and_then(|reply| reply.missed)) {
                (true, true, Some(missed)) => {
                    tr!("{node} reads {value}, although {} was confirmed", scope.version(key, missed))
                }
                (true, true, None) => tr!("{node} reads {value}"),
                (true, false, _) => tr!("{node}’s read fails"),
                (false, true, _) => tr!("{node}’s write of {value} is confirmed"),
                (false, false, _) => tr!("{node}’s write of {value} fails"),
            })
        }
        _ => None,
    }
}
