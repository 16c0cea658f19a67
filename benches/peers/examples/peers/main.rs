//! Runs PHOLD (see benches/phold.rs) on other simulators and reports each one's time relative to the baseline loop.
//! The measurements are interleaved, so that background load affects all of them alike. `make bench` runs it.
//!
//! The simulators do different amounts of work. Event-based ones pass a token from node to node. In task-based ones, a
//! token is a sleeping task and nothing is sent. Each batch recreates its tasks and models, which is a noticeable share
//! of the time when there are many tokens.
//!
//! desim 0.4 is left out, because its coroutines need a nightly compiler.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

#[expect(dead_code, reason = "no peer runs the ring or the bare loop")]
#[path = "../../../phold.rs"]
mod phold;
mod sending;

use std::cell::{Cell, RefCell};
use std::fmt::Write as _;
use std::rc::Rc;
use std::time::Duration;

use faultline::sim::{Record, Recorder, RngPurpose, RngStream};

/// The numbers of messages in flight to measure.
const IN_FLIGHT_COUNTS: [u32; 3] = [64, 1_024, 16_384];
/// The number of rounds. Each runs one batch on every simulator.
const ROUNDS: usize = 9;
/// The number of events in a batch.
const BATCH_EVENTS: u64 = 100_000;

/// A simulator's name, its workload, and a function that takes the numbers of tokens and events.
type Peer = (&'static str, &'static str, fn(u32, u64));

const PEERS: [Peer; 8] = [
    ("simrs 0.2", "events between components", simrs),
    ("odem-rs 0.4", "tasks that sleep", odem),
    ("madsim 0.2", "tasks that sleep", madsim),
    ("nexosim 1.0", "a model's own events", nexosim),
    ("bach 0.2", "tasks that sleep", bach),
    ("nexosim 1.0", "events between models", sending::nexosim),
    ("madsim 0.2", "messages between nodes", sending::madsim),
    ("turmoil 0.7", "messages between hosts", sending::turmoil),
];

/// Samples destinations and delays from the same distributions as the baseline loop.
struct Sampler(RngStream);

impl Sampler {
    fn new() -> Sampler {
        Sampler(RngStream::new(1, RngPurpose::Faults))
    }
    /// Creates a sampler with the node's own random stream.
    fn for_node(node: u32) -> Sampler {
        Sampler(RngStream::new(1, RngPurpose::Node(node)))
    }
    /// Samples a delay in seconds.
    fn delay(&mut self) -> f64 {
        -libm::log(1.0 - self.0.unit()) + 0.1
    }
    /// Samples a destination node.
    fn destination(&mut self) -> usize {
        self.0.below(u64::from(phold::NODES)) as usize
    }
    /// Samples both and returns the delay, for simulators that have no destinations.
    fn next_hop(&mut self) -> Duration {
        std::hint::black_box(self.destination());
        Duration::from_micros((self.delay() * 1e6) as u64)
    }
}

/// The state that tasks share: the sampler and the number of remaining events.
#[derive(Clone)]
struct Shared(Rc<(RefCell<Sampler>, Cell<u64>)>);

impl Shared {
    fn new(events: u64) -> Shared {
        Shared(Rc::new((RefCell::new(Sampler::new()), Cell::new(events))))
    }
    /// Returns the next delay, or `None` when no events remain.
    fn next(&self) -> Option<Duration> {
        self.0.1.set(self.0.1.get().checked_sub(1)?);
        Some(self.0.0.borrow_mut().next_hop())
    }
}

struct SimrsNode {
    nodes: Rc<RefCell<Vec<simrs::ComponentId<u32>>>>,
    sampler: Rc<RefCell<Sampler>>,
}

impl simrs::Component for SimrsNode {
    type Event = u32;
    fn process_event(
        &self,
        _: simrs::ComponentId<u32>,
        token: &u32,
        scheduler: &mut simrs::Scheduler,
        _: &mut simrs::State,
    ) {
        let mut sampler = self.sampler.borrow_mut();
        let (delay, to) = (Duration::from_micros((sampler.delay() * 1e6) as u64), sampler.destination());
        scheduler.schedule(delay, self.nodes.borrow()[to], *token);
    }
}

