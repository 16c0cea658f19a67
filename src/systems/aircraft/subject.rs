//! The subjects of the aircraft's lesson: the angle that each unit passes on, and the first wrong one.

use crate::model::state::{Card, Hue, Scope, Subject};
use crate::model::{ComponentKind, Event, Message};
use crate::sim::NodeId;
use crate::systems::voting::Sensor;
use crate::systems::voting::protocol::VoteEvent;
use crate::systems::voting::state::readings;

use super::actuator::Actuator;
use super::airframe::Airframe;
use super::flight_computer::FlightComputer;
use super::protocol::{FlightEvent, control_law, degrees};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "control-loop", cards, message, event },
    Subject { id: "flight-signals", message, event, ..Subject::NONE },
];

/// Returns whether an event reports a wrong or missing output.
fn is_defect(event: &Event) -> bool {
    match *event {
        Event::Vote(VoteEvent::Sensed { reading, said, .. }) => said != reading,
        Event::Flight(FlightEvent::Commanded { wish, pitch, command, broken, .. }) => {
            broken || command != control_law(wish, pitch)
        }
        Event::Flight(FlightEvent::Pushed { broken, .. }) => broken,
        Event::Flight(FlightEvent::Deflected { surface, .. }) => surface.is_none(),
        _ => false,
    }
}

fn cards(scope: &Scope) -> Vec<Card> {
    let mut cards = Vec::new();
    let mut add = |unit, output: Option<i64>, note: String, hue| {
        cards.push(Card::new(unit).headline(output.map(degrees).unwrap_or_default()).note(note, hue));
    };
    for sensor in readings(scope) {
        add(sensor.node, sensor.value, tr!("measured pitch"), Hue::Plain);
    }
    for computer in scope.all::<FlightComputer>() {
        add(computer.id, computer.state.and_then(|state| state.command), tr!("command"), Hue::Plain);
    }
    for actuator in scope.all::<Actuator>() {
        add(actuator.id, actuator.state.map(|state| state.position), tr!("elevator"), Hue::Plain);
    }
    for airframe in scope.all::<Airframe>() {
        let has_departed = airframe.state.is_some_and(|state| state.departed);
        let note = if has_departed { tr!("out of control") } else { tr!("pitch") };
        add(airframe.id, airframe.state.map(|state| state.pitch), note, Hue::Plain.bad_if(has_departed));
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
    if !is_defect(event) || is_defect(previous) {
        return None;
    }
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
