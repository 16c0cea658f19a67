//! The subject of the aircraft's lesson: the values that each unit receives, and the value that it passes on.

use crate::model::state::{Card, CardLine, Chip, Hue, Scope, Subject};
use crate::model::{ComponentKind, Event, Message, RecordKind};
use crate::sim::{Micros, NodeId, SortedMap};
use crate::systems::voting::Sensor;
use crate::systems::voting::protocol::VoteEvent;
use crate::systems::voting::state::readings;

use super::actuator::Actuator;
use super::airframe::Airframe;
use super::flight_computer::FlightComputer;
use super::protocol::{FlightEvent, control_law, degrees};
use super::state::is_input;

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "flight-controls", cards, message, event }];

/// An input that is older than this is not shown.
const MAX_INPUT_AGE: Micros = Micros::ms(1_200);

/// Returns what is wrong with the output that an event reports.
fn defect(event: &Event) -> Option<String> {
    Some(match *event {
        Event::Vote(VoteEvent::Sensed { reading, said, .. }) if said != reading => tr!("broken"),
        Event::Flight(FlightEvent::Commanded { broken: true, .. } | FlightEvent::Pushed { broken: true, .. }) => {
            tr!("broken")
        }
        Event::Flight(FlightEvent::Commanded { wish, pitch, command, .. }) if command != control_law(wish, pitch) => {
            tr!("wrong direction")
        }
        Event::Flight(FlightEvent::Deflected { surface: None, .. }) => tr!("no correction"),
        _ => return None,
    })
}

/// Returns what is wrong with a unit's latest output.
fn latest_defect(scope: &Scope, unit: NodeId) -> Option<String> {
    defect(scope.events().rev().find(|(_, node, _)| *node == unit)?.2)
}

/// Returns a card with a unit's output and its latest inputs. The inputs from defective units are marked.
fn card(scope: &Scope, unit: NodeId, output: Option<i64>, meaning: String) -> Card {
    let mut inputs = SortedMap::new();
    for record in scope.records(MAX_INPUT_AGE).filter(|record| record.node == unit) {
        if let RecordKind::Arrived { from, message: Message::Sample(sample), .. } = &record.what
            && is_input(scope, *from, unit)
        {
            inputs.insert(*from, sample.value);
        }
    }
    let chip = |(from, value): (&NodeId, &i64)| match latest_defect(scope, *from) {
        Some(_) => Chip::solid(degrees(*value), Hue::Bad),
        None => Chip::light(degrees(*value), Hue::Plain),
    };
    let card = Card::new(unit).headline(output.map(degrees).unwrap_or_default());
    let card = card.line(CardLine::Chips(String::new(), inputs.iter().map(chip).collect()));
    match latest_defect(scope, unit) {
        Some(defect) => card.note(defect, Hue::Bad),
        None => card.note(meaning, Hue::Plain),
    }
}

fn cards(scope: &Scope) -> Vec<Card> {
    let mut cards = Vec::new();
    for sensor in readings(scope) {
        cards.push(Card { lines: Vec::new(), ..card(scope, sensor.node, sensor.value, tr!("measured pitch")) });
    }
    for computer in scope.all::<FlightComputer>() {
        cards.push(card(scope, computer.id, computer.state.and_then(|state| state.command), tr!("command")));
    }
    for actuator in scope.all::<Actuator>() {
        cards.push(card(scope, actuator.id, actuator.state.map(|state| state.position), tr!("elevator")));
    }
    for airframe in scope.all::<Airframe>() {
        let card = card(scope, airframe.id, airframe.state.map(|state| state.pitch), tr!("pitch"));
        let has_departed = airframe.state.is_some_and(|state| state.departed);
        cards.push(if has_departed { card.note(tr!("out of control"), Hue::Bad) } else { card });
    }
    cards
}

fn message(scope: &Scope, [from, _]: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Sample(sample) = message else { return None };
    Some(match scope.world.node(from)?.kind {
        Airframe::KIND | Sensor::KIND => tr!("pitch {}", degrees(sample.value)),
        _ => tr!("elevator {}", degrees(sample.value)),
    })
}

/// Describes the loss of control, and the first of a series of defective outputs.
fn event(scope: &Scope, unit: NodeId, event: &Event) -> Option<String> {
    let name = scope.name(unit);
    if let Event::Flight(FlightEvent::Departed) = event {
        return Some(tr!("The pitch leaves the safe range: {}", degrees(scope.get::<Airframe>(unit)?.state?.pitch)));
    }
    let (.., previous) = scope.events().rev().find(|(at, node, _)| *node == unit && *at < scope.now())?;
    defect(event).filter(|_| defect(previous).is_none())?;
    Some(match *event {
        Event::Vote(VoteEvent::Sensed { said, .. }) => tr!("{name} breaks and reports {}", degrees(said)),
        Event::Flight(FlightEvent::Commanded { command, broken: false, .. }) => {
            tr!("{name} commands {}, not {}", degrees(command), degrees(-command))
        }
        Event::Flight(FlightEvent::Commanded { command, .. }) => tr!("{name} breaks and commands {}", degrees(command)),
        Event::Flight(FlightEvent::Pushed { position, .. }) => tr!("{name} breaks and pushes to {}", degrees(position)),
        _ => tr!("The elevator gets no more corrections"),
    })
}
