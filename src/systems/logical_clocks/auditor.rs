//! The auditor component: starts snapshots, totals them, and orders the branches' events.

use crate::common::incarnation::recover_counter;
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, PortAdapter, Work};

use super::branch::Branch;
use super::protocol::{
    Auditor as AuditorProtocol, AuditorTimer, BankEvent, Comparison, EventOrdering, LastSnapshotId,
    Message as BankMessage, SnapshotMethod,
};

/// More snapshots than one incarnation can take.
const SNAPSHOTS_PER_INCARNATION: u64 = 1_000_000_000;

pub(super) fn snapshot_name(snapshot: u64) -> String {
    crate::common::incarnation::format_serial(snapshot, SNAPSHOTS_PER_INCARNATION)
}

crate::config! {
    /// Settings of an auditor.
    pub struct AuditorConfig {
        /// Time between snapshots, or 0 for no snapshots.
        every: Micros = Micros::secs(5), in 0.0, 3600.0;
        /// Snapshot algorithm, of which only chandy-lamport is correct.
        method: SnapshotMethod = SnapshotMethod::Markers;
        /// Time by which a wall-clock snapshot is announced in advance.
        notice: Micros = Micros::secs(2), in 0.0, 3600.0;
        /// Timestamp used to order events from different branches, where wall-clock is an injected bug.
        compares: EventOrdering = EventOrdering::Lamport;
    }
}

#[derive(Clone, Debug, Hash)]
pub struct Auditor {
    pub(super) protocol: AuditorProtocol,
    /// The number of receives ordered after their sends.
    ordered_transfers: u64,
    causality_violations: u64,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, Auditor>) -> PortAdapter<'c, 'a, Auditor, BankMessage, AuditorTimer, u64> {
    PortAdapter { cx, message: Message::Branch, timer: |timer| timer, write: |write| write }
}

impl Auditor {
    fn schedule_snapshot(cx: &mut Context<Self>) {
        let interval = cx.config().every;
        if interval > Micros::ZERO {
            cx.set(AuditorTimer::Next, interval);
        } else {
            cx.cancel(&AuditorTimer::Next);
        }
    }

    fn record_comparison(&mut self, cx: &mut Context<Self>, comparison: Comparison) {
        match comparison {
            Comparison::Cause | Comparison::Effect => {
                cx.measure("pairs of cause and effect", 1);
                if comparison == Comparison::Effect {
                    self.causality_violations += 1;
                    cx.measure("effects before causes", 1);
                } else {
                    self.ordered_transfers += 1;
                }
            }
            Comparison::Ordered | Comparison::Concurrent => {
                cx.measure("pairs compared", 1);
                if comparison == Comparison::Concurrent {
                    cx.measure("concurrent pairs", 1);
                }
            }
        }
    }
}

impl Component for Auditor {
    type Message = Message;
    type Config = AuditorConfig;
    type Disk = LastSnapshotId;
    type Timer = AuditorTimer;

    fn boot(cx: &mut Context<Self>, disk: &LastSnapshotId) -> Self {
        let first_delay = Micros(cx.config().every.0 / 2);
        if first_delay > Micros::ZERO {
            cx.set(AuditorTimer::Next, first_delay);
        }
        let last_id = LastSnapshotId(recover_counter(cx, disk.0, SNAPSHOTS_PER_INCARNATION));
        Auditor { protocol: AuditorProtocol::boot(last_id), ordered_transfers: 0, causality_violations: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Branch(BankMessage::Report(report)) => {
                let Some(event) = self.protocol.on_report(cx.now(), from, report) else { return };
                if let BankEvent::Totalled { total, due: expected, .. } = &event {
                    cx.measure("audits", 1);
                    let (metric, difference) = match total.cmp(expected) {
                        std::cmp::Ordering::Equal => ("audits that add up", 0),
                        std::cmp::Ordering::Less => ("money missing", expected - total),
                        std::cmp::Ordering::Greater => ("money too much", total - expected),
                    };
                    cx.measure(metric, difference);
                }
                if let Some(totals) = self.protocol.totals {
                    cx.measure("time of an audit", totals.took.0);
                    cx.measure("money under way", totals.under_way);
                }
                cx.emit(Event::Branch(event));
            }
            Message::Branch(BankMessage::Page(entries)) => {
                for entry in entries.iter() {
                    let random = cx.rng().bits();
                    for comparison in self.protocol.on_journal_entry(entry, cx.config().compares, random) {
                        self.record_comparison(cx, comparison);
                    }
                }
            }
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: AuditorTimer) {
        match timer {
            AuditorTimer::Next => {
                Auditor::schedule_snapshot(cx);
                if self.protocol.allocate_id(&mut port(cx)) {
                    cx.measure("audits given up", 1);
                    cx.note("abandons the previous snapshot because a branch has not reported");
                }
            }
            AuditorTimer::Numbered(snapshot) => {
                let branches: Vec<NodeId> = cx.peers_of(Branch::KIND).collect();
                let (method, notice) = (cx.config().method, cx.config().notice);
                self.protocol.begin(&mut port(cx), snapshot, &branches, method, notice);
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        Auditor::schedule_snapshot(cx);
    }

    fn look(&self, _: &AuditorConfig) -> Appearance {
        let mut lines = Vec::new();
        if let Some(totals) = &self.protocol.totals {
            lines.push(("last snapshot", snapshot_name(totals.snapshot)));
            lines.push(("recorded total", totals.total.to_string()));
            lines.push(("recorded in flight", totals.under_way.to_string()));
            lines.push(("expected total", totals.due.to_string()));
            lines.push(("cut", if totals.consistent { "consistent" } else { "inconsistent" }.to_owned()));
            lines.push(("duration", totals.took.to_string()));
        }
        lines.push(("snapshots abandoned", self.protocol.given_up.to_string()));
        lines.push(("correctly ordered transfers", self.ordered_transfers.to_string()));
        lines.push(("causality violations", self.causality_violations.to_string()));
        let progress = self.protocol.progress();
        if let Some((snapshot, received, expected)) = progress {
            lines.push((
                "snapshot in progress",
                tr!("{snapshot}: {received} of {expected} reports", snapshot = snapshot_name(snapshot)),
            ));
        }
        let role = if progress.is_some() { "audits" } else { "waits" };
        Appearance { role: role.into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &AuditorTimer) -> &'static str {
        match timer {
            AuditorTimer::Next => "next snapshot",
            AuditorTimer::Numbered(_) => "snapshot ID written",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for Auditor {
    const KIND: &'static str = "auditor";
    const TITLE: &'static str = "Auditor";
    const ABOUT: &'static str = "Starts snapshots, totals the recorded money and orders the events of all branches.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["branch"];
    const METRICS: &'static [Metric] = &[
        Metric::count("pairs of cause and effect"),
        Metric::count("effects before causes"),
        Metric::count("pairs compared"),
        Metric::count("concurrent pairs"),
        Metric::count("audits"),
        Metric::count("audits that add up"),
        Metric::amount("money missing", "coins"),
        Metric::amount("money too much", "coins"),
        Metric::amount("money under way", "coins"),
        Metric::duration("time of an audit"),
        Metric::count("audits given up"),
    ];
    const EVENTS: &'static [&'static str] = &["totalled"];
    const ROLES: Option<&'static [&'static str]> = Some(&["audits", "waits"]);
}
