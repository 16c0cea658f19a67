//! The branches of a history. Acting in the past starts a new branch. Each branch keeps its actions and timeline
//! marks, and the user can return to it.

use std::rc::Rc;

use crate::model::World;
use crate::scenario::SimAction;
use crate::sim::{Micros, NodeNames, RecordId, Time};

use super::Timeline;
use super::marks::MarkTrack;
use super::moment::{SavedBranch, TimedAction};
use super::snapshots::is_on_branch;

/// The number of branches kept besides the current one. The oldest is evicted first, except for the root.
pub const MAX_BRANCHES: usize = 32;

/// Changes to one parameter that are at most this far apart count as one drag of a slider.
const MAX_DRAG_GAP: Micros = Micros::secs(2);

/// A branch's ID, never reused within a history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BranchId(pub u32);

/// A branch of a history.
#[derive(Clone, Debug)]
pub struct Branch {
    pub id: BranchId,
    /// `None` for the root.
    pub parent: Option<BranchId>,
    /// When it diverged from its parent.
    pub from: Time,
    /// The latest time that it has reached.
    pub reached: Time,
    /// The number of leading actions shared with the parent.
    shared: usize,
    pub(super) actions: Rc<Vec<TimedAction>>,
    /// The context of each action applied so far.
    pub(super) contexts: Rc<Vec<ActionContext>>,
    pub(super) marks: MarkTrack,
    /// The names of the nodes that its marks refer to, as of the last seek.
    pub(super) names: NodeNames,
}

impl Branch {
    /// Returns the branch's actions in order.
    pub fn actions(&self) -> &[TimedAction] {
        &self.actions
    }

    /// Describes an action like [`describe_action`](Self::describe_action), with the titles and names that the canvas shows.
    pub(crate) fn describe_standard(&self, index: usize, timeline: &Timeline) -> String {
        self.describe_in(index, Some(timeline))
    }

    /// Describes the action at an index.
    pub fn describe_action(&self, index: usize) -> String {
        self.describe_in(index, None)
    }

    fn describe_in(&self, index: usize, timeline: Option<&Timeline>) -> String {
        let Some(timed) = self.actions.get(index) else { return String::new() };
        let message = self.contexts.get(index).and_then(|context| context.message.as_deref());
        let shown = timeline.map(|timeline| timeline.for_display(&timed.act));
        shown.as_ref().unwrap_or(&timed.act).describe_with(message)
    }

    /// Returns the index of the first action in the same undo group.
    pub(super) fn group_start(&self, index: usize) -> usize {
        (0..=index).rfind(|index| !self.contexts.get(*index).is_some_and(|context| context.joins_previous)).unwrap_or(0)
    }

    /// Describes the undo group that starts at an index.
    pub(super) fn describe_group(&self, index: usize, timeline: Option<&Timeline>) -> String {
        match self.contexts.iter().skip(index + 1).take_while(|context| context.joins_previous).count() {
            0 => self.describe_in(index, timeline),
            more => tr!("{} and {more} more", self.describe_in(index, timeline)),
        }
    }

    /// Returns a name that describes the first action not shared with the parent. For a dragged slider, it uses the
    /// final value.
    pub fn name(&self) -> String {
        self.name_in(None)
    }

    /// Like [`Branch::name`], with the titles and names that the canvas shows.
    pub(crate) fn name_for(&self, timeline: &Timeline) -> String {
        self.name_in(Some(timeline))
    }

    fn name_in(&self, timeline: Option<&Timeline>) -> String {
        let own_actions = self.actions.get(self.shared..).unwrap_or_default();
        let dragged = own_actions.windows(2).take_while(|pair| {
            pair[1].at.since(pair[0].at) <= MAX_DRAG_GAP && sets_same_parameter(&pair[0].act, &pair[1].act)
        });
        let first = self.shared + dragged.count();
        match (self.actions.get(first), self.parent) {
            (Some(_), _) => self.describe_group(first, timeline),
            (None, _) if first > 0 => {
                tr!("no actions after {}", self.describe_group(self.group_start(first - 1), timeline))
            }
            (None, Some(_)) => "no actions".to_owned(),
            (None, None) => "original run".to_owned(),
        }
    }
}

