//! Which servers may get requests: the limits on ejection, and the failover of the nearest policy.
//!
//! The limits follow Envoy. A server is ejected only if the ejected share stays within `max_ejection_percent`. If the
//! healthy share falls below `panic_threshold`, ejections and failed health checks are ignored, so that the last servers
//! do not get all the load.
//!
//! The nearest policy suspects a server after consecutive failures, and then sends it only an occasional trial request.
//! Unlike a circuit breaker, suspicion never fails a call: if every server is suspected, all of them get requests.

use crate::sim::{NodeId, Time};

use super::{BalancingConfig, BalancingRule, Server, ServerSelector};

/// The consecutive failures after which the nearest policy avoids a server.
const FAILURES_BEFORE_FAILOVER: u32 = 3;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Suspicion {
    failures: u32,
    next_trial_at: Time,
}

impl Suspicion {
    fn is_active(&self, now: Time) -> bool {
        self.next_trial_at > now
    }

    /// Starts the wait for the next trial request, if the server is suspected.
    pub fn postpone_trial(&mut self, config: &BalancingConfig, now: Time) {
        if self.failures >= FAILURES_BEFORE_FAILOVER {
            self.next_trial_at = now + config.open;
        }
    }
}

fn is_below_threshold(config: &BalancingConfig, healthy: usize, all: usize) -> bool {
    healthy * 100 < all * config.panic_threshold as usize
}

impl ServerSelector {
    /// Reports the result of an attempt under the nearest policy. Returns whether the server has just become suspected.
    pub(crate) fn record_health(&mut self, config: &BalancingConfig, id: NodeId, now: Time, succeeded: bool) -> bool {
        let Some(index) = self.index_of(id).filter(|_| self.servers.len() > 1) else { return false };
        let suspicion = &mut self.servers[index].suspicion.0;
        if succeeded {
            *suspicion = Suspicion::default();
        } else {
            suspicion.failures = suspicion.failures.saturating_add(1);
            suspicion.postpone_trial(config, now);
        }
        suspicion.failures == FAILURES_BEFORE_FAILOVER
    }

    /// Returns whether so few servers are healthy that ejections are ignored.
    pub(crate) fn is_panicking(&self, config: &BalancingConfig, now: Time) -> bool {
        let healthy = || self.servers.iter().filter(|server| !server.is_ejected(config, now)).count();
        config.panic_threshold > 0
            && (self.ignores_checks.0 || is_below_threshold(config, healthy(), self.servers.len()))
    }

    /// Counts the members that fail their health checks toward the panic threshold. Returns whether they get requests anyway.
    pub(crate) fn count_failed_checks(
        &mut self,
        config: &BalancingConfig,
        members: &mut dyn Iterator<Item = NodeId>,
        fails_checks: &dyn Fn(NodeId) -> bool,
        now: Time,
    ) -> bool {
        self.ignores_checks.0 = false;
        if config.panic_threshold == 0 {
            return false;
        }
        let (failing, passing): (Vec<_>, Vec<_>) = members.partition(|id| fails_checks(*id));
        let is_ejected = |id| self.index_of(id).is_some_and(|index| self.servers[index].is_ejected(config, now));
        let healthy = passing.iter().filter(|id| !is_ejected(**id)).count();
        self.ignores_checks.0 =
            !failing.is_empty() && is_below_threshold(config, healthy, failing.len() + passing.len());
        self.ignores_checks.0
    }

    pub(super) fn may_eject_another(&self, config: &BalancingConfig) -> bool {
        (self.open() + 1) * 100 <= self.servers.len() * config.max_ejection_percent as usize
    }

    /// Returns a test of whether a server can take a request now.
    pub(super) fn availability<'a>(&self, rule: BalancingRule<'a>, now: Time) -> impl Fn(&Server) -> bool + use<'a> {
        let is_panicking = self.is_panicking(rule.with, now);
        let is_admitted =
            move |server: &Server| rule.is_eligible(server) && (is_panicking || !server.is_ejected(rule.with, now));
        let is_trusted = move |server: &Server| !server.suspicion.0.is_active(now) && server.connections.0 != Some(0);
        let avoids_suspects = rule.policy == super::BalancingPolicy::Nearest
            && self.servers.iter().any(|server| is_admitted(server) && is_trusted(server));
        move |server| is_admitted(server) && server.has_capacity(rule.with) && (!avoids_suspects || is_trusted(server))
    }

    /// Keeps the nearest candidates. If all are suspected, it keeps them all, because any may be the first to recover.
    pub(super) fn keep_nearest(&self, candidates: &mut Vec<usize>, now: Time) {
        let servers = candidates.iter().map(|index| &self.servers[*index]);
        let trusted = servers.filter(|server| !server.suspicion.0.is_active(now));
        if let Some(shortest) = trusted.map(|server| server.distance.0).min() {
            candidates.retain(|index| self.servers[*index].distance.0 == shortest);
        }
    }
}
