//! Runs are identical natively and in wasm: both targets check the same table of digests.
//!
//! `cargo test --test digests` natively; `cargo test --target wasm32-unknown-unknown --test digests` in Node.
//! `UPDATE_GOLDEN=1 cargo test --test digests` rewrites tests/golden/digests.txt. A change there means that saved links
//! show a different run, so increment `link::ENGINE` or the scenario's revision.

#[path = "shared/golden.rs"]
mod golden;
#[path = "../benches/phold.rs"]
#[allow(dead_code, reason = "the benchmarks use the rest")]
mod phold;

use std::fmt::Write as _;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use faultline::player::{Action, Player, part_offers};
use faultline::scenario::{Document, FaultPlan, Region, SimAction, Tree, builtin, schema};
use faultline::scene::{DisplayList, Target};
use faultline::sim::{Digest, Dist, Micros, RngPurpose, RngStream, SortedMap, Time, Value};
use faultline::timeline::{Cursor, Moment, TimedAction, Timeline};

const GOLDEN_DIGESTS: &str = include_str!("golden/digests.txt");

/// A run whose digests are recorded in the golden file.
struct DigestCase {
    name: &'static str,
    seed: u64,
    settings: Vec<(&'static str, Value)>,
    /// Each action with its time in seconds.
    actions: Vec<(u64, SimAction)>,
    until: Micros,
}

fn case(name: &'static str, seed: u64, actions: Vec<(u64, SimAction)>, seconds: u64) -> DigestCase {
    DigestCase { name, seed, settings: Vec::new(), actions, until: Micros::secs(seconds) }
}

fn pair(a: &str, b: &str) -> (String, String) {
    (a.to_owned(), b.to_owned())
}

fn empirical_dist() -> Dist {
    Dist::Empirical([1_000, 2_000, 4_000, 90_000].map(Micros).into())
}

/// The chat service in two regions, with a random fault plan.
fn chat_with_fault_plan() -> Document {
    let mut chat = builtin("chat").unwrap();
    let plan_json = r#"{"plan": {"faults": ["kill", "pause", "isolate", "skew", "lie", "full-disk"], "every": "1s",
        "repair": "700ms", "up": "2s", "most": 2}}"#;
    let plans: SortedMap<String, FaultPlan> = schema::read(&Tree::from_json(plan_json).unwrap()).unwrap();
    chat.plans.extend(plans.get("plan").cloned());
    for group in chat.groups.iter_mut().filter(|group| group.name != "clients") {
        group.zones = vec!["east".to_owned(), "west".to_owned()];
    }
    let regions_json =
        r#"{"a": {"name": "east", "one_way": ["0s", "30ms"]}, "b": {"name": "west", "one_way": ["35ms", "0s"]}}"#;
    let regions: SortedMap<String, Region> = schema::read(&Tree::from_json(regions_json).unwrap()).unwrap();
    chat.regions.extend(regions.values().cloned());
    assert_eq!(chat.problems(), []);
    chat
}

