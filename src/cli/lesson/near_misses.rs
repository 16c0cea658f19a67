//! Checks that settings which just fail a challenge do not get the story of its solution.

use std::rc::Rc;

use crate::player::{Action, GuideAction, guide_parameters};
use crate::scenario::Document;
use crate::story::Caption;

use super::Findings;
use super::attempts::skip_to_result;
use super::controls::{Control, Settings, describe};
use super::runs::{outcome, play_fix};
use super::screen::enter;

struct Challenge<'a> {
    document: &'a Rc<Document>,
    index: usize,
    controls: Vec<Control>,
    /// The solution, with one entry per control.
    fix: Settings,
}

pub fn check(document: &Rc<Document>, index: usize, findings: &mut Findings) {
    let Some(challenge) = Challenge::new(document, index) else { return };
    let ending = challenge.events(&challenge.fix).pop();
    let success = ending.filter(|event| event.is_authored && !event.is_fault && !event.is_action);
    for settings in challenge.near_misses() {
        let events = challenge.events(&settings);
        let texts: Vec<&str> = events.iter().map(|event| &*event.text).collect();
        let settings = describe(&settings);
        findings.notes.push(format!("near miss ({settings}): {}", texts.join("; ")));
        if let Some(Caption { text, .. }) = &success
            && texts.contains(&text.as_str())
        {
            findings.advice.push(format!(
                "{settings} fails, but gets the solution's last sentence, \"{text}\". Give it solved = true"
            ));
        }
    }
}

impl<'a> Challenge<'a> {
    fn new(document: &'a Rc<Document>, index: usize) -> Option<Challenge<'a>> {
        if !document.guided_steps()[index].is_fix() {
            return None;
        }
        let mut player = enter(document, index).ok()?;
        player.dispatch(Action::Guide(GuideAction::ShowSolution));
        let mut challenge = Challenge { document, index, controls: Vec::new(), fix: Vec::new() };
        for model in guide_parameters(&player) {
            let control = Control::new(document, &model)?;
            challenge.fix.push((control.name.clone(), model.field.value));
            challenge.controls.push(control);
        }
        Some(challenge)
    }

    /// Returns failing settings that differ from the fix in one parameter: each other choice, and a slider's value
    /// just outside the winning range on each side.
    fn near_misses(&self) -> Vec<Settings> {
        let mut misses = Vec::new();
        for (position, control) in self.controls.iter().enumerate() {
            let with = |notch: usize| {
                let mut settings = self.fix.clone();
                settings[position].1 = control.values[notch].clone();
                settings
            };
            let fails = |notch: usize| self.fails(&with(notch));
            let Some(slider) = control.slider else {
                misses.extend((0..control.values.len()).filter(|notch| fails(*notch)).map(with));
                continue;
            };
            let winning = slider.notch(&self.fix[position].1) as usize;
            for end in [0, control.values.len() - 1] {
                if fails(end) {
                    misses.push(with(bisect(winning, end, fails)));
                }
            }
        }
        misses
    }

    fn fails(&self, settings: &Settings) -> bool {
        let Ok(timeline) = play_fix(self.document, self.index, None, settings) else { return false };
        outcome(&timeline).is_some_and(|outcome| !outcome.is_expected)
    }

    /// Returns the numbered events that a reader gets with these settings.
    fn events(&self, settings: &Settings) -> Vec<Caption> {
        let Ok(mut player) = enter(self.document, self.index) else { return Vec::new() };
        for (model, (_, value)) in guide_parameters(&player).iter().zip(settings) {
            player.dispatch(Action::Turn(model.place, value.clone()));
        }
        player.dispatch(Action::Guide(GuideAction::Act));
        skip_to_result(&mut player);
        player.result_story().map(|story| story.evidence().cloned().collect()).unwrap_or_default()
    }
}

/// Returns a failing notch that is next to a winning one.
fn bisect(mut winning: usize, mut failing: usize, fails: impl Fn(usize) -> bool) -> usize {
    while winning.abs_diff(failing) > 1 {
        let middle = winning.midpoint(failing);
        if fails(middle) {
            failing = middle;
        } else {
            winning = middle;
        }
    }
    failing
}