/// The context of an action, captured before it is applied.
#[derive(Clone, Debug)]
pub(super) struct ActionContext {
    /// The last record before the action. A branch that diverges here shares the records up to this one.
    pub last_record: RecordId,
    /// A description of the targeted message, which cannot be looked up by ID afterward.
    pub message: Option<Rc<str>>,
    /// Whether the action is undone together with the previous one.
    pub joins_previous: bool,
}

impl ActionContext {
    pub fn new(action: &SimAction, world: &World) -> ActionContext {
        ActionContext {
            last_record: world.last_record(),
            message: action.describe_message(world).map(Rc::from),
            joins_previous: false,
        }
    }

    /// Invalidates the record ID. A branch that diverges here then inherits no marks and rebuilds them.
    pub fn invalidate(&mut self) {
        self.last_record = RecordId(0);
    }
}

/// Returns whether both actions set the same parameter.
fn sets_same_parameter(first: &SimAction, second: &SimAction) -> bool {
    match (first, second) {
        (SimAction::Dial { dial: parameter, .. }, SimAction::Dial { dial: other, .. }) => parameter == other,
        (SimAction::Set { node, field, .. }, SimAction::Set { node: other, field: other_field, .. }) => {
            node == other && field == other_field && first.redesign().is_none()
        }
        _ => false,
    }
}

pub(super) fn common_prefix_len(a: &[TimedAction], b: &[TimedAction]) -> usize {
    a.iter().zip(b).take_while(|(a, b)| a == b).count()
}

/// All branches of a history, one of which is current.
#[derive(Clone, Debug)]
pub(super) struct BranchTree {
    branches: Vec<Branch>,
    current: usize,
    next_id: u32,
}

impl BranchTree {
    /// Creates a tree with one branch whose actions are yet to be applied.
    pub fn new(actions: Vec<TimedAction>) -> BranchTree {
        let first = Branch {
            id: BranchId(0),
            parent: None,
            from: Time::ZERO,
            reached: Time::ZERO,
            shared: 0,
            actions: Rc::new(actions),
            contexts: Rc::default(),
            marks: MarkTrack::default(),
            names: NodeNames::default(),
        };
        BranchTree { branches: vec![first], current: 0, next_id: 1 }
    }

    /// Returns all branches, oldest first.
    pub fn branches(&self) -> &[Branch] {
        &self.branches
    }
    /// Returns the current branch.
    pub fn current(&self) -> &Branch {
        &self.branches[self.current]
    }
    pub fn current_mut(&mut self) -> &mut Branch {
        &mut self.branches[self.current]
    }
    pub fn get(&self, id: BranchId) -> Option<&Branch> {
        self.branches.iter().find(|branch| branch.id == id)
    }

    /// Makes a branch current. Returns `false` if it was evicted.
    pub fn switch_to(&mut self, id: BranchId) -> bool {
        let index = self.branches.iter().position(|branch| branch.id == id);
        self.current = index.unwrap_or(self.current);
        index.is_some()
    }

    /// Starts a new current branch at `from`. It shares the first `shared` actions and the records up to `last_record`.
    pub fn fork(&mut self, from: Time, shared: usize, last_record: RecordId) {
        let current = self.current();
        let mut actions = current.actions.to_vec();
        actions.truncate(shared);
        let mut contexts = current.contexts.to_vec();
        contexts.truncate(shared);
        let mut marks = current.marks.clone();
        marks.truncate_after(from, last_record);
        let child = Branch {
            id: BranchId(self.next_id),
            parent: Some(self.fork_parent(from, shared)),
            from,
            reached: from,
            shared,
            actions: Rc::new(actions),
            contexts: Rc::new(contexts),
            marks,
            names: current.names.clone(),
        };
        self.next_id += 1;
        self.branches.push(child);
        if self.branches.len() > MAX_BRANCHES + 1 {
            // Evict neither the root nor the branch that was just left.
            self.evict(if self.current == 1 { 2 } else { 1 });
        }
        self.current = self.branches.len() - 1;
    }

