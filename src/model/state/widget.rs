//! The kinds of data that a panel can show. The painter chooses their layout and colors.

use crate::model::Family;
use crate::sim::{NodeId, Time};

#[derive(Clone, Debug, PartialEq)]
pub enum Widget {
    /// Rows of cells: logs, queues, replica values, belief matrices.
    Grid(Grid),
    /// One gauge per row.
    Bars(Vec<Bar>),
    /// State over time.
    Lanes(Lanes),
    /// Values over time.
    Plot(Plot),
    /// The distribution of durations in microseconds, which are sorted.
    Histogram(Vec<u64>),
    /// A hash ring.
    Ring(Ring),
    /// Labeled markers at given positions: trees, maps and instruments.
    Diagram(Diagram),
    /// The screens of people who chat.
    Screens(Vec<ChatScreen>),
}

impl Widget {
    pub(super) fn is_empty(&self) -> bool {
        match self {
            Widget::Grid(grid) => grid.rows.is_empty(),
            Widget::Bars(bars) => bars.is_empty(),
            Widget::Lanes(lanes) => lanes.lanes.is_empty(),
            Widget::Plot(plot) => plot.series.is_empty(),
            Widget::Ring(ring) => ring.keys.is_empty() && ring.tokens.is_empty(),
            Widget::Diagram(diagram) => diagram.markers.is_empty(),
            Widget::Screens(screens) => screens.is_empty(),
            Widget::Histogram(_) => false,
        }
    }
}

/// The meaning of a color. Color is never the only cue: a text or a shape has the same meaning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Hue {
    #[default]
    Plain,
    Good,
    Caution,
    Bad,
    /// Distinguishes terms, views, owners and the like. The palette repeats.
    Series(u8),
}

impl Hue {
    /// Returns the color of the nth item, counted from 0.
    pub(crate) fn nth(index: impl TryInto<u64>) -> Hue {
        Hue::Series(index.try_into().unwrap_or_default() as u8)
    }

    pub(crate) const fn of_family(family: Family) -> Hue {
        match family {
            Family::People => Hue::Plain,
            Family::Edge => Hue::Series(0),
            Family::Work => Hue::Series(1),
            Family::Control => Hue::Series(2),
            Family::Storage => Hue::Series(3),
        }
    }

    /// Returns `Bad` if the condition holds, and otherwise this color.
    pub(crate) fn bad_if(self, bad: bool) -> Hue {
        if bad { Hue::Bad } else { self }
    }
}

/// How a box is filled, which shows how final its content is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Fill {
    /// Committed, or busy.
    Solid,
    /// Present.
    #[default]
    Light,
    /// Tentative.
    Dashed,
}

/// A colored box with a text.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Chip {
    pub text: String,
    /// Shown where `text` does not fit.
    pub short_text: String,
    pub hue: Hue,
    pub fill: Fill,
}

impl Chip {
    pub(crate) fn new(text: impl ToString, hue: Hue, fill: Fill) -> Chip {
        Chip { text: text.to_string(), short_text: String::new(), hue, fill }
    }

    pub(crate) fn solid(text: impl ToString, hue: Hue) -> Chip {
        Chip::new(text, hue, Fill::Solid)
    }

    pub(crate) fn light(text: impl ToString, hue: Hue) -> Chip {
        Chip::new(text, hue, Fill::Light)
    }

    pub(crate) fn dashed(text: impl ToString, hue: Hue) -> Chip {
        Chip::new(text, hue, Fill::Dashed)
    }

    pub(crate) fn with_short_text(self, short: impl ToString) -> Chip {
        Chip { short_text: short.to_string(), ..self }
    }
}

/// The heading of a row.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Label {
    pub text: String,
    /// A second line, such as the node's role.
    pub note: String,
    /// The note's color.
    pub hue: Hue,
    /// The node that a click selects.
    pub node: Option<NodeId>,
    /// Marks a leader.
    pub star: bool,
    /// Whether the node is not running. The note then says why.
    pub down: bool,
}

