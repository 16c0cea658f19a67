//! A load balancer's active health checks, as in HAProxy (`inter`, `fall`, `rise`).
//!
//! Every backend is probed once per interval, and a probe fails if the next one is due before its reply, or at once if
//! its connection is refused. A backend starts healthy, but until it has passed a probe, one failure takes it out. A probe
//! needs no thread, so a server that is only slow, or that returns errors, passes.

use crate::sim::{NodeId, SortedMap, Unhashed};

/// The consecutive results that change a backend's state.
#[derive(Clone, Copy)]
pub(super) struct Thresholds {
    pub unhealthy: u32,
    pub healthy: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Backend {
    is_out: bool,
    is_awaited: bool,
    /// The consecutive results that contradict its state.
    streak: u32,
    has_ever_passed: Unhashed<bool>,
}

impl Backend {
    fn record(&mut self, has_passed: bool, thresholds: Thresholds) {
        self.is_awaited = false;
        self.streak = if has_passed == self.is_out { self.streak + 1 } else { 0 };
        self.has_ever_passed.0 |= has_passed;
        let failures = if self.has_ever_passed.0 { thresholds.unhealthy } else { 1 };
        let needed = if self.is_out { thresholds.healthy } else { failures };
        if self.streak >= needed {
            self.is_out = !self.is_out;
            self.streak = 0;
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub(super) struct HealthChecks {
    round: u32,
    backends: SortedMap<NodeId, Backend>,
}

impl HealthChecks {
    /// Fails the unanswered probes, and returns the number of the round that the caller must now send to `backends`.
    pub fn start_round(&mut self, backends: &[NodeId], thresholds: Thresholds) -> u32 {
        self.backends.retain(|id, _| backends.contains(id));
        for id in backends {
            let backend = self.backends.or_default(*id);
            if backend.is_awaited {
                backend.record(false, thresholds);
            }
            backend.is_awaited = true;
        }
        self.round = self.round.wrapping_add(1);
        self.round
    }

    pub fn on_reply(&mut self, from: NodeId, round: u32, has_passed: bool, thresholds: Thresholds) {
        if let Some(backend) = self.backends.get_mut(&from)
            && backend.is_awaited
            && round == self.round
        {
            backend.record(has_passed, thresholds);
        }
    }

    pub fn is_out(&self, id: NodeId) -> bool {
        self.backends.get(&id).is_some_and(|backend| backend.is_out)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_consecutive_and_timely_results_change_the_state() {
        let thresholds = Thresholds { unhealthy: 3, healthy: 2 };
        // A probe is answered (+), answered twice (2), answered late (l) or lost (-).
        for (probes, is_out) in [
            ("+--", false),
            ("+---", true),
            ("+--+--", false),
            ("+lll", true),
            ("+---2", true),
            ("+---+-+", true),
            ("+---++", false),
            ("", false),
            ("-", true),
            ("-++--", false),
        ] {
            let server = NodeId(1);
            let mut checks = HealthChecks::default();
            for probe in probes.chars().chain(['-']) {
                let round = checks.start_round(&[server], thresholds);
                let replies = match probe {
                    '+' => vec![round],
                    '2' => vec![round; 2],
                    'l' => vec![round - 1],
                    _ => Vec::new(),
                };
                for round in replies {
                    checks.on_reply(server, round, true, thresholds);
                }
            }
            assert_eq!(checks.is_out(server), is_out, "{probes}");
        }
    }
}
