//! Raft: a replicated log that stays consistent on all servers and makes progress while a majority can communicate
//! (Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm, USENIX ATC 2014; Ongaro, Consensus:
//! Bridging Theory and Practice, 2014, "the thesis"). A bare § refers to the paper.
//!
//! ```text
//! client            leader                  followers
//!   │ Ask ────────────▶│ append, persist ───┐   │
//!   │                  │ AppendEntries ─────┼──▶│ previous entry matches? append, persist
//!   │                  │◀───────────────────┼───│ AppendEntriesReply
//!   │◀─────────── Done │ durable on a majority: committed and applied
//!   │                  │ the next AppendEntries carries the commit index
//! ```
//!
//! Design choices and departures from the sources, and why they are safe:
//! - **Membership** changes one server at a time (thesis §4.1). Any two majorities of consecutive configurations
//!   overlap, so one log entry suffices and joint consensus is unnecessary. As corrected in 2015, a leader must first
//!   commit an entry of its own term. Otherwise two leaders could each append a change to the same configuration, and
//!   the new majorities need not overlap. A new server catches up before it counts (§4.2.1). The initial members are
//!   the servers linked together at the start; all others request to be added.
//! - **A server that has lost its disk** returns as a new incarnation. It neither votes nor counts until the old
//!   incarnation has been removed and the new one added. The sources leave this to the operator.
//! - **Replies** are sent once all earlier writes are durable, even if they do not depend on those writes. A leader
//!   writes its log in parallel with its followers (thesis §10.2.1).
//! - **One AppendEntries is in flight per follower.** Newer entries go in the next one. Heartbeats retransmit.
//! - **A leader steps down** after an election timeout without replies from a majority (thesis §6.2). A server that
//!   recently received a leader's message does not vote for another candidate (§4.2.3), which leases rely on.
//! - **A snapshot** is the state machine itself, so it is free to take, and is sent as one chunk. At most one is in
//!   flight per follower. A follower that has been silent for an election timeout is only probed. A snapshot counts as
//!   lost if the follower still lacks it when it replies to a round that began an election timeout after it was sent.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::common::chat_store::AppendResult;
use crate::common::kv;
use crate::common::post::Page;
use crate::common::state_machine::{Command, Effect, Member, StateMachine};
use crate::sim::{MemoryUsage, Micros, NodeId, Port, SortedMap, Time};

mod chat;
mod election;
mod leader;
mod log;
mod membership;
mod messages;
mod replication;

#[cfg(test)]
mod tests;

pub use leader::{Leader, Progress, ReadQuery};
pub use log::{Entry, Log, Snapshot};
pub use messages::{Message, Store, Write};

/// Maximum size of a configuration. As many servers again may be catching up. Further servers are not added.
pub const MAX_MEMBERS: usize = 32;
/// Maximum number of uncommitted entries at a leader. Further commands are rejected.
pub const MAX_UNCOMMITTED: u64 = 1_024;
/// Maximum number of reads waiting for confirmation. Further reads are rejected.
pub const MAX_PENDING_READS: usize = 1_024;
/// Maximum number of replies waiting for the disk. Further replies are dropped, as if lost in the network.
pub const MAX_DEFERRED: usize = 1_024;
/// Number of rounds whose start time a leader retains. A lease from an older round is invalid.
pub const MAX_ROUNDS: usize = 64;
/// The fraction of a lease that is used, in thousandths, to allow for clock drift.
pub const LEASE_PERMILLE: u64 = 900;

crate::choice! {
    /// The method by which a leader serves reads.
    #[derive(Default)]
    pub enum ReadMode {
        /// The leader commits each read to the log, like a write (Raft paper, §8).
        Log = "log",
        /// The leader confirms its leadership with a round of heartbeats, then reads its own state (thesis §6.4).
        #[default]
        Index = "index",
        /// The leader reads its own state while its lease is valid, which assumes bounded clock drift (thesis §6.4.1).
        Lease = "lease",
        /// Injected bug: the leader reads its own state without any check, so a deposed leader returns stale data.
        Local = "local",
    }
}

crate::choice! {
    /// An injected bug.
    #[derive(Default)]
    pub enum InjectedBug {
        /// The server follows the Raft protocol correctly.
        #[default]
        None = "none",
        /// Injected bug: a server does not persist its vote, so it can vote twice in one term after a restart.
        VoteForgotten = "vote-forgotten",
        /// Injected bug: a leader commits entries from earlier terms by counting replicas (Raft paper, Figure 8).
        OldTerm = "old-term",
        /// Injected bug: a follower appends entries without checking that the preceding entry matches.
        Unchecked = "unchecked",
        /// Injected bug: a server votes for a candidate whose log is less up to date than its own.
        AnyLog = "any-log",
        /// Injected bug: half of the servers, rounded down, count as a quorum, so two quorums may not overlap.
        Half = "half",
        /// Injected bug: a leader changes the membership before it commits an entry of its own term, as the Raft
        /// thesis allowed until its 2015 correction.
        EarlyChange = "early-change",
    }
}

