//! Play: enters the mode, and keeps its measurements up to date.

use crate::analysis::live::latest_gesture;
use crate::link::{PLAY_VIEW, ViewState};
use crate::model::state::views_by_size;
use crate::player::action::StoryAction;
use crate::player::parts::{MAX_STEPS_PER_FRAME, Play};
use crate::scenario::{Document, EVENTS_SETTING};
use crate::sim::{Time, Value};
use crate::timeline::Timeline;

use super::{Player, RunState, playback_time};

/// The steps that each measurement takes in a frame, besides those that keep up with playback.
const STEPS_PER_FRAME: u64 = 2_000;
/// With the tools open, health is measured up to this multiple of the scenario's speed, because it simulates the run
/// a second time.
const MAX_MONITORED_SPEEDUP: f64 = 4.0;

/// A new run starts this far in, so that it has a leader and a history. In seconds of playback, as are the next two.
const WARM_UP_SECONDS: f64 = 8.0;
/// Playback keeps a steady speed for this long after an action, so that its effect unfolds, and after a followed exchange.
const STEADY_AFTER_ACTION: f64 = 14.0;
const STEADY_AFTER_EXCHANGE: f64 = 6.0;

/// Returns the speed where nothing is followed. A scenario's own speed is meant for reading single messages.
fn steady_speed(document: &Document) -> f64 {
    (2.0 * document.speed).clamp(0.5, document.speed.max(1.0))
}

/// Returns the settings that turn off a lesson's scheduled faults. Events at the very start build the system, and stay.
fn unscripted(document: &Document) -> Vec<(String, Value)> {
    let is_scripted = !document.guided_steps().is_empty() && (!document.cues.is_empty() || !document.plans.is_empty());
    let has_setup = document.cues.iter().any(|event| event.at.is_some_and(|at| at.0 == 0));
    if !is_scripted || has_setup || document.find_parameter(EVENTS_SETTING).is_some() {
        return Vec::new();
    }
    vec![(EVENTS_SETTING.to_owned(), Value::Flag(false))]
}

impl Player {
    pub(in crate::player) fn play(&self) -> &Play {
        &self.play
    }

    /// Returns whether the scenario can be played with. A recording cannot change, and code has its workspace.
    pub(crate) fn can_play(&self) -> bool {
        !self.has_code() && !self.timeline.document().is_recording()
    }

    /// Returns whether the page has the frame of Play, without its tools. The editor may be open in it.
    pub(crate) fn is_calm(&self) -> bool {
        let has_step = self.guided_step().is_some() && self.editor().is_none();
        self.play.is_calm && self.can_play() && self.baseline.is_none() && !has_step
    }

    /// Returns whether the user is in Play, with its tools and the editor closed.
    pub fn is_in_play(&self) -> bool {
        self.is_calm() && self.editor().is_none()
    }

    /// Measures the health also while the tools are open.
    #[cfg(target_arch = "wasm32")]
    pub(crate) fn monitor_health(&mut self) {
        self.play.is_monitored = true;
    }

    /// Closes the tools, and takes the run over from the lesson.
    pub(super) fn enter_play(&mut self) {
        let has_step = self.guided_step().is_some();
        if has_step {
            self.play.first_own_action = self.timeline.applied_count() - self.timeline.reader_actions().len();
        }
        self.pin(None);
        self.leave_step();
        self.play.is_calm = true;
        self.viewport.set_wire(None);
        self.set_play_speed();
        if has_step {
            self.guide.attempt.is_holding = false;
            self.state.playback.play_forward(&mut self.timeline);
        }
        self.sync();
    }

    /// Enters Play with a new run of the whole scenario, in which nothing breaks by itself.
    pub(crate) fn start_play(&mut self) {
        let document = self.timeline.document().clone();
        if let Ok(timeline) = Timeline::new(document.clone(), self.timeline.seed(), unscripted(&document)) {
            self.state = RunState::new(document.speed);
            self.viewport.start_over(&document);
            self.notices.clear_for_step();
            self.replace_timeline(timeline);
        }
        self.is_pristine = false;
        self.enter_play();
        self.seek(Time::ZERO + playback_time(WARM_UP_SECONDS, self.speed()));
    }

    /// Enters Play in an embed that asks for it, with the run of its link.
    pub(crate) fn offer_play(&mut self) {
        if self.is_pristine { self.start_play() } else { self.enter_play() }
    }

