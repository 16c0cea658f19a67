//! Applies random commands to the chat service. Nothing may panic, and all properties must hold unless data is
//! lost with a disk.

use std::rc::Rc;

use faultline::model::{Record, World};
use faultline::sim::{Command, Dist, LinkProfile, Micros, NodeChange, NodeId, RecordId, RngStream, Time, Value};

use super::chat::{
    CheckedRun, GROUPS, assert_all_clients_progress, busy_chat, link_profile, number, random_duration, seed_count,
    sized_chat,
};
use crate::shared::sim::seeded_rng;

/// Returns a random command on a message that may or may not be in flight.
fn random_message_command(rng: &mut RngStream, world: &World) -> Command {
    let flights: Vec<RecordId> = world.flights().map(|flight| flight.record).collect();
    let message = flights.get(rng.below(flights.len() as u64 + 1) as usize).copied().unwrap_or(RecordId(rng.below(9)));
    match rng.below(4) {
        0 => Command::Drop { message },
        1 => Command::Hurry { message },
        2 => Command::Delay { message, by: Micros(rng.below(3_000_000)) },
        _ => Command::Duplicate { message },
    }
}

/// Returns a random change to a node.
fn random_change(rng: &mut RngStream) -> NodeChange {
    match rng.below(7) {
        0 | 1 => NodeChange::Clock {
            ahead: [0, 300_000, -300_000, -1_000_000_000][rng.below(4) as usize],
            drift: [0, 50, 200_000, -400_000][rng.below(4) as usize],
        },
        2 => NodeChange::Disk(Dist::Exponential { mean: Micros::ms(rng.below(200)) }),
        3 => NodeChange::Full(rng.below(2) == 0),
        4 => NodeChange::Sync(rng.below(2) == 0),
        5 => NodeChange::Lie { share: [0.0, 0.2, 1.0][rng.below(3) as usize], spoils: rng.below(2) == 0 },
        _ => NodeChange::Cores(1 + rng.below(4) as u32),
    }
}

/// Returns a random command of any kind, whose target may not exist.
fn random_command(rng: &mut RngStream, world: &World) -> Command {
    let count = world.nodes().map(|(id, _)| u64::from(id.0)).max().unwrap_or(0) + 2;
    let mut node = || NodeId(rng.below(count) as u32);
    let (first_node, second_node) = (node(), node());
    let both = rng.below(2) == 0;
    let delays = [
        Dist::Constant(Micros::ZERO),
        Dist::Constant(Micros::secs(2)),
        Dist::Exponential { mean: Micros::ms(30) },
        Dist::Lognormal { median: Micros::ms(4), p99: Micros::ms(90) },
    ];
    let delay = delays[rng.below(4) as usize].clone();
    let loss = [0.0, 0.3, 1.0][rng.below(3) as usize];
    let profile = Rc::new(LinkProfile {
        delay,
        loss,
        fifo: rng.below(2) == 0,
        duplicate: loss,
        reorder: [0.0, 0.5][rng.below(2) as usize],
        bandwidth: [0, 100, 20_000][rng.below(3) as usize],
        queue: [0, 1_000, 65_536][rng.below(3) as usize],
        ..LinkProfile::default()
    });
    match rng.below(21) {
        0 => Command::Add { template: rng.below(7) as u32, name: None },
        1 => Command::Remove { node: first_node },
        2 => Command::Kill { node: first_node, lose_disk: rng.below(3) == 0 },
        3 | 4 => Command::Restart { node: first_node },
        5 => Command::Pause { node: first_node },
        6 => Command::Resume { node: first_node },
        7 => Command::Slow { node: first_node, permille: [0, 100, 1000, 5_000, 1_000_000][rng.below(5) as usize] },
        8 => Command::Wire { a: first_node, b: second_node, profile },
        9 => Command::Unwire { a: first_node, b: second_node },
        10 => Command::Cut { a: first_node, b: second_node, both },
        11 => Command::Heal { a: first_node, b: second_node, both },
        12 => Command::Hold { a: first_node, b: second_node, both },
        13 => Command::Release { a: first_node, b: second_node, both },
        14..17 => random_message_command(rng, world),
        17..20 => Command::Change { node: first_node, change: random_change(rng) },
        _ if rng.below(3) == 0 => Command::Relink { a: first_node, b: second_node, profile },
        _ => {
            let settings = [
                ("rate", number(0.0)),
                ("rate", number(20.0)),
                ("conversations", number(3.0)),
                ("heartbeat", Value::text("20ms")),
                ("missed", number(1.0)),
                ("replace", Value::Flag(false)),
                ("acknowledge", Value::text("before-store")),
                ("choice", Value::text("two-choices")),
                ("choice", Value::text("round-robin")),
                ("choice", Value::text("random")),
                ("sessions", number(1.0)),
                ("timeout", Value::text("20ms")),
                ("flush", Value::text("0s")),
                ("sync", Value::text("100ms")),
            ];
            let (field, value) = settings[rng.below(settings.len() as u64) as usize].clone();
            Command::Dial { node: first_node, field: Rc::from(field), value }
        }
    }
}

