//! A transcript test for each rule, and a reproduction of the paper's tables.

use crate::common::testing::Desk;

use super::*;

type TestPort = Desk<Message, Timer, Write>;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);

fn rules(spreading: Spreading, stop: Stop, k: u32) -> Rules {
    Rules {
        spreading,
        round: Micros::secs(1),
        start: Time::ZERO,
        stop,
        k,
        feedback: true,
        exchange: Micros::ZERO,
        deletion: Deletion::Certificate,
        keeps: Micros::ZERO,
        stamping: Stamping::Origin,
        keeping: Keeping::Memory,
    }
}

fn entry(at: u64, by: NodeId, value: Option<u32>) -> Entry {
    Entry { key: 7, stamp: Stamp { at: Time(at), by }, value, hops: 1 }
}

fn rumour(entry: Entry) -> Message {
    Message::Rumour { entries: Rc::from([entry]) }
}

fn site() -> (Site, TestPort) {
    (Site::new(&Database::default()), Desk::new(0))
}

/// Drains a site's events and sent messages as text.
fn lines(site: &mut Site, port: &mut TestPort) -> Vec<String> {
    let sent = port.sent().into_iter();
    let sent = sent.map(|(to, message)| format!("to {to}: {} {}", crate::model::Wire::name(&message), says(&message)));
    let told: Vec<String> = site.told().iter().map(Told::sentence).collect();
    told.into_iter().chain(sent).collect()
}

fn says(message: &Message) -> String {
    crate::model::Wire::summary(message)
}

#[test]
fn a_rumour_is_told_until_k_contacts_were_unnecessary() {
    let (mut own, mut port) = site();
    let rules = rules(Spreading::Push, Stop::Counter, 2);
    own.on_message(&mut port, &rules, A, rumour(entry(5, A, Some(3))), &[A, B]);
    assert_eq!(lines(&mut own, &mut port), ["receives item 7 = 3 (@1, 0.000 s) from @1"]);
    // A duplicate in the same cycle is not an unnecessary contact. A later one gets a `Known` response.
    own.on_message(&mut port, &rules, B, rumour(entry(5, A, Some(3))), &[A, B]);
    assert_eq!(lines(&mut own, &mut port), Vec::<String>::new());
    port.now = Time(1_200_000);
    own.on_message(&mut port, &rules, B, rumour(entry(5, A, Some(3))), &[A, B]);
    assert_eq!(lines(&mut own, &mut port), ["to @2: Known items 7"]);
    let mut cycle = |knew: bool| {
        port.now += Micros::secs(1);
        own.on_timer(&mut port, &rules, Timer::Round, &[B]);
        if knew {
            own.on_message(&mut port, &rules, B, Message::Known { keys: Rc::from([7]) }, &[B]);
        }
        lines(&mut own, &mut port)
    };
    // A recipient that needed the update resets the counter.
    for knew in [true, false, true, true] {
        assert_eq!(cycle(knew), ["to @2: Rumour item 7 = 3 (@1, 0.000 s)"]);
    }
    assert_eq!(cycle(true), ["stops spreading item 7"]);
    assert!(!own.infective(7) && own.item(7).is_some(), "a removed site keeps the update");
}

#[test]
fn one_useful_pull_in_a_cycle_resets_the_counter() {
    let (mut own, mut port) = site();
    let rules = rules(Spreading::Pull, Stop::Counter, 2);
    own.on_message(&mut port, &rules, A, rumour(entry(5, A, Some(3))), &[A, B]);
    let mut cycle = |knew: &[bool]| {
        port.now += Micros::secs(1);
        for knew in knew {
            own.on_message(&mut port, &rules, B, Message::Question, &[A, B]);
            if *knew {
                let known = Message::Known { keys: Rc::from([7]) };
                own.on_message(&mut port, &rules, B, known, &[A, B]);
            }
        }
        own.on_timer(&mut port, &rules, Timer::Round, &[A, B]);
        own.infective(7)
    };
    assert!([&[true, true][..], &[false, true], &[true], &[]].into_iter().all(&mut cycle));
    assert!(!cycle(&[true]), "two unnecessary cycles in a row stop the rumor");
}

#[test]
fn a_pull_returns_the_rumors_from_the_start_of_the_cycle() {
    let (mut own, mut port) = site();
    let rules = rules(Spreading::Pull, Stop::Never, 1);
    port.now = Time(1_200_000);
    own.on_message(&mut port, &rules, A, rumour(entry(5, A, Some(3))), &[A, B]);
    own.on_message(&mut port, &rules, B, Message::Question, &[A, B]);
    assert_eq!(port.sent(), []);
    port.now = Time(2_200_000);
    own.on_message(&mut port, &rules, B, Message::Question, &[A, B]);
    let answer = Message::Rumour { entries: Rc::from([Entry { hops: 2, ..entry(5, A, Some(3)) }]) };
    assert_eq!(port.sent(), [(B, answer)]);
}

