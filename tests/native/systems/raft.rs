//! Raft: golden transcripts (tests/golden/raft) of situations from the papers, and the published election times.
//! `UPDATE_GOLDEN=1 cargo test --test native raft` accepts the current transcripts; review them first.

use std::collections::BTreeMap;
use std::rc::Rc;

use faultline::common::state_machine::{Command, Member};
use faultline::model::{Event, Message as ModelMessage, OpPhase, Record, RecordKind};
use faultline::scenario::{Document, Run};
use faultline::sim::{Micros, NodeId, Port, RngPurpose, RngStream, Time};
use faultline::systems::raft::protocol::{
    Entry, InjectedBug, Log, Message, RaftConfig, ReadMode, Role, Server, Snapshot, Store, Timer, Write,
};

use crate::shared::sim::seeded_rng;
use crate::shared::{assert_golden, binary};

/// A client and servers with constant delays: 10 ms links, 2 ms writes, and no service time.
fn cluster(servers: u32, client: &str, server: &str, triggers: &str) -> String {
    format!(
        r#"
name = "small-raft"
title = "A small Raft cluster"
seed = 1
length = "10s"
checks = ["messages", "raft", {{ linearizable = {{ name = "one-copy", model = "kv", every = "1s" }} }}]
[[groups]]
name = "client"
kind = "kv-client"
config = {{ keys = 1, {client} }}
[[groups]]
name = "servers"
prefix = "server"
kind = "raft-node"
count = {servers}
startup = "100ms"
service = {{ constant = "0s" }}
disk = {{ constant = "2ms" }}
config = {{ heartbeat = "60ms", {server} }}
[[links]]
between = ["client", "servers"]
delay.constant = "10ms"
[[links]]
between = ["servers", "servers"]
delay.constant = "10ms"
{triggers}
"#
    )
}

/// Returns the transcript of a document that violates no property.
#[track_caller]
fn transcript(document: &str, arguments: &[&str]) -> String {
    let text = binary::trace(document, arguments);
    let mut run = Run::new(Rc::new(Document::from_toml(document).unwrap()), 1).unwrap();
    run.run_until(Time(10_000_000), &mut ());
    assert_eq!(run.violations()[..], [], "the run has no violations");
    // The last line has the digest, which any new setting of a component changes.
    text.rsplit_once("\n\n").expect("a last line").0.to_owned() + "\n"
}

/// 3 of 4 servers become candidates at once and split the vote 2-1-1. One wins the next term.
#[test]
fn transcript_of_a_split_vote() {
    let config = r#"election_min = "150ms", election_max = "170ms", pre_vote = false"#;
    let document = cluster(4, "rate = 0.0", config, "");
    assert_golden!(
        "raft/split-vote.txt",
        transcript(&document, &["--from", "100ms", "--until", "370ms", "--node", "servers"])
    );
}

/// The leader is partitioned from its peers but not from its client. Its new entries stay uncommitted, another
/// leader is elected, and the entries are discarded when the partition heals.
#[test]
fn transcript_of_a_partitioned_leader_with_uncommitted_entries() {
    let triggers = r#"
[[cues]]
at = "500ms"
then = [{ partition = { sides = [["server-1"], ["server-2", "server-3"]] } }]
[[cues]]
at = "800ms"
then = [{ heal-all = {} }]
"#;
    let client =
        r#"rate = 20.0, reads = 0.2, compares = 0.0, asks = "last", timeout = "80ms", attempts = 8, pause = "30ms""#;
    let document = cluster(3, client, "check_quorum = false, reads = \"log\"", triggers);
    assert_golden!("raft/cut-off.txt", transcript(&document, &["--from", "500ms", "--until", "930ms"]));
}

/// A fourth server joins. The leader crashes just after appending the new configuration;
/// the next leader has it too, and commits it.
#[test]
fn transcript_of_a_leader_crash_during_a_membership_change() {
    let triggers = r#"
[[cues]]
at = "1s"
then = [{ add = { what = "servers" } }]
[[cues]]
at = "1170ms"
then = [{ kill = { node = "server-1" } }]
[[cues]]
at = "1500ms"
then = [{ restart = { node = "server-1" } }]
"#;
    let document = cluster(3, "rate = 0.0", "", triggers);
    assert_golden!(
        "raft/membership.txt",
        transcript(&document, &["--from", "1090ms", "--until", "1850ms", "--node", "servers"])
    );
}

