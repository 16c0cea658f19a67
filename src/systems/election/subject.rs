//! The subjects of the election lesson: which node each node follows, and how far each ID travels around the ring.

use crate::model::state::{Card, Hue, Instance, LOG_WINDOW_DURATION, Scope, Subject};
use crate::model::{Event, Message, RecordKind};
use crate::sim::NodeId;

use super::elector::Elector;
use super::protocol::{ElectionEvent, Message as Election, Phase};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "election-roles", cards: role_cards, message, event },
    Subject { id: "election-hops", cards: hop_cards, message, event },
];

fn role_cards(scope: &Scope) -> Vec<Card> {
    let nodes = scope.all::<Elector>();
    let leaders = nodes.iter().filter(|node| node.state.is_some_and(|elector| elector.state.is_coordinator())).count();
    let card = |node: &Instance<Elector>| {
        let card = Card::new(node.id);
        let Some(state) = node.state.map(|elector| &elector.state) else { return card };
        let electing = |headline, note| card.clone().headline(headline).note(note, Hue::Caution);
        match (state.phase(), state.coordinator()) {
            (Phase::Asking, _) => electing(tr!("candidate"), tr!("asks higher IDs")),
            (Phase::Halting, _) => electing(tr!("candidate"), tr!("halts lower IDs")),
            (Phase::Waiting, _) | (_, None) => electing(tr!("no leader"), tr!("awaits the winner")),
            (_, Some(leader)) if leader != node.id => {
                card.headline(tr!("follower")).note(tr!("follows {}", scope.name(leader)), Hue::nth(leader.0))
            }
            _ if leaders > 1 => card.headline(tr!("leader")).note(tr!("1 of {leaders} leaders"), Hue::Bad),
            _ => card.headline(tr!("leader")).note(tr!("the only leader"), Hue::Good),
        }
    };
    nodes.iter().map(card).collect()
}

fn hop_cards(scope: &Scope) -> Vec<Card> {
    let card = |node: &Instance<Elector>| {
        let state = &node.state?.state;
        let hops = scope.records(LOG_WINDOW_DURATION).rev().find_map(|record| match record.what {
            RecordKind::Sent { message: Message::Election(Election::Election { owner, hops, .. }), .. } => {
                (owner == node.id).then_some(hops + 1)
            }
            _ => None,
        });
        let headline = hops.map(|hops| tr_count!(hops, "{} hop", "{} hops")).unwrap_or_default();
        let hue = if state.is_coordinator() { Hue::Good } else { Hue::Plain };
        Some(Card::new(node.id).headline(headline).note(tr!("ID {}", state.election_id(node.config.shuffle)), hue))
    };
    scope.all().iter().map(|node| card(node).unwrap_or_else(|| Card::new(node.id))).collect()
}

fn message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Election(Election::Election { number, .. }) = message else { return None };
    Some(tr!("ID {}", number))
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    matches!(event, Event::Election(ElectionEvent::Coordinates { .. }))
        .then(|| tr!("{} declares itself leader", scope.name(id)))
}
