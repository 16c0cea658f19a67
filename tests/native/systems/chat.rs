//! End-to-end tests of the chat service, with and without faults.

use std::collections::BTreeMap;
use std::rc::Rc;

use faultline::model::{CHECKS, Check, Event, Message, Record, RecordKind, Settings, Violation, World, find_kind};
use faultline::sim::{Command, Dist, LinkProfile, Micros, NodeId, RecordId, RngStream, Status, Template, Time, Value};

use crate::shared::length::sample;
use crate::shared::sim::seeded_rng;

/// The kind and size of each group.
pub(super) const GROUPS: [(&str, u32); 6] =
    [("client", 6), ("balancer", 1), ("gateway", 2), ("sender", 2), ("database", 2), ("supervisor", 1)];

pub(super) fn link_profile() -> LinkProfile {
    LinkProfile { delay: Dist::Lognormal { median: Micros::ms(4), p99: Micros::ms(12) }, ..LinkProfile::default() }
}

/// Builds a chat with `overrides` applied to every kind that has the field.
fn chat(seed: u64, profile: LinkProfile, overrides: &[(&str, &str, Value)]) -> World {
    sized_chat(&GROUPS.map(|(_, count)| count), seed, profile, overrides)
}

/// Builds a chat with the given group sizes.
pub(super) fn sized_chat(
    counts: &[u32; 6],
    seed: u64,
    profile: LinkProfile,
    overrides: &[(&str, &str, Value)],
) -> World {
    let profile = Rc::new(profile);
    let template_index = |name: &str| GROUPS.iter().position(|(group, _)| *group == name);
    let templates: Vec<Template<Message>> = GROUPS
        .iter()
        .map(|(name, _)| {
            let kind = find_kind(name).unwrap();
            let settings: Settings = overrides
                .iter()
                .filter(|(group, _, _)| group == name)
                .map(|(_, field, value)| ((*field).to_owned(), value.clone()))
                .collect();
            let mut template = kind.template(name, name, (kind.machine)(), &settings).unwrap();
            template.links = kind
                .talks_to
                .iter()
                .filter_map(|other| Some((template_index(other)? as u32, profile.clone())))
                .collect();
            template
        })
        .collect();
    let mut world = World::new(seed, templates);
    for (template, count) in counts.iter().enumerate() {
        for _ in 0..*count {
            world.place(template as u32, None, false, RecordId(0), &mut ()).unwrap();
        }
    }
    world
}

/// A world that is stepped under the chat check, with the events and metrics that the tests inspect.
pub(super) struct CheckedRun {
    pub world: World,
    check: Box<dyn Check>,
    pub violations: Vec<Violation>,
    pub accepted: Vec<(Time, u64)>,
    shown: u64,
    notes: Vec<(Time, NodeId, Rc<str>)>,
    metrics: BTreeMap<&'static str, Vec<u64>>,
    records: Vec<Record>,
    detections: Vec<(Time, String)>,
}

impl CheckedRun {
    pub fn new(world: World) -> CheckedRun {
        CheckedRun {
            world,
            check: (CHECKS.iter().find(|kind| kind.name == "chat").unwrap().make)(),
            violations: Vec::new(),
            accepted: Vec::new(),
            shown: 0,
            notes: Vec::new(),
            metrics: BTreeMap::new(),
            records: Vec::new(),
            detections: Vec::new(),
        }
    }

    fn observe(&mut self) {
        self.check.follow(&self.records, &self.world, &mut self.violations);
        for record in self.records.drain(..) {
            match record.what {
                RecordKind::Fact(Event::Accepted { item, .. }) => self.accepted.push((record.at, item)),
                RecordKind::Fact(Event::Shown { .. }) => self.shown += 1,
                RecordKind::Fact(event @ (Event::Suspected { .. } | Event::Replacing { .. })) => {
                    self.detections.push((record.at, event.name().to_owned()));
                }
                RecordKind::Note(line) => self.notes.push((record.at, record.node, line)),
                RecordKind::Measure { name, value } => self.metrics.entry(name).or_default().push(value),
                _ => {}
            }
        }
    }

    pub fn run_until(&mut self, at: Micros) {
        while self.world.next_at().is_some_and(|next| next <= Time(at.0)) {
            self.world.step(&mut self.records);
            self.observe();
        }
        self.world.advance_clock(Time(at.0));
        assert_eq!(self.world.halted(), None);
    }

