//! The branches of the timeline, laid out as rows of a tree.

use crate::player::Player;
use crate::sim::Time;
use crate::timeline::{Course, CourseId};

/// A course of events as the tape's tree shows it: a row with a line in it.
#[derive(Clone, Debug, PartialEq)]
pub struct Lane {
    /// The course.
    pub id: CourseId,
    /// What it is called.
    pub name: String,
    /// Where its line begins: where it left another.
    pub from: Time,
    /// Where it ends: as far as it has come.
    pub until: Time,
    /// The row of the course that it left.
    pub parent: Option<usize>,
    /// Whether it is the one that runs.
    pub current: bool,
}

/// The courses of events, each right after the one that it left; nothing where there is only one.
pub fn lanes(player: &Player) -> Vec<Lane> {
    let timeline = player.timeline();
    let (courses, here) = (timeline.courses(), timeline.course().id);
    let mut lanes: Vec<Lane> = Vec::new();
    // Those that wait for their row, the next at the end, with the row of the one that they left.
    let of = |parent: Option<CourseId>| {
        let mut children: Vec<&Course> = courses.iter().filter(|course| course.parent == parent).collect();
        // The last that left it comes right below it, so that no line crosses another.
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
