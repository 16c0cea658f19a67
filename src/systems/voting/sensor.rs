//! A sensor, which samples a triangle wave each round and sends the value to every downstream voter. It can be
//! configured with a permanent fault, transient errors or a limited lifetime. A sensor linked to an airframe measures
//! its pitch instead, in the airframe's rounds.

use std::hash::{Hash, Hasher};

use crate::model::{Fact, Family, Glyph, Message, Placeable};
use crate::sim::{Component, Context, Look, Micros, NodeId, Time, Work};
use crate::systems::aircraft::Airframe;
use crate::systems::aircraft::FlightComputer;
use crate::systems::aircraft::protocol::degrees;

use super::protocol::{Sample, Told};
use super::voter::Voter;

/// The maximum magnitude of a random faulty sample.
const FAR: u64 = 100_000;

crate::choice! {
    /// A sensor's failure mode.
    pub enum Fault {
        /// The sensor reports what it measures.
        None = "none",
        /// The sensor repeats its last reported value.
        Stuck = "stuck",
        /// The sensor reports its maximum value, as with a broken wire.
        HardOver = "hard-over",
        /// The sensor reports 25% more than it measures.
        TooHigh = "too-high",
        /// The sensor reports random values.
        Random = "random",
    }
}

crate::config! {
    /// Settings of a sensor.
    pub struct SensorConfig {
        /// Sampling interval. Sensors with synchronized clocks sample at the same time.
        period: Micros = Micros::ms(500), in 0.001, 3600, "";
        /// Midpoint of the measured signal.
        middle: u32 = 10000, in 0, 1000000, "";
        /// Maximum deviation of the signal from its midpoint.
        swing: u32 = 2000, in 0, 1000000, "";
        /// Duration of one cycle of the signal; 0 keeps the signal constant.
        cycle: Micros = Micros::secs(20), in 0, 86400, "";
        /// Maximum measurement error of a correct sensor, in either direction.
        error: u32 = 20, in 0, 1000000, "";
        /// Injected failure mode.
        fault: Fault = Fault::None, in 0, 0, "";
        /// Fraction of samples replaced by a random value.
        wrong: f64 = 0.0, in 0.0, 1.0, "";
        /// Mean time until the sensor permanently reports random values (exponentially distributed); 0 for never.
        life: Micros = Micros::ZERO, in 0, 31536000, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Takes a sample.
    Measure,
    Fail,
}

#[derive(Clone, Debug)]
pub struct Sensor {
    failed: bool,
    reading: i64,
    pub(super) said: i64,
    /// Whether the sensor measures an airframe's pitch, in thousandths of a degree.
    measures_pitch: bool,
}

impl Hash for Sensor {
    /// Omits `measures_pitch`, which affects only the display and must not change a run's digest.
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.failed, self.reading, self.said).hash(state);
    }
}

/// Returns the true value of the signal, a triangle wave, at `now`.
fn truth(config: &SensorConfig, now: Time) -> i64 {
    let (middle, swing, cycle) = (i64::from(config.middle), i64::from(config.swing), config.cycle.0);
    if cycle == 0 {
        return middle;
    }
    // Rise for half a cycle and then fall, starting at the midpoint.
    let phase = (now.0 + cycle / 4) % cycle;
    let up = phase.min(cycle - phase) as i64;
    middle + (4 * swing * up) / cycle as i64 - swing
}

/// Returns the current round, allowing for a timer that fires slightly early on a fast clock.
fn round(config: &SensorConfig, now: Time) -> u64 {
    let period = config.period.0.max(1);
    (now.0 + period / 16) / period
}

impl Sensor {
    fn next(cx: &mut Context<Self>) {
        if cx.peers_of(Airframe::KIND).next().is_some() {
            return;
        }
        let next = round(cx.config(), cx.now()) + 1;
        cx.set(Timer::Measure, Time(next * cx.config().period.0.max(1)).since(cx.now()));
    }

    /// Takes a sample and sends it. Always consumes 3 random numbers.
    fn measure(&mut self, cx: &mut Context<Self>, round: u64, truth: i64) {
        let config = cx.config();
        let error = cx.rng().below(2 * u64::from(config.error) + 1) as i64 - i64::from(config.error);
        let (roll, garbage) = (cx.rng().unit(), cx.rng().below(2 * FAR) as i64 - FAR as i64);
        self.reading = truth + error;
        self.said = match config.fault {
            _ if self.failed || roll < config.wrong => garbage,
            Fault::None => self.reading,
            Fault::Stuck => self.said,
            Fault::HardOver => i64::from(u16::MAX),
            Fault::TooHigh => self.reading + self.reading / 4,
            Fault::Random => garbage,
        };
        let (reading, said, own) = (self.reading, self.said, cx.template());
        cx.fact(Fact::Vote(Told::Sensed { round, reading, said }));
        let listens = |kind: &str| matches!(kind, Voter::KIND | FlightComputer::KIND);
        for peer in cx.peers().iter().filter(|peer| peer.template > own && listens(peer.kind)) {
            cx.send(peer.id, Sample { round, value: said }.into());
        }
        Sensor::next(cx);
    }
}

impl Component for Sensor {
    type Message = Message;
    type Config = SensorConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let unit = cx.rng().unit();
        if cx.config().life.0 > 0 {
            cx.set(Timer::Fail, Micros::from_f64(-libm::log(1.0 - unit) * cx.config().life.0 as f64));
        }
        Sensor::next(cx);
        Sensor { failed: false, reading: 0, said: 0, measures_pitch: cx.peers_of(Airframe::KIND).next().is_some() }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Sample(felt) if cx.peers_of(Airframe::KIND).any(|airframe| airframe == from) => {
                self.measure(cx, felt.round, felt.value);
            }
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Measure => {
                let (round, truth) = (round(cx.config(), cx.now()), truth(cx.config(), cx.now()));
                self.measure(cx, round, truth);
            }
            Timer::Fail => {
                self.failed = true;
                cx.note("wears out and fails permanently");
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        Sensor::next(cx);
    }

    fn look(&self, config: &SensorConfig) -> Look {
        let lies = self.failed || config.fault != Fault::None;
        let display = |value: i64| if self.measures_pitch { degrees(value) } else { value.to_string() };
        let lines = vec![("measured", display(self.reading)), ("reported", display(self.said))];
        let role = tr!("{} {}", if lies { "faulty:" } else { "reports" }, display(self.said));
        Look { role: role.into(), ready: !self.failed, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Measure => "sample",
            Timer::Fail => "wear-out",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Sensor {
    const KIND: &'static str = "sensor";
    const TITLE: &'static str = "Sensor";
    const ABOUT: &'static str = "Samples a changing signal and sends it to the voters. A fault corrupts its samples.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::Edge;
    const TALKS_TO: &'static [&'static str] = &["voter", "flight-computer", "airframe"];
    const EVENTS: &'static [&'static str] = &["sensed"];
}
