//! The verdict of each check, and the actions that a run had to skip.

use std::rc::Rc;

use crate::model::names::Vocabulary;
use crate::model::{OverallVerdict, Unit, Verdict};
use crate::scenario::checker::Checker;
use crate::scenario::reporters::Reporters;
use crate::scenario::{CheckRule, Condition, Property, SimAction};
use crate::sim::{Time, format_time};
use crate::trace::Stat;

use super::Run;

/// The number of skipped actions that a run lists. Later ones are dropped.
const MAX_SKIPPED: usize = 100;

/// An action of a link or a trigger that could not be performed.
#[derive(Clone, Debug, PartialEq)]
pub struct SkippedAction {
    pub at: Time,
    pub action: SimAction,
    pub reason: String,
    /// Whether the action is wrong in itself, such as a misspelled node. Otherwise it merely had nothing to change.
    pub invalid: bool,
}

impl std::fmt::Display for SkippedAction {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "\"{}\" at {} s was skipped: {}", self.action.describe(), format_time(self.at), self.reason)
    }
}

impl Run {
    /// Returns the verdict of each check, in document order.
    pub fn verdicts(&self) -> impl Iterator<Item = (&CheckRule, Verdict)> {
        let reporters = self.reporters();
        let checks = self.document.checks.iter().zip(&self.checks).enumerate();
        checks.map(move |(index, (rule, check))| (rule, self.verdict(index, rule, check, &reporters)))
    }

    /// Returns whether the trigger of the named liveness property has fired, or `None` if it has no trigger.
    pub(crate) fn was_triggered(&self, check: &str) -> Option<bool> {
        self.checks.iter().find(|checker| checker.name() == check)?.was_triggered()
    }

    /// Returns the named check, unless conditions define it.
    pub(crate) fn check(&self, name: &str) -> Option<&dyn crate::model::Check> {
        self.checks.iter().find(|checker| checker.name() == name)?.as_check()
    }

    /// Returns the names of the liveness properties that hold only because their trigger has not fired.
    pub(crate) fn untriggered_checks(&self) -> Vec<&str> {
        let is_untriggered = |(rule, verdict): &(&CheckRule, Verdict)| {
            *verdict == Verdict::Holds && self.was_triggered(rule.name()) == Some(false)
        };
        self.verdicts().filter(is_untriggered).map(|(rule, _)| rule.name()).collect()
    }

