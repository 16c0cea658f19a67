//! The state view of redundant computers: each lane's output, and which lanes are outvoted.

use crate::model::state::{
    Badge, Chip, Diagram, Fill, Hue, Instance, LOG_WINDOW_DURATION, Marker, Panel, PanelPriority, Sample, Sampler,
    Scope, Series, Shape, Source, StateView, Tracks, Widget,
};
use crate::model::{Event, Node, Record, RecordKind, World};
use crate::sim::FieldType;
use crate::sim::{Micros, NodeId, Time};

use super::outputs::Outputs;
use super::protocol::{VoteEvent, median};
use super::sensor::Sensor;
use super::voter::Voter;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    observers: || vec![Box::new(Sampler(sample_values)), Box::new(Outputs::default())],
    subjects: super::subject::SUBJECTS,
    default_subject: Some("votes"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

const READING_TRACK: &str = "reading";
const OUTPUT_TRACK: &str = "output";

fn sample_values(record: &Record, world: &World, tracks: &mut Tracks) {
    match record.what {
        RecordKind::Fact(Event::Vote(VoteEvent::Sensed { said: reported, .. })) => {
            tracks.add_to_group(READING_TRACK, record, world, reported);
        }
        RecordKind::Fact(Event::Vote(VoteEvent::Acted { value: Some(value), .. })) => {
            tracks.add_to_node(OUTPUT_TRACK, record, value);
        }
        _ => {}
    }
}

/// One unit's output in a stage of voting.
pub(in crate::systems) struct LaneOutput {
    pub node: NodeId,
    pub value: Option<i64>,
}

pub(in crate::systems) fn readings(scope: &Scope) -> Vec<LaneOutput> {
    scope
        .all::<Sensor>()
        .iter()
        .map(|sensor| LaneOutput { node: sensor.id, value: sensor.state.map(|state| state.reported) })
        .collect()
}

/// How the stages of a diagram vote.
pub(in crate::systems) struct Voting<'a> {
    /// The duration of a round.
    pub period: Micros,
    /// A value further than this from its stage's median in the same round is outvoted.
    pub tolerance: u64,
    /// Returns whether the second unit uses the output of the first.
    pub is_input: &'a dyn Fn(NodeId, NodeId) -> bool,
}

/// Returns whether a unit is outvoted in its latest round that can be compared with the other active units.
fn is_outvoted(outputs: &Outputs, unit: NodeId, active: &[NodeId], tolerance: u64) -> bool {
    let verdict = outputs.of(unit).iter().rev().find_map(|own| {
        let value_of = |other: &NodeId| outputs.of(*other).iter().find(|output| output.round == own.round)?.value;
        let values: Vec<i64> = active.iter().filter_map(value_of).collect();
        // Two of three values have no middle one, so they decide only if they agree.
        let is_close = |value: &i64| own.value.is_some_and(|own| own.abs_diff(*value) <= tolerance);
        match values.len() == active.len() {
            true => Some(!is_close(&median(&values)?)),
            false => (2 * values.into_iter().filter(is_close).count() > active.len()).then_some(false),
        }
    });
    verdict.unwrap_or(false)
}

