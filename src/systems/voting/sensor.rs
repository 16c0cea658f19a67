//! A sensor, which samples a triangle wave each round and sends the value to every downstream voter. It can be
//! configured with a permanent fault, transient errors or a limited lifetime. A sensor linked to an airframe measures
//! its pitch instead, in the airframe's rounds.

use std::hash::{Hash, Hasher};

use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FixedSetting, FormattedRole, Glyph, Message};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, Time, Work};
use crate::systems::aircraft::Airframe;
use crate::systems::aircraft::FlightComputer;
use crate::systems::aircraft::protocol::degrees;

use super::protocol::{Sample, VoteEvent};
use super::voter::Voter;

/// The maximum magnitude of a random faulty sample.
const MAX_GARBAGE: u64 = 100_000;

crate::choice! {
    /// A sensor's failure mode.
    pub enum SensorFault {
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
        period: Micros = Micros::ms(500), in 0.001, 3600;
        /// Midpoint of the measured signal.
        middle: u32 = 10000, in 0, 1000000;
        /// Maximum deviation of the signal from its midpoint.
        swing: u32 = 2000, in 0, 1000000;
        /// Duration of one cycle of the signal; 0 keeps the signal constant.
        cycle: Micros = Micros::secs(20), in 0, 86400;
        /// Maximum measurement error of a correct sensor, in either direction.
        error: u32 = 20, in 0, 1000000;
        /// Injected failure mode.
        fault: SensorFault = SensorFault::None;
        /// Fraction of samples replaced by a random value.
        wrong: f64 = 0.0, in 0.0, 1.0;
        /// Mean time until the sensor permanently reports random values (exponentially distributed); 0 for never.
        life: Micros = Micros::ZERO, in 0, 31536000;
    }
}

pub(super) const FIXED_SETTINGS: &[FixedSetting] =
    &[FixedSetting::permanent("period", "the sensors number their rounds by it")];

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Takes a sample.
    Measure,
    WearOut,
}

#[derive(Clone, Debug)]
pub struct Sensor {
    failed: bool,
    reading: i64,
    pub(super) reported: i64,
    /// Whether the sensor measures an airframe's pitch, in thousandths of a degree.
    measures_pitch: bool,
    /// The mean lifetime with which wear-out was scheduled.
    mean_lifetime: Micros,
}

impl Hash for Sensor {
    /// Omits `measures_pitch`, which affects only the display and must not change a run's digest.
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.failed, self.reading, self.reported).hash(state);
    }
}

/// Returns the true value of the signal, a triangle wave, at `now`.
fn true_value(config: &SensorConfig, now: Time) -> i64 {
    let (middle, swing, cycle) = (i64::from(config.middle), i64::from(config.swing), config.cycle.0);
    if cycle == 0 {
        return middle;
    }
    // Rise for half a cycle and then fall, starting at the midpoint.
    let phase = (now.0 + cycle / 4) % cycle;
    let rise = phase.min(cycle - phase) as i64;
    middle + (4 * swing * rise) / cycle as i64 - swing
}

/// Returns the current round, allowing for a timer that fires slightly early on a fast clock.
fn current_round(config: &SensorConfig, now: Time) -> u64 {
    let period = config.period.0.max(1);
    (now.0 + period / 16) / period
}

impl Sensor {
    /// Samples the remaining lifetime. The distribution is memoryless, so it can be resampled at any time.
    fn schedule_wear_out(cx: &mut Context<Self>) {
        let uniform = cx.rng().unit();
        if cx.config().life.0 > 0 {
            cx.set(Timer::WearOut, Micros::from_f64(-libm::log(1.0 - uniform) * cx.config().life.0 as f64));
        } else {
            cx.cancel(&Timer::WearOut);
        }
    }

    fn schedule_sample(cx: &mut Context<Self>) {
        if cx.peers_of(Airframe::KIND).next().is_some() {
            return;
        }
        let next = current_round(cx.config(), cx.now()) + 1;
        cx.set(Timer::Measure, Time(next * cx.config().period.0.max(1)).since(cx.now()));
    }

