//! A flight computer. Each round, it votes on the upstream sensors' pitch samples, applies the control law, and sends
//! the elevator command to every downstream actuator.
//!
//! Its software can have a design flaw that reverses the command above some pitch. All computers that run the same
//! program share the flaw (a common-mode failure).

use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FormattedRole, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Dist, Machine, Micros, NodeId};
use crate::systems::voting::Sensor;
use crate::systems::voting::SoftwareDiversity;
use crate::systems::voting::protocol::{MidValueSelector, Sample, Tolerance, VotingRule, vote};

use super::actuator::Actuator;
use super::lane::{self, InputSelection, Timer};
use super::protocol::{self, FlightEvent, MAX_DEFLECTION, MAX_SAFE_PITCH, RoundBuffer, control_law};

crate::choice! {
    /// A flight computer's failure mode.
    pub enum ComputerFault {
        /// The computer has no hardware fault.
        None = "none",
        /// The computer commands full deflection, whatever the pitch.
        HardOver = "hard-over",
        /// The computer commands the opposite of the correct deflection.
        Reversed = "reversed",
    }
}

crate::config! {
    /// Settings of a flight computer.
    pub struct FlightComputerConfig {
        /// Pitch that the pilot requests, in degrees.
        wish: f64 = 0.0, in -15.0, 15.0, "°";
        /// Voting rule for the sensors' samples. The mean does not mask faults.
        rule: VotingRule = VotingRule::Median;
        /// Sensors whose samples the computer uses. With own-lane, a faulty sensor disables its whole lane.
        hears: InputSelection = InputSelection::All;
        /// Time to wait for the remaining samples after the first sample of a round arrives.
        window: Micros = Micros::ms(200), in 0.0, 3600;
        /// Maximum deviation of an input from the median under mid-value-select, in thousandths of a degree.
        apart: u32 = 1000, in 0, 1000000;
        /// Consecutive rounds for which an input may exceed the tolerance before mid-value-select excludes it.
        strikes: u32 = 3, in 0, 1000;
        /// Software diversity of the computers. Identical programs share their bugs.
        designs: SoftwareDiversity = SoftwareDiversity::Alike;
        /// Pitch above which an injected software bug reverses the command, in degrees; 0 disables the bug.
        flaw_above: f64 = 0.0, in 0.0, 30.0, "°";
        /// Injected failure mode.
        fault: ComputerFault = ComputerFault::None;
        /// Mean time until a permanent hard-over failure (exponentially distributed); 0 disables wear-out.
        life: Micros = Micros::ZERO, in 0, 31536000;
    }
}

#[derive(Clone, Debug, Hash)]
pub struct FlightComputer {
    rounds: RoundBuffer,
    monitor: MidValueSelector,
    pitch: Option<i64>,
    pub(super) command: Option<i64>,
    failed: bool,
}

impl FlightComputer {
    fn on_sample(&mut self, cx: &mut Context<Self>, from: NodeId, sample: &Sample) {
        let (source, window) = ((Sensor::KIND, cx.config().hears), cx.config().window);
        if lane::record_sample(cx, &mut self.rounds, (from, sample), source, window) {
            self.close_round(cx, sample.round);
        }
    }

    /// Closes a round and, if more than half of the inputs arrived, votes and sends a command.
    fn close_round(&mut self, cx: &mut Context<Self>, round: u64) {
        let config = cx.config();
        let samples = lane::close_round(cx, &mut self.rounds, round, (Sensor::KIND, config.hears));
        let Some((samples, expected)) = samples else { return cx.measure("no command", 1) };
        let tolerance = Tolerance { apart: i64::from(config.apart), rounds: config.strikes };
        self.pitch = vote(config.rule, &samples, expected, &mut self.monitor, tolerance);
        let Some(pitch) = self.pitch else { return cx.measure("no command", 1) };
        let target = to_millidegrees(config.wish);
        let correct_command = control_law(target, pitch);
        let has_flaw = config.designs == SoftwareDiversity::Alike || protocol::lane(cx.id()) == 0;
        let flaw_triggered = has_flaw && config.flaw_above > 0.0 && pitch > to_millidegrees(config.flaw_above);
        let command = match config.fault {
            _ if self.failed => MAX_DEFLECTION,
            ComputerFault::HardOver => MAX_DEFLECTION,
            ComputerFault::Reversed => -correct_command,
            ComputerFault::None if flaw_triggered => -correct_command,
            ComputerFault::None => correct_command,
        };
        if flaw_triggered && command != correct_command {
            cx.measure("flawed", 1);
        }
        self.command = Some(command);
        let missing = expected.saturating_sub(samples.len()) as u32;
        let faulty = self.is_faulty(config);
        cx.emit(Event::Flight(FlightEvent::Commanded { round, wish: target, pitch, command, missing, broken: faulty }));
        let own_group = cx.template();
        for peer in cx.peers().iter().filter(|peer| peer.template > own_group && peer.kind == Actuator::KIND) {
            cx.send(peer.id, Sample { round, value: command }.into());
        }
    }

    pub(super) fn is_faulty(&self, config: &FlightComputerConfig) -> bool {
        self.failed || config.fault != ComputerFault::None
    }
}

fn to_millidegrees(degrees: f64) -> i64 {
    (degrees * 1_000.0) as i64
}

impl Component for FlightComputer {
    type Message = Message;
    type Config = FlightComputerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        lane::schedule_wear_out(cx, cx.config().life, false);
        FlightComputer {
            rounds: RoundBuffer::default(),
            monitor: MidValueSelector::default(),
            pitch: None,
            command: None,
            failed: false,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Sample(sample) => self.on_sample(cx, from, &sample),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Round(round) => self.close_round(cx, round),
            Timer::WearOut => lane::wear_out(cx, &mut self.failed),
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        lane::schedule_wear_out(cx, cx.config().life, self.failed);
    }

    fn look(&self, config: &FlightComputerConfig) -> Appearance {
        let degrees = |value: Option<i64>| value.map_or("none".to_owned(), super::protocol::degrees);
        let mut lines = vec![("voted pitch", degrees(self.pitch)), ("command", degrees(self.command))];
        lines.extend(self.monitor.excluded().iter().map(|sensor| ("excluded", sensor.to_string())));
        let outside_envelope = self.pitch.is_some_and(|pitch| pitch.abs() > MAX_SAFE_PITCH);
        Appearance {
            role: self.role(config).displayed().into(),
            ready: !self.is_faulty(config) && !outside_envelope,
            lines,
            ..Appearance::default()
        }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        timer.name()
    }
}

impl FormattedRole for FlightComputer {
    fn role(&self, config: &FlightComputerConfig) -> Phrase {
        match self.command {
            _ if self.is_faulty(config) => phrase!("faulty"),
            Some(command) => phrase!("command {}", super::protocol::degrees(command)),
            None => phrase!("waiting"),
        }
    }
}

impl ComponentKind for FlightComputer {
    const KIND: &'static str = "flight-computer";
    const TITLE: &'static str = "Flight computer";
    const ABOUT: &'static str = "Votes on the sensors' pitch samples and computes an elevator command.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["sensor", "actuator"];
    const METRICS: &'static [Metric] =
        &[Metric::count("no command"), Metric::count("flawed"), Metric::count("worn out")];
    const EVENTS: &'static [&'static str] = &["commanded"];
    fn machine() -> Machine {
        Machine { service: Dist::Constant(Micros::ms(1)), ..Machine::default() }
    }
}
