//! The subject of mutual exclusion: the ticket that each buyer is after, the lock's holder, and the tickets sold.

use crate::model::state::{
    Bar, Card, CardLine, Chip, Hue, Instance, LOG_WINDOW_DURATION, Label, Scope, Subject, owner_hue, ratio,
};
use crate::model::{Event, Icon, Message, RecordKind};
use crate::sim::{NodeId, fixed};

use super::box_office::BoxOffice;
use super::buyer::{Buyer, Phase};
use super::lock_service::{LEASE_EXPIRY_TIMER, LockService};
use super::protocol::{Guard, LeaseEvent, Message as LeaseMessage, SaleMessage};

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "tickets", cards, message, event }];

const DISPLAYED_SALES: usize = 3;
const DISPLAYED_ATTEMPTS: usize = 8;

fn uses_tokens(scope: &Scope) -> bool {
    scope.authority::<Buyer>().is_some_and(|buyer| buyer.config.guard == Guard::FencingToken)
}

fn hue(scope: &Scope, id: NodeId) -> Hue {
    scope.world.node(id).map_or(Hue::Plain, owner_hue)
}

/// Returns the recent sales, oldest first: the ticket, its buyer, and whether it had been sold before.
fn sales(scope: &Scope) -> Vec<(u64, NodeId, bool)> {
    let mut sales: Vec<(u64, NodeId, bool)> = Vec::new();
    for (.., event) in scope.events() {
        if let Event::Lease(LeaseEvent::Sold { ticket, by, .. }) = *event {
            sales.push((ticket, by, sales.iter().any(|sale| sale.0 == ticket)));
        }
    }
    sales
}

/// Returns a buyer's recent purchases, oldest first: the ticket that it got, or a cross for a refusal.
fn attempts(scope: &Scope, buyer: NodeId) -> CardLine {
    let mut chips = Vec::new();
    for (.., event) in scope.events() {
        match *event {
            Event::Lease(LeaseEvent::Sold { ticket, by, .. }) if by == buyer => {
                chips.push(Chip::solid(format!("#{ticket}"), Hue::Good));
            }
            Event::Lease(LeaseEvent::TurnedAway { by, .. }) if by == buyer => chips.push(Chip::light("×", Hue::Bad)),
            _ => {}
        }
    }
    chips.drain(..chips.len().saturating_sub(DISPLAYED_ATTEMPTS));
    CardLine::Chips(String::new(), chips)
}

fn buyer_card(scope: &Scope, buyer: &Instance<Buyer>) -> Card {
    let card = Card::new(buyer.id).picture(Icon::User);
    let Some(state) = buyer.state else { return card };
    let mut own_records = scope.records(LOG_WINDOW_DURATION).rev().filter(|record| record.node == buyer.id);
    let last_sale = own_records.find_map(|record| match &record.what {
        RecordKind::Sent { message: Message::Sale(sale), .. }
        | RecordKind::Arrived { message: Message::Sale(sale), .. } => Some(sale),
        _ => None,
    });
    let with_ticket = |ticket: u64, note, hue| card.clone().headline(tr!("ticket {ticket}")).note(note, hue);
    let card = match (state.phase, last_sale) {
        (Phase::Working { ticket }, _) => with_ticket(ticket, tr!("paying"), Hue::Plain),
        (Phase::Buying, Some(SaleMessage::Buy { ticket, .. })) => with_ticket(*ticket, tr!("buying"), Hue::Plain),
        (Phase::Idle, Some(SaleMessage::Sold { ticket, .. })) => with_ticket(*ticket, tr!("bought"), Hue::Good),
        (Phase::Idle, Some(SaleMessage::Refused { .. })) => card.note(tr!("refused"), Hue::Caution),
        (Phase::AcquiringLease, _) => card.note(tr!("waits in line"), Hue::Plain),
        (Phase::Reading, _) => card.note(tr!("reading"), Hue::Plain),
        _ => card,
    };
    if buyer.config.guard == Guard::CompareAndSet {
        return card.line(attempts(scope, buyer.id));
    }
    let Some(lease) = state.lease else { return card };
    let name = if uses_tokens(scope) { tr!("token {}", lease.token) } else { tr!("lock") };
    let expired = if uses_tokens(scope) { tr!("old") } else { tr!("expired") };
    let service = scope.authority::<LockService>().and_then(|service| service.state);
    card.line(match service.is_none_or(|service| service.protocol.holder() == (Some(buyer.id), lease.token)) {
        true => CardLine::Item(Chip::solid(name, hue(scope, buyer.id)), String::new()),
        false => CardLine::Item(Chip::dashed(name, Hue::Bad), expired),
    })
}

