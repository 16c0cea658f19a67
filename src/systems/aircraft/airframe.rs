//! The aircraft under control. Each round, the elevator moves to the median of the actuator positions, the elevator and
//! a gust change the pitch, and the sensors receive the new pitch.
//!
//! The median models mechanics rather than a voting rule: of three equally strong actuators, two overpower the third.

use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FormattedRole, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, Work};
use crate::systems::voting::Sensor;
use crate::systems::voting::protocol::{MAX_INPUTS, Sample, median};

use super::actuator::Actuator;
use super::protocol::{FlightEvent, MAX_SAFE_PITCH, RoundBuffer, degrees, next_pitch};

crate::config! {
    /// Settings of an airframe.
    pub struct AirframeConfig {
        /// Duration of one control round. It must exceed the delay from the sensors to the control surface.
        period: Micros = Micros::secs(1), in 0.001, 3600;
        /// Maximum pitch change from gusts per round, in either direction, in thousandths of a degree.
        gust: u32 = 600, in 0, 10000;
    }
}

/// The timer for the next round.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer;

#[derive(Clone, Debug, Hash)]
pub struct Airframe {
    rounds: RoundBuffer,
    round: u64,
    surface: i64,
    pub(super) pitch: i64,
    pub(super) departed: bool,
}

impl Airframe {
    fn actuators<'a>(cx: &Context<'a, Self>) -> impl Iterator<Item = NodeId> + use<'a> {
        cx.peers_of(Actuator::KIND).take(MAX_INPUTS)
    }

    /// Sets the elevator from the actuator positions of the round that just ended.
    fn deflect(&mut self, cx: &mut Context<Self>) {
        let (expected, round) = (Airframe::actuators(cx).count(), self.round);
        let samples = self.rounds.close(round);
        let positions: Vec<i64> = samples.iter().map(|(_, position)| *position).collect();
        let surface = median(&positions).filter(|_| 2 * samples.len() > expected);
        let outvoted =
            positions.iter().filter(|position| surface.is_some_and(|surface| position.abs_diff(surface) > 2_000));
        let outvoted = outvoted.count() as u64;
        if outvoted > 0 {
            cx.measure("outvoted", outvoted);
        }
        self.surface = surface.unwrap_or(self.surface);
        let missing = expected.saturating_sub(samples.len()) as u32;
        cx.emit(Event::Flight(FlightEvent::Deflected { round, surface, missing }));
        cx.measure("rounds", 1);
    }
}

impl Component for Airframe {
    type Message = Message;
    type Config = AirframeConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        // Derive the round from the clock so that round numbers are not reused after a restart.
        let round = cx.now().0 / cx.config().period.0.max(1);
        cx.set(Timer, Micros(cx.config().period.0 / 4));
        Airframe { rounds: RoundBuffer::default(), round, surface: 0, pitch: 0, departed: false }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let expected = Airframe::actuators(cx).count();
        match message {
            Message::Sample(sample) if sample.round == self.round => {
                self.rounds.record(sample.round, from, sample.value, expected);
            }
            // The sample is too late to affect the elevator.
            Message::Sample(_) => {}
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, _: Timer) {
        let max_gust = u64::from(cx.config().gust);
        let gust = cx.load_rng().below(2 * max_gust + 1) as i64 - max_gust as i64;
        if self.round > 0 {
            self.deflect(cx);
        }
        self.pitch = next_pitch(self.pitch, self.surface, gust);
        let outside_envelope = self.pitch.abs() > MAX_SAFE_PITCH;
        if outside_envelope {
            cx.measure("out of the envelope", 1);
        }
        if outside_envelope && !self.departed {
            cx.emit(Event::Flight(FlightEvent::Departed));
        }
        self.departed = outside_envelope;
        self.round += 1;
        let (round, value) = (self.round, self.pitch);
        for sensor in cx.peers_of(Sensor::KIND) {
            cx.send(sensor, Sample { round, value }.into());
        }
        cx.set(Timer, cx.config().period);
    }

    fn look(&self, config: &AirframeConfig) -> Appearance {
        let lines = vec![
            ("pitch", degrees(self.pitch)),
            ("elevator", degrees(self.surface)),
            ("rounds", self.round.to_string()),
        ];
        Appearance { role: self.role(config).displayed().into(), ready: !self.departed, lines, ..Appearance::default() }
    }

    fn timer_name(_: &Timer) -> &'static str {
        "next round"
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl FormattedRole for Airframe {
    fn role(&self, _: &AirframeConfig) -> Phrase {
        if self.departed { phrase!("outside envelope") } else { phrase!("pitch {}", degrees(self.pitch)) }
    }
}

impl ComponentKind for Airframe {
    const KIND: &'static str = "airframe";
    const TITLE: &'static str = "Airframe";
    const ABOUT: &'static str =
        "An aircraft that is unstable in pitch. Sensors measure its pitch, and actuators move its elevator.";
    const GLYPH: Glyph = Glyph::Gateway;
    const FAMILY: Family = Family::Edge;
    const TALKS_TO: &'static [&'static str] = &["sensor", "actuator"];
    const METRICS: &'static [Metric] =
        &[Metric::amount("outvoted", "actuators"), Metric::count("rounds"), Metric::count("out of the envelope")];
    const EVENTS: &'static [&'static str] = &["deflected", "departed"];
}
