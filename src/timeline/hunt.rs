//! Fault search: runs a scenario with different seeds and random faults until a property is violated, then shrinks the
//! faults to a minimal set that still violates it.

use std::rc::Rc;

use crate::model::{Glyph, Judged, Violation, kind};
use crate::scenario::{Act, Document, FaultKind, MAX_PLANS, Problem};
use crate::sim::{Dist, Micros, Plain, Purpose, Stream, Time, Value};

use super::{Cursor, Moment, Stamped, Timeline};

/// The default number of runs of a search.
pub const MAX_RUNS: u32 = 300;
/// The number of concurrent faults rises by one after this many runs, and starts again at one after [`MAX_AT_ONCE`].
const RUNS_PER_LEVEL: u32 = 100;
const MAX_AT_ONCE: u32 = 3;
/// A run lasts for the scenario's length, but at most this long.
const LONGEST: Micros = Micros::secs(60);
/// The mean number of faults per run, before the concurrency limit is applied.
const FAULTS: u64 = 8;
/// Fault times are multiples of this many microseconds, to keep the resulting link readable.
const GRID: u64 = 100_000;
/// While shrinking, a violation up to this much later still counts as the same one.
const LATER: Micros = Micros::secs(2);
/// The injected faults: recoverable ones that every real system must tolerate.
const KINDS: [FaultKind; 3] = [FaultKind::Kill, FaultKind::Isolate, FaultKind::Pause];

/// A node that faults may hit.
struct Target {
    name: Rc<str>,
    /// Clients are only paused, because without clients a service's properties hold trivially.
    client: bool,
}

/// The actions that start a fault and, unless it is too late, end it.
type Fault = Vec<Stamped>;

/// A running or finished fault search.
pub struct Hunt {
    document: Rc<Document>,
    /// The seed of the first run; each later run has the next one.
    first: u64,
    settings: Vec<(String, Value)>,
    /// The user's edits to the system, which every run replays.
    built: Vec<Stamped>,
    targets: Vec<Target>,
    until: Time,
    runs: u32,
    unknown: u32,
    /// The run in progress, and its faults.
    timeline: Timeline,
    faults: Vec<Fault>,
    shrinking: Option<ShrinkState>,
    over: bool,
}

/// The state of shrinking: a violation and the smallest set of faults known to cause it.
struct ShrinkState {
    broken: Violation,
    faults: Vec<Fault>,
    /// The index of the fault that the current run omits.
    without: usize,
    /// Whether this pass removed a fault. If so, others may have become unnecessary, and another pass follows.
    fewer: bool,
}

/// A run that violates a property, with the faults that cause the violation.
#[derive(Clone, Debug)]
pub struct Found {
    /// The shrunk run, with its cursor at the violation.
    pub moment: Moment,
    pub broken: Violation,
    /// The action that starts each remaining fault.
    pub faults: Vec<Stamped>,
    /// Whether every fault was shown to be necessary. May be `false` if the search was canceled.
    pub fewest: bool,
    /// The number of the run that failed, from 1.
    pub run: u32,
}

impl Found {
    /// Describes the necessary faults in a sentence.
    pub fn takes(&self) -> String {
        let told = |fault: &Stamped| tr!("{} at {} s", fault.act.words(), Plain(fault.at.0 as f64 / 1e6));
        let all: Vec<String> = self.faults.iter().map(told).collect();
        match all.len() {
            _ if !self.fewest => {
                tr!("The violation follows these faults, but fewer may be enough: {}.", all.join(", "))
            }
            0 => "The violation occurs without any fault.".to_owned(),
            1 => tr!("The violation needs 1 fault: {}.", all[0]),
            many => tr!("The violation needs {many} faults: {}.", all.join(", ")),
        }
    }
}

impl Hunt {
    /// Starts a search with the scenario, parameters and edits of `from`. Manually injected faults are left out.
    ///
    /// # Errors
    /// Fails if the document is invalid or a setting matches none of its parameters.
    pub fn new(from: &Moment) -> Result<Hunt, Problem> {
        let (mut settings, mut built) = (from.settings.clone(), Vec::new());
        for stamped in &from.acts {
            match &stamped.act {
                // A parameter has its latest value from the start.
                Act::Dial { dial, value } => {
                    settings.retain(|(other, _)| other != dial);
                    settings.push((dial.clone(), value.clone()));
                }
                act if builds(act) => built.push(stamped.clone()),
                _ => {}
            }
        }
        let timeline = Timeline::new(from.document.clone(), from.seed, settings.clone())?;
        let world = &timeline.run().world;
        let client = |template: u32| {
            let known = world.templates().get(template as usize).and_then(|template| kind(template.kind));
            known.is_some_and(|kind| kind.glyph == Glyph::Client)
        };
        let targets = world.nodes().map(|(_, node)| Target { name: node.name.clone(), client: client(node.template) });
        let mut hunt = Hunt {
            document: from.document.clone(),
            first: from.seed,
            settings,
            built,
            targets: targets.collect(),
            until: Time(from.document.length.0.min(LONGEST.0)),
            runs: 0,
            unknown: 0,
            timeline,
            faults: Vec::new(),
            shrinking: None,
            over: false,
        };
        hunt.next_run();
        Ok(hunt)
    }

