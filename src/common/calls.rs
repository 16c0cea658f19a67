//! The client side of RPC: timeouts, retries, hedging, retry budgets, deadlines and backpressure.
//!
//! A call consists of attempts. An attempt that times out is abandoned and, if retries remain, repeated after a
//! backoff. A hedge is a concurrent second attempt, to another server if possible, sent when the response is slow (Dean
//! and Barroso, "The Tail at Scale", CACM 2013). A token bucket can limit retries and hedges to a rate or to a fraction
//! of calls. Without such a budget, retries sustain an overload after its trigger is gone (Bronson et al., "Metastable
//! Failures in Distributed Systems", HotOS 2021).
//!
//! A tied request goes to several servers. When one starts processing it, the other attempts are canceled. In the
//! paper, the servers notify each other; here they notify the caller, to which they are already linked.
//!
//! The deadline is sent with every attempt and propagated downstream, so that servers can skip expired work. If the
//! requests in flight per server are limited, calls queue here until a response frees a slot (backpressure).

use std::collections::VecDeque;

use crate::sim::{Later, Micros, NodeId, Port, Table, Time};

use super::backoff::{Backoff, Jitter};
use super::bucket::Bucket;
use super::choosing::{Chooser, Choosing, Policy, Rule, Turned};
use super::request::{About, Message};

/// The maximum number of open calls. Further calls fail immediately.
pub const MAX_CALLS: usize = 1_000_000;
/// The maximum number of tracked attempts, including abandoned ones, whose responses still free a slot at their server.
/// Beyond it, the oldest is forgotten and its response counts as late.
pub const MAX_ATTEMPTS: usize = 2_000_000;
/// The maximum number of tokens that a ratio budget can accumulate.
const SAVED: u64 = 10;

crate::config! {
    /// Timeout, retry and hedging settings for outgoing requests.
    pub struct Calling {
        /// The time to wait for the response to each attempt; 0 waits forever.
        timeout: Micros = Micros::ZERO, in 0, 86400, "";
        /// The maximum number of retries after the first attempt.
        retries: u32 = 0, in 0, 1000000, "";
        /// The backoff strategy, which sets the wait before each retry.
        backoff: Jitter = Jitter::None, in 0, 0, "";
        /// The base wait before a retry, which exponential backoff doubles with each failure.
        base: Micros = Micros::ms(100), in 0, 3600, "";
        /// The upper limit on exponential backoff.
        cap: Micros = Micros::secs(2), in 0, 86400, "";
        /// The time without a response after which a hedged request goes to another server; 0 disables hedging.
        hedge: Micros = Micros::ZERO, in 0, 86400, "";
        /// The retries and hedges allowed per second, in addition to `retry_ratio`; unlimited if both are 0.
        budget: f64 = 0.0, in 0.0, 100000.0, "1/s";
        later:
        /// The retries and hedges allowed per request (0.1 is 10%), on top of `retry_budget`; unlimited if both are 0.
        ratio: f64 = 0.0, in 0.0, 100.0, "";
        /// The total time allowed for a request, including retries, which is propagated to servers; 0 for no deadline.
        deadline: Micros = Micros::ZERO, in 0, 86400, "";
        /// The maximum number of requests queued because of `max_in_flight`. Further requests fail immediately.
        hold: u32 = 1000, in 0, 1000000, "";
        /// Whether to cancel attempts that are no longer needed, because another has succeeded or they have timed out.
        cancel: bool = false, in 0, 0, "";
        /// Whether to tie requests: as soon as one server starts on its copy, the other copies are canceled.
        tied: bool = false, in 0, 0, "";
    }
}

/// The policy for calls: the retry settings and the load-balancing rule.
#[derive(Clone, Copy, Debug)]
pub struct Manner<'a> {
    pub calling: &'a Calling,
    pub rule: Rule<'a>,
}

