//! The panels of Play: the health strip, the answer to the latest action, and the slider.

use crate::analysis::live::{Consequence, Figure, Progress, Topic};
use crate::model::find_kind;
use crate::model::state::{format_duration, format_number, format_percent};
use crate::player::Player;
use crate::player::action::{Action, StoryAction};
use crate::player::queries::answer::{describe_change, describe_gesture, explain, format_level};
use crate::player::text::translated;
use crate::scenario::SimAction;
use crate::sim::{Micros, Time, Value};

use super::parameters::{FieldModel, field_model, parameters};
use super::slider::Slider;

/// The unit of a rate, which is the parameter that a slider prefers.
const RATE_UNIT: &str = "1/s";
/// The traffic of an architecture goes up to this multiple of its design.
const MAX_TRAFFIC_FACTOR: f64 = 5.0;

#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct FigureModel {
    /// A noun phrase, not capitalized.
    pub title: String,
    pub value: String,
    pub is_bad: bool,
    /// Each point from 0 to 1 on both axes, with whether it is bad. Nothing was measured where it has no height.
    pub history: Vec<(f64, Option<f64>, bool)>,
}

#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct HealthModel {
    pub figures: Vec<FigureModel>,
    /// The position of each action in the histories, from 0 to 1.
    pub actions: Vec<f64>,
}

#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct AnswerModel {
    pub gesture: String,
    pub change: String,
    pub explanations: Vec<String>,
    /// Whether the text will still change much.
    pub is_ongoing: bool,
    /// The label and the action of the button that follows an affected request.
    pub example: Option<(&'static str, Action)>,
}

pub fn health(player: &Player) -> HealthModel {
    let Some((log, figures)) = player.play().health() else { return HealthModel::default() };
    let timeline = player.timeline();
    let span = log.span(timeline.now());
    let position = |at: Time| at.since(span.start).0 as f64 / span.end.since(span.start).0 as f64;
    let mut model = HealthModel::default();
    for figure in figures {
        let floor = if matches!(figure.topic, Topic::Success) { 1.0 } else { f64::MIN_POSITIVE };
        let top = figure.history.iter().filter_map(|(_, number, _)| *number).fold(floor, f64::max);
        let point =
            |(at, number, is_bad): &(Time, Option<f64>, bool)| (position(*at), number.map(|n| n / top), *is_bad);
        model.figures.push(FigureModel {
            title: figure_title(figure.topic, log.noun()[1]),
            value: figure_value(figure, player),
            is_bad: figure.now.is_bad,
            history: figure.history.iter().map(point).collect(),
        });
    }
    let applied = &timeline.actions()[..timeline.applied_count()];
    model.actions.extend(applied.iter().filter(|timed| timed.at >= span.start).map(|timed| position(timed.at)));
    model
}

/// Returns the title and the value of the first figure that is bad, unless that is only the number of nodes.
pub(crate) fn alarm(player: &Player) -> Option<String> {
    let (log, figures) = player.play().health()?;
    let is_alarming = |figure: &&Figure| figure.now.is_bad && !matches!(figure.topic, Topic::NodesUp);
    let figure = figures.iter().find(is_alarming)?;
    Some(tr!("{}: {}", figure_title(figure.topic, log.noun()[1]), figure_value(figure, player)))
}

fn figure_title(topic: Topic, requests: &str) -> String {
    match topic {
        Topic::Success => tr!("{requests} that succeed"),
        Topic::TailLatency => tr!("slowest 1% (p99)"),
        Topic::Throughput => tr!("successes per second"),
        Topic::Indicator(indicator) => translated(indicator.title).trim_start_matches("the ").to_owned(),
        Topic::NodesUp => tr!("nodes up"),
    }
}

fn figure_value(figure: &Figure, player: &Player) -> String {
    if let Some(condition) = &figure.now.condition {
        return condition.text.clone();
    }
    let Some(number) = figure.now.number else { return "–".to_owned() };
    match figure.topic {
        // Neither 0% nor 100% would be true.
        Topic::Success if number > 0.0 && number < 1.0 => format_percent((number as f32).clamp(0.01, 0.99)),
        Topic::Success => format_percent(number as f32),
        Topic::TailLatency if figure.now.is_lower_bound => format!("> {}", format_duration(Micros::from_f64(number))),
        Topic::TailLatency => format_duration(Micros::from_f64(number)),
        Topic::Throughput => format_number(number),
        Topic::Indicator(indicator) => format_level(indicator, number),
        Topic::NodesUp => tr!("{} of {}", format_number(number), player.timeline().run().world.nodes().count()),
    }
}

