//! Switching between branches: undo, redo, revisiting, and saving branches for sharing or later use.

use std::rc::Rc;

use crate::scenario::{Document, Problem};
use crate::sim::{RecordId, Time};

use super::tree::{self, Before, Tree};
use super::{Course, CourseId, Cursor, MAX_ACTS, MAX_BRANCHES, Moment, OtherCourse, Stamped, Timeline};

/// A redo entry: the undone actions and all that followed them.
#[derive(Clone)]
pub(super) struct Undone {
    told: String,
    acts: Vec<Stamped>,
    before: Vec<Before>,
}

/// A suspended history, with all its branches but no snapshots.
pub struct Shelved {
    /// The position when it was suspended.
    pub moment: Moment,
    tree: Tree,
    undone: Vec<Undone>,
}

impl Shelved {
    /// Keeps the actions but replaces the document. Their results must be recomputed.
    #[must_use]
    pub fn rewritten(mut self, document: Rc<Document>) -> Shelved {
        self.moment.document = document;
        self.tree.forget();
        self.undone.iter_mut().flat_map(|undone| &mut undone.before).for_each(Before::forget);
        self
    }

    /// Restores the history, positioned at its start.
    ///
    /// # Errors
    /// As [`Timeline::new`].
    pub fn taken_down(&self) -> Result<Timeline, Problem> {
        let mut timeline = Timeline::with_acts(self.moment.document.clone(), &self.moment)?;
        (timeline.tree, timeline.undone) = (self.tree.clone(), self.undone.clone());
        timeline.run.world.foresee(&self.tree.here().names);
        Ok(timeline)
    }
}

impl Timeline {
    /// Groups the actions from index `first` up to the cursor into one undo step.
    pub fn join(&mut self, first: usize) {
        let before = Rc::make_mut(&mut self.tree.here_mut().before);
        before.iter_mut().take(self.next_act).skip(first + 1).for_each(|before| before.joined = true);
    }

    /// Describes what an undo would revert.
    pub fn last_act(&self) -> Option<String> {
        let course = self.course();
        Some(course.describe_group(course.group_start(self.next_act.checked_sub(1)?)))
    }

    /// Describes what a redo would reapply.
    pub fn next_redo(&self) -> Option<String> {
        self.undone.last().map(|undone| undone.told.clone())
    }

    /// Switches to a branch without the last action before the cursor, keeping the old branch. Returns the cursor to
    /// pass to [`Timeline::go_on`], or `None` if there is nothing to undo.
    pub fn undo(&mut self) -> Option<Cursor> {
        let course = self.course().clone();
        let taken = course.group_start(self.next_act.checked_sub(1)?);
        let (left, acts) = course.acts.split_at(taken);
        let before = course.before[taken..].to_vec();
        let cursor = self.turn(left, |tree| tree.leave(acts[0].at, taken, before[0].last));
        self.undone.push(Undone { told: course.describe_group(taken), acts: acts.to_vec(), before });
        Some(cursor)
    }

    /// Reapplies the last undone actions at their original times. Returns a cursor like [`Timeline::undo`], or `None`
    /// if there is nothing to redo.
    pub fn redo(&mut self) -> Option<Cursor> {
        let Undone { acts, before, .. } = self.undone.pop()?;
        let (shared, all) = (self.acts().len(), [self.acts(), &acts].concat());
        Some(self.turn(&all, |tree| {
            tree.leave(acts[0].at, shared, before[0].last);
            let course = tree.here_mut();
            Rc::make_mut(&mut course.acts).extend(acts);
            if course.before.len() == shared {
                Rc::make_mut(&mut course.before).extend(before);
            }
        }))
    }

    /// Switches to the branch with exactly these actions. If there is none, `begin` creates it.
    fn turn(&mut self, acts: &[Stamped], begin: impl FnOnce(&mut Tree)) -> Cursor {
        let (cursor, done) = (Cursor { at: self.now(), steps: None }, self.depart());
        match self.tree.with_acts(acts) {
            Some(id) => {
                self.tree.turn_to(id);
            }
            None => begin(&mut self.tree),
        }
        self.start_seek(cursor, &done);
        cursor
    }

    /// Switches to another branch and returns the cursor to seek to: the current time, or the branch's end if that is
    /// earlier. Returns `None` if the branch was evicted.
    pub fn visit(&mut self, id: CourseId) -> Option<Cursor> {
        let (here, done) = (self.now(), self.depart());
        if !self.tree.turn_to(id) {
            return None;
        }
        self.undone.clear();
        let cursor = Cursor { at: here.min(self.reached()), steps: None };
        self.start_seek(cursor, &done);
        Some(cursor)
    }

    /// Switches to the start of the branch with no actions.
    pub fn begin_again(&mut self) {
        self.undone.clear();
        self.turn(&[], |tree| tree.leave(Time::ZERO, 0, RecordId(0)));
        self.seek(Cursor { at: Time::ZERO, steps: Some(0) });
    }

    /// Returns the other branches in shareable form: the latest ones that fit within [`MAX_ACTS`] actions in total.
    /// The actions after the cursor count as another branch.
    pub fn others(&self) -> Vec<OtherCourse> {
        let done = &self.acts()[..self.next_act];
        let mut room = MAX_ACTS - done.len();
        let other = |course: &Course| {
            let shared = tree::common(course.acts(), done);
            let acts = course.acts()[shared..].to_vec();
            (shared < done.len() || !acts.is_empty()).then_some(OtherCourse {
                shared: shared as u32,
                reached: course.reached,
                acts,
            })
        };
        let latest = self.courses().iter().rev().filter_map(other).take(MAX_BRANCHES);
        let fits = latest.take_while(|other| {
            let left = room.checked_sub(other.acts.len());
            room = left.unwrap_or(0);
            left.is_some()
        });
        let mut others: Vec<OtherCourse> = fits.collect();
        others.reverse();
        others
    }

    /// Adds a branch without switching to it.
    pub fn keep(&mut self, other: &OtherCourse) {
        self.tree.add(other);
    }

    /// Returns a suspended copy of the history, to be restored later.
    pub fn shelved(&self) -> Shelved {
        let mut tree = self.tree.clone();
        tree.here_mut().names = self.run.world.names();
        Shelved { moment: self.moment(), tree, undone: self.undone.clone() }
    }
}
