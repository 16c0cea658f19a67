//! Adapts our Raft to the test's [`Server`] interface.

use std::collections::BTreeMap;

use faultline::common::kv::{self, Op};
use faultline::common::state_machine::Command;
use faultline::sim::{Disk, Micros, NodeId, RngPurpose, RngStream, Time};
use faultline::systems::raft::protocol::{
    Entry, InjectedBug, Message, Output, RaftConfig, ReadMode, Role, Server as Raft, Store, Timer, Write,
};

use super::{
    COMPACTION_THRESHOLD, KEYS, MS, MessageKind, Network, Outcome, Outputs, PROPOSALS, Reply, SERVERS, Server,
};

/// Each proposal comes from its own client, whose ID is this plus the proposal's number.
const FIRST_CLIENT_ID: u32 = 100;

#[expect(dead_code, reason = "this test uses only part of the mock port")]
#[path = "../../src/common/testing.rs"]
mod testing;

type MockPort = testing::MockPort<Message, Timer, Write>;

struct FaultlineServer {
    raft: Raft,
    config: RaftConfig,
    port: MockPort,
    store: Store,
    /// The proposal at each log index, or `None` for other entries.
    log: BTreeMap<u64, Option<u64>>,
    applied_index: u64,
    applied: Vec<(u64, u64)>,
    replies: Vec<(u64, Reply)>,
}

fn initial_members() -> Vec<NodeId> {
    (0..SERVERS as u32).map(NodeId).collect()
}

fn command(proposal: u64) -> Command {
    let client = NodeId(FIRST_CLIENT_ID + proposal as u32);
    Command::Ask { client, number: 1, key: (proposal % KEYS) as u32, op: Op::Write(proposal) }
}

/// Returns the proposal whose entry has this term and hash.
fn proposal_of(stamp: (u64, u64)) -> Option<u64> {
    (1..=PROPOSALS).find(|proposal| Entry::new(stamp.0, command(*proposal)).stamp() == stamp)
}

impl FaultlineServer {
    fn new(id: usize, seed: u64, bug: InjectedBug) -> FaultlineServer {
        let config = RaftConfig {
            election_min: Micros::ms(150),
            election_max: Micros::ms(300),
            heartbeat: Micros::ms(50),
            pre_vote: true,
            check_quorum: true,
            reads: ReadMode::Index,
            batch: 64,
            compaction: COMPACTION_THRESHOLD as u32,
            mistake: bug,
        };
        let id = NodeId(id as u32);
        let rng = RngStream::new(seed, RngPurpose::Node(id.0));
        let mut port = MockPort::with_rng(id.0, rng);
        let store = Store::default();
        let raft = Raft::boot(&mut port, &config, &store, &initial_members());
        let (log, applied, replies) = (BTreeMap::new(), Vec::new(), Vec::new());
        FaultlineServer { raft, config, port, store, log, applied_index: 0, applied, replies }
    }

    /// Completes pending disk writes, tracks the log, and returns the messages and replies.
    fn take_outputs(&mut self) -> Outputs<Message> {
        while !self.port.writes.is_empty() {
            let (write, on_done) = self.port.writes.remove(0);
            self.store.apply(write);
            if let Some(timer) = on_done {
                self.raft.on_timer(&mut self.port, &self.config, timer);
            }
        }
        for output in self.raft.take_outputs() {
            match output {
                Output::Appended { index, entries, .. } => self.append(index, &entries),
                Output::Restored { index, entries, .. } => {
                    self.append(index + 1, &entries);
                    self.applied_index = index;
                }
                Output::Applied { index, .. } if index > self.applied_index => {
                    let entries = self.log.range(self.applied_index + 1..=index);
                    self.applied.extend(entries.filter_map(|(index, proposal)| Some((*index, (*proposal)?))));
                    self.applied_index = index;
                }
                Output::Answer { client, message } => {
                    let reply = match message {
                        kv::Message::Done { .. } => Reply::Committed,
                        kv::Message::Elsewhere { ask, .. } => Reply::Redirect(ask.map(|node| node.0 as usize)),
                        _ => Reply::Unavailable,
                    };
                    self.replies.push((u64::from(client.0 - FIRST_CLIENT_ID), reply));
                }
                _ => {}
            }
        }
        Outputs {
            messages: self.port.take_sent().into_iter().map(|(to, message)| (to.0 as usize, message)).collect(),
            replies: std::mem::take(&mut self.replies),
        }
    }

    fn append(&mut self, index: u64, entries: &[(u64, u64)]) {
        self.log.split_off(&index);
        self.log.extend((index..).zip(entries.iter().map(|stamp| proposal_of(*stamp))));
    }
}

impl Server for FaultlineServer {
    type Message = Message;
    fn next_wakeup(&self) -> u64 {
        self.port.timers.iter().map(|(_, due)| due.0).min().unwrap_or(u64::MAX)
    }
    fn tick(&mut self, now: u64) -> Outputs<Message> {
        self.port.now = Time(now);
        if let Some(index) = self.port.timers.iter().position(|(_, due)| due.0 <= now) {
            let (timer, _) = self.port.timers.remove(index);
            self.raft.on_timer(&mut self.port, &self.config, timer);
        }
        self.take_outputs()
    }
    fn step(&mut self, now: u64, from: usize, message: Message) -> Outputs<Message> {
        self.port.now = Time(now);
        self.raft.on_message(&mut self.port, &self.config, NodeId(from as u32), message);
        self.take_outputs()
    }
    fn propose(&mut self, now: u64, proposal: u64) -> Outputs<Message> {
        self.port.now = Time(now);
        if let Command::Ask { client, number, key, op } = command(proposal) {
            self.raft.on_client_request(&mut self.port, &self.config, client, number, key, op);
        }
        self.take_outputs()
    }
    fn transfer_leadership(&mut self, now: u64, to: usize) -> Outputs<Message> {
        let server = NodeId(to as u32);
        self.step(now, to, Message::TransferLeadership { server })
    }
    fn restart(&mut self, now: u64) -> Outputs<Message> {
        self.port.now = Time(now);
        self.port.timers.clear();
        (self.applied_index, self.applied) = (0, Vec::new());
        self.log.clear();
        self.raft = Raft::boot(&mut self.port, &self.config, &self.store, &initial_members());
        self.take_outputs()
    }
    fn is_leader(&self) -> bool {
        matches!(self.raft.role(), Role::Leader(_))
    }
    fn applied(&self) -> &[(u64, u64)] {
        &self.applied
    }
    fn read(&self, key: u64) -> Option<u64> {
        self.raft.machine().read(key as u32)
    }
    fn kind(message: &Message) -> MessageKind {
        match message {
            Message::AppendEntries { entries, .. } if !entries.is_empty() => MessageKind::Append,
            Message::InstallSnapshot { .. } => MessageKind::Snapshot,
            _ => MessageKind::Other,
        }
    }
}

/// Runs the script on our servers.
pub fn run(seed: u64, bug: InjectedBug) -> Outcome {
    assert!(MS == Micros::ms(1).0);
    Network::new(seed, (0..SERVERS).map(|id| FaultlineServer::new(id, seed, bug)).collect()).run()
}
