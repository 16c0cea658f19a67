//! Everything that a user can ask for, as values. Gestures, keys, menu entries and embed commands all produce these.

mod breakpoints;
mod code;
mod story;
mod views;

pub use breakpoints::{BreakpointAction, BreakpointDraft, BreakpointKind};
pub use code::CodeAction;
pub use story::StoryAction;
pub use views::{ChartAction, ChartRange, ChartSeries, StateMode, TraceAction, ViewAction};

use std::rc::Rc;

use crate::editor::EditCommand;
use crate::scenario::SimAction;
use crate::scene::{Insets, LayoutKind, Point, Target, Theme};
use crate::sim::{Micros, NodeId, Time, Value};
use crate::timeline::{BranchId, MarkKind};

/// A request to the player. Positions and distances are in canvas pixels.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Opens a built-in scenario by name.
    Open(String),
    /// Starts playback.
    Play,
    /// Pauses playback. A seek in progress continues to its destination.
    Pause,
    /// Plays or pauses. During a seek, cancels the seek and pauses.
    Toggle,
    /// Steps forward by one event and pauses.
    StepOn,
    /// Steps back by one event and pauses.
    StepBack,
    /// Sets the speed, in simulated seconds per second.
    Speed(f64),
    /// Selects the next faster (1) or slower (−1) speed.
    Gear(i32),
    /// Moves the cursor to a time.
    Seek(Time),
    /// Moves the cursor by this many simulated seconds, scaled by the speed if that is below 1.
    Skip(i32),
    /// Starts a new branch from the beginning, without the user's actions. The current branch is kept.
    /// A design plays again with its faults.
    Restart,
    /// Restarts the scenario with another seed.
    Reseed(u64),
    /// Injects a fault or makes another change to the run.
    Act(SimAction),
    /// Makes several changes as one undo step.
    Acts(Vec<SimAction>),
    /// Selects an item, or clears the selection.
    Select(Option<Target>),
    /// Changes or uses the multiple selection.
    Choose(SelectionAction),
    /// Reports the item under the pointer.
    Hover(Option<Target>),
    /// Highlights the nodes of a component kind, or none.
    Light(Option<&'static str>),
    /// Highlights these nodes.
    Shine(Vec<NodeId>),
    /// Draws only the groups with these template indices, or all groups if the list is empty.
    Reveal(Vec<u32>),
    /// Moves a node to a position.
    Move(NodeId, f32, f32),
    /// Starts drawing a new link from a node, or cancels it.
    Wire(Option<NodeId>),
    /// Moves the loose end of the link that is being drawn.
    WireTo(f32, f32),
    /// Switches to a layout and resets the nodes that were moved by hand.
    Arrange(LayoutKind),
    /// Fits the whole layout into the canvas.
    Fit,
    /// Pans the canvas.
    Pan(f32, f32),
    /// Zooms by a factor around a point.
    Zoom(f32, f32, f32),
    /// Reports the width and height of the canvas.
    Resize(f32, f32),
    /// Reports how much of the canvas is covered by other elements.
    Inset(Insets),
    /// Switches between the dark and light themes.
    Theme(Theme),
    /// Reports the user's reduced-motion preference.
    ReducedMotion(bool),
    /// Opens a lesson step by index. A guided step replaces the run with its own.
    Step(usize),
    /// Demonstrates a task of the open step.
    ShowTask(usize),
    /// Starts or stops lesson autoplay.
    Lecture(bool),
    /// Goes to the violation with this index and selects its cause.
    Show(usize),
    /// Closes the notice with this ID.
    Dismiss(u64),
    /// Opens or closes the drawer of tools.
    Tools(bool),
    /// Shows the groups that a step or a playground hides, or hides them again.
    ShowHidden(bool),
    /// Shows a notice.
    Tell(Severity, String),
    /// Sets the scenario parameter with this index.
    Turn(usize, Value),
    /// Undoes the user's last action before the cursor.
    Undo,
    /// Redoes the last undone action.
    Redo,
    /// Switches to another branch.
    Visit(BranchId),
    /// Reverses the direction of playback.
    PlayBack,
    /// Sets the kind of stop that [`Action::Jump`] goes to.
    LookFor(StopKind),
    /// Goes to the next (`true`) or previous stop.
    Jump(bool),
    /// Adds or removes a bookmark at the cursor.
    Bookmark,
    /// Starts or stops the search for a seed and faults that violate a property.
    Hunt,
    /// Returns to the run that the current one replaced.
    Return,
    /// Changes the breakpoints.
    Break(BreakpointAction),
    /// Changes a linked view.
    Look(ViewAction),
    /// Edits the scenario.
    Edit(Rc<EditCommand>),
    /// Shows the partition line that is being drawn between two points, or hides it.
    Divider(Option<(Point, Point)>),
    /// Partitions the network along the line through two points.
    Partition(Point, Point),
    /// Sets the caption of exported images and animations.
    Caption(String),
    /// Simulates the same run again up to the cursor, so that its stored texts are in the current language.
    Resimulate,
    /// Starts or ends a comparison.
    Compare(CompareAction),
    /// Shows a node's group at a position while it is dragged.
    /// [`Player::drop_edit`](super::Player::drop_edit) ends the drag.
    MoveGroup(NodeId, Point),
    /// Acts on the open step of a guided lesson.
    Guide(GuideAction),
    /// Edits the faults of a design.
    Fault(FaultAction),
    /// Runs or checks the scenario's code.
    Code(CodeAction),
    /// Follows a request, or changes how playback presents its story.
    Story(StoryAction),
}

