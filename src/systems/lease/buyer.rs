//! A buyer, which repeatedly acquires the lock, reads the next ticket number, works and buys that ticket. It may be
//! paused between any two steps, and its clock may be wrong.

use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Disk, Dist, Look, Machine, Micros, NodeId, Time, Work};

use super::protocol::{Guard, Message as Lease, Sale};

crate::choice! {
    /// When a buyer checks that its lease has not expired.
    pub enum Looks {
        /// The buyer checks its lease only before it starts working.
        BeforeThinking = "before-thinking",
        /// The buyer checks its lease again just before it sends the write.
        BeforeBuying = "before-buying",
    }
}

crate::config! {
    /// Settings of a buyer.
    pub struct BuyerConfig {
        /// Mean rate of purchase attempts per second while the buyer is idle, or 0 for none.
        rate: f64 = 0.5, in 0.0, 1000.0, "1/s";
        /// Protection against concurrent purchases. A lease alone is unsafe, and none is an injected bug.
        guard: Guard = Guard::FencingToken, in 0, 0, "";
        /// Time spent working between reading the ticket number and buying the ticket.
        think: Micros = Micros::ms(400), in 0.0, 600.0, "";
        /// Point at which the buyer checks its lease against its own clock.
        looks: Looks = Looks::BeforeThinking, in 0, 0, "";
        /// Time to wait for a reply before retrying a lease request or abandoning a purchase.
        timeout: Micros = Micros::secs(1), in 0.001, 600.0, "";
    }
}

/// A buyer's disk: its incarnation number, so that no request number is reused after a restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Lives(u64);

impl Disk for Lives {
    type Write = u64;
    fn apply(&mut self, incarnation: u64) {
        self.0 = incarnation;
    }
}

/// The range of request numbers reserved for each incarnation, larger than any incarnation can use.
const IDS_PER_INCARNATION: u64 = 1 << 32;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Ready,
    Want,
    /// The work between the read and the write is finished.
    Thought,
    Unanswered,
}

/// The phase of a purchase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Doing {
    Nothing,
    WaitsForLease,
    Looks,
    Thinks { ticket: u64 },
    Buys,
}

/// A lease as its holder sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Held {
    pub(super) token: u64,
    /// The expiry time on the holder's clock.
    until: Time,
}

#[derive(Clone, Debug, Hash)]
pub struct Buyer {
    number: u64,
    pub(super) doing: Doing,
    /// The time of this purchase's first lease request.
    wanted: Time,
    asked: Time,
    renewed: bool,
    /// The number of this purchase's first lease request.
    first: u64,
    pub(super) held: Option<Held>,
    bought: u64,
    refused: u64,
    late: u64,
}

impl Buyer {
    fn schedule_next(cx: &mut Context<Self>) {
        // Poisson arrivals. The random number is consumed even at rate 0, to keep the stream aligned.
        let unit = cx.load_rng().unit();
        let rate = cx.config().rate;
        if rate > 0.0 {
            cx.set(Timer::Want, Micros::from_f64(-libm::log(1.0 - unit) / rate * 1e6));
        } else {
            cx.cancel(&Timer::Want);
        }
    }

    fn locks(cx: &Context<Self>) -> bool {
        matches!(cx.config().guard, Guard::Lease | Guard::FencingToken)
    }

    fn want(&mut self, cx: &mut Context<Self>) {
        if Buyer::locks(cx) {
            self.doing = Doing::WaitsForLease;
            (self.wanted, self.renewed, self.first) = (cx.now(), false, self.number + 1);
            self.request(cx);
        } else {
            self.look_for(cx);
        }
    }

    fn request(&mut self, cx: &mut Context<Self>) {
        self.number += 1;
        self.asked = cx.now();
        let number = self.number;
        self.ask(cx, "lock-service", Lease::Request { number }.into());
    }

    fn ask(&mut self, cx: &mut Context<Self>, kind: &'static str, message: Message) {
        let to = cx.peers_of(kind).next();
        if let Some(to) = to {
            cx.send(to, message);
        }
        cx.set(Timer::Unanswered, cx.config().timeout);
    }

    fn look_for(&mut self, cx: &mut Context<Self>) {
        self.doing = Doing::Looks;
        self.number += 1;
        let (number, token, guard) = (self.number, self.held.map(|held| held.token), cx.config().guard);
        self.ask(cx, "box-office", Sale::Look { number, token, guard }.into());
    }

    /// Abandons the purchase and returns true if the lease has expired by the local clock.
    fn too_late(&mut self, cx: &mut Context<Self>) -> bool {
        let late = self.held.is_some_and(|held| cx.now() >= held.until);
        if late {
            self.late += 1;
            cx.note("finds that its lease has expired and abandons the purchase");
            self.leave(cx);
        }
        late
    }