#[test]
fn anti_entropy_repairs_both_sites_and_restarts_the_rumor() {
    let (mut own, mut port) = site();
    let rules = rules(Spreading::Push, Stop::Counter, 1);
    own.on_message(&mut port, &rules, A, rumour(entry(5, A, Some(3))), &[A, B]);
    lines(&mut own, &mut port);
    let other = Stamp { at: Time(9), by: B };
    let difference = Message::Difference { stamps: Rc::from([(8, other)]), both: true };
    own.on_message(&mut port, &rules, B, difference, &[A, B]);
    let told = ["to @2: Repair item 7 = 3 (@1, 0.000 s)", "to @2: Difference items 7"];
    assert_eq!(lines(&mut own, &mut port), told);
    let repair = Message::Repair { entries: Rc::from([Entry { key: 8, stamp: other, value: Some(1), hops: 1 }]) };
    own.on_message(&mut port, &rules, B, repair, &[A, B]);
    assert!(own.infective(8));
    // A site that is already in sync sends nothing.
    let same = own.difference(true);
    lines(&mut own, &mut port);
    own.on_message(&mut port, &rules, B, same, &[A, B]);
    assert_eq!(lines(&mut own, &mut port), Vec::<String>::new());
}

#[test]
fn a_tombstone_prevents_resurrection_until_it_expires() {
    for (keeps, deletion, rises) in [
        (Micros::ZERO, Deletion::Certificate, false),
        (Micros::secs(30), Deletion::Certificate, false),
        (Micros::secs(3), Deletion::Certificate, true),
        (Micros::ZERO, Deletion::Nothing, true),
    ] {
        let (mut own, mut port) = site();
        let rules = Rules { keeps, deletion, ..rules(Spreading::Push, Stop::Counter, 1) };
        let old = entry(5, A, Some(3));
        own.on_message(&mut port, &rules, A, rumour(old), &[A, B]);
        port.now = Time(10_000_000);
        own.publish(&mut port, &rules, 7, None, &[A, B]);
        port.now = Time(20_000_000);
        own.on_message(&mut port, &rules, B, Message::Repair { entries: Rc::from([old]) }, &[A, B]);
        assert_eq!(own.item(7).is_some_and(|entry| entry.value.is_some()), rises, "{keeps} {deletion:?}");
    }
}

#[test]
fn a_local_update_spreads_once_persisted_with_a_newer_timestamp() {
    let (mut own, mut port) = site();
    let rules = Rules { keeping: Keeping::Disk, ..rules(Spreading::Flood, Stop::Never, 1) };
    own.on_message(&mut port, &rules, A, rumour(entry(5_000_000, A, Some(3))), &[A, B]);
    lines(&mut own, &mut port);
    port.writes.clear();
    // This site's clock is behind A's.
    port.now = Time(1_000_000);
    own.publish(&mut port, &rules, 7, Some(4), &[A, B]);
    assert_eq!(lines(&mut own, &mut port), Vec::<String>::new());
    let (write, done) = port.writes.pop().expect("a pending write");
    own.on_timer(&mut port, &rules, done.expect("a completion timer"), &[A, B]);
    let told = "item 7 = 4 (@0, 5.000 s)";
    assert_eq!(
        lines(&mut own, &mut port),
        [format!("publishes {told}"), format!("to @1: Rumour {told}"), format!("to @2: Rumour {told}")]
    );
    let mut disk = Database::default();
    disk.apply(write);
    assert_eq!(lines(&mut Site::new(&disk), &mut port), [format!("recovers from disk: {told}")]);
}

#[test]
fn two_updates_in_the_same_microsecond_have_stamps_of_their_own() {
    let (mut own, mut port) = site();
    let rules = Rules { keeping: Keeping::Disk, ..rules(Spreading::Push, Stop::Never, 1) };
    port.now = Time(1_000_000);
    own.publish(&mut port, &rules, 7, Some(4), &[A]);
    own.publish(&mut port, &rules, 8, Some(5), &[A]);
    own.publish(&mut port, &rules, 7, Some(6), &[A]);
    for (_, done) in std::mem::take(&mut port.writes) {
        own.on_timer(&mut port, &rules, done.expect("a completion timer"), &[A]);
    }
    let stamps: Vec<(u32, u64)> = own.items().map(|entry| (entry.key, entry.stamp.at.0)).collect();
    assert_eq!(stamps, [(7, 1_000_002), (8, 1_000_001)]);
    assert_eq!(own.item(7).and_then(|entry| entry.value), Some(6));
}

