//! A Raft server component (see [`protocol`]): a key-value store whose log is replicated to a majority of servers.
//!
//! The servers linked together in the first second of a run form the initial cluster. A server added later retries
//! AddServer until it is a member. The `wish` setting makes a server request leadership or leave the cluster.

use crate::common::chat_store::{AppendRequest, AppendResult};
use crate::common::{BOOTSTRAP_DEADLINE, health, kv};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{
    Appearance, CompactSort, Component, Context, ItemId, LogCell, Machine, MemoryUsage, Micros, NodeId, PortAdapter,
    Work,
};
use crate::systems::chat::primary_backup::Message as History;

use super::protocol::{
    self, InjectedBug, Message as Raft, Output, RaftConfig, ReadMode, ReadQuery, Role, Server, Store, Write,
};

pub(super) const ELECTION_TIMEOUT_TIMER: TimerKind = TimerKind::named("election timeout");

const MEMBERSHIP_RETRY_TIMER: TimerKind = TimerKind::named("membership retry");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[MEMBERSHIP_RETRY_TIMER];

/// Number of recent entries that the inspector shows.
const DISPLAYED_ENTRIES: u64 = 8;
/// Retry interval for AddServer and RemoveServer requests.
pub const MEMBERSHIP_RETRY_INTERVAL: Micros = Micros::ms(250);

crate::choice! {
    /// An administrative command for one server.
    #[derive(Default)]
    pub enum AdminCommand {
        /// The server stays in the cluster, or joins it if it is not yet a member.
        #[default]
        Stay = "stay",
        /// The server requests a leadership transfer from the current leader.
        Lead = "lead",
        /// The server requests its own removal from the cluster.
        Leave = "leave",
    }
}

crate::config! { /// Settings of a Raft server.
    pub struct RaftNodeConfig {
        /// Minimum election timeout. Each timeout is sampled at random between the minimum and the maximum.
        election_min: Micros = Micros::ms(150), in 0.001, 60.0;
        /// Maximum election timeout. A value close to the minimum makes split votes likely.
        election_max: Micros = Micros::ms(300), in 0.001, 60.0;
        /// Interval between the leader's heartbeats. It should be well below the minimum election timeout.
        heartbeat: Micros = Micros::ms(50), in 0.001, 60.0;
        /// Trial vote before an election, so that a server that cannot win does not disrupt the leader.
        pre_vote: bool = true;
        /// Quorum check: a leader steps down if no majority responds within the maximum election timeout.
        check_quorum: bool = true;
        /// Method by which the leader serves reads.
        reads: ReadMode = ReadMode::Index;
        /// Maximum number of log entries in one AppendEntries message.
        batch: u32 = 64, in 1, 1024;
        /// Number of applied entries after which the server replaces them with a snapshot.
        compaction: u32 = 100, in 1, 4096;
        /// Administrative command for this server: transfer leadership to it, or remove it from the cluster.
        wish: AdminCommand = AdminCommand::Stay;
        /// Injected bug that disables one of Raft's safety rules.
        mistake: InjectedBug = InjectedBug::None;
    }
}

