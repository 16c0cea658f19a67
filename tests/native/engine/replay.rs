//! A run is determined by its document, seed and actions. Observing it, the step size and seeking have no effect.

use std::rc::Rc;

use faultline::model::{Record, RecordKind, World, find_kind};
use faultline::scenario::{Document, FaultKind, FaultPlan, Run, SimAction, builtin, builtins};
use faultline::sim::{
    Choice, Command, CommandError, Discipline, Dist, DropReason, MAX_LINKS_PER_NODE, Micros, NodeId, RecordId,
    RngStream, Time, Value,
};
use faultline::timeline::{Cursor, Moment, TimedAction, Timeline};

use crate::shared::length::sample;
use crate::shared::sim::{cursor_at, kill, scenario, seeded_rng};

const SEEDS: u64 = 50;
const UNTIL: Time = Time(6_000_000);

/// The chat service in two zones, with fault plans and links that duplicate and reorder.
fn chat_with_faults() -> Rc<Document> {
    let mut document = builtin("chat").unwrap();
    for group in document.groups.iter_mut().filter(|group| ["senders", "history", "gateways"].contains(&&*group.name)) {
        group.zones = vec!["east".to_owned(), "west".to_owned()];
    }
    for link in &mut document.links {
        (link.duplicate, link.reorder, link.bandwidth) = (0.05, 0.05, Some(20_000));
    }
    document.plans.push(FaultPlan {
        name: String::new(),
        faults: FaultKind::ALL.to_vec(),
        targets: Vec::new(),
        together: false,
        every: Micros::ms(700),
        repair: Micros::ms(400),
        up: Some(Micros::secs(1)),
        most: 3,
        from: None,
        until: None,
    });
    document.plans.push(FaultPlan {
        targets: vec!["east".to_owned(), "senders".to_owned()],
        together: true,
        ..document.plans[0].clone()
    });
    assert_eq!(document.problems(), []);
    Rc::new(document)
}

/// Returns a random action, whose target may not exist.
fn random_action(rng: &mut RngStream) -> SimAction {
    let names = [
        "client-1",
        "gateway-1",
        "gateway-2",
        "sender-1",
        "sender-2",
        "history-1",
        "history-2",
        "supervisor-1",
        "senders",
        "east",
    ];
    let mut name = || names[rng.below(names.len() as u64) as usize].to_owned();
    let (node, other) = (name(), name());
    let between = (node.clone(), other.clone());
    let one_way = rng.below(2) == 0;
    let fraction = [0.0, 0.3, 1.0][rng.below(3) as usize];
    let duration = Micros(rng.below(400_000));
    // Messages are identified by record IDs; some of these are in flight.
    let message = rng.below(3_000);
    match rng.below(26) {
        0 | 1 => SimAction::Kill { node, disk: one_way },
        2 => SimAction::Restart { node },
        3 => SimAction::Pause { node },
        4 => SimAction::Resume { node },
        5 => SimAction::Slow { node, factor: 20.0 },
        6 => SimAction::Cut { between, one_way },
        7 => SimAction::Heal { between, one_way },
        8 => SimAction::Hold { between, one_way },
        9 => SimAction::Release { between, one_way },
        10 => SimAction::Wire { between },
        11 => SimAction::Unwire { between },
        12 => SimAction::Remove { node },
        13 => SimAction::Add { what: "senders".to_owned(), name: None },
        14 => SimAction::Clock { node, ahead: Some(duration), behind: None, drift: Some(fraction * 300_000.0) },
        15 => SimAction::Clock { node, ahead: None, behind: Some(duration), drift: None },
        16 => SimAction::Disk { node, latency: Some(Dist::Constant(duration)), full: Some(one_way), sync: None },
        17 => SimAction::Disk { node, latency: None, full: None, sync: Some(one_way) },
        18 => SimAction::Lie { node, share: fraction, spoil: one_way },
        19 => SimAction::Cores { node, count: 1 + rng.below(4) as u32 },
        20 => SimAction::Partition { sides: vec![vec![node], vec![other, "history-1".to_owned()]] },
        21 => SimAction::Isolate { node },
        22 => SimAction::Rejoin { node },
        23 => SimAction::HealAll {},
        24 => match rng.below(4) {
            0 => SimAction::Drop { message },
            1 => SimAction::Hurry { message },
            2 => SimAction::Delay { message, by: duration },
            _ => SimAction::Duplicate { message },
        },
        _ => {
            let (delay, loss, detour) = (Some(Dist::Constant(duration)), Some(fraction * 0.3), None);
            let (duplicate, reorder) = (Some(fraction), Some(fraction));
            let (bandwidth, queue) = (Some(5_000), Some(1_000));
            SimAction::Link { between, delay, loss, duplicate, reorder, detour, bandwidth, queue, one_way }
        }
    }
}

