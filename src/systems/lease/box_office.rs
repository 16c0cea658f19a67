//! A box office, the shared resource. It offers one ticket at a time, and each must be sold only once. A buyer's
//! request selects the [`Guard`] that protects the sale.

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Disk, Dist, Look, Machine, Micros, NodeId, Table};

use super::protocol::{Guard, Sale, Told};

/// The maximum number of buyers whose last request is remembered. Duplicates from further buyers go undetected.
pub const MAX_BUYERS: usize = 4_096;

crate::config! {
    /// Settings of a box office.
    pub struct BoxOfficeConfig {
        /// Rejection of requests with stale fencing tokens. Turning it off is an injected bug.
        fencing: bool = true, in 0, 0, "";
    }
}

/// A box office's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Book {
    /// The number of the last ticket sold.
    pub(super) sold: u64,
    /// The highest fencing token seen. Requests with a lower one are stale.
    token: u64,
    /// Each buyer's last request number.
    asked: Table<NodeId, u64>,
}

/// A disk write that records one accepted request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Line {
    by: NodeId,
    number: u64,
    token: Option<u64>,
    /// The ticket sold, or `None` for a read.
    ticket: Option<u64>,
}

impl Disk for Book {
    type Write = Line;
    fn apply(&mut self, line: Line) {
        self.sold = self.sold.max(line.ticket.unwrap_or(0));
        self.token = self.token.max(line.token.unwrap_or(0));
        if self.asked.len() < MAX_BUYERS || self.asked.contains_key(&line.by) {
            self.asked.insert(line.by, line.number);
        }
    }
}

/// Signals that a write is durable, and holds the reply to send.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer(Line, Sale);

#[derive(Clone, Debug, Hash)]
pub struct BoxOffice {
    /// The state including writes in flight to the disk.
    book: Book,
    refused: u64,
}

impl BoxOffice {
    fn answer(&mut self, cx: &mut Context<Self>, line: Line, answer: Sale) {
        self.book.apply(line);
        // Persist the token of a read too, so that older tokens are still rejected after a crash.
        cx.persist(line, Some(Timer(line, answer)));
    }

    fn refuse(&mut self, cx: &mut Context<Self>, by: NodeId, number: u64, token: Option<u64>) {
        self.refused += 1;
        cx.measure("refused", 1);
        cx.fact(Fact::Lease(Told::TurnedAway { by, token }));
        cx.send(by, Sale::Refused { number }.into());
    }
}

impl Component for BoxOffice {
    type Message = Message;
    type Config = BoxOfficeConfig;
    type Disk = Book;
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, disk: &Book) -> Self {
        BoxOffice { book: disk.clone(), refused: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Sale(Sale::Look { number, token, guard } | Sale::Buy { number, token, guard, .. }) = message
        else {
            return crate::common::not_understood(cx, from, &message);
        };
        // Ignore a duplicate or outdated request.
        if self.book.asked.get(&from).is_some_and(|last| *last >= number) {
            return;
        }
        let fenced = guard == Guard::FencingToken && cx.config().fencing;
        if fenced && token.is_none_or(|token| token < self.book.token) {
            return self.refuse(cx, from, number, token);
        }
        let Message::Sale(Sale::Buy { ticket, .. }) = message else {
            let answer = Sale::Left { number, ticket: self.book.sold + 1 };
            return self.answer(cx, Line { by: from, number, token, ticket: None }, answer);
        };
        if guard == Guard::CompareAndSet && ticket != self.book.sold + 1 {
            return self.refuse(cx, from, number, token);
        }
        self.answer(cx, Line { by: from, number, token, ticket: Some(ticket) }, Sale::Sold { number, ticket });
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer(line, answer): Timer) {
        let Line { by, token, .. } = line;
        cx.fact(Fact::Lease(match line.ticket {
            Some(ticket) => Told::Sold { ticket, by, token },
            None => Told::Looked { by, token },
        }));
        if line.ticket.is_some() {
            cx.measure("sold", 1);
        }
        cx.send(by, answer.into());
    }

    fn look(&self, _: &BoxOfficeConfig) -> Look {
        let lines = vec![
            ("sold", self.book.sold.to_string()),
            ("highest token", self.book.token.to_string()),
            ("rejected", self.refused.to_string()),
        ];
        Look { role: "open".into(), ready: true, lines, ..Look::default() }
    }

    fn timer_name(Timer(line, _): &Timer) -> &'static str {
        if line.ticket.is_some() { "sale written" } else { "token written" }
    }
}

impl Placeable for BoxOffice {
    const KIND: &'static str = "box-office";
    const TITLE: &'static str = "Box office";
    const ABOUT: &'static str =
        "Sells numbered tickets one at a time. It can reject stale fencing tokens and failed compare-and-set writes.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["buyer"];
    const METRICS: &'static [Metric] = &[Metric::count("sold"), Metric::count("refused")];
    const EVENTS: &'static [&'static str] = &["looked", "sold", "turned-away"];
    const ROLES: Option<&'static [&'static str]> = Some(&["open"]);
    fn machine() -> Machine {
        Machine {
            service: Dist::Constant(Micros(500)),
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(300),
            ..Machine::default()
        }
    }
}