#[test]
fn random_commands_never_panic_or_halt() {
    let (mut applied, mut violating_runs) = (0, 0);
    for seed in 0..seed_count(60) {
        let mut rng = seeded_rng(seed);
        let mut run = CheckedRun::new(busy_chat(seed, link_profile()));
        let mut time = Micros::ZERO;
        for _ in 0..80 {
            time = time + random_duration(&mut rng, 0, 500);
            run.run_until(time);
            let command = random_command(&mut rng, &run.world);
            applied += u32::from(run.command(&command));
        }
        run.run_until(time + Micros::secs(5));
        violating_runs += u32::from(!run.violations.is_empty());
        for (_, node) in run.world.nodes() {
            assert!(node.appearance().lines.len() < 80);
            node.timers();
        }
        assert!(run.world.in_flight() < 20_000 && run.world.nodes().count() < 120);
    }
    println!("{applied} commands applied; violations in {violating_runs} of 60 runs");
}

#[test]
fn runs_are_deterministic_across_replays_and_clones() {
    for seed in 0..4 {
        let (mut original, mut replay) = (busy_chat(seed, link_profile()), busy_chat(seed, link_profile()));
        let (mut first, mut second): (Vec<Record>, Vec<Record>) = (Vec::new(), Vec::new());
        original.run_until(Time(6_000_000), &mut first);
        replay.run_until(Time(6_000_000), &mut second);
        assert_eq!(first, second);
        assert_eq!(original.digest(), replay.digest());
        let mut clone = original.clone();
        for world in [&mut original, &mut clone] {
            let node = world.find("sender-1").unwrap();
            world.command(&Command::Kill { node, lose_disk: false }, &mut ()).unwrap();
            world.run_until(Time(15_000_000), &mut ());
        }
        assert_eq!(original.digest(), clone.digest());
        assert_ne!(original.digest(), replay.digest());
    }
}
/// Returns whether a command wipes a disk, lets a sender acknowledge before storing, or adds a second view service.
fn can_lose_data(command: &Command) -> bool {
    match command {
        Command::Remove { .. } | Command::Kill { lose_disk: true, .. } => true,
        Command::Dial { field, .. } => **field == *"acknowledge",
        Command::Add { template, .. } => GROUPS.get(*template as usize).is_some_and(|(name, _)| *name == "supervisor"),
        _ => false,
    }
}

#[test]
fn properties_hold_under_random_commands_without_disk_loss() {
    for seed in 0..seed_count(60) {
        let mut rng = seeded_rng(seed + 5_000);
        let mut run = CheckedRun::new(busy_chat(seed, link_profile()));
        let mut time = Micros::ZERO;
        for _ in 0..80 {
            time = time + random_duration(&mut rng, 0, 500);
            run.run_until(time);
            let command = random_command(&mut rng, &run.world);
            if !can_lose_data(&command) {
                run.command(&command);
                run.assert_no_violations(&format!("no disk loss, seed {seed}, at {time}: {command:?}"));
            }
        }
        run.run_until(time + Micros::secs(5));
        run.assert_no_violations(&format!("no disk loss, seed {seed}"));
    }
}

/// Resumes every node and heals every link. Returns whether anything changed.
fn heal_all(run: &mut CheckedRun, nodes: &[NodeId]) -> bool {
    let mut changed = false;
    for node in nodes {
        changed |= run.command(&Command::Resume { node: *node });
        for other in nodes {
            changed |= run.command(&Command::Heal { a: *node, b: *other, both: true });
        }
    }
    changed
}

#[test]
fn properties_hold_under_random_crashes_and_link_cuts() {
    let mut accepted = 0;
    for seed in 0..seed_count(40) {
        let mut rng = seeded_rng(seed + 9_000);
        let loss = if seed % 2 == 0 { 0.0 } else { 0.03 };
        let overrides = [
            ("client", "rate", number(6.0)),
            ("client", "timeout", Value::text("150ms")),
            ("client", "sync", Value::text("200ms")),
            ("supervisor", "heartbeat", Value::text("40ms")),
            ("database", "ping", Value::text("30ms")),
        ];
        let mut run =
            CheckedRun::new(sized_chat(&[4, 0, 1, 1, 3, 1], seed, LinkProfile { loss, ..link_profile() }, &overrides));
        let targets: Vec<NodeId> = run
            .world
            .nodes()
            .filter(|(_, node)| matches!(node.kind, "database" | "supervisor"))
            .map(|(id, _)| id)
            .collect();
        let mut time = Micros::ms(500);
        for round in 0..160 {
            // Quiet periods alternate with faults, so that views are both established and disrupted.
            time = time + if round % 8 == 0 { Micros::ms(700) } else { random_duration(&mut rng, 0, 120) };
            run.run_until(time);
            let mut random_node = || targets[rng.below(targets.len() as u64) as usize];
            let (a, b) = (random_node(), random_node());
            match rng.below(9) {
                0 | 1 => run.command(&Command::Kill { node: a, lose_disk: false }),
                2..=4 => targets.iter().filter(|node| run.command(&Command::Restart { node: **node })).count() > 0,
                5 => run.command(&Command::Cut { a, b, both: false }),
                6 => run.command(&Command::Pause { node: a }),
                _ => heal_all(&mut run, &targets),
            };
            run.assert_no_violations(&format!("crashes and cuts, seed {seed}, at {time}"));
        }
        heal_all(&mut run, &targets);
        for node in &targets {
            run.command(&Command::Restart { node: *node });
        }
        run.run_until(time + Micros::secs(20));
        run.assert_no_violations(&format!("crashes and cuts, seed {seed}"));
        assert_all_clients_progress(&run, time + Micros::secs(14), &format!("crashes and cuts, seed {seed}"));
        accepted += run.accepted.len();
    }
    println!("{accepted} messages accepted");
}