/// A server's configuration.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RaftConfig {
    /// Minimum election timeout.
    pub election_min: Micros,
    /// Maximum election timeout.
    pub election_max: Micros,
    /// Heartbeat interval.
    pub heartbeat: Micros,
    /// Whether a server checks that it could win before it starts an election.
    pub pre_vote: bool,
    /// Whether a leader steps down when it receives no replies from a majority.
    pub check_quorum: bool,
    /// How reads are answered.
    pub reads: ReadMode,
    /// Maximum number of entries per message.
    pub batch: u32,
    /// Number of applied entries that triggers a snapshot.
    pub compaction: u32,
    /// The injected bug, if any.
    pub mistake: InjectedBug,
}

impl RaftConfig {
    pub(super) fn quorum(&self, members: usize) -> usize {
        if self.mistake == InjectedBug::Half { (members / 2).max(1) } else { members / 2 + 1 }
    }
}

/// A server's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The election timeout elapsed without a message from a leader.
    Election,
    /// The leader's next heartbeat is due.
    Heartbeat,
    /// A leadership transfer timed out.
    Transfer,
    /// All writes up to this number are durable.
    Written(u64),
}

/// A server's role.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Follows a leader, or waits for one.
    Follower,
    /// Collects pre-votes.
    PreCandidate {
        /// The servers that granted a pre-vote.
        votes: Vec<NodeId>,
    },
    /// Collects votes.
    Candidate {
        /// The servers that granted a vote.
        votes: Vec<NodeId>,
        /// Whether a leadership transfer triggered this election.
        transfer: bool,
    },
    Leader(Box<Leader>),
}

/// An output event for the host component to record or deliver.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Output {
    /// This server became the leader.
    Elected { term: u64 },
    /// Entries were written to the log, replacing everything from `index` on.
    Appended {
        /// The server's term.
        term: u64,
        /// The index of the first entry.
        index: u64,
        /// Their stamps; see [`Entry::stamp`].
        entries: Rc<[(u64, u64)]>,
    },
    /// The log was replaced, at startup or by an installed snapshot.
    Restored {
        /// The snapshot's last index.
        index: u64,
        /// The snapshot's last term.
        term: u64,
        /// The stamps of the entries after it.
        entries: Rc<[(u64, u64)]>,
    },
    /// All entries up to `index` have been applied.
    Applied {
        /// lastApplied.
        index: u64,
        /// The server's current term.
        term: u64,
    },
    /// A reply to a client.
    Answer { client: NodeId, message: kv::Message },
    /// A chat message is committed to its conversation.
    Placed(AppendResult),
    /// The reply to a chat history read.
    Page { asker: NodeId, reader: NodeId, conversation: u32, page: Page },
    /// This node's request was rejected for lack of capacity and had no effect.
    Full(NodeId),
    /// This node must be redirected to the leader.
    Elsewhere(NodeId),
}

/// An action deferred until earlier writes are durable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum DeferredAction {
    /// Send a message, if the term is still current.
    Send { to: NodeId, message: Message, term: u64 },
    /// Mark the log as durable up to this index.
    MarkPersisted { index: u64 },
    /// Request votes in this term, now that the server's own vote is durable.
    Campaign { term: u64 },
}

/// The protocol state of one Raft server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    me: Member,
    /// currentTerm.
    term: u64,
    /// votedFor.
    voted_for: Option<NodeId>,
    log: Log,
    role: Role,
    /// The leader of the current term, if known.
    leader: Option<NodeId>,
    /// When the last message from the current leader arrived. Initialized to the startup time.
    last_leader_contact: Time,
    /// commitIndex and lastApplied: committed entries are applied immediately.
    commit_index: u64,
    machine: Rc<StateMachine>,
    /// The configurations in the log and the indices of their entries, ascending; the snapshot's is the first.
    configurations: Vec<(u64, Rc<[Member]>)>,
    /// The request number and term of each client's last command that this server appended as leader. These commands
    /// may still commit, so they cannot be reported as failed.
    appended_requests: SortedMap<NodeId, (u64, u64)>,
    /// Whether currentTerm or votedFor changed since they were last written.
    hard_state_dirty: bool,
    writes_issued: u64,
    writes_completed: u64,
    /// The highest log index that is on disk.
    persisted_index: u64,
    deferred: VecDeque<(u64, DeferredAction)>,
    /// Output events that the host has not yet taken.
    outputs: Vec<Output>,
}