    /// Prepares the current branch to resume from `world` after `applied` actions. If it has not run that far, it
    /// copies the marks from a branch that has. Returns `false` if there is none.
    pub fn catch_up(&mut self, world: &World, applied: usize) -> bool {
        let (now, last_record, current) = (world.now(), world.last_record(), self.current());
        let has_seen = |branch: &Branch| {
            branch.marks.has_seen(last_record)
                && branch.contexts.len() >= applied
                && is_on_branch(&current.actions, applied, now, &branch.actions)
        };
        if has_seen(current) {
            return true;
        }
        let Some(donor) = self.branches.iter().find(|branch| has_seen(branch)) else { return false };
        let (mut marks, contexts) = (donor.marks.clone(), donor.contexts[..applied].to_vec());
        marks.truncate_after(now, last_record);
        let current = self.current_mut();
        (current.marks, current.reached) = (marks, current.reached.max(now));
        if current.contexts.len() < applied {
            current.contexts = Rc::new(contexts);
        }
        true
    }

    /// Clears everything observed in each branch, keeping only the actions.
    pub fn clear_observations(&mut self) {
        for branch in &mut self.branches {
            (branch.marks, branch.names) = Default::default();
            Rc::make_mut(&mut branch.contexts).iter_mut().for_each(ActionContext::invalidate);
        }
    }

    /// Adds a branch without making it current. Its parent is the oldest branch with the longest common prefix. Does
    /// nothing at the branch limit.
    pub fn add(&mut self, other: &SavedBranch) {
        if self.branches.len() > MAX_BRANCHES {
            return;
        }
        let current = &self.current().actions;
        let mut actions = current[..current.len().min(other.shared as usize)].to_vec();
        actions.extend_from_slice(&other.acts);
        let Some(parent) = self.branches.iter().rev().max_by_key(|branch| common_prefix_len(&branch.actions, &actions))
        else {
            return;
        };
        let shared = common_prefix_len(&parent.actions, &actions);
        let from = actions.get(shared).or(parent.actions.get(shared)).map_or(Time::ZERO, |timed| timed.at);
        let child = Branch {
            id: BranchId(self.next_id),
            parent: Some(parent.id),
            from,
            reached: other.reached.max(actions.last().map_or(from, |timed| timed.at)),
            shared,
            actions: Rc::new(actions),
            contexts: Rc::default(),
            marks: MarkTrack::default(),
            names: NodeNames::default(),
        };
        self.next_id += 1;
        self.branches.push(child);
    }

    /// Returns the branch with exactly these actions.
    pub fn find_by_actions(&self, actions: &[TimedAction]) -> Option<BranchId> {
        self.branches.iter().rev().find(|branch| *branch.actions == *actions).map(|branch| branch.id)
    }

    /// Returns the parent for a new branch at `from`. Before its own fork, a branch is identical to its parent.
    fn fork_parent(&self, from: Time, shared: usize) -> BranchId {
        let mut branch = self.current();
        while shared <= branch.shared && from <= branch.from {
            let Some(parent) = branch.parent.and_then(|parent| self.get(parent)) else { break };
            branch = parent;
        }
        branch.id
    }

    fn evict(&mut self, index: usize) {
        let evicted = self.branches.remove(index);
        for branch in self.branches.iter_mut().filter(|branch| branch.parent == Some(evicted.id)) {
            // A child shares with its grandparent only what both shared with the evicted branch.
            (branch.parent, branch.from) = (evicted.parent, branch.from.min(evicted.from));
            branch.shared = branch.shared.min(evicted.shared);
        }
    }
}
