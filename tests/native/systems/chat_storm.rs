//! Applies random commands to the chat service. Nothing may panic, and all properties must hold unless data is
//! lost with a disk.

use std::rc::Rc;

use faultline::model::{Record, World};
use faultline::sim::{Change, Command, Dist, Micros, NodeId, Profile, RecordId, Stream, Time, Value};

use super::chat::{GROUPS, Run, between, busy, chat_of, everyone_writes, luck, number, profile, soak};

/// Returns a random command on a message that may or may not be in flight.
fn any_fate(luck: &mut Stream, world: &World) -> Command {
    let flights: Vec<RecordId> = world.flights().map(|flight| flight.record).collect();
    let message =
        flights.get(luck.below(flights.len() as u64 + 1) as usize).copied().unwrap_or(RecordId(luck.below(9)));
    match luck.below(4) {
        0 => Command::Drop { message },
        1 => Command::Hurry { message },
        2 => Command::Delay { message, by: Micros(luck.below(3_000_000)) },
        _ => Command::Duplicate { message },
    }
}

/// Returns a random change to a node.
fn any_change(luck: &mut Stream) -> Change {
    match luck.below(7) {
        0 | 1 => Change::Clock {
            ahead: [0, 300_000, -300_000, -1_000_000_000][luck.below(4) as usize],
            drift: [0, 50, 200_000, -400_000][luck.below(4) as usize],
        },
        2 => Change::Disk(Dist::Exponential { mean: Micros::ms(luck.below(200)) }),
        3 => Change::Full(luck.below(2) == 0),
        4 => Change::Sync(luck.below(2) == 0),
        5 => Change::Lie { share: [0.0, 0.2, 1.0][luck.below(3) as usize], spoils: luck.below(2) == 0 },
        _ => Change::Cores(1 + luck.below(4) as u32),
    }
}

/// Returns a random command of any kind, whose target may not exist.
fn any_command(luck: &mut Stream, world: &World) -> Command {
    let count = world.nodes().map(|(id, _)| u64::from(id.0)).max().unwrap_or(0) + 2;
    let mut node = || NodeId(luck.below(count) as u32);
    let (one, two) = (node(), node());
    let both = luck.below(2) == 0;
    let delays = [
        Dist::Constant(Micros::ZERO),
        Dist::Constant(Micros::secs(2)),
        Dist::Exponential { mean: Micros::ms(30) },
        Dist::Lognormal { median: Micros::ms(4), p99: Micros::ms(90) },
    ];
    let delay = delays[luck.below(4) as usize].clone();
    let loss = [0.0, 0.3, 1.0][luck.below(3) as usize];
    let profile = Rc::new(Profile {
        delay,
        loss,
        fifo: luck.below(2) == 0,
        duplicate: loss,
        reorder: [0.0, 0.5][luck.below(2) as usize],
        bandwidth: [0, 100, 20_000][luck.below(3) as usize],
        queue: [0, 1_000, 65_536][luck.below(3) as usize],
        ..Profile::default()
    });
    match luck.below(21) {
        0 => Command::Add { template: luck.below(7) as u32, name: None },
        1 => Command::Remove { node: one },
        2 => Command::Kill { node: one, lose_disk: luck.below(3) == 0 },
        3 | 4 => Command::Restart { node: one },
        5 => Command::Pause { node: one },
        6 => Command::Resume { node: one },
        7 => Command::Slow { node: one, permille: [0, 100, 1000, 5_000, 1_000_000][luck.below(5) as usize] },
        8 => Command::Wire { a: one, b: two, profile },
        9 => Command::Unwire { a: one, b: two },
        10 => Command::Cut { a: one, b: two, both },
        11 => Command::Heal { a: one, b: two, both },
        12 => Command::Hold { a: one, b: two, both },
        13 => Command::Release { a: one, b: two, both },
        14..17 => any_fate(luck, world),
        17..20 => Command::Change { node: one, change: any_change(luck) },
        _ if luck.below(3) == 0 => Command::Relink { a: one, b: two, profile },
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
            let (field, value) = settings[luck.below(settings.len() as u64) as usize].clone();
            Command::Dial { node: one, field: Rc::from(field), value }
        }
    }
}

#[test]
fn random_commands_never_panic_or_halt() {
    let (mut done, mut broken) = (0, 0);
    for seed in 0..soak(60) {
        let mut luck = luck(seed);
        let mut run = Run::new(busy(seed, profile()));
        let mut then = Micros::ZERO;
        for _ in 0..80 {
            then = then + between(&mut luck, 0, 500);
            run.until(then);
            let command = any_command(&mut luck, &run.world);
            done += u32::from(run.command(&command));
        }
        run.until(then + Micros::secs(5));
        broken += u32::from(!run.found.is_empty());
        for (_, node) in run.world.nodes() {
            assert!(node.look().lines.len() < 80);
            node.timers();
        }
        assert!(run.world.in_flight() < 20_000 && run.world.nodes().count() < 120);
    }
    println!("{done} commands applied; violations in {broken} of 60 runs");
}

