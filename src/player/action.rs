//! Everything that a person can do, as a value: a gesture, a key, a menu entry and a link all come to the same.

use std::rc::Rc;

use crate::editor::Editing;
use crate::scenario::Act;
use crate::scene::{Insets, LayoutKind, Target, Theme};
use crate::sim::{NodeId, Time, Value};
use crate::timeline::CourseId;

use super::{Breaking, Choosing, Looking, Stop, Tone};

/// Everything that a person can do.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Opens a built-in scenario.
    Open(String),
    /// Runs.
    Play,
    /// Stands still; on a long way, at its end.
    Pause,
    /// The one or the other; a long way ends where it has led so far.
    Toggle,
    /// Does the next thing and stands still.
    StepOn,
    /// Undoes the last thing and stands still.
    StepBack,
    /// Simulated seconds a second.
    Speed(f64),
    /// One step faster (1) or slower (−1).
    Gear(i32),
    /// Goes to an instant.
    Seek(Time),
    /// Goes on or back by simulated seconds, a tenth of them when slow.
    Skip(i32),
    /// Back to the beginning, with nothing done; the course that was left is kept.
    Restart,
    /// The same scenario with another seed, from the beginning.
    Reseed(u64),
    /// Does something to the run.
    Act(Act),
    /// Does several things to the run at once.
    Acts(Vec<Act>),
    /// Selects something, or nothing.
    Select(Option<Target>),
    /// Does something to the choice of several components.
    Choose(Choosing),
    /// The pointer is over something, or over nothing.
    Hover(Option<Target>),
    /// The pointer is over a word of the lesson that stands for components of this kind, or over none.
    Light(Option<&'static str>),
    /// The same for these components and a word of an article.
    Shine(Vec<NodeId>),
    /// Draws the groups of these templates only, or all where there are none.
    Reveal(Vec<u32>),
    /// Puts a node somewhere, in pixels of the canvas.
    Move(NodeId, f32, f32),
    /// Picks a component up to wire it, or puts it down.
    Wire(Option<NodeId>),
    /// The pointer has moved while wiring.
    WireTo(f32, f32),
    /// Arranges all components so; who was moved by hand goes back among the others.
    Arrange(LayoutKind),
    /// Shows everything.
    Fit,
    /// Moves the world under the canvas, in pixels.
    Pan(f32, f32),
    /// Zooms by a factor about a point, in pixels.
    Zoom(f32, f32, f32),
    /// The canvas has another size.
    Resize(f32, f32),
    /// So much of the canvas is covered by what lies over it.
    Inset(Insets),
    /// Dark or light.
    Theme(Theme),
    /// The person asked for less motion, or no longer does.
    ReducedMotion(bool),
    /// Turns to a step of the lesson.
    Step(usize),
    /// Does what does a task of the open step.
    ShowTask(usize),
    /// The lesson goes on by itself, or does not.
    Lecture(bool),
    /// Goes to where a promise was broken, by its place among all that were, and selects what did it.
    Show(usize),
    /// A notice has been read.
    Dismiss(u64),
    /// Tells the person something.
    Tell(Tone, String),
    /// Ticks a dial, by its place in the document.
    Turn(usize, Value),
    /// Takes the last thing that was done back, where one stands.
    Undo,
    /// Does what was taken back again.
    Redo,
    /// Returns to a course of events that was left.
    Visit(CourseId),
    /// Runs backwards, or forwards again.
    PlayBack,
    /// From now on [`Action::Jump`] goes to these.
    LookFor(Stop),
    /// Goes to the next of them (`true`), or the previous one.
    Jump(bool),
    /// Puts a bookmark at this instant, or takes it away.
    Bookmark,
    /// Looks for luck and faults that break a promise, or stops looking.
    Hunt,
    /// Back to the run that was left for another one.
    Return,
    /// Does something to the breakpoints.
    Break(Breaking),
    /// Does something to one of the linked views.
    Look(Looking),
    /// Does something to the document that is being written.
    Edit(Rc<Editing>),
}
