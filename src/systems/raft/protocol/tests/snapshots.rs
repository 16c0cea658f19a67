//! A lagging follower receives one snapshot at a time, and none while it is unresponsive.

use crate::model::WireMessage;

use super::*;

/// Returns three servers. Server 2 was partitioned while the leader compacted the entries that it needs.
fn cluster_with_lagging_follower() -> Cluster {
    let mut cluster = Cluster::new(RaftConfig { compaction: 4, ..default_config() }, 3);
    cluster.isolate(&[2]);
    assert!(cluster.elect(0));
    cluster.advance(default_config().election_max + Micros::ms(1));
    for number in 1..=10 {
        cluster.request(0, number, Op::Write(number));
    }
    assert_eq!(cluster.nodes[0].state.log().snapshot().index, 8);
    cluster
}

/// Fires `count` leader heartbeats and returns the number of snapshots sent.
fn send_heartbeats(cluster: &mut Cluster, count: usize) -> usize {
    let before = cluster.snapshots_sent();
    for _ in 0..count {
        cluster.advance(Micros::ms(50));
        cluster.fire(0, Timer::Heartbeat);
    }
    cluster.snapshots_sent() - before
}

#[test]
fn a_lagging_follower_installs_a_snapshot() {
    let mut cluster = cluster_with_lagging_follower();
    cluster.isolated.clear();
    assert_eq!(send_heartbeats(&mut cluster, 1), 1, "the follower's reply triggers a snapshot");
    assert_eq!((cluster.commit_index(2), cluster.terms(2).len()), (11, 3));
    assert_eq!(cluster.nodes[2].state.machine(), cluster.nodes[0].state.machine());
    cluster.nodes[2].restart();
    assert_eq!(cluster.nodes[2].state.machine().read(1), Some(7), "the snapshot is on its disk");
    // The snapshot also restores each client's last command.
    cluster.isolate(&[0]);
    assert!(cluster.elect(2));
    assert_eq!(cluster.request(2, 10, Op::Write(99)).len(), 1);
    assert_eq!(cluster.nodes[2].state.machine().read(1), Some(10));
}

#[test]
fn no_snapshot_is_sent_to_an_unresponsive_follower() {
    let mut cluster = cluster_with_lagging_follower();
    assert_eq!(send_heartbeats(&mut cluster, 100), 0);
    let leader = &mut cluster.nodes[0];
    leader.fire(Timer::Heartbeat);
    let to_follower = leader.port.take_sent().into_iter().filter(|(to, _)| *to == NodeId(2));
    let messages: Vec<String> =
        to_follower.map(|(_, message)| format!("{} {:?}", message.name(), message.fields())).collect();
    let fields = [("term", 1), ("prevLogIndex", 8), ("prevLogTerm", 1), ("leaderCommit", 11)];
    assert_eq!(messages, [format!("AppendEntries {:?}", fields.map(|(name, value)| (name, value.to_string())))]);
}

#[test]
fn a_snapshot_is_resent_only_when_lost() {
    let mut cluster = cluster_with_lagging_follower();
    // While the snapshot is in flight, replies from 2 do not trigger a second one.
    let rejection = |round| Message::AppendEntriesReply {
        term: 1,
        success: false,
        index: 1,
        conflict_term: None,
        round,
        beat: true,
    };
    let reject_current_round = |cluster: &mut Cluster| {
        let Role::Leader(leader) = cluster.nodes[0].state.role() else { panic!("not the leader") };
        let (round, before) = (leader.round(), cluster.snapshots_sent());
        cluster.deliver(2, 0, rejection(round));
        cluster.snapshots_sent() - before
    };
    assert_eq!(reject_current_round(&mut cluster), 1);
    for _ in 0..5 {
        assert_eq!((send_heartbeats(&mut cluster, 1), reject_current_round(&mut cluster)), (0, 0));
    }
    // An election timeout after sending the snapshot, the leader starts a new heartbeat round. A rejection from that
    // round means that the snapshot was lost.
    let stale_rejection = rejection(1);
    assert_eq!(send_heartbeats(&mut cluster, 1), 0);
    let before = cluster.snapshots_sent();
    cluster.deliver(2, 0, stale_rejection);
    assert_eq!(cluster.snapshots_sent(), before, "a late reply to an earlier round does not imply loss");
    assert_eq!(reject_current_round(&mut cluster), 1);
    assert_eq!(reject_current_round(&mut cluster), 0, "a snapshot is in flight again");
}

#[test]
fn a_follower_with_the_last_included_entry_needs_no_snapshot() {
    let mut cluster = Cluster::new(RaftConfig { compaction: 4, ..default_config() }, 3);
    assert!(cluster.elect(0));
    cluster.advance(default_config().election_max + Micros::ms(1));
    // Server 2 receives everything, but its replies are lost. Server 1 receives it later and replies.
    cluster.isolate(&[1, 2]);
    for number in 1..=3 {
        cluster.request(0, number, Op::Write(number));
    }
    for _ in 0..4 {
        let leader = &mut cluster.nodes[0];
        leader.fire(Timer::Heartbeat);
        let messages = leader.port.take_sent();
        for (_, message) in messages.into_iter().filter(|(to, _)| *to == NodeId(2)) {
            cluster.nodes[2].receive(NodeId(0), message);
        }
        cluster.settle();
    }
    cluster.isolate(&[2]);
    for _ in 0..3 {
        cluster.fire(0, Timer::Heartbeat);
    }
    cluster.isolated.clear();
    let Role::Leader(leader) = cluster.nodes[0].state.role() else { panic!("not the leader") };
    assert_eq!(leader.others.get(&NodeId(2)).map(|progress| progress.next), Some(2), "as far as the leader knows");
    assert_eq!(cluster.nodes[0].state.log().snapshot().index, 4);
    assert_eq!(send_heartbeats(&mut cluster, 2), 0);
    assert_eq!(cluster.commit_index(2), 4);
}
