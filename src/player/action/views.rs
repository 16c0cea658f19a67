//! Actions on the linked views.

use crate::model::{KINDS, engine_metrics};
use crate::scene::Point;
use crate::sim::{NodeId, RecordId};
use crate::views::ViewKind;

/// An action on the linked views. Variants that do not name a view apply to the space-time diagram.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ViewAction {
    /// Opens or closes a view. Beyond [`MAX_OPEN_VIEWS`](crate::player::MAX_OPEN_VIEWS), the oldest view closes.
    Open(ViewKind),
    /// Opens a view and closes the others, for narrow screens.
    Only(ViewKind),
    /// Multiplies the visible interval by a factor.
    Zoom(f64),
    /// Pans right by this many pixels.
    Pan(f32),
    /// Scrolls down by this many lifelines.
    Scroll(i32),
    /// Reports the pointer's position in pixels, or that it has left.
    Point(Option<Point>),
    /// Switches between evenly spaced events and a linear time axis.
    Events,
    /// Switches between all lifelines and those related to the selection.
    Related,
    /// Hides a node's lifeline.
    Hide(NodeId),
    /// Moves a node's lifeline down by this many rows, or up if negative.
    Raise(NodeId, i32),
    /// Restores the default display options.
    Reset,
    /// Drags a message's arrowhead to an x coordinate in pixels.
    Drag(RecordId, f32),
    /// Releases the dragged message, which changes its delivery time.
    Drop,
    /// Selects the next (1) or previous (−1) message in sending order.
    Next(i32),
    /// Selects the cause (−1) or the first effect (1) of the selected message.
    Cause(i32),
    Trace(TraceAction),
    Chart(ChartAction),
    /// Sets how an embed shows the state view.
    State(StateMode),
}

/// How an embed shows the state view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StateMode {
    /// Only the full page shows it.
    #[default]
    Default,
    /// Beside the canvas, or below it in a narrow embed.
    Beside,
    /// Instead of the canvas.
    Only,
}

/// An action on the trace view.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum TraceAction {
    /// Switches between listing the slowest and the latest requests first.
    Slowest,
    /// Shows or hides causal chains that did not start with a client request.
    Everyone,
    /// Scrolls the waterfall by this many rows.
    Scroll(i32),
    /// Scrolls the request list by this many rows.
    List(i32),
    /// Multiplies the visible interval by a factor, around an x coordinate in pixels or else the center.
    Zoom(f64, Option<f32>),
    /// Pans right by this many pixels.
    Pan(f32),
    /// Reports the pointer's position in pixels, or that it has left.
    Point(Option<Point>),
    /// Shows the request's whole duration.
    Fit,
    /// Selects the next (1) or previous (−1) row.
    Row(i32),
    /// Selects the next (1) or previous (−1) request.
    Request(i32),
    /// Follows the latest completed request.
    Last,
}

/// An action on the charts view.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ChartAction {
    /// Adds or removes a series.
    Plot(ChartSeries),
    /// Sets the time range.
    Back(ChartRange),
    /// Reports the pointer's position in pixels, or that it has left.
    Point(Option<Point>),
    /// Moves the hovered time by this many hundredths of the range.
    Step(i32),
}

/// The data source of a chart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChartSeries {
    /// The scenario's chart with this index.
    Vital(usize),
    /// The rates of sent, delivered and lost messages.
    Wire,
    /// The rate of lost messages, by reason.
    Losses,
    /// A metric's samples per second.
    Rate(&'static str),
    /// A metric's percentiles over time.
    Percentiles(&'static str),
    /// A metric's histogram over the whole run.
    Values(&'static str),
    /// A node's queue length.
    Waiting(NodeId),
    /// A node's CPU utilization.
    Busy(NodeId),
    /// The value of the scenario parameter with this index.
    Dial(usize),
    /// The value of a node's setting.
    Setting(NodeId, &'static str),
}

/// The time range of the charts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ChartRange {
    /// The last 20 seconds.
    #[default]
    Seconds,
    /// The last 2 minutes.
    Minutes,
    /// The whole run.
    All,
}

impl ChartRange {
    /// Every range with its label.
    pub const ALL: [(ChartRange, &'static str); 3] =
        [(ChartRange::Seconds, "20 s"), (ChartRange::Minutes, "2 min"), (ChartRange::All, "All")];
}

impl ChartSeries {
    /// Returns its name in links, such as `scenario-0` or `rate-retries`.
    pub(crate) fn name(self) -> String {
        let kebab_case = |name: &str| name.replace(' ', "-");
        match self {
            ChartSeries::Vital(index) => format!("scenario-{index}"),
            ChartSeries::Wire => "messages".to_owned(),
            ChartSeries::Losses => "losses".to_owned(),
            ChartSeries::Rate(metric) => format!("rate-{}", kebab_case(metric)),
            ChartSeries::Percentiles(metric) => format!("percentiles-{}", kebab_case(metric)),
            ChartSeries::Values(metric) => format!("distribution-{}", kebab_case(metric)),
            ChartSeries::Waiting(node) => format!("queue-{}", node.0),
            ChartSeries::Busy(node) => format!("utilization-{}", node.0),
            ChartSeries::Dial(index) => format!("parameter-{index}"),
            ChartSeries::Setting(node, field) => format!("setting-{}-{field}", node.0),
        }
    }

    /// The inverse of [`ChartSeries::name`].
    pub(crate) fn from_name(name: &str) -> Option<ChartSeries> {
        let number = name.split('-').nth(1).and_then(|number| number.parse::<u32>().ok()).unwrap_or(0);
        let (index, node) = (number as usize, NodeId(number));
        let metrics = KINDS.iter().flat_map(|kind| kind.metrics).map(|metric| metric.name);
        let metric_series = metrics.chain(engine_metrics()).flat_map(|metric| {
            [ChartSeries::Rate, ChartSeries::Percentiles, ChartSeries::Values].map(|series| series(metric))
        });
        let setting_series =
            KINDS.iter().flat_map(|kind| kind.fields()).map(|field| ChartSeries::Setting(node, field.name));
        let other_series = [
            ChartSeries::Vital(index),
            ChartSeries::Wire,
            ChartSeries::Losses,
            ChartSeries::Waiting(node),
            ChartSeries::Busy(node),
            ChartSeries::Dial(index),
        ];
        other_series.into_iter().chain(metric_series).chain(setting_series).find(|series| series.name() == name)
    }
}
