//! Leases, which are locks that expire, and fencing tokens, which stop a holder that has not noticed the expiry.
//!
//! Leases, their terms and the allowance for clock drift follow Gray and Cheriton ("Leases: An Efficient Fault-Tolerant
//! Mechanism for Distributed File Cache Consistency", SOSP 1989). Fencing tokens follow Kleppmann ("How to do
//! distributed locking", 2016): each grant carries an increasing number, the holder sends it with every request, and
//! the resource rejects a number lower than one that it has seen.
//!
//! A holder counts the term on its own clock from when it *sent the request*. The service counts it on its own clock
//! from the grant, and adds the maximum drift between two clocks. So a holder whose clock stays within the bound never
//! considers its lease valid while another node holds the lock. No clock can help a holder that is paused between
//! checking the time and using the resource: only the token stops it. Reads must carry the token too, or a new holder
//! could read a value that the old holder is about to overwrite.
//!
//! A restarted service grants nothing for a whole term, because it does not know when its last lease expires.

use std::collections::VecDeque;

use crate::model::{Family, Form, Wire};
use crate::sim::{Disk, Micros, NodeId, Port};

/// The maximum length of the wait queue. Further requests are dropped and must be retried.
pub const WAITING: usize = 256;

crate::choice! {
    /// Where a lock service stores its last fencing token.
    pub enum Keeps {
        /// The lock service writes each token to disk before it grants the lease.
        Disk = "on-disk",
        /// Injected bug: the token is kept only in memory, so tokens start from 1 again after a restart.
        Memory = "in-memory",
    }
}

crate::choice! {
    /// How a shared resource is protected against concurrent updates.
    pub enum Guard {
        /// Injected bug: clients read and write with no concurrency control.
        Nothing = "nothing",
        /// A client acquires a lease first and relies on its own clock to detect expiry.
        Lease = "lease",
        /// A client acquires a lease and sends its fencing token, so the resource can reject stale requests.
        FencingToken = "fencing-token",
        /// Clients use no lock. A write is rejected if the value has changed since the client read it.
        CompareAndSet = "compare-and-set",
    }
}

/// A message between a lock service and its clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Requests or renews the lease.
    Request {
        /// An increasing request number, which identifies the request from which a grant's term is counted.
        number: u64,
    },
    /// Grants or renews the lease.
    Grant {
        /// The request's number.
        number: u64,
        /// The fencing token.
        token: u64,
        /// The lease duration, counted from when the request was sent.
        term: Micros,
    },
    /// Gives up the lease early.
    Release {
        token: u64,
        /// At least the number of every earlier request and below that of every later one, so that a delayed release
        /// cannot cancel a newer request that overtook it.
        number: u64,
    },
}

impl Wire for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Request { .. } => "Request",
            Message::Grant { .. } => "Grant",
            Message::Release { .. } => "Release",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Request { .. } => Form::Request,
            Message::Grant { .. } => Form::Accept,
            Message::Release { .. } => Form::Reply,
        }
    }
    fn bytes(&self) -> u32 {
        32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Request { .. } => Vec::new(),
            Message::Grant { token, term, .. } => vec![("token", token.to_string()), ("term", term.to_string())],
            Message::Release { token, .. } => vec![("token", token.to_string())],
        }
    }
}

/// A message between a buyer and the box office, which offers one ticket at a time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Sale {
    /// Reads the number of the next ticket.
    Look {
        /// The buyer's request number, which increases across incarnations.
        number: u64,
        /// The fencing token of the buyer's lease, if any.
        token: Option<u64>,
        /// The concurrency control to apply.
        guard: Guard,
    },
    /// The reply to `Look`, with the number of the next unsold ticket.
    Left {
        /// The request's number.
        number: u64,
        ticket: u64,
    },
    /// Buys a ticket.
    Buy {
        /// The buyer's request number, which increases across incarnations.
        number: u64,
        ticket: u64,
        /// The fencing token of the buyer's lease, if any.
        token: Option<u64>,
        /// The concurrency control to apply.
        guard: Guard,
    },
    /// Confirms a purchase.
    Sold {
        /// The request's number.
        number: u64,
        ticket: u64,
    },
    /// Rejects a request because its token is stale or the ticket is already sold.
    Refused {
        /// The request's number.
        number: u64,
    },
}

