//! The marks on the timeline: the few events that a user looks for among thousands.

use std::rc::Rc;

use crate::model::{Fact, Record, Violation, What};
use crate::sim::{Change, NodeId, RecordId, Time};
use crate::systems::membership::swim::Standing;

use super::story::Story;

/// The maximum number of marks. Beyond it, every second mark in the older half is dropped, except violations.
pub const MAX_MARKS: usize = 2_000;

/// The category of a mark, which determines how it is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MarkKind {
    /// A fault began.
    Fault,
    /// A node recovered or a fault was healed.
    Recovery,
    /// A setting, link or message was changed in a way that is not a fault.
    Change,
    /// A failure detector suspected a node.
    Notice,
    /// A property was violated.
    Violation,
    /// A component logged a note, such as becoming leader.
    News,
}

/// A mark on the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    pub at: Time,
    pub kind: MarkKind,
    pub node: NodeId,
    pub record: RecordId,
}

/// A branch's timeline marks, in time order.
#[derive(Clone, Debug, Default)]
pub struct Tape {
    marks: Rc<Vec<Mark>>,
    story: Story,
    /// The last record processed, so that replayed records are skipped.
    seen: RecordId,
    until: Time,
    violations: usize,
}

impl Tape {
    pub fn marks(&self) -> &[Mark] {
        &self.marks
    }
    /// Returns the notable records.
    pub fn story(&self) -> &Story {
        &self.story
    }
    /// Returns the time up to which the marks are complete.
    pub fn until(&self) -> Time {
        self.until
    }

    /// Returns whether this record, and every earlier one, has been processed.
    #[inline]
    pub(super) fn knows(&self, record: RecordId) -> bool {
        record <= self.seen
    }

    pub(super) fn see(&mut self, record: &Record) {
        if self.knows(record.id) {
            return;
        }
        (self.seen, self.until) = (record.id, record.at);
        self.story.see(record);
        let kind = match &record.what {
            What::Crashed { .. } | What::Paused | What::Cut { .. } | What::Held { .. } => MarkKind::Fault,
            What::Slowed { permille } if *permille > 1000 => MarkKind::Fault,
            What::Changed { change, .. } if change.is_fault() => MarkKind::Fault,
            What::Changed { change: Change::Cores(_) | Change::Disk(_), .. } => MarkKind::Change,
            // The initial boots get no mark.
            What::Booted if record.at > Time::ZERO => MarkKind::Recovery,
            What::Changed { .. }
            | What::Slowed { .. }
            | What::Resumed
            | What::Healed { .. }
            | What::Released { .. } => MarkKind::Recovery,
            What::Removed { .. }
            | What::Dialled { .. }
            | What::Relinked { .. }
            | What::Duplicated { by_hand: true, .. }
            | What::Hurried { .. }
            | What::Delayed { .. } => MarkKind::Change,
            What::Note(_) => MarkKind::News,
            What::Fact(Fact::Suspected { .. }) => MarkKind::Notice,
            What::Fact(Fact::Believes { from: None, standing: Standing::Suspect | Standing::Faulty, .. }) => {
                MarkKind::Notice
            }
            _ => return,
        };
        self.add(Mark { at: record.at, kind, node: record.node, record: record.id });
    }

    pub(super) fn see_violations(&mut self, violations: &[Violation]) {
        if violations.len() == self.violations {
            return;
        }
        for broken in violations.get(self.violations..).unwrap_or_default() {
            let mark = Mark { at: broken.at, kind: MarkKind::Violation, node: broken.node, record: broken.record };
            if !self.marks.contains(&mark) {
                self.add(mark);
            }
        }
        self.violations = violations.len();
    }

    /// Drops the marks after `now` or the record `last`, which belong to the previous branch.
    pub(super) fn leave_branch(&mut self, now: Time, last: RecordId) {
        Rc::make_mut(&mut self.marks).retain(|mark| mark.at <= now && mark.record <= last);
        self.story.leave_branch(last);
        (self.seen, self.until, self.violations) = (self.seen.min(last), self.until.min(now), 0);
    }

    fn add(&mut self, mark: Mark) {
        let marks = Rc::make_mut(&mut self.marks);
        let index = marks.partition_point(|other| (other.at, other.record) <= (mark.at, mark.record));
        marks.insert(index, mark);
        if marks.len() > MAX_MARKS {
            let (half, mut index) = (MAX_MARKS / 2, 0);
            marks.retain(|mark| {
                index += 1;
                index > half || index % 2 == 0 || mark.kind == MarkKind::Violation
            });
            // If only violations are left, keep the earliest.
            marks.truncate(MAX_MARKS);
        }
    }
}
