//! Fault search: runs a scenario with different seeds and faults, random or aimed, until a property is violated, then shrinks the
//! faults to a minimal set that still violates it.

use std::rc::Rc;

use crate::model::{Glyph, OverallVerdict, Violation, find_kind};
#[cfg(not(target_arch = "wasm32"))]
use crate::scenario::Run;
use crate::scenario::{Document, NemesisFault, Problem, SimAction};
use crate::sim::{Micros, NodeId, PlainNumber, Time, Value};

use super::aim::{Aimer, Scope, Tactic};
use super::random_faults::{Target, sample_faults};
use super::shrink::{Fault, Shrinker};
use super::{Cursor, Moment, TimedAction, Timeline, nemesis};

/// The default number of runs of a search.
pub const MAX_RUNS: u32 = 300;
/// The number of concurrent faults rises by one after this many runs, cycling from 1 to [`MAX_CONCURRENT_FAULTS`].
const RUNS_PER_LEVEL: u32 = 100;
const MAX_CONCURRENT_FAULTS: u32 = 3;
/// Without a nemesis, every second run after this many aims its faults. Random ones come first, because they shrink better.
const RANDOM_RUNS: u32 = 16;
/// Without a nemesis, a run lasts for the scenario's length, but at most this long.
const MAX_RUN_DURATION: Micros = Micros::secs(60);
/// While shrinking, a violation up to this much later still counts as the same one.
const SHRINK_SLACK: Micros = Micros::secs(2);
/// The records that shrinking may produce in an exercise, which are a few seconds of JavaScript.
const EXERCISE_SHRINK_RECORDS: u64 = 120_000;
/// Aimed faults depend on each other's timing, so few can be omitted. A failure with more than this many is first sought
/// again, with other aimed faults in less time.
const FEW_FAULTS: usize = 5;
const MAX_RETRIES: u32 = 40;
/// The limits of an aimed fault's usual length. Without a nemesis, it is this fraction of the run.
const MAX_PACE: Micros = Micros::secs(3);
const MIN_PACE: Micros = Micros::ms(100);
const PACES_PER_RUN: u64 = 20;
const CHECKPOINT_INTERVAL: Micros = Micros::secs(1);

enum FaultSource {
    /// Crashes, isolation and pauses, in addition to the scheduled events.
    Random(Vec<Target>),
    /// The faults of the document's nemesis, if it has one, on these nodes. They replace the scheduled events.
    Nemesis(Vec<(NodeId, String)>),
}

/// A running or finished fault search.
pub struct FaultSearch {
    document: Rc<Document>,
    /// The seed of the first run; each later run has the next one.
    first_seed: u64,
    settings: Vec<(String, Value)>,
    /// The user's edits to the system, which every run replays.
    edits: Vec<TimedAction>,
    source: FaultSource,
    until: Time,
    /// The document of the seeds that have the nemesis's blackout.
    blackout_document: Option<Rc<Document>>,
    runs: u32,
    max_runs: u32,
    inconclusive_runs: u32,
    /// The seed of the first inconclusive run, and the reason.
    pub(super) first_inconclusive: Option<(u64, String)>,
    untriggered: UntriggeredChecks,
    /// The sentences on the checks that have had nothing to examine in any finished run.
    pub(super) omissions: UntriggeredChecks,
    /// The next time at which the run in progress may end early.
    checkpoint: Time,
    /// The run in progress, and its faults.
    timeline: Timeline,
    faults: Vec<Fault>,
    /// Adds faults to the run in progress.
    aimer: Option<Aimer>,
    shrinking: Option<Shrinker>,
    /// The records spent on shrinking, and its runs with other aimed faults.
    shrink_records: u64,
    retries: u32,
    finished: bool,
}

/// The liveness properties whose trigger has fired in none of the finished runs.
#[derive(Default)]
pub(crate) struct UntriggeredChecks(Option<Vec<String>>);

impl UntriggeredChecks {
    /// Adds a finished run, given its untriggered properties.
    pub fn add_run(&mut self, untriggered: &[impl AsRef<str>]) {
        let in_run = || untriggered.iter().map(AsRef::as_ref);
        let names = self.0.get_or_insert_with(|| in_run().map(str::to_owned).collect());
        names.retain(|name| in_run().any(|other| other == name));
    }

    pub fn names(&self) -> &[String] {
        self.0.as_deref().unwrap_or_default()
    }

