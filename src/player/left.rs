//! The way back to a run that was left for another one.

use crate::scenario::Problem;
use crate::sim::Time;
use crate::timeline::{Cursor, Shelved, Timeline};

use super::{Action, Player, Tone};

/// A run as it was left.
pub(super) struct Left {
    pub history: Shelved,
    bookmarks: Vec<Time>,
}

impl Player {
    /// What one would come back to.
    pub(super) fn leave(&self) -> Box<Left> {
        Box::new(Left { history: self.timeline.shelved(), bookmarks: self.marks.bookmarks.clone() })
    }

    /// Another run, on the way to a cursor.
    pub(super) fn open_run(&mut self, timeline: Result<Timeline, Problem>, cursor: Cursor) {
        match timeline {
            Ok(timeline) if timeline.document() == self.timeline.document() => self.become_run(timeline),
            Ok(timeline) => self.become_player(Player::with(timeline)),
            Err(problem) => return self.tell(Tone::Warn, problem.to_string()),
        }
        (self.transport.playing, self.touched) = (false, true);
        self.go(cursor);
    }

    /// Says why another run stands where one stood in which something had been done, with the way back to that one.
    pub(super) fn tell_left(&mut self, before: Box<Left>, tone: Tone, told: String) {
        self.tell(tone, told);
        if let Some(notice) = self.said.notices.last_mut() {
            notice.leads = Some(("Back to yours", Action::Return));
        }
        self.left = Some(before);
    }

    /// Back to the run that was left.
    pub(super) fn go_home(&mut self) {
        let Some(left) = self.left.take() else { return };
        self.said.notices.retain(|notice| !matches!(notice.leads, Some((_, Action::Return))));
        self.open_run(left.history.taken_down(), left.history.moment.cursor);
        self.marks.bookmarks = left.bookmarks;
    }
}
