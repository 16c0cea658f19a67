//! All-to-all heartbeats: once per period, each member sends a heartbeat to every other, and each detects failures on
//! its own. The message load is quadratic in the group size, and no member can vouch for another. This is the baseline
//! for comparing other detectors, as in section 2 of the SWIM paper.
//!
//! A silent member is declared failed after a fixed number of periods (the rule of
//! [`FailureDetector`](crate::common::health::FailureDetector), with a timer), or when the φ accrual detector reaches
//! its threshold ([`phi`](super::phi)).

use crate::model::{Family, MessageRole, WireMessage};
use crate::sim::{Micros, NodeId, Port, SortedMap, Time};

use super::phi::Window;
use super::swim::{Incarnation, MAX_MEMBERS, MemberStatus, MemberUpdate, Output};

/// A message broadcast to all members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Shows that the sender is alive.
    Heartbeat {
        /// The sender's generation, which increases with every restart.
        life: u32,
        /// The heartbeat's sequence number.
        number: u32,
    },
    /// Announces that the sender is leaving the group.
    Goodbye {
        /// The sender's generation, which increases with every restart.
        life: u32,
    },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Heartbeat { .. } => "Heartbeat",
            Message::Goodbye { .. } => "Goodbye",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Heartbeat { .. } => tr!("heartbeat"),
            Message::Goodbye { .. } => tr!("I am leaving"),
        }
    }
    fn form(&self) -> MessageRole {
        MessageRole::Beat
    }
    fn bytes(&self) -> u32 {
        16
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Heartbeat { life: generation, number } => {
                vec![("life", generation.to_string()), ("number", number.to_string())]
            }
            Message::Goodbye { life: generation } => vec![("life", generation.to_string())],
        }
    }
}

/// The timeout policy: how much silence counts as a failure.
#[derive(Clone, Copy, Debug)]
pub enum TimeoutPolicy {
    /// A fixed number of periods.
    Missed(u32),
    /// The φ accrual detector, with its threshold, window size and minimum standard deviation.
    Phi(f64, u32, Micros),
}

/// The detector's configuration.
#[derive(Clone, Copy, Debug)]
pub struct HeartbeatConfig {
    /// The heartbeat interval.
    pub period: Micros,
    /// The timeout policy.
    pub patience: TimeoutPolicy,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Sends the next heartbeat.
    Beat,
    /// The given member's heartbeat timeout has expired.
    Silent(NodeId),
}

/// The state kept about another member.
#[derive(Clone, Debug, Hash)]
pub(super) struct PeerState {
    pub(super) update: MemberUpdate,
    /// When its last heartbeat arrived, or `None` before the first.
    pub(super) last_heartbeat: Option<Time>,
    pub(super) window: Window,
}

/// A member that uses all-to-all heartbeats.
#[derive(Clone, Debug, Hash)]
pub struct HeartbeatDetector {
    generation: u32,
    seq: u32,
    pub(super) peers: SortedMap<NodeId, PeerState>,
    outputs: Vec<Output>,
}

impl HeartbeatDetector {
    /// Creates a member in the given generation, with the given members on its membership list.
    pub fn new(generation: u32, members: &[NodeId], config: &HeartbeatConfig) -> HeartbeatDetector {
        let new_peer = |node: &NodeId| (*node, PeerState::new(MemberUpdate::alive(*node, Incarnation::FIRST), config));
        let peers = members.iter().take(MAX_MEMBERS).map(new_peer).collect();
        HeartbeatDetector {
            generation,
            seq: 0,
            peers,
            outputs: vec![Output::Incarnated(Incarnation { life: generation, number: 0 })],
        }
    }

    /// Returns the membership list in ascending order of ID.
    pub fn rows(&self) -> impl Iterator<Item = MemberUpdate> + Clone {
        self.peers.values().map(|peer| peer.update)
    }
    /// Takes the outputs produced since the last call.
    pub fn events(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }
    /// Returns the time since the last heartbeat from `node`, or `None` before the first.
    pub fn silence(&self, node: NodeId, now: Time) -> Option<Micros> {
        Some(now.since(self.peers.get(&node)?.last_heartbeat?))
    }