/// A server was down while the others compacted the entries that it lacks.
#[test]
fn transcript_of_a_snapshot_installation() {
    let triggers = r#"
[[cues]]
at = "500ms"
then = [{ kill = { node = "server-1" } }]
[[cues]]
at = "1s"
then = [{ restart = { node = "server-1" } }]
"#;
    let client = r#"rate = 20.0, reads = 0.0, compares = 0.0, asks = "last", timeout = "80ms", attempts = 8"#;
    let document = cluster(3, client, "compaction = 5", triggers);
    assert_golden!("raft/snapshot.txt", transcript(&document, &["--from", "990ms", "--until", "1250ms"]));
}

/// The user requests a transfer. The leader brings the target up to date and has it start an election at once.
#[test]
fn transcript_of_a_leadership_transfer() {
    let triggers = r#"
[[cues]]
at = "1s"
then = [{ set = { node = "server-2", field = "wish", value = "lead" } }]
"#;
    let client = r#"rate = 20.0, reads = 0.5, asks = "last", timeout = "80ms", attempts = 8"#;
    assert_golden!(
        "raft/transfer.txt",
        transcript(&cluster(3, client, "", triggers), &["--from", "980ms", "--until", "1120ms"])
    );
}

/// A pending event for a server.
enum Pending {
    Delivery(NodeId, Message),
    Timeout(Timer),
}

/// A server's mock port. Messages take 0.2 ms, and writes take 4 ms each, in sequence.
struct MockPort {
    id: NodeId,
    now: Time,
    rng: RngStream,
    disk_free_at: Time,
    outbox: Vec<(Time, NodeId, Pending)>,
    timers: Vec<(Timer, Time)>,
}

const LINK_DELAY: Micros = Micros(200);
const WRITE_LATENCY: Micros = Micros::ms(4);

impl Port for MockPort {
    type Message = Message;
    type Timer = Timer;
    type Write = Write;
    fn id(&self) -> NodeId {
        self.id
    }
    fn now(&self) -> Time {
        self.now
    }
    fn rng(&mut self) -> &mut RngStream {
        &mut self.rng
    }
    fn send(&mut self, to: NodeId, message: Message) {
        self.outbox.push((self.now + LINK_DELAY, to, Pending::Delivery(self.id, message)));
    }
    fn set(&mut self, timer: Timer, delay: Micros) {
        self.cancel(&timer);
        self.timers.push((timer, self.now + delay));
        self.outbox.push((self.now + delay, self.id, Pending::Timeout(timer)));
    }
    fn cancel(&mut self, timer: &Timer) {
        self.timers.retain(|(set, _)| set != timer);
    }
    fn persist(&mut self, _: Write, on_done: Option<Timer>) {
        self.disk_free_at = self.disk_free_at.max(self.now) + WRITE_LATENCY;
        if let Some(timer) = on_done {
            self.timers.push((timer, self.disk_free_at));
            self.outbox.push((self.disk_free_at, self.id, Pending::Timeout(timer)));
        }
    }
    fn note(&mut self, _: String) {}
}

/// Returns the time from the old leader's last heartbeat to the new leader's first. The 4 survivors have different
/// logs, so only 2 of them can be elected.
fn election_time(config: &RaftConfig, trial: u64) -> Time {
    let members: Rc<[Member]> = (0..5).map(|node| Member { node: NodeId(node), life: 0 }).collect();
    let snapshot = Rc::new(Snapshot { members, ..Snapshot::default() });
    let mut queue: BTreeMap<(Time, u64), (NodeId, Pending)> = BTreeMap::new();
    let (mut servers, mut seq) = (Vec::new(), 0);
    for id in 0..4u32 {
        let entries = vec![Entry::new(1, Command::Noop); id as usize + 1];
        let store = Store { used: true, term: 1, log: Log::new(snapshot.clone(), entries), ..Store::default() };
        let rng = RngStream::new(trial, RngPurpose::Node(id));
        let mut port = MockPort {
            id: NodeId(id),
            now: Time::ZERO,
            rng,
            disk_free_at: Time::ZERO,
            outbox: Vec::new(),
            timers: Vec::new(),
        };
        // Start in the state right after a heartbeat.
        let server = Server::boot(&mut port, config, &store, &[]);
        servers.push((server, port));
    }
    loop {
        for (_, port) in &mut servers {
            for (at, to, event) in port.outbox.drain(..).filter(|(_, to, _)| to.0 < 4) {
                seq += 1;
                queue.insert((at, seq), (to, event));
            }
        }
        let ((now, _), (id, event)) = queue.pop_first().expect("an election timer is pending");
        if now > Time(60_000_000) {
            return now;
        }
        let (server, port) = &mut servers[id.0 as usize];
        port.now = now;
        match event {
            Pending::Delivery(from, message) => server.on_message(port, config, from, message),
            Pending::Timeout(timer) => {
                let Some(index) = port.timers.iter().position(|set| *set == (timer, now)) else { continue };
                port.timers.remove(index);
                server.on_timer(port, config, timer);
            }
        }
        if matches!(server.role(), Role::Leader(_)) {
            assert!(id.0 >= 2, "a server with a stale log was elected");
            return now;
        }
    }
}

