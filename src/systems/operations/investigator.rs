//! An on-call engineer who is paged when user requests fail and searches many services for the root cause.
//!
//! Inspecting a service is slow but conclusive. The available telemetry determines which service is inspected next:
//!
//! - With none, a random service that has not been inspected yet.
//! - With logs, the service with the most error lines, whatever their cause.
//! - With metrics, the end of a walk down the service graph, which starts at the front end and follows the dependency
//!   with the highest error rate until no dependency has errors.
//! - With traces, the service that most often failed while none of its dependencies did.

use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, Micros, NodeId, Table, Time, Work};

use super::telemetry::{Figures, Message as Telemetry};

/// The maximum number of traces kept. Beyond it, the one with the lowest key is dropped.
const TRACES: usize = 512;
/// The maximum number of spans per trace. Further ones are ignored.
const SPANS: usize = 64;
/// The number of failed user requests, over consecutive scrapes with failures, that triggers a page.
const PAGE_THRESHOLD: u64 = 3;
/// The number of scrapes between resends of the instrumentation settings, which a restarted service has lost.
const REINSTRUMENT_EVERY: u64 = 5;
/// The number of scrapes that metrics and logs must cover before they are used.
const MIN_SCRAPES: u64 = 3;
/// How long failures are ignored after a diagnosis.
const COOLDOWN: Micros = Micros::secs(3);

crate::choice! {
    /// Telemetry available to the investigator.
    pub enum Tools {
        /// Without telemetry, services are inspected in random order.
        Nothing = "nothing",
        /// Each service logs every failed request. The service with the most lines is inspected first.
        Logs = "logs",
        /// Each service reports its request counts and dependencies. The search follows the highest error rate.
        Metrics = "metrics",
        /// Each service reports a span for every sampled request. The deepest failed span is inspected first.
        Traces = "traces",
    }
}

crate::config! {
    /// Investigator settings.
    pub struct InvestigatorConfig {
        /// Telemetry used to choose the next service to inspect.
        tools: Tools = Tools::Nothing, in 0, 0, "";
        /// Fraction of requests that are traced, from 0 (none) to 1 (all).
        sampled: f64 = 0.1, in 0.0, 1.0, "";
        /// Time needed to inspect one service.
        look: Micros = Micros::secs(5), in 0.01, 86400, "";
        /// Inspection of a suspect before it is blamed. When off, a healthy service may be blamed.
        verify: bool = true, in 0, 0, "";
        /// Interval between metric scrapes and evaluations.
        every: Micros = Micros::secs(1), in 0.01, 3600, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Scrapes metrics and advances the search.
    Beat,
    Looked(NodeId),
}

/// One service's part of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Span {
    node: NodeId,
    parent: NodeId,
    failed: bool,
}

/// The telemetry collected from one service.
#[derive(Clone, Debug, Default, Hash)]
struct Known {
    figures: Figures,
    /// The counters at the time of the page.
    before: Figures,
    asks: Vec<NodeId>,
    /// The number of error log lines since the page.
    lines: u64,
}

#[derive(Clone, Debug, Hash)]
pub(super) struct Search {
    since: Time,
    /// The number of scrapes since the page.
    beats: u64,
    /// The services that have been inspected and cleared.
    pub(super) healthy: Vec<NodeId>,
    /// The service being inspected.
    pub(super) now: Option<NodeId>,
    /// When the inspection result was requested.
    asked: Option<Time>,
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Investigator {
    known: Table<NodeId, Known>,
    traces: Table<u64, Vec<Span>>,
    pub(super) search: Option<Search>,
    /// The number of failed user requests since the last scrape without failures.
    failed: u64,
    calm: Time,
    beats: u64,
    found: u64,
}

/// Returns the services in order of ID. The first is the front end.
fn services<'a>(cx: &Context<'a, Investigator>) -> impl Iterator<Item = NodeId> + use<'a> {
    cx.peers_of(crate::systems::traffic::Server::KIND)
}

