//! The shared-state component, which hosts a coherence [directory](coherence): it serializes changes, updates all
//! cached copies and tracks sessions. It also reports the cost of its machines.

use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Lift, Look, Micros, NodeId, Work};

use super::coherence::{self, Directory, Sessions, Told, Write};

const BILL: Micros = Micros::ms(500);

crate::choice! {
    /// The scaling strategy under which cost and core count are reported.
    pub enum Side {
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
        side: Side = Side::Out, in 0, 0, "";
        /// Price of a single-core machine, in cents per hour.
        price: f64 = 4.0, in 0.0, 100000.0, "";
        /// Surcharge on every core for each additional core in the same machine, as a fraction of the price.
        premium: f64 = 0.0, in 0.0, 10.0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Directory(coherence::Timer),
    Bill,
}

#[derive(Clone, Debug, Hash)]
pub struct SharedState {
    directory: Directory,
    cents: u64,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, SharedState>,
) -> Lift<'c, 'a, SharedState, coherence::Message, coherence::Timer, Write> {
    Lift { cx, message: Message::Coherence, timer: Timer::Directory, write: |write| write }
}

impl SharedState {
    fn report_events(&mut self, cx: &mut Context<Self>) {
        for told in std::mem::take(&mut self.directory.told) {
            match told {
                Told::Changed => cx.measure("changes", 1),
                Told::Moved => cx.measure("sessions moved", 1),
                Told::Lost(key) => {
                    cx.note(tr!("the session of user {key} is lost"));
                    cx.measure("sessions lost", 1);
                }
            }
        }
    }

    /// Refreshes the set of machines, which drops the copies of terminated ones.
    fn refresh_machines(&mut self, cx: &Context<Self>) {
        let machines = |peer: &&crate::sim::Peer| peer.kind == super::machine::Host::KIND;
        self.directory.know(cx.peers().iter().filter(machines).map(|peer| peer.id));
    }

    /// Records the hourly cost and the core count of the machines, including those that are still warming up.
    fn bill(&mut self, cx: &mut Context<Self>) {
        let machines: Vec<NodeId> = cx.peers_of(super::machine::Host::KIND).collect();
        let (price, premium) = (cx.config().price, cx.config().premium);
        let (mut cost, mut cores) = (0.0, 0);
        for node in &machines {
            let count = self.directory.copies.get(node).copied().unwrap_or(1);
            cost += price * f64::from(count) * (1.0 + premium * f64::from(count.saturating_sub(1)));
            cores += u64::from(count);
        }
        self.cents = (cost + 0.5) as u64;
        let (cents, size) = match cx.config().side {
            Side::Up => ("the one, in cents an hour", "the one, in cores"),
            Side::Out => ("the many, in cents an hour", "the many, in cores"),
        };
        cx.measure(cents, self.cents);
        cx.measure(size, cores);
        cx.set(Timer::Bill, BILL);
    }
}

impl Component for SharedState {
    type Message = Message;
    type Config = SharedStateConfig;
    type Disk = Sessions;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Sessions) -> Self {
        cx.set(Timer::Bill, BILL);
        SharedState { directory: Directory::boot(disk), cents: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Coherence(message) = message else { return crate::common::not_understood(cx, from, &message) };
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
            Timer::Bill => self.bill(cx),
        }
    }

    fn look(&self, _: &SharedStateConfig) -> Look {
        let lines = vec![
            ("cached copies", self.directory.copies.values().sum::<u32>().to_string()),
            ("queued updates", self.directory.waiting().saturating_sub(1).to_string()),
            ("stored sessions", self.directory.parked().to_string()),
            ("cents per hour", self.cents.to_string()),
        ];
        let role = if self.directory.waiting() > 0 { "changes" } else { "free" };
        Look { role: role.into(), ready: true, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Directory(coherence::Timer::Made) => "update applied",
            Timer::Directory(coherence::Timer::Silent) => "reply timeout",
            Timer::Directory(coherence::Timer::Parked(_)) => "sessions persisted",
            Timer::Bill => "cost sample",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for SharedState {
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
