//! Switching between branches: undo, redo, revisiting, and saving branches for sharing or later use.

use std::rc::Rc;

use crate::scenario::{Document, Problem};
use crate::sim::{RecordId, Time};

use super::branches::{self, ActionContext, BranchTree};
use super::{Branch, BranchId, Cursor, MAX_ACTIONS, MAX_BRANCHES, Moment, SavedBranch, TimedAction, Timeline};

/// A redo entry: the undone actions and all that followed them.
#[derive(Clone)]
pub(super) struct RedoEntry {
    description: String,
    actions: Vec<TimedAction>,
    contexts: Vec<ActionContext>,
}

/// A suspended history, with all its branches but no snapshots.
pub struct SuspendedTimeline {
    /// The position when it was suspended.
    pub moment: Moment,
    branches: BranchTree,
    redo_stack: Vec<RedoEntry>,
    observed_step: Option<usize>,
    is_playground: bool,
}

impl SuspendedTimeline {
    /// Keeps the actions but replaces the document. Their results must be recomputed.
    #[must_use]
    pub fn with_document(mut self, document: Rc<Document>) -> SuspendedTimeline {
        self.moment.document = document;
        self.branches.clear_observations();
        self.redo_stack.iter_mut().flat_map(|entry| &mut entry.contexts).for_each(ActionContext::invalidate);
        self
    }

    /// Restores the history, positioned at its start.
    ///
    /// # Errors
    /// As [`Timeline::new`].
    pub fn resume(&self) -> Result<Timeline, Problem> {
        let mut timeline = Timeline::from_moment(self.moment.document.clone(), &self.moment)?;
        (timeline.branches, timeline.redo_stack) = (self.branches.clone(), self.redo_stack.clone());
        self.observed_step.into_iter().for_each(|index| timeline.observe_step(index));
        if self.is_playground {
            timeline.mark_as_playground();
        }
        timeline.run.world.adopt_names(&self.branches.current().names);
        Ok(timeline)
    }
}

impl Timeline {
    /// Groups the actions from index `first` up to the cursor into one undo step.
    pub fn group_for_undo(&mut self, first: usize) {
        let contexts = Rc::make_mut(&mut self.branches.current_mut().contexts);
        contexts.iter_mut().take(self.next_action).skip(first + 1).for_each(|context| context.joins_previous = true);
        let joined = self.next_action.saturating_sub(first + 1);
        self.revisions.undo.truncate(self.revisions.undo.len().saturating_sub(joined));
    }

    /// Describes what an undo would revert.
    pub fn describe_undo(&self) -> Option<String> {
        if let Some(revision) = self.revisions.undo.last() {
            return Some(revision.description.clone());
        }
        let branch = self.branch();
        Some(branch.describe_group(branch.group_start(self.next_action.checked_sub(1)?), Some(self)))
    }

    /// Describes what a redo would reapply.
    pub fn describe_redo(&self) -> Option<String> {
        let revision = self.revisions.redo.last().map(|revision| &revision.description);
        self.redo_stack.last().map(|entry| &entry.description).or(revision).cloned()
    }

    /// Switches to a branch without the last action before the cursor, keeping the old branch. Returns the cursor to
    /// pass to [`Timeline::continue_seek`], or `None` if there is nothing to undo.
    pub fn undo(&mut self) -> Option<Cursor> {
        if let Some(revision) = self.revisions.undo.pop().or_else(|| self.without_last_action()) {
            let (cursor, reverse) = self.restore_revision(revision);
            self.revisions.redo.push(reverse);
            return Some(cursor);
        }
        let branch = self.branch().clone();
        let start = branch.group_start(self.next_action.checked_sub(1)?);
        let (remaining, actions) = branch.actions.split_at(start);
        let contexts = branch.contexts[start..].to_vec();
        let cursor = self.switch_or_fork(remaining, |tree| tree.fork(actions[0].at, start, contexts[0].last_record));
        self.redo_stack.push(RedoEntry {
            description: branch.describe_group(start, Some(self)),
            actions: actions.to_vec(),
            contexts,
        });
        Some(cursor)
    }

