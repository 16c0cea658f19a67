//! Measures the cost per event relative to a baseline in the same run, since ratios are comparable across machines.
//! `cargo bench` runs natively, `make bench` also in Node, and `-- seeks` or `-- outages` measures only those.
//!
//! Each result is the median CPU time ratio over interleaved batches of the baseline and the engine, so that
//! background load affects both equally.
#![allow(missing_docs, clippy::disallowed_methods, clippy::disallowed_types)]

mod outages;
#[path = "phold.rs"]
mod phold;

use std::fmt::Write as _;
use std::hint::black_box;
use std::rc::Rc;

use faultline::model::World;
use faultline::scenario::{Document, Run, builtin, builtins};
use faultline::sim::{Micros, Record, RecordId, Recorder, RngPurpose, RngStream, Time};
use faultline::timeline::{Cursor, Timeline};

/// Numbers of in-flight messages.
const IN_FLIGHT_COUNTS: [u32; 4] = [64, 1_024, 16_384, 262_144];
/// Numbers of nodes in a ring.
const RING_SIZES: [u32; 5] = [10, 100, 1_000, 10_000, 100_000];
/// The number of interleaved baseline and engine batches.
const BATCH_PAIRS: usize = 21;
/// Events per batch.
const BATCH_EVENTS: u64 = 200_000;

const CHAT_DURATION: Time = Time(Micros::secs(90).0);

/// Keeps only the last few records, which is the minimum cost of a log.
struct RingBuffer {
    records: Vec<Record<phold::Token>>,
    next: usize,
}