/// An edit of a design's faults. A fault is identified by the index of the timeline action that starts it.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum FaultAction {
    /// Starts a fault at the cursor, and schedules its repair after a duration.
    Inject(SimAction, Micros),
    /// Gives a fault another start and end. Without an end, it is never repaired.
    Move(usize, Time, Option<Time>),
    /// Removes a fault and its repair.
    Remove(usize),
}

/// An action on the open step of a guided lesson.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum GuideAction {
    /// Shows only what the step needs (`true`), or the whole run.
    Focus(bool),
    /// Predicts the answer with this index.
    Answer(usize),
    /// Presses the step's button.
    Act,
    /// Restores the start of the step.
    Again,
    /// Opens the next hint of a challenge.
    Hint,
    /// Plays the reference solution of a challenge.
    ShowSolution,
    /// Plays the run in which a fix failed.
    ShowFailedSeed,
    /// Shows only the step's state panel with this index, or all of them.
    OnlyPanel(Option<usize>),
    /// Ends the step but keeps its run. `Focus(true)` starts that step again.
    Leave,
    /// Like [`GuideAction::Leave`], but into Play.
    Play,
    /// Enters Play with a new run of the playground.
    Playground,
    /// Enters Play with a new run of the whole scenario.
    WholeScenario,
}

/// An action on the comparison. While there is one, a parameter or an edit changes the current run from its start, and
/// keeps its actions and its cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompareAction {
    /// Pins a copy of the current run as A.
    Pin,
    /// Pins the design from before the latest edits as A, with the current faults.
    PinPrevious,
    /// Discards A.
    Unpin,
    /// Sets up the comparison of the open lesson step.
    Lesson,
    /// Repeats both runs up to the cursor with all seeds, even if they are too long for that to happen automatically.
    Repeat,
    /// Pins the design that first had the faults, even if later edits made the outage worse.
    PinFirst,
}

/// The severity of a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// Information.
    Quiet,
    /// Success.
    Good,
    /// A rejected action, an error or a violation.
    Warn,
}

/// An action on the multiple selection.
#[derive(Clone, Debug, PartialEq)]
pub enum SelectionAction {
    /// Adds or removes a node.
    Also(NodeId),
    /// Selects the nodes in the rectangle that is being dragged between two corners.
    Drawn(Point, Point),
    /// Ends the rectangle selection.
    Enough,
    /// Selects every node.
    All,
    /// Keeps only the primary item selected.
    Only,
    /// Aligns the selected nodes.
    Line {
        /// `true` for a row, `false` for a column.
        row: bool,
    },
    /// Copies the selected nodes.
    Copy,
    /// Adds the copied nodes to the run.
    Paste,
}

/// The kind of timeline position that [`Action::Jump`] goes to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StopKind {
    /// Any mark, user action or bookmark.
    #[default]
    Any,
    /// A timeline mark of this kind.
    Mark(MarkKind),
    /// A user action.
    Act,
    /// A bookmark.
    Bookmark,
    /// A breakpoint hit.
    Break,
}

impl StopKind {
    /// Every kind of stop with its label.
    pub const ALL: [(StopKind, &'static str); 10] = [
        (StopKind::Any, "any marker"),
        (StopKind::Mark(MarkKind::Fault), "fault"),
        (StopKind::Mark(MarkKind::Notice), "suspicion"),
        (StopKind::Mark(MarkKind::News), "protocol event"),
        (StopKind::Mark(MarkKind::Recovery), "recovery"),
        (StopKind::Mark(MarkKind::Change), "change"),
        (StopKind::Mark(MarkKind::Violation), "violation"),
        (StopKind::Act, "user action"),
        (StopKind::Bookmark, "bookmark"),
        (StopKind::Break, "breakpoint"),
    ];

    /// Returns the start of the message for a jump that finds no target, such as "No bookmark".
    pub fn none_label(self) -> String {
        match StopKind::ALL.iter().find(|(stop, _)| *stop == self) {
            Some((StopKind::Any, _)) | None => "No notable event".to_owned(),
            Some((_, name)) => tr!("No {name}"),
        }
    }
}
