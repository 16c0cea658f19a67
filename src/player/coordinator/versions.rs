//! Remembers the design from before its edits, so that Compare can set a fix beside the original.

use std::rc::Rc;

use crate::editor::EditCommand;
use crate::link::BaselineRun;
use crate::player::action::{Action, CompareAction, Severity};
use crate::player::parts::is_same_simulation;
use crate::scenario::Document;
use crate::sim::{Micros, Time};
use crate::trace::Stat;

use super::Player;

/// A version has been watched if the cursor has moved this far since the edit that made it.
const MIN_WATCH_TIME: Micros = Micros::secs(5);
/// A version is worse if its error rate is this many points higher, or else its mean latency is this many times as high.
const WORSE_ERROR_RATE: f64 = 1.0;
const WORSE_LATENCY_FACTOR: f64 = 1.25;

pub(super) struct PreviousVersion {
    document: Rc<Document>,
    /// The version that first had the faults, if edits have made the outage worse since.
    first: Option<Rc<Document>>,
    harm: Harm,
    /// The cursor at the latest edit.
    edited_at: Time,
    /// Whether it had faults, in which case all later edits count as one fix.
    was_broken: bool,
    /// The path of the edited setting. Consecutive edits of one setting count as one.
    setting: Option<String>,
}

/// The error rate in percent and the mean latency of a run, up to its cursor.
#[derive(Clone, Copy)]
struct Harm {
    error_rate: f64,
    latency: f64,
}

impl Harm {
    fn exceeds(self, other: Harm) -> bool {
        let is_slower = self.latency > WORSE_LATENCY_FACTOR * other.latency;
        self.error_rate > other.error_rate + WORSE_ERROR_RATE || self.error_rate >= other.error_rate && is_slower
    }
}

impl Player {
    /// Notes that `edit` is about to replace the running document with `edited`.
    pub(super) fn remember_version(&mut self, edit: &EditCommand, edited: &Document) {
        let document = self.timeline.document().clone();
        let was_broken = !self.timeline.actions().is_empty() || !document.cues.is_empty();
        let setting = match edit {
            EditCommand::Write(path, _) | EditCommand::Set(path, _) => Some(path.clone()),
            _ => None,
        };
        let continues = self.before_edits.as_ref().is_some_and(|previous| {
            previous.was_broken == was_broken && (was_broken || setting.is_some() && previous.setting == setting)
        });
        if is_same_simulation(&document, edited) {
            return;
        }
        let (now, metrics) = (self.timeline.now(), &self.timeline.run().metrics);
        let mean = |name| metrics.total(name).and_then(|total| total.stat(Stat::Mean, Micros(now.0))).unwrap_or(0.0);
        let harm = Harm { error_rate: mean("error rate"), latency: mean("sojourn") };
        let Some(previous) = self.before_edits.as_mut().filter(|_| continues) else {
            self.before_edits =
                Some(PreviousVersion { document, first: None, harm, edited_at: now, was_broken, setting });
            return;
        };
        let was_watched = now.0.abs_diff(std::mem::replace(&mut previous.edited_at, now).0) >= MIN_WATCH_TIME.0;
        if was_broken && was_watched && harm.exceeds(previous.harm) {
            previous.first.get_or_insert(std::mem::replace(&mut previous.document, document));
            previous.harm = harm;
        }
    }

    /// Pins the broken design if it has been edited since, and otherwise the current run. A notice offers the other.
    pub(super) fn pin_current_or_unedited(&mut self) {
        self.dismiss_version_offer();
        if self.pin_previous_code() {
            return;
        }
        self.before_edits.take_if(|previous| is_same_simulation(&previous.document, self.timeline.document()));
        let previous = self.before_edits.as_ref().filter(|_| self.baseline.is_none());
        match previous.map(|previous| previous.was_broken) {
            Some(true) => return self.pin_previous_version(),
            Some(false) => {
                let offer = Action::Compare(CompareAction::PinPrevious);
                self.notices.push_with_button(
                    Severity::Quiet,
                    "A is this run.",
                    "Use the version before your last edit",
                    offer,
                );
            }
            None => self.before_edits = None,
        }
        self.pin(Some(&BaselineRun::from_timeline(&self.timeline)));
    }

    pub(super) fn pin_previous_version(&mut self) {
        self.dismiss_version_offer();
        let Some(previous) = &self.before_edits else { return };
        let (document, has_first) = (previous.document.clone(), previous.first.is_some());
        let actions = self.actions_for(&document);
        self.pin(Some(&BaselineRun { document, actions, ..BaselineRun::from_timeline(&self.timeline) }));
        let (text, button, action) = match has_first {
            true => (
                "A is the worst version that you watched.",
                "Use the version before all edits",
                CompareAction::PinFirst,
            ),
            false => {
                ("A is the design before your edits, with the same faults.", "Pin this run as A", CompareAction::Pin)
            }
        };
        self.notices.push_with_button(Severity::Quiet, text, button, Action::Compare(action));
    }

    pub(super) fn pin_first_version(&mut self) {
        if let Some(previous) = &mut self.before_edits
            && let Some(first) = previous.first.take()
        {
            previous.document = first;
        }
        self.pin_previous_version();
    }

    pub(super) fn dismiss_version_offer(&mut self) {
        self.notices.dismiss_by_button(|action| matches!(action, Action::Compare(_)));
    }
}
