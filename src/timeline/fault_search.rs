//! Fault search: runs a scenario with different seeds and random faults until a property is violated, then shrinks the
//! faults to a minimal set that still violates it.

use std::rc::Rc;

use crate::model::{Glyph, OverallVerdict, Violation, find_kind};
#[cfg(not(target_arch = "wasm32"))]
use crate::scenario::Run;
use crate::scenario::{Document, FaultKind, MAX_PLANS, Problem, SimAction};
use crate::sim::{Dist, Micros, PlainNumber, RngPurpose, RngStream, Time, Value};

use super::shrink::{Fault, Shrinker, TIME_GRID_MICROS};
use super::{Cursor, Moment, TimedAction, Timeline, nemesis};

/// The default number of runs of a search.
pub const MAX_RUNS: u32 = 300;
/// The number of concurrent faults rises by one after this many runs, cycling from 1 to [`MAX_CONCURRENT_FAULTS`].
const RUNS_PER_LEVEL: u32 = 100;
const MAX_CONCURRENT_FAULTS: u32 = 3;
/// Without a nemesis, a run lasts for the scenario's length, but at most this long.
const MAX_RUN_DURATION: Micros = Micros::secs(60);
/// The mean number of faults per run, before the concurrency limit is applied.
const MEAN_FAULTS_PER_RUN: u64 = 8;
/// While shrinking, a violation up to this much later still counts as the same one.
const SHRINK_SLACK: Micros = Micros::secs(2);
/// The injected faults: recoverable ones that every real system must tolerate.
const FAULT_KINDS: [FaultKind; 3] = [FaultKind::Kill, FaultKind::Isolate, FaultKind::Pause];

/// A node that faults may hit: any that is not part of the test harness.
struct Target {
    name: Rc<str>,
    /// Clients are only paused, because without clients a service's properties hold trivially.
    is_client: bool,
}

