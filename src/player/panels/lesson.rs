//! The lesson panel.

use crate::components::kind;
use crate::player::Player;
use crate::protocols::Family;
use crate::scenario::{Dial, Document, Task};
use crate::sim::Value;

use super::parameters::{DialModel, dials};

/// A step of the lesson.
#[derive(Clone, Debug, PartialEq)]
pub struct StepModel {
    /// Its title.
    pub title: String,
    /// Its text.
    pub text: Vec<Wordy>,
    /// Its tasks.
    pub tasks: Vec<TaskModel>,
}

impl StepModel {
    /// Its text in paragraphs, which an empty line parts.
    pub fn text_paragraphs(&self) -> Vec<Vec<Wordy>> {
        let mut paragraphs = vec![Vec::new()];
        for part in &self.text {
            match part {
                Wordy::Plain(text) => {
                    for (index, piece) in text.split("\n\n").enumerate() {
                        if index > 0 {
                            paragraphs.push(Vec::new());
                        }
                        if let Some(last) = paragraphs.last_mut().filter(|_| !piece.is_empty()) {
                            last.push(Wordy::Plain(piece.to_owned()));
                        }
                    }
                }
                word => paragraphs.last_mut().into_iter().for_each(|last| last.push(word.clone())),
            }
        }
        paragraphs.retain(|paragraph| !paragraph.is_empty());
        paragraphs
    }
}

/// A task of a step.
#[derive(Clone, Debug, PartialEq)]
pub struct TaskModel {
    /// What to do.
    pub text: Vec<Wordy>,
    /// Whether it was done.
    pub done: bool,
    /// Whether it can be shown.
    pub shows: bool,
}

/// A piece of prose.
#[derive(Clone, Debug, PartialEq)]
pub enum Wordy {
    /// Plain text.
    Plain(String),
    /// A word in the colour and shape of a kind of component.
    Kind(String, &'static str, Family),
}

/// Prose with words in colour: `{sender|message sender}`, or `{sender}` for the kind's own name.
pub fn prose(text: &str) -> Vec<Wordy> {
    let mut parts = Vec::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('{') {
        let Some((word, next)) = after.split_once('}') else { break };
        let (name, shown) = word.split_once('|').unwrap_or((word, word));
        if !before.is_empty() {
            parts.push(Wordy::Plain(before.to_owned()));
        }
        parts.push(match kind(name) {
            Some(kind) => Wordy::Kind(shown.to_owned(), kind.name, kind.family),
            None => Wordy::Plain(shown.to_owned()),
        });
        rest = next;
    }
    if !rest.is_empty() {
        parts.push(Wordy::Plain(rest.to_owned()));
    }
    parts
}

/// The steps of the lesson.
pub fn steps(player: &Player) -> Vec<StepModel> {
    let lesson = player.timeline().document().lesson.iter();
    let steps = lesson.flat_map(|lesson| &lesson.steps).enumerate();
    steps
        .map(|(place, step)| StepModel {
            title: step.title.clone(),
            text: prose(&step.text),
            tasks: step
                .tasks
                .iter()
                .enumerate()
                .map(|(task, words)| TaskModel {
                    text: prose(&words.text),
                    done: player.ticked(place, task),
                    shows: !words.show.is_empty()
                        || player.lesson().missed_at(place, task, player.timeline()).is_some(),
                })
                .collect(),
        })
        .collect()
}

/// The dials that the open step speaks of: those that its tasks are done with, and those that it names.
pub fn step_dials(player: &Player) -> Vec<DialModel> {
    let document = player.timeline().document();
    let step = document.lesson.as_ref().and_then(|lesson| lesson.steps.get(player.lesson_step()));
    let Some(step) = step else { return Vec::new() };
    let mut all = dials(player);
    all.retain(|dial| {
        let dial = &document.dials[dial.place];
        let mut texts = vec![&*step.text];
        texts.extend(step.tasks.iter().map(|task| &*task.text));
        let quotes = |text: &&str| text.split('“').any(|rest| rest.split('”').next() == Some(&dial.title));
        texts.iter().any(quotes) || step.tasks.iter().any(|task| uses_parameter(task, dial, document))
    });
    all
}

/// Whether a task is done with a dial. What is only put back to where the scenario has it belongs to the step before, unless
/// nothing else is turned.
fn uses_parameter(task: &Task, dial: &Dial, document: &Document) -> bool {
    let (mut away, mut last) = (false, false);
    for action in &task.show {
        let Some((name, value)) = action.act.turns() else { continue };
        last = name == dial.name;
        let moved = initial_value(document, name).as_ref() != Some(&value);
        if moved && last {
            return true;
        }
        away |= moved;
    }
    last && !away
}

/// Where a dial stands when the scenario is opened.
fn initial_value(document: &Document, dial: &str) -> Option<Value> {
    let dial = document.dials.iter().find(|known| known.name == dial)?;
    let group = document.groups.iter().find(|group| group.name == dial.group)?;
    kind(&group.kind)?.setting(&dial.field, &group.config).map(|(_, value)| value)
}