    /// Schedules the first heartbeat after `phase`, and starts a timeout for each listed member.
    pub fn start<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        config: &HeartbeatConfig,
        phase: Micros,
    ) {
        port.set(Timer::Beat, phase);
        for (node, peer) in self.peers.iter() {
            port.set(Timer::Silent(*node), peer.timeout(config));
        }
    }

    /// Sends `Goodbye` to all members and cancels all timers.
    pub fn leave<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P) {
        port.cancel(&Timer::Beat);
        for node in self.peers.keys() {
            port.send(*node, Message::Goodbye { life: self.generation });
            port.cancel(&Timer::Silent(*node));
        }
    }

    /// Handles a message from another member.
    pub fn on_message<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        config: &HeartbeatConfig,
        from: NodeId,
        message: Message,
    ) {
        if !self.peers.contains_key(&from) && self.peers.len() >= MAX_MEMBERS {
            return;
        }
        let (Message::Heartbeat { life: generation, .. } | Message::Goodbye { life: generation }) = message;
        let incarnation = Incarnation { life: generation, number: 0 };
        let mut is_known = true;
        let peer = self.peers.or_insert_with(from, || {
            is_known = false;
            PeerState::new(MemberUpdate::alive(from, Incarnation::FIRST), config)
        });
        // Ignore messages that were in flight when the sender restarted or left.
        let is_stale =
            generation < peer.update.incarnation.life || generation == peer.update.incarnation.life && peer.has_left();
        if is_stale {
            return;
        }
        if let Message::Goodbye { .. } = message {
            peer.update = MemberUpdate { node: from, standing: MemberStatus::Left, incarnation };
            self.outputs.push(Output::Believes(peer.update, Some(from)));
            return port.cancel(&Timer::Silent(from));
        }
        let previous = peer.update;
        peer.on_heartbeat(port.now(), incarnation, config);
        port.set(Timer::Silent(from), peer.timeout(config));
        let has_changed = previous.standing != MemberStatus::Alive || previous.incarnation != incarnation;
        if !is_known || has_changed {
            self.outputs.push(Output::Believes(peer.update, Some(from)));
        }
        if previous.standing == MemberStatus::Faulty && previous.incarnation == incarnation {
            self.outputs.push(Output::Mistaken(from));
        }
    }

    /// Handles a timer. `peers` lists the connected members.
    pub fn on_timer<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        config: &HeartbeatConfig,
        timer: Timer,
        peers: &[NodeId],
    ) {
        match timer {
            Timer::Beat => {
                self.seq += 1;
                for node in peers {
                    port.send(*node, Message::Heartbeat { life: self.generation, number: self.seq });
                }
                port.set(Timer::Beat, config.period);
            }
            Timer::Silent(node) => {
                if let Some(peer) = self.peers.get_mut(&node) {
                    peer.update.standing = MemberStatus::Faulty;
                    self.outputs.push(Output::Believes(peer.update, None));
                }
            }
        }
    }
}

impl PeerState {
    fn new(update: MemberUpdate, config: &HeartbeatConfig) -> PeerState {
        PeerState { update, last_heartbeat: None, window: Window::new(config.period) }
    }

    fn has_left(&self) -> bool {
        self.update.standing == MemberStatus::Left
    }

    /// Records a heartbeat. The gap before it is not sampled if this is the first heartbeat of an incarnation, or if
    /// the sender was declared failed. Nor is a gap that exceeded the threshold without the timer firing: a paused
    /// receiver handles queued heartbeats before its timers, and its own pause says nothing about the link. Akka's
    /// detector also omits such intervals (`PhiAccrualFailureDetector.heartbeat`).
    fn on_heartbeat(&mut self, now: Time, incarnation: Incarnation, config: &HeartbeatConfig) {
        let is_consecutive = self.update.standing == MemberStatus::Alive && self.update.incarnation == incarnation;
        if let (Some(last_heartbeat), true, TimeoutPolicy::Phi(threshold, window_size, min_deviation)) =
            (self.last_heartbeat, is_consecutive, config.patience)
        {
            let interval = now.since(last_heartbeat);
            if self.window.phi(interval, min_deviation) < threshold {
                self.window.push(interval, window_size as usize);
            }
        }
        self.last_heartbeat = Some(now);
        self.update.standing = MemberStatus::Alive;
        self.update.incarnation = incarnation;
    }

