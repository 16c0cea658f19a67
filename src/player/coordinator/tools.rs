//! The drawer of tools, which only the full app has.

use crate::link::{GUIDED_VIEW, TOOLS_VIEW, ViewState};
use crate::player::play::Mode;

use super::Player;

#[derive(Clone, Copy, Default)]
pub(super) struct Tools {
    is_in_app: bool,
    pub is_open: bool,
    /// Whether the canvas shows the groups that a step or a playground hides or stacks.
    pub shows_hidden: bool,
}

impl Player {
    /// Returns whether the drawer of tools is open.
    pub fn has_tools(&self) -> bool {
        self.tools.is_in_app && self.tools.is_open
    }

    /// Returns whether hidden parts are shown, or `None` if there are none.
    #[cfg(target_arch = "wasm32")]
    pub(crate) fn shows_hidden(&self) -> Option<bool> {
        let focus = self.authored_focus();
        (!focus.hidden.is_empty() || !focus.stacked.is_empty()).then_some(self.tools.shows_hidden)
    }

    /// Returns whether the lesson's steps have tasks, and share one run.
    pub(crate) fn has_task_lesson(&self) -> bool {
        self.timeline.document().lesson.is_some() && self.timeline.document().guided_steps().is_empty()
    }

    /// Opens the run as the full app does: in its lesson or in Play. So does every run that replaces it.
    pub fn open_in_app(&mut self) {
        if std::mem::replace(&mut self.tools.is_in_app, true) {
            return;
        }
        if self.mode == Mode::Watching {
            self.offer_lesson(false);
        }
        if !self.has_task_lesson() {
            self.mode = Mode::Interactive;
        }
        self.tools.is_open |= self.timeline.document().is_recording();
        self.sync();
    }

    pub(super) fn inherit_tools(&mut self, previous: Tools) {
        self.tools.is_open |= previous.is_open;
        if previous.is_in_app {
            self.open_in_app();
        }
    }

    /// A link to a moment that names neither a lesson nor Play opens the tools too.
    pub(super) fn restore_tools(&mut self, display: &ViewState) {
        let has_view = |name: &str| display.views.iter().any(|view| view == name);
        let has_mode = display.is_play() || has_view(GUIDED_VIEW) || self.has_code() && self.views().is_empty();
        self.tools.is_open = has_view(TOOLS_VIEW) || display.is_comparison() || !has_mode && !self.is_pristine;
    }
}
