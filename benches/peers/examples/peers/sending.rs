//! Simulators that run the full workload, in which each token is a message between two nodes.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use nexosim::model::{Context, Model, schedulable};
use nexosim::ports::Output;
use nexosim::simulation::{Mailbox, SimInit};
use nexosim::time::MonotonicTime;
use serde::{Deserialize, Serialize};

use super::Sampler;
use super::phold::NODES;

const PORT: u16 = 1;
/// The delay range for simulators with their own delay distribution. The mean is about one second.
const DELAY: std::ops::Range<Duration> = Duration::from_millis(100)..Duration::from_millis(1_900);

fn address(node: usize) -> SocketAddr {
    SocketAddr::new(IpAddr::from([192, 168, 0, 1 + node as u8]), PORT)
}

/// Picks a random other node, because a message to oneself would bypass the network.
fn random_peer(own: u32, sampler: &mut Sampler) -> SocketAddr {
    address(((own + 1 + sampler.0.below(u64::from(NODES) - 1) as u32) % NODES) as usize)
}

/// Sends datagrams between nodes, with uniform delays.
pub fn madsim(tokens: u32, events: u64) {
    let mut config = madsim::Config::default();
    config.net.send_latency = DELAY;
    let runtime = madsim::runtime::Runtime::with_seed_and_config(1, config);
    let processed = Arc::new(AtomicU64::new(0));
    for node in 0..NODES {
        let (own, processed, mut sampler) = (address(node as usize), processed.clone(), Sampler::for_node(node));
        runtime.create_node().ip(own.ip()).build().spawn(async move {
            let socket = madsim::net::Endpoint::bind(own).await.expect("the port is free");
            // Wait until every node is listening.
            madsim::time::sleep(Duration::from_secs(1)).await;
            for sent in 0.. {
                if sent >= tokens / NODES {
                    socket.recv_from_raw(0).await.expect("the node is up");
                    processed.fetch_add(1, Relaxed);
                }
                socket.send_to_raw(random_peer(node, &mut sampler), 0, Box::new(())).await.expect("the node is up");
            }
        });
    }
    runtime.block_on(async move {
        while processed.load(Relaxed) < events {
            madsim::time::sleep(Duration::from_secs(100) / tokens).await;
        }
    });
}

/// Sends datagrams between hosts. The tick equals the minimum delay, which is the longest (and so cheapest) tick that
/// keeps the delays about right.
pub fn turmoil(tokens: u32, events: u64) {
    let mut sim = turmoil::Builder::new()
        .simulation_duration(Duration::MAX)
        .tick_duration(DELAY.start)
        .min_message_latency(DELAY.start)
        .max_message_latency(DELAY.end)
        .udp_capacity(tokens as usize)
        .build();
    sim.set_message_latency_curve(2.0);
    let processed = Arc::new(AtomicU64::new(0));
    for node in 0..NODES {
        let (processed, mut sampler) = (processed.clone(), Sampler::for_node(node));
        sim.client(address(node as usize).ip(), async move {
            let socket = turmoil::net::UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
            for sent in 0.. {
                if sent >= tokens / NODES {
                    socket.recv_from(&mut [0]).await?;
                    processed.fetch_add(1, Relaxed);
                }
                socket.send_to(&[0], random_peer(node, &mut sampler)).await?;
            }
            Ok(())
        });
    }
    while processed.load(Relaxed) < events {
        sim.step().expect("the simulation advances");
    }
}

/// A nexosim node. Connections have no delay, so the node holds each token for the delay instead.
#[derive(Serialize, Deserialize)]
struct Node {
    tokens: u32,
    outputs: Vec<Output<()>>,
    #[serde(skip, default = "Sampler::new")]
    sampler: Sampler,
    #[serde(skip)]
    processed: Arc<AtomicU64>,
}

#[Model]
impl Node {
    #[nexosim(init)]
    async fn start(&mut self, cx: &Context<Self>) {
        (0..self.tokens).for_each(|_| self.receive((), cx));
    }
    fn receive(&mut self, _: (), cx: &Context<Self>) {
        let delay = Duration::from_secs_f64(self.sampler.delay());
        cx.schedule_event(delay, schedulable!(Self::forward), ()).expect("the event is in the future");
    }
    #[nexosim(schedulable)]
    async fn forward(&mut self) {
        self.processed.fetch_add(1, Relaxed);
        let to = self.sampler.destination();
        self.outputs[to].send(()).await;
    }
}

/// Sends events between models.
pub fn nexosim(tokens: u32, events: u64) {
    let processed = Arc::new(AtomicU64::new(0));
    let mailboxes: Vec<Mailbox<Node>> = (0..NODES).map(|_| Mailbox::new()).collect();
    let mut outputs: Vec<Output<()>> = mailboxes.iter().map(|_| Output::default()).collect();
    outputs.iter_mut().zip(&mailboxes).for_each(|(output, mailbox)| output.connect(Node::receive, mailbox));
    let mut bench = SimInit::with_num_threads(1);
    for (node, mailbox) in (0..).zip(mailboxes) {
        let model = Node {
            tokens: tokens / NODES,
            outputs: outputs.clone(),
            sampler: Sampler::for_node(node),
            processed: processed.clone(),
        };
        bench = bench.add_model(model, mailbox, "node");
    }
    let mut simulation = bench.init(MonotonicTime::EPOCH).expect("the models initialize");
    while processed.load(Relaxed) < events {
        simulation.step().expect("the simulation advances");
    }
}