    fn buy(&mut self, cx: &mut Context<Self>, ticket: u64) {
        if cx.config().looks == Looks::BeforeBuying && self.too_late(cx) {
            return;
        }
        self.doing = Doing::Buys;
        self.number += 1;
        let (number, token, guard) = (self.number, self.held.map(|held| held.token), cx.config().guard);
        self.ask(cx, "box-office", Sale::Buy { number, ticket, token, guard }.into());
    }

    /// Ends the purchase, releases the lease and schedules the next purchase.
    fn leave(&mut self, cx: &mut Context<Self>) {
        if let Some(Held { token, .. }) = self.held.take()
            && let Some(service) = cx.peers_of("lock-service").next()
        {
            cx.send(service, Lease::Release { token, number: self.number }.into());
        }
        self.doing = Doing::Nothing;
        cx.cancel(&Timer::Unanswered);
        cx.cancel(&Timer::Thought);
        Buyer::schedule_next(cx);
    }

    fn on_grant(&mut self, cx: &mut Context<Self>, from: NodeId, number: u64, token: u64, term: Micros) {
        if self.doing != Doing::WaitsForLease || number < self.first {
            // This grant is for an obsolete request. Release it unless it is the lease in use.
            if self.held.is_none_or(|held| held.token != token) {
                cx.send(from, Lease::Release { token, number }.into());
            }
            return;
        }
        // To be safe, count a grant for an earlier request from the time of the first request.
        let since = if number == self.number { self.asked } else { self.wanted };
        // Much of the term may have passed in the queue. If so, renew the lease once before using it.
        if cx.now().since(since).0 > term.0 / 4 && !self.renewed {
            self.renewed = true;
            return self.request(cx);
        }
        self.held = Some(Held { token, until: since + term });
        cx.measure("waited", cx.now().since(self.wanted).0);
        if !self.too_late(cx) {
            self.look_for(cx);
        }
    }

    fn on_sale(&mut self, cx: &mut Context<Self>, sale: &Sale) {
        match (sale, self.doing) {
            (Sale::Left { number, ticket }, Doing::Looks) if *number == self.number => {
                cx.cancel(&Timer::Unanswered);
                if !self.too_late(cx) {
                    self.doing = Doing::Thinks { ticket: *ticket };
                    cx.set(Timer::Thought, cx.config().think);
                }
            }
            (Sale::Sold { number, ticket }, Doing::Buys) if *number == self.number => {
                self.bought += 1;
                cx.note(tr!("bought ticket {ticket}"));
                self.leave(cx);
            }
            (Sale::Refused { number }, Doing::Looks | Doing::Buys) if *number == self.number => {
                self.refused += 1;
                self.leave(cx);
            }
            _ => {}
        }
    }
}

impl Component for Buyer {
    type Message = Message;
    type Config = BuyerConfig;
    type Disk = Lives;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Lives) -> Self {
        // The buyer sends nothing until its incarnation number is durable.
        cx.persist(disk.0 + 1, Some(Timer::Ready));
        Buyer {
            number: (disk.0 + 1) * IDS_PER_INCARNATION,
            doing: Doing::Nothing,
            wanted: Time::ZERO,
            asked: Time::ZERO,
            renewed: false,
            first: 0,
            held: None,
            bought: 0,
            refused: 0,
            late: 0,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Lease(Lease::Grant { number, token, term }) => self.on_grant(cx, from, number, token, term),
            Message::Sale(sale) => self.on_sale(cx, &sale),
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match (timer, self.doing) {
            (Timer::Ready, _) => Buyer::schedule_next(cx),
            (Timer::Want, Doing::Nothing) => self.want(cx),
            (Timer::Thought, Doing::Thinks { ticket }) => self.buy(cx, ticket),
            (Timer::Unanswered, Doing::WaitsForLease) => self.request(cx),
            (Timer::Unanswered, Doing::Looks | Doing::Buys) => {
                cx.note("times out and abandons the purchase");
                self.leave(cx);
            }
            _ => {}
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        if self.doing == Doing::Nothing && !cx.is_set(&Timer::Ready) {
            Buyer::schedule_next(cx);
        }
    }

    fn look(&self, _: &BuyerConfig) -> Look {
        let role = match self.doing {
            Doing::Nothing => "idle",
            Doing::WaitsForLease => "waits for the lock",
            Doing::Looks => "looks",
            Doing::Thinks { .. } => "thinks",
            Doing::Buys => "buys",
        };
        let mut lines = vec![("bought", self.bought.to_string()), ("rejected", self.refused.to_string())];
        if let Some(held) = self.held {
            lines.push(("token", held.token.to_string()));
            lines.push(("lease expiry (local clock)", held.until.to_string()));
        }
        if self.late > 0 {
            lines.push(("expired leases detected", self.late.to_string()));
        }
        Look { role: role.into(), star: self.held.is_some(), ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Ready => "ready",
            Timer::Want => "next purchase",
            Timer::Thought => "work finished",
            Timer::Unanswered => "unanswered",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Buyer {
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