/// A [`Port`] with this protocol's types.
pub trait RaftPort: Port<Message = Message, Timer = Timer, Write = Write> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Write>> RaftPort for P {}

impl Server {
    /// Starts or restarts from the disk. On an empty disk, `founders` is the initial configuration. Without founders,
    /// the server has no configuration and waits to be added.
    pub fn boot<P: RaftPort>(port: &mut P, config: &RaftConfig, store: &Store, founders: &[NodeId]) -> Server {
        let initial_members: Rc<[Member]> = founders.iter().map(|node| Member { node: *node, life: 0 }).collect();
        // A random incarnation distinguishes a new server's disk from any disk that it had before.
        let incarnation = if founders.is_empty() { port.rng().bits() | 1 } else { 0 };
        let (incarnation, log) = if store.used {
            (store.life, store.log.clone())
        } else {
            let snapshot = Snapshot { members: initial_members.clone(), ..Snapshot::default() };
            (incarnation, Log::new(Rc::new(snapshot), Vec::new()))
        };
        let snapshot = log.snapshot().clone();
        let mut server = Server {
            me: Member { node: port.id(), life: incarnation },
            term: store.term,
            voted_for: store.vote,
            role: Role::Follower,
            leader: None,
            last_leader_contact: port.now(),
            commit_index: snapshot.index,
            machine: snapshot.machine.clone(),
            configurations: Vec::new(),
            appended_requests: SortedMap::new(),
            hard_state_dirty: false,
            writes_issued: 0,
            writes_completed: 0,
            persisted_index: log.last(),
            deferred: VecDeque::new(),
            outputs: Vec::new(),
            log,
        };
        if !store.used {
            server.persist(port, Write::Begin { life: incarnation, founders: initial_members });
        }
        server.on_log_restored();
        for entry in server.log.entries_from(0, usize::MAX) {
            if let Some((client, number)) = messages::client_request(&entry.command) {
                server.appended_requests.insert(client, (number, entry.term));
            }
        }
        server.reset_election_timer(port, config);
        server
    }