impl<'a> Manner<'a> {
    pub fn new(policy: Policy, choosing: &'a Choosing, calling: &'a Calling) -> Manner<'a> {
        Manner { calling, rule: Rule { policy, with: choosing, among: &[] } }
    }
}

/// The timers of calls and attempts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// An attempt's timeout.
    Expired(u64),
    /// The end of a call's retry backoff.
    Again(u64),
    /// The end of a call's hedge delay.
    Hedge(u64),
    /// The deadline of a call.
    Over(u64),
}

impl Timer {
    pub fn name(&self) -> &'static str {
        match self {
            Timer::Expired(_) => "timeout",
            Timer::Again(_) => "retry",
            Timer::Hedge(_) => "hedge",
            Timer::Over(_) => "deadline",
        }
    }
}

/// The caller's port. A trait object rather than a generic, because each instantiation would enlarge the download.
pub type Host<'a> = dyn Port<Message = Message, Timer = Timer, Write = ()> + 'a;

/// The result of handling a call, message or timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Nothing to report to the host.
    Nothing,
    /// A call was answered.
    Answered(u64),
    /// A call failed permanently: its last attempt was rejected, or no server is available.
    Refused(u64),
    /// A call failed permanently: its last attempt timed out, or its deadline passed.
    Expired(u64),
    /// A response arrived for an abandoned attempt.
    Late,
    /// A retry was sent.
    Retried,
    /// A hedge was sent.
    Hedged,
    /// A server started processing a tied call.
    Begun(u64),
}

#[derive(Clone, Debug, Hash)]
struct Call {
    about: About,
    /// A fixed target for the first attempt.
    first: Option<NodeId>,
    /// The eligible servers. Empty means all.
    among: Later<Vec<NodeId>>,
    /// Failures so far.
    failures: u32,
    /// The previous backoff delay.
    waited: Micros,
    /// The outstanding attempts and their servers.
    open: Vec<(u64, NodeId)>,
    asked: Vec<NodeId>,
}

impl Call {
    /// Returns the load-balancing rule, restricted to this call's eligible servers.
    fn rule<'a>(&'a self, manner: &Manner<'a>) -> Rule<'a> {
        Rule { among: &self.among.0, ..manner.rule }
    }
}

/// An outstanding attempt: its call, its server and, for peak EWMA, its send time.
#[derive(Clone, Copy, Debug, Hash)]
struct Attempt {
    call: u64,
    to: NodeId,
    at: Later<Option<Time>>,
    /// Whether it is the trial request of a half-open circuit breaker.
    trial: Later<bool>,
}

/// A caller's open calls and their attempts. The host forwards messages and timers to it.
#[derive(Clone, Debug, Default, Hash)]
pub struct Calls {
    /// The client-side load balancer.
    pub chooser: Chooser,
    calls: Table<u64, Call>,
    attempts: Table<u64, Attempt>,
    last: u64,
    budget: Bucket,
    /// Calls queued by backpressure, in FIFO order.
    held: Later<VecDeque<u64>>,
}

impl Calls {
    pub fn open(&self) -> usize {
        self.calls.len()
    }
    /// Returns the number of attempts in flight to `to`.
    pub fn under_way_to(&self, to: NodeId) -> usize {
        self.attempts.values().filter(|attempt| attempt.to == to).count()
    }
    /// Returns the number of calls queued by backpressure.
    pub fn held(&self) -> usize {
        self.held.0.len()
    }

