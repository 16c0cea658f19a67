//! The state of Play: whether its tools are closed, the health of the run, and the effect of the latest action.

use crate::analysis::live::{Effect, EffectStudy, Figure, HealthLog, latest_gesture};
use crate::sim::Time;
use crate::timeline::Timeline;

#[derive(Default)]
pub struct Play {
    /// Whether the tools are closed, so that the canvas fills the window.
    pub is_calm: bool,
    /// Whether health is also measured while the tools are open.
    pub is_monitored: bool,
    /// The actions before this index were a lesson's setup, and get no answer.
    pub first_own_action: usize,
    health: Option<HealthLog>,
    /// The latest figures. They stay while the log catches up with a seek, so that the display does not flicker.
    figures: Vec<Figure>,
    /// The cursor and the number of actions that they describe.
    figures_for: Option<(Time, usize)>,
    answer: Option<Answer>,
}

/// The study of the latest action, and what it has found.
pub struct Answer {
    pub gesture: std::ops::Range<usize>,
    pub effect: Effect,
    study: EffectStudy,
    /// The number of samples that the effect is based on.
    samples: Option<usize>,
}

impl Play {
    /// Forgets the measurements, because the run has been replaced.
    pub fn reset(&mut self) {
        *self = Play { is_calm: self.is_calm, is_monitored: self.is_monitored, ..Play::default() };
    }

    pub fn stop_measuring(&mut self) {
        self.health = None;
        self.figures.clear();
        self.figures_for = None;
        self.answer = None;
    }

    pub fn health(&self) -> Option<(&HealthLog, &[Figure])> {
        Some((self.health.as_ref()?, &self.figures))
    }

    /// Returns whether the figures describe the cursor.
    fn is_current(&self, timeline: &Timeline) -> bool {
        self.figures_for == Some((timeline.now(), timeline.applied_count()))
    }

    pub fn answer(&self) -> Option<&Answer> {
        self.answer.as_ref()
    }

    /// Starts the answer to the latest action before the cursor, and drops any other.
    pub fn update_answer(&mut self, timeline: &Timeline) {
        let gesture = latest_gesture(timeline);
        if gesture.is_empty() || gesture.start < self.first_own_action {
            self.answer = None;
        } else if !self.answer.as_ref().is_some_and(|answer| answer.study.is_about(timeline, &gesture)) {
            let study = EffectStudy::new(timeline, gesture.clone());
            self.answer = study.map(|study| Answer { gesture, effect: Effect::default(), study, samples: None });
        }
    }

    pub fn drop_answer(&mut self) {
        self.answer = None;
    }

    /// Measures the health for up to `budget` steps. Returns whether there was work to do.
    pub fn advance_health(&mut self, timeline: &Timeline, budget: u64) -> bool {
        if !self.health.as_mut().is_some_and(|health| health.follow(timeline)) {
            self.health = HealthLog::new(timeline);
            self.figures_for = None;
        }
        if self.is_current(timeline) {
            return false;
        }
        let Some(health) = &mut self.health else { return false };
        if health.advance(timeline.now(), budget) {
            self.figures = health.figures(timeline);
            self.figures_for = Some((timeline.now(), timeline.applied_count()));
        }
        true
    }

    /// Studies the latest action for up to `budget` steps. Returns whether there was work to do.
    pub fn advance_answer(&mut self, timeline: &Timeline, budget: u64) -> bool {
        let Some(answer) = &mut self.answer else { return false };
        if !answer.study.advance(timeline.now(), budget) {
            return true;
        }
        let samples = Some(answer.study.sample_count(timeline.now()));
        if std::mem::replace(&mut answer.samples, samples) == samples {
            return false;
        }
        answer.effect = answer.study.effect(timeline);
        true
    }
}
