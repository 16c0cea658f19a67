//! PHOLD (Fujimoto, 1990), the standard event queue benchmark. A fixed number of messages circulate among
//! the nodes. Each is forwarded on arrival to a random node, with an exponentially distributed delay.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::rc::Rc;

use faultline::sim::{
    Appearance, Command, Component, Context, Digest, Dist, EventQueue, LinkProfile, Machine, Micros, NodeId,
    PackedEvent, Payload, Record, RecordId, RecordKind, Recorder, RngPurpose, RngStream, Template, Time, Work, World,
};

/// The number of nodes in the fully connected topology.
pub const NODES: u32 = 64;
/// The mean link delay.
const MEAN_DELAY: Micros = Micros::secs(1);
/// The distribution of link delays.
const DELAY: Dist = Dist::Exponential { mean: MEAN_DELAY };

/// The message that circulates. It has no content.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Token;

impl Payload for Token {
    type Fact = ();
    fn name(&self) -> &'static str {
        "Ball"
    }
}

faultline::config! {
    /// The settings of a [`Forwarder`].
    pub struct ForwarderConfig {
        /// The number of messages that the node sends when it boots.
        tokens: u32 = 1, in 0, 1e6;
    }
}

/// A node that forwards every message to a random peer.
#[derive(Clone, Hash)]
pub struct Forwarder;

impl Forwarder {
    fn forward(cx: &mut Context<Forwarder>) {
        let peers = cx.peers();
        let index = cx.rng().below(peers.len() as u64) as usize;
        cx.send(peers[index].id, Token);
    }
}

impl Component for Forwarder {
    type Message = Token;
    type Config = ForwarderConfig;
    type Disk = ();
    type Timer = ();

    fn boot(cx: &mut Context<Forwarder>, (): &()) -> Forwarder {
        for _ in 0..cx.config().tokens {
            Forwarder::forward(cx);
        }
        Forwarder
    }
    fn on_message(&mut self, cx: &mut Context<Forwarder>, _: NodeId, _: Token) {
        Forwarder::forward(cx);
    }
    fn on_timer(&mut self, _: &mut Context<Forwarder>, (): ()) {}
    fn look(&self, _: &ForwarderConfig) -> Appearance {
        Appearance::default()
    }
    fn timer_name((): &()) -> &'static str {
        ""
    }
    fn work(&self, _: &Token) -> Work {
        Work::None
    }
}

/// Builds a fully connected world. The number of messages in flight must be a multiple of [`NODES`].
pub fn world(in_flight: u32, seed: u64) -> World<Token> {
    let config = ForwarderConfig { tokens: in_flight / NODES };
    let mut template = Template::new::<Forwarder>("hall", "hall", "hall", Machine::default(), config);
    let profile = LinkProfile { delay: DELAY, ..LinkProfile::default() };
    template.links.push((0, Rc::new(profile)));
    let mut world = World::new(seed, vec![template]);
    for _ in 0..NODES {
        world.place(0, None, false, RecordId(0), &mut ());
    }
    world.run_until(Time::ZERO, &mut ());
    world
}

/// Builds a ring in which each node is linked to 4 neighbors on either side, which scales to many nodes.
pub fn ring(nodes: u32, in_flight: u32, seed: u64) -> World<Token> {
    let config = ForwarderConfig { tokens: in_flight / nodes };
    let template = Template::new::<Forwarder>("hall", "hall", "hall", Machine::default(), config);
    let mut world = World::new(seed, vec![template]);
    for _ in 0..nodes {
        world.place(0, None, false, RecordId(0), &mut ());
    }
    let profile = Rc::new(LinkProfile { delay: DELAY, ..LinkProfile::default() });
    for node in 0..nodes {
        for step in 1..=4.min(nodes.saturating_sub(1) / 2) {
            let (a, b) = (NodeId(node), NodeId((node + step) % nodes));
            let wire = Command::Wire { a, b, profile: profile.clone() };
            world.command(&wire, &mut ()).expect("the two are not linked yet");
        }
    }
    world.run_until(Time::ZERO, &mut ());
    world
}

/// Processes this many events.
pub fn run<R: Recorder<Token>>(world: &mut World<Token>, events: u64, records: &mut R) {
    for _ in 0..events {
        world.step(records);
    }
}

/// The baseline that the engine is compared with: PHOLD as a minimal `BinaryHeap` loop. Delays are the customary
/// −ln u + 0.1.
pub struct Baseline {
    heap: BinaryHeap<Reverse<(u64, u64, u32)>>,
    rng: RngStream,
    sequence: u64,
    /// The sum of all receivers' IDs, which keeps the optimizer from removing the work.
    pub sum: u64,
}

