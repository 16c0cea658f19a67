//! PHOLD (Fujimoto, 1990), the standard event queue benchmark. A fixed number of messages circulate among
//! the nodes. Each is forwarded on arrival to a random node, with an exponentially distributed delay.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::rc::Rc;

use faultline::sim::{
    Command, Component, Context, Digest, Dist, Look, Machine, Micros, NodeId, Numbers, Payload, Profile, Purpose,
    Queue, Record, RecordId, Recorder, Stream, Template, Time, What, Work, World,
};

/// The number of nodes in the fully connected topology.
pub const HALLS: u32 = 64;
/// The mean link delay.
const MEAN: Micros = Micros::secs(1);
/// The distribution of link delays.
const FLIGHT: Dist = Dist::Exponential { mean: MEAN };

/// The message that circulates. It has no content.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Ball;

impl Payload for Ball {
    type Fact = ();
    fn name(&self) -> &'static str {
        "Ball"
    }
}

faultline::config! {
    /// How a hall begins.
    pub struct HallConfig {
        /// How many balls it throws when it boots.
        balls: u32 = 1, in 0, 1e6, "";
    }
}

/// A node that forwards every message to a random peer.
#[derive(Clone, Hash)]
pub struct Hall;

impl Hall {
    fn throw(cx: &mut Context<Hall>) {
        let others = cx.peers();
        let place = cx.rng().below(others.len() as u64) as usize;
        cx.send(others[place].id, Ball);
    }
}

impl Component for Hall {
    type Message = Ball;
    type Config = HallConfig;
    type Disk = ();
    type Timer = ();

    fn boot(cx: &mut Context<Hall>, (): &()) -> Hall {
        for _ in 0..cx.config().balls {
            Hall::throw(cx);
        }
        Hall
    }
    fn on_message(&mut self, cx: &mut Context<Hall>, _: NodeId, _: Ball) {
        Hall::throw(cx);
    }
    fn on_timer(&mut self, _: &mut Context<Hall>, (): ()) {}
    fn look(&self, _: &HallConfig) -> Look {
        Look::default()
    }
    fn timer_name((): &()) -> &'static str {
        ""
    }
    fn work(&self, _: &Ball) -> Work {
        Work::None
    }
}

/// Builds a fully connected world. The number of messages in flight must be a multiple of [`HALLS`].
pub fn world(balls: u32, seed: u64) -> World<Ball> {
    let config = HallConfig { balls: balls / HALLS };
    let mut template = Template::new::<Hall>("hall", "hall", "hall", Machine::default(), config);
    let profile = Profile { delay: FLIGHT, ..Profile::default() };
    template.links.push((0, Rc::new(profile)));
    let mut world = World::new(seed, vec![template]);
    for _ in 0..HALLS {
        world.place(0, None, false, RecordId(0), &mut ());
    }
    world.run_until(Time::ZERO, &mut ());
    world
}

/// Builds a ring in which each node is linked to 4 neighbors on either side, which scales to many nodes.
pub fn ring(halls: u32, balls: u32, seed: u64) -> World<Ball> {
    let config = HallConfig { balls: balls / halls };
    let template = Template::new::<Hall>("hall", "hall", "hall", Machine::default(), config);
    let mut world = World::new(seed, vec![template]);
    for _ in 0..halls {
        world.place(0, None, false, RecordId(0), &mut ());
    }
    let profile = Rc::new(Profile { delay: FLIGHT, ..Profile::default() });
    for hall in 0..halls {
        for step in 1..=4.min(halls.saturating_sub(1) / 2) {
            let (a, b) = (NodeId(hall), NodeId((hall + step) % halls));
            let wire = Command::Wire { a, b, profile: profile.clone() };
            world.command(&wire, &mut ()).expect("the two are not linked yet");
        }
    }
    world.run_until(Time::ZERO, &mut ());
    world
}

/// Processes this many events.
pub fn run<R: Recorder<Ball>>(world: &mut World<Ball>, events: u64, records: &mut R) {
    for _ in 0..events {
        world.step(records);
    }
}

/// The baseline that the engine is compared with: PHOLD as a minimal `BinaryHeap` loop. Delays are the customary
/// −ln u + 0.1.
pub struct Plain {
    heap: BinaryHeap<Reverse<(u64, u64, u32)>>,
    luck: Stream,
    sequence: u64,
    /// The sum of all receivers' IDs, which keeps the optimizer from removing the work.
    pub sum: u64,
}

