//! The bully algorithm: a node that finds no higher node running halts all lower nodes and becomes coordinator.

use crate::sim::NodeId;

use super::{ElectionPort, Elector, HandlerEnv, InjectedBug, Message, Phase, Timer, election_id};

impl Elector {
    fn peers_by_rank<P: ElectionPort>(&self, env: &HandlerEnv<'_, P>, higher: bool) -> Vec<NodeId> {
        let own_id = self.election_id(env.rules.shuffle);
        let id_of = |other: &NodeId| election_id(*other, env.rules.shuffle);
        let is_selected = |other: &&NodeId| **other != self.me && (id_of(other) > own_id) == higher;
        env.members.iter().filter(is_selected).copied().collect()
    }

    /// Sends AreYouUp to all higher nodes.
    pub(super) fn probe_higher<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>) {
        let higher = self.peers_by_rank(env, true);
        if higher.is_empty() {
            return self.halt_lower(env);
        }
        self.phase = Phase::Asking;
        for other in higher {
            self.send(env, other, Message::AreYouUp);
        }
        env.port.set(Timer::Answers, env.rules.timeout);
    }

    pub(super) fn on_are_you_up<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>, from: NodeId) {
        self.send(env, from, Message::Up);
        if self.phase == Phase::Normal && !self.is_coordinator() {
            self.start_election(env);
        }
    }

    /// Halts all lower nodes, once no higher node has replied.
    fn halt_lower<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>) {
        let lower = self.peers_by_rank(env, false);
        self.halted.clear();
        if env.rules.mistake == InjectedBug::NoHalt {
            self.halted = lower;
            return self.announce_victory(env);
        }
        self.yield_to(env, self.me);
        if lower.is_empty() {
            return self.announce_victory(env);
        }
        self.phase = Phase::Halting;
        for other in lower {
            self.send(env, other, Message::Halt);
        }
        env.port.set(Timer::Answers, env.rules.timeout);
    }

    pub(super) fn on_halt<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>, from: NodeId) {
        if election_id(from, env.rules.shuffle) < self.election_id(env.rules.shuffle) {
            return;
        }
        self.yield_to(env, from);
        self.await_result(env);
        self.send(env, from, Message::Halted);
    }

    pub(super) fn on_halted<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>, from: NodeId) {
        if self.phase == Phase::Halting && !self.halted.contains(&from) {
            self.halted.push(from);
            if self.halted.len() == self.peers_by_rank(env, false).len() {
                self.announce_victory(env);
            }
        }
    }

    /// Treats the nodes that have not replied as failed, and continues the election.
    pub(super) fn on_reply_timeout<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>) {
        match self.phase {
            Phase::Asking => self.halt_lower(env),
            Phase::Halting => self.announce_victory(env),
            Phase::Normal | Phase::Waiting => {}
        }
    }

    fn announce_victory<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>) {
        self.become_coordinator(env);
        for other in std::mem::take(&mut self.halted) {
            self.send(env, other, Message::NewCoordinator);
        }
    }

    pub(super) fn on_new_coordinator<P: ElectionPort>(&mut self, env: &mut HandlerEnv<'_, P>, from: NodeId) {
        let is_higher = election_id(from, env.rules.shuffle) > self.election_id(env.rules.shuffle);
        if self.halted_by == Some(from) || (env.rules.mistake == InjectedBug::NoHalt && is_higher) {
            self.follow(env, from);
        }
    }
}
