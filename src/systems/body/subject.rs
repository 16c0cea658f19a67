//! The subjects of the body's lesson: the levels that its loops hold steady, and the effort that this takes.

use crate::model::state::{Bar, Card, CardLine, Hue, Label, Scope, Source, Subject, Tracks, ratio};
use crate::model::{Event, Message, Record, RecordKind, World};
use crate::sim::{Micros, NodeId, fixed};

use super::brain::Brain;
use super::heart::Heart;
use super::lungs::{BREAKING_POINT, Lungs};
use super::metabolism::REPORT_INTERVAL;
use super::organ::{Organ, OrganKind, REST_MUSCLE_OXYGEN};
use super::protocol::{Message as Body, Substance, carbon_pressure};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "breathing", cards: breathing_cards, message: breathing_message, event: breathing_event },
    Subject { id: "urea", cards: urea_cards, message: urea_message, ..Subject::NONE },
];

const AIR: &str = "air a minute";
const BLOOD: &str = "blood a minute";
const CARBON: &str = "carbon dioxide pressure";
const UREA: &str = "urea in blood";

pub(super) fn sample_levels(record: &Record, _: &World, tracks: &mut Tracks) {
    if let RecordKind::Measure { name: name @ (AIR | BLOOD | CARBON | UREA), value } = record.what {
        tracks.add_to_node(name, record, value as i64);
    }
}

/// Returns the mean of a node's metric one report ago and now. Its window ends where that of a step's value does.
fn levels(scope: &Scope, node: NodeId, metric: &str) -> (u64, u64) {
    let window = REPORT_INTERVAL.0 * if matches!(metric, BLOOD | CARBON) { 5 } else { 1 };
    let samples = scope.samples_of(Source::Node(node), &[metric], Micros::secs(13));
    let mean = |age: u64| {
        let end = (scope.now().0 / 500_000 * 500_000).saturating_sub(age);
        let recent = samples.iter().filter(|sample| sample.at.0 < end && sample.at.0 + window >= end);
        let (sum, count) = recent.fold((0, 0), |(sum, count), sample| (sum + sample.value as u64, count + 1));
        (sum + count / 2) / count.max(1)
    };
    (mean(REPORT_INTERVAL.0), mean(0))
}

/// Formats a flow in ml/min.
fn liters(flow: u64) -> String {
    tr!("{} l/min", fixed(flow as f64 / 1e3, u32::from(flow < 9_950)).trim_end_matches(".0"))
}

fn gauge(value: u64, max: u64, hue: Hue, text: String) -> CardLine {
    CardLine::Gauge(Bar::new(Label::default(), ratio(value, max), hue, text))
}

fn breathing_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = Vec::new();
    for brain in scope.all::<Brain>() {
        let card = Card::new(brain.id).headline(tr!("CO2 {}", levels(scope, brain.id, CARBON).1));
        cards.push(match brain.state.is_some_and(Brain::has_fainted) {
            true => card.note(tr!("has fainted"), Hue::Bad),
            false => card.note(tr!("target: 40"), Hue::Plain),
        });
    }
    for lungs in scope.all::<Lungs>() {
        let requested = lungs.state.and_then(|state| state.requested_ventilation).map_or(0, |(air, _)| air);
        let card = Card::new(lungs.id).headline(liters(levels(scope, lungs.id, AIR).1));
        let urge = gauge(requested.into(), BREAKING_POINT.into(), Hue::Caution, tr!("urge to breathe"));
        cards.push(match (lungs.config.hold, requested < BREAKING_POINT) {
            (true, true) => card.note(tr!("breath held"), Hue::Caution).line(urge),
            (true, false) => card.note(tr!("forced to breathe"), Hue::Good).line(urge),
            (false, _) => card.note(tr!("air breathed"), Hue::Plain),
        });
    }
    for heart in scope.all::<Heart>() {
        let ((_, output), max) = (levels(scope, heart.id, BLOOD), heart.config.most.into());
        let card = Card::new(heart.id).headline(liters(output)).note(tr!("blood pumped"), Hue::Plain);
        cards.push(card.line(gauge(output, max, Hue::Series(3), String::new())));
    }
    for muscles in scope.all::<Organ>().iter().filter(|organ| organ.config.part == OrganKind::Muscles) {
        let (flow, deficit) = muscles.state.map_or((0, 0), |state| (state.vessels.flow, state.oxygen_deficit));
        let activity = match muscles.config.oxygen {
            0..=REST_MUSCLE_OXYGEN => tr!("at rest"),
            1_000.. => tr!("running hard"),
            _ => tr!("walking"),
        };
        let card = Card::new(muscles.id).headline(activity);
        cards.push(match deficit {
            0 => card.note(tr!("ask for {}", liters(flow.into())), Hue::Plain),
            _ => card.note(tr!("short of oxygen"), Hue::Bad),
        });
    }
    cards
}

