//! The state view of flight control: the attitude indicator, and the vote at each stage.

use crate::model::state::{
    Badge, Chip, Diagram, Fill, Hue, Instance, LOG_WINDOW_DURATION, Marker, Panel, PanelPriority, Sample, Sampler,
    Scope, Series, Shape, Source, StateView, Tracks, Widget,
};
use crate::model::{Message, Node, Record, RecordKind, World};
use crate::sim::{Micros, NodeId, Time};
use crate::systems::voting::state::{self as voting, LaneOutput, Voting, readings, stages_diagram};

use super::actuator::Actuator;
use super::airframe::Airframe;
use super::flight_computer::FlightComputer;
use super::lane::InputSelection;
use super::protocol::{MAX_SAFE_PITCH, degrees, lane};
use super::subject::SUBJECTS;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    message_label,
    observers: || vec![Box::new(Sampler(sample_pitch))],
    subjects: SUBJECTS,
    default_subject: Some("control-loop"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

/// A lane that is further than this from the median is marked, in thousandths of a degree.
const OUTLIER_THRESHOLD: u64 = 3_000;
const PITCH_TRACK: &str = "pitch";
const PITCH_WINDOW: Micros = Micros::secs(60);

fn sample_pitch(record: &Record, world: &World, tracks: &mut Tracks) {
    if let RecordKind::Sent { .. } | RecordKind::Fact(_) = record.what
        && let Some((Some(airframe), ..)) = world.node(record.node).and_then(|node| node.component::<Airframe>())
    {
        tracks.add_to_node(PITCH_TRACK, record, airframe.pitch);
    }
}

/// Returns whether the second unit uses the output of the first.
fn is_input(scope: &Scope, from: NodeId, to: NodeId) -> bool {
    let computer = scope.get::<FlightComputer>(to).map(|unit| unit.config.hears);
    let selection = computer.or(scope.get::<Actuator>(to).map(|unit| unit.config.hears));
    selection != Some(InputSelection::Own) || lane(from) == lane(to)
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let commands = scope
        .all::<FlightComputer>()
        .into_iter()
        .map(|unit| LaneOutput { node: unit.id, value: unit.state.and_then(|state| state.command) });
    let positions = scope
        .all::<Actuator>()
        .into_iter()
        .map(|unit| LaneOutput { node: unit.id, value: unit.state.map(|state| state.position) });
    let stage_outputs: Vec<Vec<LaneOutput>> = [readings(scope), commands.collect(), positions.collect()]
        .into_iter()
        .filter(|stage| !stage.is_empty())
        .collect();
    let period = scope.authority::<Airframe>().map_or(LOG_WINDOW_DURATION, |airframe| airframe.config.period);
    let voting = Voting { period, tolerance: OUTLIER_THRESHOLD, is_input: &|from, to| is_input(scope, from, to) };
    let votes = Panel::new(
        "redundancy",
        PanelPriority::Main,
        "Triple modular redundancy",
        "Pitch, command and deflection · red: outvoted",
        stages_diagram(scope, &stage_outputs, &voting, degrees),
    );
    let airframes = scope.all::<Airframe>();
    let pitch = airframes.first().map(|airframe| pitch_panel(scope, airframe.id));
    [airframes.first().and_then(attitude_panel), Some(votes), pitch].into_iter().flatten().collect()
}

fn pitch_panel(scope: &Scope, airframe: NodeId) -> Panel {
    let samples = scope.samples_of(Source::Node(airframe), &[PITCH_TRACK], PITCH_WINDOW);
    let points = samples.iter().map(Sample::point).map(|(at, pitch)| (at, pitch / 1e3)).collect();
    let line = |name: &str, hue, points| Series { name: name.to_owned(), hue, points, is_line: true };
    let limit = |pitch: i64| {
        line("safe limit", Hue::Bad, samples.iter().map(|sample| (sample.at, pitch as f64 / 1e3)).collect())
    };
    let series = vec![line("pitch", Hue::Series(0), points), limit(MAX_SAFE_PITCH), limit(-MAX_SAFE_PITCH)];
    Panel::new("pitch", PanelPriority::Detail, "Pitch of the aircraft", "", scope.plot(PITCH_WINDOW, "°", series))
}

/// A healthy computer keeps its color, although it is not ready while the pitch is outside the envelope.
fn badge(node: &Node, now: Time) -> Option<Badge> {
    match node.component::<FlightComputer>() {
        Some((Some(computer), config, _)) if !computer.is_faulty(config) => None,
        _ => voting::badge(node, now),
    }
}

/// Every sample in an aircraft is an angle.
fn message_label(message: &Message) -> Option<String> {
    let Message::Sample(sample) = message else { return None };
    Some(degrees(sample.value))
}

fn attitude_panel(airframe: &Instance<Airframe>) -> Option<Panel> {
    let state = airframe.state?;
    // The dial spans one and a half times the flight envelope in each direction. The horizon sinks as the nose rises.
    let y = |angle: i64| 0.5 + (state.pitch - angle) as f32 / (3 * MAX_SAFE_PITCH) as f32;
    let (bezel, horizon) = (Shape::ellipse((0.5, 0.5), (0.5, 0.5)), y(0).clamp(0.02, 0.98));
    let chord = (0.25 - (horizon - 0.5) * (horizon - 0.5)).sqrt();
    let lower_arc = bezel.iter().copied().filter(|point| point.1 > horizon);
    let ground = [(0.5 + chord, horizon)].into_iter().chain(lower_arc).chain([(0.5 - chord, horizon)]).collect();
    let mut shapes = vec![
        Shape::Area { points: bezel, hue: Hue::Series(0), fill: Fill::Light },
        Shape::Area { points: ground, hue: Hue::Caution, fill: Fill::Solid },
    ];
    let rungs = [-20_000, -10_000, 10_000, 20_000].map(y).into_iter().filter(|y| (0.1..horizon).contains(y));
    shapes.extend(rungs.map(|y| Shape::line((0.4, y), (0.6, y), Hue::Series(0), 1.25)));
    let wings = vec![(0.2, 0.5), (0.42, 0.5), (0.5, 0.57), (0.58, 0.5), (0.8, 0.5)];
    shapes.push(Shape::Line { points: wings, hue: Hue::Series(0).bad_if(state.departed), width: 4.0, dashed: false });
    let markers = vec![
        Marker::new((0.5, 0.84), Chip::light(degrees(state.pitch), Hue::Plain.bad_if(state.departed)))
            .for_node(airframe.id, ""),
    ];
    let note = if state.departed { "Outside the flight envelope" } else { "The pitch is within the flight envelope" };
    Some(Panel::new(
        "attitude",
        PanelPriority::Main,
        "Attitude indicator",
        note,
        Widget::Diagram(Diagram { aspect: (1.0, 1.0), shapes, markers }),
    ))
}
