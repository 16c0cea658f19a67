//! Creates players from scenarios, links and files, and replaces the run of an existing player.

use std::rc::Rc;

use crate::check::linear::Model;
use crate::link::{self, BaselineRun, DecodedLink, LinkError, LinkErrorKind, ViewState};
use crate::player::action::{Action, Severity, StopKind};
use crate::player::import::{self, FetchResult, FetchedCatalog};
use crate::player::parts::{
    Announcer, Bookmarks, Breakpoints, Clipboard, EditorSession, LessonProgress, LinkedViews, Notices, Playback,
    SearchSession, Seeker, Viewport, is_same_simulation,
};
use crate::scenario::input::{Input, decode};
use crate::scenario::{DEFAULT_SCENARIO, Document, Problem, RecordingOptions, builtin};
use crate::scene::Target;
use crate::timeline::{Counterexample, Cursor, Moment, Timeline};
use crate::views::ViewKind;

use super::{Player, SavedRun};

impl Player {
    /// Opens a scenario at its beginning, playing.
    ///
    /// # Errors
    /// Fails if the document is invalid.
    pub fn new(document: Rc<Document>) -> Result<Player, Problem> {
        let seed = document.seed;
        Ok(Player::from_timeline(Timeline::new(document, seed, Vec::new())?))
    }

    /// Opens the scenario that the app starts with.
    ///
    /// # Errors
    /// Fails only if that built-in scenario is invalid.
    pub fn opening() -> Result<Player, Problem> {
        Player::new(Rc::new(builtin(DEFAULT_SCENARIO)?))
    }

    /// Replays a moment up to its cursor.
    ///
    /// # Errors
    /// Fails if the moment's document or settings are invalid.
    pub fn at_moment(moment: &Moment) -> Result<Player, Problem> {
        let mut player = Player::from_timeline(Timeline::at_moment(moment.document.clone(), moment)?);
        player.touched = !moment.acts.is_empty();
        Ok(player)
    }

    /// Opens a JSON scenario or a recording of another system. A recording opens with the space-time diagram, at its
    /// violation if it has one.
    ///
    /// # Errors
    /// Returns a message for the user if the text is neither, or is invalid.
    pub fn from_text(text: &str) -> Result<Player, String> {
        Player::from_input(text, &RecordingOptions::default())
    }

    /// Like [`Player::from_text`], for the bytes of a file in UTF-8, UTF-16 or Windows-1252.
    ///
    /// # Errors
    /// Returns a message for the user.
    pub fn from_file(bytes: Vec<u8>) -> Result<Player, String> {
        Player::from_text(&decode(bytes).map_err(|problem| import::describe_errors(&[problem]))?)
    }

    /// Returns whether the run is a history whose source text is available, so that it can be checked again.
    pub fn has_history(&self) -> bool {
        self.history_text.is_some()
    }

    /// Opens the same history with another model or initial value. `None` and an empty text choose the defaults.
    ///
    /// # Errors
    /// Returns a message for the user if the value is invalid or the history does not fit the model.
    pub fn recheck_history(&self, model: Option<Model>, initial: &str) -> Result<Player, String> {
        let text = self.history_text.as_ref().ok_or("No history is open.")?;
        let initial = Some(initial.trim()).filter(|text| !text.is_empty()).map(RecordingOptions::parse_initial);
        let initial = initial.transpose().map_err(|reason| tr!("Initial value: {reason}."))?;
        Player::from_input(text, &RecordingOptions { model, initial, ..RecordingOptions::default() })
    }

    fn from_input(text: &str, options: &RecordingOptions) -> Result<Player, String> {
        let open = |document| Player::new(Rc::new(document)).map_err(|problem| import::describe_errors(&[problem]));
        let recording = match import::parse(text, options)? {
            Input::Scenario(document) => return open(document).map(Player::with_warnings),
            Input::Recording(recording) => recording,
        };
        let mut player = open(recording.document)?;
        player.history_text = recording.is_history.then(|| text.into());
        player.views.toggle(ViewKind::SpaceTime);
        player.notices.warn_about(&recording.warnings);
        if let Some(violation) = recording.broken {
            player.seek_violation(violation);
        }
        Ok(player)
    }

    /// Shows the warnings of a document that came from the user.
    fn with_warnings(mut self) -> Player {
        self.notices.warn_about(&self.timeline.document().warnings());
        self
    }

