//! A buyer, which repeatedly acquires the lock, reads the next ticket number, works and buys that ticket. It may be
//! paused between any two steps, and its clock may be wrong.

use crate::common::incarnation::{IncarnationCounter, recover_counter};
use crate::common::schedule_poisson;
use crate::model::{ComponentKind, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, Component, Context, Dist, Machine, Micros, NodeId, Time, Work};

use super::protocol::{Guard, Message as LeaseMessage, SaleMessage};

const UNANSWERED_TIMER: TimerKind = TimerKind::named("unanswered");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[UNANSWERED_TIMER];

crate::choice! {
    /// When a buyer checks that its lease has not expired.
    pub enum ExpiryCheck {
        /// The buyer checks its lease only before it starts working.
        BeforeWork = "before-thinking",
        /// The buyer checks its lease again just before it sends the write.
        BeforeWrite = "before-buying",
    }
}

crate::config! {
    /// Settings of a buyer.
    pub struct BuyerConfig {
        /// Mean rate of purchase attempts per second while the buyer is idle, or 0 for none.
        rate: f64 = 0.5, in 0.0, 1000.0, "1/s";
        /// Protection against concurrent purchases. A lease alone is unsafe, and none is an injected bug.
        guard: Guard = Guard::FencingToken;
        /// Time spent working between reading the ticket number and buying the ticket.
        think: Micros = Micros::ms(400), in 0.0, 600.0;
        /// Point at which the buyer checks its lease against its own clock.
        looks: ExpiryCheck = ExpiryCheck::BeforeWork;
        /// Time to wait for a reply before retrying a lease request or abandoning a purchase.
        timeout: Micros = Micros::secs(1), in 0.001, 600.0;
    }
}

/// The range of request numbers reserved for each incarnation, larger than any incarnation can use.
const IDS_PER_INCARNATION: u64 = 1 << 32;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    IncarnationPersisted,
    NextPurchase,
    /// The work between the read and the write is finished.
    WorkDone,
    RequestTimeout,
}

/// The phase of a purchase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Phase {
    Idle,
    AcquiringLease,
    Reading,
    Working { ticket: u64 },
    Buying,
}

/// A lease as its holder sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct HeldLease {
    pub(super) token: u64,
    /// The expiry time on the holder's clock.
    expires_at: Time,
}

#[derive(Clone, Debug, Hash)]
pub struct Buyer {
    request_id: u64,
    pub(super) phase: Phase,
    /// The time of this purchase's first lease request.
    first_request_at: Time,
    last_request_at: Time,
    renewed: bool,
    /// The number of this purchase's first lease request.
    first_request_id: u64,
    pub(super) lease: Option<HeldLease>,
    bought: u64,
    rejected: u64,
    expired_leases: u64,
}

impl Buyer {
    fn schedule_next(cx: &mut Context<Self>) {
        let rate = cx.config().rate;
        schedule_poisson(cx, Timer::NextPurchase, rate);
    }

    fn uses_lease(cx: &Context<Self>) -> bool {
        matches!(cx.config().guard, Guard::Lease | Guard::FencingToken)
    }

    fn start_purchase(&mut self, cx: &mut Context<Self>) {
        if Buyer::uses_lease(cx) {
            self.phase = Phase::AcquiringLease;
            (self.first_request_at, self.renewed, self.first_request_id) = (cx.now(), false, self.request_id + 1);
            self.request_lease(cx);
        } else {
            self.read_ticket(cx);
        }
    }

    fn request_lease(&mut self, cx: &mut Context<Self>) {
        self.request_id += 1;
        self.last_request_at = cx.now();
        let request_id = self.request_id;
        self.send_request(cx, "lock-service", LeaseMessage::Request { number: request_id }.into());
    }

    fn send_request(&mut self, cx: &mut Context<Self>, kind: &'static str, message: Message) {
        let to = cx.peers_of(kind).next();
        if let Some(to) = to {
            cx.send(to, message);
        }
        cx.set(Timer::RequestTimeout, cx.config().timeout);
    }

    fn read_ticket(&mut self, cx: &mut Context<Self>) {
        self.phase = Phase::Reading;
        self.request_id += 1;
        let (request_id, token, guard) = (self.request_id, self.lease.map(|lease| lease.token), cx.config().guard);
        self.send_request(cx, "box-office", SaleMessage::Look { number: request_id, token, guard }.into());
    }

    /// Abandons the purchase and returns true if the lease has expired by the local clock.
    fn abort_if_expired(&mut self, cx: &mut Context<Self>) -> bool {
        let is_expired = self.lease.is_some_and(|lease| cx.now() >= lease.expires_at);
        if is_expired {
            self.expired_leases += 1;
            cx.note("finds that its lease has expired and abandons the purchase");
            self.finish_purchase(cx);
        }
        is_expired
    }

    fn buy(&mut self, cx: &mut Context<Self>, ticket: u64) {
        if cx.config().looks == ExpiryCheck::BeforeWrite && self.abort_if_expired(cx) {
            return;
        }
        self.phase = Phase::Buying;
        self.request_id += 1;
        let (request_id, token, guard) = (self.request_id, self.lease.map(|lease| lease.token), cx.config().guard);
        self.send_request(cx, "box-office", SaleMessage::Buy { number: request_id, ticket, token, guard }.into());
    }