    /// Returns the label of a check's verdict for people, which says if the check was never triggered.
    pub(crate) fn verdict_label(&self, check: &str, verdict: &Verdict) -> &'static str {
        match (verdict, self.was_triggered(check)) {
            (Verdict::Holds, Some(false)) => "holds (never triggered)",
            _ => verdict.label(),
        }
    }

    /// Explains a check's verdict, unless it is a violation or a plain pass.
    pub(crate) fn verdict_note<'a>(&self, check: &str, verdict: &'a Verdict) -> Option<&'a str> {
        match (verdict, self.was_triggered(check)) {
            (Verdict::Holds, Some(false)) => Some("Its trigger has never fired, so no deadline has been tested."),
            _ => verdict.reason(),
        }
    }

    /// Returns the worst of all verdicts.
    pub fn outcome(&self) -> OverallVerdict {
        match self.violation_count {
            0 if self.verdicts().all(|(_, verdict)| verdict.overall() == OverallVerdict::Holds) => {
                OverallVerdict::Holds
            }
            0 => OverallVerdict::Unknown,
            _ => OverallVerdict::Broken,
        }
    }

    /// Returns the checks that have had nothing to examine, each with the reason.
    pub(crate) fn omissions(&self) -> impl Iterator<Item = (&str, &'static str)> {
        self.checks.iter().filter_map(|checker| Some((checker.name(), checker.as_check()?.omission()?)))
    }

    /// Returns whether a test may end this run before the document's length.
    pub(crate) fn ends_test(&self) -> bool {
        self.checks.iter().filter_map(|checker| checker.as_check()).any(|check| check.ends_test())
    }

    /// Names the first property that is inconclusive or not checked, with the reason.
    pub(crate) fn why_inconclusive(&self) -> Option<String> {
        let (rule, verdict) = self.verdicts().find(|(_, verdict)| verdict.overall() == OverallVerdict::Unknown)?;
        Some(tr!("{}: {}", rule.name(), verdict.reason()?))
    }

    /// Explains why no check of this run can ever report a violation, if that is so.
    pub fn nothing_to_check(&self) -> Option<String> {
        let reporters = self.reporters();
        let reasons: Option<Vec<String>> =
            self.document.checks.iter().map(|rule| reporters.missing_for_check(rule)).collect();
        Some(reasons?.into_iter().next().unwrap_or_else(|| "this scenario has no checks".to_owned()))
    }

    /// Returns the skipped actions, oldest first.
    pub fn skipped(&self) -> &[SkippedAction] {
        &self.skipped
    }

    pub(super) fn record_skipped(&mut self, action: &SimAction, reason: String) {
        if self.skipped.len() < MAX_SKIPPED {
            let removed = action.user_strings().iter().any(|name| self.world.was_removed(name));
            let invalid = !removed && action.commands(&self.document, &self.world).is_err();
            Rc::make_mut(&mut self.skipped).push(SkippedAction {
                at: self.world.now(),
                action: action.clone(),
                reason,
                invalid,
            });
        }
    }

    /// Returns whether a check reads a name that nothing reports. Its violations would say nothing about the system.
    pub(super) fn reads_unreported_name(&self, check: &str) -> bool {
        let rule = self.document.checks.iter().find(|rule| rule.name() == check);
        rule.is_some_and(|rule| self.reporters().missing_for_check(rule).is_some())
    }

    /// Removes from `unobserved` the checks for which the current records are the first evidence.
    pub(super) fn update_unobserved(&mut self) {
        let has_evidence =
            |index: &usize| self.new_records.iter().any(|record| self.checks[*index].is_evidence(record, &self.world));
        if self.unobserved.iter().any(has_evidence) {
            self.unobserved = self.unobserved.iter().copied().filter(|index| !has_evidence(index)).collect();
        }
    }

    fn reporters(&self) -> Reporters<'_> {
        Reporters::in_run(&self.document, &self.world, &self.metrics)
    }

    fn verdict(&self, index: usize, rule: &CheckRule, check: &Checker, reporters: &Reporters) -> Verdict {
        if self.last_violations.iter().any(|(name, _)| **name == *rule.name()) {
            return Verdict::Violated;
        }
        if let Some(missing) = reporters.missing_for_check(rule) {
            return Verdict::NotChecked { reason: to_sentence(&missing), pending: false };
        }
        if let Some(halt) = self.world.halted() {
            return Verdict::Inconclusive(tr!("The run halted at {} s: {halt}.", format_time(self.world.now())));
        }
        if let Property::Recorded { verdict, reason, evidence, .. } = &rule.0 {
            return verdict.before_violation(reason, evidence);
        }
        if let Some(inconclusive) = check.inconclusive() {
            return Verdict::Inconclusive(inconclusive.to_string());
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
            Property::Always { from: Some(from), .. } if self.world.now() < *from => {
                Some(tr!("It starts at {} s.", format_time(*from)))
            }
            Property::Always { holds, .. } => {
                let name = self.unsampled_latency(holds)?;
                Some(tr!("The metric \"{}\" has no samples.", Vocabulary::Metric.standard(&name)))
            }
            Property::Eventually { after: None, within, .. } if check.is_waiting() => {
                Some(tr!("Its condition has not been met, and its deadline is {within}."))
            }
            _ => None,
        }
    }

    /// Returns a duration metric without any sample, if the condition consists of nothing but bounds on such metrics. A
    /// latency bound is not met by a system that answers nothing.
    fn unsampled_latency(&self, condition: &Condition) -> Option<String> {
        let (mut unsampled, mut has_other_leaf) = (None, false);
        condition.for_each_leaf(&mut |leaf| match leaf {
            Condition::Measure { name, stat, .. }
                if !matches!(stat, Stat::Count | Stat::Rate)
                    && self.metrics.names().all(|sampled| sampled != name)
                    && self.document.metric_unit(name) == Some(Unit::Duration) =>
            {
                unsampled = Some(name.clone());
            }
            _ => has_other_leaf = true,
        });
        unsampled.filter(|_| !has_other_leaf)
    }
}

fn to_sentence(clause: &str) -> String {
    let mut chars = clause.chars();
    chars.next().into_iter().flat_map(char::to_uppercase).chain(chars).chain(['.']).collect()
}