/// Returns the sorted leaderless times of 1000 trials, in ms. The leader crashes at random between two heartbeats.
fn downtimes(min: u64, max: u64) -> Vec<f64> {
    let config = RaftConfig {
        election_min: Micros::ms(min),
        election_max: Micros::ms(max),
        heartbeat: Micros(min * 500),
        pre_vote: false,
        check_quorum: false,
        reads: ReadMode::Log,
        batch: 64,
        compaction: 1_000,
        mistake: InjectedBug::None,
    };
    let downtime = |trial: u64| {
        let crashed = seeded_rng(trial).unit() * min as f64 / 2.0;
        election_time(&config, trial).0 as f64 / 1000.0 - crashed
    };
    let mut times: Vec<f64> = (0..1_000).map(downtime).collect();
    times.sort_by(f64::total_cmp);
    times
}

/// Ongaro and Ousterhout 2014, figure 16: medians in milliseconds, by the range of the election timeout.
#[test]
fn election_times_match_the_raft_paper() {
    for (min, max, published) in
        [(150, 175, 141.0), (150, 200, 146.5), (150, 300, 171.3), (25, 50, 43.0), (50, 100, 66.7), (100, 200, 120.1)]
    {
        let times = downtimes(min, max);
        let (median, mean) = (times[500], times.iter().sum::<f64>() / 1000.0);
        println!(
            "{min} to {max} ms: median {median:.1}, published {published}, mean {mean:.1}, longest {:.0}",
            times[999]
        );
        assert!((median / published - 1.0).abs() < 0.1, "{min} to {max} ms: {median:.1}, published {published}");
    }
    // With almost no randomization, votes split repeatedly. The published times depend on real timers, so only the
    // order is compared.
    let medians: Vec<f64> = [151, 155, 175].map(|max| downtimes(150, max)[500]).into();
    println!("150 to 151, 155, 175 ms: medians {medians:.0?}");
    assert!(medians.is_sorted_by(|a, b| a > b), "{medians:.0?}");
}

/// With 5 servers, a write costs 4 AppendEntries, 4 replies, the client's 2 messages, and one round trip between
/// servers.
#[test]
fn write_costs_two_messages_per_follower() {
    let client = r#"rate = 5.0, reads = 0.0, compares = 0.0, asks = "last", attempts = 1000, timeout = "20s""#;
    let server = r#"election_min = "10s", election_max = "12s", compaction = 1000"#;
    let text = cluster(5, client, server, "").replace("heartbeat = \"60ms\"", "heartbeat = \"5s\"");
    let mut run = Run::new(Rc::new(Document::from_toml(&text).unwrap()), 1).unwrap();
    let mut records: Vec<Record> = Vec::new();
    run.run_until(Time(60_000_000), &mut records);
    let sent = |is_match: fn(&Message) -> bool| {
        let is_sent = |record: &&Record| matches!(&record.what, RecordKind::Sent { message: ModelMessage::Raft(message), .. } if is_match(message));
        records.iter().filter(is_sent).count()
    };
    let entries = sent(|message| matches!(message, Message::AppendEntries { entries, .. } if !entries.is_empty()));
    let replies = sent(|message| matches!(message, Message::AppendEntriesReply { beat: false, .. }));
    let count = |step: OpPhase| {
        let is_match = |record: &&Record| matches!(&record.what, RecordKind::Fact(Event::Operation { step: actual, .. }) if *actual == step);
        records.iter().filter(is_match).count()
    };
    let completed = count(OpPhase::Ok);
    assert!(completed > 100 && count(OpPhase::Invoke) <= completed + 1);
    // The leader's no-op entry costs the same. The last write may still be in flight.
    assert!((4 * (completed + 1)..=4 * (completed + 2)).contains(&entries), "{entries} of {completed}");
    assert!((4 * (completed + 1)..=4 * (completed + 2)).contains(&replies), "{replies} of {completed}");
}