    /// Opens a URL fragment. An invalid link opens a fallback scenario with a warning. `quiet` suppresses the notices
    /// that report success.
    ///
    /// # Errors
    /// Fails only if a built-in scenario is invalid.
    pub fn from_link(fragment: &str, quiet: bool) -> Result<Player, Problem> {
        // The opening scenario starts before its first step. Seeking to a link's cursor would run the events at time 0.
        let trimmed = fragment.trim_start_matches('#');
        if trimmed.is_empty() || trimmed.strip_prefix("1.") == Some(DEFAULT_SCENARIO) {
            return Player::opening();
        }
        if let Some(fetched) = FetchResult::parse(fragment) {
            return Player::from_fetched(&fetched, quiet);
        }
        link::read(fragment).and_then(|link| Player::from_decoded_link(&link, quiet)).or_else(|error| {
            let mut player = match error.safe.as_deref().map(builtin) {
                Some(Ok(document)) => Player::new(Rc::new(document))?,
                _ => Player::opening()?,
            };
            let title = &player.timeline.document().title;
            player.notices.warn(tr!("{} Opened “{title}” from the start.", error.told));
            Ok(player)
        })
    }

    pub(crate) fn from_fetched(fetched: &FetchResult<'_>, quiet: bool) -> Result<Player, Problem> {
        let FetchResult { response, fragment } = *fetched;
        let result = response.map_err(str::to_owned).and_then(|(host, body)| Ok((host, Player::from_text(body)?)));
        let (host, mut player) = match result {
            Ok(result) => result,
            Err(reason) => {
                let mut player = Player::opening()?;
                let title = &player.timeline.document().title;
                player.notices.warn(tr!("{reason} Opened “{title}” instead."));
                return Ok(player);
            }
        };
        let document = player.timeline.document().clone();
        if !fragment.trim_start_matches('#').is_empty() {
            match link::read_with(fragment, &FetchedCatalog(&document))
                .and_then(|link| Player::from_decoded_link(&link, quiet))
            {
                Ok(linked) => player = Player { history_text: player.history_text, ..linked },
                Err(error) => player.notices.warn(error.told),
            }
        }
        if *player.timeline.document() == document {
            if !quiet {
                player.notices.pin(tr!("“{}” comes from {host}, not from Faultline.", document.title));
            }
            player.fetched_document = Some(document);
        }
        Ok(player)
    }

    /// Opens a decoded link and starts the seek to its moment.
    fn from_decoded_link(link: &DecodedLink, quiet: bool) -> Result<Player, LinkError> {
        let moment = &link.moment;
        let timeline = Timeline::from_moment(moment.document.clone(), moment).map_err(|problem| LinkError {
            kind: LinkErrorKind::Document,
            told: tr!("The scenario in this link cannot run: {problem}."),
            safe: None,
        })?;
        let mut player = Player::from_timeline(timeline);
        player.touched = !moment.acts.is_empty();
        player.apply_display_state(&link.shown);
        for note in &link.notes {
            player.notices.info(note);
        }
        if link.shown.from.is_some() {
            player.playback.set_playing(true);
        }
        player.seeker.start_link(moment.cursor, &link.shown, quiet, &mut player.timeline);
        player.continue_seek();
        Ok(player)
    }

    fn from_timeline(timeline: Timeline) -> Player {
        let mut player = Player {
            playback: Playback::new(timeline.document().speed),
            viewport: Viewport::new(timeline.document()),
            timeline,
            baseline: None,
            seeker: Seeker::default(),
            search: SearchSession::default(),
            views: LinkedViews::default(),
            lesson: LessonProgress::default(),
            notices: Notices::default(),
            announcer: Announcer::default(),
            breakpoints: Breakpoints::default(),
            bookmarks: Bookmarks::default(),
            clipboard: Clipboard::default(),
            editor: EditorSession::default(),
            jump_target: StopKind::default(),
            previous_run: None,
            fetched_document: None,
            history_text: None,
            caption: String::new(),
            touched: false,
            dirty: true,
        };
        player.sync();
        player
    }

    /// Applies the display state of a link.
    pub fn apply_display_state(&mut self, display: &ViewState) {
        self.playback.set_playing(display.playing);
        if let Some(speed) = display.speed {
            self.playback.set_speed(speed);
        }
        self.views.restore(display);
        self.pin(display.pinned.as_ref());
        self.dispatch(Action::Step(display.step.map_or(0, |step| (step as usize).saturating_sub(1))));
        self.bookmarks = Bookmarks::new(display.bookmarks.clone());
        for branch in &display.courses {
            self.timeline.add_branch(branch);
        }
        self.viewport.restore(display, &self.timeline);
    }

