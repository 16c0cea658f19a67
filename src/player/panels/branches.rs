//! The branches of the timeline, laid out as rows of a tree.

use crate::player::Player;
use crate::sim::Time;
use crate::timeline::{Course, CourseId};

/// A branch of the timeline, as one row of the tree.
#[derive(Clone, Debug, PartialEq)]
pub struct Lane {
    pub id: CourseId,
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
pub fn lanes(player: &Player) -> Vec<Lane> {
    let timeline = player.timeline();
    let (courses, here) = (timeline.courses(), timeline.course().id);
    let mut lanes: Vec<Lane> = Vec::new();
    let of = |parent: Option<CourseId>| {
        let mut children: Vec<&Course> = courses.iter().filter(|course| course.parent == parent).collect();
        // The latest fork is popped first and lands directly below its parent, so lines do not cross.
        children.sort_unstable_by_key(|course| (course.from, course.id));
        children
    };
    let mut waiting: Vec<(&Course, Option<usize>)> = of(None).into_iter().map(|course| (course, None)).collect();
    while let Some((course, parent)) = waiting.pop() {
        let row = lanes.len();
        lanes.push(Lane {
            id: course.id,
            name: course.name(),
            from: course.from,
            until: course.reached,
            parent,
            current: course.id == here,
        });
        waiting.extend(of(Some(course.id)).into_iter().map(|course| (course, Some(row))));
    }
    if lanes.len() > 1 { lanes } else { Vec::new() }
}