impl RaftNodeConfig {
    pub(super) fn protocol_config(&self) -> RaftConfig {
        RaftConfig {
            election_min: self.election_min,
            election_max: self.election_max,
            heartbeat: self.heartbeat,
            pre_vote: self.pre_vote,
            check_quorum: self.check_quorum,
            reads: self.reads,
            batch: self.batch,
            compaction: self.compaction,
            mistake: self.mistake,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    MembershipRetry,
    Raft(protocol::Timer),
}

/// A Raft server.
#[derive(Clone, Debug, Hash)]
pub struct RaftNode {
    pub(super) server: Server,
    /// Number of membership requests sent. Rotates them among the peers while no leader is known.
    requests_sent: u64,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, RaftNode>) -> PortAdapter<'c, 'a, RaftNode, Raft, protocol::Timer, Write> {
    PortAdapter { cx, message: Message::Raft, timer: Timer::Raft, write: |write| write }
}

impl RaftNode {
    /// Records the protocol's output events and replies to clients.
    fn flush_outputs(&mut self, cx: &mut Context<Self>) {
        for output in self.server.take_outputs() {
            match output {
                Output::Elected { term } => {
                    cx.measure("elections", 1);
                    cx.emit(Event::Elected { term });
                }
                Output::Appended { term, index, entries } => cx.emit(Event::Appended { term, index, entries }),
                Output::Restored { index, term, entries } => cx.emit(Event::Restored { index, term, entries }),
                Output::Applied { index, term } => cx.emit(Event::Applied { index, term }),
                Output::Answer { client, message } => cx.send(client, message.into()),
                Output::Placed(AppendResult { asker: client, conversation, item, place: position }) => {
                    cx.emit(Event::Stored { item, conversation, place: position });
                    cx.send(client, History::Appended { conversation, item, place: position }.into());
                }
                Output::Page { asker: client, reader, conversation, page } => {
                    cx.send(client, History::Entries { conversation, reader, page }.into());
                }
                Output::Full(client) => cx.send(client, History::Busy.into()),
                Output::Elsewhere(client) => {
                    let primary = self.server.leader().filter(|leader| *leader != cx.id());
                    cx.send(client, History::NotPrimary { primary }.into());
                }
            }
        }
    }

    /// Requests to join or leave, and retries until the membership matches the `wish` setting.
    fn reconcile_membership(&mut self, cx: &mut Context<Self>) {
        let me = self.server.me();
        let should_leave = cx.config().wish == AdminCommand::Leave;
        if self.server.is_member() != should_leave {
            return;
        }
        let peers: Vec<NodeId> = cx.peers_of("raft-node").collect();
        self.requests_sent += 1;
        let next_peer = peers.get((self.requests_sent % peers.len().max(1) as u64) as usize).copied();
        let message =
            if should_leave { Raft::RemoveServer { server: me.node } } else { Raft::AddServer { server: me } };
        match self.server.leader().filter(|leader| peers.contains(leader)) {
            // A leader handles its own removal locally.
            None if should_leave && self.server.leader() == Some(me.node) => {
                let config = cx.config().protocol_config();
                self.server.on_message(&mut port(cx), &config, me.node, message);
                self.flush_outputs(cx);
            }
            Some(leader) if should_leave => cx.send(leader, message.into()),
            leader => {
                if let Some(target) = leader.or(next_peer) {
                    cx.send(target, message.into());
                }
            }
        }
        cx.set(Timer::MembershipRetry, MEMBERSHIP_RETRY_INTERVAL);
    }
}

impl Component for RaftNode {
    type Message = Message;
    type Config = RaftNodeConfig;
    type Disk = Store;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Store) -> Self {
        let mut founders: Vec<NodeId> = Vec::new();
        if !disk.used && cx.now() <= BOOTSTRAP_DEADLINE {
            founders.extend(cx.peers_of("raft-node").take(protocol::MAX_MEMBERS - 1));
            founders.push(cx.id());
            founders.compact_sort();
        }
        let config = cx.config().protocol_config();
        let server = Server::boot(&mut port(cx), &config, disk, &founders);
        let mut node = RaftNode { server, requests_sent: 0 };
        node.flush_outputs(cx);
        node.reconcile_membership(cx);
        node
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = cx.config().protocol_config();
        match message {
            Message::Raft(message) => self.server.on_message(&mut port(cx), &config, from, message),
            Message::Kv(kv::Message::Ask { number, key, op }) => {
                self.server.on_client_request(&mut port(cx), &config, from, number, key, op);
            }
            Message::History(History::Append { conversation, post, floor }) => {
                self.server.post(&mut port(cx), &config, AppendRequest { asker: from, conversation, post, floor });
            }
            Message::History(History::Read { conversation, reader, after }) => {
                let query = ReadQuery::Page { reader, conversation, after };
                self.server.page(&mut port(cx), &config, from, query);
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
        self.flush_outputs(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::MembershipRetry => self.reconcile_membership(cx),
            Timer::Raft(timer) => {
                let config = cx.config().protocol_config();
                self.server.on_timer(&mut port(cx), &config, timer);
                self.flush_outputs(cx);
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        let me = self.server.me().node;
        if cx.config().wish == AdminCommand::Lead {
            match self.server.leader() {
                Some(leader) if leader != me => cx.send(leader, Raft::TransferLeadership { server: me }.into()),
                Some(_) => {}
                None => cx.note("cannot request a leadership transfer: no known leader"),
            }
        }
        self.reconcile_membership(cx);
    }

    fn look(&self, config: &RaftNodeConfig) -> Appearance {
        let server = &self.server;
        let role = match server.role() {
            Role::Follower if !server.is_member() && config.wish == AdminCommand::Leave => "left",
            Role::Follower if !server.is_member() => "waits to be added",
            Role::Follower => "follower",
            Role::PreCandidate { .. } => "pre-candidate",
            Role::Candidate { .. } => "candidate",
            Role::Leader(_) => "leader",
        };
        let name = |node: Option<NodeId>| node.map_or("none".to_owned(), |node| node.to_string());
        let (log, commit) = (server.log(), server.commit_index());
        let snapshot = log.snapshot();
        let names: Vec<String> = server.members().iter().map(|member| member.node.to_string()).collect();
        let mut lines = vec![
            ("currentTerm", server.term().to_string()),
            ("votedFor", name(server.vote())),
            ("leader", name(server.leader())),
            ("commitIndex", commit.to_string()),
            ("last entry", tr!("index {}, term {}", log.last(), log.last_term())),
            ("on disk", tr!("up to index {}", server.stored())),
            ("snapshot", tr!("up to index {}, term {}", snapshot.index, snapshot.term)),
            ("members", names.join(", ")),
        ];
        // A server holds either keys or chat messages.
        match server.machine().board().logs().total() {
            0 => lines.push(("keys", server.machine().keys().to_string())),
            messages => lines.push(("messages", messages.to_string())),
        }
        match server.role() {
            Role::PreCandidate { votes } => lines.push(("pre-votes", votes.len().to_string())),
            Role::Candidate { votes, .. } => lines.push(("votes", votes.len().to_string())),
            Role::Leader(leader) => {
                for (peer, progress) in leader.others.iter() {
                    let text = tr!("{peer}: nextIndex {}, matchIndex {}", progress.next, progress.matched);
                    lines.push(("replicates to", text));
                }
                if let Some(transfer) = &leader.transfer {
                    lines.push(("transferring leadership to", transfer.to.to_string()));
                }
                lines.push(("pending reads", leader.reads.len().to_string()));
            }
            Role::Follower => {}
        }
        let first = log.last().saturating_sub(DISPLAYED_ENTRIES).max(snapshot.index) + 1;
        let cell = |index: u64| {
            let entry = log.get(index)?;
            let text = tr!("{index} t{} {}", entry.term, entry.command.short_label());
            Some(LogCell { text, settled: index <= commit })
        };
        let star = matches!(server.role(), Role::Leader(_));
        let ready = server.is_member() && server.leader().is_some();
        Appearance { role: role.into(), star, ready, lines, log: (first..=log.last()).filter_map(cell).collect() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::MembershipRetry => MEMBERSHIP_RETRY_TIMER.name,
            Timer::Raft(protocol::Timer::Election) => ELECTION_TIMEOUT_TIMER.name,
            Timer::Raft(protocol::Timer::Heartbeat) => "heartbeat",
            Timer::Raft(protocol::Timer::Transfer) => "leadership transfer timeout",
            Timer::Raft(protocol::Timer::Written(_)) => "disk write",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Kv(_) | Message::History(_) | Message::Raft(Raft::InstallSnapshot { .. }) => Work::Service,
            Message::Raft(Raft::AppendEntries { entries, .. }) if !entries.is_empty() => Work::Service,
            _ => Work::None,
        }
    }

    fn carries(&self, item: ItemId) -> bool {
        self.server.carries(item)
    }

    fn weigh(&self, disk: &Store, usage: &mut MemoryUsage) {
        self.server.add_memory_usage(usage);
        disk.log.add_memory_usage(usage);
    }
}

impl ComponentKind for RaftNode {
    const KIND: &'static str = "raft-node";
    const TITLE: &'static str = "Raft server";
    const ABOUT: &'static str =
        "Replicates a key-value store or chat history through a log. An entry commits once a majority stores it.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["kv-client", "raft-node", "sender"];
    const METRICS: &'static [Metric] = &[Metric::count("elections")];
    const EVENTS: &'static [&'static str] = &["elected", "appended", "restored", "applied", "stored"];
    const ROLES: Option<&'static [&'static str]> =
        Some(&["left", "waits to be added", "follower", "pre-candidate", "candidate", "leader"]);
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