    /// Replaces this player with another, keeping the canvas size, the theme, the open views and the editor's draft.
    pub fn replace_with(&mut self, player: Player) {
        let previous = std::mem::replace(self, player);
        self.editor = previous.editor;
        self.views.inherit_open(previous.views);
        self.viewport.inherit_canvas(&previous.viewport, &self.timeline.run().world);
    }

    /// Opens a link in an embed. It keeps the speed unless the link sets one, and for the same scenario the visible
    /// groups.
    pub(super) fn load_link(&mut self, mut link: DecodedLink) -> Result<(), String> {
        link.shown.speed.get_or_insert(self.speed());
        let player = Player::from_decoded_link(&link, true).map_err(|error| error.told)?;
        let same_scenario = player.timeline.document() == self.timeline.document();
        let visible = self.view().only.clone();
        self.replace_with(player);
        if same_scenario {
            self.viewport.show_only(visible);
        }
        Ok(())
    }

    pub(super) fn open_builtin(&mut self, name: &str) {
        let player = match builtin(name).and_then(|document| Player::new(Rc::new(document))) {
            Ok(player) => player,
            Err(problem) => return self.notices.warn(problem.to_string()),
        };
        // Arrow keys in the scenario list open one scenario after another. Keep the last run that the user changed.
        let previous = if self.touched { Some(self.save_run()) } else { self.previous_run.take() };
        self.replace_with(player);
        if let Some(previous) = previous {
            let text = tr!("Your run of “{}” is still available.", previous.timeline.moment.document.title);
            self.offer_return(previous, Severity::Quiet, text);
        }
    }

    pub(super) fn restart(&mut self) {
        self.timeline.restart();
        self.begin_run();
    }

    pub(super) fn reseed(&mut self, seed: u64) {
        let previous = self.save_run();
        self.pin(self.pinned().map(|pinned| BaselineRun { seed, ..BaselineRun::from_timeline(pinned) }).as_ref());
        match Timeline::new(self.timeline.document().clone(), seed, self.timeline.settings().to_vec()) {
            Ok(timeline) => self.replace_timeline(timeline),
            Err(problem) => self.notices.warn(problem.to_string()),
        }
        self.offer_return(previous, Severity::Quiet, tr!("Started a new run with seed {seed:x}."));
    }

    pub(super) fn resimulate(&mut self) {
        let history = self.timeline.suspend().with_document(self.timeline.document().clone());
        if let (false, Ok(timeline)) = (self.seeker.is_seeking(), history.resume()) {
            self.continue_with(timeline);
        }
    }

    /// Switches to another timeline of the same scenario, and simulates it up to the cursor.
    pub(super) fn continue_with(&mut self, timeline: Timeline) {
        let is_same_run =
            (timeline.settings(), timeline.actions()) == (self.timeline.settings(), self.timeline.actions());
        let cursor = if is_same_run { self.timeline.cursor() } else { Cursor { at: self.destination(), steps: None } };
        self.timeline = timeline;
        self.share_snapshot_budget();
        self.breakpoints.move_to(&mut self.timeline);
        if !is_same_run {
            self.announcer.reset(&mut self.notices);
            self.viewport.selection().drop_messages();
        }
        self.seeker.start(cursor, &mut self.timeline);
        self.continue_seek();
    }

    /// Opens the run that a fault search found, at its violation.
    pub(super) fn open_failure(&mut self, failure: &Counterexample) {
        let previous = self.save_run();
        self.open_paused(
            Timeline::from_moment(failure.moment.document.clone(), &failure.moment),
            failure.moment.cursor,
        );
        self.announcer.await_violation(failure.broken.clone());
        let hint = if failure.faults.is_empty() { "" } else { " Press [ to jump to the previous fault." };
        self.offer_return(
            previous,
            Severity::Good,
            tr!("Found a violation in run {}. {}{hint}", failure.run, failure.describe()),
        );
    }

    pub(super) fn return_to_previous_run(&mut self) {
        let Some(previous) = self.previous_run.take() else { return };
        self.notices.dismiss_by_button(|action| *action == Action::Return);
        self.open_paused(previous.timeline.resume(), previous.timeline.moment.cursor);
        self.bookmarks = previous.bookmarks;
    }

