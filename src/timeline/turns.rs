//! From course to course: undo and redo, returning to one that was left, and what of them is shared or put aside.

use std::rc::Rc;

use crate::scenario::{Document, Problem};
use crate::sim::{RecordId, Time};

use super::tree::{self, Before, Tree};
use super::{Course, CourseId, Cursor, MAX_ACTS, MAX_BRANCHES, Moment, OtherCourse, Stamped, Timeline};

/// What an undo has cut off a course: what it took back, and all that was done after it.
#[derive(Clone)]
pub(super) struct Undone {
    told: String,
    acts: Vec<Stamped>,
    before: Vec<Before>,
}

/// A history with all its courses and without its keyframes, put aside while another runs.
pub struct Shelved {
    /// Where one stood.
    pub moment: Moment,
    tree: Tree,
    undone: Vec<Undone>,
}

impl Shelved {
    /// The same things done to another document. What came of them has to be seen anew.
    #[must_use]
    pub fn rewritten(mut self, document: Rc<Document>) -> Shelved {
        self.moment.document = document;
        self.tree.forget();
        self.undone.iter_mut().flat_map(|undone| &mut undone.before).for_each(Before::forget);
        self
    }

    /// The history again, at its beginning.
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
    /// The acts from the `first` up to the cursor were done at one stroke: one undo takes them all back.
    pub fn join(&mut self, first: usize) {
        let before = Rc::make_mut(&mut self.tree.here_mut().before);
        before.iter_mut().take(self.next_act).skip(first + 1).for_each(|before| before.joined = true);
    }

    /// What an undo would take back, in words: what was done last before the cursor.
    pub fn last_act(&self) -> Option<String> {
        let course = self.course();
        Some(course.told_whole(course.first_with(self.next_act.checked_sub(1)?)))
    }

    /// What a redo would do again, in words.
    pub fn next_redo(&self) -> Option<String> {
        self.undone.last().map(|undone| undone.told.clone())
    }

    /// Takes back what was done last before the cursor: the course without it runs from now on, and wants to be gone to where
    /// one stands ([`Timeline::go_on`]). The one with it is kept. `None` when nothing was done.
    pub fn undo(&mut self) -> Option<Cursor> {
        let course = self.course().clone();
        let taken = course.first_with(self.next_act.checked_sub(1)?);
        let (left, acts) = course.acts.split_at(taken);
        let before = course.before[taken..].to_vec();
        let cursor = self.turn(left, |tree| tree.leave(acts[0].at, taken, before[0].last));
        self.undone.push(Undone { told: course.told_whole(taken), acts: acts.to_vec(), before });
        Some(cursor)
    }

    /// Does again what was taken back last, at the instant when it was done, wherever one stands by now. As
    /// [`Timeline::undo`]; `None` when nothing was taken back.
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

    /// The course with exactly these acts runs from now on; if it is not kept, one that `begin` begins.
    fn turn(&mut self, acts: &[Stamped], begin: impl FnOnce(&mut Tree)) -> Cursor {
        let (cursor, done) = (Cursor { at: self.now(), steps: None }, self.depart());
        match self.tree.with_acts(acts) {
            Some(id) => {
                self.tree.turn_to(id);
            }
            None => begin(&mut self.tree),
        }
        self.set_out(cursor, &done);
        cursor
    }

    /// Another course runs from now on, and wants to be gone to the cursor that this gives: where one stands, or as far as
    /// the course has come. `None` where it is not kept any more.
    pub fn visit(&mut self, id: CourseId) -> Option<Cursor> {
        let (here, done) = (self.now(), self.depart());
        if !self.tree.turn_to(id) {
            return None;
        }
        self.undone.clear();
        let cursor = Cursor { at: here.min(self.reached()), steps: None };
        self.set_out(cursor, &done);
        Some(cursor)
    }

    /// The course in which nothing was done runs from now on, from its beginning.
    pub fn begin_again(&mut self) {
        self.undone.clear();
        self.turn(&[], |tree| tree.leave(Time::ZERO, 0, RecordId(0)));
        self.seek(Cursor { at: Time::ZERO, steps: Some(0) });
    }

    /// The courses beside what was done up to the cursor, as values that can be shared: the latest, as many as have
    /// [`MAX_ACTS`] acts together. What was done after the cursor is one of them.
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

    /// Keeps another course beside the one that runs, to be returned to.
    pub fn keep(&mut self, other: &OtherCourse) {
        self.tree.add(other);
    }

    /// All of it, to be taken down again later.
    pub fn shelved(&self) -> Shelved {
        let mut tree = self.tree.clone();
        tree.here_mut().names = self.run.world.names();
        Shelved { moment: self.moment(), tree, undone: self.undone.clone() }
    }
}
