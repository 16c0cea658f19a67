//! The subjects of the clock synchronization lesson: what each clock reads, and the timestamps of a register.

use crate::model::state::{Bar, Card, CardLine, Chip, Hue, Instance, Label, Picture, Scope, Subject, format_duration};
use crate::model::{Event, Icon, Message};
use crate::sim::{Micros, NodeId, fixed};

use super::client::TimeClient;
use super::protocol::{ClockSyncEvent, DelayCompensation, Message as TimeMessage, Reading, intersect};
use super::register::StampedRegister;
use super::server::TimeServer;
use super::state::{client_offset, format_signed};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "clock-readings", cards: clock_cards, message, event: clock_event },
    Subject { id: "clock-faces", cards: face_cards, message, event: clock_event },
    Subject { id: "clock-answers", cards: answer_cards, message, event: clock_event },
    Subject { id: "write-timestamps", cards: register_cards, message, event: register_event },
];

/// Half the width of the gauges of a client's answers, in microseconds.
const GAUGE_EXTENT: f32 = 1_100_000.0;

/// A rim and one hand, which points up.
#[rustfmt::skip]
const CLOCK_FACE: Icon = Icon(&[
    &[
        (120, 10), (141, 12), (162, 18), (181, 29), (198, 42), (211, 59), (222, 78), (228, 99), (230, 120),
        (228, 141), (222, 162), (211, 181), (198, 198), (181, 211), (162, 222), (141, 228), (120, 230), (99, 228),
        (78, 222), (59, 211), (42, 198), (29, 181), (18, 162), (12, 141), (10, 120), (12, 99), (18, 78),
        (29, 59), (42, 42), (59, 29), (78, 18), (99, 12), (120, 10),
    ],
    &[(120, 136), (120, 30)],
]);

/// The time in which the hand of a clock face turns once, in microseconds.
const HAND_PERIOD: i64 = 1_000_000;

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

/// Adds a face to each clock, so that an offset shows as an angle between two hands.
fn face_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = clock_cards(scope);
    for card in &mut cards {
        let Some(node) = scope.world.node(card.node) else { continue };
        let offset = match client_offset(node, scope.now()) {
            Some((offset, _)) => offset,
            None => node.clock.ahead(scope.now()),
        };
        let reading = scope.now().0 as i64 + offset;
        let turn = reading.rem_euclid(HAND_PERIOD) as f32 / HAND_PERIOD as f32;
        card.picture = Some(Picture { turn, ..Picture::from(CLOCK_FACE) });
    }
    cards
}

/// Leaves out the clients' own readings, to make room for the answer of every server.
fn answer_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = clock_cards(scope);
    for card in &mut cards {
        if scope.get::<TimeClient>(card.node).is_some() {
            card.headline.clear();
        }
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
        let mut card = Card::new(register.id).picture(Icon::Database);
        if let Some(state) = register.state
            && let Some(stamp) = state.timestamp
        {
            card.lines.push(CardLine::Item(Chip::light(tr!("stored"), Hue::Plain), seconds(stamp, 1)));
            if let Some(lost) = last_lost_write(scope, register.id) {
                card.lines.push(CardLine::Item(Chip::light(tr!("discarded"), Hue::Bad), seconds(lost, 1)));
            }
        }
        cards.push(card);
    }
    cards
}

/// Returns the timestamp of the latest write that a register discarded in favor of an earlier write.
fn last_lost_write(scope: &Scope, register: NodeId) -> Option<Reading> {
    scope.events().rev().find_map(|(_, node, event)| match event {
        Event::TimeSync(ClockSyncEvent::OlderWins { dropped, .. }) if node == register => Some(*dropped),
        _ => None,
    })
}

fn register_event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    let Event::TimeSync(ClockSyncEvent::OlderWins { stands, dropped }) = event else { return None };
    Some(tr!("{} discards a newer write: {} < {}", scope.name(node), seconds(*dropped, 1), seconds(*stands, 1)))
}