impl Recorder<phold::Token> for RingBuffer {
    const ON: bool = true;
    fn record(&mut self, record: Record<phold::Token>) {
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
fn cpu_nanos() -> f64 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    now.tv_sec as f64 * 1e9 + now.tv_nsec as f64
}
#[cfg(all(not(unix), not(target_arch = "wasm32")))]
fn cpu_nanos() -> f64 {
    wall_nanos()
}
#[cfg(target_arch = "wasm32")]
fn cpu_nanos() -> f64 {
    use wasm_bindgen::prelude::*;
    #[wasm_bindgen]
    extern "C" {
        #[wasm_bindgen(js_namespace = process, js_name = cpuUsage)]
        fn cpu_usage() -> JsValue;
    }
    // Microseconds.
    let usage = cpu_usage();
    let field =
        |name: &str| js_sys::Reflect::get(&usage, &name.into()).ok().and_then(|value| value.as_f64()).unwrap_or(0.0);
    (field("user") + field("system")) * 1e3
}

/// Returns monotonic wall-clock time in nanoseconds.
#[cfg(not(target_arch = "wasm32"))]
fn wall_nanos() -> f64 {
    static START: std::sync::LazyLock<std::time::Instant> = std::sync::LazyLock::new(std::time::Instant::now);
    START.elapsed().as_nanos() as f64
}
#[cfg(target_arch = "wasm32")]
fn wall_nanos() -> f64 {
    use wasm_bindgen::prelude::*;
    #[wasm_bindgen]
    extern "C" {
        #[wasm_bindgen(js_namespace = performance)]
        fn now() -> f64;
    }
    now() * 1e6
}

/// Returns nanoseconds per event over this many events.
fn nanos_per_event(events: u64, run: impl FnOnce()) -> f64 {
    let start = cpu_nanos();
    run();
    (cpu_nanos() - start) / events as f64
}

fn quartiles(mut values: Vec<f64>) -> (f64, f64, f64) {
    values.sort_by(f64::total_cmp);
    let at = |part: usize| values[(values.len() - 1) * part / 4];
    (at(1), at(2), at(3))
}

/// Appends a table row: the engine's time relative to the baseline, without and with records.
fn phold_row(in_flight: u32, world: impl Fn() -> faultline::sim::World<phold::Token>, table: &mut String) {
    let mut baseline = phold::Baseline::new(in_flight, 1);
    let (mut silent, mut recording) = (world(), world());
    let mut ring = RingBuffer { records: Vec::new(), next: 0 };
    // Warm up: memory, caches, branch predictors, and in Node the optimizing compiler.
    baseline.run(BATCH_EVENTS);
    phold::run(&mut silent, BATCH_EVENTS, &mut ());
    phold::run(&mut recording, BATCH_EVENTS, &mut ring);
    let (mut baseline_nanos, mut without_records, mut with_records) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..BATCH_PAIRS {
        let baseline_cost = nanos_per_event(BATCH_EVENTS, || baseline.run(BATCH_EVENTS));
        baseline_nanos.push(baseline_cost);
        without_records
            .push(nanos_per_event(BATCH_EVENTS, || phold::run(&mut silent, BATCH_EVENTS, &mut ())) / baseline_cost);
        with_records.push(
            nanos_per_event(BATCH_EVENTS, || phold::run(&mut recording, BATCH_EVENTS, &mut ring)) / baseline_cost,
        );
    }
    black_box((baseline.sum, silent.digest(), ring.records.len()));
    let ((_, baseline_cost, _), (low, without_records, high), (_, with_records, _)) =
        (quartiles(baseline_nanos), quartiles(without_records), quartiles(with_records));
    let _ = writeln!(
        table,
        "{in_flight:>10}{baseline_cost:>14.1}{without_records:>12.2}{:>16}{with_records:>14.2}",
        format!("{low:.2}–{high:.2}")
    );
}

/// Appends a table row: a bare loop's time for the same run and records relative to the baseline, and the
/// engine's time relative to that loop.
fn bare_row(in_flight: u32, table: &mut String) {
    let (mut baseline, mut bare, mut world) =
        (phold::Baseline::new(in_flight, 1), phold::Bare::new(in_flight, 1), phold::world(in_flight, 1));
    let mut rings = [(); 2].map(|()| RingBuffer { records: Vec::new(), next: 0 });
    let pair = |_| {
        let baseline_cost = nanos_per_event(BATCH_EVENTS, || baseline.run(BATCH_EVENTS));
        let bare_cost = nanos_per_event(BATCH_EVENTS, || bare.run(BATCH_EVENTS, &mut rings[0]));
        (
            bare_cost / baseline_cost,
            nanos_per_event(BATCH_EVENTS, || phold::run(&mut world, BATCH_EVENTS, &mut rings[1])) / bare_cost,
        )
    };
    // The first pair is a warm-up.
    let (bare_cost, engine_cost): (Vec<f64>, Vec<f64>) = (0..=BATCH_PAIRS).map(pair).skip(1).unzip();
    black_box((baseline.sum, bare.history, world.digest(), rings));
    let _ = writeln!(table, "{in_flight:>10}{:>14.2}{:>18.2}", quartiles(bare_cost).1, quartiles(engine_cost).1);
}

/// Times the chat service at three levels: the world alone; with records, metrics and checks; and with the log,
/// timeline and snapshots, as in the app.
fn chat_rows(table: &mut String) {
    let document = Rc::new(builtin("chat").unwrap());
    let new_world = |seed: u64| {
        let mut world = World::new(seed, document.templates().unwrap());
        for (template, group) in document.groups.iter().enumerate() {
            for _ in 0..group.count {
                world.place(template as u32, None, false, RecordId(0), &mut ());
            }
        }
        world
    };
    let mut baseline = phold::Baseline::new(64, 1);
    baseline.run(BATCH_EVENTS);
    let mut ratios = [Vec::new(), Vec::new(), Vec::new()];
    for seed in 0..BATCH_PAIRS as u64 {
        let baseline_cost = nanos_per_event(BATCH_EVENTS, || baseline.run(BATCH_EVENTS));
        let mut world = new_world(seed);
        let start = cpu_nanos();
        world.run_until(CHAT_DURATION, &mut ());
        ratios[0].push((cpu_nanos() - start) / world.events() as f64 / baseline_cost);
        let mut run = Run::new(document.clone(), seed).unwrap();
        let start = cpu_nanos();
        run.run_until(CHAT_DURATION, &mut ());
        ratios[1].push((cpu_nanos() - start) / run.world.events() as f64 / baseline_cost);
        let mut timeline = Timeline::new(document.clone(), seed, Vec::new()).unwrap();
        let start = cpu_nanos();
        timeline.advance(CHAT_DURATION, u64::MAX);
        ratios[2].push((cpu_nanos() - start) / timeline.run().world.events() as f64 / baseline_cost);
        black_box((world.digest(), run.digest(), timeline.run().digest()));
    }
    let names = ["the world alone", "with records, metrics, checks", "with the whole timeline"];
    for (name, ratios) in names.into_iter().zip(ratios) {
        let (low, median, high) = quartiles(ratios);
        let _ = writeln!(table, "  {name:<32}{median:>6.2}{:>16}", format!("{low:.2}–{high:.2}"));
    }
}

/// The number of clients that produces 10,000 events per second.
const BUSY_CLIENTS: u32 = 77;
const TEN_MINUTES: Time = Time(Micros::secs(600).0);
const SEEKS: usize = 300;
/// Repetitions per seek, to distinguish a slow seek from background load.
const SEEK_ROUNDS: usize = 3;

/// Times random seeks in a 10-minute run at about 10,000 events per second, with log, timeline, checks and metrics.
/// Reports milliseconds (a frame is 16 ms) and the equivalent number of baseline events.
fn seek_row(table: &mut String) {
    let mut document = builtin("chat").unwrap();
    document.groups.iter_mut().find(|group| group.kind == "client").expect("clients send messages").count =
        BUSY_CLIENTS;
    let mut timeline = Timeline::new(Rc::new(document), 1, Vec::new()).unwrap();
    timeline.advance(TEN_MINUTES, u64::MAX);
    let mut baseline = phold::Baseline::new(1_024, 1);
    baseline.run(BATCH_EVENTS);
    let baseline_cost = nanos_per_event(BATCH_EVENTS, || baseline.run(BATCH_EVENTS));
    let mut rng = RngStream::new(1, RngPurpose::Faults);
    let times: Vec<Time> = (0..SEEKS).map(|_| Time(rng.below(TEN_MINUTES.0))).collect();
    let mut durations: Vec<f64> = times
        .repeat(SEEK_ROUNDS)
        .into_iter()
        .map(|at| {
            // Use wall time: process CPU time includes Node's compiler and garbage collector threads.
            let start = wall_nanos();
            timeline.seek(Cursor { at, steps: None });
            (wall_nanos() - start) / 1e6
        })
        .collect();
    let median_of_rounds = |seek: usize| {
        let mut rounds: Vec<f64> = durations[seek..].iter().step_by(SEEKS).copied().collect();
        rounds.sort_by(f64::total_cmp);
        rounds[SEEK_ROUNDS / 2]
    };
    let longest = (0..SEEKS).map(median_of_rounds).fold(0.0, f64::max);
    durations.sort_by(f64::total_cmp);
    let (median, worst) = (durations[durations.len() / 2], durations[durations.len() - 1]);
    let _ = writeln!(
        table,
        "  {} steps a second, {} snapshots of {:.0} MB: median {median:.1} ms, worst {worst:.1} ms ({:.0} and {:.0} thousand \
         baseline events); slowest target, median of {SEEK_ROUNDS} rounds {longest:.1} ms",
        timeline.run().steps() * 1_000_000 / timeline.now().0.max(1),
        timeline.snapshot_count(),
        timeline.snapshot_bytes() as f64 / 1e6,
        median * 1e3 / baseline_cost,
        worst * 1e3 / baseline_cost,
    );
}

const SEEKS_PER_SCENARIO: usize = 21;
const SLOWEST_SHOWN: usize = 6;

/// Times random seeks in every built-in scenario. They have few events, but each can be expensive.
fn scenario_rows(table: &mut String) {
    let row = |name: &'static str| {
        let document = Rc::new(builtin(name).unwrap());
        let mut timeline = Timeline::new(document, 1, Vec::new()).unwrap();
        let mut seek = |at: Time| {
            let start = wall_nanos();
            timeline.seek(Cursor { at, steps: None });
            (wall_nanos() - start) / 1e6
        };
        let first = seek(TEN_MINUTES);
        let mut rng = RngStream::new(1, RngPurpose::Faults);
        let mut durations: Vec<f64> = (0..SEEKS_PER_SCENARIO).map(|_| seek(Time(rng.below(TEN_MINUTES.0)))).collect();
        durations.sort_by(f64::total_cmp);
        (durations[SEEKS_PER_SCENARIO / 2], durations[SEEKS_PER_SCENARIO - 1], first, name)
    };
    let mut rows: Vec<_> = builtins().map(row).collect();
    rows.sort_by(|a, b| b.0.total_cmp(&a.0));
    let _ = writeln!(table, "\nThe same in the {} built-in scenarios, the slowest by their medians, in ms", rows.len());
    let _ = writeln!(table, "  {:<24}{:>8}{:>8}{:>28}", "", "median", "worst", "first run to the end");
    for (median, worst, first, name) in rows.into_iter().take(SLOWEST_SHOWN) {
        let _ = writeln!(table, "  {name:<24}{median:>8.1}{worst:>8.1}{first:>28.0}");
    }
}