    pub fn role(&self) -> &Role {
        &self.role
    }
    /// currentTerm.
    pub fn term(&self) -> u64 {
        self.term
    }
    /// votedFor.
    pub fn vote(&self) -> Option<NodeId> {
        self.voted_for
    }
    /// Returns the leader of the current term, if known.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }
    /// commitIndex.
    pub fn commit_index(&self) -> u64 {
        self.commit_index
    }
    pub fn log(&self) -> &Log {
        &self.log
    }
    /// Returns the highest log index that is on disk.
    pub fn stored(&self) -> u64 {
        self.persisted_index
    }
    pub fn machine(&self) -> &StateMachine {
        &self.machine
    }
    /// Returns this server's ID and incarnation.
    pub fn me(&self) -> Member {
        self.me
    }
    /// Returns the latest configuration in the log, which applies whether or not it is committed (thesis §4.1).
    pub fn members(&self) -> &[Member] {
        self.configurations.last().map_or(&[], |(_, members)| members)
    }
    /// Returns whether this server is in its latest configuration.
    pub fn is_member(&self) -> bool {
        self.members().contains(&self.me)
    }
    /// Adds the memory used by the log and the state machine to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.machine.add_memory_usage(usage);
        self.log.add_memory_usage(usage);
    }
    /// Takes the output events produced since the last call.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }

    /// Handles a message from another server.
    pub fn on_message<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, from: NodeId, message: Message) {
        if !self.is_disruptive_vote_request(port.now(), config, &message)
            && let Some(term) = message.term()
            && term > self.term
        {
            self.become_follower(port, config, term, None);
        }
        match message {
            Message::RequestVote { pre: true, term, last_log_index, last_log_term, .. } => {
                self.on_pre_vote(port, config, from, term, (last_log_term, last_log_index));
            }
            Message::RequestVote { term, last_log_index, last_log_term, .. } => {
                self.on_request_vote(port, config, from, term, (last_log_term, last_log_index));
            }
            Message::RequestVoteReply { term, vote_granted, pre } => {
                self.on_vote_reply(port, config, from, term, vote_granted, pre);
            }
            Message::AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit, round } => {
                if self.accept_leader(port, config, from, term, round) {
                    self.on_append_entries(
                        port,
                        config,
                        from,
                        (prev_log_index, prev_log_term),
                        &entries,
                        leader_commit,
                        round,
                    );
                }
            }
            Message::InstallSnapshot { term, snapshot, round } => {
                if self.accept_leader(port, config, from, term, round) {
                    self.on_install_snapshot(port, config, from, snapshot, round);
                }
            }
            Message::AppendEntriesReply { term, success, index, conflict_term, round, .. } => {
                if term == self.term {
                    self.on_append_entries_reply(
                        port,
                        config,
                        from,
                        success.then_some(()).ok_or(conflict_term),
                        index,
                        round,
                    );
                }
            }
            Message::TimeoutNow { term } => {
                if term == self.term && self.is_member() && !matches!(self.role, Role::Leader(_)) {
                    port.note(tr!("starts an election immediately: {from} is transferring leadership"));
                    self.become_candidate(port, config, true);
                }
            }
            Message::AddServer { server } => self.on_add_server(port, config, from, server),
            Message::RemoveServer { server } => self.on_remove_server(port, config, from, server),
            Message::TransferLeadership { server } => self.on_transfer(port, config, from, server),
        }
        self.persist_hard_state(port, config);
    }

    /// Handles an expired timer.
    pub fn on_timer<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, timer: Timer) {
        match timer {
            Timer::Election => self.on_election_timeout(port, config),
            Timer::Heartbeat => self.on_heartbeat(port, config),
            Timer::Transfer => self.on_transfer_timeout(port),
            Timer::Written(number) => self.on_written(port, config, number),
        }
        self.persist_hard_state(port, config);
    }

    /// Follows the sender and returns `true` if its term is current. Otherwise replies with the newer term.
    fn accept_leader<P: RaftPort>(
        &mut self,
        port: &mut P,
        config: &RaftConfig,
        from: NodeId,
        term: u64,
        round: u64,
    ) -> bool {
        if term < self.term {
            let (term, index) = (self.term, self.log.last());
            let reply =
                Message::AppendEntriesReply { term, success: false, index, conflict_term: None, round, beat: true };
            port.send(from, reply);
            return false;
        }
        self.become_follower(port, config, term, Some(from));
        self.last_leader_contact = port.now();
        true
    }

    /// Adopts `term` if it is newer, and follows `leader` if one is known.
    fn become_follower<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, term: u64, leader: Option<NodeId>) {
        if term > self.term {
            (self.term, self.voted_for, self.hard_state_dirty) = (term, None, true);
        }
        self.leader = leader;
        self.step_down(port, config);
        if leader.is_some() {
            self.reset_election_timer(port, config);
        }
    }

    /// Becomes a follower. A former leader cancels its timers and redirects pending reads.
    fn step_down<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        if let Role::Leader(leader) = std::mem::replace(&mut self.role, Role::Follower) {
            port.note(tr!("steps down as leader; the current term is {}", self.term));
            port.cancel(&Timer::Heartbeat);
            port.cancel(&Timer::Transfer);
            for read in leader.reads {
                self.redirect_read(read);
            }
            self.reset_election_timer(port, config);
        }
    }

    /// Resets the election timer to a new random timeout (§5.2).
    fn reset_election_timer<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        let jitter = config.election_max.0.saturating_sub(config.election_min.0);
        let timeout = config.election_min.0 + port.rng().below(jitter + 1);
        port.set(Timer::Election, Micros(timeout));
    }

    fn reply(&mut self, client: NodeId, message: kv::Message) {
        self.outputs.push(Output::Answer { client, message });
    }

    /// Returns the quorum size of the latest configuration.
    fn majority(&self, config: &RaftConfig) -> usize {
        config.quorum(self.members().len())
    }

    /// Sends a message once all earlier writes are durable.
    fn send_when_durable<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, to: NodeId, message: Message) {
        self.persist_hard_state(port, config);
        let term = self.term;
        self.defer_until_durable(port, config, DeferredAction::Send { to, message, term });
    }

    fn defer_until_durable<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, action: DeferredAction) {
        if self.writes_completed == self.writes_issued {
            self.run_deferred(port, config, action);
        } else if self.deferred.len() < MAX_DEFERRED || !matches!(action, DeferredAction::Send { .. }) {
            self.deferred.push_back((self.writes_issued, action));
        }
    }

    fn persist<P: RaftPort>(&mut self, port: &mut P, write: Write) {
        self.writes_issued += 1;
        port.persist(write, Some(Timer::Written(self.writes_issued)));
    }

    /// Writes currentTerm and votedFor, if they have changed.
    fn persist_hard_state<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        if std::mem::take(&mut self.hard_state_dirty) {
            let vote = self.voted_for.filter(|_| config.mistake != InjectedBug::VoteForgotten);
            let term = self.term;
            self.persist(port, Write::Vote { term, vote });
        }
    }

    fn on_written<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, number: u64) {
        self.writes_completed = self.writes_completed.max(number);
        while self.deferred.front().is_some_and(|(number, _)| *number <= self.writes_completed) {
            let Some((_, action)) = self.deferred.pop_front() else { break };
            self.run_deferred(port, config, action);
        }
    }

    fn run_deferred<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, action: DeferredAction) {
        match action {
            // A message from an earlier term would be ignored anyway.
            DeferredAction::Send { to, message, term } if term == self.term => port.send(to, message),
            DeferredAction::Send { .. } => {}
            DeferredAction::MarkPersisted { index } => {
                self.persisted_index = self.persisted_index.max(index);
                self.advance_commit(port, config);
            }
            DeferredAction::Campaign { term } => self.campaign(port, config, term),
        }
    }

    /// Writes entries to the log and the disk, replacing everything from `index` on.
    fn write_entries<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, index: u64, entries: &[Entry]) {
        self.persist_hard_state(port, config);
        // Durable entries and pending writes from `index` on are about to be overwritten.
        let prev_index = index - 1;
        self.persisted_index = self.persisted_index.min(prev_index);
        for (_, action) in &mut self.deferred {
            if let DeferredAction::MarkPersisted { index } = action {
                *index = (*index).min(prev_index);
            }
        }
        self.configurations
            .retain(|(entry_index, _)| *entry_index < index || *entry_index == self.log.snapshot().index);
        self.log.put(index, entries);
        for (entry_index, entry) in (index..).zip(entries) {
            if let Command::Configuration(members) = &entry.command {
                self.configurations.push((entry_index, members.clone()));
            }
        }
        self.persist(port, Write::Entries { index, entries: Rc::from(entries) });
        let stamps = entries.iter().map(Entry::stamp).collect();
        self.outputs.push(Output::Appended { term: self.term, index, entries: stamps });
        let index = self.log.last();
        self.defer_until_durable(port, config, DeferredAction::MarkPersisted { index });
    }

    /// Rebuilds the configurations from the log and emits `Restored`.
    fn on_log_restored(&mut self) {
        let snapshot = self.log.snapshot();
        self.configurations = vec![(snapshot.index, snapshot.members.clone())];
        let entries = self.log.entries_from(0, usize::MAX);
        for (entry_index, entry) in (snapshot.index + 1..).zip(entries) {
            if let Command::Configuration(members) = &entry.command {
                self.configurations.push((entry_index, members.clone()));
            }
        }
        let entries = entries.iter().map(Entry::stamp).collect();
        self.outputs.push(Output::Restored { index: snapshot.index, term: snapshot.term, entries });
    }

    /// Applies all entries up to `commit`, and compacts the log once enough have been applied.
    fn commit_to<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, commit: u64) {
        if commit <= self.commit_index {
            return;
        }
        let is_leader = matches!(self.role, Role::Leader(_));
        for index in self.commit_index + 1..=commit {
            let Some(entry) = self.log.get(index) else { break };
            let effects = Rc::make_mut(&mut self.machine).apply(&entry.command);
            self.commit_index = index;
            // A leader replies only for entries of its own term; other clients retry. It reports every chat post.
            let should_reply =
                |effect: &Effect| is_leader && (entry.term == self.term || matches!(effect, Effect::Placed(_)));
            self.outputs.extend(effects.into_iter().filter(should_reply).map(Output::from));
        }
        self.outputs.push(Output::Applied { index: self.commit_index, term: self.term });
        let snapshot_index = self.log.snapshot().index;
        if self.commit_index - snapshot_index >= u64::from(config.compaction) {
            self.compact(port, config);
        }
    }

    #[cold]
    fn compact<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        let index = self.commit_index;
        let Some(term) = self.log.term(index) else { return };
        let position = self.configurations.iter().rposition(|(entry_index, _)| *entry_index <= index).unwrap_or(0);
        let members = self.configurations[position].1.clone();
        self.configurations.drain(..position);
        self.configurations[0].0 = index;
        let snapshot = Rc::new(Snapshot { index, term, members, machine: self.machine.clone() });
        self.log.install(snapshot.clone());
        self.persist(port, Write::Snapshot(snapshot));
        self.defer_until_durable(port, config, DeferredAction::MarkPersisted { index });
    }
}