    /// Runs an edited document, continuing at the cursor if the edit does not affect the simulation or a run is
    /// pinned. Returns whether the run had to restart instead.
    pub(super) fn reload(&mut self, document: &Rc<Document>) -> bool {
        let old_document = self.timeline.document().clone();
        let is_same_run = is_same_simulation(&old_document, document);
        let continues = is_same_run || self.baseline.is_some();
        let timeline = if is_same_run {
            self.timeline.suspend().with_document(document.clone()).resume()
        } else if continues {
            self.timeline_for(document)
        } else {
            let seed = if old_document.seed == document.seed { self.timeline.seed() } else { document.seed };
            Timeline::new(document.clone(), seed, Vec::new())
        };
        let timeline = match timeline {
            Ok(timeline) => timeline,
            Err(problem) => {
                self.notices.warn(problem.to_string());
                return false;
            }
        };
        let cursor = if is_same_run { self.timeline.cursor() } else { Cursor { at: self.destination(), steps: None } };
        let playing = self.playing();
        let endpoints = match self.view().selected {
            Some(Target::Node(id)) => vec![id],
            Some(Target::Link(a, b)) => vec![a, b],
            _ => Vec::new(),
        };
        let world = &self.timeline.run().world;
        let endpoints: Vec<_> = endpoints
            .into_iter()
            .filter_map(|id| world.node(id))
            .map(|node| (node.name.clone(), node.template))
            .collect();
        if old_document.speed != document.speed {
            self.playback.set_speed(document.speed);
        }
        self.viewport.reset_layout(document);
        self.lesson.clamp_step(document);
        self.replace_timeline(timeline);
        let world = &self.timeline.run().world;
        // After a rename or a smaller count, another node of the same group takes the selection.
        let first_member = |template: u32| {
            world.members(template as usize).first().filter(|_| old_document.groups.len() == document.groups.len())
        };
        let endpoints: Option<Vec<_>> = endpoints
            .iter()
            .map(|(name, template)| world.find(name).or_else(|| first_member(*template).copied()))
            .collect();
        self.viewport.selection().set_primary(match endpoints.as_deref() {
            Some(&[id]) => Some(Target::Node(id)),
            Some(&[a, b]) if world.node(a).is_some_and(|node| node.link(b).is_some()) => {
                Some(Target::Link(a.min(b), a.max(b)))
            }
            _ => None,
        });
        if continues {
            self.playback.set_playing(playing);
            self.seeker.start(cursor, &mut self.timeline);
            self.continue_seek();
        }
        !continues
    }

    fn open_paused(&mut self, timeline: Result<Timeline, Problem>, cursor: Cursor) {
        match timeline {
            Ok(timeline) if timeline.document() == self.timeline.document() => self.replace_timeline(timeline),
            Ok(timeline) => self.replace_with(Player::from_timeline(timeline)),
            Err(problem) => return self.notices.warn(problem.to_string()),
        }
        self.playback.set_playing(false);
        self.touched = true;
        self.replay_to(cursor);
    }

    /// Switches to another timeline of the same scenario, at its beginning.
    fn replace_timeline(&mut self, timeline: Timeline) {
        self.timeline = timeline;
        self.share_snapshot_budget();
        self.breakpoints.move_to(&mut self.timeline);
        self.begin_run();
    }

    /// Resets the parts for a timeline that is at its beginning, and starts playing.
    fn begin_run(&mut self) {
        self.viewport.selection().clear();
        self.seeker.forget();
        self.announcer.reset(&mut self.notices);
        self.lesson.cancel_demo();
        self.lesson.count_from_now(&mut self.timeline);
        self.playback.reset_clock();
        self.playback.play_forward(&mut self.timeline);
        self.sync();
    }

    fn save_run(&self) -> Box<SavedRun> {
        Box::new(SavedRun { timeline: self.timeline.suspend(), bookmarks: self.bookmarks.clone() })
    }

    /// Shows a notice with a button that returns to the previous run.
    fn offer_return(&mut self, previous: Box<SavedRun>, severity: Severity, text: String) {
        self.notices.push_with_button(severity, text, "Back to your run", Action::Return);
        self.previous_run = Some(previous);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_links_open_before_the_first_step() {
        for fragment in [&format!("#1.{DEFAULT_SCENARIO}"), ""] {
            let player = Player::from_link(fragment, false).expect("the opening scenario");
            assert_eq!((&*player.timeline().document().name, player.timeline().run().steps()), (DEFAULT_SCENARIO, 0));
        }
    }
}