/// Returns the whole report, or only the PHOLD rows with the given numbers of messages in flight.
fn report(only: &[u32]) -> String {
    let mut table =
        String::from("PHOLD, 64 nodes, fully connected: time per event relative to a plain BinaryHeap loop\n");
    table.push_str("  in flight   baseline ns      engine       quartiles  with records\n");
    for in_flight in IN_FLIGHT_COUNTS.into_iter().filter(|in_flight| only.is_empty() || only.contains(in_flight)) {
        phold_row(in_flight, || phold::world(in_flight, 1), &mut table);
    }
    table.push_str("\nThe same run with its records in a specialized loop\n");
    table.push_str("  in flight   vs baseline    engine vs loop\n");
    for in_flight in IN_FLIGHT_COUNTS.into_iter().filter(|in_flight| only.is_empty() || only.contains(in_flight)) {
        bare_row(in_flight, &mut table);
    }
    if !only.is_empty() {
        return table;
    }
    table.push_str("\nPHOLD in a ring, 8 links and 1 message per node: the same by number of nodes\n");
    for nodes in RING_SIZES {
        phold_row(nodes, || phold::ring(nodes, nodes, 1), &mut table);
    }
    table.push_str("\nChat service, 90 s: time per event relative to the baseline at 64 in flight, and quartiles\n");
    chat_rows(&mut table);
    table
}

