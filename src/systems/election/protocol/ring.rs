//! The ring algorithm: each ID circulates until a higher node discards it. The ID that returns is the highest.

use crate::sim::NodeId;

use super::{Candidate, Direction, ElectionPort, Elector, HandlerEnv, InjectedBug, MAX_UNACKED, Message, Phase, Timer};

impl Elector {
    /// Returns the ring successor of `after`, which is this node if no other is left.
    fn successor<P: ElectionPort>(&self, env: &HandlerEnv<'_, P>, after: NodeId) -> NodeId {
        let members = env.members;
        let next = match env.rules.direction {
            Direction::Onwards => members.iter().find(|other| **other > after).or(members.first()),
            Direction::Backwards => members.iter().rev().find(|other| **other < after).or(members.last()),
        };
        next.copied().unwrap_or(self.me)
    }

    /// Becomes a candidate and sends its own ID around the ring.
    pub(super) fn start_ring_election<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>) {
        let election_id = self.election_id(env.rules.shuffle);
        self.yield_to(env, self.me);
        self.highest_candidate = Some((election_id, self.me));
        self.await_result(env);
        let (owner, attempt) = (self.me, self.started_at);
        self.forward(env, self.me, Message::Election { number: election_id, owner, attempt, hops: 0, serial: 0 });
    }

    /// Forwards a message to the successor of `after`.
    fn forward<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>, after: NodeId, mut message: Message) {
        let to = self.successor(env, after);
        if to == self.me {
            // No other node is left, so the message has completed the ring.
            return match message {
                Message::Election { number: election_id, owner, attempt, hops, .. } => {
                    self.on_election(env, (election_id, owner), attempt, hops + 1);
                }
                Message::Elected { number: election_id, owner, hops, .. } => {
                    self.on_elected(env, (election_id, owner), hops + 1)
                }
                _ => {}
            };
        }
        self.last_serial += 1;
        let next_serial = self.last_serial;
        if let Message::Election { serial, .. } | Message::Elected { serial, .. } = &mut message {
            *serial = next_serial;
        }
        let oldest = self.unacked.keys().next().copied();
        if let Some(oldest) = oldest.filter(|_| self.unacked.len() >= MAX_UNACKED) {
            self.unacked.remove(&oldest);
            env.port.cancel(&Timer::Unpassed(oldest));
        }
        self.unacked.insert(next_serial, (message.clone(), to));
        env.port.set(Timer::Unpassed(next_serial), env.rules.timeout);
        self.send(env, to, message);
    }

    /// Skips a successor that did not acknowledge a message, and sends it to the next node.
    pub(super) fn skip_successor<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>, serial: u64) {
        if let Some((message, to)) = self.unacked.remove(&serial) {
            self.forward(env, to, message);
        }
    }

    pub(super) fn on_election<P: ElectionPort>(
        &mut self,
        env: &mut HandlerEnv<'_, P>,
        candidate: Candidate,
        attempt: u64,
        hops: u32,
    ) {
        let (election_id, owner) = candidate;
        let (own_id, forwards_all) =
            (self.election_id(env.rules.shuffle), env.rules.mistake == InjectedBug::PassesEverything);
        if owner == self.me {
            // It wins only if this is the current attempt and no higher ID has passed since.
            if attempt == self.started_at
                && (forwards_all || self.highest_candidate == Some((own_id, self.me)))
                && !self.is_coordinator()
            {
                self.become_coordinator(env);
                self.forward(env, self.me, Message::Elected { number: own_id, owner, hops: 0, serial: 0 });
            }
            return;
        }
        // The candidate has failed, so the message would circulate forever.
        if hops as usize > env.members.len() {
            return;
        }
        let forwarded = Message::Election { number: election_id, owner, attempt, hops: hops + 1, serial: 0 };
        if election_id > own_id {
            if self.highest_candidate.is_none_or(|highest| highest <= candidate) {
                self.highest_candidate = Some(candidate);
                self.yield_to(env, owner);
                self.await_result(env);
            }
            return self.forward(env, self.me, forwarded);
        }
        if self.phase != Phase::Waiting {
            self.start_election(env);
        }
        if forwards_all {
            self.forward(env, self.me, forwarded);
        }
    }

    pub(super) fn on_elected<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>, candidate: Candidate, hops: u32) {
        let (election_id, owner) = candidate;
        if owner == self.me || hops as usize > env.members.len() {
            return;
        }
        if election_id < self.election_id(env.rules.shuffle) {
            if self.phase != Phase::Waiting && !self.is_coordinator() {
                self.start_election(env);
            }
            return;
        }
        // A higher candidate has passed and will be elected.
        if self.highest_candidate.is_some_and(|highest| highest > candidate) {
            return;
        }
        self.follow(env, owner);
        self.forward(env, self.me, Message::Elected { number: election_id, owner, hops: hops + 1, serial: 0 });
    }
}