    /// Ends the purchase, releases the lease and schedules the next purchase.
    fn finish_purchase(&mut self, cx: &mut Context<Self>) {
        if let Some(HeldLease { token, .. }) = self.lease.take()
            && let Some(service) = cx.peers_of("lock-service").next()
        {
            cx.send(service, LeaseMessage::Release { token, number: self.request_id }.into());
        }
        self.phase = Phase::Idle;
        cx.cancel(&Timer::RequestTimeout);
        cx.cancel(&Timer::WorkDone);
        Buyer::schedule_next(cx);
    }

    fn on_grant(&mut self, cx: &mut Context<Self>, from: NodeId, request_id: u64, token: u64, term: Micros) {
        if self.phase != Phase::AcquiringLease || request_id < self.first_request_id {
            // This grant is for an obsolete request. Release it unless it is the lease in use.
            if self.lease.is_none_or(|lease| lease.token != token) {
                cx.send(from, LeaseMessage::Release { token, number: request_id }.into());
            }
            return;
        }
        // To be safe, count a grant for an earlier request from the time of the first request.
        let term_start = if request_id == self.request_id { self.last_request_at } else { self.first_request_at };
        // Much of the term may have passed in the queue. If so, renew the lease once before using it.
        if cx.now().since(term_start).0 > term.0 / 4 && !self.renewed {
            self.renewed = true;
            return self.request_lease(cx);
        }
        self.lease = Some(HeldLease { token, expires_at: term_start + term });
        cx.measure("waited", cx.now().since(self.first_request_at).0);
        if !self.abort_if_expired(cx) {
            self.read_ticket(cx);
        }
    }

    fn on_sale(&mut self, cx: &mut Context<Self>, sale: &SaleMessage) {
        match (sale, self.phase) {
            (SaleMessage::Left { number: request_id, ticket }, Phase::Reading) if *request_id == self.request_id => {
                cx.cancel(&Timer::RequestTimeout);
                if !self.abort_if_expired(cx) {
                    self.phase = Phase::Working { ticket: *ticket };
                    cx.set(Timer::WorkDone, cx.config().think);
                }
            }
            (SaleMessage::Sold { number: request_id, ticket }, Phase::Buying) if *request_id == self.request_id => {
                self.bought += 1;
                cx.note(tr!("bought ticket {ticket}"));
                self.finish_purchase(cx);
            }
            (SaleMessage::Refused { number: request_id }, Phase::Reading | Phase::Buying)
                if *request_id == self.request_id =>
            {
                self.rejected += 1;
                self.finish_purchase(cx);
            }
            _ => {}
        }
    }
}

impl Component for Buyer {
    type Message = Message;
    type Config = BuyerConfig;
    type Disk = IncarnationCounter;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &IncarnationCounter) -> Self {
        let incarnation = recover_counter(cx, disk.0, 1) + 1;
        // The buyer sends nothing until its incarnation number is durable.
        cx.persist(incarnation, Some(Timer::IncarnationPersisted));
        Buyer {
            request_id: incarnation * IDS_PER_INCARNATION,
            phase: Phase::Idle,
            first_request_at: Time::ZERO,
            last_request_at: Time::ZERO,
            renewed: false,
            first_request_id: 0,
            lease: None,
            bought: 0,
            rejected: 0,
            expired_leases: 0,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Lease(LeaseMessage::Grant { number: request_id, token, term }) => {
                self.on_grant(cx, from, request_id, token, term)
            }
            Message::Sale(sale) => self.on_sale(cx, &sale),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match (timer, self.phase) {
            (Timer::IncarnationPersisted, _) => Buyer::schedule_next(cx),
            (Timer::NextPurchase, Phase::Idle) => self.start_purchase(cx),
            (Timer::WorkDone, Phase::Working { ticket }) => self.buy(cx, ticket),
            (Timer::RequestTimeout, Phase::AcquiringLease) => self.request_lease(cx),
            (Timer::RequestTimeout, Phase::Reading | Phase::Buying) => {
                cx.note("times out and abandons the purchase");
                self.finish_purchase(cx);
            }
            _ => {}
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        if self.phase == Phase::Idle && !cx.is_set(&Timer::IncarnationPersisted) {
            Buyer::schedule_next(cx);
        }
    }

    fn look(&self, _: &BuyerConfig) -> Appearance {
        let role = match self.phase {
            Phase::Idle => "idle",
            Phase::AcquiringLease => "waits for the lock",
            Phase::Reading => "looks",
            Phase::Working { .. } => "thinks",
            Phase::Buying => "buys",
        };
        let mut lines = vec![("bought", self.bought.to_string()), ("rejected", self.rejected.to_string())];
        if let Some(lease) = self.lease {
            lines.push(("token", lease.token.to_string()));
            lines.push(("lease expiry (local clock)", lease.expires_at.to_string()));
        }
        if self.expired_leases > 0 {
            lines.push(("expired leases detected", self.expired_leases.to_string()));
        }
        Appearance { role: role.into(), star: self.lease.is_some(), ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::IncarnationPersisted => "ready",
            Timer::NextPurchase => "next purchase",
            Timer::WorkDone => "work finished",
            Timer::RequestTimeout => UNANSWERED_TIMER.name,
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for Buyer {
    const KIND: &'static str = "buyer";
    const TITLE: &'static str = "Buyer";
    const ABOUT: &'static str = "Reads the next ticket number, works, then buys that ticket, optionally under a lease.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["lock-service", "box-office"];
    const METRICS: &'static [Metric] = &[Metric::duration("waited")];
    const ROLES: Option<&'static [&'static str]> = Some(&["idle", "waits for the lock", "looks", "thinks", "buys"]);
    fn machine() -> Machine {
        Machine { disk: Dist::Constant(Micros::ms(1)), ..Machine::default() }
    }
}
