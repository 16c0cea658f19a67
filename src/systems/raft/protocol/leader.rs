//! Leader state and client requests: commands go through the log, and reads use ReadIndex or a lease.

use std::collections::VecDeque;

use crate::common::kv::{self, Op};
use crate::common::state_machine::Command;
use crate::sim::{Micros, NodeId, Table, Time};

use super::{
    Entry, LEASE_PERMILLE, MAX_READS, MAX_ROUNDS, MAX_UNCOMMITTED, Message, Mistake, RaftPort, Reads, Role, Rules,
    Server, Timer,
};

/// The leader's replication state for another server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Progress {
    /// nextIndex: the next entry to send.
    pub next: u64,
    /// matchIndex: the highest index known to match the leader's log.
    pub matched: u64,
    /// The index of the last entry in flight, or 0 if none is.
    pub sent: u64,
    /// Whether the entries in flight were sent before the last heartbeat.
    pub late: bool,
    /// The snapshot in flight.
    pub snapshot: Option<Installing>,
    /// The last round that the server acknowledged.
    pub round: u64,
    /// When the server last replied.
    pub heard: Time,
    /// The server's incarnation. A non-member receives the log but does not count toward a majority.
    pub life: u64,
    /// Whether the server is catching up in order to become a member.
    pub joins: bool,
}

/// A snapshot in flight to another server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Installing {
    /// lastIncludedIndex.
    pub index: u64,
    /// When it was sent.
    pub at: Time,
    /// The first round that began an election timeout after sending. If the follower replies to that round and still
    /// lacks the snapshot, the snapshot was lost.
    pub lost_by: Option<u64>,
}

impl Progress {
    /// Creates the state for a server whose log is still unknown.
    pub(super) fn new(next: u64, now: Time, life: u64, joins: bool) -> Progress {
        Progress { next, matched: 0, sent: 0, late: false, snapshot: None, round: 0, heard: now, life, joins }
    }

    /// Returns whether the server replied within an election timeout.
    pub(super) fn alive(&self, now: Time, rules: &Rules) -> bool {
        now.since(self.heard) <= rules.election_max
    }
}

/// What a client reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Question {
    /// The value of a key.
    Key {
        /// The client's request number.
        number: u64,
        key: u32,
    },
    /// A page of a conversation.
    Page {
        reader: NodeId,
        conversation: u32,
        /// The position to read after, or `None` for the end of the conversation.
        after: Option<u64>,
    },
}

impl Question {
    /// Returns whether this query supersedes `other` from the same client. A client has at most one pending key read,
    /// and one pending page read per reader.
    fn replaces(&self, other: &Question) -> bool {
        match (self, other) {
            (Question::Key { .. }, Question::Key { .. }) => true,
            (Question::Page { reader, .. }, Question::Page { reader: other, .. }) => reader == other,
            _ => false,
        }
    }
}

/// A read that waits for the leader to confirm its leadership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Read {
    pub client: NodeId,
    pub question: Question,
    /// The round that must confirm this server's leadership.
    round: u64,
}

/// A leadership transfer in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Transfer {
    pub to: NodeId,
    /// Whether TimeoutNow has been sent.
    timeout_now_sent: bool,
}

/// Volatile leader state, reinitialized after each election.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Leader {
    /// The other members, and new servers that are catching up.
    pub others: Table<NodeId, Progress>,
    /// The first index of this term. Until it commits, the leader's commit index may be stale.
    first: u64,
    /// The current AppendEntries round, and the start times of recent rounds.
    round: u64,
    began: VecDeque<(u64, Time)>,
    /// Pending reads.
    pub reads: Vec<Read>,
    /// The leadership transfer in progress.
    pub transfer: Option<Transfer>,
    /// Whether this leader has ever sent TimeoutNow, which invalidates its lease for the rest of the term.
    lease_given_up: bool,
}

impl Leader {
    pub(super) fn new(first: u64) -> Leader {
        Leader {
            others: Table::new(),
            first,
            round: 0,
            began: VecDeque::new(),
            reads: Vec::new(),
            transfer: None,
            lease_given_up: false,
        }
    }
    pub(super) fn hand_over(&mut self, to: NodeId, timeout_now_sent: bool) {
        self.transfer = Some(Transfer { to, timeout_now_sent });
        self.lease_given_up |= timeout_now_sent;
    }
    pub(super) fn round(&self) -> u64 {
        self.round
    }
}

impl Server {
    /// Starts a term as leader: appends a no-op, which commits entries from earlier terms (§8), and begins heartbeats.
    pub(super) fn take_over<P: RaftPort>(&mut self, port: &mut P, rules: &Rules) {
        if rules.mistake != Mistake::OldTerm {
            self.append(port, rules, Command::Noop);
        }
        self.begin_round(port, rules);
        port.set(Timer::Heartbeat, rules.heartbeat);
    }