    /// Starts a call with a unique `number`. The first attempt goes to `first` if that is given. The rule's `among`
    /// list is fixed for the lifetime of the call.
    pub fn start(
        &mut self,
        port: &mut Host,
        manner: &Manner,
        number: u64,
        mut about: About,
        first: Option<NodeId>,
    ) -> Outcome {
        if self.calls.len() >= MAX_CALLS {
            return Outcome::Refused(number);
        }
        let (calling, now) = (manner.calling, port.now());
        if calling.deadline.0 > 0 {
            let own = now + calling.deadline;
            about.deadline.0 = Some(about.deadline.0.map_or(own, |given| given.min(own)));
        }
        if let Some(deadline) = about.deadline.0 {
            port.set(Timer::Over(number), deadline.since(now));
        }
        if calling.ratio > 0.0 {
            self.budget.give((calling.ratio * 1000.0 + 0.5) as u64);
        }
        let (among, open, asked) = (Later(manner.rule.among.to_vec()), Vec::new(), Vec::new());
        self.calls.insert(number, Call { about, first, among, failures: 0, waited: calling.base, open, asked });
        if calling.hedge.0 > 0 {
            port.set(Timer::Hedge(number), calling.hedge);
        }
        self.attempt(port, manner, number)
    }

    /// Sends an attempt. If no server is available, the call is queued or fails.
    fn attempt(&mut self, port: &mut Host, manner: &Manner, number: u64) -> Outcome {
        let Some(call) = self.calls.get_mut(&number) else { return Outcome::Nothing };
        let now = port.now();
        let chosen = self.chooser.choose(call.rule(manner), call.about.key, &call.asked, now, port.rng());
        let Some(to) = call.first.take().or(chosen) else {
            return self.hold(port, manner, number);
        };
        self.last += 1;
        let attempt = self.last;
        call.open.push((attempt, to));
        if !call.asked.contains(&to) {
            call.asked.push(to);
        }
        if self.attempts.len() >= MAX_ATTEMPTS {
            let oldest = self.attempts.keys().next().copied();
            oldest.and_then(|oldest| self.attempts.remove(&oldest));
        }
        let at = Later((manner.rule.policy == Policy::PeakEwma).then_some(now));
        let trial = self.chooser.sent(manner.rule.with, to, now);
        self.attempts.insert(attempt, Attempt { call: number, to, at, trial: Later(trial) });
        if trial {
            port.note(tr!("circuit breaker for {to} is half-open: sending a trial request"));
        }
        let about = About { tied: Later(manner.calling.tied), ..call.about };
        port.send(to, Message::Request { attempt, about });
        if manner.calling.timeout.0 > 0 {
            port.set(Timer::Expired(attempt), manner.calling.timeout);
        }
        Outcome::Nothing
    }

    /// Queues a call if a server's window is full and the queue has space; otherwise fails it. Hedges are not queued.
    fn hold(&mut self, port: &mut Host, manner: &Manner, number: u64) -> Outcome {
        let Some(call) = self.calls.get(&number).filter(|call| call.open.is_empty()) else { return Outcome::Nothing };
        if !self.chooser.is_full(call.rule(manner)) || self.held() >= manner.calling.hold as usize {
            return self.end(port, manner, number, Outcome::Refused(number));
        }
        self.held.0.push_back(number);
        Outcome::Nothing
    }

    /// Sends the queued calls for which a server is available.
    fn send_queued(&mut self, port: &mut Host, manner: &Manner) {
        let now = port.now();
        while !self.held.0.is_empty() && self.chooser.may(manner.rule, now) {
            let may = |held: &u64| self.calls.get(held).is_none_or(|call| self.chooser.may(call.rule(manner), now));
            let Some(next) = self.held.0.iter().position(may).and_then(|place| self.held.0.remove(place)) else {
                return;
            };
            // A server is available, so there is no outcome yet.
            self.attempt(port, manner, next);
            if manner.calling.hedge.0 > 0 {
                port.set(Timer::Hedge(next), manner.calling.hedge);
            }
        }
    }

    /// Handles a message from a server.
    pub fn on_message(&mut self, port: &mut Host, manner: &Manner, message: &Message) -> Outcome {
        match *message {
            Message::Response { attempt } | Message::Miss { attempt } => self.on_answer(port, manner, attempt, true),
            Message::Refused { attempt } => self.on_answer(port, manner, attempt, false),
            Message::Begun { attempt } => self.on_begun(port, attempt),
            _ => Outcome::Nothing,
        }
    }

