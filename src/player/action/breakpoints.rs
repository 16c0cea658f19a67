//! Actions on breakpoints.

/// What is done to the breakpoints.
#[derive(Clone, Debug, PartialEq)]
pub enum Breaking {
    /// One more, as it was asked for.
    Add(Draft),
    /// It goes, by its place.
    Remove(usize),
    /// It is passed from now on, or stopped at again.
    Switch(usize),
}

/// A breakpoint that is being written.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Draft {
    /// What it is about.
    pub sort: BreakSort,
    /// The kind of event, the state, the measure, or the promise.
    pub what: String,
    /// The component or the group; anywhere when empty.
    pub place: String,
    /// What about a measure.
    pub stat: String,
    /// Whether a measure is to fall below the figure, not to rise above it.
    pub below: bool,
    /// The figure: how many, how much, when.
    pub figure: String,
}

/// What a breakpoint is about.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BreakSort {
    /// A kind of event.
    #[default]
    Event,
    /// A state of some components: two leaders.
    State,
    /// A measure: p99 over 300 ms.
    Measure,
    /// A promise.
    Promise,
    /// An instant.
    Instant,
}

impl BreakSort {
    /// All of them with their names, for a list.
    pub const ALL: [(BreakSort, &'static str); 5] = [
        (BreakSort::Event, "an event"),
        (BreakSort::State, "a state"),
        (BreakSort::Measure, "a measure"),
        (BreakSort::Promise, "a broken promise"),
        (BreakSort::Instant, "an instant"),
    ];
}
