//! The subject of gossip: which peers have the one update, and what it took to reach them.

use crate::model::state::{Card, CardLine, Chip, Hue, Instance, LOG_WINDOW_DURATION, Scope, Subject};
use crate::model::{Event, Message, RecordKind};
use crate::sim::NodeId;

use super::peer::Peer;
use super::protocol::{DeletionMode, Entry, GossipEvent, Message as Gossip, SpreadMode};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "update", cards, message, event },
    Subject { id: "update-messages", message, event, ..Subject::NONE },
];

/// More peers keep their usual shapes, whose colors show the same.
const MAX_CARDS: usize = 8;

/// Returns what the peers store. It is an item where the point is its deletion.
fn noun(scope: &Scope) -> &'static str {
    let erases = scope.authority::<Peer>().is_some_and(|peer| peer.config.deletion == DeletionMode::Nothing);
    if erases { "the item" } else { "the update" }
}

fn has_update(peer: &Instance<Peer>) -> bool {
    let stored = peer.state.map_or(peer.disk.rows().get(&0), |state| state.site.item(0));
    stored.is_some_and(|entry| entry.value.is_some())
}

fn card(scope: &Scope, peer: &Instance<Peer>) -> Card {
    let card = Card::new(peer.id).line(match has_update(peer) {
        true => CardLine::Item(Chip::solid(tr!("{}", noun(scope)), Hue::Series(0)), String::new()),
        false => CardLine::Item(Chip::dashed(tr!("nothing"), Hue::Plain), String::new()),
    });
    if peer.config.spreading != SpreadMode::Flood {
        let is_erasure =
            |event: &Event| matches!(event, Event::Rumour(GossipEvent::Published(Entry { value: None, .. })));
        return match (scope.events().any(|(_, node, event)| node == peer.id && is_erasure(event)), has_update(peer)) {
            (true, true) => card.note(tr!("erased, but back"), Hue::Bad),
            (true, false) => card.note(tr!("erased"), Hue::Plain),
            (false, _) => card,
        };
    }
    let own_records = scope.records(LOG_WINDOW_DURATION).filter(|record| record.node == peer.id);
    let received = own_records.filter(|record| matches!(record.what, RecordKind::Arrived { .. })).count();
    let sent = peer.state.map_or(0, |state| state.site.sent);
    card.headline(tr!("sent {sent}"))
        .note(tr!("received {received}"), if received > 1 { Hue::Caution } else { Hue::Plain })
}

fn cards(scope: &Scope) -> Vec<Card> {
    let peers = scope.all::<Peer>();
    peers.iter().filter(|_| peers.len() <= MAX_CARDS).map(|peer| card(scope, peer)).collect()
}

fn message(scope: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Rumour(message) = message else { return None };
    Some(match message {
        Gossip::Rumour { .. } => tr!("{}", noun(scope)),
        Gossip::Repair { .. } => tr!("here is {}", noun(scope)),
        Gossip::Known { .. } => tr!("I have it already"),
        Gossip::Difference { stamps, .. } => tr!("I have {}", if stamps.is_empty() { "nothing" } else { noun(scope) }),
        Gossip::Question => return None,
    })
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let Event::Rumour(event) = event else { return None };
    let (node, noun, peers) = (scope.name(id), noun(scope), scope.all::<Peer>());
    let reached = peers.iter().filter(|peer| has_update(peer)).count();
    Some(match event {
        GossipEvent::Published(Entry { value: None, .. }) => tr!("{node} erases {noun}"),
        GossipEvent::Published(_) => tr!("{node} writes {noun}"),
        GossipEvent::Learnt { from, .. } => {
            tr!("{node} gets {noun} from {}: {reached} of {}", scope.name(*from), peers.len())
        }
        GossipEvent::Removed { .. } => tr!("{node} stops sending; {reached} of {} have it", peers.len()),
        _ => return None,
    })
}