    /// Reapplies the last undone actions at their original times. Returns a cursor like [`Timeline::undo`], or `None`
    /// if there is nothing to redo.
    pub fn redo(&mut self) -> Option<Cursor> {
        let Some(RedoEntry { actions, contexts, .. }) = self.redo_stack.pop() else {
            let revision = self.revisions.redo.pop()?;
            let (cursor, reverse) = self.restore_revision(revision);
            self.revisions.undo.push(reverse);
            return Some(cursor);
        };
        let (shared, target) = (self.actions().len(), [self.actions(), &actions].concat());
        Some(self.switch_or_fork(&target, |tree| {
            tree.fork(actions[0].at, shared, contexts[0].last_record);
            let branch = tree.current_mut();
            Rc::make_mut(&mut branch.actions).extend(actions);
            if branch.contexts.len() == shared {
                Rc::make_mut(&mut branch.contexts).extend(contexts);
            }
        }))
    }

    /// Switches to the branch with exactly these actions. If there is none, `fork` creates it.
    fn switch_or_fork(&mut self, actions: &[TimedAction], fork: impl FnOnce(&mut BranchTree)) -> Cursor {
        let (cursor, applied) = (Cursor { at: self.now(), steps: None }, self.prepare_seek());
        match self.branches.find_by_actions(actions) {
            Some(id) => {
                self.branches.switch_to(id);
            }
            None => fork(&mut self.branches),
        }
        self.position_for_seek(cursor, &applied);
        cursor
    }

    /// Switches to another branch and returns the cursor to seek to: the current time, or the branch's end if that is
    /// earlier. Returns `None` if the branch was evicted.
    pub fn switch_branch(&mut self, id: BranchId) -> Option<Cursor> {
        let (now, applied) = (self.now(), self.prepare_seek());
        if !self.branches.switch_to(id) {
            return None;
        }
        self.redo_stack.clear();
        self.revisions = Default::default();
        let cursor = Cursor { at: now.min(self.reached()), steps: None };
        self.position_for_seek(cursor, &applied);
        Some(cursor)
    }

    /// Switches to the start of the branch with no actions.
    pub fn restart(&mut self) {
        self.redo_stack.clear();
        self.revisions = Default::default();
        self.switch_or_fork(&[], |tree| tree.fork(Time::ZERO, 0, RecordId(0)));
        self.seek(Cursor { at: Time::ZERO, steps: Some(0) });
    }

    /// Returns the other branches in shareable form: the latest ones that fit within [`MAX_ACTIONS`] actions in total.
    /// The actions that the moment leaves out count as another branch.
    pub fn other_branches(&self) -> Vec<SavedBranch> {
        let applied = self.shared_actions();
        let mut remaining = MAX_ACTIONS - applied.len();
        let other = |branch: &Branch| {
            let shared = branches::common_prefix_len(branch.actions(), applied);
            let actions = branch.actions()[shared..].to_vec();
            (shared < applied.len() || !actions.is_empty()).then_some(SavedBranch {
                shared: shared as u32,
                reached: branch.reached,
                acts: actions,
            })
        };
        let latest = self.branches().iter().rev().filter_map(other).take(MAX_BRANCHES);
        let fitting = latest.take_while(|other| {
            let left = remaining.checked_sub(other.acts.len());
            remaining = left.unwrap_or(0);
            left.is_some()
        });
        let mut others: Vec<SavedBranch> = fitting.collect();
        others.reverse();
        others
    }

    /// Adds a branch without switching to it.
    pub fn add_branch(&mut self, other: &SavedBranch) {
        self.branches.add(other);
    }

    /// Returns a suspended copy of the history, to be restored later.
    pub fn suspend(&self) -> SuspendedTimeline {
        let mut tree = self.branches.clone();
        tree.current_mut().names = self.run.world.names();
        SuspendedTimeline {
            moment: self.moment(),
            branches: tree,
            redo_stack: self.redo_stack.clone(),
            observed_step: self.observed_step,
            is_playground: self.is_playground,
        }
    }
}
