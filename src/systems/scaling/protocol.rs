//! Target-tracking autoscaling, as in the Kubernetes Horizontal Pod Autoscaler. The desired server count is the number
//! of requests in flight divided by the per-server target. Nothing changes within a 10% tolerance or during a cooldown.
//!
//! A new server takes time to start, so it receives no requests until it announces that it is ready. A server is
//! drained before termination: it receives no new requests, and is terminated once none is in flight to it.

use std::rc::Rc;

use crate::model::{Family, Form, Wire};
use crate::sim::{Later, Micros, NodeId, Time};

/// The maximum number of servers that drain at once.
pub const MAX_DRAINING: usize = 1_024;
/// The maximum number of servers that one decision launches.
pub const MAX_STEP: u32 = 16;

/// A message between an autoscaler, a load balancer and servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A newly started load balancer requests `Ready` from its servers.
    Hello,
    /// A server announces that it can serve requests.
    Ready,
    /// The autoscaler polls the load balancer for its load.
    Ask {
        /// The servers that must receive no new requests.
        draining: Rc<[NodeId]>,
    },
    /// Answers an `Ask`.
    Load {
        /// The number of requests in flight, including queued ones.
        under_way: u32,
        /// The draining servers that have no requests in flight.
        idle: Rc<[NodeId]>,
    },
    /// Tells a drained server to hand over its state before termination.
    Leave,
    /// The server has handed over its state and can be terminated.
    Gone,
}

impl Wire for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Hello => "Hello",
            Message::Ready => "Ready",
            Message::Ask { .. } => "Ask",
            Message::Load { .. } => "Load",
            Message::Leave => "Leave",
            Message::Gone => "Gone",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Hello | Message::Ready => Form::Beat,
            Message::Ask { .. } | Message::Leave => Form::Request,
            Message::Load { .. } | Message::Gone => Form::Reply,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let list = |nodes: &[NodeId]| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ");
        match self {
            Message::Hello | Message::Ready | Message::Leave | Message::Gone => Vec::new(),
            Message::Ask { draining } if draining.is_empty() => Vec::new(),
            Message::Ask { draining } => vec![("draining", list(draining))],
            Message::Load { under_way, idle } => {
                let mut fields = vec![("under way", under_way.to_string())];
                if !idle.is_empty() {
                    fields.push(("idle", list(idle)));
                }
                fields
            }
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Aim {
    /// The target number of requests in flight per server, in thousandths.
    pub target: u64,
    /// The minimum number of servers.
    pub least: u32,
    /// The maximum number of servers.
    pub most: u32,
    /// The minimum time between scaling actions.
    pub cooldown: Micros,
    /// How long every poll must recommend fewer servers before scaling in (Kubernetes' `stabilizationWindowSeconds`).
    pub stabilization: Micros,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    Stay,
    /// Add this many servers.
    Out(u32),
    /// Remove one server. Scaling in is gradual because the load may return.
    In,
}

/// The history on which scaling decisions depend.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Scaler {
    /// The time of the last scaling action, and whether it scaled out.
    acted: Option<(Time, bool)>,
    /// Recent recommendations with their expiry times, for a sliding-window maximum. Counts descend and times ascend.
    recommendations: Later<Vec<(u32, Time)>>,
}