    /// Lists the properties in a sentence, if there are any.
    pub fn describe(&self) -> Option<String> {
        (!self.names().is_empty()).then(|| tr!("Never triggered, and so not tested: {}.", self.names().join(", ")))
    }
}

/// The result of a run without a violation.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) struct PassedRun {
    pub verdict: OverallVerdict,
    /// The liveness properties whose trigger did not fire.
    pub untriggered: Vec<String>,
}

/// A run that violates a property, with the faults that cause the violation.
#[derive(Clone, Debug)]
pub struct Counterexample {
    /// The shrunk run, with its cursor at the violation.
    pub moment: Moment,
    /// The violation that the run reproduces.
    pub broken: Violation,
    /// The action that starts each remaining fault.
    pub faults: Vec<TimedAction>,
    /// Whether every fault was shown to be necessary. May be `false` if the search was canceled.
    pub fewest: bool,
    /// The number of the run that failed, from 1.
    pub run: u32,
}

impl Counterexample {
    /// Describes one of `faults`.
    pub(crate) fn describe_fault(&self, fault: &TimedAction) -> String {
        let document = &self.moment.document;
        let attacked = document.nemesis.as_ref().map(|nemesis| &nemesis.group);
        match document.groups.iter().find(|group| Some(&group.name) == attacked) {
            Some(group) => nemesis::describe_fault(fault, &self.moment.acts, &group.name, group.count as usize),
            None => tr!("{} at {} s", fault.act.describe_for(document), PlainNumber(fault.at.0 as f64 / 1e6)),
        }
    }

    /// Describes the necessary faults in a sentence.
    pub fn describe(&self) -> String {
        let descriptions: Vec<String> = self.faults.iter().map(|fault| self.describe_fault(fault)).collect();
        match descriptions.len() {
            _ if !self.fewest => {
                tr!("The violation follows these faults, but fewer may be enough: {}.", descriptions.join(", "))
            }
            0 if !self.moment.document.plans.is_empty() => {
                tr!("The violation needs no fault besides the scenario's own.")
            }
            0 => "The violation occurs without any fault.".to_owned(),
            1 => tr!("The violation needs 1 fault: {}.", descriptions[0]),
            count => tr!("The violation needs {count} faults: {}.", descriptions.join(", ")),
        }
    }
}

impl FaultSearch {
    /// Starts a search with the scenario, parameters and edits of `moment`. Manually injected faults are left out.
    /// If the scenario has a nemesis, it supplies the faults, and the scheduled events are left out too.
    ///
    /// # Errors
    /// Fails if the document is invalid or a setting matches none of its parameters.
    pub fn new(moment: &Moment) -> Result<FaultSearch, Problem> {
        FaultSearch::start(moment, moment.document.nemesis.is_some(), MAX_RUNS)
    }

    /// Starts a search of `seeds` runs with no faults but the nemesis's, and no scheduled events.
    pub(crate) fn over_seeds(moment: &Moment, seeds: u32) -> Result<FaultSearch, Problem> {
        FaultSearch::start(moment, true, seeds)
    }

    fn start(moment: &Moment, uses_nemesis: bool, max_runs: u32) -> Result<FaultSearch, Problem> {
        let (mut settings, mut edits) = (moment.settings.clone(), Vec::new());
        for timed in &moment.acts {
            match &timed.act {
                // A parameter has its latest value from the start.
                SimAction::Dial { dial: name, value } => {
                    settings.retain(|(other, _)| !moment.document.is_same_parameter(other, name));
                    settings.push((name.clone(), value.clone()));
                }
                action if is_edit(action) => edits.push(timed.clone()),
                _ => {}
            }
        }
        let timeline = Timeline::new(moment.document.clone(), moment.seed, settings.clone())?;
        let world = &timeline.run().world;
        let mut document = moment.document.clone();
        let (source, duration) = if uses_nemesis {
            Rc::make_mut(&mut document).cues.clear();
            if let Some(calm) = document.nemesis.as_ref().and_then(nemesis::calming_action) {
                edits.insert(edits.partition_point(|edit| edit.at <= calm.at), calm);
            }
            let attacked = document.nemesis.as_ref().map(|nemesis| &nemesis.group);
            let template = attacked.and_then(|group| world.find_template(group));
            let members = template.map_or(&[][..], |template| world.members_of(template));
            (
                FaultSource::Nemesis(members.iter().map(|id| (*id, world.released_name(*id).to_owned())).collect()),
                document.length,
            )
        } else {
            let targets = world.nodes().filter_map(|(_, node)| {
                let kind = find_kind(node.kind).filter(|kind| !kind.is_test_harness)?;
                Some(Target {
                    id: node.id,
                    name: world.released_name(node.id).into(),
                    is_client: kind.glyph == Glyph::Client,
                })
            });
            (FaultSource::Random(targets.collect()), document.length.min(MAX_RUN_DURATION))
        };
        let mut search = FaultSearch {
            blackout_document: document.for_blackout().map(Rc::new),
            document,
            first_seed: moment.seed,
            settings,
            edits,
            source,
            until: Time(duration.0),
            runs: 0,
            max_runs,
            inconclusive_runs: 0,
            first_inconclusive: None,
            untriggered: UntriggeredChecks::default(),
            omissions: UntriggeredChecks::default(),
            checkpoint: Time::ZERO,
            timeline,
            faults: Vec::new(),
            aimer: None,
            shrinking: None,
            shrink_records: 0,
            retries: 0,
            finished: false,
        };
        search.next_run();
        Ok(search)
    }

