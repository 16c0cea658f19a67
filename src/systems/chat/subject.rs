//! The chat as its users see it: two phones, and the text of each message on its way.

use crate::model::state::{Card, CardLine, Hue, Scope, Subject};
use crate::model::{Event, Message};
use crate::sim::NodeId;

use super::protocol::Message as Chat;
use super::state::{Phone, lost_messages, phones};

pub(super) const PHONES: Subject = Subject { id: "phones", cards, message, event };

fn cards(scope: &Scope) -> Vec<Card> {
    let card = |(screen, items): Phone| {
        let card = Card::of_row(&screen.label, screen.bubbles.into_iter().map(CardLine::Bubble).collect())?;
        // Being online is not worth a line.
        Some(Card { items, ..if card.hue == Hue::Good { card.note("", Hue::Plain) } else { card } })
    };
    phones(scope, &lost_messages(scope)).into_iter().filter_map(card).collect()
}

fn message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    matches!(message, Message::Chat(Chat::Accepted { .. })).then(|| tr!("acknowledged"))
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let Event::Shown { item, text, .. } = event else { return None };
    (crate::common::post::author(*item) != id).then(|| tr!("{} shows “{text}”", scope.name(id)))
}