impl Scaler {
    /// Returns the decision and whether it reverses the previous action. `servers` includes those still starting.
    pub fn decide(&mut self, aim: &Aim, now: Time, servers: u32, under_way: u32) -> (Decision, bool) {
        let load = u64::from(under_way) * 1000;
        let wanted = load.div_ceil(aim.target.max(1)).clamp(u64::from(aim.least), u64::from(aim.most.max(aim.least)));
        let wanted = wanted as u32;
        // Tolerate a deviation of 10%, unless the server count is outside its limits.
        let should = aim.target * u64::from(servers);
        let near = load.abs_diff(should) * 10 <= should && (aim.least..=aim.most).contains(&servers);
        let cooling = self.acted.is_some_and(|(at, _)| now.since(at) < aim.cooldown);
        let (advised, recommendations) = (if near { servers } else { wanted }, &mut self.recommendations.0);
        recommendations.retain(|(count, until)| *count > advised && *until > now);
        if aim.stabilization > Micros::ZERO {
            recommendations.push((advised, now + aim.stabilization));
        }
        let lull = wanted < servers
            && servers <= aim.most
            && recommendations.first().is_some_and(|(most, _)| *most >= servers);
        if wanted == servers || near || cooling || lull {
            return (Decision::Stay, false);
        }
        let out = wanted > servers;
        let turned = self.acted.is_some_and(|(_, before)| before != out);
        self.acted = Some((now, out));
        let decision = if out { Decision::Out((wanted - servers).min(MAX_STEP)) } else { Decision::In };
        (decision, turned)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const AIM: Aim = Aim { target: 2_000, least: 2, most: 10, cooldown: Micros::secs(10), stabilization: Micros::ZERO };

    fn at(seconds: u64) -> Time {
        Time(seconds * 1_000_000)
    }

    #[test]
    fn a_lull_that_is_shorter_than_the_window_ends_no_server() {
        for (window, goes_at) in [(0, 1), (3, 6)] {
            let (aim, mut scaler) = (Aim { stabilization: Micros::secs(window), ..AIM }, Scaler::default());
            let mut looks = (0..).zip([8, 2, 2, 8, 2, 2, 2, 2]);
            let goes = looks.position(|(second, load)| scaler.decide(&aim, at(second), 4, load).0 == Decision::In);
            assert_eq!(goes, Some(goes_at));
        }
    }

    #[test]
    fn no_fewer_stay_than_the_most_that_were_wanted_within_the_window() {
        let (aim, mut scaler) =
            (Aim { stabilization: Micros::secs(3), cooldown: Micros::ZERO, ..AIM }, Scaler::default());
        let mut servers = 4;
        let after = (0..).zip([8, 6, 6, 2, 2, 2]).map(|(second, load)| {
            servers -= u32::from(scaler.decide(&aim, at(second), servers, load).0 == Decision::In);
            servers
        });
        assert_eq!(after.collect::<Vec<_>>(), [4, 4, 4, 3, 3, 2]);
    }

    #[test]
    fn scales_out_to_the_target_and_in_by_one() {
        // Servers, requests in flight and the expected decision.
        let cases = [
            (4, 8, Decision::Stay),
            (4, 9, Decision::Out(1)),
            (4, 13, Decision::Out(3)),
            (10, 21, Decision::Stay),
            (10, 23, Decision::Stay),
            (4, 1_000, Decision::Out(6)),
            (4, 5, Decision::In),
            (2, 0, Decision::Stay),
            (1, 0, Decision::Out(1)),
            (12, 24, Decision::In),
        ];
        for (servers, under_way, expected) in cases {
            let decided = Scaler::default().decide(&AIM, at(1), servers, under_way);
            assert_eq!(decided, (expected, false), "{servers} servers, {under_way} in flight");
        }
    }

    #[test]
    fn cooldown_blocks_further_scaling() {
        let mut scaler = Scaler::default();
        assert_eq!(scaler.decide(&AIM, at(1), 4, 20), (Decision::Out(6), false));
        assert_eq!(scaler.decide(&AIM, at(5), 4, 40), (Decision::Stay, false));
        assert_eq!(scaler.decide(&AIM, at(11), 10, 4), (Decision::In, true));
        let restless = Aim { cooldown: Micros::ZERO, ..AIM };
        assert_eq!(scaler.decide(&restless, at(12), 9, 40), (Decision::Out(1), true));
        assert_eq!(scaler.decide(&restless, at(12), 10, 4), (Decision::In, true));
    }
}
