//! The bank branch component: sends transfers with logical timestamps, and records its state for snapshots.

use std::rc::Rc;

use crate::common::schedule_poisson;
use crate::model::{ComponentKind, Event, Family, FixedSetting, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, Component, Context, Machine, Micros, NodeId, PortAdapter, Work};

use super::auditor::Auditor;
use super::clocks::ReceiveRule;
use super::protocol::{
    BankEvent, Branch as BranchProtocol, BranchDisk, BranchOptions, ChannelOrder, Message as BankMessage,
    Timer as BankTimer,
};

const RETRANSMIT_TIMER: TimerKind = TimerKind::named("retransmit");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[RETRANSMIT_TIMER];

crate::config! {
    /// Settings of a bank branch.
    pub struct BranchConfig {
        /// Initial balance, in coins.
        opens: u32 = 1000, in 0, 1000000;
        /// Mean number of transfers sent per second, or 0 for none.
        rate: f64 = 1.0, in 0.0, 1000.0, "1/s";
        /// Largest transfer, in coins. Amounts are uniformly distributed from 1 to this value.
        most: u32 = 100, in 1, 1000000;
        /// Rule for updating the logical clocks on receipt, where ignore-timestamp is an injected bug.
        receipt: ReceiveRule = ReceiveRule::Maximum;
        /// Delivery order on each incoming channel, where unordered is an injected bug.
        channels: ChannelOrder = ChannelOrder::InOrder;
        /// Time to wait for an acknowledgment before retransmitting.
        again: Micros = Micros::secs(2), in 0.01, 600.0;
        /// Time between reports of new log entries to the auditors.
        page: Micros = Micros::ms(500), in 0.01, 60.0;
    }
}

pub(super) const FIXED_SETTINGS: &[FixedSetting] = &[FixedSetting::initial_state("opens")];

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    NextTransfer,
    /// A timer of the snapshot protocol.
    Protocol(BankTimer),
}

#[derive(Clone, Debug, Hash)]
pub struct Branch {
    pub(super) protocol: BranchProtocol,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, Branch>,
) -> PortAdapter<'c, 'a, Branch, BankMessage, BankTimer, Rc<BranchDisk>> {
    PortAdapter { cx, message: Message::Branch, timer: Timer::Protocol, write: |write| write }
}

/// Returns the connected branches and auditors.
fn peers(cx: &Context<Branch>) -> (Vec<NodeId>, Vec<NodeId>) {
    (cx.peers_of(Branch::KIND).collect(), cx.peers_of(Auditor::KIND).collect())
}

fn options<'a>(config: &BranchConfig, peers: &'a (Vec<NodeId>, Vec<NodeId>)) -> BranchOptions<'a> {
    BranchOptions {
        branches: &peers.0,
        auditors: &peers.1,
        opens: u64::from(config.opens),
        receipt: config.receipt,
        channels: config.channels,
        again: config.again,
        page: config.page,
    }
}

impl Branch {
    fn schedule_transfer(cx: &mut Context<Self>) {
        let rate = cx.config().rate;
        schedule_poisson(cx, Timer::NextTransfer, rate);
    }

    fn emit_events(&mut self, cx: &mut Context<Self>) {
        for event in std::mem::take(&mut self.protocol.told) {
            match &event {
                BankEvent::Paid { amount, .. } => {
                    cx.measure("transfers", 1);
                    cx.measure("amount of a transfer", *amount);
                }
                BankEvent::Recorded { .. } => cx.measure("states recorded", 1),
                _ => {}
            }
            cx.emit(Event::Branch(event));
        }
    }
}

impl Component for Branch {
    type Message = Message;
    type Config = BranchConfig;
    type Disk = BranchDisk;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &BranchDisk) -> Self {
        Branch::schedule_transfer(cx);
        let peers = peers(cx);
        let options = options(cx.config(), &peers);
        Branch { protocol: BranchProtocol::boot(&mut port(cx), disk, &options) }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Branch(message) = message else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        let peers = peers(cx);
        let options = options(cx.config(), &peers);
        self.protocol.on_message(&mut port(cx), from, message, &options);
        self.emit_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        let peers = peers(cx);
        let options = options(cx.config(), &peers);
        match timer {
            Timer::NextTransfer => {
                Branch::schedule_transfer(cx);
                // Always sample both values, even if the transfer then fails.
                let peer_index = cx.load_rng().below(peers.0.len().max(1) as u64);
                let max_amount = u64::from(cx.config().most);
                let amount = 1 + cx.load_rng().below(max_amount);
                self.protocol.pay(&mut port(cx), peer_index, amount, &options);
            }
            Timer::Protocol(timer) => self.protocol.on_timer(&mut port(cx), timer, &options),
        }
        self.emit_events(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        Branch::schedule_transfer(cx);
    }

    fn look(&self, _: &BranchConfig) -> Appearance {
        let disk = self.protocol.disk();
        let (unacked, out_of_order) = self.protocol.backlog();
        let recording = self.protocol.recording();
        let mut lines = vec![
            ("balance", disk.balance.to_string()),
            ("Lamport clock", disk.clock.lamport.to_string()),
            ("vector clock", disk.clock.vector.to_string()),
            ("last snapshot", disk.recorded.to_string()),
            ("unacknowledged", unacked.to_string()),
            ("buffered out of order", out_of_order.to_string()),
        ];
        if let Some((balance, pending_markers, amount)) = recording.map(|recording| recording.progress()) {
            lines.push(("recorded balance", balance.to_string()));
            lines.push(("markers pending", pending_markers.to_string()));
            lines.push(("recorded in channels", amount.to_string()));
        }
        let role = if recording.is_some() { "records" } else { "open" };
        Appearance { role: role.into(), star: recording.is_some(), ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::NextTransfer => "next transfer",
            Timer::Protocol(BankTimer::Written(_)) => "written",
            Timer::Protocol(BankTimer::Again(_)) => RETRANSMIT_TIMER.name,
            Timer::Protocol(BankTimer::Page) => "next report",
            Timer::Protocol(BankTimer::At(_)) => "scheduled snapshot",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for Branch {
    const KIND: &'static str = "branch";
    const TITLE: &'static str = "Bank branch";
    const ABOUT: &'static str =
        "Sends transfers with Lamport and vector timestamps to other branches, and records its state for snapshots.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["branch", "auditor"];
    const METRICS: &'static [Metric] = &[
        Metric::count("transfers"),
        Metric::amount("amount of a transfer", "coins"),
        Metric::count("states recorded"),
    ];
    const EVENTS: &'static [&'static str] = &["opened", "paid", "got", "recorded", "closed"];
    const ROLES: Option<&'static [&'static str]> = Some(&["records", "open"]);
    fn machine() -> Machine {
        Machine { startup: Micros::ZERO, ..Machine::default() }
    }
}