/// Returns 12 random actions, sorted by time.
fn random_actions(rng: &mut RngStream) -> Vec<TimedAction> {
    let mut actions: Vec<TimedAction> =
        (0..12).map(|_| TimedAction { at: Time(rng.below(UNTIL.0)), act: random_action(rng) }).collect();
    actions.sort_by_key(|action| action.at);
    actions
}

fn random_moment(seed: u64, rng: &mut RngStream) -> Moment {
    let document = if seed.is_multiple_of(2) { scenario("chat") } else { chat_with_faults() };
    Moment { document, seed, settings: Vec::new(), acts: random_actions(rng), cursor: Cursor::default() }
}

fn open(moment: &Moment) -> Timeline {
    Timeline::at_moment(moment.document.clone(), moment).unwrap()
}

#[test]
fn two_runs_have_the_same_records() {
    for seed in sample(0..SEEDS, 1, 5) {
        let records = || {
            let mut run = Run::new(scenario("chat"), seed).unwrap();
            let mut records: Vec<Record> = Vec::new();
            run.run_until(Time(UNTIL.0 / 2), &mut records);
            run.act(&kill("senders"), &mut records).unwrap();
            run.run_until(UNTIL, &mut records);
            (run.digest(), records)
        };
        let (first, second) = (records(), records());
        let mismatch = first.1.iter().zip(&second.1).find(|(a, b)| a != b);
        assert_eq!(mismatch, None, "seed {seed}");
        assert_eq!((first.0, first.1.len()), (second.0, second.1.len()), "seed {seed}");
        assert!(first.1.len() > 500);
    }
}

#[test]
fn step_size_does_not_affect_the_run() {
    for seed in sample(0..SEEDS, 2, 5) {
        let mut rng = seeded_rng(seed);
        let moment = random_moment(seed, &mut rng);
        let mut direct = open(&moment);
        assert!(direct.advance(UNTIL, u64::MAX));
        let expected = (direct.run().digest(), direct.run().steps(), direct.log().len());
        let summary = |timeline: &Timeline| (timeline.run().digest(), timeline.run().steps(), timeline.log().len());

        let mut pauses: Vec<u64> = (0..1_000).map(|_| rng.below(UNTIL.0)).collect();
        pauses.sort_unstable();
        let mut paused = open(&moment);
        for pause in pauses {
            paused.advance(Time(pause), u64::MAX);
        }
        paused.advance(UNTIL, u64::MAX);
        assert_eq!(summary(&paused), expected, "seed {seed}, with 1,000 pauses");

        let mut batched = open(&moment);
        while !batched.advance(UNTIL, 1 + rng.below(9)) {}
        assert_eq!(summary(&batched), expected, "seed {seed}, a few steps at a time");

        let mut stepped = open(&moment);
        while stepped.next_at().is_some_and(|at| at <= UNTIL) {
            assert!(stepped.step());
        }
        stepped.advance(UNTIL, 0);
        assert_eq!(summary(&stepped), expected, "seed {seed}, step by step");
    }
}

#[test]
fn seeking_back_and_forth_reaches_the_same_states() {
    for seed in sample(0..SEEDS, 3, 5) {
        let mut rng = seeded_rng(seed);
        let moment = random_moment(seed, &mut rng);
        assert_seeks_are_repeatable(&moment, &mut rng);
    }
}

fn assert_seeks_are_repeatable(moment: &Moment, rng: &mut RngStream) {
    let mut timeline = open(moment);
    let mut times: Vec<Time> = (0..12).map(|_| Time(rng.below(UNTIL.0))).collect();
    times.sort();
    let digests: Vec<u64> = times
        .iter()
        .map(|time| {
            timeline.seek(cursor_at(*time));
            timeline.run().digest()
        })
        .collect();
    for _ in 0..24 {
        let index = rng.below(times.len() as u64) as usize;
        timeline.seek(cursor_at(times[index]));
        assert_eq!(timeline.run().digest(), digests[index], "seed {}, at {}", moment.seed, times[index]);
    }
}

