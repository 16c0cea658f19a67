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

use crate::sim::{Micros, NodeId, Port, SkipIfDefault, SortedMap, Time};

use super::backoff::{Backoff, Jitter};
use super::balancing::{BalancingConfig, BalancingPolicy, BalancingRule, BreakerTransition, ServerSelector};
use super::request::{Message, RequestMeta};
use super::token_bucket::TokenBucket;

/// The maximum number of open calls. Further calls fail immediately.
pub const MAX_CALLS: usize = 1_000_000;
/// The maximum number of tracked attempts, including abandoned ones, whose responses still free a slot at their server.
/// Beyond it, the oldest is forgotten and its response counts as late.
pub const MAX_ATTEMPTS: usize = 2_000_000;
/// The maximum number of tokens that a ratio budget can accumulate.
const MAX_RATIO_TOKENS: u64 = 10;

crate::config! {
    /// Timeout, retry and hedging settings for outgoing requests.
    pub struct RpcConfig {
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
pub struct CallPolicy<'a> {
    /// The timeout and retry configuration.
    pub calling: &'a RpcConfig,
    pub rule: BalancingRule<'a>,
}

impl<'a> CallPolicy<'a> {
    pub fn new(policy: BalancingPolicy, balancing: &'a BalancingConfig, config: &'a RpcConfig) -> CallPolicy<'a> {
        CallPolicy { calling: config, rule: BalancingRule { policy, with: balancing, among: &[] } }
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
pub type RpcPort<'a> = dyn Port<Message = Message, Timer = Timer, Write = ()> + 'a;

/// The result of handling a call, message or timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallOutcome {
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
    meta: RequestMeta,
    /// A fixed target for the first attempt.
    first_server: Option<NodeId>,
    /// The eligible servers. Empty means all.
    eligible: SkipIfDefault<Vec<NodeId>>,
    failures: u32,
    /// The previous backoff delay.
    last_backoff: Micros,
    /// The outstanding attempts and their servers.
    outstanding: Vec<(u64, NodeId)>,
    tried: Vec<NodeId>,
}

impl Call {
    /// Returns the load-balancing rule, restricted to this call's eligible servers.
    fn rule<'a>(&'a self, policy: &CallPolicy<'a>) -> BalancingRule<'a> {
        BalancingRule { among: &self.eligible.0, ..policy.rule }
    }
}

/// An outstanding attempt: its call, its server and, for peak EWMA, its send time.
#[derive(Clone, Copy, Debug, Hash)]
struct Attempt {
    call_id: u64,
    to: NodeId,
    sent_at: SkipIfDefault<Option<Time>>,
    /// Whether it is the trial request of a half-open circuit breaker.
    is_trial: SkipIfDefault<bool>,
}

/// A caller's open calls and their attempts. The host forwards messages and timers to it.
#[derive(Clone, Debug, Default, Hash)]
pub struct RpcClient {
    /// The client-side load balancer.
    pub chooser: ServerSelector,
    calls: SortedMap<u64, Call>,
    attempts: SortedMap<u64, Attempt>,
    last_attempt: u64,
    budget: TokenBucket,
    /// Calls queued by backpressure, in FIFO order.
    queued: SkipIfDefault<VecDeque<u64>>,
}

impl RpcClient {
    /// Returns the number of open calls.
    pub fn open(&self) -> usize {
        self.calls.len()
    }
    /// Returns the number of attempts in flight to `to`.
    pub fn in_flight_to(&self, to: NodeId) -> usize {
        self.attempts.values().filter(|attempt| attempt.to == to).count()
    }
    /// Returns the number of calls queued by backpressure.
    pub fn queued(&self) -> usize {
        self.queued.0.len()
    }

    /// Starts a call with a unique `call_id`. The first attempt goes to `first_server` if that is given. The rule's
    /// `among` list is fixed for the lifetime of the call.
    pub fn start(
        &mut self,
        port: &mut RpcPort,
        policy: &CallPolicy,
        call_id: u64,
        mut meta: RequestMeta,
        first_server: Option<NodeId>,
    ) -> CallOutcome {
        if self.calls.len() >= MAX_CALLS {
            return CallOutcome::Refused(call_id);
        }
        let (config, now) = (policy.calling, port.now());
        if config.deadline.0 > 0 {
            let local = now + config.deadline;
            meta.deadline.0 = Some(meta.deadline.0.map_or(local, |inherited| inherited.min(local)));
        }
        if let Some(deadline) = meta.deadline.0 {
            port.set(Timer::Over(call_id), deadline.since(now));
        }
        if config.ratio > 0.0 {
            self.budget.deposit((config.ratio * 1000.0 + 0.5) as u64);
        }
        let (eligible, outstanding, tried) = (SkipIfDefault(policy.rule.among.to_vec()), Vec::new(), Vec::new());
        self.calls.insert(
            call_id,
            Call { meta, first_server, eligible, failures: 0, last_backoff: config.base, outstanding, tried },
        );
        if config.hedge.0 > 0 {
            port.set(Timer::Hedge(call_id), config.hedge);
        }
        self.send_attempt(port, policy, call_id)
    }

    /// Sends an attempt. If no server is available, the call is queued or fails.
    fn send_attempt(&mut self, port: &mut RpcPort, policy: &CallPolicy, call_id: u64) -> CallOutcome {
        let Some(call) = self.calls.get_mut(&call_id) else { return CallOutcome::Nothing };
        let now = port.now();
        let chosen = self.chooser.choose(call.rule(policy), call.meta.key, &call.tried, now, port.rng());
        let Some(to) = call.first_server.take().or(chosen) else {
            return self.queue_or_fail(port, policy, call_id);
        };
        self.last_attempt += 1;
        let attempt = self.last_attempt;
        call.outstanding.push((attempt, to));
        if !call.tried.contains(&to) {
            call.tried.push(to);
        }
        if self.attempts.len() >= MAX_ATTEMPTS {
            let oldest = self.attempts.keys().next().copied();
            oldest.and_then(|oldest| self.attempts.remove(&oldest));
        }
        let sent_at = SkipIfDefault((policy.rule.policy == BalancingPolicy::PeakEwma).then_some(now));
        let is_trial = self.chooser.sent(policy.rule.with, to, now);
        self.attempts.insert(attempt, Attempt { call_id, to, sent_at, is_trial: SkipIfDefault(is_trial) });
        if is_trial {
            port.note(tr!("circuit breaker for {to} is half-open: sending a trial request"));
        }
        let meta = RequestMeta { tied: SkipIfDefault(policy.calling.tied), ..call.meta };
        port.send(to, Message::Request { attempt, about: meta });
        if policy.calling.timeout.0 > 0 {
            port.set(Timer::Expired(attempt), policy.calling.timeout);
        }
        CallOutcome::Nothing
    }

    /// Queues a call if a server's window is full and the queue has space; otherwise fails it. Hedges are not queued.
    fn queue_or_fail(&mut self, port: &mut RpcPort, policy: &CallPolicy, call_id: u64) -> CallOutcome {
        let Some(call) = self.calls.get(&call_id).filter(|call| call.outstanding.is_empty()) else {
            return CallOutcome::Nothing;
        };
        if !self.chooser.is_full(call.rule(policy)) || self.queued() >= policy.calling.hold as usize {
            return self.finish(port, policy, call_id, CallOutcome::Refused(call_id));
        }
        self.queued.0.push_back(call_id);
        CallOutcome::Nothing
    }

    /// Sends the queued calls for which a server is available.
    fn send_queued(&mut self, port: &mut RpcPort, policy: &CallPolicy) {
        let now = port.now();
        while !self.queued.0.is_empty() && self.chooser.has_available(policy.rule, now) {
            let can_send = |queued_id: &u64| {
                self.calls.get(queued_id).is_none_or(|call| self.chooser.has_available(call.rule(policy), now))
            };
            let Some(next) = self.queued.0.iter().position(can_send).and_then(|index| self.queued.0.remove(index))
            else {
                return;
            };
            // A server is available, so there is no outcome yet.
            self.send_attempt(port, policy, next);
            if policy.calling.hedge.0 > 0 {
                port.set(Timer::Hedge(next), policy.calling.hedge);
            }
        }
    }

    /// Handles a message from a server.
    pub fn on_message(&mut self, port: &mut RpcPort, policy: &CallPolicy, message: &Message) -> CallOutcome {
        match *message {
            Message::Response { attempt } | Message::Miss { attempt } => self.on_response(port, policy, attempt, true),
            Message::Refused { attempt } => self.on_response(port, policy, attempt, false),
            Message::Begun { attempt } => self.on_begun(port, attempt),
            _ => CallOutcome::Nothing,
        }
    }

    /// Handles the start of a tied attempt: cancels the call's other attempts and its pending hedge.
    fn on_begun(&mut self, port: &mut RpcPort, attempt: u64) -> CallOutcome {
        let Some(call_id) = self.attempts.get(&attempt).map(|begun| begun.call_id) else { return CallOutcome::Nothing };
        let Some(call) = self.calls.get_mut(&call_id) else { return CallOutcome::Nothing };
        let (begun, others) = std::mem::take(&mut call.outstanding).into_iter().partition(|(id, _)| *id == attempt);
        call.outstanding = begun;
        port.cancel(&Timer::Hedge(call_id));
        self.cancel_attempts(port, others);
        CallOutcome::Begun(call_id)
    }

    /// Cancels these attempts at their servers.
    fn cancel_attempts(&mut self, port: &mut RpcPort, attempts: Vec<(u64, NodeId)>) {
        for (attempt, to) in attempts {
            port.cancel(&Timer::Expired(attempt));
            // The answered attempt has already been removed, so it gets no `Cancel`.
            if self.attempts.remove(&attempt).is_some() {
                self.chooser.done(to);
                port.send(to, Message::Cancel { attempt });
            }
        }
    }

    /// Handles a response (`succeeded`) or a rejection.
    fn on_response(&mut self, port: &mut RpcPort, policy: &CallPolicy, attempt: u64, succeeded: bool) -> CallOutcome {
        let Some(Attempt { call_id, to, sent_at, is_trial }) = self.attempts.remove(&attempt) else {
            return CallOutcome::Late;
        };
        self.chooser.done(to);
        let outcome = self.complete_attempt(port, policy, call_id, attempt, succeeded);
        if outcome != CallOutcome::Late {
            let sent_at = sent_at.0.filter(|_| succeeded);
            self.update_server_stats(port, policy, to, sent_at, is_trial.0, succeeded);
        }
        self.send_queued(port, policy);
        outcome
    }

    fn complete_attempt(
        &mut self,
        port: &mut RpcPort,
        policy: &CallPolicy,
        call_id: u64,
        attempt: u64,
        succeeded: bool,
    ) -> CallOutcome {
        if !self.calls.get(&call_id).is_some_and(|call| call.outstanding.iter().any(|(id, _)| *id == attempt)) {
            return CallOutcome::Late;
        }
        if policy.calling.timeout.0 > 0 {
            port.cancel(&Timer::Expired(attempt));
        }
        if succeeded {
            self.finish(port, policy, call_id, CallOutcome::Answered(call_id))
        } else {
            self.on_attempt_failed(port, policy, call_id, attempt)
        }
    }

    /// Updates a server's latency estimate and circuit breaker with the result of an attempt.
    fn update_server_stats(
        &mut self,
        port: &mut RpcPort,
        policy: &CallPolicy,
        to: NodeId,
        sent_at: Option<Time>,
        is_trial: bool,
        succeeded: bool,
    ) {
        let (balancing, now) = (policy.rule.with, port.now());
        if let Some(sent_at) = sent_at {
            self.chooser.record_latency(balancing, to, now, now.since(sent_at));
        }
        if !is_trial && self.chooser.is_half_open(to) {
            return;
        }
        match self.chooser.record_result(balancing, to, now, succeeded) {
            None => {}
            Some(BreakerTransition::Open(failures)) => {
                port.note(tr!("circuit breaker for {to} opened (consecutive failures: {failures})"));
            }
            Some(BreakerTransition::Closed) => port.note(tr!("circuit breaker for {to} closed")),
        }
    }

    pub fn on_timer(&mut self, port: &mut RpcPort, policy: &CallPolicy, timer: Timer) -> CallOutcome {
        match timer {
            Timer::Expired(attempt) => {
                let Some(Attempt { call_id, to, sent_at, is_trial }) = self.attempts.remove(&attempt) else {
                    return CallOutcome::Nothing;
                };
                self.chooser.done(to);
                if policy.calling.cancel {
                    port.send(to, Message::Cancel { attempt });
                }
                self.update_server_stats(port, policy, to, sent_at.0, is_trial.0, false);
                let outcome = match self.on_attempt_failed(port, policy, call_id, attempt) {
                    CallOutcome::Refused(call_id) => CallOutcome::Expired(call_id),
                    other => other,
                };
                self.send_queued(port, policy);
                outcome
            }
            Timer::Again(call_id) => self.send_extra_attempt(port, policy, call_id, CallOutcome::Retried),
            Timer::Hedge(call_id) => self.send_hedge(port, policy, call_id),
            Timer::Over(call_id) => self.finish(port, policy, call_id, CallOutcome::Expired(call_id)),
        }
    }

    /// Sends a hedge, or postpones it while all windows are full. A queued call's hedge delay starts when it is sent.
    fn send_hedge(&mut self, port: &mut RpcPort, policy: &CallPolicy, call_id: u64) -> CallOutcome {
        let now = port.now();
        // Hedging may have been disabled since. A zero delay would then reschedule this timer forever.
        if self.queued.0.contains(&call_id) || policy.calling.hedge == Micros::ZERO {
            return CallOutcome::Nothing;
        }
        let Some(call) = self.calls.get(&call_id) else { return CallOutcome::Nothing };
        let rule = call.rule(policy);
        if self.chooser.is_full(rule) && !self.chooser.has_available(rule, now) {
            port.set(Timer::Hedge(call_id), policy.calling.hedge);
            return CallOutcome::Nothing;
        }
        match self.take_retry_token(now, policy) {
            true => self.send_extra_attempt(port, policy, call_id, CallOutcome::Hedged),
            false => CallOutcome::Nothing,
        }
    }

    fn send_extra_attempt(
        &mut self,
        port: &mut RpcPort,
        policy: &CallPolicy,
        call_id: u64,
        outcome: CallOutcome,
    ) -> CallOutcome {
        if !self.calls.contains_key(&call_id) {
            return CallOutcome::Nothing;
        }
        match self.send_attempt(port, policy, call_id) {
            CallOutcome::Nothing => outcome,
            failed => failed,
        }
    }

    /// Handles a failed attempt. If no other attempt is outstanding, retries or fails the call.
    fn on_attempt_failed(
        &mut self,
        port: &mut RpcPort,
        policy: &CallPolicy,
        call_id: u64,
        attempt: u64,
    ) -> CallOutcome {
        let now = port.now();
        let Some(call) = self.calls.get_mut(&call_id) else { return CallOutcome::Nothing };
        call.outstanding.retain(|(id, _)| *id != attempt);
        if !call.outstanding.is_empty() {
            return CallOutcome::Nothing;
        }
        call.failures += 1;
        let (failures, last_backoff) = (call.failures, call.last_backoff);
        if failures > policy.calling.retries || !self.take_retry_token(now, policy) {
            return self.finish(port, policy, call_id, CallOutcome::Refused(call_id));
        }
        let backoff = Backoff { base: policy.calling.base, cap: policy.calling.cap };
        let delay = backoff.delay(policy.calling.backoff, failures, last_backoff, port.rng());
        if let Some(call) = self.calls.get_mut(&call_id) {
            call.last_backoff = delay;
        }
        if delay == Micros::ZERO {
            return self.send_extra_attempt(port, policy, call_id, CallOutcome::Retried);
        }
        port.set(Timer::Again(call_id), delay);
        CallOutcome::Nothing
    }

    /// Takes a token from the retry budget. Returns `false` if it is exhausted.
    fn take_retry_token(&mut self, now: Time, policy: &CallPolicy) -> bool {
        let RpcConfig { budget, ratio, .. } = *policy.calling;
        if budget == 0.0 && ratio == 0.0 {
            return true;
        }
        let rate = (budget * 1000.0 + 0.5) as u64;
        // The bucket holds one second of the rate, plus the allowance of the ratio budget.
        let capacity = rate.saturating_add(if ratio > 0.0 { MAX_RATIO_TOKENS * 1000 } else { 0 });
        self.budget.refill(now, rate, capacity);
        self.budget.take()
    }

    /// Abandons a call. Responses to its outstanding attempts count as late.
    pub fn give_up(&mut self, port: &mut RpcPort, policy: &CallPolicy, call_id: u64) {
        self.finish(port, policy, call_id, CallOutcome::Nothing);
    }

    fn finish(&mut self, port: &mut RpcPort, policy: &CallPolicy, call_id: u64, outcome: CallOutcome) -> CallOutcome {
        if let Some(call) = self.calls.remove(&call_id) {
            if policy.calling.cancel || policy.calling.tied {
                self.cancel_attempts(port, call.outstanding);
            } else {
                call.outstanding.iter().for_each(|(attempt, _)| port.cancel(&Timer::Expired(*attempt)));
            }
            if call.meta.deadline.0.is_some() {
                port.cancel(&Timer::Over(call_id));
            }
            if !self.queued.0.is_empty() {
                self.queued.0.retain(|queued_id| *queued_id != call_id);
            }
            port.cancel(&Timer::Hedge(call_id));
            port.cancel(&Timer::Again(call_id));
        }
        outcome
    }
}

#[cfg(test)]
mod tests;