/// Counts, per service, the traces in which it failed while none of its dependencies did.
fn deepest(traces: &Table<u64, Vec<Span>>) -> Table<NodeId, u64> {
    let mut blamed: Table<NodeId, u64> = Table::new();
    for trace in traces.values() {
        let fails_below = |node: NodeId| trace.iter().any(|span| span.parent == node && span.failed);
        for span in trace.iter().filter(|span| span.failed && !fails_below(span.node)) {
            *blamed.or_default(span.node) += 1;
        }
    }
    blamed
}

/// Returns the path from `from` that follows the dependency with the highest error rate at each step.
fn error_path(known: &Table<NodeId, Known>, from: NodeId) -> Vec<NodeId> {
    let share = |node: NodeId| known.get(&node).map_or(0, |known| known.figures.since(&known.before).permille());
    let mut error_path = vec![from];
    let mut here = from;
    while let Some(of) = known.get(&here) {
        let next = of.asks.iter().copied().filter(|node| share(*node) > 0 && !error_path.contains(node));
        let Some(next) = next.max_by_key(|node| (share(*node), std::cmp::Reverse(*node))) else { break };
        error_path.push(next);
        here = next;
    }
    error_path
}

impl Investigator {
    /// Sends the instrumentation settings to every service.
    fn instrument(cx: &mut Context<Self>) {
        let config = cx.config();
        let logs = config.tools == Tools::Logs;
        let spans = if config.tools == Tools::Traces { (config.sampled * 1000.0 + 0.5) as u32 } else { 0 };
        for service in services(cx) {
            cx.send(service, Telemetry::Instrument { logs, spans }.into());
        }
    }

    /// Returns the next service to inspect, or `None` while the telemetry suggests none.
    fn suspect(&self, cx: &mut Context<Self>) -> Option<NodeId> {
        let search = self.search.as_ref()?;
        let fresh = |node: &NodeId| !search.healthy.contains(node);
        let random = cx.rng().bits();
        let top = |counts: &mut dyn Iterator<Item = (NodeId, u64)>| {
            let best = counts.filter(|(node, count)| *count > 0 && fresh(node));
            best.max_by_key(|(node, count)| (*count, std::cmp::Reverse(*node))).map(|(node, _)| node)
        };
        match cx.config().tools {
            Tools::Nothing => {
                let left: Vec<NodeId> = services(cx).filter(fresh).collect();
                left.get((random % left.len().max(1) as u64) as usize).copied()
            }
            Tools::Logs | Tools::Metrics if search.beats < MIN_SCRAPES => None,
            Tools::Logs => top(&mut self.known.iter().map(|(node, known)| (*node, known.lines))),
            Tools::Metrics => error_path(&self.known, services(cx).next()?).into_iter().rev().find(fresh),
            Tools::Traces => top(&mut deepest(&self.traces).iter().map(|(node, count)| (*node, *count))),
        }
    }

    /// Starts the next inspection unless one is in progress.
    fn advance(&mut self, cx: &mut Context<Self>) {
        if self.search.as_ref().is_none_or(|search| search.now.is_some()) {
            return;
        }
        let suspect = self.suspect(cx);
        let Some(search) = &mut self.search else { return };
        let Some(suspect) = suspect else {
            // The fault may have been hidden during an inspection, so start over once all services are cleared.
            if search.healthy.len() >= services(cx).count() {
                search.healthy.clear();
            }
            return;
        };
        if !cx.config().verify {
            cx.note(tr!("blaming {suspect} without inspecting it"));
            return self.blame(cx, suspect);
        }
        cx.note(tr!("inspecting {suspect}"));
        search.now = Some(suspect);
        cx.set(Timer::Looked(suspect), cx.config().look);
    }

    fn blame(&mut self, cx: &mut Context<Self>, culprit: NodeId) {
        let Some(search) = self.search.take() else { return };
        cx.measure("time to find", cx.now().since(search.since).0);
        cx.measure("services looked into", search.healthy.len() as u64 + 1);
        cx.send(culprit, Telemetry::Blame.into());
        self.found += 1;
        (self.failed, self.calm) = (0, cx.now() + COOLDOWN);
        self.traces = Table::new();
    }

