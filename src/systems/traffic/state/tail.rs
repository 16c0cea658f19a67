//! Tail latency amplification: a few slow calls make many slow requests, because a request waits for all its calls.

use crate::model::state::{
    Chip, Diagram, Hue, Marker, Observer, Panel, PanelPriority, Recorded, Scope, Shape, Widget, format_duration,
    format_percent, ratio,
};
use crate::model::{Record, RecordKind, World};
use crate::sim::{BlockList, CompactSort, MemoryUsage, Micros, Time};

use super::progress::{self, Searches};
use super::requests::format_tenths;
use super::tasks::FanOut;

/// The number of bars for calls, and for requests.
const BARS: usize = 100;
/// The number of calls that are kept, which is more than are drawn because few of them are slow.
const MAX_CALLS: usize = 1_000;
/// With fewer workers, their swimlanes show the stragglers better.
const MIN_WORKERS: usize = 17;
/// A call or a request is slow if it takes this many median calls longer than the fastest request.
const SLOW_FACTOR: u64 = 4;
/// The top and bottom of the bars of each strip.
const STRIPS: [(f32, f32); 2] = [(0.1, 0.44), (0.66, 1.0)];

/// The durations of the latest requests that a server has fanned out, and of the calls that other groups have served.
#[derive(Clone, Default)]
pub struct RecentCalls {
    /// The group that fans out, once it has completed a request.
    root: Option<u32>,
    requests: BlockList<u64>,
    calls: BlockList<u64>,
}

impl Observer for RecentCalls {
    fn observe(&mut self, record: &Record, world: &World, _: &mut Recorded) {
        let (durations, micros, limit) = match record.what {
            RecordKind::Measure { name: "gathered", value } => {
                self.root = world.group_index(record.node);
                (&mut self.requests, value, BARS)
            }
            RecordKind::Served { took, waited, .. }
                if took > Micros::ZERO
                    && self.root.is_some_and(|root| world.group_index(record.node) != Some(root)) =>
            {
                (&mut self.calls, waited.0 + took.0, MAX_CALLS)
            }
            _ => return,
        };
        durations.push(micros);
        durations.keep_last(limit);
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.requests.add_memory_usage(usage);
        self.calls.add_memory_usage(usage);
    }
}

/// Rounds up to one significant digit, so that a threshold changes seldom.
fn round_up(micros: u64) -> u64 {
    micros.next_multiple_of(10u64.pow(micros.max(1).ilog10()))
}

/// Returns a bar for each recent call and, on the same scale below, for each recent request.
pub fn panel(scope: &Scope, fan_out: &FanOut) -> Option<Panel> {
    let config = fan_out.root.config;
    let recent =
        scope.observer::<RecentCalls>().filter(|_| config.parts == 0 && fan_out.workers.len() >= MIN_WORKERS)?;
    let [calls, requests] = [&recent.calls, &recent.requests].map(|list| list.iter(0).copied().collect::<Vec<u64>>());
    let mut sorted = calls.clone();
    sorted.compact_sort();
    let median = Widget::percentile(&sorted, 50).unwrap_or(fan_out.workers[0].node.machine.service.median());
    let slow = round_up(requests.iter().min().unwrap_or(&median.0) + SLOW_FACTOR * median.0);
    let scale = calls.iter().chain(&requests).copied().fold(2 * slow, u64::max);
    let slow_share = |durations: &[u64]| {
        format_percent(ratio(durations.iter().filter(|micros| **micros > slow).count() as u64, durations.len() as u64))
    };
    let titles =
        [tr!("Single calls: {} slow", slow_share(&calls)), tr!("Whole requests: {} slow", slow_share(&requests))];
    let (mut shapes, mut markers) = (Vec::new(), Vec::new());
    for ((durations, title), (top, bottom)) in [&calls, &requests].into_iter().zip(titles).zip(STRIPS) {
        shapes.push(Shape::line((0.0, bottom), (1.0, bottom), Hue::Plain, 1.0));
        for (index, micros) in durations[durations.len().saturating_sub(BARS)..].iter().enumerate() {
            let x = (index as f32 + 0.5) / BARS as f32;
            let end = bottom - (bottom - top) * ratio(*micros, scale);
            shapes.push(Shape::line((x, bottom), (x, end), Hue::Series(0).bad_if(*micros > slow), 2.0));
        }
        markers.push(Marker::new((0.5, top - 0.1), Chip::light(title, Hue::Plain)));
    }
    let title = tr!("The tail at a fan-out of {}", (config.fanout as usize).min(fan_out.workers.len()));
    let note = tr!("Each bar is a response time · red: over {}", format_duration(Micros(slow)));
    let diagram = Diagram { aspect: (1.5, 3.5), shapes, markers };
    Some(Panel::new("tail", PanelPriority::Main, title, note, Widget::Diagram(diagram)))
}

/// Returns a bar for each call of one search, which grows until the call is answered.
pub fn calls_panel(scope: &Scope, fan_out: &FanOut) -> Option<Panel> {
    /// The full height in median calls. It is fixed, so that searches can be compared.
    const SCALE_FACTOR: u64 = 14;
    /// The bars leave room on their left for the search's duration.
    const LEFT: f32 = 0.16;
    const BAR_WIDTH: f32 = 4.0;
    let search = scope.observer::<Searches>()?.oldest(fan_out.root.id, scope.now())?;
    let median = fan_out.workers[0].node.machine.service.median();
    let end = search.finished_at.unwrap_or(scope.now());
    let took = end.since(search.started_at);
    let y = |at: Time| 1.0 - ratio(at.since(search.started_at).0, took.0.max(SCALE_FACTOR * median.0));
    let mut shapes = vec![Shape::dashed((LEFT / 2.0, y(end)), (1.0, y(end)), Hue::Plain)];
    let mut markers = vec![Marker::new((LEFT / 3.0, y(end)), Chip::solid(format_tenths(took), Hue::Plain))];
    for (index, call) in search.calls.iter().enumerate() {
        let x = LEFT + (1.0 - LEFT) * (index as f32 + 0.5) / search.calls.len() as f32;
        let until = call.reply_due.unwrap_or(end).min(end);
        let is_slow = until.since(search.started_at).0 > progress::SLOW_FACTOR * median.0;
        let is_left_out = search.finished_at.is_some() && !call.is_answered(end);
        let hue = Hue::Series(0).bad_if(is_slow || is_left_out || call.hedge.is_some());
        shapes.push(Shape::line((x, 1.0), (x, y(until)), hue, BAR_WIDTH));
        if let Some(hedge) = call.hedge {
            shapes.push(Shape::line((x, y(hedge.sent_at)), (x, y(until)), Hue::Good, 2.0 * BAR_WIDTH));
        }
        if is_left_out {
            markers.push(Marker::new((x, y(until)), Chip::solid("", Hue::Bad)));
        }
    }
    let config = fan_out.root.config;
    let mut legend = vec![Chip::solid(tr!("on time"), Hue::Series(0))];
    legend.push(Chip::solid(if config.quorum == 0 { tr!("late") } else { tr!("late or left out") }, Hue::Bad));
    if config.calling.hedge > Micros::ZERO {
        legend.push(Chip::solid(tr!("second call"), Hue::Good));
    }
    let title = tr_count!(
        search.calls.len(),
        "One search: the wait for its {} call",
        "One search: the wait for each of its {} calls"
    );
    let diagram = Widget::Diagram(Diagram { aspect: (1.5, 4.0), shapes, markers });
    Some(Panel::new("search-calls", PanelPriority::Detail, title, "", diagram).with_legend(legend))
}