fn cases() -> Vec<DigestCase> {
    let node = str::to_owned;
    vec![
        case("as it is", 20260, vec![], 20),
        case("another seed, a minute", 1, vec![], 60),
        case("the last seed", u64::MAX, vec![], 10),
        case("the beginning", 7, vec![], 0),
        DigestCase {
            settings: vec![("rate", Value::Number(8.0)), ("missed", Value::Number(1.0))],
            ..case("much is written", 2, vec![], 15)
        },
        DigestCase {
            settings: vec![("acknowledge", Value::text("before-store")), ("replace", Value::Flag(false))],
            ..case("safe is said too early", 3, vec![(5, SimAction::Kill { node: node("senders"), disk: false })], 20)
        },
        case(
            "a sender dies and comes back",
            4,
            vec![
                (5, SimAction::Kill { node: node("sender-1"), disk: false }),
                (9, SimAction::Restart { node: node("sender-1") }),
            ],
            20,
        ),
        case(
            "the primary loses its disk",
            5,
            vec![
                (6, SimAction::Kill { node: node("history-1"), disk: true }),
                (12, SimAction::Restart { node: node("history-1") }),
            ],
            25,
        ),
        case(
            "gateways cut from senders",
            6,
            vec![
                (4, SimAction::Cut { between: pair("gateways", "senders"), one_way: false }),
                (8, SimAction::Heal { between: pair("gateways", "senders"), one_way: false }),
                (10, SimAction::Cut { between: pair("history-1", "history-2"), one_way: true }),
            ],
            20,
        ),
        case(
            "a gateway stands still",
            7,
            vec![(3, SimAction::Pause { node: node("gateway-1") }), (7, SimAction::Resume { node: node("gateway-1") })],
            20,
        ),
        case(
            "a slow history, a held link",
            8,
            vec![
                (2, SimAction::Slow { node: node("history"), factor: 12.5 }),
                (4, SimAction::Hold { between: pair("balancer", "gateways"), one_way: true }),
                (9, SimAction::Release { between: pair("balancer", "gateways"), one_way: true }),
            ],
            20,
        ),
        case(
            "parts come and go",
            9,
            vec![
                (3, SimAction::Add { what: node("senders"), name: None }),
                (5, SimAction::Remove { node: node("gateway-2") }),
                (6, SimAction::Unwire { between: pair("client-1", "balancer-1") }),
                (8, SimAction::Wire { between: pair("client-1", "balancer-1") }),
            ],
            20,
        ),
        case(
            "clocks, disks and lies",
            11,
            vec![
                (
                    2,
                    SimAction::Clock {
                        node: node("senders"),
                        ahead: None,
                        behind: Some(Micros::ms(700)),
                        drift: Some(-30_000.0),
                    },
                ),
                (
                    3,
                    SimAction::Disk {
                        node: node("history-1"),
                        latency: Some(empirical_dist()),
                        full: None,
                        sync: Some(false),
                    },
                ),
                (4, SimAction::Lie { node: node("gateways"), share: 0.1, spoil: true }),
                (5, SimAction::Cores { node: node("sender-1"), count: 1 }),
                (6, SimAction::Disk { node: node("history-2"), latency: None, full: Some(true), sync: None }),
                (8, SimAction::Kill { node: node("history-1"), disk: false }),
                (9, SimAction::Restart { node: node("history-1") }),
            ],
            20,
        ),
        case(
            "links that double, detour and are narrow; a partition that is healed",
            12,
            vec![
                (
                    1,
                    SimAction::Link {
                        between: pair("gateways", "senders"),
                        delay: None,
                        loss: Some(0.05),
                        duplicate: Some(0.1),
                        reorder: Some(0.1),
                        detour: Some(empirical_dist()),
                        bandwidth: Some(30_000),
                        queue: Some(4_000),
                        one_way: false,
                    },
                ),
                (
                    5,
                    SimAction::Partition {
                        sides: vec![vec![node("gateway-1"), node("sender-1")], vec![node("history")]],
                    },
                ),
                (9, SimAction::HealAll {}),
            ],
            20,
        ),
        case(
            "links that lose and dawdle, a dial that is turned",
            10,
            vec![
                (
                    2,
                    SimAction::link("clients", "gateways").with_delay_and_loss(
                        Some(Dist::Lognormal { median: Micros::ms(180), p99: Micros::secs(2) }),
                        Some(0.2),
                    ),
                ),
                (4, SimAction::Dial { dial: node("rate"), value: Value::Number(5.5) }),
            ],
            20,
        ),
    ]
}