fn simrs(tokens: u32, events: u64) {
    let (nodes, sampler) = (Rc::new(RefCell::new(Vec::new())), Rc::new(RefCell::new(Sampler::new())));
    let mut simulation = simrs::Simulation::default();
    for _ in 0..phold::NODES {
        let node = simulation.add_component(SimrsNode { nodes: nodes.clone(), sampler: sampler.clone() });
        nodes.borrow_mut().push(node);
    }
    for token in 0..tokens {
        let to = nodes.borrow()[(token % phold::NODES) as usize];
        simulation.schedule(sampler.borrow_mut().next_hop(), to, token);
    }
    for _ in 0..events {
        simulation.step();
    }
}

mod odem_model {
    use odem_rs::prelude::*;

    #[derive(Default, Config)]
    #[time(f64)]
    pub struct PholdConfig;

    pub struct Token(pub super::Shared);

    impl Behavior<PholdConfig> for Token {
        type Output = ();
        async fn actions(&self, sim: &Sim<PholdConfig>) {
            while let Some(delay) = self.0.next() {
                sim.advance(delay.as_secs_f64()).await;
            }
        }
    }

    pub fn run(tokens: u32, shared: &super::Shared) {
        let _ = Simulator::new(PholdConfig).run(async |sim: &Sim<PholdConfig>| {
            for _ in 0..tokens {
                sim.spawn(Token(shared.clone()));
            }
            while shared.0.1.get() > 0 {
                sim.advance(1.0).await;
            }
        });
    }
}

fn odem(tokens: u32, events: u64) {
    odem_model::run(tokens, &Shared::new(events));
}

fn madsim(tokens: u32, events: u64) {
    let runtime = madsim::runtime::Runtime::with_seed_and_config(1, madsim::Config::default());
    runtime.block_on(async move {
        let shared = Shared::new(events);
        let tasks: Vec<_> = (0..tokens)
            .map(|_| {
                let shared = shared.clone();
                madsim::task::spawn_local(async move {
                    while let Some(delay) = shared.next() {
                        madsim::time::sleep(delay).await;
                    }
                })
            })
            .collect();
        for task in tasks {
            let _ = task.await;
        }
    });
}

mod nexosim_model {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::time::Duration;

    use nexosim::model::{Context, Model, schedulable};
    use nexosim::simulation::{Mailbox, SimInit};
    use nexosim::time::MonotonicTime;
    use serde::{Deserialize, Serialize};

    #[derive(Serialize, Deserialize)]
    pub struct Node {
        tokens: u32,
        #[serde(skip, default = "super::Sampler::new")]
        sampler: super::Sampler,
        #[serde(skip)]
        processed: Arc<AtomicU64>,
    }

    #[Model]
    impl Node {
        #[nexosim(init)]
        async fn start(&mut self, cx: &Context<Self>) {
            (0..self.tokens).for_each(|_| self.forward(cx));
        }
        #[nexosim(schedulable)]
        fn receive(&mut self, _: (), cx: &Context<Self>) {
            self.processed.fetch_add(1, Ordering::Relaxed);
            self.forward(cx);
        }
        fn forward(&mut self, cx: &Context<Self>) {
            let delay = self.sampler.next_hop().max(Duration::from_micros(1));
            cx.schedule_event(delay, schedulable!(Self::receive), ()).expect("the event is in the future");
        }
    }

    pub fn run(tokens: u32, events: u64) {
        let processed = Arc::new(AtomicU64::new(0));
        let mut bench = SimInit::with_num_threads(1);
        for node in 0..super::phold::NODES {
            let sampler = super::Sampler::for_node(node);
            let model = Node { tokens: tokens / super::phold::NODES, sampler, processed: processed.clone() };
            bench = bench.add_model(model, Mailbox::new(), "node");
        }
        let mut simulation = bench.init(MonotonicTime::EPOCH).expect("the models initialize");
        while processed.load(Ordering::Relaxed) < events {
            simulation.step().expect("the simulation advances");
        }
    }
}

