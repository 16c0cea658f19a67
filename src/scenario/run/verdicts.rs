//! The verdict of each check, and the actions that a run had to skip.

use std::rc::Rc;

use crate::model::names::Vocabulary;
use crate::model::{Judged, Unit, Verdict};
use crate::scenario::promise::Checker;
use crate::scenario::signals::Reporters;
use crate::scenario::{Act, CheckRule, Condition, Promise};
use crate::sim::{Time, clock};
use crate::trace::Stat;

use super::Run;

/// The number of skipped actions that a run lists. Later ones are dropped.
const MAX_SKIPPED: usize = 100;

/// An action of a link or a trigger that could not be performed.
#[derive(Clone, Debug, PartialEq)]
pub struct Skipped {
    pub at: Time,
    pub act: Act,
    pub reason: String,
    /// Whether the action is wrong in itself, such as a misspelled node. Otherwise it merely had nothing to change.
    pub invalid: bool,
}

impl std::fmt::Display for Skipped {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "\"{}\" at {} s was skipped: {}", self.act.words(), clock(self.at), self.reason)
    }
}

impl Run {
    /// Returns the verdict of each check, in document order.
    pub fn verdicts(&self) -> impl Iterator<Item = (&CheckRule, Verdict)> {
        let reporters = self.reporters();
        let checks = self.document.checks.iter().zip(&self.checks).enumerate();
        checks.map(move |(index, (rule, check))| (rule, self.verdict(index, rule, check, &reporters)))
    }

    /// Returns the worst of all verdicts.
    pub fn judged(&self) -> Judged {
        match self.broken {
            0 if self.verdicts().all(|(_, verdict)| verdict.judged() == Judged::Holds) => Judged::Holds,
            0 => Judged::Unknown,
            _ => Judged::Broken,
        }
    }

    /// Explains why no check of this run can ever report a violation, if that is so.
    pub fn nothing_to_check(&self) -> Option<String> {
        let reporters = self.reporters();
        let reasons: Option<Vec<String>> =
            self.document.checks.iter().map(|rule| reporters.missing_for_check(rule)).collect();
        Some(reasons?.into_iter().next().unwrap_or_else(|| "this scenario has no checks".to_owned()))
    }

    /// Returns the skipped actions, oldest first.
    pub fn skipped(&self) -> &[Skipped] {
        &self.skipped
    }

    pub(super) fn skip(&mut self, act: &Act, reason: String) {
        if self.skipped.len() < MAX_SKIPPED {
            let removed = act.texts().iter().any(|name| self.world.was_removed(name));
            let invalid = !removed && act.commands(&self.document, &self.world).is_err();
            Rc::make_mut(&mut self.skipped).push(Skipped { at: self.world.now(), act: act.clone(), reason, invalid });
        }
    }

    /// Returns whether a check reads a name that nothing reports. Its violations would say nothing about the system.
    pub(super) fn is_blind(&self, check: &str) -> bool {
        let rule = self.document.checks.iter().find(|rule| rule.name() == check);
        rule.is_some_and(|rule| self.reporters().missing_for_check(rule).is_some())
    }

    /// Removes from `unobserved` the checks for which the current records are the first evidence.
    pub(super) fn note_evidence(&mut self) {
        let starts =
            |index: &usize| self.fresh.iter().any(|record| self.checks[*index].is_evidence(record, &self.world));
        if self.unobserved.iter().any(starts) {
            self.unobserved = self.unobserved.iter().copied().filter(|index| !starts(index)).collect();
        }
    }

    fn reporters(&self) -> Reporters<'_> {
        Reporters::in_run(&self.document, &self.world, &self.metrics)
    }

    fn verdict(&self, index: usize, rule: &CheckRule, check: &Checker, reporters: &Reporters) -> Verdict {
        if self.last_broken.iter().any(|(name, _)| **name == *rule.name()) {
            return Verdict::Violated;
        }
        if let Some(missing) = reporters.missing_for_check(rule) {
            return Verdict::NotChecked { reason: sentence(&missing), pending: false };
        }
        if let Some(halt) = self.world.halted() {
            return Verdict::Inconclusive(tr!("The run halted at {} s: {halt}.", clock(self.world.now())));
        }
        if let Promise::Recorded { verdict, reason, evidence, .. } = &rule.0 {
            return verdict.before_violation(reason, evidence);
        }
        if let Some(doubt) = check.doubt() {
            return Verdict::Inconclusive(doubt.to_string());
        }
        match self.nothing_observed(index, rule, check) {
            Some(reason) => Verdict::NotChecked { reason, pending: self.world.now().0 < self.document.length.0 },
            None => Verdict::Holds,
        }
    }

    /// Explains why a check has had nothing to examine so far.
    fn nothing_observed(&self, index: usize, rule: &CheckRule, check: &Checker) -> Option<String> {
        if self.unobserved.contains(&index) {
            return Some(match check.events() {
                ["ok"] => "No operation that it checks has completed.".to_owned(),
                events => {
                    let events: Vec<_> = events.iter().map(|event| Vocabulary::Event.standard(event)).collect();
                    tr!("None of the events that it checks has occurred ({}).", events.join(", "))
                }
            });
        }
        match &rule.0 {
            Promise::Always { from: Some(from), .. } if self.world.now() < *from => {
                Some(tr!("It starts at {} s.", clock(*from)))
            }
            Promise::Always { holds, .. } => {
                let name = self.unsampled_latency(holds)?;
                Some(tr!("The metric \"{}\" has no samples.", Vocabulary::Metric.standard(&name)))
            }
            Promise::Eventually { after: None, within, .. } if check.is_waiting() => {
                Some(tr!("Its condition has not been met, and its deadline is {within}."))
            }
            _ => None,
        }
    }

    /// Returns a duration metric without any sample, if the condition consists of nothing but bounds on such metrics. A
    /// latency bound is not met by a system that answers nothing.
    fn unsampled_latency(&self, condition: &Condition) -> Option<String> {
        let (mut unsampled, mut other) = (None, false);
        condition.leaves(&mut |leaf| match leaf {
            Condition::Measure { name, stat, .. }
                if !matches!(stat, Stat::Count | Stat::Rate)
                    && self.metrics.names().all(|measured| measured != name)
                    && self.document.metric_unit(name) == Some(Unit::Duration) =>
            {
                unsampled = Some(name.clone());
            }
            _ => other = true,
        });
        unsampled.filter(|_| !other)
    }
}

fn sentence(clause: &str) -> String {
    let mut letters = clause.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).chain(['.']).collect()
}
