//! A step-by-step test of each rule, and a reproduction of the paper's tables.

use crate::common::testing::MockPort;

use super::*;

type TestPort = MockPort<Message, Timer, Write>;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);

fn config(spreading: SpreadMode, stop: StopRule, k: u32) -> GossipConfig {
    GossipConfig {
        spreading,
        round: Micros::secs(1),
        start: Time::ZERO,
        stop,
        k,
        feedback: true,
        exchange: Micros::ZERO,
        deletion: DeletionMode::Certificate,
        keeps: Micros::ZERO,
        stamping: TimestampSource::Origin,
        keeping: StorageMode::Memory,
    }
}

fn entry(at: u64, by: NodeId, value: Option<u32>) -> Entry {
    Entry { key: 7, stamp: Timestamp { at: Time(at), by }, value, hops: 1 }
}

fn rumor(entry: Entry) -> Message {
    Message::Rumour { entries: Rc::from([entry]) }
}

fn new_site() -> (Site, TestPort) {
    (Site::new(&Database::default()), MockPort::new(0))
}

/// Takes a site's events and sent messages.
fn drain(site: &mut Site, port: &mut TestPort) -> (Vec<GossipEvent>, Vec<(NodeId, Message)>) {
    (site.take_events(), port.take_sent())
}

#[test]
fn rumor_stops_after_k_unnecessary_contacts() {
    let (mut site, mut port) = new_site();
    let config = config(SpreadMode::Push, StopRule::Counter, 2);
    site.on_message(&mut port, &config, A, rumor(entry(5, A, Some(3))), &[A, B]);
    assert_eq!(
        drain(&mut site, &mut port),
        (vec![GossipEvent::Learnt { entry: entry(5, A, Some(3)), from: A }], vec![])
    );
    // A duplicate in the same cycle is not an unnecessary contact. A later one gets a `Known` response.
    site.on_message(&mut port, &config, B, rumor(entry(5, A, Some(3))), &[A, B]);
    assert_eq!(drain(&mut site, &mut port), (vec![], vec![]));
    port.now = Time(1_200_000);
    site.on_message(&mut port, &config, B, rumor(entry(5, A, Some(3))), &[A, B]);
    assert_eq!(drain(&mut site, &mut port), (vec![], vec![(B, Message::Known { keys: Rc::from([7]) })]));
    let mut cycle = |already_knew: bool| {
        port.now += Micros::secs(1);
        site.on_timer(&mut port, &config, Timer::Round, &[B]);
        if already_knew {
            site.on_message(&mut port, &config, B, Message::Known { keys: Rc::from([7]) }, &[B]);
        }
        drain(&mut site, &mut port)
    };
    // A recipient that needed the update resets the counter.
    for already_knew in [true, false, true, true] {
        assert_eq!(cycle(already_knew), (vec![], vec![(B, rumor(Entry { hops: 2, ..entry(5, A, Some(3)) }))]));
    }
    assert_eq!(cycle(true), (vec![GossipEvent::Removed { key: 7 }], vec![]));
    assert!(!site.infective(7) && site.item(7).is_some(), "a removed site keeps the update");
}

#[test]
fn one_useful_pull_in_a_cycle_resets_the_counter() {
    let (mut site, mut port) = new_site();
    let config = config(SpreadMode::Pull, StopRule::Counter, 2);
    site.on_message(&mut port, &config, A, rumor(entry(5, A, Some(3))), &[A, B]);
    let mut cycle = |contacts: &[bool]| {
        port.now += Micros::secs(1);
        for already_knew in contacts {
            site.on_message(&mut port, &config, B, Message::Question, &[A, B]);
            if *already_knew {
                let known = Message::Known { keys: Rc::from([7]) };
                site.on_message(&mut port, &config, B, known, &[A, B]);
            }
        }
        site.on_timer(&mut port, &config, Timer::Round, &[A, B]);
        site.infective(7)
    };
    assert!([&[true, true][..], &[false, true], &[true], &[]].into_iter().all(&mut cycle));
    assert!(!cycle(&[true]), "two unnecessary cycles in a row stop the rumor");
}

