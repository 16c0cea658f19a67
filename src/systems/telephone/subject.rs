//! The subject of the telephone lesson: the call on each circuit, and the calls that find none.

use crate::model::state::{
    Bar, Card, CardLine, Chip, Hue, Instance, LOG_WINDOW_DURATION, Label, Scope, Subject, ratio,
};
use crate::model::{Event, Message, Record, RecordKind};
use crate::sim::{Micros, NodeId};

use super::callers::Callers;
use super::exchange::Exchange;
use super::protocol::{CallEvent, Cause, IsupMessage, Q931Message};

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "circuits", cards, message, event }];

/// A larger trunk is drawn as a gauge.
const MAX_DRAWN_CIRCUITS: u32 = 5;
const CIRCUITS_PER_LINE: usize = 3;

/// Returns the last two digits of a call's serial number.
fn number(call: u64) -> u64 {
    call % 100
}

/// Returns cards only for two exchanges, which have a single trunk.
fn cards(scope: &Scope) -> Vec<Card> {
    let exchanges = scope.all::<Exchange>();
    let [a, b] = &exchanges[..] else { return Vec::new() };
    let mut cards = vec![exchange_card(a, b.id), exchange_card(b, a.id)];
    let outcome = scope.records(LOG_WINDOW_DURATION).rev().find_map(|record| match record.what {
        RecordKind::Measure { name: "connected", .. } => Some((tr!("connected"), Hue::Good)),
        RecordKind::Measure { name: "blocked", .. } => Some((tr!("refused"), Hue::Bad)),
        _ => None,
    });
    let (outcome, hue) = outcome.unwrap_or(("–".to_owned(), Hue::Plain));
    let card = |callers: &Instance<Callers>| Card::new(callers.id).headline(&outcome).note(tr!("latest call"), hue);
    cards.extend(scope.all().iter().map(card));
    cards
}

fn exchange_card(exchange: &Instance<Exchange>, peer: NodeId) -> Card {
    let Some(Exchange { switch }) = exchange.state else { return Card::new(exchange.id) };
    let (busy, circuits) = (switch.busy(peer) as u32, exchange.config.circuits);
    let note = if busy >= circuits { tr!("no free circuit") } else { tr!("circuits busy") };
    let card =
        Card::new(exchange.id).headline(tr!("{busy} of {circuits}")).note(note, Hue::Plain.bad_if(busy >= circuits));
    if circuits > MAX_DRAWN_CIRCUITS {
        return card.line(CardLine::Gauge(Bar::new(
            Label::default(),
            ratio(busy.into(), circuits.into()),
            Hue::Series(0),
            "",
        )));
    }
    let chip = |cic: u32| match switch.circuits(peer).find(|(other, _)| *other == cic) {
        Some((_, call)) => Chip::solid(number(call), Hue::Series(0)),
        None => Chip::dashed("–", Hue::Plain),
    };
    let chips: Vec<Chip> = (1..=circuits).map(chip).collect();
    Card {
        lines: chips.chunks(CIRCUITS_PER_LINE).map(|line| CardLine::Chips(String::new(), line.to_vec())).collect(),
        ..card
    }
}

fn message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    Some(match *message {
        Message::Line(Q931Message::Setup { show: true, .. }) | Message::Trunk(IsupMessage::Iam { show: true, .. }) => {
            tr!("contest call")
        }
        Message::Line(Q931Message::Setup { call, .. }) => tr!("call {}", number(call)),
        Message::Line(Q931Message::Release { call, cause: Cause::NoCircuit }) => tr!("call {} refused", number(call)),
        Message::Trunk(IsupMessage::Iam { call, detour: true, .. }) => tr!("call {}, detour", number(call)),
        Message::Trunk(IsupMessage::Iam { call, cic, .. }) => tr!("call {} on circuit {cic}", number(call)),
        _ => return None,
    })
}

fn event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    let Event::Telephone(event) = event else { return None };
    let name = scope.name(node);
    Some(match *event {
        CallEvent::Seized { peer, call, .. } => {
            let exchange = scope.get::<Exchange>(node)?;
            let is_last = node < peer && exchange.state?.switch.busy(peer) as u32 == exchange.config.circuits;
            is_last.then(|| tr!("{name} gives its last circuit to call {}", number(call)))?
        }
        CallEvent::Detoured { by, .. } => tr!("{name} sends a call through {}", scope.name(by)),
        CallEvent::Gapped { .. } => tr!("{name} refuses a contest call at once"),
        CallEvent::Over { call } => {
            let is_refusal = |record: &Record| matches!(record.what, RecordKind::Arrived { message: Message::Line(Q931Message::Release { call: other, cause: Cause::NoCircuit }), .. } if other == call);
            scope
                .records(Micros::ms(1))
                .any(is_refusal)
                .then(|| tr!("Call {} is refused: no circuit is free", number(call)))?
        }
        _ => return None,
    })
}