#[test]
fn each_link_direction_keeps_its_unchanged_settings() {
    let mut document = Document::from_toml(include_str!("../../references/redundancy.toml")).unwrap();
    document.links[0].back = Some(Dist::Constant(Micros::ms(30)));
    let mut run = Run::new(Rc::new(document), 1).unwrap();
    let directions = |run: &Run| {
        let [a, b] = ["customers-1", "roots-1"].map(|name| run.world.find(name).unwrap());
        [(a, b), (b, a)].map(|(from, to)| {
            let profile = &run.world.node(from).and_then(|node| node.link(to)).expect("the nodes are linked").profile;
            (profile.delay.median(), profile.loss)
        })
    };
    let link = |delay, loss, is_one_way| {
        let mut action = SimAction::link("customers", "roots").with_delay_and_loss(delay, loss);
        if let SimAction::Link { one_way, .. } = &mut action {
            *one_way = is_one_way;
        }
        action
    };
    run.run_until(Time(1_000), &mut ());
    run.act(&link(None, Some(0.5), false), &mut ()).unwrap();
    assert_eq!(directions(&run), [(Micros::ZERO, 0.5), (Micros::ms(30), 0.5)]);
    run.act(&link(Some(Dist::Constant(Micros::ms(7))), None, true), &mut ()).unwrap();
    assert_eq!(directions(&run), [(Micros::ms(7), 0.5), (Micros::ms(30), 0.5)]);
}

/// Servers that get requests two at a time, with preemption, cancellation and failures.
#[test]
fn preemption_and_cancellation_replay_identically() {
    let document = Document::from_toml(include_str!("../../references/redundancy.toml")).unwrap();
    for (discipline, seed) in Discipline::ALL.iter().zip(0..) {
        let mut document = document.clone();
        document.plans = chat_with_faults().plans[..1].to_vec();
        document.groups[0].config.insert("rate".to_owned(), Value::Number(150.0));
        let leaves = &mut document.groups[2];
        (leaves.count, leaves.discipline) = (4, Some(*discipline));
        leaves.service = Some(Dist::Exponential { mean: Micros::ms(30) });
        let (document, settings) = (Rc::new(document), Vec::new());
        let moment = Moment { document, seed, settings, acts: Vec::new(), cursor: Cursor::default() };
        let mut direct = open(&moment);
        direct.advance(UNTIL, u64::MAX);
        let is_canceled = |record: &&Record| matches!(record.what, RecordKind::Lost { why: DropReason::Recalled, .. });
        assert!(direct.log().iter().filter(is_canceled).count() > 100, "{discipline:?}");
        assert_seeks_are_repeatable(&moment, &mut seeded_rng(seed));
    }
}

#[test]
fn every_step_back_undoes_one_step() {
    for seed in sample(0..SEEDS / 5, 5, 5) {
        let mut rng = seeded_rng(seed);
        let moment = random_moment(seed, &mut rng);
        let mut timeline = open(&moment);
        timeline.advance(Time(rng.below(UNTIL.0)), u64::MAX);
        timeline.step();
        let mut digests = Vec::new();
        for _ in 0..40 {
            digests.push(timeline.run().digest());
            timeline.step();
        }
        while let Some(digest) = digests.pop() {
            assert!(timeline.step_back());
            assert_eq!(timeline.run().digest(), digest, "seed {seed}, {} steps left", digests.len());
        }
    }
}

#[test]
fn random_actions_mostly_apply_and_clones_stay_identical() {
    let (mut applied, mut message_actions) = (0, 0);
    for seed in 0..SEEDS {
        let mut rng = seeded_rng(seed);
        let mut run = Run::new(chat_with_faults(), seed).unwrap();
        for step in 0..60 {
            run.run_until(Time(100_000 * step), &mut ());
            // Half of the actions target an in-flight message.
            let flight = run.world.flights().nth(rng.below(40) as usize).map(|flight| flight.record.0);
            let action = match flight.filter(|_| rng.below(2) == 0) {
                Some(message) => match rng.below(4) {
                    0 => SimAction::Drop { message },
                    1 => SimAction::Hurry { message },
                    2 => SimAction::Delay { message, by: Micros::ms(rng.below(500)) },
                    _ => SimAction::Duplicate { message },
                },
                None => random_action(&mut rng),
            };
            let targets_message = matches!(
                action,
                SimAction::Delay { .. }
                    | SimAction::Drop { .. }
                    | SimAction::Duplicate { .. }
                    | SimAction::Hurry { .. }
            );
            let is_valid = action.check(run.document(), &run.world).is_ok();
            let succeeded = run.act(&action, &mut ()).is_ok();
            // Another event in the same microsecond may invalidate the action.
            assert!(succeeded || !is_valid || run.next_at().is_some(), "{}", action.describe());
            applied += u32::from(succeeded);
            message_actions += u32::from(succeeded && targets_message);
        }
        let mut clone = run.clone();
        let mut records: (Vec<Record>, Vec<Record>) = Default::default();
        run.run_until(Time(9_000_000), &mut records.0);
        clone.run_until(Time(9_000_000), &mut records.1);
        assert_eq!((records.0, run.digest()), (records.1, clone.digest()), "seed {seed}");
    }
    assert!(
        applied > 1_000 && message_actions > 200,
        "{applied} actions applied, {message_actions} of them to messages"
    );
}