    /// Handles the start of a tied attempt: cancels the call's other attempts and its pending hedge.
    fn on_begun(&mut self, port: &mut Host, attempt: u64) -> Outcome {
        let Some(number) = self.attempts.get(&attempt).map(|begun| begun.call) else { return Outcome::Nothing };
        let Some(call) = self.calls.get_mut(&number) else { return Outcome::Nothing };
        let (begun, others) = std::mem::take(&mut call.open).into_iter().partition(|(open, _)| *open == attempt);
        call.open = begun;
        port.cancel(&Timer::Hedge(number));
        self.cancel_attempts(port, others);
        Outcome::Begun(number)
    }

    /// Cancels these attempts at their servers.
    fn cancel_attempts(&mut self, port: &mut Host, attempts: Vec<(u64, NodeId)>) {
        for (attempt, to) in attempts {
            port.cancel(&Timer::Expired(attempt));
            // The answered attempt has already been removed, so it gets no `Cancel`.
            if self.attempts.remove(&attempt).is_some() {
                self.chooser.done(to);
                port.send(to, Message::Cancel { attempt });
            }
        }
    }

    /// Handles a response (`done`) or a rejection.
    fn on_answer(&mut self, port: &mut Host, manner: &Manner, attempt: u64, done: bool) -> Outcome {
        let Some(Attempt { call, to, at, trial }) = self.attempts.remove(&attempt) else { return Outcome::Late };
        self.chooser.done(to);
        let outcome = self.answer(port, manner, call, attempt, done);
        if outcome != Outcome::Late {
            let at = at.0.filter(|_| done);
            self.learn(port, manner, to, at, trial.0, done);
        }
        self.send_queued(port, manner);
        outcome
    }

    fn answer(&mut self, port: &mut Host, manner: &Manner, number: u64, attempt: u64, done: bool) -> Outcome {
        if !self.calls.get(&number).is_some_and(|call| call.open.iter().any(|(open, _)| *open == attempt)) {
            return Outcome::Late;
        }
        if manner.calling.timeout.0 > 0 {
            port.cancel(&Timer::Expired(attempt));
        }
        if done {
            self.end(port, manner, number, Outcome::Answered(number))
        } else {
            self.fail(port, manner, number, attempt)
        }
    }

    /// Updates a server's latency estimate and circuit breaker with the result of an attempt.
    fn learn(&mut self, port: &mut Host, manner: &Manner, to: NodeId, at: Option<Time>, trial: bool, succeeded: bool) {
        let (with, now) = (manner.rule.with, port.now());
        if let Some(at) = at {
            self.chooser.took(with, to, now, now.since(at));
        }
        if !trial && self.chooser.is_half_open(to) {
            return;
        }
        match self.chooser.judge(with, to, now, succeeded) {
            None => {}
            Some(Turned::Open(failures)) => {
                port.note(tr!("circuit breaker for {to} opened (consecutive failures: {failures})"));
            }
            Some(Turned::Closed) => port.note(tr!("circuit breaker for {to} closed")),
        }
    }

    pub fn on_timer(&mut self, port: &mut Host, manner: &Manner, timer: Timer) -> Outcome {
        match timer {
            Timer::Expired(attempt) => {
                let Some(Attempt { call, to, at, trial }) = self.attempts.remove(&attempt) else {
                    return Outcome::Nothing;
                };
                self.chooser.done(to);
                if manner.calling.cancel {
                    port.send(to, Message::Cancel { attempt });
                }
                self.learn(port, manner, to, at.0, trial.0, false);
                let outcome = match self.fail(port, manner, call, attempt) {
                    Outcome::Refused(number) => Outcome::Expired(number),
                    other => other,
                };
                self.send_queued(port, manner);
                outcome
            }
            Timer::Again(number) => self.second(port, manner, number, Outcome::Retried),
            Timer::Hedge(number) => self.hedge(port, manner, number),
            Timer::Over(number) => self.end(port, manner, number, Outcome::Expired(number)),
        }
    }

