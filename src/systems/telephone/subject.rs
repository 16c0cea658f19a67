//! The subject of the telephone lesson: the call on each circuit, and the calls that find none.

use crate::model::state::{Bar, Card, CardLine, Chip, Hue, LOG_WINDOW_DURATION, Label, Scope, Subject, ratio};
use crate::model::{Event, Message, Record, RecordKind};
use crate::sim::{Micros, NodeId};

use super::callers::Callers;
use super::exchange::Exchange;
use super::protocol::{CallEvent, Cause, IsupMessage, Q931Message};

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "circuits", cards, message, event }];

/// A larger trunk is drawn as a gauge.
const MAX_DRAWN_CIRCUITS: u32 = 5;
/// The number of latest calls whose outcome is shown.
const MAX_OUTCOMES: usize = 8;

/// Returns a call's serial number.
fn number(call: u64) -> u64 {
    call % 1_000_000
}

fn cards(scope: &Scope) -> Vec<Card> {
    let mut cards = Vec::new();
    for exchange in scope.all::<Exchange>() {
        let (mut card, circuits) = (Card::new(exchange.id), exchange.config.circuits);
        // Only the first trunk is shown, which is the only one between two exchanges.
        if let Some((switch, peer)) =
            exchange.state.and_then(|state| Some((&state.switch, state.switch.neighbours().next()?)))
        {
            let busy = switch.busy(peer) as u32;
            let chip = |cic: u32| match switch.circuits(peer).find(|(other, _)| *other == cic) {
                Some((_, call)) => Chip::solid(number(call), Hue::Series(0)),
                None => Chip::dashed("–", Hue::Plain),
            };
            let line = match circuits <= MAX_DRAWN_CIRCUITS {
                true => CardLine::Chips(String::new(), (1..=circuits).map(chip).collect()),
                false => {
                    CardLine::Gauge(Bar::new(Label::default(), ratio(busy.into(), circuits.into()), Hue::Series(0), ""))
                }
            };
            let note = if busy >= circuits { tr!("no free circuit") } else { tr!("circuits busy") };
            card =
                card.headline(tr!("{busy} of {circuits}")).note(note, Hue::Plain.bad_if(busy >= circuits)).line(line);
        }
        cards.push(card);
    }
    for callers in scope.all::<Callers>() {
        let outcome = |record: &Record| match record.what {
            RecordKind::Measure { name: "connected", .. } => Some(Chip::light("✓", Hue::Good)),
            RecordKind::Measure { name: "blocked", .. } => Some(Chip::solid("×", Hue::Bad)),
            _ => None,
        };
        let mut outcomes: Vec<Chip> =
            scope.records(LOG_WINDOW_DURATION).rev().filter_map(outcome).take(MAX_OUTCOMES).collect();
        outcomes.reverse();
        let card = Card::new(callers.id).headline(tr!("{} talking", callers.state.map_or(0, Callers::active_calls)));
        cards
            .push(card.note(tr!("latest calls, × refused"), Hue::Plain).line(CardLine::Chips(String::new(), outcomes)));
    }
    cards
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
