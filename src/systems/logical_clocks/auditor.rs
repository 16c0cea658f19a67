//! The auditor component: starts snapshots, totals them, and orders the branches' events.

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Lift, Look, Micros, NodeId, Work};

use super::branch::Branch;
use super::protocol::{
    Auditor as Audit, AuditorTimer, Compared, Compares, Message as BankMessage, Method, Numbers, Told,
};

crate::config! {
    /// Settings of an auditor.
    pub struct AuditorConfig {
        /// Time between snapshots, or 0 for no snapshots.
        every: Micros = Micros::secs(5), in 0.0, 3600.0, "";
        /// Snapshot algorithm, of which only chandy-lamport is correct.
        method: Method = Method::Markers, in 0, 0, "";
        /// Time by which a wall-clock snapshot is announced in advance.
        notice: Micros = Micros::secs(2), in 0.0, 3600.0, "";
        /// Timestamp used to order events from different branches, where wall-clock is an injected bug.
        compares: Compares = Compares::Lamport, in 0, 0, "";
    }
}

#[derive(Clone, Debug, Hash)]
pub struct Auditor {
    audit: Audit,
    /// The number of receives ordered after their sends.
    causes: u64,
    effects: u64,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, Auditor>) -> Lift<'c, 'a, Auditor, BankMessage, AuditorTimer, u64> {
    Lift { cx, message: Message::Branch, timer: |timer| timer, write: |write| write }
}

impl Auditor {
    fn schedule_snapshot(cx: &mut Context<Self>) {
        let every = cx.config().every;
        if every > Micros::ZERO {
            cx.set(AuditorTimer::Next, every);
        } else {
            cx.cancel(&AuditorTimer::Next);
        }
    }

    fn compared(&mut self, cx: &mut Context<Self>, compared: Compared) {
        match compared {
            Compared::Cause | Compared::Effect => {
                cx.measure("pairs of cause and effect", 1);
                if compared == Compared::Effect {
                    self.effects += 1;
                    cx.measure("effects before causes", 1);
                } else {
                    self.causes += 1;
                }
            }
            Compared::Ordered | Compared::Concurrent => {
                cx.measure("pairs compared", 1);
                if compared == Compared::Concurrent {
                    cx.measure("concurrent pairs", 1);
                }
            }
        }
    }
}

impl Component for Auditor {
    type Message = Message;
    type Config = AuditorConfig;
    type Disk = Numbers;
    type Timer = AuditorTimer;

    fn boot(cx: &mut Context<Self>, disk: &Numbers) -> Self {
        let first = Micros(cx.config().every.0 / 2);
        if first > Micros::ZERO {
            cx.set(AuditorTimer::Next, first);
        }
        Auditor { audit: Audit::boot(*disk), causes: 0, effects: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Branch(BankMessage::Report(report)) => {
                let Some(told) = self.audit.on_report(cx.now(), from, report) else { return };
                if let Told::Totalled { total, due, .. } = &told {
                    cx.measure("audits", 1);
                    let (found, much) = match total.cmp(due) {
                        std::cmp::Ordering::Equal => ("audits that add up", 0),
                        std::cmp::Ordering::Less => ("money missing", due - total),
                        std::cmp::Ordering::Greater => ("money too much", total - due),
                    };
                    cx.measure(found, much);
                }
                if let Some(totals) = self.audit.totals {
                    cx.measure("time of an audit", totals.took.0);
                    cx.measure("money under way", totals.under_way);
                }
                cx.fact(Fact::Branch(told));
            }
            Message::Branch(BankMessage::Page(lines)) => {
                for line in lines.iter() {
                    let random = cx.rng().bits();
                    for compared in self.audit.on_line(line, cx.config().compares, random) {
                        self.compared(cx, compared);
                    }
                }
            }
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: AuditorTimer) {
        match timer {
            AuditorTimer::Next => {
                Auditor::schedule_snapshot(cx);
                if self.audit.next(&mut port(cx)) {
                    cx.measure("audits given up", 1);
                    cx.note("abandons the previous snapshot because a branch has not reported");
                }
            }
            AuditorTimer::Numbered(snapshot) => {
                let branches: Vec<NodeId> = cx.peers_of(Branch::KIND).collect();
                let (method, notice) = (cx.config().method, cx.config().notice);
                self.audit.begin(&mut port(cx), snapshot, &branches, method, notice);
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        Auditor::schedule_snapshot(cx);
    }

    fn look(&self, _: &AuditorConfig) -> Look {
        let mut lines = Vec::new();
        if let Some(totals) = &self.audit.totals {
            lines.push(("last snapshot", totals.snapshot.to_string()));
            lines.push(("recorded total", totals.total.to_string()));
            lines.push(("recorded in flight", totals.under_way.to_string()));
            lines.push(("expected total", totals.due.to_string()));
            lines.push(("cut", if totals.consistent { "consistent" } else { "inconsistent" }.to_owned()));
            lines.push(("duration", totals.took.to_string()));
        }
        lines.push(("snapshots abandoned", self.audit.given_up.to_string()));
        lines.push(("correctly ordered transfers", self.causes.to_string()));
        lines.push(("causality violations", self.effects.to_string()));
        let open = self.audit.open();
        if let Some((snapshot, have, of)) = open {
            lines.push(("snapshot in progress", tr!("{snapshot}: {have} of {of} reports")));
        }
        let role = if open.is_some() { "audits" } else { "waits" };
        Look { role: role.into(), star: false, ready: true, lines, log: Vec::new() }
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

impl Placeable for Auditor {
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
