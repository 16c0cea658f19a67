//! Measures the cost per event relative to a baseline in the same run, since ratios are comparable across machines.
//! `cargo bench` runs natively, `make bench` also in Node, and `-- seeks` measures only seeking.
//!
//! Each result is the median CPU time ratio over interleaved batches of the baseline and the engine, so that
//! background load affects both equally.
#![allow(missing_docs, clippy::disallowed_methods, clippy::disallowed_types)]

#[path = "phold.rs"]
mod phold;

use std::fmt::Write as _;
use std::hint::black_box;
use std::rc::Rc;

use faultline::model::World;
use faultline::scenario::{Run, builtin, builtins};
use faultline::sim::{Micros, Purpose, Record, RecordId, Recorder, Stream, Time};
use faultline::timeline::{Cursor, Timeline};

/// Numbers of in-flight messages.
const BALLS: [u32; 4] = [64, 1_024, 16_384, 262_144];
/// Numbers of nodes in a ring.
const HALLS: [u32; 5] = [10, 100, 1_000, 10_000, 100_000];
/// The number of interleaved baseline and engine batches.
const PAIRS: usize = 21;
/// Events per batch.
const STRETCH: u64 = 200_000;

const CHAT: Time = Time(Micros::secs(90).0);

/// Keeps only the last few records, which is the minimum cost of a log.
struct Ring {
    records: Vec<Record<phold::Ball>>,
    next: usize,
}

impl Recorder<phold::Ball> for Ring {
    const ON: bool = true;
    fn record(&mut self, record: Record<phold::Ball>) {
        if self.records.len() < 16_384 {
            self.records.push(record);
        } else {
            self.records[self.next] = record;
            self.next = (self.next + 1) % 16_384;
        }
    }
}

/// Returns the process's CPU time in nanoseconds.
#[cfg(unix)]
fn clock() -> f64 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    now.tv_sec as f64 * 1e9 + now.tv_nsec as f64
}
#[cfg(all(not(unix), not(target_arch = "wasm32")))]
fn clock() -> f64 {
    wall()
}
#[cfg(target_arch = "wasm32")]
fn clock() -> f64 {
    use wasm_bindgen::prelude::*;
    #[wasm_bindgen]
    extern "C" {
        #[wasm_bindgen(js_namespace = process, js_name = cpuUsage)]
        fn cpu_usage() -> JsValue;
    }
    // Microseconds.
    let used = cpu_usage();
    let of =
        |name: &str| js_sys::Reflect::get(&used, &name.into()).ok().and_then(|value| value.as_f64()).unwrap_or(0.0);
    (of("user") + of("system")) * 1e3
}

/// Returns monotonic wall-clock time in nanoseconds.
#[cfg(not(target_arch = "wasm32"))]
fn wall() -> f64 {
    static START: std::sync::LazyLock<std::time::Instant> = std::sync::LazyLock::new(std::time::Instant::now);
    START.elapsed().as_nanos() as f64
}
#[cfg(target_arch = "wasm32")]
fn wall() -> f64 {
    use wasm_bindgen::prelude::*;
    #[wasm_bindgen]
    extern "C" {
        #[wasm_bindgen(js_namespace = performance)]
        fn now() -> f64;
    }
    now() * 1e6
}

/// Returns nanoseconds per event over this many events.
fn time(events: u64, run: impl FnOnce()) -> f64 {
    let start = clock();
    run();
    (clock() - start) / events as f64
}

fn median(mut values: Vec<f64>) -> (f64, f64, f64) {
    values.sort_by(f64::total_cmp);
    let at = |part: usize| values[(values.len() - 1) * part / 4];
    (at(1), at(2), at(3))
}

/// Appends a table row: the engine's time relative to the baseline, without and with records.
fn phold_row(balls: u32, world: impl Fn() -> faultline::sim::World<phold::Ball>, table: &mut String) {
    let mut plain = phold::Plain::new(balls, 1);
    let (mut bare, mut told) = (world(), world());
    let mut ring = Ring { records: Vec::new(), next: 0 };
    // Warm up: memory, caches, branch predictors, and in Node the optimizing compiler.
    plain.run(STRETCH);
    phold::run(&mut bare, STRETCH, &mut ());
    phold::run(&mut told, STRETCH, &mut ring);
    let (mut yard, mut off, mut on) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..PAIRS {
        let unit = time(STRETCH, || plain.run(STRETCH));
        yard.push(unit);
        off.push(time(STRETCH, || phold::run(&mut bare, STRETCH, &mut ())) / unit);
        on.push(time(STRETCH, || phold::run(&mut told, STRETCH, &mut ring)) / unit);
    }
    black_box((plain.sum, bare.digest(), ring.records.len()));
    let ((_, unit, _), (low, off, high), (_, on, _)) = (median(yard), median(off), median(on));
    let _ = writeln!(table, "{balls:>10}{unit:>14.1}{off:>12.2}{:>16}{on:>14.2}", format!("{low:.2}–{high:.2}"));
}