/// Returns one line per case: its digest and its name. The names are part of the golden file.
fn digest_table() -> String {
    let mut table = String::new();
    let chat = Rc::new(builtin("chat").unwrap());
    for case in cases() {
        let moment = Moment {
            document: chat.clone(),
            seed: case.seed,
            settings: case.settings.into_iter().map(|(parameter, value)| (parameter.to_owned(), value)).collect(),
            acts: case
                .actions
                .into_iter()
                .map(|(s, action)| TimedAction { at: Time(Micros::secs(s).0), act: action })
                .collect(),
            cursor: Cursor { at: Time(case.until.0), steps: None },
        };
        let timeline = Timeline::at_moment(chat.clone(), &moment).unwrap();
        let (run, until) = (timeline.run(), case.until);
        writeln!(table, "{:016x}  chat, seed {}, {until}: {}", run.digest(), case.seed, case.name).unwrap();
    }
    let faulty_chat = Rc::new(chat_with_fault_plan());
    for seed in [1, 2] {
        let mut timeline = Timeline::new(faulty_chat.clone(), seed, Vec::new()).unwrap();
        timeline.seek(Cursor { at: Time(20_000_000), steps: None });
        writeln!(table, "{:016x}  chat in two regions, seed {seed}, 20s: a fault a second", timeline.run().digest())
            .unwrap();
    }
    for seed in 1..=4 {
        writeln!(table, "{:016x}  grow, seed {seed}: random parts, faults and undos", grown_at_random(seed)).unwrap();
    }
    for (in_flight, seed, events) in [(64, 1, 50_000), (1_024, 2, 100_000), (16_384, 3, 100_000)] {
        let mut world = phold::world(in_flight, seed);
        phold::run(&mut world, events, &mut ());
        writeln!(table, "{:016x}  PHOLD, seed {seed}, {in_flight} balls, {events} events", world.digest()).unwrap();
    }
    let (svg, link) = render_and_share(&chat);
    writeln!(table, "{:016x}  chat at 3 s, as a picture", digest_of(svg.bytes())).unwrap();
    writeln!(table, "{:016x}  the link to it", digest_of(link.bytes())).unwrap();
    for (name, digest) in primitive_digests() {
        writeln!(table, "{digest:016x}  {name}").unwrap();
    }
    table
}

fn grown_at_random(seed: u64) -> u64 {
    // The site's wasm contains only the default scenario.
    let design = Document::from_json(include_str!("golden/grow.json")).unwrap();
    let mut player = Player::new(Rc::new(Document { seed, ..design })).unwrap();
    let mut rng = RngStream::new(seed, RngPurpose::Faults);
    for _ in 0..40 {
        let world = &player.timeline().run().world;
        let (id, _) = world.nodes().nth(1 + rng.below(world.nodes().count() as u64 - 1) as usize).unwrap();
        let mut actions = Vec::from_iter(part_offers(&player, Target::Node(id)).into_iter().map(|offer| offer.action));
        actions.extend([Action::Undo, Action::Act(SimAction::Kill { node: world.name(id).to_owned(), disk: false })]);
        let later = world.now() + Micros::ms(150);
        for action in [actions.swap_remove(rng.below(actions.len() as u64) as usize), Action::Seek(later)] {
            player.dispatch(action);
            while player.advance_seek() {}
        }
    }
    assert!(player.timeline().run().world.placed() > 5);
    player.timeline().run().digest()
}

/// Returns a moment after a crash, as an SVG image and as a packed link.
fn render_and_share(chat: &Rc<Document>) -> (String, String) {
    let mut player = Player::new(chat.clone()).unwrap();
    for action in [Action::Resize(1_200.0, 800.0), Action::Pause, Action::Seek(Time(2_500_000))] {
        player.dispatch(action);
    }
    player.dispatch(Action::Act(SimAction::Kill { node: "senders".to_owned(), disk: true }));
    player.dispatch(Action::Act(SimAction::Slow { node: "gateway-1".to_owned(), factor: 2.5 }));
    player.dispatch(Action::Seek(Time(3_000_000)));
    let mut list = DisplayList::default();
    player.draw(&mut list);
    let svg = faultline::scene::svg::paint(&list, player.view(), "Chat", "at 3 s");
    // This many moved nodes force the packed link format.
    let (moment, mut view_state) = player.share();
    for index in 0..40 {
        view_state.moved.insert(format!("node-{index}"), (index, -index));
    }
    (svg, faultline::link::write(&moment, &view_state).fragment)
}

fn digest_of<T: Hash>(values: impl IntoIterator<Item = T>) -> u64 {
    let mut digest = Digest::default();
    values.into_iter().for_each(|value| value.hash(&mut digest));
    digest.finish()
}