    /// Returns the number of runs started, excluding those for shrinking.
    pub fn runs(&self) -> u32 {
        self.runs
    }

    /// Returns the number of inconclusive runs.
    pub fn inconclusive_runs(&self) -> u32 {
        self.inconclusive_runs
    }

    pub(crate) fn untriggered(&self) -> &UntriggeredChecks {
        &self.untriggered
    }

    /// Returns the maximum number of concurrent faults in the current run.
    pub fn max_concurrent_faults(&self) -> u32 {
        1 + self.runs.saturating_sub(1) / RUNS_PER_LEVEL % MAX_CONCURRENT_FAULTS
    }

    /// Describes the runs tried so far.
    pub fn describe_progress(&self) -> String {
        self.describe_runs(self.runs, self.runs)
    }

    /// Describes a number of runs, of which the last had the number `last`.
    pub(crate) fn describe_runs(&self, runs: u32, last: u32) -> String {
        let duration = Micros(self.until.0);
        match last.div_ceil(RUNS_PER_LEVEL).clamp(1, MAX_CONCURRENT_FAULTS) {
            _ if self.uses_nemesis() => tr!("{runs} runs of {duration}, with the scenario's own faults"),
            1 => tr!("{runs} runs of {duration}, with one fault at a time"),
            count => tr!("{runs} runs of {duration}, with up to {count} faults at a time"),
        }
    }

    /// Returns whether a violation was found, so that shrinking has started.
    pub fn is_shrinking(&self) -> bool {
        self.shrinking.is_some()
    }

    /// Continues for at most `steps` steps. Returns whether the search is over.
    pub fn advance(&mut self, steps: u64) -> bool {
        if self.finished {
            return true;
        }
        let uses_nemesis = self.uses_nemesis();
        let until = match &self.shrinking {
            Some(shrinker) if self.aimer.is_some() => Time(shrinker.violation.at.0 / 4 * 3),
            Some(shrinker) if !uses_nemesis => shrinker.violation.at + SHRINK_SLACK,
            Some(shrinker) if self.tactic().is_some() => self.until.min(shrinker.violation.at + SHRINK_SLACK),
            _ => self.run_end(),
        };
        let reached_end = self.advance_run(until, steps);
        let wanted = self.shrinking.as_ref().map(|shrinker| &shrinker.violation);
        if reached_end {
            self.timeline.conclude();
            let run = self.timeline.run();
            if wanted.is_none() && run.outcome() == OverallVerdict::Unknown {
                self.inconclusive_runs += 1;
                self.first_inconclusive
                    .get_or_insert((self.timeline.seed(), run.why_inconclusive().unwrap_or_default()));
            }
            self.untriggered.add_run(&run.untriggered_checks());
            self.omissions.add_run(&run.omissions().map(describe_omission).collect::<Vec<_>>());
        }
        let is_wanted = |found: &&Violation| {
            wanted.is_none_or(|wanted| wanted.check == found.check && (!uses_nemesis || wanted.kind == found.kind))
        };
        let violation = self.timeline.run().violations().iter().find(is_wanted).cloned();
        if violation.is_some() || reached_end {
            self.on_run_ended(violation);
        }
        self.finished
    }