/// Appends a table row: a bare loop's time for the same run and records relative to the baseline, and the
/// engine's time relative to that loop.
fn bare_row(balls: u32, table: &mut String) {
    let (mut plain, mut bare, mut world) =
        (phold::Plain::new(balls, 1), phold::Bare::new(balls, 1), phold::world(balls, 1));
    let mut rings = [(); 2].map(|()| Ring { records: Vec::new(), next: 0 });
    let pair = |_| {
        let unit = time(STRETCH, || plain.run(STRETCH));
        let least = time(STRETCH, || bare.run(STRETCH, &mut rings[0]));
        (least / unit, time(STRETCH, || phold::run(&mut world, STRETCH, &mut rings[1])) / least)
    };
    // The first pair is a warm-up.
    let (least, more): (Vec<f64>, Vec<f64>) = (0..=PAIRS).map(pair).skip(1).unzip();
    black_box((plain.sum, bare.history, world.digest(), rings));
    let _ = writeln!(table, "{balls:>10}{:>14.2}{:>18.2}", median(least).1, median(more).1);
}

/// Times the chat service at three levels: the world alone; with records, metrics and checks; and with the log,
/// timeline and snapshots, as in the app.
fn chat_rows(table: &mut String) {
    let document = Rc::new(builtin("chat").expect("the chat service is built in"));
    let begin = |seed: u64| {
        let mut world = World::new(seed, document.templates().expect("it has no problem"));
        for (template, group) in document.groups.iter().enumerate() {
            for _ in 0..group.count {
                world.place(template as u32, None, false, RecordId(0), &mut ());
            }
        }
        world
    };
    let mut plain = phold::Plain::new(64, 1);
    plain.run(STRETCH);
    let mut ratios = [Vec::new(), Vec::new(), Vec::new()];
    for seed in 0..PAIRS as u64 {
        let unit = time(STRETCH, || plain.run(STRETCH));
        let mut world = begin(seed);
        let start = clock();
        world.run_until(CHAT, &mut ());
        ratios[0].push((clock() - start) / world.events() as f64 / unit);
        let mut run = Run::new(document.clone(), seed).expect("it has no problem");
        let start = clock();
        run.run_until(CHAT, &mut ());
        ratios[1].push((clock() - start) / run.world.events() as f64 / unit);
        let mut timeline = Timeline::new(document.clone(), seed, Vec::new()).expect("it has no problem");
        let start = clock();
        timeline.advance(CHAT, u64::MAX);
        ratios[2].push((clock() - start) / timeline.run().world.events() as f64 / unit);
        black_box((world.digest(), run.digest(), timeline.run().digest()));
    }
    let names = ["the world alone", "with records, measures, checks", "with log, tape, keyframes too"];
    for (name, ratios) in names.into_iter().zip(ratios) {
        let (low, middle, high) = median(ratios);
        let _ = writeln!(table, "  {name:<32}{middle:>6.2}{:>16}", format!("{low:.2}–{high:.2}"));
    }
}

/// The number of clients that produces 10,000 events per second.
const PEOPLE: u32 = 77;
const TEN_MINUTES: Time = Time(Micros::secs(600).0);
const SEEKS: usize = 300;
/// Repetitions per seek, to distinguish a slow seek from background load.
const ROUNDS_OF_SEEKS: usize = 3;

/// Times random seeks in a 10-minute run at about 10,000 events per second, with log, timeline, checks and metrics.
/// Reports milliseconds (a frame is 16 ms) and the equivalent number of baseline events.
fn seek_row(table: &mut String) {
    let mut document = builtin("chat").expect("the chat service is built in");
    document.groups.iter_mut().find(|group| group.kind == "client").expect("people write").count = PEOPLE;
    let mut timeline = Timeline::new(Rc::new(document), 1, Vec::new()).expect("it has no problem");
    timeline.advance(TEN_MINUTES, u64::MAX);
    let mut plain = phold::Plain::new(1_024, 1);
    plain.run(STRETCH);
    let unit = time(STRETCH, || plain.run(STRETCH));
    let mut luck = Stream::new(1, Purpose::Faults);
    let instants: Vec<Time> = (0..SEEKS).map(|_| Time(luck.below(TEN_MINUTES.0))).collect();
    let mut took: Vec<f64> = instants
        .repeat(ROUNDS_OF_SEEKS)
        .into_iter()
        .map(|at| {
            // Use wall time: process CPU time includes Node's compiler and garbage collector threads.
            let start = wall();
            timeline.seek(Cursor { at, steps: None });
            (wall() - start) / 1e6
        })
        .collect();
    let usual = |seek: usize| {
        let mut rounds: Vec<f64> = took[seek..].iter().step_by(SEEKS).copied().collect();
        rounds.sort_by(f64::total_cmp);
        rounds[ROUNDS_OF_SEEKS / 2]
    };
    let longest = (0..SEEKS).map(usual).fold(0.0, f64::max);
    took.sort_by(f64::total_cmp);
    let (middle, worst) = (took[took.len() / 2], took[took.len() - 1]);
    let _ = writeln!(
        table,
        "  {} steps a second, {} keyframes of {:.0} MB: median {middle:.1} ms, worst {worst:.1} ms ({:.0} and {:.0} thousand \
         of the yardstick's events); the worst instant in the median of {ROUNDS_OF_SEEKS} rounds {longest:.1} ms",
        timeline.run().steps() * 1_000_000 / timeline.now().0.max(1),
        timeline.keyframes(),
        timeline.held() as f64 / 1e6,
        middle * 1e3 / unit,
        worst * 1e3 / unit,
    );
}