#[test]
fn pull_returns_rumors_from_start_of_cycle() {
    let (mut site, mut port) = new_site();
    let config = config(SpreadMode::Pull, StopRule::Never, 1);
    port.now = Time(1_200_000);
    site.on_message(&mut port, &config, A, rumor(entry(5, A, Some(3))), &[A, B]);
    site.on_message(&mut port, &config, B, Message::Question, &[A, B]);
    assert_eq!(port.take_sent(), []);
    port.now = Time(2_200_000);
    site.on_message(&mut port, &config, B, Message::Question, &[A, B]);
    let response = Message::Rumour { entries: Rc::from([Entry { hops: 2, ..entry(5, A, Some(3)) }]) };
    assert_eq!(port.take_sent(), [(B, response)]);
}

#[test]
fn anti_entropy_repairs_both_sites_and_restarts_the_rumor() {
    let (mut site, mut port) = new_site();
    let config = config(SpreadMode::Push, StopRule::Counter, 1);
    site.on_message(&mut port, &config, A, rumor(entry(5, A, Some(3))), &[A, B]);
    drain(&mut site, &mut port);
    let other = Timestamp { at: Time(9), by: B };
    let difference = Message::Difference { stamps: Rc::from([(8, other)]), both: true };
    site.on_message(&mut port, &config, B, difference, &[A, B]);
    let stored = entry(5, A, Some(3));
    let repair = Message::Repair { entries: Rc::from([Entry { hops: 2, ..stored }]) };
    let digest = Message::Difference { stamps: Rc::from([(7, stored.stamp)]), both: false };
    assert_eq!(drain(&mut site, &mut port), (vec![], vec![(B, repair), (B, digest)]));
    let repair = Message::Repair { entries: Rc::from([Entry { key: 8, stamp: other, value: Some(1), hops: 1 }]) };
    site.on_message(&mut port, &config, B, repair, &[A, B]);
    assert!(site.infective(8));
    // A site that is already in sync sends nothing.
    let digest = site.digest(true);
    drain(&mut site, &mut port);
    site.on_message(&mut port, &config, B, digest, &[A, B]);
    assert_eq!(drain(&mut site, &mut port), (vec![], vec![]));
}

#[test]
fn tombstone_prevents_resurrection_until_it_expires() {
    for (retention, deletion, is_resurrected) in [
        (Micros::ZERO, DeletionMode::Certificate, false),
        (Micros::secs(30), DeletionMode::Certificate, false),
        (Micros::secs(3), DeletionMode::Certificate, true),
        (Micros::ZERO, DeletionMode::Nothing, true),
    ] {
        let (mut site, mut port) = new_site();
        let config = GossipConfig { keeps: retention, deletion, ..config(SpreadMode::Push, StopRule::Counter, 1) };
        let old = entry(5, A, Some(3));
        site.on_message(&mut port, &config, A, rumor(old), &[A, B]);
        port.now = Time(10_000_000);
        site.publish(&mut port, &config, 7, None, &[A, B]);
        port.now = Time(20_000_000);
        site.on_message(&mut port, &config, B, Message::Repair { entries: Rc::from([old]) }, &[A, B]);
        assert_eq!(site.item(7).is_some_and(|entry| entry.value.is_some()), is_resurrected, "{retention} {deletion:?}");
    }
}

#[test]
fn local_update_spreads_once_durable_with_newer_timestamp() {
    let (mut site, mut port) = new_site();
    let config = GossipConfig { keeping: StorageMode::Disk, ..config(SpreadMode::Flood, StopRule::Never, 1) };
    site.on_message(&mut port, &config, A, rumor(entry(5_000_000, A, Some(3))), &[A, B]);
    drain(&mut site, &mut port);
    port.writes.clear();
    // This site's clock is behind A's.
    port.now = Time(1_000_000);
    site.publish(&mut port, &config, 7, Some(4), &[A, B]);
    assert_eq!(drain(&mut site, &mut port), (vec![], vec![]));
    let (write, timer) = port.writes.pop().expect("a pending write");
    site.on_timer(&mut port, &config, timer.expect("a completion timer"), &[A, B]);
    let sent = entry(5_000_001, port.id, Some(4));
    let stored = Entry { hops: 0, ..sent };
    assert_eq!(
        drain(&mut site, &mut port),
        (vec![GossipEvent::Published(stored)], vec![(A, rumor(sent)), (B, rumor(sent))])
    );
    let mut disk = Database::default();
    disk.apply(write);
    assert_eq!(Site::new(&disk).take_events(), [GossipEvent::Found(Rc::from([stored]))]);
}

