//! What the picture points out when a step's result appears.

use crate::model::World;
use crate::model::names::Vocabulary;
use crate::scenario::lesson::{TARGET_VALUE, comparison, conjuncts, split_placeholders};
use crate::scenario::{Experiment, LessonStep, Measurement, Outcome, Quantity};
use crate::scene::{Goal, Readout};
use crate::sim::NodeId;
use crate::trace::Stat;

use super::metrics::stat_name;

/// A value that is about more nodes than this marks none of them.
const MAX_MARKED: usize = 3;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Proof {
    /// The goals of a challenge, and the other values that the result quotes.
    pub readouts: Vec<Readout>,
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
    let mut proof = Proof { readouts: goals(experiment), marked: Vec::new() };
    for name in quoted_values(step, outcome) {
        let quantity = outcome.values.iter().find(|(other, _)| other == name).map(|(_, quantity)| quantity);
        let Some((value, quantity)) = step.values.get(name).zip(quantity) else { continue };
        let readout = Readout { label: label(step, name), value: quantity.text(), goal: None };
        if proof.readouts.iter().all(|goal| (&goal.label, &goal.value) != (&readout.label, &readout.value)) {
            proof.readouts.push(readout);
        }
        let nodes = match quantity {
            Quantity::Node(id, _) => vec![*id],
            Quantity::Number(..) => value.at.iter().chain(&value.queue).flat_map(matching).collect(),
        };
        proof.marked.extend(nodes.iter().filter(|_| nodes.len() <= MAX_MARKED));
    }
    if !story.mark.is_empty() && !experiment.is_off_script() {
        proof.marked = story.mark.iter().flat_map(matching).collect();
    }
    // A failed attempt marks where it missed its goal.
    let parts = step.challenge.iter().flat_map(|challenge| conjuncts(&challenge.goal));
    let missed = parts.filter(|part| !outcome.satisfies(part)).filter_map(|part| step.values.get(comparison(part)?.0));
    let places: Vec<NodeId> = missed.flat_map(|value| value.at.iter().chain(&value.queue)).flat_map(matching).collect();
    if (1..=MAX_MARKED).contains(&places.len()) {
        proof.marked = places;
    }
    Some(proof)
}

/// Returns each goal of a finished challenge with its measured value, unless the attempt does not count.
pub fn goals(experiment: &Experiment) -> Vec<Readout> {
    let (step, mut goals) = (experiment.step(), Vec::<Readout>::new());
    let counted = step.challenge.as_ref().zip(experiment.outcome()).filter(|_| experiment.other_actions().is_empty());
    let Some((challenge, outcome)) = counted else { return goals };
    for part in conjuncts(&challenge.goal) {
        let is_met = outcome.satisfies(part);
        let (label, value, target) = match comparison(part) {
            Some((left, operator, right)) => (label(step, left), outcome.quantity(left).text(), bound(operator, right)),
            None => (tr!("Goal"), String::new(), part.to_owned()),
        };
        // The two ends of a range are one goal.
        match goals.iter_mut().find(|other| other.label == label).and_then(|other| other.goal.as_mut()) {
            Some(goal) => *goal = Goal { target: format!("{}, {target}", goal.target), is_met: goal.is_met && is_met },
            None => goals.push(Readout { label, value, goal: Some(Goal { target, is_met }) }),
        }
    }
    goals
}

/// Formats the right part of a comparison. Its number is not rounded, because a near miss would read as a hit.
fn bound(operator: &str, literal: &str) -> String {
    let symbol = match operator {
        "==" => "",
        "<=" => "≤",
        ">=" => "≥",
        "!=" => "≠",
        strict => strict,
    };
    let unit_at = literal.find(|c: char| !c.is_ascii_digit() && c != '.').filter(|at| *at > 0);
    let (number, unit) = literal.split_at(unit_at.unwrap_or(literal.len()));
    let space = if unit.starts_with(char::is_alphabetic) { " " } else { "" };
    format!("{symbol} {number}{space}{unit}").trim_start().to_owned()
}

fn label(step: &LessonStep, name: &str) -> String {
    match (step.story.as_ref().and_then(|story| story.labels.get(name)), step.values.get(name)) {
        (Some(label), _) => tr!("{label}"),
        (None, Some(value)) => default_label(name, value),
        (None, None) => name.to_owned(),
    }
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