const SEEKS_IN_EACH: usize = 21;
const SLOWEST: usize = 6;

/// Times random seeks in every built-in scenario. They have few events, but each can be expensive.
fn scenario_rows(table: &mut String) {
    let row = |name: &'static str| {
        let document = Rc::new(builtin(name).expect("it is built in"));
        let mut timeline = Timeline::new(document, 1, Vec::new()).expect("it has no problem");
        let mut seek = |at: Time| {
            let start = wall();
            timeline.seek(Cursor { at, steps: None });
            (wall() - start) / 1e6
        };
        let first = seek(TEN_MINUTES);
        let mut luck = Stream::new(1, Purpose::Faults);
        let mut took: Vec<f64> = (0..SEEKS_IN_EACH).map(|_| seek(Time(luck.below(TEN_MINUTES.0)))).collect();
        took.sort_by(f64::total_cmp);
        (took[SEEKS_IN_EACH / 2], took[SEEKS_IN_EACH - 1], first, name)
    };
    let mut rows: Vec<_> = builtins().map(row).collect();
    rows.sort_by(|one, other| other.0.total_cmp(&one.0));
    let _ = writeln!(table, "\nThe same in the {} built-in scenarios, the slowest by their medians, in ms", rows.len());
    let _ = writeln!(table, "  {:<24}{:>8}{:>8}{:>28}", "", "median", "worst", "the first way to the end");
    for (middle, worst, first, name) in rows.into_iter().take(SLOWEST) {
        let _ = writeln!(table, "  {name:<24}{middle:>8.1}{worst:>8.1}{first:>28.0}");
    }
}

/// Returns the whole report, or only the PHOLD rows with the given numbers of messages in flight.
fn report(only: &[u32]) -> String {
    let mut table = String::from("PHOLD, 64 halls, all linked: time an event as a ratio to a plain BinaryHeap loop\n");
    table.push_str("  in flight  yardstick ns      engine       quartiles  with records\n");
    for balls in BALLS.into_iter().filter(|balls| only.is_empty() || only.contains(balls)) {
        phold_row(balls, || phold::world(balls, 1), &mut table);
    }
    table.push_str("\nThe same run with its records in a loop that can do nothing else\n");
    table.push_str("  in flight  to the plain  the engine to it\n");
    for balls in BALLS.into_iter().filter(|balls| only.is_empty() || only.contains(balls)) {
        bare_row(balls, &mut table);
    }
    if !only.is_empty() {
        return table;
    }
    table.push_str("\nPHOLD in a ring, each hall linked to eight, a ball a hall: the same by the number of halls\n");
    for halls in HALLS {
        phold_row(halls, || phold::ring(halls, halls, 1), &mut table);
    }
    table.push_str("\nChat service, 90 s: time an event as a ratio to the yardstick at 64 in flight, and quartiles\n");
    chat_rows(&mut table);
    table
}

fn seek_report() -> String {
    let mut table = String::from("\nSeeks anywhere in ten simulated minutes of a busy chat service\n");
    seek_row(&mut table);
    scenario_rows(&mut table);
    table
}

fn main() {
    #[cfg(not(target_arch = "wasm32"))]
    {
        use std::io::Write as _;
        let only: Vec<u32> = std::env::args().filter_map(|argument| argument.parse().ok()).collect();
        let seeks = std::env::args().any(|argument| argument == "seeks");
        let mut table = String::new();
        if !seeks {
            table += &report(&only);
        }
        if only.is_empty() {
            table += &seek_report();
        }
        let _ = write!(std::io::stdout(), "\nnative\n{table}");
    }
}

#[cfg(target_arch = "wasm32")]
#[wasm_bindgen_test::wasm_bindgen_test]
fn engine() {
    wasm_bindgen_test::console_log!("\nwasm in Node\n{}", report(&[]));
}

#[cfg(target_arch = "wasm32")]
#[wasm_bindgen_test::wasm_bindgen_test]
fn seeks() {
    wasm_bindgen_test::console_log!("\nwasm in Node\n{}", seek_report());
}
