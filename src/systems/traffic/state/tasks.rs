//! The tasks that a server fans out to others, over time.

use crate::model::state::{Chip, Hue, Instance, Label, Panel, PanelPriority, Scope, Span, Widget};
use crate::model::{Record, RecordKind};
use crate::sim::{CompactSort, DropReason, Micros, NodeId, SortedMap, Time};

use super::super::server::Server;

const WINDOW: Micros = Micros::secs(3);
/// A job takes longer than a request, and should fit with its planning.
const JOB_WINDOW: Micros = Micros::secs(5);
/// A task that takes this many times the median is a straggler.
const STRAGGLER_FACTOR: u64 = 3;

/// One group of servers that spreads requests over one other group.
pub struct FanOut<'a, 'b> {
    pub root: &'b Instance<'a, Server>,
    pub workers: &'b [Instance<'a, Server>],
}

impl<'a, 'b> FanOut<'a, 'b> {
    pub fn find(servers: &'b [Instance<'a, Server>]) -> Option<FanOut<'a, 'b>> {
        let (roots, workers) =
            servers.split_at(servers.iter().position(|server| server.config.fanout.max(server.config.parts) == 0)?);
        let is_plain =
            |worker: &Instance<Server>| worker.node.template == workers[0].node.template && worker.node.zone.is_none();
        workers.iter().all(is_plain).then_some(FanOut { root: roots.first()?, workers })
    }
}

fn cancellation(text: &str, was_running: bool) -> Chip {
    if was_running { Chip::solid(text, Hue::Caution) } else { Chip::dashed(text, Hue::Caution) }
}

/// Returns whether a canceled copy was running: whether a core was busy with neither one of the worker's `tasks` nor
/// with a copy that arrived earlier and is among those canceled `later`.
fn was_running(canceled: &Record, later: &[&Record], tasks: &[Span]) -> bool {
    canceled.before.is_some_and(|occupancy| {
        let running = tasks.iter().filter(|task| task.from <= canceled.at && canceled.at < task.to);
        let ahead = later.iter().filter(|other| other.cause < canceled.cause);
        occupancy.queue_len() == 0 || running.count() + ahead.count() < occupancy.busy() as usize
    })
}

/// Returns a swimlane for each worker, below one for the planning of a job.
pub fn panel(scope: &Scope, &FanOut { root, workers }: &FanOut) -> Panel {
    let mut spans: SortedMap<NodeId, Vec<Span>> = SortedMap::new();
    let mut canceled: SortedMap<NodeId, Vec<&Record>> = SortedMap::new();
    let is_job = root.config.parts > 0;
    let window = if is_job { JOB_WINDOW } else { WINDOW };
    for record in scope.records(window) {
        match record.what {
            RecordKind::Served { took: elapsed, .. } if elapsed > Micros::ZERO => {
                let from = Time(record.at.0.saturating_sub(elapsed.0));
                spans.or_default(record.node).push(Span::new(from, record.at, Chip::light("", Hue::Series(0))));
            }
            RecordKind::Lost { to, why: DropReason::Recalled, .. } => canceled.or_default(to).push(record),
            _ => {}
        }
    }
    let length = |span: &Span| span.to.since(span.from).0;
    let mut lengths: Vec<u64> =
        workers.iter().filter_map(|worker| spans.get(&worker.id)).flatten().map(length).collect();
    lengths.compact_sort();
    let limit = Widget::percentile(&lengths, 50).map_or(u64::MAX, |median| STRAGGLER_FACTOR * median.0);
    let mut lanes = Vec::new();
    if is_job {
        let mut planning = spans.remove(&root.id).unwrap_or_default();
        for from in root.node.serving().filter_map(|job| job.started) {
            planning.push(Span::new(from, scope.now(), Chip::light("", Hue::Plain)));
        }
        for span in &mut planning {
            span.chip = Chip::solid("", Hue::Series(2));
        }
        lanes.push(scope.lane(Label::new(tr!("planning")), planning));
    }
    let lane = |worker: &Instance<Server>| {
        let mut worker_spans = spans.remove(&worker.id).unwrap_or_default();
        let running = worker.node.serving().filter_map(|job| job.started);
        worker_spans.extend(running.map(|from| Span::new(from, scope.now(), Chip::solid("", Hue::Series(0)))));
        worker_spans
            .iter_mut()
            .filter(|span| length(span) > limit)
            .for_each(|span| span.chip = Chip::solid("straggler", Hue::Bad));
        let copies = canceled.get(&worker.id).map_or(&[][..], Vec::as_slice);
        let mark = |(index, copy): (usize, &&Record)| {
            Span::event(copy.at, cancellation("×", was_running(copy, &copies[index + 1..], &worker_spans)))
        };
        let marks: Vec<Span> = copies.iter().enumerate().map(mark).collect();
        worker_spans.extend(marks);
        scope.lane(scope.label(worker.id), worker_spans)
    };
    lanes.extend(workers.iter().map(lane));
    let (config, calling) = (root.config, &root.config.calling);
    let title = match () {
        () if config.parts > 0 => tr!("A job split into {} tasks", config.parts),
        () if calling.tied => "Tied requests".to_owned(),
        () if calling.hedge > Micros::ZERO => "Hedged requests".to_owned(),
        () if config.fanout == 1 => "One copy of each request".to_owned(),
        () if config.quorum == 1 => tr!("{} copies of each request, not tied", config.fanout),
        () => tr!("Fan-out to {} of {} servers", (config.fanout as usize).min(workers.len()), workers.len()),
    };
    let has_cancellations = calling.tied || !canceled.is_empty();
    let legend = [cancellation("canceled while queued", false), cancellation("canceled while running", true)];
    Panel::new(
        "tasks",
        PanelPriority::Main,
        title,
        "Each bar is a task · red: unusually slow",
        Widget::Lanes(scope.lanes(window, lanes)),
    )
    .with_legend(legend.into_iter().filter(|_| has_cancellations))
}
