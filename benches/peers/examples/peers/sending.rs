//! The peers that can do the whole job: each ball is a message from one hall to another.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use nexosim::model::{Context, Model, schedulable};
use nexosim::ports::Output;
use nexosim::simulation::{Mailbox, SimInit};
use nexosim::time::MonotonicTime;
use serde::{Deserialize, Serialize};

use super::Luck;
use super::phold::HALLS;

const PORT: u16 = 1;
/// Where a network has a law of its own, a ball flies for a second on average, or about that.
const FLIGHT: std::ops::Range<Duration> = Duration::from_millis(100)..Duration::from_millis(1_900);

fn address(hall: usize) -> SocketAddr {
    SocketAddr::new(IpAddr::from([192, 168, 0, 1 + hall as u8]), PORT)
}

/// A hall but one's own, to which a network would carry nothing.
fn other(own: u32, luck: &mut Luck) -> SocketAddr {
    address(((own + 1 + luck.0.below(u64::from(HALLS) - 1) as u32) % HALLS) as usize)
}

/// Datagrams between nodes; its delays are uniform.
pub fn madsim(balls: u32, events: u64) {
    let mut config = madsim::Config::default();
    config.net.send_latency = FLIGHT;
    let runtime = madsim::runtime::Runtime::with_seed_and_config(1, config);
    let hits = Arc::new(AtomicU64::new(0));
    for hall in 0..HALLS {
        let (own, hits, mut luck) = (address(hall as usize), hits.clone(), Luck::of(hall));
        runtime.create_node().ip(own.ip()).build().spawn(async move {
            let socket = madsim::net::Endpoint::bind(own).await.expect("the port is free");
            // Until everyone listens.
            madsim::time::sleep(Duration::from_secs(1)).await;
            for thrown in 0.. {
                if thrown >= balls / HALLS {
                    socket.recv_from_raw(0).await.expect("the node is up");
                    hits.fetch_add(1, Relaxed);
                }
                socket.send_to_raw(other(hall, &mut luck), 0, Box::new(())).await.expect("the node is up");
            }
        });
    }
    runtime.block_on(async move {
        while hits.load(Relaxed) < events {
            madsim::time::sleep(Duration::from_secs(100) / balls).await;
        }
    });
}

/// Datagrams between hosts, which are ticked. A tick is as long as the shortest flight: the longest with which a ball is
/// still under way for about as long as it should be, and so the cheapest.
pub fn turmoil(balls: u32, events: u64) {
    let mut sim = turmoil::Builder::new()
        .simulation_duration(Duration::MAX)
        .tick_duration(FLIGHT.start)
        .min_message_latency(FLIGHT.start)
        .max_message_latency(FLIGHT.end)
        .udp_capacity(balls as usize)
        .build();
    sim.set_message_latency_curve(2.0);
    let hits = Arc::new(AtomicU64::new(0));
    for hall in 0..HALLS {
        let (hits, mut luck) = (hits.clone(), Luck::of(hall));
        sim.client(address(hall as usize).ip(), async move {
            let socket = turmoil::net::UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
            for thrown in 0.. {
                if thrown >= balls / HALLS {
                    socket.recv_from(&mut [0]).await?;
                    hits.fetch_add(1, Relaxed);
                }
                socket.send_to(&[0], other(hall, &mut luck)).await?;
            }
            Ok(())
        });
    }
    while hits.load(Relaxed) < events {
        sim.step().expect("balls fly");
    }
}

/// Its connections take no time, so a hall keeps a ball for as long as it would fly.
#[derive(Serialize, Deserialize)]
struct Hall {
    balls: u32,
    halls: Vec<Output<()>>,
    #[serde(skip, default = "Luck::new")]
    luck: Luck,
    #[serde(skip)]
    hits: Arc<AtomicU64>,
}

#[Model]
impl Hall {
    #[nexosim(init)]
    async fn begin(&mut self, cx: &Context<Self>) {
        (0..self.balls).for_each(|_| self.catch((), cx));
    }
    fn catch(&mut self, _: (), cx: &Context<Self>) {
        let flight = Duration::from_secs_f64(self.luck.flight());
        cx.schedule_event(flight, schedulable!(Self::throw), ()).expect("it lies ahead");
    }
    #[nexosim(schedulable)]
    async fn throw(&mut self) {
        self.hits.fetch_add(1, Relaxed);
        let to = self.luck.hall();
        self.halls[to].send(()).await;
    }
}

/// Events between models.
pub fn nexosim(balls: u32, events: u64) {
    let hits = Arc::new(AtomicU64::new(0));
    let boxes: Vec<Mailbox<Hall>> = (0..HALLS).map(|_| Mailbox::new()).collect();
    let mut halls: Vec<Output<()>> = boxes.iter().map(|_| Output::default()).collect();
    halls.iter_mut().zip(&boxes).for_each(|(output, mailbox)| output.connect(Hall::catch, mailbox));
    let mut bench = SimInit::with_num_threads(1);
    for (hall, mailbox) in (0..).zip(boxes) {
        let model = Hall { balls: balls / HALLS, halls: halls.clone(), luck: Luck::of(hall), hits: hits.clone() };
        bench = bench.add_model(model, mailbox, "hall");
    }
    let mut simulation = bench.init(MonotonicTime::EPOCH).expect("the halls are ready");
    while hits.load(Relaxed) < events {
        simulation.step().expect("balls fly");
    }
}
