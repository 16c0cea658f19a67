//! The chat as its users see it: their phones, and the text of each message on its way.

use crate::common::post::author;
use crate::model::state::{Bubble, Card, CardLine, Chip, Hue, Scope, Subject};
use crate::model::{Event, Message};
use crate::sim::{ItemId, NodeId};

use super::protocol::Message as Chat;
use super::state::{Phone, all_phones, lost_messages, phones};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "phones", cards: |scope| cards(scope, phones(scope, &lost_messages(scope))), message, event },
    Subject { id: "all-phones", cards: |scope| cards(scope, all_phones(scope, &lost_messages(scope))), message, event },
];

fn cards(scope: &Scope, phones: Vec<Phone>) -> Vec<Card> {
    let card = |(screen, items): Phone| {
        let card = Card::of_row(&screen.label, Vec::new())?;
        let (earlier_items, earlier): (Vec<_>, Vec<_>) = scrolled_away(scope, card.node, &items).unzip();
        let lines = earlier.into_iter().chain(screen.bubbles).map(CardLine::Bubble).collect();
        let card = Card { lines, items: [earlier_items, items].concat(), ..card };
        // Being online is not worth a line.
        Some(if card.hue == Hue::Good { card.note("", Hue::Plain) } else { card })
    };
    phones.into_iter().filter_map(card).collect()
}

/// Returns the recent messages that a client no longer keeps on its screen. A card shows the one that is followed.
fn scrolled_away(
    scope: &Scope,
    client: NodeId,
    kept: &[Option<ItemId>],
) -> impl Iterator<Item = (Option<ItemId>, Bubble)> {
    scope.events().filter(move |(_, node, _)| *node == client).filter_map(move |(.., event)| {
        let Event::Shown { item, text, .. } = event else { return None };
        let own = author(*item) == client;
        let chip = if own { Chip::solid(text, Hue::Series(0)) } else { Chip::light(text, Hue::Plain) };
        (!kept.contains(&Some(*item))).then(|| (Some(*item), Bubble { chip, own, status: String::new() }))
    })
}

fn message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    matches!(message, Message::Chat(Chat::Accepted { .. })).then(|| tr!("acknowledged"))
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let Event::Shown { item, text, .. } = event else { return None };
    (author(*item) != id).then(|| tr!("{} shows “{text}”", scope.name(id)))
}