    /// Enters Play if the link says so. Returns whether the link says nothing else, and so has started a new run.
    pub(super) fn restore_play(&mut self, link: &crate::link::DecodedLink) -> bool {
        if !link.shown.views.iter().any(|view| view == PLAY_VIEW) || !self.can_play() {
            return false;
        }
        let is_plain = link.shown.views.len() == 1
            && crate::link::is_initial_state(&link.moment, &ViewState { views: Vec::new(), ..link.shown.clone() });
        if is_plain {
            self.start_play()
        } else {
            self.enter_play()
        }
        is_plain
    }

    /// Opens an imported scenario in the frame that the user was in, unless it brings a lesson of tasks.
    pub(super) fn inherit_play(&mut self, previous: &Play) {
        self.play.is_monitored = previous.is_monitored;
        if self.is_pristine && previous.is_calm && !self.is_guided() {
            self.prefer_calm();
        }
    }

    pub(super) fn prefer_calm(&mut self) {
        let document = self.timeline.document();
        self.play.is_calm = document.lesson.is_none() || !document.guided_steps().is_empty();
        if self.is_in_play() {
            self.set_play_speed();
        }
        self.sync();
    }

    fn set_play_speed(&mut self) {
        if !self.state.playback.is_chosen() {
            self.dispatch_story(StoryAction::AutoSpeed);
        }
    }

    /// Returns the speed at which Auto plays what it does not follow.
    pub(super) fn base_speed(&self) -> f64 {
        let document = self.timeline.document();
        match self.guided_step() {
            Some(step) => step.speed(document),
            None if self.is_calm() => steady_speed(document),
            None => document.speed,
        }
    }

    /// Returns whether Auto should not slow down for an exchange now.
    pub(super) fn wants_steady_speed(&self) -> bool {
        let now = self.timeline.now();
        let is_recent = |at: Time, seconds: f64| at <= now && now < at + playback_time(seconds, self.speed());
        let last_action = self.timeline.actions()[..self.timeline.applied_count()].last();
        let has_acted = last_action.is_some_and(|timed| is_recent(timed.at, STEADY_AFTER_ACTION));
        let has_followed =
            self.narrator.passage.as_ref().is_some_and(|story| is_recent(story.to, STEADY_AFTER_EXCHANGE));
        self.is_calm() && (has_acted || has_followed)
    }

    /// Returns the ID of what the cards hold in Play.
    pub(super) fn default_subject(&self) -> Option<String> {
        let groups = self.timeline.document().groups.iter().map(|group| (&*group.kind, group.count));
        views_by_size(groups).iter().find_map(|view| view.default_subject).map(str::to_owned)
    }

    /// Takes note of the user's action. Those that get one answer become one undo step.
    pub(super) fn note_own_action(&mut self) {
        let gesture = latest_gesture(&self.timeline);
        // The user may have undone a lesson's setup, or acted before it.
        self.play.first_own_action = self.play.first_own_action.min(gesture.start);
        if self.is_calm() && gesture.len() > 1 {
            self.timeline.group_for_undo(gesture.end - 2);
        }
    }

    pub(super) fn sync_play(&mut self) {
        if !self.is_calm() {
            self.play.drop_answer();
        } else if !self.is_watching() && !self.state.seeker.is_seeking() {
            self.play.update_answer(&self.timeline);
        }
    }

    /// Returns whether the cursor has gone back to follow a request. The answer that offered it stays as it was.
    fn is_watching(&self) -> bool {
        self.is_following() || self.narrator.wanted_request.is_some()
    }

    /// Continues the measurements after a frame that began at a time and a step. Returns whether there was work to do.
    pub(super) fn advance_play(&mut self, began: (Time, u64)) -> bool {
        let is_slow = self.speed() <= MAX_MONITORED_SPEEDUP * self.timeline.document().speed;
        let has_tools = self.can_play() && self.guided_step().is_none() && self.baseline.is_none();
        if !(self.is_calm() || self.play.is_monitored && has_tools && is_slow) {
            self.play.stop_measuring();
            return false;
        }
        if self.state.seeker.is_seeking() || self.search.is_running() {
            return false;
        }
        let played =
            if self.timeline.now() > began.0 { self.timeline.run().steps().saturating_sub(began.1) } else { 0 };
        let budget = STEPS_PER_FRAME + 2 * played.min(MAX_STEPS_PER_FRAME);
        let has_measured = self.play.advance_health(&self.timeline, budget);
        let has_studied = !self.is_watching() && self.play.advance_answer(&self.timeline, 2 * budget);
        has_measured || has_studied
    }
}