fn breathing_message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    Some(match message {
        Message::Body(Body::Blood { microlitres, content }) => {
            tr!("blood, CO2 {}", fixed(carbon_pressure(content.concentration(Substance::Carbon, *microlitres)), 0))
        }
        Message::Body(Body::Need { flow }) => tr!("send me {}", liters((*flow).into())),
        Message::Body(Body::Breathe { air }) => tr!("breathe {}", liters((*air).into())),
        _ => return None,
    })
}

/// Describes the reports at which a level has crossed a threshold.
fn breathing_event(scope: &Scope, node: NodeId, _: &Event) -> Option<String> {
    let name = scope.name(node);
    Some(match [AIR, BLOOD, CARBON].map(|metric| levels(scope, node, metric)) {
        [(1_000.., ..1_000), ..] => tr!("{name}: breathing stops"),
        [(..1_000, 1_000..), ..] => tr!("{name}: breathing starts again"),
        [(..7_000, air @ 7_000..), ..] => tr!("{name}: breathing rises to {}", liters(air)),
        [_, (..15_000, blood @ 15_000..), _] => tr!("{name} speeds up to {}", liters(blood)),
        [.., (..44, carbon @ 44..)] => tr!("{name} measures too much CO2: {carbon}"),
        _ => return None,
    })
}

/// Returns the urea that a kidney removed between its recent reports, in mg/min.
fn urea_removal(scope: &Scope, kidney: NodeId) -> f64 {
    let mut totals = scope.events().filter_map(|(at, node, event)| match event {
        Event::Books(ledger) if node == kidney => Some((at, ledger.used.get(Substance::Urea))),
        _ => None,
    });
    let rate = totals.next().zip(totals.next_back()).filter(|_| !scope.label(kidney).down);
    rate.map_or(0.0, |(first, last)| last.1.saturating_sub(first.1) as f64 * 6e4 / last.0.since(first.0).0 as f64)
}

fn urea_cards(scope: &Scope) -> Vec<Card> {
    let level = scope.authority::<Brain>().map_or(0, |brain| levels(scope, brain.id, UREA).1);
    let mut cards = Vec::new();
    let mut add =
        |node, headline: String, note: String| cards.push(Card::new(node).headline(headline).note(note, Hue::Plain));
    for heart in scope.all::<Heart>() {
        add(heart.id, tr!("{level} mg/l"), tr!("urea in blood"));
    }
    for organ in scope.all::<Organ>() {
        let (rate, note) = match organ.config.part {
            OrganKind::Liver => (organ.config.urea.into(), tr!("urea made")),
            OrganKind::Kidney => (urea_removal(scope, organ.id), tr!("urea removed")),
            _ => continue,
        };
        add(organ.id, tr!("{} mg/min", fixed(rate, 0)), note);
    }
    cards
}

fn urea_message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Body(Body::Blood { microlitres, content }) = message else { return None };
    Some(tr!("blood, urea {}", content.concentration(Substance::Urea, *microlitres) as u32))
}