impl Plain {
    /// Starts with this many messages in flight.
    pub fn new(balls: u32, seed: u64) -> Plain {
        let luck = Stream::new(seed, Purpose::Faults);
        let mut plain = Plain { heap: BinaryHeap::new(), luck, sequence: 0, sum: 0 };
        for _ in 0..balls {
            plain.throw(0);
        }
        plain
    }

    fn throw(&mut self, now: u64) {
        let delay = (-libm::log(1.0 - self.luck.unit()) + 0.1) * MEAN.0 as f64;
        let to = self.luck.below(u64::from(HALLS)) as u32;
        self.sequence += 1;
        self.heap.push(Reverse((now + delay as u64, self.sequence, to)));
    }

    /// Processes this many events.
    pub fn run(&mut self, events: u64) {
        for _ in 0..events {
            let Some(Reverse((now, _, to))) = self.heap.pop() else { return };
            self.sum = self.sum.wrapping_add(u64::from(to));
            self.throw(now);
        }
    }
}

/// A message in flight, stored inline in the event queue.
#[derive(Clone, Copy)]
struct Thrown {
    from: u32,
    to: u32,
    record: u64,
}

impl Numbers for Thrown {
    fn numbers(self) -> [u32; 4] {
        [self.from, self.to, self.record as u32, (self.record >> 32) as u32]
    }
    fn of([from, to, low, high]: [u32; 4]) -> Thrown {
        Thrown { from, to, record: u64::from(high) << 32 | u64::from(low) }
    }
}

/// A specialized loop that reproduces the engine's run exactly: the same random streams, distribution, queue,
/// records and digest. It has no components, machines, faults or snapshots, so it isolates their overhead.
pub struct Bare {
    queue: Queue<Thrown>,
    halls: Vec<Stream>,
    /// One stream per ordered pair of nodes.
    links: Vec<Stream>,
    last_record: u64,
    /// A running hash of all records.
    pub history: Digest,
}

impl Bare {
    /// Starts in the same state as [`world`].
    pub fn new(balls: u32, seed: u64) -> Bare {
        let halls = (0..HALLS).map(|hall| Stream::new(seed, Purpose::Node(hall))).collect();
        let links =
            (0..HALLS * HALLS).map(|link| Stream::new(seed, Purpose::Link(link / HALLS, link % HALLS))).collect();
        let mut bare = Bare { queue: Queue::default(), halls, links, last_record: 0, history: Digest::default() };
        for ball in 0..balls {
            bare.throw(Time::ZERO, ball / (balls / HALLS), 0, &mut ());
        }
        bare
    }

    #[inline(always)]
    fn emit<R: Recorder<Ball>>(&mut self, at: Time, node: u32, cause: u64, what: What<Ball>, records: &mut R) -> u64 {
        self.last_record += 1;
        self.history.word(at.0 ^ u64::from(node) << 40 ^ cause.rotate_left(50));
        let (id, cause) = (RecordId(self.last_record), RecordId(cause));
        records.record(Record { id, at, cause, node: NodeId(node), what, before: None });
        id.0
    }

    #[inline(always)]
    fn throw<R: Recorder<Ball>>(&mut self, now: Time, from: u32, cause: u64, records: &mut R) {
        let other = self.halls[from as usize].below(u64::from(HALLS) - 1) as u32;
        let to = other + u32::from(other >= from);
        let luck = &mut self.links[(from * HALLS + to) as usize];
        let due = now + FLIGHT.sample(luck);
        // The engine draws a number for loss on every send.
        luck.bits();
        let record = self.emit(now, from, cause, What::Sent { to: NodeId(to), message: Ball, due }, records);
        self.queue.push(due, Thrown { from, to, record });
    }

    /// Processes this many events.
    pub fn run<R: Recorder<Ball>>(&mut self, events: u64, records: &mut R) {
        for _ in 0..events {
            let Some((now, Thrown { from, to, record })) = self.queue.pop() else { return };
            let arrived = What::Arrived { from: NodeId(from), message: Ball, waiting: 0 };
            let cause = self.emit(now, to, record, arrived, records);
            self.throw(now, to, cause, records);
        }
    }
}
