//! The subjects of the cellular lesson: the calls on each tower's channels, and the search for an idle phone.

use crate::model::state::{Card, CardLine, Chip, Hue, Instance, Scope, Subject, owner_hue};
use crate::model::{Event, Message};
use crate::sim::{NodeId, Time};

use super::mobile_core::MobileCore;
use super::phone::PING_PONG_WINDOW;
use super::protocol::{CellularEvent, Message as Cellular};
use super::tower::Tower;

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "handovers", message, event, ..Subject::NONE },
    Subject { id: "channels", cards: |scope| scope.all().iter().map(channels_card).collect(), message, event },
    Subject { id: "paging", cards: paging_cards, message, event: paging_event },
];

/// Returns whether a phone's handover at this time takes it back to the tower that it has just left.
pub(super) fn is_ping_pong(scope: &Scope, phone: NodeId, to: NodeId, at: Time) -> bool {
    let previous = scope.events().rev().find_map(|(then, node, event)| match event {
        Event::Cellular(CellularEvent::HandedOver { from, .. }) if node == phone && then < at => Some((then, *from)),
        _ => None,
    });
    previous.is_some_and(|(then, from)| from == to && at.since(then) <= PING_PONG_WINDOW)
}

fn channels_card(tower: &Instance<Tower>) -> Card {
    let Some(state) = tower.state else { return Card::new(tower.id) };
    let (used, total) = (state.channels.len() as u32, tower.config.channels);
    let channel = |index: u32| match index {
        _ if index < used => Chip::solid(tr!("call"), owner_hue(tower.node)),
        _ if index + tower.config.guard >= total => Chip::dashed(tr!("guard"), Hue::Caution),
        _ => Chip::dashed(tr!("free"), Hue::Plain),
    };
    let card = Card::new(tower.id).line(CardLine::Chips(String::new(), (0..total.min(8)).map(channel).collect()));
    match total.saturating_sub(used) {
        0 => card.note(tr!("full: refuses all"), Hue::Bad),
        free if free <= tower.config.guard => card.note(tr!("refuses new calls"), Hue::Caution),
        _ => card.note(tr!("accepts calls"), Hue::Good),
    }
}

/// Shows what the core knows: the area of each tower, and the phones that have reported from each area.
fn paging_cards(scope: &Scope) -> Vec<Card> {
    let Some(core) = scope.authority::<MobileCore>() else { return Vec::new() };
    let (mut card, mut cards, mut last_area) = (Card::new(core.id), Vec::new(), 0);
    for tower in scope.all::<Tower>() {
        let Some((state, area)) = core.state.and_then(|state| Some((state, *state.tower_areas.get(&tower.id)?))) else {
            cards.push(Card::new(tower.id));
            continue;
        };
        let is_paged = |phone: &NodeId| state.paging_attempts.contains_key(phone);
        let phones = state.phone_areas.iter().filter(|(_, other)| **other == area).map(|(phone, _)| phone);
        let note =
            phones.clone().find(|phone| is_paged(phone)).map(|phone| tr!("paging {phone}", phone = scope.name(*phone)));
        cards.push(Card::new(tower.id).headline(tr!("area {area}")).note(note.unwrap_or_default(), Hue::Caution));
        if std::mem::replace(&mut last_area, area) != area {
            let phones = Chip::light(tr_count!(phones.count(), "{} phone", "{} phones"), Hue::Plain);
            card = card.line(CardLine::Chips(tr!("area {area}"), vec![phones]));
        }
    }
    cards.push(card);
    cards
}

fn message(scope: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Cellular(message) = message else { return None };
    Some(match *message {
        Cellular::MeasurementReport { better: Some(tower) } => tr!("{} is stronger", scope.name(tower)),
        Cellular::ConnectionRequest { paged: true } => tr!("here I am"),
        Cellular::ConnectionRequest { paged: false } => tr!("new call"),
        Cellular::ConnectionReconfiguration { target } => tr!("switch to {}", scope.name(target)),
        Cellular::HandoverRequest { phone } => tr!("take over {player}", player = scope.name(phone)),
        Cellular::InitialUeMessage { phone, paged: true } => tr!("{} is here", scope.name(phone)),
        _ => return None,
    })
}

fn event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    let Event::Cellular(event) = event else { return None };
    let name = scope.name(node);
    Some(match *event {
        CellularEvent::HandedOver { to, .. } if is_ping_pong(scope, node, to, scope.now()) => {
            tr!("{name} bounces back to {}", scope.name(to))
        }
        CellularEvent::HandedOver { to, .. } => tr!("{name} is handed over to {}", scope.name(to)),
        CellularEvent::Dropped { from } => tr!("{name} loses {}: the call drops", scope.name(from)),
        CellularEvent::Carries { phone } => tr!("{name} connects the call of {}", scope.name(phone)),
        _ => return None,
    })
}

fn paging_event(scope: &Scope, core: NodeId, event: &Event) -> Option<String> {
    let Event::Cellular(CellularEvent::PageAnswered { phone }) = event else { return None };
    Some(tr!("{name} finds {}", scope.name(*phone), name = scope.name(core)))
}
