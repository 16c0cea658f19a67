//! Leader election (§5.2, §5.4.1), with pre-vote (thesis §9.6) and protection from disruptive servers (thesis §4.2.3).

use crate::sim::{NodeId, Time};

use super::leader::Leader;
use super::{DeferredAction, InjectedBug, Message, RaftConfig, RaftPort, ReadMode, Role, Server};

impl Server {
    /// Returns whether this server may vote. After losing its disk it may not until re-added: it may have voted before.
    fn can_vote(&self) -> bool {
        self.me.life == 0 || self.configurations.iter().any(|(_, members)| members.contains(&self.me))
    }

    /// Returns whether the candidate's log, ending at (term, index), is at least as up-to-date as this one (§5.4.1).
    fn is_up_to_date(&self, config: &RaftConfig, last_entry: (u64, u64)) -> bool {
        last_entry >= (self.log.last_term(), self.log.last()) || config.mistake == InjectedBug::AnyLog
    }

    /// Returns whether a leader's message arrived within the minimum election timeout, which rules out granting a vote.
    fn has_recent_leader(&self, now: Time, config: &RaftConfig) -> bool {
        let is_sticky = config.pre_vote || config.reads == ReadMode::Lease;
        is_sticky && !matches!(self.role, Role::Leader(_)) && now.since(self.last_leader_contact) < config.election_min
    }

    /// Returns whether `message` requests a vote despite a live leader. Such a request does not advance the term.
    pub(super) fn is_disruptive_vote_request(&self, now: Time, config: &RaftConfig, message: &Message) -> bool {
        matches!(message, Message::RequestVote { pre: false, transfer: false, .. })
            && self.has_recent_leader(now, config)
    }

    pub(super) fn on_pre_vote<P: RaftPort>(
        &mut self,
        port: &mut P,
        config: &RaftConfig,
        from: NodeId,
        term: u64,
        last_entry: (u64, u64),
    ) {
        let is_leader = matches!(self.role, Role::Leader(_));
        let has_leader = is_leader || self.leader.is_some() && self.has_recent_leader(port.now(), config);
        let granted = self.can_vote() && !has_leader && term > self.term && self.is_up_to_date(config, last_entry);
        let term = if granted { term } else { self.term };
        port.send(from, Message::RequestVoteReply { term, vote_granted: granted, pre: true });
    }

    pub(super) fn on_request_vote<P: RaftPort>(
        &mut self,
        port: &mut P,
        config: &RaftConfig,
        from: NodeId,
        term: u64,
        last_entry: (u64, u64),
    ) {
        let is_vote_available = self.voted_for.is_none_or(|vote| vote == from);
        let granted =
            term == self.term && is_vote_available && self.can_vote() && self.is_up_to_date(config, last_entry);
        let reply = Message::RequestVoteReply { term: self.term, vote_granted: granted, pre: false };
        if !granted {
            return port.send(from, reply);
        }
        if self.voted_for.is_none() {
            (self.voted_for, self.hard_state_dirty, self.role) = (Some(from), true, Role::Follower);
        }
        self.reset_election_timer(port, config);
        if config.mistake == InjectedBug::VoteForgotten {
            port.send(from, reply);
        } else {
            self.send_when_durable(port, config, from, reply);
        }
    }

    pub(super) fn on_election_timeout<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        if matches!(self.role, Role::Leader(_)) {
            return;
        }
        if !self.is_member() {
            return self.reset_election_timer(port, config);
        }
        self.leader = None;
        if !config.pre_vote {
            return self.become_candidate(port, config, false);
        }
        self.role = Role::PreCandidate { votes: vec![self.me.node] };
        self.reset_election_timer(port, config);
        self.request_votes(port, true, false);
        self.count_votes(port, config);
    }

    /// Starts an election: increments the term and votes for itself. The vote must be durable before it requests more.
    pub(super) fn become_candidate<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, transfer: bool) {
        (self.term, self.voted_for, self.hard_state_dirty) = (self.term + 1, Some(self.me.node), true);
        self.leader = None;
        self.role = Role::Candidate { votes: Vec::new(), transfer };
        port.note(tr!("starts an election for term {}", self.term));
        self.reset_election_timer(port, config);
        self.persist_hard_state(port, config);
        let term = self.term;
        self.defer_until_durable(port, config, DeferredAction::Campaign { term });
    }

    /// Requests votes from the other members, now that this server's own vote is durable.
    pub(super) fn campaign<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, term: u64) {
        let Role::Candidate { votes, transfer } = &mut self.role else { return };
        if term != self.term {
            return;
        }
        votes.push(self.me.node);
        let transfer = *transfer;
        self.request_votes(port, false, transfer);
        self.count_votes(port, config);
    }

    fn request_votes<P: RaftPort>(&mut self, port: &mut P, pre: bool, transfer: bool) {
        let (last_log_index, last_log_term) = (self.log.last(), self.log.last_term());
        let term = self.term + u64::from(pre);
        for member in self.members().iter().filter(|member| **member != self.me) {
            let message = Message::RequestVote { term, last_log_index, last_log_term, pre, transfer };
            port.send(member.node, message);
        }
    }

    pub(super) fn on_vote_reply<P: RaftPort>(
        &mut self,
        port: &mut P,
        config: &RaftConfig,
        from: NodeId,
        term: u64,
        granted: bool,
        pre: bool,
    ) {
        let is_current = term == self.term + u64::from(pre);
        let is_member = self.members().iter().any(|member| member.node == from);
        let votes = match &mut self.role {
            Role::PreCandidate { votes } if pre => votes,
            Role::Candidate { votes, .. } if !pre => votes,
            _ => return,
        };
        if granted && is_current && is_member && !votes.contains(&from) {
            votes.push(from);
            self.count_votes(port, config);
        }
    }

    fn count_votes<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        let majority = self.majority(config);
        match &self.role {
            Role::PreCandidate { votes } if votes.len() >= majority => self.become_candidate(port, config, false),
            Role::Candidate { votes, .. } if votes.len() >= majority => {
                port.note(tr!("wins term {} with {} of {} votes", self.term, votes.len(), self.members().len()));
                self.become_leader(port, config);
            }
            _ => {}
        }
    }

    fn become_leader<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        port.cancel(&super::Timer::Election);
        self.leader = Some(self.me.node);
        self.role = Role::Leader(Box::new(Leader::new(self.log.last() + 1)));
        self.outputs.push(super::Output::Elected { term: self.term });
        self.track_members(port.now());
        self.start_term(port, config);
    }
}