    pub fn command(&mut self, command: &Command) -> bool {
        let is_applied = self.world.command(command, &mut self.records).is_ok();
        self.observe();
        is_applied
    }

    pub fn assert_no_violations(&self, label: &str) {
        if !self.violations.is_empty() {
            for (at, node, line) in &self.notes {
                eprintln!("{at} {}: {}", self.world.name(*node), self.world.expand_names(line));
            }
        }
        assert!(self.violations.is_empty(), "{label}: {:#?}", &self.violations[..self.violations.len().min(4)]);
    }
}

/// Returns the number of seeds. `FAULTLINE_SOAK=20` multiplies it by 20.
#[expect(clippy::disallowed_methods, reason = "the variable selects how many seeds run, not how a run behaves")]
pub(super) fn seed_count(seeds: u64) -> u64 {
    let multiplier =
        std::env::var("FAULTLINE_SOAK").ok().and_then(|multiplier| multiplier.parse::<u64>().ok()).unwrap_or(1);
    seeds * multiplier
}

fn percentile(values: &mut [u64], permille: usize) -> f64 {
    values.sort_unstable();
    values[(values.len() * permille / 1000).min(values.len() - 1)] as f64 / 1000.0
}

#[test]
fn properties_hold_for_a_minute_without_faults() {
    let mut run = CheckedRun::new(chat(1, link_profile(), &[]));
    run.run_until(Micros::secs(60));
    run.assert_no_violations("healthy");
    for (at, node, line) in &run.notes {
        println!("{at} {}: {}", run.world.name(*node), run.world.expand_names(line));
    }
    let (written, accepted, displayed) = (run.metrics["written"].len(), run.accepted.len(), run.shown as usize);
    println!("written {written}, accepted {accepted}, shown {displayed}, events {}", run.world.events());
    for name in ["accepted", "delivery"] {
        let values = run.metrics.get_mut(name).unwrap();
        println!("{name}: p50 {:.1} ms, p99 {:.1} ms", percentile(values, 500), percentile(values, 990));
    }
    assert!(written > 70 && accepted + 3 >= written && displayed + 12 >= 3 * accepted);
    let mut delivery = run.metrics["delivery"].clone();
    assert!((25.0..70.0).contains(&percentile(&mut delivery, 500)));
    assert!(run.notes.iter().all(|(_, _, line)| !line.contains("understand")));
}

pub(super) fn number(value: f64) -> Value {
    Value::Number(value)
}

/// Raises the write rate so that short runs cover more.
pub(super) fn busy_chat(seed: u64, profile: LinkProfile) -> World {
    chat(seed, profile, &[("client", "rate", number(1.0))])
}

pub(super) fn random_duration(rng: &mut RngStream, from: u64, to: u64) -> Micros {
    Micros(from * 1000 + rng.below((to - from) * 1000))
}

fn all_nodes(world: &World) -> Vec<NodeId> {
    world.nodes().map(|(id, _)| id).collect()
}

/// Asserts that every live client has messages accepted between `since` and the end of the run.
pub(super) fn assert_all_clients_progress(run: &CheckedRun, since: Micros, label: &str) {
    let clients = run.world.nodes().filter(|(_, node)| node.kind == "client" && node.status == Status::Up);
    for (client, node) in clients {
        let accepted =
            run.accepted.iter().filter(|(at, item)| at.0 >= since.0 && (item >> 32) as u32 == client.0).count();
        if accepted == 0 {
            for (at, node, line) in &run.notes {
                eprintln!("{at} {}: {}", run.world.name(*node), run.world.expand_names(line));
            }
            for (_, node) in run.world.nodes() {
                let appearance = node.appearance();
                eprintln!("{} {:?} {} {:?}", node.name, node.status, appearance.role, appearance.lines);
            }
        }
        assert!(accepted > 0, "{label}: no message from {} was accepted after {since}", node.name);
    }
}

/// Injects a fault into a busy chat at a random time, undoes it later, and asserts that the chat recovers.
fn assert_recovers(seed: u64, profile: LinkProfile, label: &str, fault: &Command, repair: Option<&Command>) {
    assert_world_recovers(busy_chat(seed, profile), seed, label, fault, repair);
}