    /// Returns the number of runs started, excluding those for shrinking.
    pub fn runs(&self) -> u32 {
        self.runs
    }

    /// Returns the number of inconclusive runs.
    pub fn unknown(&self) -> u32 {
        self.unknown
    }

    /// Returns the maximum number of concurrent faults in the current run.
    pub fn at_once(&self) -> u32 {
        1 + self.runs.saturating_sub(1) / RUNS_PER_LEVEL % MAX_AT_ONCE
    }

    /// Describes the runs tried so far.
    pub fn tried(&self) -> String {
        self.describe(self.runs, self.runs)
    }

    /// Describes a number of runs, of which the last had the number `last`.
    pub(crate) fn describe(&self, runs: u32, last: u32) -> String {
        let span = Micros(self.until.0);
        match last.div_ceil(RUNS_PER_LEVEL).clamp(1, MAX_AT_ONCE) {
            1 => tr!("{runs} runs of {span}, with one fault at a time"),
            many => tr!("{runs} runs of {span}, with up to {many} faults at a time"),
        }
    }

    /// Returns whether a violation was found, so that shrinking has started.
    pub fn closes_in(&self) -> bool {
        self.shrinking.is_some()
    }

    /// Continues for at most `steps` steps. Returns whether the search is over.
    pub fn go_on(&mut self, steps: u64) -> bool {
        if self.over {
            return true;
        }
        let until = self.shrinking.as_ref().map_or(self.until, |shrinking| shrinking.broken.at + LATER);
        let there = self.timeline.advance(until, steps);
        if there {
            self.timeline.conclude();
            self.unknown += u32::from(self.shrinking.is_none() && self.timeline.run().judged() == Judged::Unknown);
        }
        let violations = self.timeline.run().violations();
        let same =
            |broken: &Violation| self.shrinking.as_ref().is_none_or(|shrinking| shrinking.broken.check == broken.check);
        match (violations.iter().find(|broken| same(broken)).cloned(), self.shrinking.take()) {
            (Some(broken), None) => self.broke(broken, 0, false),
            (Some(broken), Some(shrinking)) => self.broke(broken, shrinking.without, true),
            (None, shrinking) if !there => self.shrinking = shrinking,
            // The property holds without this fault, so the fault is necessary.
            (None, Some(shrinking)) => self.leave_out(ShrinkState { without: shrinking.without + 1, ..shrinking }),
            (None, None) if self.runs >= MAX_RUNS => self.over = true,
            (None, None) => self.next_run(),
        }
        self.over
    }

    /// Cancels the search. A counterexample is kept, but may not be minimal.
    pub fn call_off(&mut self) {
        self.over = true;
    }

    /// Returns the counterexample once the search is over, or `None` if no run failed.
    pub fn found(&self) -> Option<Found> {
        let ShrinkState { broken, faults, without, .. } = self.shrinking.as_ref().filter(|_| self.over)?;
        let cursor = Cursor { at: broken.at, steps: None };
        let mut moment = Moment { cursor, ..self.moment(self.timeline.seed(), faults) };
        // Drop later actions, so that the user decides what happens next.
        moment.acts.retain(|stamped| stamped.at <= broken.at);
        let faults: Vec<_> = faults.iter().filter_map(|fault| fault.first().cloned()).collect();
        let fewest = *without >= faults.len();
        Some(Found { moment, broken: broken.clone(), faults, fewest, run: self.runs })
    }

    /// Returns the inputs of a run with these faults.
    fn moment(&self, seed: u64, faults: &[Fault]) -> Moment {
        let mut acts = self.built.clone();
        for fault in faults.iter().flatten() {
            let place = acts.partition_point(|other| other.at <= fault.at);
            acts.insert(place, fault.clone());
        }
        let (document, settings) = (self.document.clone(), self.settings.clone());
        Moment { document, seed, settings, acts, cursor: Cursor::default() }
    }

    fn begin(&mut self, seed: u64, faults: Vec<Fault>) {
        match Timeline::with_acts(self.document.clone(), &self.moment(seed, &faults)) {
            Ok(timeline) => (self.timeline, self.faults) = (timeline, faults),
            // Not expected: the same document and settings have loaded before.
            Err(_) => self.over = true,
        }
    }

