//! Adapts raft-rs to the test's [`Server`] interface, with the state machine and snapshots that it leaves to its user.

use std::collections::BTreeMap;

use faultline::sim::{Purpose, Stream};
use raft::prelude::{ConfState, Entry, Message, MessageType, Snapshot};
use raft::storage::MemStorage;
use raft::{Config, INVALID_ID, RawNode, SnapshotStatus, StateRole, Storage};

use super::{COMPACTION, Did, Heard, KEYS, Kind, MS, Net, SERVERS, Seen, Server};

/// The length of a raft-rs tick.
const TICK: u64 = 10 * MS;

struct Theirs {
    node: RawNode<MemStorage>,
    config: Config,
    /// The persistent log, term and vote.
    store: MemStorage,
    due: u64,
    /// The state machine, as (index, proposal) pairs. Those before the log's first index survive a restart.
    applied: Vec<(u64, u64)>,
    /// The term in which this server, as leader, appended each proposal.
    taken: BTreeMap<u64, u64>,
    did: Did<Message>,
}

fn logger() -> slog::Logger {
    slog::Logger::root(slog::Discard, slog::o!())
}

fn packed(applied: &[(u64, u64)]) -> Vec<u8> {
    applied.iter().flat_map(|(index, number)| [index.to_be_bytes(), number.to_be_bytes()]).flatten().collect()
}

fn unpacked(bytes: &[u8]) -> Vec<(u64, u64)> {
    let read = |bytes: &[u8]| u64::from_be_bytes(bytes.try_into().expect("eight bytes"));
    bytes.chunks_exact(16).map(|pair| (read(&pair[..8]), read(&pair[8..]))).collect()
}

impl Theirs {
    /// raft-rs randomizes election timeouts with an unseeded RNG, so each server gets a distinct fixed timeout instead.
    fn new(id: usize, patience: usize) -> Theirs {
        let config = Config {
            id: id as u64 + 1,
            election_tick: 15,
            min_election_tick: patience,
            max_election_tick: patience + 1,
            heartbeat_tick: 5,
            max_size_per_msg: 1 << 20,
            check_quorum: true,
            pre_vote: true,
            skip_bcast_commit: true,
            ..Config::default()
        };
        let voters: Vec<u64> = (1..=SERVERS as u64).collect();
        let store = MemStorage::new_with_conf_state(ConfState::from((voters, Vec::new())));
        let node = RawNode::new(&config, store.clone(), &logger()).expect("the settings are in order");
        let did = Did { sent: Vec::new(), told: Vec::new() };
        // Stagger the servers' ticks.
        let due = TICK + id as u64 * MS;
        Theirs { node, config, store, due, applied: Vec::new(), taken: BTreeMap::new(), did }
    }

    fn send(&mut self, messages: Vec<Message>) {
        for mut message in messages {
            let to = message.to;
            if message.get_msg_type() == MessageType::MsgSnapshot {
                let index = message.get_snapshot().get_metadata().index;
                let upto = self.applied.partition_point(|(at, _)| *at <= index);
                message.mut_snapshot().data = packed(&self.applied[..upto]).into();
                self.node.report_snapshot(to, SnapshotStatus::Finish);
            }
            self.did.sent.push((to as usize - 1, message));
        }
    }

    fn apply(&mut self, entries: Vec<Entry>) {
        for entry in entries.iter().filter(|entry| !entry.data.is_empty()) {
            let number = u64::from_be_bytes(entry.data[..].try_into().expect("a proposal"));
            self.applied.push((entry.index, number));
            if self.leads() && entry.term == self.node.raft.term {
                self.did.told.push((number, Heard::Done));
            }
        }
    }

