//! Grades a link against a lesson's challenge. The run is built from the teacher's step. The link supplies only the
//! actions or the parameter values that the step offers in the app.

use std::rc::Rc;

use crate::cli::lesson::runs::{outcome, play_fix};
use crate::cli::output::CliError;
use crate::link::{DecodedLink, GUIDED_VIEW, ViewState};
use crate::player::has_menu_strength;
use crate::scenario::{Document, LessonStep, SimAction};
use crate::sim::{Time, Value, format_time};
use crate::timeline::{Moment, ScriptRunner, StepStart, TimedAction, Timeline};

use super::assignment::{Seeds, without_solutions};
use super::mark::{Mark, Replay, Status};

const WHEN_TO_SHARE: &str = "Share the run while it shows its result, before rewinding or leaving the step.";

/// One link's attempt at one step.
pub struct Attempt<'a> {
    document: &'a Rc<Document>,
    index: usize,
    step: &'a LessonStep,
    link: &'a Moment,
    /// The teacher's run, at first where the student takes over.
    timeline: Timeline,
    ignored: Vec<String>,
}

impl<'a> Attempt<'a> {
    pub fn new(document: &'a Rc<Document>, index: usize, decoded: &'a DecodedLink) -> Result<Attempt<'a>, CliError> {
        let link = &decoded.moment;
        let (expected, found) = (&document.name, &link.document.name);
        if expected != found {
            return Err(CliError::new(format!("the link is to the scenario \"{found}\", not \"{expected}\"")));
        }
        if let Some(step) = decoded.shown.step.filter(|step| *step as usize != index + 1) {
            return Err(CliError::new(format!("the link is to step {step}, not {}. {WHEN_TO_SHARE}", index + 1)));
        }
        let timeline = StepStart::new(document, index, None, &[]).map_err(CliError::new)?.timeline;
        let is_edited = without_solutions(link.document.clone()) != without_solutions(document.clone());
        let differences = [(is_edited, "changes to the scenario"), (link.seed != timeline.seed(), "another seed")];
        let ignored = differences.iter().filter(|(differs, _)| *differs).map(|(_, text)| text.to_string()).collect();
        Ok(Attempt { document, index, step: &document.guided_steps()[index], link, timeline, ignored })
    }

    /// Performs the link's actions at their times.
    pub fn grade_faults(mut self) -> Mark {
        let (link, setup) = (self.link, self.timeline.actions().to_vec());
        link.settings.iter().for_each(|setting| self.ignore_setting(setting));
        for timed in link.acts.iter().filter(|timed| !setup.contains(timed)) {
            self.play_until(timed.at);
            if outcome(&self.timeline).is_some() {
                break;
            }
            if let Err(reason) = self.perform(timed) {
                self.ignore_action(timed, &reason);
            }
        }
        let actions: Vec<String> = self.timeline.reader_actions().iter().map(|timed| self.describe(timed)).collect();
        let Some(last) = self.timeline.reader_actions().last() else {
            return self.finish(false, format!("The link has no action that the challenge allows. {WHEN_TO_SHARE}"));
        };
        // While actions remain, the app waits for the goal for as long as the student does.
        self.play_until(link.cursor.at.max(last.at + self.step.wait(self.document) + self.step.limit(self.document)));
        let (is_solved, reason) =
            (self.is_solved(), format!("{} Actions: {}.", self.describe_outcome(""), actions.join("; ")));
        self.finish(is_solved, reason)
    }

    /// Runs the step's own test with the link's parameter values.
    pub fn grade_fix(mut self, seeds: Seeds) -> Result<Mark, CliError> {
        let changes = self.take_parameters();
        let described: Vec<String> = changes.iter().map(|setting| self.describe_setting(setting)).collect();
        let described = if changes.is_empty() { "none".to_owned() } else { described.join("; ") };
        let further = (0..seeds.count).map(|offset| Some(seeds.first.wrapping_add(offset.into())));
        for seed in [None].into_iter().chain(further) {
            self.timeline = play_fix(self.document, self.index, seed, &changes).map_err(CliError::new)?;
            if !self.is_solved() {
                let outcome = self.describe_outcome(&format!(" with seed {}", self.timeline.seed()));
                return Ok(self.finish(false, format!("{outcome} Parameters: {described}.")));
            }
        }
        Ok(self.finish(true, format!("The goal is reached with {} seeds. Parameters: {described}.", seeds.count + 1)))
    }

    /// Returns the link's last value of each parameter that the step offers.
    fn take_parameters(&mut self) -> Vec<(String, Value)> {
        let mut settings = self.link.settings.clone();
        let scripted = self.step.setup.iter().flat_map(|setup| &setup.actions).chain(self.step.script());
        for timed in &self.link.acts {
            let world = &self.timeline.run().world;
            // The link's other actions are usually the step's own test, which is performed afresh.
            if let SimAction::Dial { dial: name, value } = &timed.act
                && !scripted.clone().any(|entry| entry.action.matches(&timed.act, self.document, world))
            {
                settings.push((name.clone(), value.clone()));
            }
        }
        let mut changes: Vec<(String, Value)> = Vec::new();
        for setting in settings {
            if self.offers_parameter(&setting.0) {
                changes.retain(|(name, _)| !self.document.is_same_parameter(name, &setting.0));
                changes.push(setting);
            } else {
                self.ignore_setting(&setting);
            }
        }
        changes
    }

    fn offers_parameter(&self, name: &str) -> bool {
        self.step.parameters().iter().any(|offered| self.document.is_same_parameter(offered, name))
    }

    /// Plays until a time, or until the step has its result.
    fn play_until(&mut self, limit: Time) {
        ScriptRunner::default().play(&mut self.timeline, limit, u64::MAX);
    }

    fn perform(&mut self, TimedAction { at, act: action }: &TimedAction) -> Result<(), String> {
        let run = self.timeline.run();
        let experiment = run.experiment().filter(|_| *at >= self.step.start()).ok_or("before the challenge starts")?;
        match action {
            SimAction::Dial { dial: name, .. } if self.offers_parameter(name) => {}
            _ if !experiment.offers(action, &run.world) || !has_menu_strength(action, &run.world, self.document) => {
                return Err("not allowed".to_owned());
            }
            _ if experiment.is_out_of_actions() => return Err("too many actions".to_owned()),
            _ => {}
        }
        self.timeline.act(action.clone())
    }

    fn ignore_action(&mut self, timed: &TimedAction, reason: &str) {
        self.ignored.push(format!("{} ({reason})", self.describe(timed)));
    }

    fn ignore_setting(&mut self, setting: &(String, Value)) {
        if !self.timeline.settings().contains(setting) {
            self.ignored.push(self.describe_setting(setting));
        }
    }

    fn describe(&self, timed: &TimedAction) -> String {
        format!("{} at {} s", timed.act.describe_for(self.document), format_time(timed.at))
    }

    fn describe_setting(&self, (name, value): &(String, Value)) -> String {
        SimAction::Dial { dial: name.clone(), value: value.clone() }.describe_for(self.document)
    }

    fn is_solved(&self) -> bool {
        outcome(&self.timeline).is_some_and(|outcome| outcome.is_expected)
    }

    fn describe_outcome(&self, circumstance: &str) -> String {
        let goal = self.step.challenge.as_ref().map_or("", |challenge| &challenge.goal);
        match outcome(&self.timeline) {
            Some(outcome) if outcome.is_expected => "The goal is reached.".to_owned(),
            Some(outcome) => format!("The goal ({goal}) is not reached{circumstance}: {}.", outcome.describe_values()),
            None => {
                format!("The goal ({goal}) is not reached{circumstance} by {} s.", format_time(self.timeline.now()))
            }
        }
    }

    fn finish(self, is_solved: bool, reason: String) -> Mark {
        if is_solved {
            return Mark { ignored: self.ignored, ..Mark::new(Status::Passed, reason) };
        }
        let (digest, step) = (Some(self.timeline.run().digest()), Some(self.index as u32 + 1));
        let view = ViewState { digest, step, views: vec![GUIDED_VIEW.to_owned()], ..ViewState::default() };
        Mark {
            ignored: self.ignored,
            replay: Replay::link(&self.timeline.moment(), view),
            ..Mark::new(Status::Failed, reason)
        }
    }
}
