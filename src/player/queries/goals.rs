//! The goals of a challenge, with their measured values.

use crate::model::names::Vocabulary;
use crate::scenario::lesson::{comparison, conjuncts};
use crate::scenario::{LessonStep, Measurement, Outcome};
use crate::trace::Stat;

use super::metrics::stat_name;

#[derive(Clone, Debug, PartialEq)]
pub struct Goal {
    pub label: String,
    pub value: String,
    /// For example, `< 5%`.
    pub target: String,
    pub is_met: bool,
    /// The value as a number, or NaN if it has none.
    pub number: f64,
    /// The numbers in the target.
    pub limits: Vec<f64>,
}

/// Returns each goal of a challenge with its measured value.
pub fn goals(step: &LessonStep, outcome: &Outcome) -> Vec<Goal> {
    let mut goals: Vec<Goal> = Vec::new();
    for part in step.challenge.iter().flat_map(|challenge| conjuncts(&challenge.goal)) {
        let goal = measure(part, step, outcome);
        // The two ends of a range are one goal.
        match goals.iter_mut().find(|other| other.label == goal.label) {
            Some(range) => {
                range.target = format!("{}, {}", range.target, goal.target);
                range.is_met &= goal.is_met;
                range.limits.extend(goal.limits);
            }
            None => goals.push(goal),
        }
    }
    goals
}

fn measure(expression: &str, step: &LessonStep, outcome: &Outcome) -> Goal {
    let is_met = outcome.satisfies(expression);
    let Some((left, operator, right)) = comparison(expression) else {
        let target = expression.to_owned();
        return Goal { label: tr!("Goal"), value: String::new(), target, is_met, number: f64::NAN, limits: Vec::new() };
    };
    let quantity = outcome.quantity(left);
    Goal {
        label: label(step, left),
        value: quantity.text(),
        target: bound(operator, right),
        is_met,
        number: quantity.number(),
        limits: vec![outcome.quantity(right).number()],
    }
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