/// Digests the primitives separately, so that a difference can be traced to its source.
fn primitive_digests() -> Vec<(String, u64)> {
    let mut digests = Vec::new();
    // Positive numbers of every magnitude, uniform in the exponent.
    let mut rng = RngStream::new(1, RngPurpose::Faults);
    let numbers: Vec<f64> =
        (0..20_000).map(|_| f64::from_bits(rng.bits() >> 1)).filter(|number| number.is_finite()).collect();
    type NamedFn = (&'static str, fn(f64) -> f64);
    let functions: [NamedFn; 6] = [
        ("log", libm::log),
        ("exp of −50 to 50", |x| libm::exp((x.to_bits() % 100_000) as f64 / 1e3 - 50.0)),
        ("cos", libm::cos),
        ("sqrt", libm::sqrt),
        ("log1p", libm::log1p),
        ("x to the 0.7", |x| libm::pow(x, 0.7)),
    ];
    for (name, function) in functions {
        let digest = digest_of(numbers.iter().map(|x| function(*x).to_bits()));
        digests.push((format!("libm, 20000 numbers: {name}"), digest));
    }
    let purposes = [
        RngPurpose::Node(3),
        RngPurpose::Load(3),
        RngPurpose::Service(3),
        RngPurpose::Link(1, 2),
        RngPurpose::Link(2, 1),
        RngPurpose::Faults,
        RngPurpose::Twist(1, 2),
        RngPurpose::Lies(3),
        RngPurpose::Plan(0),
    ];
    for purpose in purposes {
        let mut rng = RngStream::new(42, purpose);
        let digest = digest_of((0..1_000).map(|n| rng.bits() ^ rng.below(n + 1) ^ rng.unit().to_bits()));
        digests.push((format!("stream, seed 42, 1000 draws: {purpose:?}"), digest));
    }
    let dists = [
        Dist::Constant(Micros(5)),
        Dist::Uniform { min: Micros(1), max: Micros::secs(3) },
        Dist::Exponential { mean: Micros::ms(20) },
        Dist::Lognormal { median: Micros::ms(8), p99: Micros::ms(40) },
        empirical_dist(),
    ];
    for dist in dists {
        let mut rng = RngStream::new(42, RngPurpose::Faults);
        let digest = digest_of((0..10_000).map(|_| dist.sample(&mut rng).0));
        digests.push((format!("law, seed 42, 10000 samples: {dist}"), digest));
    }
    let mixed = ("text", [1u8, 2, 3].as_slice(), u128::MAX, Some(-1i32), 'ß', (true, 7usize));
    digests.push(("digest of this and that".to_owned(), digest_of([mixed])));
    digests
}

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test::wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn digests_match_the_golden_table() {
    golden::compare("digests.txt", GOLDEN_DIGESTS, &digest_table());
}

/// The table pins the compressor's output, which may change with its version. The decoded link must not.
#[test]
fn packed_link_decodes_to_the_same_as_the_released_link() {
    let released = faultline::link::read(include_str!("fixtures/links/packed-by-0.1.0.txt").trim()).unwrap();
    assert_eq!((&*released.moment.document.name, released.moment.document.revision), ("chat", 2));
    let current = faultline::link::read(&render_and_share(&released.moment.document).1).unwrap();
    assert_eq!((current.moment, current.shown, current.steps), (released.moment, released.shown, released.steps));
}

/// Otherwise the benchmark would compare the engine with a loop that does less work.
#[test]
fn baseline_loop_produces_the_same_run_as_the_engine() {
    let (mut engine, mut bare) = (Vec::new(), Vec::new());
    phold::run(&mut phold::world(128, 5), 5_000, &mut engine);
    phold::Bare::new(128, 5).run(5_000, &mut bare);
    assert_eq!((engine.len(), bare.len()), (10_000, 10_000));
    for (engine, bare) in engine.iter().zip(&bare) {
        assert_eq!((engine.at, engine.node, &engine.what), (bare.at, bare.node, &bare.what));
    }
}
