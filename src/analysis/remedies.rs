//! Finds why an incident was so large or so long, by running it again with one change at a time.

use crate::scenario::{Problem, Run};
use crate::sim::CompactSort;
use crate::timeline::Moment;

use super::candidates::{Candidate, candidates};
use super::extent::Harm;
use super::harm::Assessment;
use super::norm::norm;
use super::place::Evidence;
use super::profile::Profile;
use super::readings::MESSAGES;
use super::shift::is_beyond_chance;
use super::trial::{Inputs, Trial};

/// The most changes that are tried, and the most steps that their runs should take in all.
const MAX_RUNS: u64 = 24;
const MAX_STEPS: u64 = 10_000_000;
/// A change helps if it removes at least this share of the harm.
const MIN_GAIN: f64 = 0.2;
/// A blunt change, or one that includes another, must remove this much more of the harm to rank higher.
const MIN_LEAD: f64 = 0.1;
/// The number of changes that are reported.
const MAX_BEST: usize = 3;

/// What a run cost its users and its operators.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Damage {
    /// In the order of [`Harm::ALL`]. The backlog is a mean, so that it also counts how long the jobs waited.
    pub harms: [f64; Harm::ALL.len()],
    /// In seconds. It is infinite if the run does not recover.
    pub recovery: f64,
    pub messages: u64,
    /// The nodes of the design, with its added parts.
    pub nodes: u32,
}

impl Damage {
    fn of(run: &Run, profile: &Profile) -> Damage {
        let amount = |harm: Harm| {
            let sum = harm.series(profile).iter().sum::<f64>().max(0.0);
            if harm == Harm::Backlog { sum / profile.windows.max(1) as f64 } else { sum }
        };
        Damage {
            harms: Harm::ALL.map(amount),
            recovery: Assessment::of_run(&run.ledger, norm(run), run.world.now()).time_to_recover(),
            messages: run.metrics.count(MESSAGES),
            nodes: run.structure().groups.iter().map(|group| group.count).sum(),
        }
    }

    fn weight(&self) -> f64 {
        Harm::ALL.iter().zip(self.harms).map(|(harm, amount)| harm.weigh(amount)).sum()
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct TestedFix {
    pub candidate: Candidate,
    pub damage: Damage,
    /// The share of the harm that it removes. It is negative if it adds some.
    pub gain: f64,
    pub helps: bool,
}

impl TestedFix {
    fn merit(&self) -> f64 {
        if self.candidate.fix.is_blunt { self.gain - MIN_LEAD } else { self.gain }
    }

    /// Returns whether it includes another change, which does about as well alone.
    fn only_repeats(&self, other: &TestedFix) -> bool {
        let [own, part] = [&self.candidate, &other.candidate];
        let is_same_place = own.group == part.group && own.callee == part.callee;
        let includes = own != part && part.fix.settings.iter().all(|setting| own.fix.settings.contains(setting));
        is_same_place && includes && other.helps && self.gain < other.gain + MIN_LEAD
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Remedies {
    /// That of the run without a change.
    pub damage: Damage,
    /// In the order in which they were tried.
    pub tested: Vec<TestedFix>,
    /// The number that the limits left out.
    pub untested: usize,
}

impl Remedies {
    /// Returns the changes that help most. It leaves out those that add nothing to another.
    pub fn best(&self) -> Vec<&TestedFix> {
        let mut helpful = Vec::from_iter(self.tested.iter().filter(|tested| tested.helps));
        helpful.retain(|tested| !self.tested.iter().any(|other| tested.only_repeats(other)));
        helpful.compact_sort_by(|a, b| b.merit().total_cmp(&a.merit()));
        let mut best: Vec<&TestedFix> = Vec::new();
        for tested in helpful {
            if best.iter().all(|other| other.candidate.fix.mechanism != tested.candidate.fix.mechanism) {
                best.push(tested);
            }
        }
        best.truncate(MAX_BEST);
        best
    }

    fn add(&mut self, candidate: Candidate, damage: Damage) {
        let gain = 1.0 - damage.weight() / self.damage.weight().max(1.0);
        let is_clear = self
            .damage
            .harms
            .iter()
            .zip(damage.harms)
            .any(|(before, after)| after < *before && is_beyond_chance(*before, after));
        self.tested.push(TestedFix { candidate, damage, gain, helps: gain >= MIN_GAIN && is_clear });
    }
}

pub(crate) struct RemedySearch {
    inputs: Inputs,
    /// The first run has no candidate.
    current: Option<(Option<Candidate>, Trial)>,
    /// In reverse order.
    remaining: Vec<Candidate>,
    pub found: Remedies,
}

impl RemedySearch {
    /// The runs end at the moment's cursor, and are judged against the norm of `run`.
    pub fn of_moment(moment: Moment, run: &Run) -> Result<RemedySearch, Problem> {
        RemedySearch::new(Inputs { norm: run.norm.clone(), ..Inputs::new(moment)? })
    }

    pub(super) fn new(inputs: Inputs) -> Result<RemedySearch, Problem> {
        let current = Some((None, Trial::profiled(inputs.clone())?));
        Ok(RemedySearch { inputs, current, remaining: Vec::new(), found: Remedies::default() })
    }

    pub fn is_finished(&self) -> bool {
        self.current.is_none()
    }

    /// Takes up to `budget` steps.
    pub fn advance(&mut self, budget: u64) {
        let finished = self.current.take_if(|(_, trial)| trial.advance(budget));
        let Some((candidate, Trial { run, profile: Some(profile), .. })) = finished else { return };
        match candidate {
            // A run that has halted sends nothing, which would look like a cure.
            _ if run.world.halted().is_some() => self.found.untested += 1,
            Some(candidate) => self.found.add(candidate, Damage::of(&run, &profile)),
            None => self.plan(&run, &profile),
        }
        while self.current.is_none()
            && let Some(candidate) = self.remaining.pop()
        {
            let mut inputs = self.inputs.clone();
            if !candidate.apply(&mut inputs.document, &mut inputs.actions) {
                continue;
            }
            self.current = Trial::profiled(inputs).ok().map(|trial| (Some(candidate), trial));
        }
    }

    fn plan(&mut self, run: &Run, profile: &Profile) {
        self.found.damage = Damage::of(run, profile);
        if profile.episodes.is_empty() {
            return;
        }
        let evidence = Evidence {
            world: &run.world,
            actual: profile,
            reference: None,
            span: 0..profile.windows,
            cause_end: profile.windows,
        };
        self.remaining = candidates(&evidence, run, norm(run).other.limit);
        let affordable = (MAX_STEPS / run.steps().max(1)).min(MAX_RUNS) as usize;
        self.found.untested = self.remaining.len().saturating_sub(affordable);
        self.remaining.truncate(affordable);
        self.remaining.reverse();
    }
}
