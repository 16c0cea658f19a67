//! The targets of "jump to next" and "jump to previous".

use crate::player::action::StopKind;
use crate::sim::{Time, format_time};
use crate::timeline::Timeline;

use super::bookmarks::Bookmarks;
use super::breakpoints::Breakpoints;

/// How to reach the next or previous stop.
pub enum JumpPlan {
    /// Seek to a stop that is already known.
    To(Time),
    /// Simulate until a stop occurs, but not past this time.
    Scan(Time),
}

/// The known stops on the current branch: timeline marks, user actions, bookmarks and breakpoint hits.
pub struct Stops<'a> {
    timeline: &'a Timeline,
    bookmarks: &'a Bookmarks,
    breakpoints: &'a Breakpoints,
}

impl<'a> Stops<'a> {
    pub fn new(timeline: &'a Timeline, bookmarks: &'a Bookmarks, breakpoints: &'a Breakpoints) -> Stops<'a> {
        Stops { timeline, bookmarks, breakpoints }
    }

    /// Plans a jump from the cursor. The error is a sentence that explains why there is no target.
    pub fn plan_jump(&self, kind: StopKind, forward: bool) -> Result<JumpPlan, String> {
        let now = self.timeline.now();
        let nearest = if forward {
            self.times(kind).filter(|at| *at > now).min()
        } else {
            self.times(kind).filter(|at| *at < now).max()
        };
        match nearest {
            // The time before this bookmark or action has not been simulated yet and may hold an earlier stop.
            Some(at) if forward && kind == StopKind::Any && at > self.timeline.marks().until() => {
                Ok(JumpPlan::Scan(at))
            }
            Some(at) => Ok(JumpPlan::To(at)),
            None if kind == StopKind::Break && self.breakpoints.as_slice().is_empty() => {
                Err("No breakpoint is set. Click ● or press B to add one.".to_owned())
            }
            None if forward && matches!(kind, StopKind::Any | StopKind::Mark(_) | StopKind::Break) => {
                Ok(JumpPlan::Scan(self.scan_limit()))
            }
            None if forward => Err(tr!("{} after {} s.", kind.none_label(), format_time(now))),
            None => Err(tr!("{} before {} s.", kind.none_label(), format_time(now))),
        }
    }

    /// Returns the first stop after `from` that the cursor has reached.
    pub fn first_passed(&self, kind: StopKind, from: Time) -> Option<Time> {
        self.times(kind).filter(|at| *at > from && *at <= self.timeline.now()).min()
    }

    /// Returns the end of the time bar, or twice that if the cursor is in its last eighth.
    fn scan_limit(&self) -> Time {
        let end = self.bookmarks.time_bar_end(self.timeline);
        if end.0 - self.timeline.now().0 < end.0 / 8 { Time(end.0.saturating_mul(2)) } else { end }
    }

    fn times(&self, kind: StopKind) -> impl Iterator<Item = Time> {
        let includes = move |other: StopKind| kind == StopKind::Any || kind == other;
        let marks = self.timeline.marks().marks().iter().filter(move |mark| includes(StopKind::Mark(mark.kind)));
        let actions = self.timeline.actions().iter().filter(move |_| includes(StopKind::Act));
        let bookmarks = self.bookmarks.as_slice().iter().filter(move |_| includes(StopKind::Bookmark));
        let hits = self.breakpoints.hits(self.timeline.branch().id).filter(move |_| kind == StopKind::Break);
        marks.map(|mark| mark.at).chain(actions.map(|action| action.at)).chain(bookmarks.copied()).chain(hits)
    }
}