#[test]
fn simultaneous_updates_get_distinct_timestamps() {
    let (mut site, mut port) = new_site();
    let config = GossipConfig { keeping: StorageMode::Disk, ..config(SpreadMode::Push, StopRule::Never, 1) };
    port.now = Time(1_000_000);
    site.publish(&mut port, &config, 7, Some(4), &[A]);
    site.publish(&mut port, &config, 8, Some(5), &[A]);
    site.publish(&mut port, &config, 7, Some(6), &[A]);
    for (_, timer) in std::mem::take(&mut port.writes) {
        site.on_timer(&mut port, &config, timer.expect("a completion timer"), &[A]);
    }
    let stamps: Vec<(u32, u64)> = site.items().map(|entry| (entry.key, entry.stamp.at.0)).collect();
    assert_eq!(stamps, [(7, 1_000_002), (8, 1_000_001)]);
    assert_eq!(site.item(7).and_then(|entry| entry.value), Some(6));
}

#[test]
fn older_entry_does_not_overwrite_disk() {
    let (mut site, mut port) = new_site();
    let config = GossipConfig { keeping: StorageMode::Disk, ..config(SpreadMode::Push, StopRule::Never, 1) };
    port.now = Time(2_000_000);
    site.publish(&mut port, &config, 7, Some(4), &[A]);
    // Before the write completes, an older version arrives, which is still new to this site.
    site.on_message(&mut port, &config, A, rumor(entry(1_000_000, A, Some(3))), &[A]);
    let mut disk = Database::default();
    for (write, timer) in std::mem::take(&mut port.writes) {
        disk.apply(write);
        timer.into_iter().for_each(|timer| site.on_timer(&mut port, &config, timer, &[A]));
    }
    assert_eq!(site.item(7).and_then(|entry| entry.value), Some(4));
    assert_eq!(Site::new(&disk).item(7), site.item(7));
}

/// Simulates one epidemic among `n` sites. Returns the residue, the traffic, and the mean and last arrival cycles.
fn simulate_epidemic(n: usize, config: &GossipConfig, seed: u32) -> [f64; 4] {
    let ids = || (0..n as u32).map(NodeId);
    let peers: Vec<Vec<NodeId>> = ids().map(|id| ids().filter(|other| *other != id).collect()).collect();
    // Each mock port has its own random stream.
    let mut ports: Vec<TestPort> = ids().map(|id| MockPort::new(seed * n as u32 + id.0)).collect();
    let mut sites: Vec<Site> = ids().map(|_| Site::new(&Database::default())).collect();
    let mut arrivals: Vec<Option<u64>> = vec![None; n];
    (arrivals[0], ports[0].now) = (Some(0), Time::ZERO);
    sites[0].publish(&mut ports[0], config, 0, Some(1), &peers[0]);
    for cycle in 1..200 {
        let cycle_start = Time(cycle * 1_000_000);
        let mut in_flight: Vec<(usize, NodeId, Message)> = Vec::new();
        for index in 0..n {
            ports[index].now = cycle_start;
            sites[index].on_timer(&mut ports[index], config, Timer::Round, &peers[index]);
            in_flight.extend(ports[index].take_sent().into_iter().map(|(to, message)| (index, to, message)));
        }
        for hop in 1..4 {
            for (from, to, message) in std::mem::take(&mut in_flight) {
                let index = to.0 as usize;
                ports[index].now = cycle_start + Micros::ms(hop);
                sites[index].on_message(&mut ports[index], config, NodeId(from as u32), message, &peers[index]);
                arrivals[index] = arrivals[index].or(sites[index].item(0).map(|_| cycle));
                in_flight.extend(ports[index].take_sent().into_iter().map(|(to, message)| (index, to, message)));
            }
        }
        if !sites.iter().any(|site| site.infective(0)) {
            break;
        }
    }
    let times: Vec<u64> = arrivals.iter().flatten().copied().collect();
    let sent: u64 = sites.iter().map(|site| site.sent).sum();
    let mean = times.iter().sum::<u64>() as f64 / times.len() as f64;
    let last = times.iter().max().copied().unwrap_or(0) as f64;
    [1.0 - times.len() as f64 / n as f64, sent as f64 / n as f64, mean, last]
}

