//! Actions on breakpoints.

/// An action on the breakpoints.
#[derive(Clone, Debug, PartialEq)]
pub enum BreakpointAction {
    /// Adds the breakpoint that the form describes.
    Add(BreakpointDraft),
    /// Removes the breakpoint with this index.
    Remove(usize),
    /// Enables or disables the breakpoint with this index.
    Switch(usize),
}

/// The contents of the breakpoint form.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct BreakpointDraft {
    /// The kind of condition.
    pub sort: BreakpointKind,
    /// The subject: the name of an event kind, state, metric or property.
    pub what: String,
    /// The location: the name of a node or group, or empty for any.
    pub place: String,
    /// The statistic of a metric, such as `p99`.
    pub stat: String,
    /// Whether the metric must fall below the threshold instead of exceeding it.
    pub below: bool,
    /// The node count, threshold or time, as typed.
    pub figure: String,
}

/// The kind of condition that a breakpoint tests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BreakpointKind {
    /// An event of some kind occurs.
    #[default]
    Event,
    /// A number of nodes are in some state, such as two leaders.
    State,
    /// A metric crosses a threshold, such as p99 above 300 ms.
    Measure,
    /// A property is violated.
    Promise,
    /// The cursor reaches a time.
    Instant,
}

impl BreakpointKind {
    /// Every variant with its label.
    pub const ALL: [(BreakpointKind, &'static str); 5] = [
        (BreakpointKind::Event, "an event"),
        (BreakpointKind::State, "a state"),
        (BreakpointKind::Measure, "a metric"),
        (BreakpointKind::Promise, "a violation"),
        (BreakpointKind::Instant, "a time"),
    ];
}