pub fn answer(player: &Player) -> Option<AnswerModel> {
    let (timeline, answer) = (player.timeline(), player.play().answer()?);
    let (actions, effect) = (timeline.actions().get(answer.gesture.clone())?, &answer.effect);
    let mut explanations = explain(effect, actions.first()?, timeline);
    // Neither the lack of an effect nor an improvement means that all is well.
    let sounds_well = effect.consequences.is_empty() || effect.is_remedy;
    if sounds_well && effect.progress != Progress::Early && !player.is_following() {
        explanations.splice(0..0, alarm(player).map(|figure| tr!("The system is not healthy ({figure}).")));
    }
    let has_failures = effect.consequences.iter().any(|consequence| match consequence {
        Consequence::Failures { failed: [own, other], .. } => own > other,
        _ => false,
    });
    let label = if has_failures { "Watch one fail" } else { "Watch a slow one" };
    Some(AnswerModel {
        gesture: describe_gesture(actions, effect, timeline),
        change: describe_change(effect),
        explanations,
        is_ongoing: matches!(effect.progress, Progress::Early | Progress::Ongoing),
        example: effect
            .example
            .map(|request| (label, Action::Story(StoryAction::FollowRecord(request.record, request.at)))),
    })
}

/// The one parameter that Play offers.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct SliderModel {
    pub title: String,
    pub field: FieldModel,
    pub slider: Slider,
    target: SliderTarget,
}

#[derive(Clone, Debug, PartialEq)]
enum SliderTarget {
    /// The parameter with this index.
    Parameter(usize),
    /// The setting of every node of this group.
    Group(String),
}

impl SliderModel {
    pub fn action(&self, notch: u32) -> Action {
        let value = self.slider.value(notch);
        match &self.target {
            SliderTarget::Parameter(index) => Action::Turn(*index, value),
            SliderTarget::Group(group) => {
                Action::Act(SimAction::Set { node: group.clone(), field: self.field.name.to_owned(), value })
            }
        }
    }
}

/// Returns the traffic of the first clients, or else the scenario's first rate, or else its first number.
pub fn main_slider(player: &Player) -> Option<SliderModel> {
    let document = player.timeline().document();
    let mut numbers = Vec::new();
    for parameter in parameters(player) {
        let Some(slider) = Slider::of(parameter.field.kind, parameter.range) else { continue };
        let target = SliderTarget::Parameter(parameter.place);
        numbers.push(SliderModel { title: parameter.title, field: parameter.field, slider, target });
    }
    let Some(traffic) = traffic_slider(player) else {
        let rate = numbers.iter().position(|number| number.field.unit == RATE_UNIT);
        return numbers.into_iter().nth(rate.unwrap_or(0));
    };
    // The scenario's own parameter has a better title and range.
    let is_traffic = |number: &SliderModel| match (&number.target, &traffic.target) {
        (SliderTarget::Parameter(index), SliderTarget::Group(group)) => {
            document.dials[*index].group == *group && number.field.name == traffic.field.name
        }
        _ => false,
    };
    Some(numbers.into_iter().find(is_traffic).unwrap_or(traffic))
}

fn traffic_slider(player: &Player) -> Option<SliderModel> {
    let run = player.timeline().run();
    let is_load = |kind: &str| find_kind(kind).is_some_and(|kind| kind.load_source.is_some());
    let (_, node) = run.world.nodes().find(|(_, node)| is_load(node.kind))?;
    let (group, kind) = run.document().groups.get(node.template as usize).zip(find_kind(node.kind))?;
    let field = kind.fields().iter().find(|field| field.unit == RATE_UNIT)?;
    let (_, Value::Number(designed @ f64::MIN_POSITIVE..)) = kind.setting(field.name, &group.config)? else {
        return None;
    };
    let field = field_model(field, node.get(field.name)?);
    // Users of a closed loop have no rate.
    let change =
        SimAction::Set { node: group.name.clone(), field: field.name.to_owned(), value: Value::Number(2.0 * designed) };
    if change.why_ineffective(run.document(), &run.world).is_some() {
        return None;
    }
    let slider = Slider::of(field.kind, Some((0.0, field.kind.range()?.1.min(MAX_TRAFFIC_FACTOR * designed))))?;
    Some(SliderModel { title: "Traffic".to_owned(), field, slider, target: SliderTarget::Group(group.name.clone()) })
}