/// A row of the tables in section 1.4 (1,000 sites, one row per k): the residue, the traffic and the last arrival time.
/// Each is the printed value and half a unit of its last digit.
type Row = [(f64, f64); 3];

/// With feedback and counters, push.
const TABLE_1: [Row; 5] = [
    [(0.18, 0.005), (1.7, 0.05), (16.8, 0.05)],
    [(0.037, 0.0005), (3.3, 0.05), (16.9, 0.05)],
    [(0.011, 0.0005), (4.5, 0.05), (17.4, 0.05)],
    [(0.0036, 0.000_05), (5.6, 0.05), (17.5, 0.05)],
    [(0.0012, 0.000_05), (6.7, 0.05), (17.7, 0.05)],
];
/// Blind and with a coin, push.
const TABLE_2: [Row; 5] = [
    [(0.96, 0.005), (0.04, 0.005), (38.0, 0.5)],
    [(0.20, 0.005), (1.6, 0.05), (33.0, 0.5)],
    [(0.060, 0.0005), (2.8, 0.05), (32.0, 0.5)],
    [(0.021, 0.0005), (3.9, 0.05), (32.0, 0.5)],
    [(0.008, 0.0005), (4.9, 0.05), (32.0, 0.5)],
];
/// With feedback and counters, pull.
const TABLE_3: [Row; 3] = [
    [(0.031, 0.0005), (2.7, 0.05), (17.6, 0.05)],
    [(0.000_58, 0.000_005), (4.5, 0.05), (15.4, 0.05)],
    [(0.000_004, 0.000_000_5), (6.1, 0.05), (14.0, 0.05)],
];
/// Runs per row: a guess at the number that the authors used.
const RUNS: u32 = 12;

/// Returns the table cells from which our results differ by more than the printed rounding plus 4 standard errors of
/// the difference between two means of `RUNS` runs.
fn mismatches(config: &GossipConfig, table: &[Row]) -> Vec<String> {
    let mut mismatches = Vec::new();
    for (k, row) in (1..).zip(table) {
        let config = GossipConfig { k, ..*config };
        let runs: Vec<[f64; 4]> = (0..RUNS).map(|seed| simulate_epidemic(1_000, &config, seed)).collect();
        for ((published, rounding), column) in row.iter().zip([0, 1, 3]) {
            let mean = runs.iter().map(|run| run[column]).sum::<f64>() / f64::from(RUNS);
            let variance =
                runs.iter().map(|run| (run[column] - mean) * (run[column] - mean)).sum::<f64>() / f64::from(RUNS - 1);
            // Even if no run had a residue, allow an error of one site in `RUNS` runs.
            let error = (2.0 * variance / f64::from(RUNS)).sqrt().max(1e-3 / f64::from(RUNS));
            if (mean - published).abs() > 4.0 * error + rounding {
                mismatches.push(format!("k = {k}, column {column}: {published} published, {mean} ± {error}"));
            }
        }
    }
    mismatches
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_results_match_tables_1_to_3_of_the_paper() {
    let counter = config(SpreadMode::Push, StopRule::Counter, 1);
    assert_eq!(mismatches(&counter, &TABLE_1), Vec::<String>::new());
    let blind = GossipConfig { feedback: false, ..config(SpreadMode::Push, StopRule::Coin, 1) };
    assert_eq!(mismatches(&blind, &TABLE_2), Vec::<String>::new());
    assert_eq!(mismatches(&config(SpreadMode::Pull, StopRule::Counter, 1), &TABLE_3), Vec::<String>::new());
    // The comparison is sensitive enough to distinguish the variants.
    assert!(!mismatches(&GossipConfig { feedback: false, ..counter }, &TABLE_1[1..3]).is_empty());
    assert!(!mismatches(&GossipConfig { stop: StopRule::Coin, ..counter }, &TABLE_1[1..3]).is_empty());
}
