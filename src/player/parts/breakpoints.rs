//! Conditions that pause the run.

use crate::player::action::BreakpointDraft;
use crate::player::queries::breakpoints::compile;
use crate::sim::{Time, format_time};
use crate::timeline::{BranchId, BreakCondition, MAX_BREAKPOINTS, Timeline};

use super::notices::Notices;

/// The number of hits that are remembered. Later hits still pause the run.
const MAX_HITS: usize = 400;

/// A condition that pauses the run.
#[derive(Clone, Debug, PartialEq)]
pub struct Breakpoint {
    /// The condition.
    pub of: BreakCondition,
    /// The condition as text.
    pub words: String,
    /// Whether it is enabled.
    pub on: bool,
}

/// The user's breakpoints, without duplicates, and the times at which they paused the run.
///
/// The timeline evaluates the conditions, so every change is passed on to it.
#[derive(Default)]
pub struct Breakpoints {
    list: Vec<Breakpoint>,
    hits: Vec<(BranchId, Time)>,
}

impl Breakpoints {
    pub fn as_slice(&self) -> &[Breakpoint] {
        &self.list
    }

    /// Returns the times at which a breakpoint paused this branch.
    pub fn hits(&self, branch: BranchId) -> impl Iterator<Item = Time> {
        self.hits.iter().filter(move |(id, _)| *id == branch).map(|(_, at)| *at)
    }

    /// Adds a breakpoint and returns `true`, or explains in a notice why it cannot be added.
    pub fn add(&mut self, draft: &BreakpointDraft, timeline: &mut Timeline, notices: &mut Notices) -> bool {
        let count = self.list.len();
        if count >= MAX_BREAKPOINTS {
            notices.warn(tr!("The limit is {MAX_BREAKPOINTS} breakpoints. Remove one first."));
        } else {
            match compile(timeline, draft) {
                Ok((condition, _)) if self.list.iter().any(|other| other.of == condition) => {
                    notices.info("That breakpoint is already set.");
                }
                Ok((condition, label)) => self.list.push(Breakpoint { of: condition, words: label, on: true }),
                Err(reason) => notices.warn(reason),
            }
        }
        self.install(timeline);
        self.list.len() > count
    }

    pub fn remove(&mut self, index: usize, timeline: &mut Timeline) {
        if index < self.list.len() {
            self.list.remove(index);
        }
        self.install(timeline);
    }

    /// Enables or disables a breakpoint.
    pub fn toggle(&mut self, index: usize, timeline: &mut Timeline) {
        if let Some(breakpoint) = self.list.get_mut(index) {
            breakpoint.on = !breakpoint.on;
        }
        self.install(timeline);
    }

    /// Carries the breakpoints over to a new timeline and forgets the hits in the old one.
    pub fn move_to(&mut self, timeline: &mut Timeline) {
        self.hits.clear();
        if !self.list.is_empty() {
            self.install(timeline);
        }
    }

    /// Records and announces the breakpoint at which the timeline has stopped. Returns whether there is one.
    pub fn record_hit(&mut self, timeline: &Timeline, notices: &mut Notices) -> bool {
        let Some(condition) = timeline.stopped_at() else { return false };
        let hit = (timeline.branch().id, timeline.now());
        if !self.hits.contains(&hit) && self.hits.len() < MAX_HITS {
            self.hits.push(hit);
        }
        let label = self.list.iter().find(|other| other.of == *condition).map_or("", |breakpoint| &breakpoint.words);
        notices
            .info(tr!("Stopped at {} s: {label}. Press ] to continue to the next stop.", format_time(timeline.now())));
        true
    }

    fn install(&self, timeline: &mut Timeline) {
        let enabled = self.list.iter().filter(|breakpoint| breakpoint.on);
        timeline.set_breaks(&enabled.map(|breakpoint| breakpoint.of.clone()).collect::<Vec<_>>());
    }
}
