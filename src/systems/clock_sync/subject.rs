//! The subjects of the clock synchronization lesson: what each clock reads, and the timestamps of a register.

use crate::model::state::{Bar, Card, CardLine, Chip, Hue, Instance, Label, Scope, Subject, format_duration};
use crate::model::{Event, Message};
use crate::sim::{Micros, NodeId, fixed};

use super::client::TimeClient;
use super::protocol::{ClockSyncEvent, DelayCompensation, Message as TimeMessage, Reading, intersect};
use super::register::StampedRegister;
use super::server::TimeServer;
use super::state::{client_offset, format_signed};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "clock-readings", cards: clock_cards, message, event: clock_event },
    Subject { id: "write-timestamps", cards: register_cards, message, event: register_event },
];

/// Half the width of the gauges of a client's answers, in microseconds.
const GAUGE_EXTENT: f32 = 1_100_000.0;

fn seconds(reading: Reading, digits: u32) -> String {
    format!("{} s", fixed(reading as f64 / 1e6, digits))
}

fn duration(micros: i64) -> String {
    format_duration(Micros(micros.unsigned_abs()))
}

/// Returns the card of a clock with the given offset from true time. An offset above `tolerance` is highlighted.
fn clock_card(scope: &Scope, id: NodeId, offset: Option<i64>, digits: u32, tolerance: i64) -> Card {
    let Some(offset) = offset else { return Card::new(id) };
    let note = match offset {
        0 => tr!("true time"),
        1.. => tr!("{} ahead", duration(offset)),
        _ => tr!("{} behind", duration(offset)),
    };
    let hue = if offset.abs() > tolerance { Hue::Caution } else { Hue::Plain };
    Card::new(id).headline(seconds(scope.now().0 as i64 + offset, digits)).note(note, hue)
}

fn clock_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = Vec::new();
    for server in scope.all::<TimeServer>() {
        let offset = server.state.map(|_| server.node.clock.ahead(scope.now()));
        let mut card = clock_card(scope, server.id, offset, 3, 0);
        let delay = server.config.way_back.0 as i64;
        let line = || CardLine::Item(Chip::light(tr!("slow replies"), Hue::Caution), format_signed(delay));
        card.lines.extend((delay > 0).then(line));
        cards.push(card);
    }
    for client in scope.all::<TimeClient>() {
        let offset = client_offset(client.node, scope.now()).map(|(offset, _)| offset);
        cards.push(Card { lines: answers(scope, &client), ..clock_card(scope, client.id, offset, 3, 50_000) });
    }
    cards
}

/// Returns the last round trip to a single server, or the range of each server's last answer around the true time.
fn answers(scope: &Scope, client: &Instance<TimeClient>) -> Vec<CardLine> {
    let Some(state) = client.state else { return Vec::new() };
    if scope.all::<TimeServer>().len() == 1 {
        let line = |trip| CardLine::Item(Chip::light(tr!("round trip"), Hue::Plain), duration(trip));
        return round_trip(scope, client).map(line).into_iter().collect();
    }
    let raw = state.oscillator.read(client.node.clock.read(scope.now()).0 as i64) - scope.now().0 as i64;
    let samples = state.client.last();
    let ranges: Vec<(i64, i64)> =
        samples.map(|(_, sample)| (raw + sample.offset - sample.error, raw + sample.offset + sample.error)).collect();
    let shared = intersect(&ranges, ranges.len() / 2 + 1);
    let gauge = |((server, _), (from, to)): ((NodeId, _), &(i64, i64))| {
        let is_outlier = shared.is_some_and(|(first, last)| *to < first || last < *from);
        let text = if is_outlier { tr!("outvoted") } else { format_signed((from + to) / 2) };
        let position = |offset: i64| (0.5 + offset as f32 / GAUGE_EXTENT / 2.0).clamp(0.0, 1.0);
        let bar = Bar::new(Label::new(scope.name(server)), 0.0, Hue::Good.bad_if(is_outlier), text);
        CardLine::Gauge(Bar { range: (position(*from), position(*to)), threshold: Some(0.5), ..bar })
    };
    state.client.last().zip(&ranges).map(gauge).collect()
}

/// Returns the last round trip to the first server, if it is running and the client corrects for the delay.
fn round_trip(scope: &Scope, client: &Instance<TimeClient>) -> Option<i64> {
    let (server, sample) =
        client.state?.client.last().next().filter(|_| client.config.way == DelayCompensation::Half)?;
    let server = scope.get::<TimeServer>(server)?;
    server.state.map(|_| 2 * (sample.error - server.config.error.0 as i64))
}

fn message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    match message {
        Message::TimeSync(TimeMessage::Reply { t3, .. }) => Some(tr!("it is {}", seconds(*t3, 3))),
        Message::TimeSync(TimeMessage::Stands { stamp: Some(stamp) }) => Some(tr!("value from {}", seconds(*stamp, 1))),
        Message::TimeSync(TimeMessage::Put { stamp, .. }) => Some(tr!("write, stamped {}", seconds(*stamp, 1))),
        _ => None,
    }
}

fn clock_event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    let Event::TimeSync(ClockSyncEvent::Synchronised { agree, of, .. }) = event else { return None };
    let (name, client) = (scope.name(node), scope.get::<TimeClient>(node)?);
    if *of > 1 {
        return (agree < of).then(|| tr!("{name} follows the {agree} of {of} servers that agree"));
    }
    Some(match round_trip(scope, &client) {
        Some(trip) => tr!("{name} adds half of the {} round trip", duration(trip)),
        None => {
            let reading = scope.now().0 as i64 + client_offset(client.node, scope.now())?.0;
            tr!("{name} sets its clock to {}", seconds(reading, 3))
        }
    })
}

fn register_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = Vec::new();
    for client in scope.all::<TimeClient>() {
        let offset = client_offset(client.node, scope.now()).map(|(offset, _)| offset);
        let card = clock_card(scope, client.id, offset, 1, 500_000);
        cards.push(if card.hue == Hue::Plain { card.note("", Hue::Plain) } else { card });
    }
    for register in scope.all::<StampedRegister>() {
        let mut card = Card::new(register.id);
        if let Some(state) = register.state
            && let Some((writer, stamp)) = state.writer.zip(state.timestamp)
        {
            let lost = Chip::light(tr!("lost writes"), Hue::Plain.bad_if(state.lost_updates > 0));
            card =
                card.headline(tr!("holds {}", seconds(stamp, 1))).note(tr!("from {}", scope.name(writer)), Hue::Plain);
            card.lines.push(CardLine::Item(lost, state.lost_updates.to_string()));
        }
        cards.push(card);
    }
    cards
}

fn register_event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    let Event::TimeSync(ClockSyncEvent::OlderWins { stands, dropped }) = event else { return None };
    Some(tr!("{} discards a newer write: {} < {}", scope.name(node), seconds(*dropped, 1), seconds(*stands, 1)))
}
