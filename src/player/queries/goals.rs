//! The goals of a challenge, with their measured values.

use crate::model::names::Vocabulary;
use crate::scenario::lesson::{comparison, conjuncts};
use crate::scenario::{Experiment, LessonStep, Measurement};
use crate::trace::Stat;

use super::metrics::stat_name;

#[derive(Clone, Debug, PartialEq)]
pub struct Goal {
    pub label: String,
    pub value: String,
    /// For example, `< 5%`.
    pub target: String,
    pub is_met: bool,
}

/// Returns each goal of a finished challenge with its measured value, unless the attempt does not count.
pub fn goals(experiment: &Experiment) -> Vec<Goal> {
    let (step, mut goals) = (experiment.step(), Vec::<Goal>::new());
    let counted = step.challenge.as_ref().zip(experiment.outcome()).filter(|_| experiment.other_actions().is_empty());
    let Some((challenge, outcome)) = counted else { return goals };
    for part in conjuncts(&challenge.goal) {
        let is_met = outcome.satisfies(part);
        let (label, value, target) = match comparison(part) {
            Some((left, operator, right)) => (label(step, left), outcome.quantity(left).text(), bound(operator, right)),
            None => (tr!("Goal"), String::new(), part.to_owned()),
        };
        // The two ends of a range are one goal.
        match goals.iter_mut().find(|other| other.label == label) {
            Some(goal) => {
                goal.target = format!("{}, {target}", goal.target);
                goal.is_met &= is_met;
            }
            None => goals.push(Goal { label, value, target, is_met }),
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
