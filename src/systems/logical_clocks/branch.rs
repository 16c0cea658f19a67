//! The bank branch component: sends transfers with logical timestamps, and records its state for snapshots.

use std::rc::Rc;

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Lift, Look, Machine, Micros, NodeId, Work};

use super::auditor::Auditor;
use super::clocks::Receipt;
use super::protocol::{Book, Branch as Bank, Channels, Message as BankMessage, Rules, Timer as BankTimer, Told};

crate::config! {
    /// Settings of a bank branch.
    pub struct BranchConfig {
        /// Initial balance, in coins.
        opens: u32 = 1000, in 0, 1000000, "";
        /// Mean number of transfers sent per second, or 0 for none.
        rate: f64 = 1.0, in 0.0, 1000.0, "1/s";
        /// Largest transfer, in coins. Amounts are uniformly distributed from 1 to this value.
        most: u32 = 100, in 1, 1000000, "";
        /// Rule for updating the logical clocks on receipt, where ignore-timestamp is an injected bug.
        receipt: Receipt = Receipt::Maximum, in 0, 0, "";
        /// Delivery order on each incoming channel, where unordered is an injected bug.
        channels: Channels = Channels::InOrder, in 0, 0, "";
        /// Time to wait for an acknowledgment before retransmitting.
        again: Micros = Micros::secs(2), in 0.01, 600.0, "";
        /// Time between reports of new log entries to the auditors.
        page: Micros = Micros::ms(500), in 0.01, 60.0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Next,
    /// A timer of the snapshot protocol.
    Bank(BankTimer),
}

#[derive(Clone, Debug, Hash)]
pub struct Branch {
    pub(super) bank: Bank,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, Branch>) -> Lift<'c, 'a, Branch, BankMessage, BankTimer, Rc<Book>> {
    Lift { cx, message: Message::Branch, timer: Timer::Bank, write: |write| write }
}

/// Returns the connected branches and auditors.
fn others(cx: &Context<Branch>) -> (Vec<NodeId>, Vec<NodeId>) {
    (cx.peers_of(Branch::KIND).collect(), cx.peers_of(Auditor::KIND).collect())
}

fn rules<'a>(config: &BranchConfig, others: &'a (Vec<NodeId>, Vec<NodeId>)) -> Rules<'a> {
    Rules {
        branches: &others.0,
        auditors: &others.1,
        opens: u64::from(config.opens),
        receipt: config.receipt,
        channels: config.channels,
        again: config.again,
        page: config.page,
    }
}

impl Branch {
    fn schedule_transfer(cx: &mut Context<Self>) {
        // Poisson arrivals. Sample even at rate 0, so that the random stream does not depend on the rate.
        let unit = cx.load_rng().unit();
        let rate = cx.config().rate;
        if rate > 0.0 {
            cx.set(Timer::Next, Micros::from_f64(-libm::log(1.0 - unit) / rate * 1e6));
        } else {
            cx.cancel(&Timer::Next);
        }
    }

    fn emit_events(&mut self, cx: &mut Context<Self>) {
        for told in std::mem::take(&mut self.bank.told) {
            match &told {
                Told::Paid { amount, .. } => {
                    cx.measure("transfers", 1);
                    cx.measure("amount of a transfer", *amount);
                }
                Told::Recorded { .. } => cx.measure("states recorded", 1),
                _ => {}
            }
            cx.fact(Fact::Branch(told));
        }
    }
}

impl Component for Branch {
    type Message = Message;
    type Config = BranchConfig;
    type Disk = Book;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Book) -> Self {
        Branch::schedule_transfer(cx);
        let others = others(cx);
        let rules = rules(cx.config(), &others);
        Branch { bank: Bank::boot(&mut port(cx), disk, &rules) }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Branch(said) = message else { return crate::common::not_understood(cx, from, &message) };
        let others = others(cx);
        let rules = rules(cx.config(), &others);
        self.bank.on_message(&mut port(cx), from, said, &rules);
        self.emit_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        let others = others(cx);
        let rules = rules(cx.config(), &others);
        match timer {
            Timer::Next => {
                Branch::schedule_transfer(cx);
                // Always sample both values, even if the transfer then fails.
                let whom = cx.load_rng().below(others.0.len().max(1) as u64);
                let most = u64::from(cx.config().most);
                let amount = 1 + cx.load_rng().below(most);
                self.bank.pay(&mut port(cx), whom, amount, &rules);
            }
            Timer::Bank(timer) => self.bank.on_timer(&mut port(cx), timer, &rules),
        }
        self.emit_events(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        Branch::schedule_transfer(cx);
    }

    fn look(&self, _: &BranchConfig) -> Look {
        let book = self.bank.book();
        let (sent, early) = self.bank.waiting();
        let recording = self.bank.recording();
        let mut lines = vec![
            ("balance", book.balance.to_string()),
            ("Lamport clock", book.clock.lamport.to_string()),
            ("vector clock", book.clock.vector.to_string()),
            ("last snapshot", book.recorded.to_string()),
            ("unacknowledged", sent.to_string()),
            ("buffered out of order", early.to_string()),
        ];
        if let Some((balance, open, amount)) = recording.map(|recording| recording.so_far()) {
            lines.push(("recorded balance", balance.to_string()));
            lines.push(("markers pending", open.to_string()));
            lines.push(("recorded in channels", amount.to_string()));
        }
        let role = if recording.is_some() { "records" } else { "open" };
        Look { role: role.into(), star: recording.is_some(), ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Next => "next transfer",
            Timer::Bank(BankTimer::Written(_)) => "written",
            Timer::Bank(BankTimer::Again(_)) => "retransmit",
            Timer::Bank(BankTimer::Page) => "next report",
            Timer::Bank(BankTimer::At(_)) => "scheduled snapshot",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Branch {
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