#[test]
fn runs_are_deterministic_across_replays_and_clones() {
    for seed in 0..4 {
        let (mut one, mut two) = (busy(seed, profile()), busy(seed, profile()));
        let (mut first, mut second): (Vec<Record>, Vec<Record>) = (Vec::new(), Vec::new());
        one.run_until(Time(6_000_000), &mut first);
        two.run_until(Time(6_000_000), &mut second);
        assert_eq!(first, second);
        assert_eq!(one.digest(), two.digest());
        let mut clone = one.clone();
        for world in [&mut one, &mut clone] {
            let node = world.find("sender-1").unwrap();
            world.command(&Command::Kill { node, lose_disk: false }, &mut ()).unwrap();
            world.run_until(Time(15_000_000), &mut ());
        }
        assert_eq!(one.digest(), clone.digest());
        assert_ne!(one.digest(), two.digest());
    }
}
/// Returns whether a command wipes a disk, lets a sender acknowledge before storing, or adds a second view service.
fn destroys(command: &Command) -> bool {
    match command {
        Command::Remove { .. } | Command::Kill { lose_disk: true, .. } => true,
        Command::Dial { field, .. } => **field == *"acknowledge",
        Command::Add { template, .. } => GROUPS.get(*template as usize).is_some_and(|(name, _)| *name == "supervisor"),
        _ => false,
    }
}

#[test]
fn properties_hold_under_random_commands_without_disk_loss() {
    for seed in 0..soak(60) {
        let mut luck = luck(seed + 5_000);
        let mut run = Run::new(busy(seed, profile()));
        let mut then = Micros::ZERO;
        for _ in 0..80 {
            then = then + between(&mut luck, 0, 500);
            run.until(then);
            let command = any_command(&mut luck, &run.world);
            if !destroys(&command) {
                run.command(&command);
                run.holds(&format!("no disk loss, seed {seed}, at {then}: {command:?}"));
            }
        }
        run.until(then + Micros::secs(5));
        run.holds(&format!("no disk loss, seed {seed}"));
    }
}

/// Resumes every node and heals every link. Returns whether anything changed.
fn mend(run: &mut Run, nodes: &[NodeId]) -> bool {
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
    for seed in 0..soak(40) {
        let mut luck = luck(seed + 9_000);
        let loss = if seed % 2 == 0 { 0.0 } else { 0.03 };
        let set = [
            ("client", "rate", number(6.0)),
            ("client", "timeout", Value::text("150ms")),
            ("client", "sync", Value::text("200ms")),
            ("supervisor", "heartbeat", Value::text("40ms")),
            ("database", "ping", Value::text("30ms")),
        ];
        let mut run = Run::new(chat_of(&[4, 0, 1, 1, 3, 1], seed, Profile { loss, ..profile() }, &set));
        let kept: Vec<NodeId> = run
            .world
            .nodes()
            .filter(|(_, node)| matches!(node.kind, "database" | "supervisor"))
            .map(|(id, _)| id)
            .collect();
        let mut then = Micros::ms(500);
        for round in 0..160 {
            // Quiet periods alternate with faults, so that views are both established and disrupted.
            then = then + if round % 8 == 0 { Micros::ms(700) } else { between(&mut luck, 0, 120) };
            run.until(then);
            let mut any = || kept[luck.below(kept.len() as u64) as usize];
            let (a, b) = (any(), any());
            match luck.below(9) {
                0 | 1 => run.command(&Command::Kill { node: a, lose_disk: false }),
                2..=4 => kept.iter().filter(|node| run.command(&Command::Restart { node: **node })).count() > 0,
                5 => run.command(&Command::Cut { a, b, both: false }),
                6 => run.command(&Command::Pause { node: a }),
                _ => mend(&mut run, &kept),
            };
            run.holds(&format!("crashes and cuts, seed {seed}, at {then}"));
        }
        mend(&mut run, &kept);
        for node in &kept {
            run.command(&Command::Restart { node: *node });
        }
        run.until(then + Micros::secs(20));
        run.holds(&format!("crashes and cuts, seed {seed}"));
        everyone_writes(&run, then + Micros::secs(14), &format!("crashes and cuts, seed {seed}"));
        accepted += run.accepted.len();
    }
    println!("{accepted} messages accepted");
}
