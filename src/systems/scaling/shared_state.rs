//! The shared-state component, which hosts a coherence [directory](coherence): it serializes changes, updates all
//! cached copies and tracks sessions. It also reports the cost of its machines.

use crate::model::{ComponentKind, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, PortAdapter, Work};

use super::coherence::{self, Directory, DirectoryEvent, Sessions, Write};

const COST_SAMPLE_INTERVAL: Micros = Micros::ms(500);

crate::choice! {
    /// The scaling strategy under which cost and core count are reported.
    pub enum ScalingStrategy {
        /// Vertical scaling: reports the scale-up cost and scale-up cores metrics.
        Up = "up",
        /// Horizontal scaling: reports the scale-out cost and scale-out cores metrics.
        Out = "out",
    }
}

crate::config! {
    /// Settings of the state that machines share.
    pub struct SharedStateConfig {
        /// Scaling strategy of the connected machines. It only selects the names of the cost and core metrics.
        side: ScalingStrategy = ScalingStrategy::Out;
        /// Price of a single-core machine, in cents per hour.
        price: f64 = 4.0, in 0.0, 100000.0;
        /// Surcharge on every core for each additional core in the same machine, as a fraction of the price.
        premium: f64 = 0.0, in 0.0, 10.0;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Directory(coherence::Timer),
    SampleCost,
}

#[derive(Clone, Debug, Hash)]
pub struct SharedState {
    directory: Directory,
    cents_per_hour: u64,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, SharedState>,
) -> PortAdapter<'c, 'a, SharedState, coherence::Message, coherence::Timer, Write> {
    PortAdapter { cx, message: Message::Coherence, timer: Timer::Directory, write: |write| write }
}

impl SharedState {
    fn report_events(&mut self, cx: &mut Context<Self>) {
        for event in std::mem::take(&mut self.directory.told) {
            match event {
                DirectoryEvent::Changed => cx.measure("changes", 1),
                DirectoryEvent::Moved => cx.measure("sessions moved", 1),
                DirectoryEvent::Lost(key) => {
                    cx.note(tr!("the session of user {key} is lost"));
                    cx.measure("sessions lost", 1);
                }
            }
        }
    }

    /// Refreshes the set of machines, which drops the copies of terminated ones.
    fn refresh_machines(&mut self, cx: &Context<Self>) {
        let is_machine = |peer: &&crate::sim::Peer| peer.kind == super::machine::MulticoreMachine::KIND;
        self.directory.set_machines(cx.peers().iter().filter(is_machine).map(|peer| peer.id));
    }

    /// Records the hourly cost and the core count of the machines, including those that are still warming up.
    fn sample_cost(&mut self, cx: &mut Context<Self>) {
        let machines: Vec<NodeId> = cx.peers_of(super::machine::MulticoreMachine::KIND).collect();
        let (price, premium) = (cx.config().price, cx.config().premium);
        let (mut cost, mut cores) = (0.0, 0);
        for node in &machines {
            let count = self.directory.copies.get(node).copied().unwrap_or(1);
            cost += price * f64::from(count) * (1.0 + premium * f64::from(count.saturating_sub(1)));
            cores += u64::from(count);
        }
        self.cents_per_hour = (cost + 0.5) as u64;
        let (cost_metric, cores_metric) = match cx.config().side {
            ScalingStrategy::Up => ("the one, in cents an hour", "the one, in cores"),
            ScalingStrategy::Out => ("the many, in cents an hour", "the many, in cores"),
        };
        cx.measure(cost_metric, self.cents_per_hour);
        cx.measure(cores_metric, cores);
        cx.set(Timer::SampleCost, COST_SAMPLE_INTERVAL);
    }
}

impl Component for SharedState {
    type Message = Message;
    type Config = SharedStateConfig;
    type Disk = Sessions;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Sessions) -> Self {
        cx.set(Timer::SampleCost, COST_SAMPLE_INTERVAL);
        SharedState { directory: Directory::boot(disk), cents_per_hour: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Coherence(message) = message else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        self.refresh_machines(cx);
        self.directory.on_message(&mut port(cx), from, message);
        self.report_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Directory(timer) => {
                self.refresh_machines(cx);
                self.directory.on_timer(&mut port(cx), timer);
                self.report_events(cx);
            }
            Timer::SampleCost => self.sample_cost(cx),
        }
    }

    fn look(&self, _: &SharedStateConfig) -> Appearance {
        let lines = vec![
            ("cached copies", self.directory.copies.values().sum::<u32>().to_string()),
            ("queued updates", self.directory.queue_len().saturating_sub(1).to_string()),
            ("stored sessions", self.directory.parked().to_string()),
            ("cents per hour", self.cents_per_hour.to_string()),
        ];
        let role = if self.directory.queue_len() > 0 { "changes" } else { "free" };
        Appearance { role: role.into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Directory(coherence::Timer::Made) => "update applied",
            Timer::Directory(coherence::Timer::Silent) => "reply timeout",
            Timer::Directory(coherence::Timer::Parked(_)) => "sessions persisted",
            Timer::SampleCost => "cost sample",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for SharedState {
    const KIND: &'static str = "directory";
    const TITLE: &'static str = "Shared state";
    const ABOUT: &'static str =
        "Serializes updates to the state that machines share, and propagates each update to every cached copy.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["machine"];
    const METRICS: &'static [Metric] = &[
        Metric::count("changes"),
        Metric::count("sessions moved"),
        Metric::count("sessions lost"),
        Metric::amount("the one, in cents an hour", "cents/h"),
        Metric::amount("the many, in cents an hour", "cents/h"),
        Metric::amount("the one, in cores", "cores"),
        Metric::amount("the many, in cores", "cores"),
    ];
    const ROLES: Option<&'static [&'static str]> = Some(&["changes", "free"]);
}