/// Advances in steps. After each, one run continues untouched, one is snapshotted, and one is restored from that
/// snapshot. Comparing their records covers state that the digest omits.
fn assert_snapshots_resume(
    document: Rc<Document>,
    seed: u64,
    rounds: u64,
    mut action: impl FnMut() -> Option<SimAction>,
) {
    let name = document.name.clone();
    let start = || Run::new(document.clone(), seed).unwrap();
    let mut runs = [start(), start(), start()];
    for round in 1..=rounds {
        let action = action();
        let results = runs.each_mut().map(|run| {
            let mut records: Vec<Record> = Vec::new();
            let result = action.as_ref().map(|action| run.act(action, &mut records));
            run.run_until(Time(400_000 * round), &mut records);
            (result, run.digest(), run.violation_count(), records)
        });
        assert!(
            results[0] == results[1] && results[0] == results[2],
            "{name}, seed {seed}, round {round}, after {action:?}"
        );
        drop(runs[1].snapshot());
        runs[2] = runs[2].snapshot().restore();
        assert_eq!(runs[2].digest(), runs[0].digest(), "{name}, seed {seed}, round {round}, after {action:?}");
    }
}

#[test]
fn snapshot_resumes_identically_under_random_actions() {
    for seed in sample(0..SEEDS, 4, 5) {
        let mut rng = seeded_rng(seed);
        let document = if seed.is_multiple_of(2) { scenario("chat") } else { chat_with_faults() };
        assert_snapshots_resume(document, seed, 40, || (rng.below(2) == 0).then(|| random_action(&mut rng)));
    }
}

#[test]
fn snapshot_resumes_identically_in_every_scenario() {
    for name in builtins() {
        let mut document = builtin(name).unwrap();
        document.plans.push(FaultPlan { every: Micros::secs(2), ..chat_with_faults().plans[0].clone() });
        assert_snapshots_resume(Rc::new(document), 1, 30, || None);
    }
}

#[test]
fn chat_delivers_messages_within_the_test_duration() {
    // Guards the tests above against a scenario that is idle.
    let mut run = Run::new(scenario("chat"), 1).unwrap();
    let mut records: Vec<Record> = Vec::new();
    run.run_until(Time(Micros::secs(6).0), &mut records);
    assert!(run.metrics.total("shown").is_some_and(|metric| metric.count > 20));
}

#[test]
fn prepending_a_template_does_not_change_digests() {
    let digest = |prepend: bool| {
        let make = |name: &str| {
            let kind = find_kind(name).unwrap();
            kind.template(name, name, (kind.machine)(), &Default::default()).unwrap()
        };
        let mut templates = vec![make("client"), make("balancer")];
        if prepend {
            templates.insert(0, make("sender"));
        }
        let mut world = World::new(1, templates);
        for template in [0, 1] {
            world.place(template + u32::from(prepend), None, true, RecordId(0), &mut ());
        }
        world.run_until(Time(3_000_000), &mut ());
        world.digest()
    };
    assert_eq!(digest(false), digest(true));
}

#[test]
fn exceeding_the_link_limit_is_an_error() {
    let client = find_kind("client").unwrap();
    let template = client.template("client", "client", (client.machine)(), &Default::default()).unwrap();
    let mut world = World::new(1, vec![template]);
    let wire = |world: &mut World| {
        let other = world.place(0, Some(format!("c{}", world.last_record().0).into()), true, RecordId(0), &mut ());
        let command = Command::Wire { a: NodeId(0), b: other.unwrap(), profile: Rc::default() };
        world.command(&command, &mut ())
    };
    world.place(0, None, true, RecordId(0), &mut ());
    for _ in 0..MAX_LINKS_PER_NODE {
        wire(&mut world).unwrap();
    }
    let error = wire(&mut world).unwrap_err();
    assert!(
        matches!(&error, CommandError::Impossible(error) if error.contains("client-1 has 10000 links")),
        "{error:?}"
    );
}
