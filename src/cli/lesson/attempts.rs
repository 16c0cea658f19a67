//! Brings a step to the pictures at which a reader stops: before the action, at the result, and after a failed attempt.

use std::rc::Rc;

use crate::player::{Action, GuideAction, Player, StepPhase, StoryAction, guide};
use crate::scenario::{Document, LessonStep};

use super::film::{Film, MAX_SECONDS};
use super::screen::{enter, offered_actions};

/// The number of different first moves that are tried in search of one that fails a live challenge.
const MAX_FIRST_MOVES: usize = 3;
/// The frames in which a skipped experiment reaches its result, at most.
const MAX_FRAMES: u32 = 10 * MAX_SECONDS;

#[derive(Clone, Copy)]
pub struct Screen {
    pub description: &'static str,
    /// The room for the canvas and the panels together, in pixels. A browser test compares it with the page.
    pub size: (f32, f32),
}

pub const SCREENS: [Screen; 2] = [
    Screen { description: "at 1280×720", size: (934.0, 620.0) },
    Screen { description: "at 390×844", size: (390.0, 394.0) },
];

/// On a phone, a step's parameters take this much from the height of its pictures.
const CONTROLS_HEIGHT: f32 = 64.0;

impl Screen {
    pub fn size_for(self, step: &LessonStep) -> (f32, f32) {
        let (width, height) = self.size;
        if width < height && !step.parameters().is_empty() { (width, height - CONTROLS_HEIGHT) } else { self.size }
    }
}

/// A guess does not change the picture, so a right and a wrong one are the same attempt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Attempt {
    Untouched,
    AsAsked,
    Failed,
}

impl Attempt {
    pub fn of(step: &LessonStep) -> Vec<Attempt> {
        if step.result.is_none() {
            return vec![Attempt::Untouched];
        }
        let mut attempts = vec![Attempt::Untouched, Attempt::AsAsked];
        if step.challenge.is_some() {
            attempts.push(Attempt::Failed);
        }
        attempts
    }

    pub fn description(self) -> &'static str {
        match self {
            Attempt::Untouched => "before the action",
            Attempt::AsAsked => "in the result",
            Attempt::Failed => "after a failed attempt",
        }
    }

    /// Returns the step at the end of the attempt, or `None` if the attempt has no such end.
    pub fn play(self, document: &Rc<Document>, index: usize, size: (f32, f32)) -> Option<Film> {
        let mut player = enter(document, index).ok()?;
        match self {
            Attempt::Untouched => {}
            Attempt::AsAsked => {
                player.dispatch(Action::ShowTask(0));
                skip_to_result(&mut player)?;
            }
            Attempt::Failed if document.guided_steps()[index].is_fix() => {
                player.dispatch(Action::Guide(GuideAction::Act));
                skip_to_result(&mut player)?;
            }
            Attempt::Failed => player = (0..MAX_FIRST_MOVES).find_map(|first| fail(document, index, first))?,
        }
        let mut film = Film::new(player, size);
        film.player.draw(&mut film.canvas);
        Some(film)
    }
}

pub fn skip_to_result(player: &mut Player) -> Option<()> {
    player.dispatch(Action::Story(StoryAction::SkipToResult));
    for _ in 0..MAX_FRAMES {
        player.frame(1.0);
        if matches!(player.step_phase(), StepPhase::Finished | StepPhase::Checking) {
            while player.frame(0.0) && !player.playing() {}
            return Some(());
        }
    }
    None
}

/// Uses up the actions of a live challenge, starting with the offered one at this position.
fn fail(document: &Rc<Document>, index: usize, first: usize) -> Option<Player> {
    let mut player = enter(document, index).ok()?;
    let allowed = document.guided_steps()[index].challenge.as_ref()?.max_actions?;
    for _ in 0..allowed {
        let action = offered_actions(&player).into_iter().nth(first)?;
        player.dispatch(Action::Act(action));
    }
    skip_to_result(&mut player)?;
    (!guide(&player)?.result?.is_expected).then_some(player)
}