/// Draws stages from left to right. The output of a unit that has been silent for two rounds is marked as stale.
pub(in crate::systems) fn stages_diagram(
    scope: &Scope,
    stages: &[Vec<LaneOutput>],
    voting: &Voting,
    format: fn(i64) -> String,
) -> Widget {
    let position = |stage: usize, lane: usize| {
        ((stage as f32 + 0.5) / stages.len() as f32, (lane as f32 + 0.35) / stages[stage].len() as f32)
    };
    let outputs = scope.observer::<Outputs>();
    let is_stale = |unit: NodeId| {
        let last = outputs.and_then(|outputs| outputs.of(unit).last());
        last.is_some_and(|last| scope.now().since(last.at).0 > 2 * voting.period.0)
    };
    let (mut shapes, mut markers) = (Vec::new(), Vec::new());
    for (index, stage) in stages.iter().enumerate() {
        let live = |output: &LaneOutput| output.value.filter(|_| !scope.label(output.node).down);
        let active = stage.iter().filter(|output| live(output).is_some() && !is_stale(output.node));
        let active: Vec<NodeId> = active.map(|output| output.node).collect();
        let outvoted = |unit| outputs.is_some_and(|outputs| is_outvoted(outputs, unit, &active, voting.tolerance));
        for (lane, output) in stage.iter().enumerate() {
            let label = scope.label(output.node);
            let chip = match live(output) {
                None => Chip::dashed(if label.down { &label.note } else { "no output" }, Hue::Bad),
                Some(value) if is_stale(output.node) => {
                    Chip::dashed(tr!("{}, stale", format(value)), Hue::Caution).with_short_text("stale")
                }
                Some(value) if outvoted(output.node) => Chip::solid(format(value), Hue::Bad),
                Some(value) => {
                    Chip::new(format(value), Hue::Good, if stage.len() == 1 { Fill::Solid } else { Fill::Light })
                }
            };
            let linked = |next: &LaneOutput| {
                let link = scope.world.node(output.node).and_then(|node| node.link(next.node));
                link.is_some_and(|link| !link.cut) && (voting.is_input)(output.node, next.node)
            };
            for (next, _) in stages.get(index + 1).into_iter().flatten().enumerate().filter(|(_, next)| linked(next)) {
                let (from, to) = (position(index, lane), position(index + 1, next));
                shapes.push(if chip.hue == Hue::Good {
                    Shape::line(from, to, Hue::Good, 1.0)
                } else {
                    Shape::dashed(from, to, chip.hue)
                });
            }
            markers.push(Marker::new(position(index, lane), chip).for_node(output.node, label.text));
        }
    }
    Widget::Diagram(Diagram { aspect: (1.8, 3.2), shapes, markers })
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let voters = scope.all::<Voter>();
    let Some(first) = voters.first() else { return Vec::new() };
    let output =
        |voter: &Instance<Voter>| LaneOutput { node: voter.id, value: voter.state.and_then(|state| state.output) };
    let groups =
        voters.chunk_by(|a, b| a.node.template == b.node.template).map(|group| group.iter().map(output).collect());
    let stage_outputs: Vec<Vec<LaneOutput>> =
        [readings(scope)].into_iter().chain(groups).filter(|stage| !stage.is_empty()).collect();
    let periods = scope.world.nodes().filter_map(|(_, node)| Some(node.component::<Sensor>()?.1.period));
    let period = periods.max().unwrap_or(LOG_WINDOW_DURATION);
    let voting = Voting { period, tolerance: u64::from(first.config.apart), is_input: &|_, _| true };
    let diagram = stages_diagram(scope, &stage_outputs, &voting, |value| value.to_string());
    let series = |name: &str, hue, is_line, samples: Vec<Sample>| Series {
        name: name.to_owned(),
        hue,
        points: samples.iter().map(Sample::point).collect(),
        is_line,
    };
    let last = Source::Node(voters.last().unwrap_or(first).id);
    let history = vec![
        series("sensors", Hue::Caution, false, scope.samples(&[READING_TRACK], LOG_WINDOW_DURATION)),
        series("output", Hue::Good, true, scope.samples_of(last, &[OUTPUT_TRACK], LOG_WINDOW_DURATION)),
    ];
    let note = tr!("Rule: {} · red: outvoted", first.config.rule.to_value());
    vec![
        Panel::new("voters", PanelPriority::Main, "Redundant lanes and voters", note, diagram),
        Panel::new(
            "readings",
            PanelPriority::Detail,
            "Readings and the voted output",
            "",
            scope.plot(LOG_WINDOW_DURATION, "", history),
        ),
    ]
}

/// Colors a faulty unit.
pub(in crate::systems) fn badge(node: &Node, _: Time) -> Option<Badge> {
    (!node.appearance().ready).then(|| Badge::default().colored(Hue::Bad, false))
}