#[test]
fn what_is_on_the_disk_is_not_replaced_by_something_older() {
    let (mut own, mut port) = site();
    let rules = Rules { keeping: Keeping::Disk, ..rules(Spreading::Push, Stop::Never, 1) };
    port.now = Time(2_000_000);
    own.publish(&mut port, &rules, 7, Some(4), &[A]);
    // Before the write completes, an older version arrives, which is still new to this site.
    own.on_message(&mut port, &rules, A, rumour(entry(1_000_000, A, Some(3))), &[A]);
    let mut disk = Database::default();
    for (write, done) in std::mem::take(&mut port.writes) {
        disk.apply(write);
        done.into_iter().for_each(|done| own.on_timer(&mut port, &rules, done, &[A]));
    }
    assert_eq!(own.item(7).and_then(|entry| entry.value), Some(4));
    assert_eq!(Site::new(&disk).item(7), own.item(7));
}

/// Simulates one epidemic among `n` sites. Returns the residue, the traffic, and the mean and last arrival cycles.
fn epidemic(n: usize, rules: &Rules, seed: u32) -> [f64; 4] {
    let ids = || (0..n as u32).map(NodeId);
    let wired: Vec<Vec<NodeId>> = ids().map(|own| ids().filter(|other| *other != own).collect()).collect();
    // Each mock port has its own random stream.
    let mut desks: Vec<TestPort> = ids().map(|id| Desk::new(seed * n as u32 + id.0)).collect();
    let mut sites: Vec<Site> = ids().map(|_| Site::new(&Database::default())).collect();
    let mut heard: Vec<Option<u64>> = vec![None; n];
    (heard[0], desks[0].now) = (Some(0), Time::ZERO);
    sites[0].publish(&mut desks[0], rules, 0, Some(1), &wired[0]);
    for cycle in 1..200 {
        let began = Time(cycle * 1_000_000);
        let mut post: Vec<(usize, NodeId, Message)> = Vec::new();
        for own in 0..n {
            desks[own].now = began;
            sites[own].on_timer(&mut desks[own], rules, Timer::Round, &wired[own]);
            post.extend(desks[own].sent().into_iter().map(|(to, message)| (own, to, message)));
        }
        for hop in 1..4 {
            for (from, to, message) in std::mem::take(&mut post) {
                let own = to.0 as usize;
                desks[own].now = began + Micros::ms(hop);
                sites[own].on_message(&mut desks[own], rules, NodeId(from as u32), message, &wired[own]);
                heard[own] = heard[own].or(sites[own].item(0).map(|_| cycle));
                post.extend(desks[own].sent().into_iter().map(|(to, message)| (own, to, message)));
            }
        }
        if !sites.iter().any(|site| site.infective(0)) {
            break;
        }
    }
    let times: Vec<u64> = heard.iter().flatten().copied().collect();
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
fn apart(rules: &Rules, table: &[Row]) -> Vec<String> {
    let mut apart = Vec::new();
    for (k, row) in (1..).zip(table) {
        let rules = Rules { k, ..*rules };
        let all: Vec<[f64; 4]> = (0..RUNS).map(|seed| epidemic(1_000, &rules, seed)).collect();
        for ((published, half), column) in row.iter().zip([0, 1, 3]) {
            let mean = all.iter().map(|run| run[column]).sum::<f64>() / f64::from(RUNS);
            let variance =
                all.iter().map(|run| (run[column] - mean) * (run[column] - mean)).sum::<f64>() / f64::from(RUNS - 1);
            // Even if no run had a residue, allow an error of one site in `RUNS` runs.
            let error = (2.0 * variance / f64::from(RUNS)).sqrt().max(1e-3 / f64::from(RUNS));
            if (mean - published).abs() > 4.0 * error + half {
                apart.push(format!("k = {k}, column {column}: {published} published, {mean} ± {error}"));
            }
        }
    }
    apart
}

#[test]
fn on_a_thousand_sites_residue_traffic_and_the_last_time_are_as_in_tables_1_to_3() {
    let counter = rules(Spreading::Push, Stop::Counter, 1);
    assert_eq!(apart(&counter, &TABLE_1), Vec::<String>::new());
    let blind = Rules { feedback: false, ..rules(Spreading::Push, Stop::Coin, 1) };
    assert_eq!(apart(&blind, &TABLE_2), Vec::<String>::new());
    assert_eq!(apart(&rules(Spreading::Pull, Stop::Counter, 1), &TABLE_3), Vec::<String>::new());
    // The comparison is sensitive enough to distinguish the variants.
    assert!(!apart(&Rules { feedback: false, ..counter }, &TABLE_1[1..3]).is_empty());
    assert!(!apart(&Rules { stop: Stop::Coin, ..counter }, &TABLE_1[1..3]).is_empty());
}