impl Label {
    pub(crate) fn new(text: impl ToString) -> Label {
        Label { text: text.to_string(), ..Label::default() }
    }

    /// Sets the note, unless it already reports a fault.
    pub(crate) fn note(self, note: impl ToString, hue: Hue) -> Label {
        if self.hue == Hue::Bad { self } else { Label { note: note.to_string(), hue, ..self } }
    }

    pub(crate) fn star(self, star: bool) -> Label {
        Label { star, ..self }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Grid {
    /// Empty if the rows are independent lists.
    pub columns: Vec<Column>,
    pub rows: Vec<Row>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Column {
    pub title: String,
    /// Whether it is kept when there is no room for all columns. The others are dropped from the left.
    pub essential: bool,
}

impl Column {
    const GAP_TITLE: &str = "…";

    /// Returns a column without cells that stands for omitted ones.
    pub(crate) fn gap() -> Column {
        Column { title: Column::GAP_TITLE.to_owned(), essential: false }
    }

    pub(crate) fn is_gap(&self) -> bool {
        self.title == Column::GAP_TITLE
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Row {
    pub label: Label,
    pub cells: Vec<Option<Chip>>,
    /// Whether a network partition separates it from the row above.
    pub has_partition_above: bool,
    /// The number of further items of a list, which have no cell.
    pub omitted: usize,
}

impl Row {
    pub(crate) fn new(label: Label, cells: impl IntoIterator<Item = impl Into<Option<Chip>>>) -> Row {
        Row { label, cells: cells.into_iter().map(Into::into).collect(), ..Row::default() }
    }

    /// Creates a row of a list, with cells for its first items and a count of the rest.
    pub(crate) fn list<T>(label: Label, mut items: impl Iterator<Item = T>, chip: impl Fn(T) -> Chip) -> Row {
        const MAX_LISTED: usize = 24;
        let row = Row::new(label, items.by_ref().take(MAX_LISTED).map(chip));
        // Counting would visit a whole backlog in every frame.
        let omitted = match items.size_hint() {
            (min, Some(max)) if min == max => min,
            _ => items.count(),
        };
        Row { omitted, ..row }
    }
}

impl Grid {
    /// Creates a grid whose columns are all essential.
    pub(crate) fn table(titles: impl IntoIterator<Item = impl ToString>, rows: Vec<Row>) -> Widget {
        let columns = titles.into_iter().map(|title| Column { title: title.to_string(), essential: true }).collect();
        Widget::Grid(Grid { columns, rows })
    }

    /// Creates a grid of independent lists, which are cut short at the right.
    pub(crate) fn lists(rows: Vec<Row>) -> Widget {
        Widget::Grid(Grid { columns: Vec::new(), rows })
    }
}

/// A gauge. Positions are from 0 to 1.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Bar {
    pub label: Label,
    /// The filled interval.
    pub range: (f32, f32),
    pub hue: Hue,
    /// The value in words.
    pub text: String,
    /// A threshold or a reference value.
    pub threshold: Option<f32>,
    /// The requests that wait, oldest first, if the row has a queue.
    pub queue: Option<Vec<Hue>>,
}

impl Bar {
    pub(crate) fn new(label: Label, share: f32, hue: Hue, text: impl ToString) -> Bar {
        Bar { label, range: (0.0, share), hue, text: text.to_string(), threshold: None, queue: None }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Lanes {
    pub from: Time,
    pub to: Time,
    pub lanes: Vec<Lane>,
    pub arrows: Vec<Arrow>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Lane {
    pub label: Label,
    /// Later spans are drawn over earlier ones.
    pub spans: Vec<Span>,
}

/// A state, or an event if it has no duration.
#[derive(Clone, Debug, PartialEq)]
pub struct Span {
    pub from: Time,
    pub to: Time,
    pub chip: Chip,
}

impl Span {
    pub(crate) fn new(from: Time, to: Time, chip: Chip) -> Span {
        Span { from, to, chip }
    }

    pub(crate) fn event(at: Time, chip: Chip) -> Span {
        Span { from: at, to: at, chip }
    }
}

/// A line between two lanes, each given by its index and a time.
#[derive(Clone, Debug, PartialEq)]
pub struct Arrow {
    pub from: (usize, Time),
    pub to: (usize, Time),
    pub hue: Hue,
    /// Whether it is part of a cut, and not a message.
    pub is_snapshot_cut: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Plot {
    pub from: Time,
    pub to: Time,
    /// Follows each value. `µs` stands for durations, which are scaled.
    pub unit: &'static str,
    pub series: Vec<Series>,
    /// These intervals are shaded.
    pub faults: Vec<Fault>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Series {
    /// The parts of an interrupted line have the same name.
    pub name: String,
    pub hue: Hue,
    pub points: Vec<(Time, f64)>,
    /// Whether the points form a line.
    pub is_line: bool,
}

/// An interval in which a node or its links were faulty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fault {
    pub node: NodeId,
    pub from: Time,
    pub to: Time,
    /// `down`, `paused`, `slow`, `faulty`, `link cut` or `link held`.
    pub name: &'static str,
}

/// Positions are fractions of a turn, clockwise from the top.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Ring {
    /// The tokens in order. Each owns the arc that ends at it. One without text only ends an arc, and a plain, dashed
    /// one ends a part of the ring that is left out.
    pub tokens: Vec<(f32, Chip)>,
    pub keys: Vec<(f32, Chip)>,
    /// The lines of text in the middle.
    pub center: Vec<String>,
}

/// Both coordinates are from 0 to 1, from the top left.
#[derive(Clone, Debug, PartialEq)]
pub struct Diagram {
    /// The range of width divided by height in which it may be drawn.
    pub aspect: (f32, f32),
    pub shapes: Vec<Shape>,
    pub markers: Vec<Marker>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Shape {
    /// An open line with its width in pixels.
    Line {
        points: Vec<(f32, f32)>,
        hue: Hue,
        width: f32,
        dashed: bool,
    },
    Area {
        points: Vec<(f32, f32)>,
        hue: Hue,
        fill: Fill,
    },
}

impl Shape {
    pub(crate) fn line(from: (f32, f32), to: (f32, f32), hue: Hue, width: f32) -> Shape {
        Shape::Line { points: vec![from, to], hue, width, dashed: false }
    }

    pub(crate) fn dashed(from: (f32, f32), to: (f32, f32), hue: Hue) -> Shape {
        Shape::Line { points: vec![from, to], hue, width: 1.5, dashed: true }
    }

    /// Returns the outline of an ellipse. The last point repeats the first.
    pub(crate) fn ellipse(center: (f32, f32), radii: (f32, f32)) -> Vec<(f32, f32)> {
        let unit = (0..=48u8).map(|step| super::point_on_circle(f32::from(step) / 48.0));
        unit.map(|(x, y)| (center.0 + x * radii.0, center.1 + y * radii.1)).collect()
    }
}

/// A chip at a position. Without text it is a dot.
#[derive(Clone, Debug, PartialEq)]
pub struct Marker {
    pub at: (f32, f32),
    pub chip: Chip,
    /// Written next to it.
    pub caption: String,
    /// The node that a click selects.
    pub node: Option<NodeId>,
}

impl Marker {
    pub(crate) fn new(at: (f32, f32), chip: Chip) -> Marker {
        Marker { at, chip, caption: String::new(), node: None }
    }

    pub(crate) fn for_node(self, node: NodeId, caption: impl ToString) -> Marker {
        Marker { node: Some(node), caption: caption.to_string(), ..self }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct ChatScreen {
    pub label: Label,
    /// Oldest first.
    pub bubbles: Vec<Bubble>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Bubble {
    pub chip: Chip,
    /// Whether the screen's owner wrote it.
    pub own: bool,
    /// Its delivery state, or its author.
    pub status: String,
}