    /// Sends a hedge, or postpones it while all windows are full. A queued call's hedge delay starts when it is sent.
    fn hedge(&mut self, port: &mut Host, manner: &Manner, number: u64) -> Outcome {
        let now = port.now();
        // Hedging may have been disabled since. A zero delay would then reschedule this timer forever.
        if self.held.0.contains(&number) || manner.calling.hedge == Micros::ZERO {
            return Outcome::Nothing;
        }
        let Some(call) = self.calls.get(&number) else { return Outcome::Nothing };
        let rule = call.rule(manner);
        if self.chooser.is_full(rule) && !self.chooser.may(rule, now) {
            port.set(Timer::Hedge(number), manner.calling.hedge);
            return Outcome::Nothing;
        }
        match self.take_retry_token(now, manner) {
            true => self.second(port, manner, number, Outcome::Hedged),
            false => Outcome::Nothing,
        }
    }

    fn second(&mut self, port: &mut Host, manner: &Manner, number: u64, told: Outcome) -> Outcome {
        if !self.calls.contains_key(&number) {
            return Outcome::Nothing;
        }
        match self.attempt(port, manner, number) {
            Outcome::Nothing => told,
            failed => failed,
        }
    }

    /// Handles a failed attempt. If no other attempt is outstanding, retries or fails the call.
    fn fail(&mut self, port: &mut Host, manner: &Manner, number: u64, attempt: u64) -> Outcome {
        let now = port.now();
        let Some(call) = self.calls.get_mut(&number) else { return Outcome::Nothing };
        call.open.retain(|(open, _)| *open != attempt);
        if !call.open.is_empty() {
            return Outcome::Nothing;
        }
        call.failures += 1;
        let (failures, waited) = (call.failures, call.waited);
        if failures > manner.calling.retries || !self.take_retry_token(now, manner) {
            return self.end(port, manner, number, Outcome::Refused(number));
        }
        let backoff = Backoff { base: manner.calling.base, cap: manner.calling.cap };
        let wait = backoff.wait(manner.calling.backoff, failures, waited, port.rng());
        if let Some(call) = self.calls.get_mut(&number) {
            call.waited = wait;
        }
        if wait == Micros::ZERO {
            return self.second(port, manner, number, Outcome::Retried);
        }
        port.set(Timer::Again(number), wait);
        Outcome::Nothing
    }

    /// Takes a token from the retry budget. Returns `false` if it is exhausted.
    fn take_retry_token(&mut self, now: Time, manner: &Manner) -> bool {
        let Calling { budget, ratio, .. } = *manner.calling;
        if budget == 0.0 && ratio == 0.0 {
            return true;
        }
        let rate = (budget * 1000.0 + 0.5) as u64;
        // The bucket holds one second of the rate, plus the allowance of the ratio budget.
        let capacity = rate.saturating_add(if ratio > 0.0 { SAVED * 1000 } else { 0 });
        self.budget.gain(now, rate, capacity);
        self.budget.take()
    }

    /// Abandons a call. Responses to its outstanding attempts count as late.
    pub fn give_up(&mut self, port: &mut Host, manner: &Manner, number: u64) {
        self.end(port, manner, number, Outcome::Nothing);
    }

    fn end(&mut self, port: &mut Host, manner: &Manner, number: u64, outcome: Outcome) -> Outcome {
        if let Some(call) = self.calls.remove(&number) {
            if manner.calling.cancel || manner.calling.tied {
                self.cancel_attempts(port, call.open);
            } else {
                call.open.iter().for_each(|(attempt, _)| port.cancel(&Timer::Expired(*attempt)));
            }
            if call.about.deadline.0.is_some() {
                port.cancel(&Timer::Over(number));
            }
            if !self.held.0.is_empty() {
                self.held.0.retain(|held| *held != number);
            }
            port.cancel(&Timer::Hedge(number));
            port.cancel(&Timer::Again(number));
        }
        outcome
    }
}

#[cfg(test)]
mod tests;
