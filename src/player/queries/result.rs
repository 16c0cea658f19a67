//! What the picture points out when a step's result appears.

use crate::model::World;
use crate::model::names::Vocabulary;
use crate::scenario::lesson::{TARGET_VALUE, split_placeholders};
use crate::scenario::{Experiment, LessonStep, Measurement, Outcome, Quantity};
use crate::sim::NodeId;
use crate::trace::Stat;

use super::metrics::stat_name;

/// A value that is about more nodes than this marks none of them.
const MAX_MARKED: usize = 3;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Proof {
    /// The label and the text of each value that the result quotes. The text is the one in the result's sentence.
    pub readouts: Vec<(String, String)>,
    pub marked: Vec<NodeId>,
}

/// Returns the names of the values that a result quotes, in order.
pub fn quoted_values<'a>(step: &'a LessonStep, outcome: &Outcome) -> Vec<&'a str> {
    let Some(result) = &step.result else { return Vec::new() };
    let text = if outcome.is_expected { &result.text } else { &result.otherwise };
    let mut names = Vec::new();
    for placeholder in split_placeholders(text).into_iter().filter_map(|(_, placeholder)| placeholder) {
        if placeholder.name != TARGET_VALUE && !names.contains(&placeholder.name) {
            names.push(placeholder.name);
        }
    }
    names
}

pub fn proof(experiment: &Experiment, world: &World) -> Option<Proof> {
    let (step, outcome) = (experiment.step(), experiment.outcome()?);
    let story = step.story.clone().unwrap_or_default();
    let matching = |name: &String| {
        world.nodes().map(|(id, _)| id).filter(|id| world.matches_target(*id, name)).collect::<Vec<_>>()
    };
    let mut proof = Proof::default();
    for name in quoted_values(step, outcome) {
        let quantity = outcome.values.iter().find(|(other, _)| other == name).map(|(_, quantity)| quantity);
        let Some((value, quantity)) = step.values.get(name).zip(quantity) else { continue };
        let label = story.labels.get(name).map_or_else(|| default_label(name, value), |label| tr!("{label}"));
        proof.readouts.push((label, quantity.text()));
        let nodes = match quantity {
            Quantity::Node(id, _) => vec![*id],
            Quantity::Number(..) => value.at.iter().chain(&value.queue).flat_map(matching).collect(),
        };
        proof.marked.extend(nodes.iter().filter(|_| nodes.len() <= MAX_MARKED));
    }
    if !story.mark.is_empty() && !experiment.is_off_script() {
        proof.marked = story.mark.iter().flat_map(matching).collect();
    }
    Some(proof)
}

/// Says what a value measures. A time, a node and a formula have only their names.
fn default_label(name: &str, value: &Measurement) -> String {
    let label = match value {
        Measurement { metric: Some(metric), stat, .. } => {
            let metric = Vocabulary::Metric.standard(metric);
            match stat.unwrap_or(Stat::Count) {
                Stat::Count => tr!("{metric}"),
                stat => tr!("{metric} {}", stat_name(stat)),
            }
        }
        Measurement { event: Some(event), .. } => Vocabulary::Event.standard(event).into_owned(),
        Measurement { sent: Some(message), .. } => tr!("{message} messages"),
        Measurement { state: Some(state), .. } => tr!("{state}"),
        Measurement { queue: Some(_), .. } => tr!("queue"),
        _ if !value.violations.is_empty() => tr!("violations"),
        _ => return name.replace('_', " "),
    };
    if value.before { tr!("{label} before") } else { label }
}