impl Wire for Sale {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Sale::Look { .. } => "Look",
            Sale::Left { .. } => "Left",
            Sale::Buy { .. } => "Buy",
            Sale::Sold { .. } => "Sold",
            Sale::Refused { .. } => "Refused",
        }
    }
    fn form(&self) -> Form {
        match self {
            Sale::Look { .. } | Sale::Buy { .. } => Form::Request,
            Sale::Left { .. } => Form::Reply,
            Sale::Sold { .. } => Form::Accept,
            Sale::Refused { .. } => Form::Refuse,
        }
    }
    fn bytes(&self) -> u32 {
        48
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields = Vec::new();
        if let Sale::Left { ticket, .. } | Sale::Buy { ticket, .. } | Sale::Sold { ticket, .. } = self {
            fields.push(("ticket", ticket.to_string()));
        }
        if let Sale::Look { token: Some(token), .. } | Sale::Buy { token: Some(token), .. } = self {
            fields.push(("token", token.to_string()));
        }
        fields
    }
}

/// An event for checks and the event log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Told {
    /// A service granted a lease.
    Granted { token: u64, to: NodeId },
    /// A buyer read the resource.
    Looked { by: NodeId, token: Option<u64> },
    /// A buyer wrote the resource by buying a ticket.
    Sold {
        ticket: u64,
        /// The buyer.
        by: NodeId,
        token: Option<u64>,
    },
    /// A buyer's request was rejected.
    TurnedAway {
        /// The buyer.
        by: NodeId,
        token: Option<u64>,
    },
}

impl Told {
    /// Every value that [`name`](Self::name) returns.
    pub(crate) const NAMES: &[&str] = &["granted", "looked", "sold", "turned-away"];

    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            Told::Granted { .. } => "granted",
            Told::Looked { .. } => "looked",
            Told::Sold { .. } => "sold",
            Told::TurnedAway { .. } => "turned-away",
        }
    }
    /// Describes the event, as a phrase that follows the node's name.
    pub fn sentence(&self) -> String {
        let under = |token: &Option<u64>| token.map_or(String::new(), |token| tr!(" with token {token}"));
        match self {
            Told::Granted { token, to } => tr!("grants the lease to {to} with token {token}"),
            Told::Looked { by, token } => tr!("serves a read from {by}{}", under(token)),
            Told::Sold { ticket, by, token } => tr!("sells ticket {ticket} to {by}{}", under(token)),
            Told::TurnedAway { by, token } => tr!("rejects a request from {by}{}", under(token)),
        }
    }
}

/// A lock service's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// The lease duration.
    pub term: Micros,
    /// The maximum drift of any clock, in parts per million.
    pub drift: u32,
    /// Where the last token is stored.
    pub keeps: Keeps,
}

impl Rules {
    /// Returns how long the service waits on its own clock before granting the lease to another client. It assumes the
    /// worst case, in which the holder's clock is slow by `drift` and its own is fast by `drift`.
    pub fn wait(&self) -> Micros {
        let drift = u64::from(self.drift.min(900_000));
        let (fast, slow) = (1_000_000 + drift, 1_000_000 - drift);
        Micros(self.term.0.saturating_mul(fast).div_ceil(slow))
    }
}

/// A service's disk: the last token issued.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct LastToken(pub u64);