fn assert_world_recovers(world: World, seed: u64, label: &str, fault: &Command, repair: Option<&Command>) {
    let label = format!("{label}, seed {seed}: {fault:?}, then {repair:?}");
    let mut rng = seeded_rng(seed);
    let mut run = CheckedRun::new(world);
    let at = random_duration(&mut rng, 3_000, 6_000);
    run.run_until(at);
    assert!(run.command(fault), "{label}");
    let mut time = at;
    if let Some(repair) = repair {
        time = at + random_duration(&mut rng, 20, 5_000);
        run.run_until(time);
        // The target of the fault may have been terminated and replaced.
        run.command(repair);
    }
    run.run_until(time + Micros::secs(24));
    run.assert_no_violations(&label);
    assert_all_clients_progress(&run, time + Micros::secs(12), &label);
}

#[test]
fn recovers_from_a_crash_of_any_node() {
    for seed in sample(0..6, 1, 3) {
        for node in all_nodes(&busy_chat(0, link_profile())) {
            let kill = |lose_disk| Command::Kill { node, lose_disk };
            assert_recovers(seed, link_profile(), "crash", &kill(false), None);
            assert_recovers(seed + 100, link_profile(), "crash", &kill(true), None);
            assert_recovers(seed + 200, link_profile(), "crash", &kill(false), Some(&Command::Restart { node }));
            assert_recovers(seed + 300, link_profile(), "crash", &kill(true), Some(&Command::Restart { node }));
            assert_recovers(seed + 400, link_profile(), "removal", &Command::Remove { node }, None);
        }
    }
}

#[test]
fn recovers_from_a_pause_or_slowdown_of_any_node() {
    for seed in sample(0..6, 2, 3) {
        for node in all_nodes(&busy_chat(0, link_profile())) {
            assert_recovers(seed, link_profile(), "pause", &Command::Pause { node }, Some(&Command::Resume { node }));
            let slow = |permille| Command::Slow { node, permille };
            assert_recovers(seed + 100, link_profile(), "slow", &slow(30_000), Some(&slow(1_000)));
            assert_recovers(seed + 200, link_profile(), "slow", &slow(1_000_000), Some(&slow(1_000)));
        }
    }
}

#[test]
fn recovers_from_a_cut_of_any_link() {
    let world = busy_chat(0, link_profile());
    let links: Vec<(NodeId, NodeId)> =
        world.nodes().flat_map(|(a, node)| node.links.iter().map(move |link| (a, link.to))).collect();
    for seed in sample(0..3, 3, 3) {
        for (a, b) in &links {
            let (a, b) = (*a, *b);
            for both in [true, false].into_iter().skip(usize::from(a > b)) {
                assert_recovers(
                    seed,
                    link_profile(),
                    "cut",
                    &Command::Cut { a, b, both },
                    Some(&Command::Heal { a, b, both }),
                );
            }
            let (hold, release) = (Command::Hold { a, b, both: false }, Command::Release { a, b, both: false });
            assert_recovers(seed + 100, link_profile(), "hold", &hold, Some(&release));
        }
    }
}

#[test]
fn tolerates_five_percent_message_loss_during_a_crash() {
    let lossy = || LinkProfile { loss: 0.05, ..link_profile() };
    for seed in 0..seed_count(8) {
        let label = format!("lossy, seed {seed}");
        let mut run = CheckedRun::new(busy_chat(seed, lossy()));
        run.run_until(Micros::secs(40));
        run.assert_no_violations(&label);
        assert_all_clients_progress(&run, Micros::secs(25), &label);
        for node in all_nodes(&busy_chat(0, link_profile())) {
            let kill = Command::Kill { node, lose_disk: false };
            assert_recovers(seed + 100, lossy(), "lossy crash", &kill, Some(&Command::Restart { node }));
        }
    }
}

/// Kills a sender three times, 2 to 4 s apart, under the given acknowledgment policy.
fn kill_senders(seed: u64, policy: &str) -> CheckedRun {
    let rate = ("client", "rate", number(2.0));
    let mut run = CheckedRun::new(chat(seed, link_profile(), &[rate, ("sender", "acknowledge", Value::text(policy))]));
    let mut rng = seeded_rng(seed);
    for _ in 0..3 {
        run.run_until(Micros(run.world.now().0) + random_duration(&mut rng, 2_000, 4_000));
        let senders: Vec<NodeId> = run
            .world
            .nodes()
            .filter(|(_, node)| node.kind == "sender" && node.status == Status::Up)
            .map(|(id, _)| id)
            .collect();
        let node = senders[rng.below(senders.len() as u64) as usize];
        run.command(&Command::Kill { node, lose_disk: false });
    }
    run.run_until(Micros(run.world.now().0) + Micros::secs(10));
    run
}