impl Baseline {
    /// Starts with this many messages in flight.
    pub fn new(in_flight: u32, seed: u64) -> Baseline {
        let rng = RngStream::new(seed, RngPurpose::Faults);
        let mut baseline = Baseline { heap: BinaryHeap::new(), rng, sequence: 0, sum: 0 };
        for _ in 0..in_flight {
            baseline.forward(0);
        }
        baseline
    }

    fn forward(&mut self, now: u64) {
        let delay = (-libm::log(1.0 - self.rng.unit()) + 0.1) * MEAN_DELAY.0 as f64;
        let to = self.rng.below(u64::from(NODES)) as u32;
        self.sequence += 1;
        self.heap.push(Reverse((now + delay as u64, self.sequence, to)));
    }

    /// Processes this many events.
    pub fn run(&mut self, events: u64) {
        for _ in 0..events {
            let Some(Reverse((now, _, to))) = self.heap.pop() else { return };
            self.sum = self.sum.wrapping_add(u64::from(to));
            self.forward(now);
        }
    }
}

/// A message in flight, stored inline in the event queue.
#[derive(Clone, Copy)]
struct InFlight {
    from: u32,
    to: u32,
    record: u64,
}

impl PackedEvent for InFlight {
    fn numbers(self) -> [u32; 4] {
        [self.from, self.to, self.record as u32, (self.record >> 32) as u32]
    }
    fn of([from, to, low, high]: [u32; 4]) -> InFlight {
        InFlight { from, to, record: u64::from(high) << 32 | u64::from(low) }
    }
}

/// A specialized loop that reproduces the engine's run exactly: the same random streams, distribution, queue,
/// records and digest. It has no components, machines, faults or snapshots, so it isolates their overhead.
pub struct Bare {
    queue: EventQueue<InFlight>,
    node_rngs: Vec<RngStream>,
    /// One stream per ordered pair of nodes.
    link_rngs: Vec<RngStream>,
    last_record: u64,
    /// A running hash of all records.
    pub history: Digest,
}

impl Bare {
    /// Starts in the same state as [`world`].
    pub fn new(in_flight: u32, seed: u64) -> Bare {
        let nodes = (0..NODES).map(|node| RngStream::new(seed, RngPurpose::Node(node))).collect();
        let links =
            (0..NODES * NODES).map(|link| RngStream::new(seed, RngPurpose::Link(link / NODES, link % NODES))).collect();
        let mut bare = Bare {
            queue: EventQueue::default(),
            node_rngs: nodes,
            link_rngs: links,
            last_record: 0,
            history: Digest::default(),
        };
        for index in 0..in_flight {
            bare.forward(Time::ZERO, index / (in_flight / NODES), 0, &mut ());
        }
        bare
    }

    #[inline(always)]
    fn emit<R: Recorder<Token>>(
        &mut self,
        at: Time,
        node: u32,
        cause: u64,
        kind: RecordKind<Token>,
        records: &mut R,
    ) -> u64 {
        self.last_record += 1;
        self.history.word(at.0 ^ u64::from(node) << 40 ^ cause.rotate_left(50));
        let (id, cause) = (RecordId(self.last_record), RecordId(cause));
        records.record(Record { id, at, cause, node: NodeId(node), what: kind, before: None });
        id.0
    }

    #[inline(always)]
    fn forward<R: Recorder<Token>>(&mut self, now: Time, from: u32, cause: u64, records: &mut R) {
        let other = self.node_rngs[from as usize].below(u64::from(NODES) - 1) as u32;
        let to = other + u32::from(other >= from);
        let rng = &mut self.link_rngs[(from * NODES + to) as usize];
        let due = now + DELAY.sample(rng);
        // The engine draws a number for loss on every send.
        rng.bits();
        let record = self.emit(now, from, cause, RecordKind::Sent { to: NodeId(to), message: Token, due }, records);
        self.queue.push(due, InFlight { from, to, record });
    }

    /// Processes this many events.
    pub fn run<R: Recorder<Token>>(&mut self, events: u64, records: &mut R) {
        for _ in 0..events {
            let Some((now, InFlight { from, to, record })) = self.queue.pop() else { return };
            let arrived = RecordKind::Arrived { from: NodeId(from), message: Token, waiting: 0 };
            let cause = self.emit(now, to, record, arrived, records);
            self.forward(now, to, cause, records);
        }
    }
}