impl Disk for LastToken {
    type Write = u64;
    fn apply(&mut self, token: u64) {
        self.0 = token;
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The token for the next grant is durable.
    Kept,
    /// The current lease has expired, or the waiting period after a restart has ended.
    Over,
}

/// The protocol state of a service that manages one lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Service {
    token: u64,
    holder: Option<NodeId>,
    /// The number of the last request granted.
    granted: u64,
    /// The next holder and its request number, while its token is being written to disk.
    next: Option<(NodeId, u64)>,
    waiting: VecDeque<(NodeId, u64)>,
    /// Whether a lease from an earlier incarnation may still be valid.
    quiet: bool,
    /// Events for the host to emit after each handler call.
    pub told: Vec<Told>,
}

impl Service {
    /// Starts or restarts a service from its disk. Call [`Service::start`] next.
    pub fn boot(disk: &LastToken) -> Service {
        let (token, quiet) = (disk.0, disk.0 > 0);
        Service { token, holder: None, granted: 0, next: None, waiting: VecDeque::new(), quiet, told: Vec::new() }
    }
    /// Starts the waiting period in which any lease from an earlier incarnation expires.
    pub fn start<P: Port<Message = Message, Timer = Timer, Write = u64>>(&mut self, port: &mut P, rules: &Rules) {
        if self.quiet {
            port.set(Timer::Over, rules.wait());
        }
    }
    /// Returns the current holder, if any, and the last token.
    pub fn holder(&self) -> (Option<NodeId>, u64) {
        (self.holder, self.token)
    }
    /// Returns the length of the wait queue.
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }
    /// Returns whether the service is waiting out leases from before its restart.
    pub fn quiet(&self) -> bool {
        self.quiet
    }

    /// Handles a lease request or release.
    pub fn on_message<P>(&mut self, port: &mut P, rules: &Rules, from: NodeId, message: &Message)
    where
        P: Port<Message = Message, Timer = Timer, Write = u64>,
    {
        match *message {
            Message::Request { number } if self.holder == Some(from) => self.grant(port, rules, from, number),
            Message::Request { number } => {
                if let Some(waits) = self.waiting.iter_mut().find(|(who, _)| *who == from) {
                    waits.1 = number;
                } else if self.next.is_none_or(|(who, _)| who != from) && self.waiting.len() < WAITING {
                    self.waiting.push_back((from, number));
                }
                self.next(port, rules);
            }
            Message::Release { token, number } if self.holder == Some(from) && self.token == token => {
                if number < self.granted {
                    return;
                }
                self.holder = None;
                port.cancel(&Timer::Over);
                self.next(port, rules);
            }
            Message::Release { .. } | Message::Grant { .. } => {}
        }
    }

    /// Handles an expired timer or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, rules: &Rules, timer: Timer)
    where
        P: Port<Message = Message, Timer = Timer, Write = u64>,
    {
        match timer {
            Timer::Kept => self.kept(port, rules),
            Timer::Over => {
                (self.holder, self.quiet) = (None, false);
                self.next(port, rules);
            }
        }
    }

    /// Starts a grant to the longest-waiting client if the lock is free.
    fn next<P: Port<Message = Message, Timer = Timer, Write = u64>>(&mut self, port: &mut P, rules: &Rules) {
        if self.holder.is_some() || self.quiet || self.next.is_some() {
            return;
        }
        let Some(next) = self.waiting.pop_front() else { return };
        self.next = Some(next);
        match rules.keeps {
            Keeps::Disk => port.persist(self.token + 1, Some(Timer::Kept)),
            Keeps::Memory => self.kept(port, rules),
        }
    }

    fn kept<P: Port<Message = Message, Timer = Timer, Write = u64>>(&mut self, port: &mut P, rules: &Rules) {
        let Some((to, number)) = self.next.take() else { return };
        self.token += 1;
        self.holder = Some(to);
        self.told.push(Told::Granted { token: self.token, to });
        self.grant(port, rules, to, number);
    }

    fn grant<P>(&mut self, port: &mut P, rules: &Rules, to: NodeId, number: u64)
    where
        P: Port<Message = Message, Timer = Timer, Write = u64>,
    {
        self.granted = number;
        port.send(to, Message::Grant { number, token: self.token, term: rules.term });
        port.set(Timer::Over, rules.wait());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;
    use crate::sim::Time;

    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);
    const RULES: Rules = Rules { term: Micros::secs(2), drift: 100_000, keeps: Keeps::Disk };

    type Serving = Desk<Message, Timer, u64>;

    fn granted(desk: &mut Serving, service: &mut Service) -> Vec<(u32, u64)> {
        for (_, done) in std::mem::take(&mut desk.writes) {
            service.on_timer(desk, &RULES, done.expect("a completion timer"));
        }
        let grant = |(to, message): (NodeId, Message)| match message {
            Message::Grant { token, .. } => Some((to.0, token)),
            _ => None,
        };
        desk.sent().into_iter().filter_map(grant).collect()
    }

    fn receive(desk: &mut Serving, service: &mut Service, from: NodeId, message: Message) -> Vec<(u32, u64)> {
        service.on_message(desk, &RULES, from, &message);
        granted(desk, service)
    }

    #[test]
    fn lease_passes_to_the_next_client_on_release_or_expiry() {
        let (mut desk, mut service) = (Serving::new(0), Service::boot(&LastToken(0)));
        let ask = Message::Request { number: 1 };
        assert_eq!(receive(&mut desk, &mut service, A, ask.clone()), [(1, 1)]);
        assert_eq!(receive(&mut desk, &mut service, B, ask.clone()), []);
        assert_eq!(receive(&mut desk, &mut service, B, ask.clone()), [], "B is already queued");
        assert_eq!(receive(&mut desk, &mut service, A, ask.clone()), [(1, 1)], "a renewal keeps the token");
        let back = Message::Release { token: 1, number: 1 };
        assert_eq!(receive(&mut desk, &mut service, A, back.clone()), [(2, 2)]);
        assert_eq!(receive(&mut desk, &mut service, A, back), [], "a stale release is ignored");
        assert_eq!(receive(&mut desk, &mut service, A, ask), []);
        let over = desk.timers.iter().find(|(timer, _)| *timer == Timer::Over).expect("the expiry timer is running").1;
        assert_eq!(over.since(Time::ZERO), RULES.wait());
        service.on_timer(&mut desk, &RULES, Timer::Over);
        assert_eq!(granted(&mut desk, &mut service), [(1, 3)]);
    }

    #[test]
    fn delayed_release_does_not_cancel_a_newer_request() {
        let (mut desk, mut service) = (Serving::new(0), Service::boot(&LastToken(0)));
        assert_eq!(receive(&mut desk, &mut service, A, Message::Request { number: 1 }), [(1, 1)]);
        assert_eq!(receive(&mut desk, &mut service, A, Message::Request { number: 5 }), [(1, 1)]);
        assert_eq!(receive(&mut desk, &mut service, A, Message::Release { token: 1, number: 4 }), []);
        assert_eq!(service.holder(), (Some(A), 1));
        receive(&mut desk, &mut service, A, Message::Release { token: 1, number: 6 });
        assert_eq!(service.holder(), (None, 1));
    }

    #[test]
    fn restarted_service_waits_a_term_and_continues_its_tokens() {
        let (mut desk, mut service) = (Serving::new(0), Service::boot(&LastToken(7)));
        service.start(&mut desk, &RULES);
        assert_eq!(receive(&mut desk, &mut service, A, Message::Request { number: 1 }), []);
        service.on_timer(&mut desk, &RULES, Timer::Over);
        assert_eq!(granted(&mut desk, &mut service), [(1, 8)]);
    }

    #[test]
    fn a_slow_holder_is_waited_for_by_a_fast_service() {
        // 2 s on a clock that is 10% slow are 2.22 s of real time, which are 2.44 s on a clock that is 10% fast.
        assert_eq!(RULES.wait(), Micros(2_444_445));
        assert_eq!(Rules { drift: 0, ..RULES }.wait(), Micros::secs(2));
        assert!(Rules { drift: u32::MAX, term: Micros(u64::MAX / 2), ..RULES }.wait() > Micros::secs(2));
    }
}