    /// Processes each `Ready` in the order that the raft-rs documentation prescribes.
    fn did(&mut self) -> Did<Message> {
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            self.send(ready.take_messages());
            if *ready.snapshot() != Snapshot::default() {
                self.store.wl().apply_snapshot(ready.snapshot().clone()).expect("the snapshot is newer than the log");
                self.applied = unpacked(&ready.snapshot().data);
            }
            self.apply(ready.take_committed_entries());
            self.store.wl().append(ready.entries()).expect("the entries follow the log");
            if let Some(state) = ready.hs() {
                self.store.wl().set_hardstate(state.clone());
            }
            self.send(ready.take_persisted_messages());
            let mut light = self.node.advance(ready);
            if let Some(commit) = light.commit_index() {
                self.store.wl().mut_hard_state().commit = commit;
            }
            self.send(light.take_messages());
            self.apply(light.take_committed_entries());
            self.node.advance_apply();
        }
        let (first, applied) = (self.store.first_index().expect("in memory"), self.node.raft.raft_log.applied);
        if applied >= first + COMPACTION {
            self.store.wl().compact(applied).expect("the applied index is in the log");
        }
        std::mem::replace(&mut self.did, Did { sent: Vec::new(), told: Vec::new() })
    }
}

impl Server for Theirs {
    type Message = Message;
    fn due(&self) -> u64 {
        self.due
    }
    fn run(&mut self, now: u64) -> Did<Message> {
        self.due = now + TICK;
        self.node.tick();
        self.did()
    }
    fn hear(&mut self, _: u64, _: usize, message: Message) -> Did<Message> {
        // An error only means that the message was ignored.
        let _ = self.node.step(message);
        self.did()
    }
    fn ask(&mut self, _: u64, number: u64) -> Did<Message> {
        let (term, leader) = (self.node.raft.term, self.node.raft.leader_id);
        let elsewhere = Heard::Elsewhere((leader != INVALID_ID).then(|| leader as usize - 1));
        if !self.leads() {
            self.did.told.push((number, elsewhere));
        } else if self.applied.iter().any(|(_, done)| *done == number) {
            self.did.told.push((number, Heard::Done));
        } else if self.taken.get(&number) != Some(&term) {
            // Proposals are dropped during a leadership transfer.
            match self.node.propose(Vec::new(), number.to_be_bytes().to_vec()) {
                Ok(()) => drop(self.taken.insert(number, term)),
                Err(_) => self.did.told.push((number, Heard::Elsewhere(None))),
            }
        }
        self.did()
    }
    fn hand_over(&mut self, _: u64, to: usize) -> Did<Message> {
        self.node.transfer_leader(to as u64 + 1);
        self.did()
    }
    fn restart(&mut self, now: u64) -> Did<Message> {
        let first = self.store.first_index().expect("in memory");
        self.applied.retain(|(index, _)| *index < first);
        self.taken.clear();
        self.due = now + TICK;
        self.node = RawNode::new(&self.config, self.store.clone(), &logger()).expect("the settings are in order");
        self.did()
    }
    fn leads(&self) -> bool {
        self.node.raft.state == StateRole::Leader
    }
    fn applied(&self) -> &[(u64, u64)] {
        &self.applied
    }
    fn read(&self, key: u64) -> Option<u64> {
        // A proposal that is in the log twice takes effect once.
        let first = |at: usize| !self.applied[..at].iter().any(|(_, other)| *other == self.applied[at].1);
        let of_key = (0..self.applied.len()).filter(|at| self.applied[*at].1 % KEYS == key && first(*at));
        of_key.last().map(|at| self.applied[at].1)
    }
    fn kind(message: &Message) -> Kind {
        match message.get_msg_type() {
            MessageType::MsgAppend if !message.entries.is_empty() => Kind::Replicates,
            MessageType::MsgSnapshot => Kind::Snapshot,
            _ => Kind::Other,
        }
    }
}

/// Runs the script on raft-rs servers.
pub fn run(seed: u64) -> Seen {
    let mut luck = Stream::new(seed, Purpose::Load(0));
    let mut patience: Vec<usize> = (15..30).collect();
    let servers = (0..SERVERS).map(|id| {
        let drawn = patience.remove(luck.below(patience.len() as u64) as usize);
        Theirs::new(id, drawn)
    });
    let servers = servers.collect();
    Net::new(seed, servers).run()
}