    fn tick(&mut self, cx: &mut Context<Self>) {
        if self.beats.is_multiple_of(REINSTRUMENT_EVERY) {
            Investigator::instrument(cx);
        }
        self.beats += 1;
        let all = cx.config().tools == Tools::Metrics;
        for service in services(cx).take(if all { usize::MAX } else { 1 }) {
            cx.send(service, Telemetry::Scrape.into());
        }
        let (now, every) = (cx.now(), cx.config().every);
        if let Some(search) = &mut self.search {
            search.beats += 1;
            // Skip an unresponsive service until the others have been inspected.
            if search.asked.is_some_and(|asked| now.since(asked) > Micros(2 * every.0)) {
                search.asked = None;
                search.healthy.extend(search.now.take());
            }
        }
        self.advance(cx);
        cx.set(Timer::Beat, cx.config().every);
    }

    /// Processes the front end's new counts and starts an investigation if enough requests have failed.
    fn on_front_end_counts(&mut self, cx: &mut Context<Self>, delta: &Figures) {
        if cx.now() < self.calm || self.search.is_some() {
            return;
        }
        self.failed = if delta.failed == 0 { 0 } else { self.failed + delta.failed };
        if self.failed < PAGE_THRESHOLD {
            return;
        }
        cx.note(tr!("paged: {} user requests failed", self.failed));
        for known in self.known.values_mut() {
            (known.before, known.lines) = (known.figures.clone(), 0);
        }
        self.search = Some(Search { since: cx.now(), beats: 0, healthy: Vec::new(), now: None, asked: None });
        self.advance(cx);
    }

    fn on_telemetry(&mut self, cx: &mut Context<Self>, from: NodeId, message: Telemetry) {
        match message {
            Telemetry::Figures { figures, asks } => {
                let known = self.known.or_default(from);
                let delta = figures.since(&known.figures);
                (known.figures, known.asks) = (figures, asks.to_vec());
                if services(cx).next() == Some(from) {
                    self.on_front_end_counts(cx, &delta);
                }
            }
            Telemetry::Failed { .. } => self.known.or_default(from).lines += 1,
            Telemetry::Span { key, parent, failed, .. } => {
                if self.traces.len() >= TRACES && !self.traces.contains_key(&key) {
                    let lowest = self.traces.keys().next().copied();
                    lowest.and_then(|lowest| self.traces.remove(&lowest));
                }
                let trace = self.traces.or_default(key);
                if trace.len() < SPANS {
                    trace.push(Span { node: from, parent, failed });
                }
            }
            Telemetry::Examined { wrong } => {
                let Some(search) = self.search.as_mut().filter(|search| search.now == Some(from)) else { return };
                (search.now, search.asked) = (None, None);
                if wrong {
                    cx.note(tr!("found the root cause in {from}"));
                    return self.blame(cx, from);
                }
                search.healthy.push(from);
                self.advance(cx);
            }
            other => crate::common::not_understood(cx, from, &other.into()),
        }
    }
}

impl Component for Investigator {
    type Message = Message;
    type Config = InvestigatorConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut investigator = Investigator::default();
        investigator.tick(cx);
        investigator
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Telemetry(message) => self.on_telemetry(cx, from, message),
            // A service's capacity announcements matter only to its callers.
            Message::Request(_) => {}
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Beat => self.tick(cx),
            Timer::Looked(service) => {
                cx.send(service, Telemetry::Examine.into());
                if let Some(search) = &mut self.search {
                    search.asked = Some(cx.now());
                }
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        Investigator::instrument(cx);
        self.traces = Table::new();
    }