enum FaultSource {
    /// Crashes, isolation and pauses, in addition to the scheduled events.
    Random(Vec<Target>),
    /// The faults of the document's nemesis, if it has one, on these nodes. They replace the scheduled events.
    Nemesis(Vec<String>),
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
    runs: u32,
    max_runs: u32,
    inconclusive_runs: u32,
    /// The seed of the first inconclusive run, and the reason.
    pub(super) first_inconclusive: Option<(u64, String)>,
    untriggered: UntriggeredChecks,
    /// The run in progress, and its faults.
    timeline: Timeline,
    faults: Vec<Fault>,
    shrinking: Option<Shrinker>,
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
            let attacked = document.nemesis.as_ref().map(|nemesis| &nemesis.group);
            let group = document.groups.iter().position(|group| Some(&group.name) == attacked);
            let members = group.map_or(&[][..], |group| world.members(group));
            (
                FaultSource::Nemesis(members.iter().map(|id| world.released_name(*id).to_owned()).collect()),
                document.length,
            )
        } else {
            let targets = world.nodes().filter_map(|(_, node)| {
                let kind = find_kind(node.kind).filter(|kind| !kind.is_test_harness)?;
                Some(Target { name: world.released_name(node.id).into(), is_client: kind.glyph == Glyph::Client })
            });
            (FaultSource::Random(targets.collect()), document.length.min(MAX_RUN_DURATION))
        };
        let mut search = FaultSearch {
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
            timeline,
            faults: Vec::new(),
            shrinking: None,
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
        let wanted = self.shrinking.as_ref().map(|shrinker| &shrinker.violation);
        let until = wanted.filter(|_| !uses_nemesis).map_or(self.until, |wanted| wanted.at + SHRINK_SLACK);
        let reached_end = self.timeline.advance(until, steps);
        if reached_end {
            self.timeline.conclude();
            let run = self.timeline.run();
            if wanted.is_none() && run.outcome() == OverallVerdict::Unknown {
                self.inconclusive_runs += 1;
                self.first_inconclusive
                    .get_or_insert((self.timeline.seed(), run.why_inconclusive().unwrap_or_default()));
            }
            self.untriggered.add_run(&run.untriggered_checks());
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

    /// Returns the inputs of a run with these faults.
    fn moment(&self, seed: u64, faults: &[Fault]) -> Moment {
        let mut actions = self.edits.clone();
        for fault in faults.iter().flatten() {
            let index = actions.partition_point(|other| other.at <= fault.at);
            actions.insert(index, fault.clone());
        }
        let (document, settings) = (self.document.clone(), self.settings.clone());
        Moment { document, seed, settings, acts: actions, cursor: Cursor::default() }
    }

    fn start_run(&mut self, seed: u64, faults: Vec<Fault>) {
        match Timeline::from_moment(self.document.clone(), &self.moment(seed, &faults)) {
            Ok(timeline) => (self.timeline, self.faults) = (timeline.forward_only(), faults),
            // Not expected: the same document and settings have loaded before.
            Err(_) => self.finished = true,
        }
    }

    /// Starts the next run, with a new seed and new faults.
    fn next_run(&mut self) {
        let seed = self.first_seed.wrapping_add(u64::from(self.runs));
        self.runs += 1;
        let faults = match (&self.source, &self.document.nemesis) {
            (FaultSource::Random(targets), _) => {
                sample_faults(seed, self.max_concurrent_faults() as usize, targets, self.until)
            }
            (FaultSource::Nemesis(nodes), Some(nemesis)) => nemesis::sample_faults(nemesis, nodes, seed),
            (FaultSource::Nemesis(_), None) => Vec::new(),
        };
        self.start_run(seed, faults);
    }

    /// Starts the next seed or the next attempt at shrinking, or ends the search.
    fn on_run_ended(&mut self, violation: Option<Violation>) {
        let faults = std::mem::take(&mut self.faults);
        match (violation, self.shrinking.as_mut()) {
            (Some(violation), None) => self.shrinking = Some(Shrinker::new(violation, faults, self.uses_nemesis())),
            (Some(violation), Some(shrinker)) => shrinker.accept(violation, faults),
            (None, Some(shrinker)) => shrinker.reject(),
            (None, None) => {}
        }
        match self.shrinking.as_mut().map(Shrinker::next_candidate) {
            Some(Some(faults)) => self.start_run(self.timeline.seed(), faults),
            None if self.runs < self.max_runs => self.next_run(),
            _ => self.finished = true,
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

    /// Returns the inputs of the run in progress, with the cursor at its end.
    pub(crate) fn current_run(&self) -> Moment {
        Moment { cursor: Cursor { at: self.until, steps: None }, ..self.moment(self.timeline.seed(), &self.faults) }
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
            let finished = self.timeline.advance(self.until, Self::BATCH);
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

    /// Repeats the run with this index, which [`FaultSearch::try_run`] found to fail, and shrinks its faults.
    pub(crate) fn shrink(&mut self, index: u32) -> Option<Counterexample> {
        (self.runs, self.max_runs) = (index, index + 1);
        self.next_run();
        while !self.advance(Self::BATCH) {}
        self.counterexample()
    }
}

/// Returns whether an action edits the system, as opposed to injecting a fault.
fn is_edit(action: &SimAction) -> bool {
    use SimAction::{Add, Cores, Link, Remove, Set, Unwire, Wire};
    matches!(action, Add { .. } | Remove { .. } | Wire { .. } | Unwire { .. } | Set { .. } | Cores { .. } | Link { .. })
}

/// Samples a run's faults: at most `max_concurrent` at a time, each on a different target.
fn sample_faults(seed: u64, max_concurrent: usize, targets: &[Target], until: Time) -> Vec<Fault> {
    let mut rng = RngStream::new(seed, RngPurpose::Plan(MAX_PLANS as u32));
    let mean = Micros(until.0 / MEAN_FAULTS_PER_RUN);
    let mut sample = |mean: Micros| {
        let duration = Dist::Exponential { mean }.sample(&mut rng);
        (Micros((duration.0 / TIME_GRID_MICROS + 1) * TIME_GRID_MICROS), rng.bits(), rng.bits())
    };
    let (mut faults, mut now) = (Vec::new(), Time::ZERO);
    let mut active: Vec<(Time, usize)> = Vec::new();
    loop {
        let (gap, target_draw, kind_draw) = sample(mean);
        let (duration, ..) = sample(Micros(mean.0 / 2));
        now += gap;
        if now >= until {
            return faults;
        }
        active.retain(|(until, _)| *until >= now);
        let Some(target) = target_draw.checked_rem(targets.len() as u64).map(|index| index as usize) else {
            return faults;
        };
        if active.len() >= max_concurrent || active.iter().any(|(_, other)| *other == target) {
            continue;
        }
        active.push((now + duration, target));
        let Target { name, is_client } = &targets[target];
        let kind =
            if *is_client { FaultKind::Pause } else { FAULT_KINDS[(kind_draw % FAULT_KINDS.len() as u64) as usize] };
        let actions = |inject: bool, at: Time| {
            kind.actions(name, inject).into_iter().map(move |action| TimedAction { at, act: action })
        };
        faults.push(actions(true, now).chain(actions(false, now + duration)).collect());
    }
}
