//! Remembers the design from before its edits, so that Compare can set a fix beside the original.

use std::rc::Rc;

use crate::editor::EditCommand;
use crate::link::BaselineRun;
use crate::player::action::{Action, CompareAction, Severity};
use crate::player::parts::is_same_simulation;
use crate::scenario::Document;

use super::Player;

pub(super) struct PreviousVersion {
    document: Rc<Document>,
    /// Whether it had faults, in which case all later edits count as one fix.
    was_broken: bool,
    /// The path of the edited setting. Consecutive edits of one setting count as one.
    setting: Option<String>,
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
        if !continues && !is_same_simulation(&document, edited) {
            self.before_edits = Some(PreviousVersion { document, was_broken, setting });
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
        let Some(document) = self.before_edits.as_ref().map(|previous| previous.document.clone()) else { return };
        let actions = self.actions_for(&document);
        self.pin(Some(&BaselineRun { document, actions, ..BaselineRun::from_timeline(&self.timeline) }));
        let text = "A is the design before your edits, with the same faults.";
        self.notices.push_with_button(Severity::Quiet, text, "Pin this run as A", Action::Compare(CompareAction::Pin));
    }

    pub(super) fn dismiss_version_offer(&mut self) {
        self.notices.dismiss_by_button(|action| matches!(action, Action::Compare(_)));
    }
}
