//! Single-server membership changes as first published in the thesis, and the correction: a leader must first commit an
//! entry of its own term (Ongaro, "bug in single-server membership changes", raft-dev, 10 July 2015).

use super::*;

/// The members are 0 to 3. Server 0 adds 4, which reaches only 4. Then 2 and 3 elect 1, which removes 0; that reaches
/// only 2. Then 3 and 4 elect 0. Returns what each of the two leaders committed after their first common entry.
fn run_competing_changes(bug: InjectedBug) -> [Option<Command>; 2] {
    let mut cluster = Cluster::new(RaftConfig { mistake: bug, ..default_config() }, 4);
    assert!(cluster.elect(0));
    let common = cluster.commit_index(0);
    cluster.isolate(&[1, 2, 3]);
    join(&mut cluster, 4, 0);
    assert_eq!((cluster.members(0), cluster.commit_index(0)), (vec![0, 1, 2, 3, 4], common));

    cluster.isolate(&[0, 4]);
    cluster.advance(Micros::ms(400));
    cluster.nodes[1].fire(Timer::Election);
    while !cluster.is_leader(1) {
        cluster.step();
    }
    // From now on, 3 receives nothing from this leader, and 2 only after the change.
    cluster.isolate(&[0, 2, 3, 4]);
    cluster.deliver(2, 1, Message::RemoveServer { server: NodeId(0) });
    cluster.isolate(&[0, 3, 4]);
    (0..4).for_each(|_| cluster.fire(1, Timer::Heartbeat));

    cluster.isolate(&[1, 2]);
    cluster.fire(0, Timer::Heartbeat);
    assert!(!cluster.is_leader(0), "the old leader sees the newer term");
    assert!((0..3).any(|_| cluster.elect(0)), "3 has received neither change");
    (0..4).for_each(|_| cluster.fire(0, Timer::Heartbeat));
    [0, 1].map(|id| {
        let server = &cluster.nodes[id].state;
        let next = server.log().get(common + 1).filter(|_| server.commit_index() > common);
        next.map(|entry| entry.command.clone())
    })
}

#[test]
fn corrected_membership_change_preserves_committed_entries() {
    let [first, second] = run_competing_changes(InjectedBug::None);
    assert!(matches!(first, Some(Command::Configuration(_))), "{first:?}");
    assert!(second.is_none(), "no entry reached a majority of the four: {second:?}");
}

#[test]
fn an_early_membership_change_commits_conflicting_entries() {
    let [first, second] = run_competing_changes(InjectedBug::EarlyChange);
    assert!(matches!((&first, &second), (Some(_), Some(_))), "{first:?} {second:?}");
    assert_ne!(first, second, "two entries at one index violate State Machine Safety");
}