fn seek_report() -> String {
    let mut table = String::from("\nSeeks anywhere in ten simulated minutes of a busy chat service\n");
    seek_row(&mut table);
    scenario_rows(&mut table);
    table
}

/// The numbers of waiting requests that are compared.
const WAITING_COUNTS: [u64; 2] = [1_000, 30_000];
const REQUESTS_PER_BATCH: u64 = 10_000;
const OUTAGE_BATCHES: u64 = 9;

/// Times a request in each outage, with records, metrics and checks.
fn outage_report() -> String {
    let [few, many] = WAITING_COUNTS;
    let mut table = String::from("\nOutages: microseconds per request, by the number of requests that wait\n");
    let _ = writeln!(table, "  {:<28}{few:>8}{many:>8}{:>8}", "", "ratio");
    let start = |outage: &outages::Outage, waiting: u64| {
        let mut run = Run::new(Rc::new(Document::from_json(&outage.document).unwrap()), 1).unwrap();
        run.run_until(Time(outages::warm_up_time(waiting)), &mut ());
        run
    };
    let time_batch = |run: &mut Run| {
        let end = run.world.now() + Micros(outages::arrival_time(REQUESTS_PER_BATCH));
        nanos_per_event(REQUESTS_PER_BATCH, || run.run_until(end, &mut ())) / 1e3
    };
    for (small, large) in outages::outages(few).iter().zip(&outages::outages(many)) {
        let mut runs = [start(small, few), start(large, many)];
        let batches: Vec<[f64; 2]> = (0..OUTAGE_BATCHES).map(|_| runs.each_mut().map(time_batch)).collect();
        let median = |value: fn(&[f64; 2]) -> f64| quartiles(batches.iter().map(value).collect()).1;
        let [with_few, with_many] = [median(|batch| batch[0]), median(|batch| batch[1])];
        let ratio = median(|batch| batch[1] / batch[0]);
        let _ = writeln!(table, "  {:<28}{with_few:>8.2}{with_many:>8.2}{ratio:>8.2}", small.name);
    }
    table
}

fn main() {
    #[cfg(not(target_arch = "wasm32"))]
    {
        use std::io::Write as _;
        let only: Vec<u32> = std::env::args().filter_map(|argument| argument.parse().ok()).collect();
        let is_named = |name: &str| std::env::args().any(|argument| argument == name);
        let table = if is_named("seeks") {
            seek_report()
        } else if is_named("outages") {
            outage_report()
        } else if only.is_empty() {
            report(&[]) + &outage_report() + &seek_report()
        } else {
            report(&only)
        };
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

#[cfg(target_arch = "wasm32")]
#[wasm_bindgen_test::wasm_bindgen_test]
fn outages() {
    wasm_bindgen_test::console_log!("\nwasm in Node\n{}", outage_report());
}
