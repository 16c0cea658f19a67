//! A box office, the shared resource. It offers one ticket at a time, and each must be sold only once. A buyer's
//! request selects the [`Guard`] that protects the sale.

use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Disk, Dist, Machine, Micros, NodeId, SortedMap};

use super::protocol::{Guard, LeaseEvent, SaleMessage};

/// The maximum number of buyers whose last request is remembered. Duplicates from further buyers go undetected.
pub const MAX_BUYERS: usize = 4_096;

crate::config! {
    /// Settings of a box office.
    pub struct BoxOfficeConfig {
        /// Rejection of requests with stale fencing tokens.
        fencing: bool = true;
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct SalesLedger {
    /// The number of the last ticket sold.
    pub(super) last_ticket: u64,
    /// The highest fencing token seen. Requests with a lower one are stale.
    pub(super) max_token: u64,
    /// Each buyer's last request number.
    last_request: SortedMap<NodeId, u64>,
}

/// A disk write that records one accepted request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LedgerEntry {
    buyer: NodeId,
    request_id: u64,
    token: Option<u64>,
    /// The ticket sold, or `None` for a read.
    ticket: Option<u64>,
}

impl Disk for SalesLedger {
    type Write = LedgerEntry;
    fn apply(&mut self, entry: LedgerEntry) {
        self.last_ticket = self.last_ticket.max(entry.ticket.unwrap_or(0));
        self.max_token = self.max_token.max(entry.token.unwrap_or(0));
        if self.last_request.len() < MAX_BUYERS || self.last_request.contains_key(&entry.buyer) {
            self.last_request.insert(entry.buyer, entry.request_id);
        }
    }
}

/// Signals that a write is durable, and holds the reply to send.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer(LedgerEntry, SaleMessage);

#[derive(Clone, Debug, Hash)]
pub struct BoxOffice {
    /// The state including writes in flight to the disk.
    ledger: SalesLedger,
    rejected: u64,
}

impl BoxOffice {
    fn persist_and_reply(&mut self, cx: &mut Context<Self>, entry: LedgerEntry, reply: SaleMessage) {
        self.ledger.apply(entry);
        // Persist the token of a read too, so that older tokens are still rejected after a crash.
        cx.persist(entry, Some(Timer(entry, reply)));
    }

    fn reject(&mut self, cx: &mut Context<Self>, buyer: NodeId, request_id: u64, token: Option<u64>) {
        self.rejected += 1;
        cx.measure("refused", 1);
        cx.emit(Event::Lease(LeaseEvent::TurnedAway { by: buyer, token }));
        cx.send(buyer, SaleMessage::Refused { number: request_id }.into());
    }
}

impl Component for BoxOffice {
    type Message = Message;
    type Config = BoxOfficeConfig;
    type Disk = SalesLedger;
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, disk: &SalesLedger) -> Self {
        BoxOffice { ledger: disk.clone(), rejected: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Sale(
            SaleMessage::Look { number: request_id, token, guard }
            | SaleMessage::Buy { number: request_id, token, guard, .. },
        ) = message
        else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        // Ignore a duplicate or outdated request.
        if self.ledger.last_request.get(&from).is_some_and(|last| *last >= request_id) {
            return;
        }
        let is_fenced = guard == Guard::FencingToken && cx.config().fencing;
        if is_fenced && token.is_none_or(|token| token < self.ledger.max_token) {
            return self.reject(cx, from, request_id, token);
        }
        let Message::Sale(SaleMessage::Buy { ticket, .. }) = message else {
            let reply = SaleMessage::Left { number: request_id, ticket: self.ledger.last_ticket + 1 };
            return self.persist_and_reply(cx, LedgerEntry { buyer: from, request_id, token, ticket: None }, reply);
        };
        if guard == Guard::CompareAndSet && ticket != self.ledger.last_ticket + 1 {
            return self.reject(cx, from, request_id, token);
        }
        self.persist_and_reply(
            cx,
            LedgerEntry { buyer: from, request_id, token, ticket: Some(ticket) },
            SaleMessage::Sold { number: request_id, ticket },
        );
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer(entry, reply): Timer) {
        let LedgerEntry { buyer, token, .. } = entry;
        cx.emit(Event::Lease(match entry.ticket {
            Some(ticket) => LeaseEvent::Sold { ticket, by: buyer, token },
            None => LeaseEvent::Looked { by: buyer, token },
        }));
        if entry.ticket.is_some() {
            cx.measure("sold", 1);
        }
        cx.send(buyer, reply.into());
    }

    fn look(&self, _: &BoxOfficeConfig) -> Appearance {
        let lines = vec![
            ("sold", self.ledger.last_ticket.to_string()),
            ("highest token", self.ledger.max_token.to_string()),
            ("rejected", self.rejected.to_string()),
        ];
        Appearance { role: "open".into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(Timer(entry, _): &Timer) -> &'static str {
        if entry.ticket.is_some() { "sale written" } else { "token written" }
    }
}

impl ComponentKind for BoxOffice {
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