    /// Advances the run in progress by at most `steps` steps. Returns whether it has reached `until`, or ended early.
    fn advance_run(&mut self, until: Time, steps: u64) -> bool {
        if self.document.code.is_none() {
            return self.advance_run_to(until, steps);
        }
        // A run ends early only at a checkpoint, so its end does not depend on how the work is divided.
        if !self.advance_run_to(until.min(self.checkpoint), steps) {
            return false;
        }
        let run = self.timeline.run();
        let is_after_faults = self.document.nemesis.as_ref().is_none_or(|nemesis| self.checkpoint > nemesis.until);
        let has_ended = self.checkpoint >= until || run.world.halted().is_some() || is_after_faults && run.ends_test();
        self.checkpoint += CHECKPOINT_INTERVAL;
        has_ended
    }

    fn advance_run_to(&mut self, until: Time, steps: u64) -> bool {
        if self.aimer.is_none() {
            return self.timeline.advance(until, steps);
        }
        // The aimer sees every step, so its faults do not depend on how the work is divided.
        let violations = self.timeline.run().violation_count();
        for _ in 0..steps {
            if self.timeline.advance(until, 1) {
                return true;
            }
            let Timeline { log, run, .. } = &mut self.timeline;
            if let Some(aimer) = &mut self.aimer
                && aimer.observe(log.iter(), &run.world)
            {
                self.faults = aimer.faults().to_vec();
                self.timeline.branches.current_mut().actions = Rc::new(self.moment(0, &self.faults).acts);
            }
            self.timeline.log.clear();
            if self.timeline.run().violation_count() > violations {
                break;
            }
        }
        false
    }

    /// Returns the violation that is being shrunk.
    pub(crate) fn violation(&self) -> Option<&Violation> {
        self.shrinking.as_ref().map(|shrinker| &shrinker.violation)
    }

    /// Cancels the search. A counterexample is kept, but may not be minimal.
    pub fn cancel(&mut self) {
        self.finished = true;
    }

    /// Returns the counterexample once the search is over, or `None` if no run failed.
    pub fn counterexample(&self) -> Option<Counterexample> {
        let shrinker = self.shrinking.as_ref().filter(|_| self.finished)?;
        let Shrinker { violation, faults, .. } = shrinker;
        let cursor = Cursor { at: violation.at, steps: None };
        let mut moment = Moment { cursor, ..self.moment(self.timeline.seed(), faults) };
        // Drop later actions, so that the user decides what happens next. A nemesis's repairs stay: corrected code
        // could not pass the same run without them.
        moment.acts.retain(|timed| self.uses_nemesis() || timed.at <= violation.at);
        let faults: Vec<_> = faults.iter().filter_map(|fault| fault.first().cloned()).collect();
        Some(Counterexample {
            moment,
            broken: violation.clone(),
            faults,
            fewest: shrinker.is_minimal(),
            run: self.runs,
        })
    }

    fn uses_nemesis(&self) -> bool {
        matches!(self.source, FaultSource::Nemesis(_))
    }

    /// Returns the document of the current run.
    fn run_document(&self) -> &Rc<Document> {
        match &self.blackout_document {
            Some(document) if self.document.blackout_of(self.seed()).is_some() => document,
            _ => &self.document,
        }
    }

    /// Returns the end of the current run, which is that of its own document unless the search has another.
    fn run_end(&self) -> Time {
        if self.until.0 == self.document.length.0 { Time(self.run_document().length.0) } else { self.until }
    }

    /// Returns the inputs of a run with these faults.
    fn moment(&self, seed: u64, faults: &[Fault]) -> Moment {
        let mut actions = self.edits.clone();
        for fault in faults.iter().flatten() {
            let index = actions.partition_point(|other| other.at <= fault.at);
            actions.insert(index, fault.clone());
        }
        let (document, settings) = (self.run_document().clone(), self.settings.clone());
        Moment { document, seed, settings, acts: actions, cursor: Cursor::default() }
    }

    fn start_run(&mut self, faults: Vec<Fault>) {
        (self.aimer, self.checkpoint) = (None, Time::ZERO + CHECKPOINT_INTERVAL);
        match Timeline::from_moment(self.run_document().clone(), &self.moment(self.seed(), &faults)) {
            Ok(timeline) => (self.timeline, self.faults) = (timeline.forward_only(), faults),
            // Not expected: the same document and settings have loaded before.
            Err(_) => self.finished = true,
        }
    }