    /// Takes a sample and sends it. Always consumes 3 random numbers.
    fn measure(&mut self, cx: &mut Context<Self>, round: u64, true_value: i64) {
        let config = cx.config();
        let error = cx.rng().below(2 * u64::from(config.error) + 1) as i64 - i64::from(config.error);
        let (uniform, garbage) = (cx.rng().unit(), cx.rng().below(2 * MAX_GARBAGE) as i64 - MAX_GARBAGE as i64);
        self.reading = true_value + error;
        self.reported = match config.fault {
            _ if self.failed || uniform < config.wrong => garbage,
            SensorFault::None => self.reading,
            SensorFault::Stuck => self.reported,
            SensorFault::HardOver => i64::from(u16::MAX),
            SensorFault::TooHigh => self.reading + self.reading / 4,
            SensorFault::Random => garbage,
        };
        let (reading, reported, own_group) = (self.reading, self.reported, cx.template());
        cx.emit(Event::Vote(VoteEvent::Sensed { round, reading, said: reported }));
        let is_consumer = |kind: &str| matches!(kind, Voter::KIND | FlightComputer::KIND);
        for peer in cx.peers().iter().filter(|peer| peer.template > own_group && is_consumer(peer.kind)) {
            cx.send(peer.id, Sample { round, value: reported }.into());
        }
        Sensor::schedule_sample(cx);
    }
}

impl Component for Sensor {
    type Message = Message;
    type Config = SensorConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        Sensor::schedule_wear_out(cx);
        Sensor::schedule_sample(cx);
        let measures_pitch = cx.peers_of(Airframe::KIND).next().is_some();
        Sensor { failed: false, reading: 0, reported: 0, measures_pitch, mean_lifetime: cx.config().life }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Sample(sample) if cx.peers_of(Airframe::KIND).any(|airframe| airframe == from) => {
                self.measure(cx, sample.round, sample.value);
            }
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Measure => {
                let (round, true_value) = (current_round(cx.config(), cx.now()), true_value(cx.config(), cx.now()));
                self.measure(cx, round, true_value);
            }
            Timer::WearOut => {
                self.failed = true;
                cx.note("wears out and fails permanently");
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        if !self.failed && self.mean_lifetime != cx.config().life {
            self.mean_lifetime = cx.config().life;
            Sensor::schedule_wear_out(cx);
        }
        // Just before a sample, `current_round` already counts it as the current one. Its timer must stay.
        let is_due_soon = Time(current_round(cx.config(), cx.now()) * cx.config().period.0) > cx.now();
        if !is_due_soon || !cx.is_set(&Timer::Measure) {
            Sensor::schedule_sample(cx);
        }
    }

    fn look(&self, config: &SensorConfig) -> Appearance {
        let display = |value: i64| if self.measures_pitch { degrees(value) } else { value.to_string() };
        let lines = vec![("measured", display(self.reading)), ("reported", display(self.reported))];
        Appearance { role: self.role(config).displayed().into(), ready: !self.failed, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Measure => "sample",
            Timer::WearOut => "wear-out",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl FormattedRole for Sensor {
    fn role(&self, config: &SensorConfig) -> Phrase {
        let faulty = self.failed || config.fault != SensorFault::None;
        let reported = if self.measures_pitch { degrees(self.reported) } else { self.reported.to_string() };
        phrase!("{} {}", if faulty { "faulty:" } else { "reports" }, reported)
    }
}

impl ComponentKind for Sensor {
    const KIND: &'static str = "sensor";
    const TITLE: &'static str = "Sensor";
    const ABOUT: &'static str = "Samples a changing signal and sends it to the voters. A fault corrupts its samples.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::Edge;
    const TALKS_TO: &'static [&'static str] = &["voter", "flight-computer", "airframe"];
    const EVENTS: &'static [&'static str] = &["sensed"];
}
