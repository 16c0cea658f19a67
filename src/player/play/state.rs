//! The state of Play: the page's mode, the health of the run, and the effect of the latest action.

use std::cell::OnceCell;

use crate::analysis::live::{Effect, EffectStudy, Health, latest_gesture};
use crate::timeline::Timeline;

use super::goals::GoalProgress;
use super::remedies::Suggestions;
use super::replay::Replay;

/// Whether the user takes part. It changes neither the run nor how its nodes are drawn.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// The open step guides the user. Without one, Play answers each action.
    Interactive,
    /// The run only plays: in a plain embed, on the command line, and beside a lesson of tasks.
    #[default]
    Watching,
}

#[derive(Default)]
pub struct Play {
    /// The actions before this index were a lesson's setup, and get no answer.
    pub first_own_action: usize,
    /// Read when a panel first asks for it.
    pub health: OnceCell<Health>,
    answer: Option<Answer>,
    /// It takes the place of the answer until the user acts again.
    pub replay: Option<Box<Replay>>,
    pub suggestions: Option<Box<Suggestions>>,
    pub goal: GoalProgress,
    /// The indices of the playground's remedies that the run does not have.
    pub unused_remedies: OnceCell<Vec<usize>>,
}

/// The study of the latest action, and what it has found.
pub struct Answer {
    pub gesture: std::ops::Range<usize>,
    pub effect: Effect,
    pub study: EffectStudy,
    /// The number of samples that the effect is based on.
    samples: Option<usize>,
}

impl Play {
    pub fn answer(&self) -> Option<&Answer> {
        self.answer.as_ref()
    }

    /// Starts the answer to the latest action before the cursor, and drops any other.
    pub fn update_answer(&mut self, timeline: &Timeline) {
        let gesture = latest_gesture(timeline);
        self.replay.take_if(|replay| replay.shown_run().actions != timeline.actions());
        if self.replay.is_some() || gesture.is_empty() || gesture.start < self.first_own_action {
            self.answer = None;
        } else if !self.answer.as_ref().is_some_and(|answer| answer.study.is_about(timeline, &gesture)) {
            let study = EffectStudy::new(timeline, gesture.clone());
            self.answer = study.map(|study| Answer { gesture, effect: Effect::default(), study, samples: None });
        }
    }

    pub fn drop_answer(&mut self) {
        self.answer = None;
    }

    /// Studies the latest action for up to `budget` steps. Returns whether there was work to do.
    pub fn advance_answer(&mut self, timeline: &Timeline, budget: u64) -> bool {
        if let Some(replay) = &mut self.replay {
            return replay.rematch.advance(budget);
        }
        let Some(answer) = &mut self.answer else { return false };
        if !answer.study.advance(budget) {
            return true;
        }
        let samples = Some(answer.study.sample_count(timeline.now()));
        if std::mem::replace(&mut answer.samples, samples) == samples {
            return false;
        }
        answer.effect = answer.study.effect(timeline.now());
        true
    }
}