    fn start_aimed_run(&mut self, tactic: Tactic, scope: Scope) {
        self.start_run(Vec::new());
        let aimer = Aimer::new(tactic, scope, &self.timeline.run().world, self.seed(), self.retries);
        self.faults = aimer.faults().to_vec();
        self.timeline.branches.current_mut().actions = Rc::new(self.moment(0, &self.faults).acts);
        self.timeline.log_from = Time::ZERO;
        self.aimer = Some(aimer);
    }

    /// Returns the seed of the current run.
    fn seed(&self) -> u64 {
        self.first_seed.wrapping_add(u64::from(self.runs.saturating_sub(1)))
    }

    /// Returns how the current run aims its faults, if it does.
    fn tactic(&self) -> Option<(Tactic, Scope)> {
        if self.document.blackout_of(self.seed()).is_some() {
            return None;
        }
        let (position, scope) = match (&self.source, &self.document.nemesis) {
            (FaultSource::Nemesis(nodes), Some(nemesis)) if nemesis.aims => {
                let scope = Scope {
                    nodes: nodes.clone(),
                    group: Some(nemesis.group.clone()),
                    kinds: nemesis.faults.clone(),
                    pace: nemesis.interval.clamp(MIN_PACE, MAX_PACE),
                    until: nemesis.until,
                    max_concurrent: usize::MAX,
                };
                (self.seed(), scope)
            }
            // A scenario's properties assume its own load and delays, so those stay.
            (FaultSource::Random(targets), _) if self.runs > RANDOM_RUNS && self.runs.is_multiple_of(2) => {
                let servers = targets.iter().filter(|target| !target.is_client);
                let scope = Scope {
                    nodes: servers.map(|target| (target.id, target.name.to_string())).collect(),
                    group: None,
                    kinds: vec![NemesisFault::Partition, NemesisFault::Kill, NemesisFault::Hold],
                    pace: Micros(self.until.0 / PACES_PER_RUN).clamp(MIN_PACE, MAX_PACE),
                    until: self.until,
                    max_concurrent: self.max_concurrent_faults() as usize,
                };
                (u64::from(self.runs / 2), scope)
            }
            _ => return None,
        };
        Some((Tactic::at(position, &scope)?, scope))
    }

    /// Starts the next run, with a new seed and new faults.
    fn next_run(&mut self) {
        self.runs += 1;
        if let (Some(nemesis), Some(blackout)) = (&self.document.nemesis, self.document.blackout_of(self.seed())) {
            return self.start_run(vec![nemesis::blackout(&nemesis.group, blackout.from, blackout.until)]);
        }
        if let Some((tactic, scope)) = self.tactic() {
            return self.start_aimed_run(tactic, scope);
        }
        let faults = match (&self.source, &self.document.nemesis) {
            (FaultSource::Random(targets), _) => {
                sample_faults(self.seed(), self.max_concurrent_faults() as usize, targets, self.until)
            }
            (FaultSource::Nemesis(nodes), Some(nemesis)) => {
                let names: Vec<String> = nodes.iter().map(|(_, name)| name.clone()).collect();
                nemesis::sample_faults(nemesis, &names, self.seed())
            }
            (FaultSource::Nemesis(_), None) => Vec::new(),
        };
        self.start_run(faults);
    }

    /// Starts the next seed or the next attempt at shrinking, or ends the search.
    fn on_run_ended(&mut self, violation: Option<Violation>) {
        let (faults, is_aimed, shortens) =
            (std::mem::take(&mut self.faults), self.aimer.is_some(), self.uses_nemesis());
        if self.is_shrinking() {
            // A run goes on after its violation until the end of the batch, which must not affect the result.
            self.shrink_records +=
                violation.as_ref().map_or(self.timeline.run().world.last_record(), |found| found.record).0;
        }
        match (violation, self.shrinking.as_mut()) {
            (Some(violation), _) if is_aimed => {
                let found = Shrinker::new(violation, faults, shortens).by_halves();
                self.shrinking.take_if(|known| known.faults.len() > found.faults.len());
                self.shrinking.get_or_insert(found);
            }
            (Some(violation), None) => self.shrinking = Some(Shrinker::new(violation, faults, shortens)),
            (Some(violation), Some(shrinker)) => shrinker.accept(violation, faults),
            (None, Some(shrinker)) if !is_aimed => shrinker.reject(),
            (None, _) => {}
        }
        match self.shrinking {
            Some(_) => self.continue_shrinking(is_aimed),
            None if self.runs < self.max_runs => self.next_run(),
            None => self.finished = true,
        }
    }

