//! End-to-end tests of the chat service, with and without faults.

use std::collections::BTreeMap;
use std::rc::Rc;

use faultline::model::{CHECKS, Check, Fact, Message, Record, Settings, Violation, What, World, kind};
use faultline::sim::{
    Command, Dist, Micros, NodeId, Profile, Purpose, RecordId, Status, Stream, Template, Time, Value,
};

/// The kind and size of each group.
pub(super) const GROUPS: [(&str, u32); 6] =
    [("client", 6), ("balancer", 1), ("gateway", 2), ("sender", 2), ("database", 2), ("supervisor", 1)];

pub(super) fn profile() -> Profile {
    Profile { delay: Dist::Lognormal { median: Micros::ms(4), p99: Micros::ms(12) }, ..Profile::default() }
}

/// Builds a chat with `set` applied to every kind that has the field.
fn chat(seed: u64, profile: Profile, set: &[(&str, &str, Value)]) -> World {
    chat_of(&GROUPS.map(|(_, count)| count), seed, profile, set)
}

/// Builds a chat with the given group sizes.
pub(super) fn chat_of(counts: &[u32; 6], seed: u64, profile: Profile, set: &[(&str, &str, Value)]) -> World {
    let profile = Rc::new(profile);
    let place = |name: &str| GROUPS.iter().position(|(group, _)| *group == name);
    let templates: Vec<Template<Message>> = GROUPS
        .iter()
        .map(|(name, _)| {
            let kind = kind(name).unwrap();
            let settings: Settings = set
                .iter()
                .filter(|(of, _, _)| of == name)
                .map(|(_, field, value)| ((*field).to_owned(), value.clone()))
                .collect();
            let mut template = kind.template(name, name, (kind.machine)(), &settings).unwrap();
            template.links =
                kind.talks_to.iter().filter_map(|other| Some((place(other)? as u32, profile.clone()))).collect();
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
pub(super) struct Run {
    pub world: World,
    check: Box<dyn Check>,
    pub found: Vec<Violation>,
    pub accepted: Vec<(Time, u64)>,
    shown: u64,
    notes: Vec<(Time, NodeId, Rc<str>)>,
    measures: BTreeMap<&'static str, Vec<u64>>,
    records: Vec<Record>,
    marks: Vec<(Time, String)>,
}

impl Run {
    pub fn new(world: World) -> Run {
        Run {
            world,
            check: (CHECKS.iter().find(|kind| kind.name == "chat").unwrap().make)(),
            found: Vec::new(),
            accepted: Vec::new(),
            shown: 0,
            notes: Vec::new(),
            measures: BTreeMap::new(),
            records: Vec::new(),
            marks: Vec::new(),
        }
    }

    fn watch(&mut self) {
        self.check.follow(&self.records, &self.world, &mut self.found);
        for record in self.records.drain(..) {
            match record.what {
                What::Fact(Fact::Accepted { item, .. }) => self.accepted.push((record.at, item)),
                What::Fact(Fact::Shown { .. }) => self.shown += 1,
                What::Fact(fact @ (Fact::Suspected { .. } | Fact::Replacing { .. })) => {
                    self.marks.push((record.at, fact.name().to_owned()));
                }
                What::Note(line) => self.notes.push((record.at, record.node, line)),
                What::Measure { name, value } => self.measures.entry(name).or_default().push(value),
                _ => {}
            }
        }
    }

    pub fn until(&mut self, at: Micros) {
        while self.world.next_at().is_some_and(|next| next <= Time(at.0)) {
            self.world.step(&mut self.records);
            self.watch();
        }
        self.world.rest_at(Time(at.0));
        assert_eq!(self.world.halted(), None);
    }

    pub fn command(&mut self, command: &Command) -> bool {
        let done = self.world.command(command, &mut self.records).is_ok();
        self.watch();
        done
    }

    pub fn holds(&self, what: &str) {
        if !self.found.is_empty() {
            for (at, node, line) in &self.notes {
                eprintln!("{at} {}: {}", self.world.name(*node), self.world.named(line));
            }
        }
        assert!(self.found.is_empty(), "{what}: {:#?}", &self.found[..self.found.len().min(4)]);
    }
}

/// Returns the number of seeds. `FAULTLINE_SOAK=20` multiplies it by 20.
#[expect(clippy::disallowed_methods, reason = "the variable selects how many seeds run, not how a run behaves")]
pub(super) fn soak(seeds: u64) -> u64 {
    let times = std::env::var("FAULTLINE_SOAK").ok().and_then(|times| times.parse::<u64>().ok()).unwrap_or(1);
    seeds * times
}

fn percentile(values: &mut [u64], permille: usize) -> f64 {
    values.sort_unstable();
    values[(values.len() * permille / 1000).min(values.len() - 1)] as f64 / 1000.0
}

#[test]
fn properties_hold_for_a_minute_without_faults() {
    let mut run = Run::new(chat(1, profile(), &[]));
    run.until(Micros::secs(60));
    run.holds("healthy");
    for (at, node, line) in &run.notes {
        println!("{at} {}: {}", run.world.name(*node), run.world.named(line));
    }
    let (written, accepted, shown) = (run.measures["written"].len(), run.accepted.len(), run.shown as usize);
    println!("written {written}, accepted {accepted}, shown {shown}, events {}", run.world.events());
    for name in ["accepted", "delivery"] {
        let values = run.measures.get_mut(name).unwrap();
        println!("{name}: p50 {:.1} ms, p99 {:.1} ms", percentile(values, 500), percentile(values, 990));
    }
    assert!(written > 70 && accepted + 3 >= written && shown + 12 >= 3 * accepted);
    let mut delivery = run.measures["delivery"].clone();
    assert!((25.0..70.0).contains(&percentile(&mut delivery, 500)));
    assert!(run.notes.iter().all(|(_, _, line)| !line.contains("understand")));
}

pub(super) fn number(value: f64) -> Value {
    Value::Number(value)
}

/// Raises the write rate so that short runs cover more.
pub(super) fn busy(seed: u64, profile: Profile) -> World {
    chat(seed, profile, &[("client", "rate", number(1.0))])
}

pub(super) fn luck(seed: u64) -> Stream {
    Stream::new(seed, Purpose::Faults)
}

pub(super) fn between(luck: &mut Stream, from: u64, to: u64) -> Micros {
    Micros(from * 1000 + luck.below((to - from) * 1000))
}

fn all_nodes(world: &World) -> Vec<NodeId> {
    world.nodes().map(|(id, _)| id).collect()
}

/// Asserts that every live client has messages accepted between `since` and the end of the run.
pub(super) fn everyone_writes(run: &Run, since: Micros, what: &str) {
    let clients = run.world.nodes().filter(|(_, node)| node.kind == "client" && node.status == Status::Up);
    for (client, node) in clients {
        let accepted =
            run.accepted.iter().filter(|(at, item)| at.0 >= since.0 && (item >> 32) as u32 == client.0).count();
        if accepted == 0 {
            for (at, node, line) in &run.notes {
                eprintln!("{at} {}: {}", run.world.name(*node), run.world.named(line));
            }
            for (_, node) in run.world.nodes() {
                let look = node.look();
                eprintln!("{} {:?} {} {:?}", node.name, node.status, look.role, look.lines);
            }
        }
        assert!(accepted > 0, "{what}: no message from {} was accepted after {since}", node.name);
    }
}

/// Injects a fault into a busy chat at a random time, undoes it later, and asserts that the chat recovers.
fn disturb(seed: u64, profile: Profile, what: &str, act: &Command, undo: Option<&Command>) {
    disturb_in(busy(seed, profile), seed, what, act, undo);
}

fn disturb_in(world: World, seed: u64, what: &str, act: &Command, undo: Option<&Command>) {
    let what = format!("{what}, seed {seed}: {act:?}, then {undo:?}");
    let mut luck = luck(seed);
    let mut run = Run::new(world);
    let at = between(&mut luck, 3_000, 6_000);
    run.until(at);
    assert!(run.command(act), "{what}");
    let mut then = at;
    if let Some(undo) = undo {
        then = at + between(&mut luck, 20, 5_000);
        run.until(then);
        // The target of the fault may have been terminated and replaced.
        run.command(undo);
    }
    run.until(then + Micros::secs(24));
    run.holds(&what);
    everyone_writes(&run, then + Micros::secs(12), &what);
}

#[test]
fn recovers_from_a_crash_of_any_node() {
    for seed in 0..6 {
        for node in all_nodes(&busy(0, profile())) {
            let kill = |lose_disk| Command::Kill { node, lose_disk };
            disturb(seed, profile(), "crash", &kill(false), None);
            disturb(seed + 100, profile(), "crash", &kill(true), None);
            disturb(seed + 200, profile(), "crash", &kill(false), Some(&Command::Restart { node }));
            disturb(seed + 300, profile(), "crash", &kill(true), Some(&Command::Restart { node }));
            disturb(seed + 400, profile(), "removal", &Command::Remove { node }, None);
        }
    }
}

#[test]
fn recovers_from_a_pause_or_slowdown_of_any_node() {
    for seed in 0..6 {
        for node in all_nodes(&busy(0, profile())) {
            disturb(seed, profile(), "pause", &Command::Pause { node }, Some(&Command::Resume { node }));
            let slow = |permille| Command::Slow { node, permille };
            disturb(seed + 100, profile(), "slow", &slow(30_000), Some(&slow(1_000)));
            disturb(seed + 200, profile(), "slow", &slow(1_000_000), Some(&slow(1_000)));
        }
    }
}

#[test]
fn recovers_from_a_cut_of_any_link() {
    let world = busy(0, profile());
    let links: Vec<(NodeId, NodeId)> =
        world.nodes().flat_map(|(a, node)| node.links.iter().map(move |link| (a, link.to))).collect();
    for seed in 0..3 {
        for (a, b) in &links {
            let (a, b) = (*a, *b);
            for both in [true, false].into_iter().skip(usize::from(a > b)) {
                disturb(seed, profile(), "cut", &Command::Cut { a, b, both }, Some(&Command::Heal { a, b, both }));
            }
            let (hold, release) = (Command::Hold { a, b, both: false }, Command::Release { a, b, both: false });
            disturb(seed + 100, profile(), "hold", &hold, Some(&release));
        }
    }
}

#[test]
fn tolerates_five_percent_message_loss_during_a_crash() {
    let lossy = || Profile { loss: 0.05, ..profile() };
    for seed in 0..soak(8) {
        let what = format!("lossy, seed {seed}");
        let mut run = Run::new(busy(seed, lossy()));
        run.until(Micros::secs(40));
        run.holds(&what);
        everyone_writes(&run, Micros::secs(25), &what);
        for node in all_nodes(&busy(0, profile())) {
            let kill = Command::Kill { node, lose_disk: false };
            disturb(seed + 100, lossy(), "lossy crash", &kill, Some(&Command::Restart { node }));
        }
    }
}

/// Kills a sender with acknowledgment policy `word` once a second, and returns the check's findings.
fn kill_senders(seed: u64, word: &str) -> Run {
    let rate = ("client", "rate", number(2.0));
    let mut run = Run::new(chat(seed, profile(), &[rate, ("sender", "acknowledge", Value::text(word))]));
    let mut luck = luck(seed);
    for _ in 0..3 {
        run.until(Micros(run.world.now().0) + between(&mut luck, 2_000, 4_000));
        let senders: Vec<NodeId> = run
            .world
            .nodes()
            .filter(|(_, node)| node.kind == "sender" && node.status == Status::Up)
            .map(|(id, _)| id)
            .collect();
        let node = senders[luck.below(senders.len() as u64) as usize];
        run.command(&Command::Kill { node, lose_disk: false });
    }
    run.until(Micros(run.world.now().0) + Micros::secs(10));
    run
}

#[test]
fn acknowledging_before_storing_is_caught_and_acknowledging_after_is_not() {
    let mut caught = 0;
    for seed in 0..24 {
        let run = kill_senders(seed, "before-store");
        caught += u32::from(!run.found.is_empty());
        for violation in &run.found {
            assert!(violation.told.contains("is lost: "), "{}", violation.told);
            assert!(violation.told.contains("acknowledged by sender-"), "{}", violation.told);
            if seed == 0 {
                println!("{} {}", violation.at, violation.told);
            }
        }
        kill_senders(seed, "after-store").holds("after-store");
    }
    // 6 clients write twice a second, and an acknowledged message stays unstored for 0.2 s on average. So about one
    // message is at risk in each of the two senders at any time, three times per run.
    assert!(caught >= 20, "{caught} of 24");
}

#[test]
fn losing_both_databases_reports_the_lost_messages() {
    for seed in 0..6 {
        let mut run = Run::new(busy(seed, profile()));
        run.until(Micros::secs(10));
        let accepted = run.accepted.len();
        let databases: Vec<NodeId> =
            run.world.nodes().filter(|(_, node)| node.kind == "database").map(|(id, _)| id).collect();
        run.command(&Command::Remove { node: databases[(seed % 2) as usize] });
        run.holds("one database is left");
        run.until(Micros::secs(10) + Micros(seed * 400_000));
        run.holds("one database is left");
        let blow = run.world.now();
        run.command(&Command::Remove { node: databases[1 - (seed % 2) as usize] });
        let lost = run.found.len();
        assert!(lost >= 32.min(accepted), "{lost} of {accepted}");
        for violation in &run.found {
            assert_eq!(violation.at, blow);
            assert!(violation.told.contains("was removed") && violation.told.contains("conversation"));
        }
        run.until(Micros::secs(20));
        assert_eq!(run.world.halted(), None);
    }
}

#[test]
fn properties_hold_under_two_failures_if_one_disk_survives() {
    for seed in 0..soak(120) {
        let mut luck = luck(seed);
        let mut run = Run::new(busy(seed, profile()));
        let nodes = all_nodes(&run.world);
        let mut then = Micros::secs(4);
        run.until(then);
        // Any number of crashes that keep their disks lose no data, though they may reduce availability.
        for _ in 0..4 {
            then = then + between(&mut luck, 1, 1_500);
            run.until(then);
            let node = nodes[luck.below(nodes.len() as u64) as usize];
            run.command(&Command::Kill { node, lose_disk: false });
        }
        for node in &nodes {
            then = then + between(&mut luck, 1, 300);
            run.until(then);
            run.command(&Command::Restart { node: *node });
        }
        run.until(then + Micros::secs(30));
        let what = format!("double, seed {seed}");
        run.holds(&what);
        everyone_writes(&run, then + Micros::secs(15), &what);
    }
}

#[test]
fn a_dead_sender_is_noticed_and_replaced_in_about_two_seconds() {
    let (mut noticed, mut replaced, mut accepted) = (Vec::new(), Vec::new(), Vec::new());
    for seed in 0..30 {
        let mut run = Run::new(busy(seed, profile()));
        run.until(Micros::ms(5_000 + seed * 37));
        let at = run.world.now();
        let node = run.world.find("sender-1").unwrap();
        run.command(&Command::Kill { node, lose_disk: false });
        run.until(Micros::secs(15));
        run.holds("replaced");
        let mark = run.marks.iter().find(|(_, name)| name == "suspected").unwrap().0;
        noticed.push(mark.since(at).0);
        let note = run.notes.iter().find(|(_, _, line)| line.contains(" replaces ")).unwrap().0;
        replaced.push(note.since(at).0);
        // The longest wait for an acknowledgment.
        accepted.push(run.measures["accepted"].iter().copied().max().unwrap());
        assert!(run.world.node(node).is_none() && run.world.find("sender-3").is_some());
        let senders = run.world.nodes().filter(|(_, node)| node.kind == "sender").count();
        assert_eq!(senders, 2);
    }
    for (name, values) in [("noticed", &mut noticed), ("replaced", &mut replaced), ("longest wait", &mut accepted)] {
        println!("{name}: p50 {:.0} ms, max {:.0} ms", percentile(values, 500), percentile(values, 1000));
    }
    assert!(percentile(&mut noticed, 1000) < 1_100.0 && percentile(&mut replaced, 1000) < 2_000.0);
}

#[test]
fn a_stale_database_never_serves_when_it_comes_back() {
    for seed in 0..20 {
        let mut run = Run::new(busy(seed, profile()));
        run.until(Micros::secs(4));
        let (old, new) = (run.world.find("database-1").unwrap(), run.world.find("database-2").unwrap());
        assert!(run.world.node(old).unwrap().look().star);
        run.command(&Command::Kill { node: old, lose_disk: false });
        run.until(Micros::secs(9));
        assert!(run.world.node(new).unwrap().look().star);
        let since = run.accepted.len();
        assert!(since > 0);
        // Only the database that missed 5 s of writes is left. It must not serve its stale state.
        run.command(&Command::Kill { node: new, lose_disk: false });
        run.command(&Command::Restart { node: old });
        let before = run.accepted.len();
        run.until(Micros::secs(15));
        assert!(!run.world.node(old).unwrap().look().star);
        assert_eq!(run.accepted.iter().filter(|(at, _)| at.0 > 9_100_000).count(), 0);
        assert!(run.accepted.len() <= before + 6);
        run.command(&Command::Restart { node: new });
        run.until(Micros::secs(30));
        run.holds("stale");
        everyone_writes(&run, Micros::secs(18), "stale");
        assert!(run.world.node(new).unwrap().look().star);
    }
}

/// Builds the world of the built-in chat scenario with this seed.
fn published(seed: u64) -> World {
    let document = faultline::scenario::builtin("chat").unwrap();
    faultline::scenario::Run::new(Rc::new(document), seed).unwrap().world
}

#[test]
fn built_in_chat_tolerates_any_crash_or_pause() {
    let mut run = Run::new(published(7));
    run.until(Micros::secs(60));
    run.holds("built-in");
    for name in ["accepted", "delivery"] {
        let values = run.measures.get_mut(name).unwrap();
        println!("{name}: p50 {:.1} ms, p99 {:.1} ms", percentile(values, 500), percentile(values, 990));
    }
    for (at, node, line) in &run.notes {
        println!("{at} {}: {}", run.world.name(*node), run.world.named(line));
    }
    for seed in 0..3 {
        for node in all_nodes(&published(0)) {
            let (kill, restart) = (Command::Kill { node, lose_disk: false }, Command::Restart { node });
            disturb_in(published(seed), seed, "built-in, crash", &kill, None);
            disturb_in(published(seed), seed + 100, "built-in, crash", &kill, Some(&restart));
            let (pause, resume) = (Command::Pause { node }, Command::Resume { node });
            disturb_in(published(seed), seed + 200, "built-in, pause", &pause, Some(&resume));
        }
    }
}

#[test]
fn state_stays_bounded_over_a_simulated_hour() {
    let mut world = chat(3, profile(), &[("client", "rate", number(2.0))]);
    let mut after = Vec::new();
    for quarter in 1..=4u64 {
        world.run_until(Time(quarter * 900_000_000), &mut ());
        let (_, database) = world.nodes().find(|(_, node)| node.look().star).unwrap();
        after.push((world.in_flight(), database.look().lines.len()));
        let kept = world.nodes().map(|(_, node)| node.timers().len() + node.waiting()).sum::<usize>();
        assert!(world.in_flight() < 200 && kept < 400, "{after:?} {kept}");
    }
    // 6 clients × 2 messages/s × 3600 s = 43,200 messages, of which a history keeps only a window.
    let (_, database) = world.nodes().find(|(_, node)| node.look().star).unwrap();
    let stored: u64 = database.look().lines.iter().find(|(name, _)| *name == "messages").unwrap().1.parse().unwrap();
    assert!((41_000..45_500).contains(&stored), "{stored}");
}
