//! The branches of the timeline, laid out as rows of a tree.

use crate::player::Player;
use crate::sim::{CompactSort, Time};
use crate::timeline::{Branch, BranchId};

/// A branch of the timeline, as one row of the tree.
#[derive(Clone, Debug, PartialEq)]
pub struct BranchRow {
    pub id: BranchId,
    pub name: String,
    /// The time at which it forks from its parent.
    pub from: Time,
    /// The furthest time that it has reached.
    pub until: Time,
    /// The row of its parent.
    pub parent: Option<usize>,
    /// Whether it is the current branch.
    pub current: bool,
}

/// Returns the branches in depth-first order, or nothing if there is only one.
pub fn branch_rows(player: &Player) -> Vec<BranchRow> {
    let timeline = player.timeline();
    let (branches, current_id) = (timeline.branches(), timeline.branch().id);
    let mut rows: Vec<BranchRow> = Vec::new();
    let children_of = |parent: Option<BranchId>| {
        let mut children: Vec<&Branch> = branches.iter().filter(|branch| branch.parent == parent).collect();
        // The latest fork is popped first and lands directly below its parent, so lines do not cross.
        children.compact_sort_by_key(|branch| (branch.from, branch.id));
        children
    };
    let mut stack: Vec<(&Branch, Option<usize>)> = children_of(None).into_iter().map(|branch| (branch, None)).collect();
    while let Some((branch, parent)) = stack.pop() {
        let row = rows.len();
        rows.push(BranchRow {
            id: branch.id,
            name: branch.name_for(timeline),
            from: branch.from,
            until: branch.reached,
            parent,
            current: branch.id == current_id,
        });
        stack.extend(children_of(Some(branch.id)).into_iter().map(|branch| (branch, Some(row))));
    }
    if rows.len() > 1 { rows } else { Vec::new() }
}