    pub(super) fn timeout(&self, config: &HeartbeatConfig) -> Micros {
        match config.patience {
            TimeoutPolicy::Missed(periods) => Micros(config.period.0 * u64::from(periods)),
            TimeoutPolicy::Phi(threshold, _, min_deviation) => self.window.timeout(threshold, min_deviation),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::MockPort;

    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);

    /// Returns a member that has received 10 heartbeats from A, 100 ms apart.
    fn warmed_up(policy: TimeoutPolicy) -> (HeartbeatDetector, MockPort<Message, Timer, ()>, HeartbeatConfig) {
        let config = HeartbeatConfig { period: Micros::ms(100), patience: policy };
        let mut port: MockPort<Message, Timer, ()> = MockPort::new(0);
        let mut detector = HeartbeatDetector::new(1, &[A, B], &config);
        detector.start(&mut port, &config, Micros::ZERO);
        for number in 1..=10 {
            port.now += Micros::ms(100);
            detector.on_message(&mut port, &config, A, Message::Heartbeat { life: 1, number });
        }
        detector.events();
        (detector, port, config)
    }

    fn remaining_timeout(port: &MockPort<Message, Timer, ()>, node: NodeId) -> Micros {
        let timer = port.timers.iter().find(|(timer, _)| *timer == Timer::Silent(node));
        timer.expect("the timeout is running").1.since(port.now)
    }

    #[test]
    fn missed_heartbeats_mark_a_member_faulty_until_the_next_one() {
        let (mut detector, mut port, config) = warmed_up(TimeoutPolicy::Missed(3));
        assert_eq!(remaining_timeout(&port, A), Micros::ms(300));
        detector.on_timer(&mut port, &config, Timer::Silent(A), &[A, B]);
        detector.on_message(&mut port, &config, A, Message::Heartbeat { life: 1, number: 11 });
        let alive = MemberUpdate::alive(A, Incarnation::FIRST);
        let faulty = MemberUpdate { standing: MemberStatus::Faulty, ..alive };
        assert_eq!(
            detector.events(),
            [Output::Believes(faulty, None), Output::Believes(alive, Some(A)), Output::Mistaken(A)]
        );
    }

    #[test]
    fn accrual_timeout_adapts_to_observed_intervals() {
        let (detector, port, _) = warmed_up(TimeoutPolicy::Phi(8.0, 100, Micros::ms(5)));
        // Nine intervals of 100 ms plus the initial 75 and 125 ms: a standard deviation of 10.66 ms, times 5.612.
        assert_eq!(remaining_timeout(&port, A).0 / 1_000, 159);
        assert_eq!(detector.silence(A, port.now), Some(Micros::ZERO));
        let (_, steady, _) = warmed_up(TimeoutPolicy::Phi(8.0, 5, Micros::ms(5)));
        assert_eq!(remaining_timeout(&steady, A).0 / 1_000, 128);
    }

    #[test]
    fn local_pause_is_not_sampled() {
        let (mut detector, mut port, config) = warmed_up(TimeoutPolicy::Phi(8.0, 100, Micros::ms(5)));
        // The member was paused for 20 s, and handles queued messages before its timers.
        port.now += Micros::secs(20);
        detector.on_message(&mut port, &config, A, Message::Heartbeat { life: 1, number: 11 });
        assert_eq!(
            remaining_timeout(&port, A).0 / 1_000,
            159,
            "the timeout is unchanged; sampling the pause would make it 32 s"
        );
        // An interval below the threshold is sampled.
        port.now += Micros::ms(150);
        detector.on_message(&mut port, &config, A, Message::Heartbeat { life: 1, number: 12 });
        assert!(remaining_timeout(&port, A) > Micros::ms(170), "{:?}", remaining_timeout(&port, A));
    }

    #[test]
    fn messages_from_an_earlier_incarnation_are_ignored() {
        let (mut detector, mut port, config) = warmed_up(TimeoutPolicy::Missed(3));
        detector.on_message(&mut port, &config, A, Message::Heartbeat { life: 2, number: 1 });
        detector.on_message(&mut port, &config, A, Message::Goodbye { life: 1 });
        assert_eq!(
            detector.rows().next().map(|update| (update.standing, update.incarnation.life)),
            Some((MemberStatus::Alive, 2))
        );
        detector.on_message(&mut port, &config, A, Message::Goodbye { life: 2 });
        detector.on_message(&mut port, &config, A, Message::Heartbeat { life: 2, number: 9 });
        assert_eq!(detector.rows().next().map(|update| update.standing), Some(MemberStatus::Left));
    }
}
