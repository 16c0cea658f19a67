//! The nodes that a step's result marks.

use crate::model::World;
use crate::scenario::lesson::{TARGET_VALUE, comparison, conjuncts, split_placeholders};
use crate::scenario::{Experiment, LessonStep, Outcome, Quantity};
use crate::sim::NodeId;

/// A value that is about more nodes than this marks none of them.
const MAX_MARKED: usize = 3;

/// Returns the names of the values that a result quotes, in order.
fn quoted_values<'a>(step: &'a LessonStep, outcome: &Outcome) -> Vec<&'a str> {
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

fn nodes_named<'a>(names: impl IntoIterator<Item = &'a String>, world: &World) -> Vec<NodeId> {
    let mut nodes = Vec::new();
    for name in names {
        nodes.extend(world.nodes().map(|(id, _)| id).filter(|id| world.matches_target(*id, name)));
    }
    nodes
}

/// Returns where a failed attempt missed its goal, or else the nodes that the step names or its quoted values are about.
pub fn marked_nodes(experiment: &Experiment, world: &World) -> Vec<NodeId> {
    let step = experiment.step();
    let Some(outcome) = experiment.outcome() else { return Vec::new() };
    let mut missed = Vec::new();
    for part in step.challenge.iter().flat_map(|challenge| conjuncts(&challenge.goal)) {
        if !outcome.satisfies(part)
            && let Some((name, ..)) = comparison(part)
            && let Some(value) = step.values.get(name)
        {
            missed.extend(nodes_named(value.at.iter().chain(&value.queue), world));
        }
    }
    if (1..=MAX_MARKED).contains(&missed.len()) {
        return missed;
    }
    if let Some(story) = &step.story
        && !story.mark.is_empty()
        && !experiment.is_off_script()
    {
        return nodes_named(&story.mark, world);
    }
    let mut marked = Vec::new();
    for name in quoted_values(step, outcome) {
        let Some(value) = step.values.get(name) else { continue };
        let nodes = match outcome.quantity(name) {
            Quantity::Node(id, _) => vec![id],
            Quantity::Number(..) => nodes_named(value.at.iter().chain(&value.queue), world),
        };
        if nodes.len() <= MAX_MARKED {
            marked.extend(nodes);
        }
    }
    marked
}