fn nexosim(tokens: u32, events: u64) {
    nexosim_model::run(tokens, events);
}

fn bach(tokens: u32, events: u64) {
    use bach::ext::*;
    bach::sim(|| {
        let sampler = std::sync::Arc::new(std::sync::Mutex::new((Sampler::new(), events)));
        for _ in 0..tokens {
            let sampler = sampler.clone();
            async move {
                loop {
                    let delay = {
                        let mut sampler = sampler.lock().expect("the mutex is not poisoned");
                        let Some(remaining) = sampler.1.checked_sub(1) else { return };
                        sampler.1 = remaining;
                        sampler.0.next_hop()
                    };
                    bach::time::sleep(delay).await;
                }
            }
            .primary()
            .spawn();
        }
    });
}

/// A recorder that keeps the most recent records.
struct RingRecorder(Vec<Record<phold::Token>>, usize);

impl Recorder<phold::Token> for RingRecorder {
    const ON: bool = true;
    fn record(&mut self, record: Record<phold::Token>) {
        if self.0.len() < 16_384 {
            self.0.push(record);
        } else {
            self.0[self.1] = record;
            self.1 = (self.1 + 1) % 16_384;
        }
    }
}

/// Returns the CPU time per event, in nanoseconds.
fn nanos_per_event(events: u64, run: impl FnOnce()) -> f64 {
    let clock = || {
        let now = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
        now.tv_sec as f64 * 1e9 + now.tv_nsec as f64
    };
    let start = clock();
    run();
    (clock() - start) / events as f64
}

fn quartiles(mut values: Vec<f64>) -> [f64; 3] {
    values.sort_by(f64::total_cmp);
    [1, 2, 3].map(|part| values[(values.len() - 1) * part / 4])
}

/// Measures every simulator with this many messages in flight.
fn table(tokens: u32) -> String {
    let mut baseline = phold::Baseline::new(tokens, 1);
    let (mut unrecorded, mut recorded) = (phold::world(tokens, 1), phold::world(tokens, 1));
    let mut ring = RingRecorder(Vec::new(), 0);
    baseline.run(BATCH_EVENTS);
    phold::run(&mut unrecorded, BATCH_EVENTS, &mut ());
    phold::run(&mut recorded, BATCH_EVENTS, &mut ring);
    let mut ratios = vec![Vec::new(); 2 + PEERS.len()];
    for _ in 0..ROUNDS {
        let baseline_time = nanos_per_event(BATCH_EVENTS, || baseline.run(BATCH_EVENTS));
        ratios[0]
            .push(nanos_per_event(BATCH_EVENTS, || phold::run(&mut unrecorded, BATCH_EVENTS, &mut ())) / baseline_time);
        ratios[1]
            .push(nanos_per_event(BATCH_EVENTS, || phold::run(&mut recorded, BATCH_EVENTS, &mut ring)) / baseline_time);
        for ((_, _, run), ratios) in PEERS.iter().zip(&mut ratios[2..]) {
            ratios.push(nanos_per_event(BATCH_EVENTS, || run(tokens, BATCH_EVENTS)) / baseline_time);
        }
    }
    std::hint::black_box((baseline.sum, unrecorded.digest(), ring.0.len()));
    let ours = [("Faultline", "messages between nodes"), ("Faultline", "the same, with records")];
    let names = ours.into_iter().chain(PEERS.iter().map(|(name, job, _)| (*name, *job)));
    let mut table = format!("{tokens} in flight\n");
    for ((name, job), ratios) in names.zip(ratios) {
        let [low, median, high] = quartiles(ratios);
        let _ = writeln!(table, "  {name:<14}{job:<28}{median:>8.2}{:>16}", format!("{low:.2}–{high:.2}"));
    }
    table
}

fn main() {
    use std::io::Write as _;
    // Ignore write errors, such as a closed pipe.
    let mut out = std::io::stdout();
    let _ = writeln!(out, "\nPHOLD, 64 nodes: time per event relative to a plain BinaryHeap loop, and quartiles");
    for tokens in IN_FLIGHT_COUNTS {
        let _ = write!(out, "{}", table(tokens));
    }
}