    /// Appends a command to the log.
    pub(super) fn append<P: RaftPort>(&mut self, port: &mut P, rules: &Rules, command: Command) {
        let entry = Entry::new(self.term, command);
        self.put(port, rules, self.log.last() + 1, &[entry]);
    }

    /// Handles a client's key-value request.
    pub fn ask<P: RaftPort>(&mut self, port: &mut P, rules: &Rules, client: NodeId, number: u64, key: u32, op: Op) {
        self.handle_request(port, rules, client, number, key, op);
        self.save(port, rules);
    }

    fn handle_request<P: RaftPort>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        client: NodeId,
        number: u64,
        key: u32,
        op: Op,
    ) {
        let taken = self.taken.get(&client).copied().filter(|(taken, _)| *taken >= number);
        let Role::Leader(leader) = &mut self.role else {
            let elsewhere = kv::Message::Elsewhere { number, ask: self.leader };
            let unable = kv::Message::Unable { number, perhaps: true };
            return self.answer(client, if taken.is_some() { unable } else { elsewhere });
        };
        if let Some(transfer) = leader.transfer
            && taken.is_none()
        {
            return self.answer(client, kv::Message::Elsewhere { number, ask: Some(transfer.to) });
        }
        match self.machine.session(client) {
            Some((last, came)) if last == number => return self.answer(client, came.answer(number)),
            Some((last, _)) if last > number => return,
            _ => {}
        }
        if op == Op::Read && rules.reads != Reads::Log {
            return self.read(port, rules, client, Question::Key { number, key });
        }
        // A command already appended in this term is answered on commit. One from an earlier term is appended again;
        // the client's session ensures that it is applied only once.
        if taken.is_some_and(|(_, term)| term == self.term) {
            return;
        }
        if self.log.last().saturating_sub(self.commit) >= MAX_UNCOMMITTED {
            return self.answer(client, kv::Message::Unable { number, perhaps: false });
        }
        if self.taken.len() < crate::common::state_machine::MAX_SESSIONS || self.taken.contains_key(&client) {
            self.taken.insert(client, (number, self.term));
        }
        self.append(port, rules, Command::Ask { client, number, key, op });
        self.replicate(port, rules);
        self.advance_commit(port, rules);
    }

    /// Serves a read without appending to the log.
    pub(super) fn read<P: RaftPort>(&mut self, port: &mut P, rules: &Rules, client: NodeId, question: Question) {
        if rules.reads == Reads::Local {
            return self.answer_read(client, question);
        }
        let Role::Leader(leader) = &mut self.role else { return };
        if leader.reads.len() >= MAX_READS {
            return self.refuse(client, question);
        }
        // A retry replaces the client's pending read.
        leader.reads.retain(|read| read.client != client || !question.replaces(&read.question));
        let idle = leader.reads.is_empty();
        // Only a round that begins after the read arrived can confirm leadership for it.
        let round = leader.round + 1;
        leader.reads.push(Read { client, question, round });
        let leased = rules.reads == Reads::Lease && self.has_lease(port.now(), rules);
        if idle && !leased {
            self.begin_round(port, rules);
        }
        self.answer_reads(port, rules);
    }

    fn first(&self) -> u64 {
        if let Role::Leader(leader) = &self.role { leader.first } else { u64::MAX }
    }

    /// Returns whether the leader has committed an entry of its own term, so that its commit index is current.
    pub(super) fn knows_commit(&self) -> bool {
        self.commit >= self.first()
    }

    /// Starts a new round of AppendEntries to all other servers.
    pub(super) fn begin_round<P: RaftPort>(&mut self, port: &mut P, rules: &Rules) {
        let Role::Leader(leader) = &mut self.role else { return };
        leader.round += 1;
        leader.began.push_back((leader.round, port.now()));
        if leader.began.len() > MAX_ROUNDS {
            leader.began.pop_front();
        }
        let others: Vec<NodeId> = leader.others.keys().copied().collect();
        for other in others {
            self.send_entries(port, rules, other);
        }
        self.answer_reads(port, rules);
    }

    /// Returns the last round that a majority has acknowledged.
    fn confirmed(&self, rules: &Rules) -> u64 {
        let Role::Leader(leader) = &self.role else { return 0 };
        self.reached_by_majority(rules, leader.round, |progress| progress.round)
    }

    /// Returns the highest value that a majority of the members has reached, with `own` as this server's value.
    pub(super) fn reached_by_majority(&self, rules: &Rules, own: u64, of: impl Fn(&Progress) -> u64) -> u64 {
        let Role::Leader(leader) = &self.role else { return 0 };
        let reached = |member: &crate::common::state_machine::Member| {
            if *member == self.me { own } else { leader.others.get(&member.node).map_or(0, &of) }
        };
        let mut all: Vec<u64> = self.members().iter().map(reached).collect();
        all.sort_unstable_by(|a, b| b.cmp(a));
        all.get(self.majority(rules) - 1).copied().unwrap_or(0)
    }

    /// Returns whether the leader holds a lease: a majority acknowledged a round that began less than an election
    /// timeout ago and grants no votes until that timeout elapses, so no other leader can exist.
    fn has_lease(&self, now: Time, rules: &Rules) -> bool {
        let Role::Leader(leader) = &self.role else { return false };
        let confirmed = self.confirmed(rules);
        let began = leader.began.iter().rev().find(|(round, _)| *round <= confirmed);
        let lasts = Micros(rules.election_min.0 * LEASE_PERMILLE / 1000);
        !leader.lease_given_up && began.is_some_and(|(_, began)| now.since(*began) < lasts)
    }

    /// Answers the pending reads for which leadership is confirmed.
    pub(super) fn answer_reads<P: RaftPort>(&mut self, port: &mut P, rules: &Rules) {
        if !matches!(&self.role, Role::Leader(leader) if !leader.reads.is_empty()) || !self.knows_commit() {
            return;
        }
        let leased = rules.reads == Reads::Lease && self.has_lease(port.now(), rules);
        let confirmed = self.confirmed(rules);
        let Role::Leader(leader) = &mut self.role else { return };
        let reads = std::mem::take(&mut leader.reads);
        let (ready, waiting): (Vec<Read>, Vec<Read>) =
            reads.into_iter().partition(|read| leased || read.round <= confirmed);
        leader.reads = waiting;
        for read in &ready {
            self.answer_read(read.client, read.question);
        }
        // Reads that arrived after the last round began need a new round.
        if !ready.is_empty()
            && let Role::Leader(leader) = &self.role
            && leader.reads.iter().any(|read| read.round > leader.round)
        {
            self.begin_round(port, rules);
        }
    }

    pub(super) fn on_heartbeat<P: RaftPort>(&mut self, port: &mut P, rules: &Rules) {
        let now = port.now();
        let Role::Leader(leader) = &self.role else { return };
        let alive = |progress: &Progress| progress.alive(now, rules);
        let members = self.configurations.last().map_or(&[][..], |(_, members)| members);
        let heard = |member: &&crate::common::state_machine::Member| {
            **member == self.me || leader.others.get(&member.node).is_some_and(alive)
        };
        let heard = members.iter().filter(heard).count();
        if rules.check_quorum && heard < self.majority(rules) {
            port.note("received no response from a majority within the election timeout".to_owned());
            self.leader = None;
            return self.step_down(port, rules);
        }
        // Retransmit entries that have been unacknowledged since the previous heartbeat.
        if let Role::Leader(leader) = &mut self.role {
            let next_round = leader.round + 1;
            for progress in leader.others.values_mut() {
                (progress.sent, progress.late) = (if progress.late { 0 } else { progress.sent }, !progress.late);
                if let Some(snapshot) = &mut progress.snapshot
                    && now.since(snapshot.at) >= rules.election_max
                {
                    snapshot.lost_by.get_or_insert(next_round);
                }
            }
        }
        self.begin_round(port, rules);
        port.set(Timer::Heartbeat, rules.heartbeat);
    }

    /// Records that `from` is alive and has acknowledged `round`. Returns whether the leader tracks that server.
    pub(super) fn answered(&mut self, now: Time, from: NodeId, round: u64) -> bool {
        let Role::Leader(leader) = &mut self.role else { return false };
        let Some(progress) = leader.others.get_mut(&from) else { return false };
        progress.heard = now;
        progress.round = progress.round.max(round);
        true
    }

    /// Sends TimeoutNow to the transfer target once its log is up to date (thesis §3.10).
    pub(super) fn hand_over<P: RaftPort>(&mut self, port: &mut P) {
        let (term, last) = (self.term, self.log.last());
        let Role::Leader(leader) = &mut self.role else { return };
        if let Some(transfer) = leader.transfer.filter(|transfer| !transfer.timeout_now_sent)
            && leader.others.get(&transfer.to).is_some_and(|progress| progress.matched == last)
        {
            leader.hand_over(transfer.to, true);
            port.send(transfer.to, Message::TimeoutNow { term });
        }
    }
}