fn lock_card(scope: &Scope, service: &Instance<LockService>) -> Card {
    // The gauge shows the timer.
    let card = Card { hides_timer: true, ..Card::new(service.id).picture(Icon::Lock) };
    let Some(state) = service.state else { return card };
    let waiting = state.protocol.waiting();
    let card = card.note(if waiting > 0 { tr!("{waiting} waiting") } else { String::new() }, Hue::Plain);
    let expiry = service.node.timers().into_iter().find(|timer| timer.name == LEASE_EXPIRY_TIMER.name);
    let Some((holder, expiry)) = state.protocol.holder().0.zip(expiry) else { return card.headline(tr!("free")) };
    let left = expiry.due.since(scope.now()).0;
    let (share, text) = (ratio(left, expiry.due.since(expiry.set).0), tr!("{} s left", fixed(left as f64 / 1e6, 1)));
    card.headline(scope.name(holder)).line(CardLine::Gauge(Bar::new(Label::default(), share, hue(scope, holder), text)))
}

fn office_card(scope: &Scope, office: &Instance<BoxOffice>) -> Card {
    let mut card = Card::new(office.id).picture(Icon::Ticket).headline(tr!("next: #{}", office.disk.last_ticket + 1));
    if uses_tokens(scope) && office.config.fencing {
        card = card.note(tr!("saw token {}", office.disk.max_token), Hue::Plain);
    }
    for (ticket, buyer, is_repeat) in sales(scope).into_iter().rev().take(DISPLAYED_SALES) {
        let chip = Chip::light(tr!("ticket {ticket}"), hue(scope, buyer).bad_if(is_repeat));
        card = card.line(CardLine::Item(chip, scope.name(buyer).to_owned()));
        if is_repeat {
            card = card.note(tr!("sold twice"), Hue::Bad);
        }
    }
    card
}

fn cards(scope: &Scope) -> Vec<Card> {
    let mut cards: Vec<Card> = scope.all::<Buyer>().iter().map(|buyer| buyer_card(scope, buyer)).collect();
    cards.extend(scope.all::<LockService>().iter().map(|service| lock_card(scope, service)));
    cards.extend(scope.all::<BoxOffice>().iter().map(|office| office_card(scope, office)));
    cards
}

fn message(scope: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    Some(match (message, uses_tokens(scope)) {
        (Message::Lease(LeaseMessage::Request { .. }), _) => tr!("request the lock"),
        (Message::Lease(LeaseMessage::Grant { .. }), false) => tr!("lock granted"),
        (Message::Lease(LeaseMessage::Release { .. }), _) => tr!("release the lock"),
        (Message::Sale(SaleMessage::Look { token: Some(token), .. }), true) => tr!("next ticket? token {token}"),
        (Message::Sale(SaleMessage::Buy { ticket, token: Some(token), .. }), true) => {
            tr!("buy ticket {ticket}, token {token}")
        }
        (Message::Sale(SaleMessage::Buy { ticket, .. }), _) => tr!("buy ticket {ticket}"),
        (Message::Sale(SaleMessage::Sold { .. }), _) => tr!("it is yours"),
        (Message::Sale(SaleMessage::Refused { .. }), true) => tr!("refused: old token"),
        (Message::Sale(SaleMessage::Refused { .. }), false) => tr!("refused: already sold"),
        _ => return None,
    })
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let Event::Lease(event) = event else { return None };
    let (node, ledger) = (scope.name(id), scope.get::<BoxOffice>(id).map(|office| office.disk));
    Some(match *event {
        LeaseEvent::Granted { token, to } if uses_tokens(scope) => {
            tr!("{} gets the lock, with token {token}", scope.name(to))
        }
        LeaseEvent::Granted { to, .. } => tr!("{} gets the lock", scope.name(to)),
        LeaseEvent::Looked { by, .. } => {
            tr!("{} reads that ticket {} is next", scope.name(by), ledger?.last_ticket + 1)
        }
        LeaseEvent::Sold { ticket, by, .. } if sales(scope).last() == Some(&(ticket, by, true)) => {
            tr!("{node} sells ticket {ticket} again, to {}", scope.name(by))
        }
        LeaseEvent::Sold { ticket, by, .. } => tr!("{node} sells ticket {ticket} to {}", scope.name(by)),
        LeaseEvent::TurnedAway { by, token: Some(token) } => {
            tr!("{node} refuses {}: token {token} is below {}", scope.name(by), ledger?.max_token)
        }
        LeaseEvent::TurnedAway { by, .. } => tr!("{node} refuses {}: the ticket is sold", scope.name(by)),
    })
}