    /// Starts the next run, with a new seed and new faults.
    fn next_run(&mut self) {
        let seed = self.first.wrapping_add(u64::from(self.runs));
        self.runs += 1;
        self.begin(seed, sample_faults(seed, self.at_once() as usize, &self.targets, self.until));
    }

    /// Handles a violation: drops the faults that start after it, then continues shrinking at index `without`, which
    /// now holds the successor of the removed fault.
    fn broke(&mut self, broken: Violation, without: usize, fewer: bool) {
        let mut faults = std::mem::take(&mut self.faults);
        faults.retain(|fault| fault.first().is_some_and(|begins| begins.at <= broken.at));
        self.leave_out(ShrinkState { broken, faults, without, fewer });
    }

    /// Starts a run without one fault, or ends the search if all remaining faults are necessary.
    fn leave_out(&mut self, mut shrinking: ShrinkState) {
        if shrinking.without >= shrinking.faults.len() && std::mem::take(&mut shrinking.fewer) {
            shrinking.without = 0;
        }
        self.over = shrinking.without >= shrinking.faults.len();
        if !self.over {
            let mut faults = shrinking.faults.clone();
            faults.remove(shrinking.without);
            self.begin(self.timeline.seed(), faults);
        }
        self.shrinking = Some(shrinking);
    }
}

/// Support for the command line, which tries runs in parallel and then shrinks the first that fails.
#[cfg(not(target_arch = "wasm32"))]
impl Hunt {
    /// Sets the end of each run.
    pub(crate) fn ending_at(self, until: Option<Time>) -> Hunt {
        Hunt { until: until.unwrap_or(self.until), ..self }
    }

    pub(crate) fn until(&self) -> Time {
        self.until
    }

    /// Executes only the run with this index, from 0, and returns its verdict. Returns `None` as soon as a property is
    /// violated or `needed` returns false.
    pub(crate) fn try_run(mut self, index: u32, needed: impl Fn() -> bool) -> Option<Judged> {
        /// Steps between two polls of `needed`: a few milliseconds.
        const BATCH: u64 = 10_000;
        self.runs = index;
        self.next_run();
        while !self.over && needed() {
            let finished = self.timeline.advance(self.until, BATCH);
            if finished {
                self.timeline.conclude();
            }
            if !self.timeline.run().violations().is_empty() {
                break;
            }
            if finished {
                return Some(self.timeline.run().judged());
            }
        }
        None
    }

    /// Repeats the run with this index, which [`Hunt::try_run`] found to fail, and shrinks its faults.
    pub(crate) fn shrink(&mut self, index: u32) -> Option<Found> {
        self.runs = index;
        self.next_run();
        while !self.go_on(u64::MAX) {}
        self.found()
    }
}

/// Returns whether an action edits the system, as opposed to injecting a fault.
fn builds(act: &Act) -> bool {
    use Act::{Add, Cores, Link, Remove, Set, Unwire, Wire};
    matches!(act, Add { .. } | Remove { .. } | Wire { .. } | Unwire { .. } | Set { .. } | Cores { .. } | Link { .. })
}

/// Samples a run's faults: at most `at_once` at a time, each on a different target.
fn sample_faults(seed: u64, at_once: usize, targets: &[Target], until: Time) -> Vec<Fault> {
    let mut rng = Stream::new(seed, Purpose::Plan(MAX_PLANS as u32));
    let mean = Micros(until.0 / FAULTS);
    let mut span = |mean: Micros| {
        let span = Dist::Exponential { mean }.sample(&mut rng);
        (Micros((span.0 / GRID + 1) * GRID), rng.bits(), rng.bits())
    };
    let (mut faults, mut now) = (Vec::new(), Time::ZERO);
    let mut lasting: Vec<(Time, usize)> = Vec::new();
    loop {
        let (gap, which, how) = span(mean);
        let (lasts, ..) = span(Micros(mean.0 / 2));
        now += gap;
        if now >= until {
            return faults;
        }
        lasting.retain(|(until, _)| *until >= now);
        let Some(target) = which.checked_rem(targets.len() as u64).map(|place| place as usize) else { return faults };
        if lasting.len() >= at_once || lasting.iter().any(|(_, other)| *other == target) {
            continue;
        }
        lasting.push((now + lasts, target));
        let Target { name, client } = &targets[target];
        let kind = if *client { FaultKind::Pause } else { KINDS[(how % KINDS.len() as u64) as usize] };
        let acts = |begins: bool, at: Time| kind.acts(name, begins).into_iter().map(move |act| Stamped { at, act });
        faults.push(acts(true, now).chain(acts(false, now + lasts)).collect());
    }
}