    fn continue_shrinking(&mut self, may_retry: bool) {
        let budget = if self.document.exercise.is_some() { EXERCISE_SHRINK_RECORDS } else { u64::MAX };
        let has_many = self.shrinking.as_ref().is_some_and(|shrinker| shrinker.faults.len() > FEW_FAULTS);
        let retries = may_retry && has_many && self.retries < MAX_RETRIES && self.shrink_records < budget / 2;
        if let Some((tactic, scope)) = self.tactic().filter(|_| retries) {
            self.retries += 1;
            return self.start_aimed_run(tactic, scope);
        }
        let shrinker = self.shrinking.as_mut().filter(|_| self.shrink_records < budget);
        match shrinker.and_then(Shrinker::next_candidate) {
            Some(faults) => self.start_run(faults),
            None => self.finished = true,
        }
    }
}

/// Support for the command line, which tries runs in parallel and then shrinks the first that fails.
#[cfg(not(target_arch = "wasm32"))]
impl FaultSearch {
    /// The steps between two looks for a violation. They are few, because a step of a user's program can be slow.
    const BATCH: u64 = 64;

    /// Sets the end of each run.
    pub(crate) fn ending_at(self, until: Option<Time>) -> FaultSearch {
        FaultSearch { until: until.unwrap_or(self.until), ..self }
    }

    pub(crate) fn until(&self) -> Time {
        self.until
    }

    /// Returns the inputs of the run in progress with all its faults, for which an aimed run is executed.
    pub(crate) fn planned_run(mut self) -> Moment {
        if self.aimer.is_none() {
            return self.current_run();
        }
        while !self.advance_run(self.run_end(), Self::BATCH) {}
        Moment { cursor: Cursor { at: self.timeline.now(), steps: None }, ..self.current_run() }
    }

    /// Returns the inputs of the run in progress so far, with the cursor at its end.
    pub(crate) fn current_run(&self) -> Moment {
        Moment { cursor: Cursor { at: self.run_end(), steps: None }, ..self.moment(self.timeline.seed(), &self.faults) }
    }

    /// Executes only the run with this index, from 0, and returns its result. Returns `None` as soon as a property is
    /// violated or `is_needed` returns false.
    pub(crate) fn try_run(self, index: u32, is_needed: impl Fn() -> bool) -> Option<PassedRun> {
        let timeline = self.complete_run(index, |_| is_needed())?;
        let untriggered = timeline.run().untriggered_checks().into_iter().map(str::to_owned).collect();
        Some(PassedRun { verdict: timeline.run().outcome(), untriggered })
    }

    /// Like [`FaultSearch::try_run`], but returns the finished run itself.
    pub(crate) fn complete_run(mut self, index: u32, mut is_needed: impl FnMut(&Run) -> bool) -> Option<Timeline> {
        self.runs = index;
        self.next_run();
        while !self.finished && is_needed(self.timeline.run()) {
            let finished = self.advance_run(self.run_end(), Self::BATCH);
            if finished {
                self.timeline.conclude();
            }
            if !self.timeline.run().violations().is_empty() {
                break;
            }
            if finished {
                return Some(self.timeline);
            }
        }
        None
    }

    /// Repeats the run with this index, which [`FaultSearch::try_run`] found to fail, and shrinks its faults for as long
    /// as `goes_on` returns true. That is first called as soon as the violation has recurred.
    pub(crate) fn shrink(&mut self, index: u32, mut goes_on: impl FnMut(&Violation) -> bool) -> Option<Counterexample> {
        (self.runs, self.max_runs) = (index, index + 1);
        self.next_run();
        while !self.advance(Self::BATCH) {
            self.finished = self.violation().is_some_and(|violation| !goes_on(violation));
        }
        self.counterexample()
    }
}

/// Describes an item of [`Run::omissions`](crate::scenario::Run::omissions).
pub(crate) fn describe_omission((name, reason): (&str, &str)) -> String {
    tr!("{name} was not checked, because {reason}.")
}

/// Returns whether an action edits the system, as opposed to injecting a fault.
fn is_edit(action: &SimAction) -> bool {
    use SimAction::{Add, Cores, Link, Remove, Set, Unwire, Wire};
    matches!(action, Add { .. } | Remove { .. } | Wire { .. } | Unwire { .. } | Set { .. } | Cores { .. } | Link { .. })
}