#[test]
fn acknowledging_before_storing_is_caught_and_acknowledging_after_is_not() {
    let mut detected = 0;
    for seed in 0..24 {
        let run = kill_senders(seed, "before-store");
        detected += u32::from(!run.violations.is_empty());
        for violation in &run.violations {
            assert_eq!(violation.kind.name(), "lost-message", "{}", violation.told);
            assert!(violation.told.contains("acknowledged by sender-"), "{}", violation.told);
            if seed == 0 {
                println!("{} {}", violation.at, violation.told);
            }
        }
        kill_senders(seed, "after-store").assert_no_violations("after-store");
    }
    // 6 clients write twice a second, and an acknowledged message stays unstored for 0.2 s on average. So about one
    // message is at risk in each of the two senders at any time, three times per run.
    assert!(detected >= 20, "{detected} of 24");
}

#[test]
fn losing_both_databases_reports_the_lost_messages() {
    for seed in 0..6 {
        let mut run = CheckedRun::new(busy_chat(seed, link_profile()));
        run.run_until(Micros::secs(10));
        let accepted = run.accepted.len();
        let databases: Vec<NodeId> =
            run.world.nodes().filter(|(_, node)| node.kind == "database").map(|(id, _)| id).collect();
        run.command(&Command::Remove { node: databases[(seed % 2) as usize] });
        run.assert_no_violations("one database is left");
        run.run_until(Micros::secs(10) + Micros(seed * 400_000));
        run.assert_no_violations("one database is left");
        let removed_at = run.world.now();
        run.command(&Command::Remove { node: databases[1 - (seed % 2) as usize] });
        let lost = run.violations.len();
        assert!(lost >= 32.min(accepted), "{lost} of {accepted}");
        for violation in &run.violations {
            assert_eq!(violation.at, removed_at);
            assert_eq!(violation.kind.name(), "lost-message");
            assert!(violation.told.contains("was removed") && violation.told.contains("conversation"));
        }
        run.run_until(Micros::secs(20));
        assert_eq!(run.world.halted(), None);
    }
}

#[test]
fn properties_hold_under_two_failures_if_one_disk_survives() {
    for seed in 0..seed_count(120) {
        let mut rng = seeded_rng(seed);
        let mut run = CheckedRun::new(busy_chat(seed, link_profile()));
        let nodes = all_nodes(&run.world);
        let mut time = Micros::secs(4);
        run.run_until(time);
        // Any number of crashes that keep their disks lose no data, though they may reduce availability.
        for _ in 0..4 {
            time = time + random_duration(&mut rng, 1, 1_500);
            run.run_until(time);
            let node = nodes[rng.below(nodes.len() as u64) as usize];
            run.command(&Command::Kill { node, lose_disk: false });
        }
        for node in &nodes {
            time = time + random_duration(&mut rng, 1, 300);
            run.run_until(time);
            run.command(&Command::Restart { node: *node });
        }
        run.run_until(time + Micros::secs(30));
        let label = format!("double, seed {seed}");
        run.assert_no_violations(&label);
        assert_all_clients_progress(&run, time + Micros::secs(15), &label);
    }
}

#[test]
fn a_dead_sender_is_noticed_and_replaced_in_about_two_seconds() {
    let (mut detection_times, mut replacement_times, mut accepted) = (Vec::new(), Vec::new(), Vec::new());
    for seed in 0..30 {
        let mut run = CheckedRun::new(busy_chat(seed, link_profile()));
        run.run_until(Micros::ms(5_000 + seed * 37));
        let at = run.world.now();
        let node = run.world.find("sender-1").unwrap();
        run.command(&Command::Kill { node, lose_disk: false });
        run.run_until(Micros::secs(15));
        run.assert_no_violations("replaced");
        let suspected_at = run.detections.iter().find(|(_, name)| name == "suspected").unwrap().0;
        detection_times.push(suspected_at.since(at).0);
        let replaced_at = run.notes.iter().find(|(_, _, line)| line.contains(" replaces ")).unwrap().0;
        replacement_times.push(replaced_at.since(at).0);
        // The longest wait for an acknowledgment.
        accepted.push(run.metrics["accepted"].iter().copied().max().unwrap());
        assert!(run.world.node(node).is_none() && run.world.find("sender-3").is_some());
        let senders = run.world.nodes().filter(|(_, node)| node.kind == "sender").count();
        assert_eq!(senders, 2);
    }
    for (name, values) in
        [("noticed", &mut detection_times), ("replaced", &mut replacement_times), ("longest wait", &mut accepted)]
    {
        println!("{name}: p50 {:.0} ms, max {:.0} ms", percentile(values, 500), percentile(values, 1000));
    }
    assert!(percentile(&mut detection_times, 1000) < 1_100.0 && percentile(&mut replacement_times, 1000) < 2_000.0);
}

