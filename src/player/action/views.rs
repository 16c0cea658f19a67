//! Actions on the linked views.

use crate::scene::Point;
use crate::sim::{NodeId, RecordId};
use crate::views::Kind;

/// What is done to a view.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Looking {
    /// Opens a view, or shuts it. Of more than [`MAX_OPEN`] the one goes that was opened first.
    Open(Kind),
    /// Opens a view in place of all others: a narrow screen has room for one.
    Only(Kind),
    /// Shows so many times the time that is seen.
    Zoom(f64),
    /// Moves what is seen by so many pixels to the right.
    Pan(f32),
    /// Moves the lifelines up by so many.
    Scroll(i32),
    /// The pointer is there, in pixels of the view, or nowhere.
    Point(Option<Point>),
    /// Events equally far from one another, or true time.
    Events,
    /// Only lifelines that what is selected has to do with, or all.
    Related,
    /// Hides a lifeline.
    Hide(NodeId),
    /// Puts a lifeline up or down by so many.
    Raise(NodeId, i32),
    /// All lifelines in their order, and the time that fits.
    Reset,
    /// A message's end is being dragged to this place, in pixels.
    Drag(RecordId, f32),
    /// It is let go there.
    Drop,
    /// Selects the next message (1) or the one before (−1) that left.
    Next(i32),
    /// Selects the message that brought the selected one about (−1), or the first that it brought about (1).
    Cause(i32),
    /// Something about the trace.
    Trace(Tracing),
    /// Something about the charts.
    Chart(Charting),
}

/// What is done to the trace.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Tracing {
    /// The slowest requests first, or the latest.
    Slowest,
    /// Chains that nobody asked for are listed as well, or not.
    Everyone,
    /// Moves the rows up by so many.
    Scroll(i32),
    /// Moves the list up by so many.
    List(i32),
    /// Shows so many times the time that is seen, about a place in pixels, or about the middle.
    Zoom(f64, Option<f32>),
    /// Moves what is seen by so many pixels to the right.
    Pan(f32),
    /// The pointer is there, in pixels of the view, or nowhere.
    Point(Option<Point>),
    /// All of the request's time.
    Fit,
    /// Selects the next row (1) or the one before (−1).
    Row(i32),
    /// Selects the next request of the list (1) or the one before (−1).
    Request(i32),
    /// The last request that is over, and so on as time goes on.
    Last,
}

/// What is done to the charts.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Charting {
    /// Plots something, or no longer.
    Plot(Plotted),
    /// Looks so far back.
    Back(Back),
    /// The pointer is there, in pixels of the view, or nowhere.
    Point(Option<Point>),
    /// Points at an instant so many steps later.
    Step(i32),
}

/// Something that can be plotted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Plotted {
    /// One of the document's vital signs, by its place.
    Vital(usize),
    /// Messages sent, arrived and lost.
    Wire,
    /// Losses by reason.
    Losses,
    /// How often something is measured.
    Rate(&'static str),
    /// Percentiles of a measure.
    Percentiles(&'static str),
    /// How the values of a measure are distributed.
    Values(&'static str),
    /// How many messages wait at a component.
    Waiting(NodeId),
    /// How busy its cores are.
    Busy(NodeId),
    /// What a dial of the document was set to, by its place.
    Dial(usize),
    /// What a setting of a component was.
    Setting(NodeId, &'static str),
}

/// How far back the charts look.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Back {
    /// 20 seconds.
    #[default]
    Seconds,
    /// 2 minutes.
    Minutes,
    /// To the beginning.
    All,
}

impl Back {
    /// All of them, with their names on the page.
    pub const ALL: [(Back, &'static str); 3] = [(Back::Seconds, "20 s"), (Back::Minutes, "2 min"), (Back::All, "All")];
}