    fn look(&self, config: &InvestigatorConfig) -> Look {
        let tools = crate::sim::FieldType::to_value(&config.tools).to_string();
        let role = if self.search.is_some() { tr!("by {tools}") } else { "waits".to_owned() };
        let mut lines = vec![("telemetry", tools), ("diagnoses", self.found.to_string())];
        if let Some(search) = &self.search {
            let now = search.now.map_or("none".to_owned(), |node| node.to_string());
            lines.push(("inspecting", now));
            lines.push(("services cleared", search.healthy.len().to_string()));
        }
        match config.tools {
            Tools::Nothing => {}
            Tools::Logs => lines.extend(self.worst(|known| known.lines, "lines")),
            Tools::Metrics => {
                lines.extend(self.worst(|known| known.figures.since(&known.before).permille(), "‰ failed"));
            }
            Tools::Traces => lines.push(("traces", self.traces.len().to_string())),
        }
        Look { role: role.into(), ready: true, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Beat => "scrape",
            Timer::Looked(_) => "inspection finished",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Investigator {
    /// Returns inspector lines for the 5 services with the highest score.
    fn worst(&self, of: impl Fn(&Known) -> u64, unit: &str) -> impl Iterator<Item = (&'static str, String)> {
        let mut all: Vec<(u64, NodeId)> = self.known.iter().map(|(node, known)| (of(known), *node)).collect();
        all.sort_by_key(|(count, node)| (std::cmp::Reverse(*count), *node));
        let lines: Vec<_> =
            all.iter().take(5).map(|(count, node)| ("service", tr!("{node}: {count} {unit}"))).collect();
        lines.into_iter()
    }
}

impl Placeable for Investigator {
    const KIND: &'static str = "investigator";
    const TITLE: &'static str = "Investigator";
    const ABOUT: &'static str = "An on-call engineer who locates a faulty service using logs, metrics or traces.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["server"];
    const METRICS: &'static [Metric] =
        &[Metric::duration("time to find"), Metric::amount("services looked into", "services")];
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn node(id: u32) -> NodeId {
        NodeId(id)
    }

    fn known(asks: &[u32], served: u64, failed: u64) -> Known {
        let figures = Figures { served, failed };
        Known { figures, asks: asks.iter().copied().map(node).collect(), ..Known::default() }
    }

    #[test]
    fn failures_are_followed_to_where_they_begin() {
        // 1 calls 2 and 3, and both call the faulty 4. 3 also calls 5, where one unrelated request failed.
        let rows = [(1, known(&[2, 3], 60, 40)), (2, known(&[4], 70, 30)), (3, known(&[4, 5], 60, 40))];
        let more = [(4, known(&[], 120, 80)), (5, known(&[], 99, 1))];
        let all: Table<NodeId, Known> = rows.into_iter().chain(more).map(|(id, known)| (node(id), known)).collect();
        assert_eq!(error_path(&all, node(1)), [1, 3, 4].map(node));
    }

    #[test]
    fn error_path_terminates_on_a_call_cycle() {
        let all: Table<NodeId, Known> =
            [(1, known(&[2], 1, 1)), (2, known(&[1], 1, 1))].map(|(id, known)| (node(id), known)).into_iter().collect();
        assert_eq!(error_path(&all, node(1)), [1, 2].map(node));
    }

    #[test]
    fn in_a_trace_the_deepest_that_failed_is_to_blame() {
        let span = |of: u32, parent: u32, failed: bool| Span { node: node(of), parent: node(parent), failed };
        let mut traces: Table<u64, Vec<Span>> = Table::new();
        traces.insert(7, vec![span(4, 3, true), span(5, 3, false), span(3, 1, true), span(1, 0, true)]);
        traces.insert(8, vec![span(4, 2, false), span(2, 1, false), span(1, 0, false)]);
        traces.insert(9, vec![span(4, 2, true), span(2, 1, true), span(1, 0, true)]);
        let blamed = deepest(&traces);
        assert_eq!(blamed.iter().map(|(node, count)| (node.0, *count)).collect::<Vec<_>>(), [(4, 2)]);
    }
}