#[test]
fn a_stale_database_never_serves_when_it_comes_back() {
    for seed in 0..20 {
        let mut run = CheckedRun::new(busy_chat(seed, link_profile()));
        run.run_until(Micros::secs(4));
        let (old, new) = (run.world.find("database-1").unwrap(), run.world.find("database-2").unwrap());
        assert!(run.world.node(old).unwrap().appearance().star);
        run.command(&Command::Kill { node: old, lose_disk: false });
        run.run_until(Micros::secs(9));
        assert!(run.world.node(new).unwrap().appearance().star);
        let since = run.accepted.len();
        assert!(since > 0);
        // Only the database that missed 5 s of writes is left. It must not serve its stale state.
        run.command(&Command::Kill { node: new, lose_disk: false });
        run.command(&Command::Restart { node: old });
        let before = run.accepted.len();
        run.run_until(Micros::secs(15));
        assert!(!run.world.node(old).unwrap().appearance().star);
        assert_eq!(run.accepted.iter().filter(|(at, _)| at.0 > 9_100_000).count(), 0);
        assert!(run.accepted.len() <= before + 6);
        run.command(&Command::Restart { node: new });
        run.run_until(Micros::secs(30));
        run.assert_no_violations("stale");
        assert_all_clients_progress(&run, Micros::secs(18), "stale");
        assert!(run.world.node(new).unwrap().appearance().star);
    }
}

/// Builds the world of the built-in chat scenario with this seed.
fn builtin_world(seed: u64) -> World {
    let document = faultline::scenario::builtin("chat").unwrap();
    faultline::scenario::Run::new(Rc::new(document), seed).unwrap().world
}

#[test]
fn built_in_chat_tolerates_any_crash_or_pause() {
    let mut run = CheckedRun::new(builtin_world(7));
    run.run_until(Micros::secs(60));
    run.assert_no_violations("built-in");
    for name in ["accepted", "delivery"] {
        let values = run.metrics.get_mut(name).unwrap();
        println!("{name}: p50 {:.1} ms, p99 {:.1} ms", percentile(values, 500), percentile(values, 990));
    }
    for (at, node, line) in &run.notes {
        println!("{at} {}: {}", run.world.name(*node), run.world.expand_names(line));
    }
    for seed in 0..3 {
        for node in all_nodes(&builtin_world(0)) {
            let (kill, restart) = (Command::Kill { node, lose_disk: false }, Command::Restart { node });
            assert_world_recovers(builtin_world(seed), seed, "built-in, crash", &kill, None);
            assert_world_recovers(builtin_world(seed), seed + 100, "built-in, crash", &kill, Some(&restart));
            let (pause, resume) = (Command::Pause { node }, Command::Resume { node });
            assert_world_recovers(builtin_world(seed), seed + 200, "built-in, pause", &pause, Some(&resume));
        }
    }
}

#[test]
fn state_stays_bounded_over_a_simulated_hour() {
    let mut world = chat(3, link_profile(), &[("client", "rate", number(2.0))]);
    let mut samples = Vec::new();
    for quarter in 1..=4u64 {
        world.run_until(Time(quarter * 900_000_000), &mut ());
        let (_, database) = world.nodes().find(|(_, node)| node.appearance().star).unwrap();
        samples.push((world.in_flight(), database.appearance().lines.len()));
        let pending = world.nodes().map(|(_, node)| node.timers().len() + node.queue_len()).sum::<usize>();
        assert!(world.in_flight() < 200 && pending < 400, "{samples:?} {pending}");
    }
    // 6 clients × 2 messages/s × 3600 s = 43,200 messages, of which a history keeps only a window.
    let (_, database) = world.nodes().find(|(_, node)| node.appearance().star).unwrap();
    let stored: u64 =
        database.appearance().lines.iter().find(|(name, _)| *name == "messages").unwrap().1.parse().unwrap();
    assert!((41_000..45_500).contains(&stored), "{stored}");
}
