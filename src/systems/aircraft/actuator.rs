//! One of several actuators that move the same control surface. Each round, it votes on the commands of the upstream
//! flight computers and moves to the selected position.

use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FormattedRole, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Dist, Machine, Micros, NodeId};
use crate::systems::voting::protocol::{MidValueSelector, Sample, Tolerance, VotingRule, vote};

use super::airframe::Airframe;
use super::flight_computer::FlightComputer;
use super::lane::{self, InputSelection, Timer};
use super::protocol::{FlightEvent, MAX_DEFLECTION, RoundBuffer, degrees};

crate::choice! {
    /// An actuator's failure mode.
    pub enum ActuatorFault {
        /// The actuator works correctly.
        None = "none",
        /// The actuator stays at its last position.
        Jammed = "jammed",
        /// The actuator moves to full deflection, whatever the command.
        HardOver = "hard-over",
    }
}

crate::config! {
    /// Settings of an actuator.
    pub struct ActuatorConfig {
        /// Voting rule for the computers' commands. The mean does not mask faults.
        rule: VotingRule = VotingRule::Median;
        /// Computers whose commands the actuator uses. With own-lane, a faulty computer disables its whole lane.
        hears: InputSelection = InputSelection::All;
        /// Time to wait for the remaining commands after the first command of a round arrives.
        window: Micros = Micros::ms(200), in 0.0, 3600;
        /// Injected failure mode.
        fault: ActuatorFault = ActuatorFault::None;
        /// Mean time until a permanent hard-over failure (exponentially distributed); 0 disables wear-out.
        life: Micros = Micros::ZERO, in 0, 31536000;
    }
}

#[derive(Clone, Debug, Hash)]
pub struct Actuator {
    rounds: RoundBuffer,
    pub(super) position: i64,
    failed: bool,
}

impl Actuator {
    fn on_sample(&mut self, cx: &mut Context<Self>, from: NodeId, sample: &Sample) {
        let (source, window) = ((FlightComputer::KIND, cx.config().hears), cx.config().window);
        if lane::record_sample(cx, &mut self.rounds, (from, sample), source, window) {
            self.close_round(cx, sample.round);
        }
    }

    fn close_round(&mut self, cx: &mut Context<Self>, round: u64) {
        let config = cx.config();
        let commands = lane::close_round(cx, &mut self.rounds, round, (FlightComputer::KIND, config.hears));
        let Some((commands, expected)) = commands else { return cx.measure("no push", 1) };
        let tolerance = Tolerance { apart: MAX_DEFLECTION, rounds: 0 };
        let selected = vote(config.rule, &commands, expected, &mut MidValueSelector::default(), tolerance);
        let Some(selected) = selected else { return cx.measure("no push", 1) };
        self.position = match config.fault {
            _ if self.failed => MAX_DEFLECTION,
            ActuatorFault::HardOver => MAX_DEFLECTION,
            ActuatorFault::Jammed => self.position,
            ActuatorFault::None => selected.clamp(-MAX_DEFLECTION, MAX_DEFLECTION),
        };
        let (position, faulty) = (self.position, self.is_faulty(config));
        let missing = expected.saturating_sub(commands.len()) as u32;
        cx.emit(Event::Flight(FlightEvent::Pushed { round, position, missing, broken: faulty }));
        for airframe in cx.peers_of(Airframe::KIND) {
            cx.send(airframe, Sample { round, value: position }.into());
        }
    }

    fn is_faulty(&self, config: &ActuatorConfig) -> bool {
        self.failed || config.fault != ActuatorFault::None
    }
}

impl Component for Actuator {
    type Message = Message;
    type Config = ActuatorConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        lane::schedule_wear_out(cx, cx.config().life, false);
        Actuator { rounds: RoundBuffer::default(), position: 0, failed: false }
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

    fn look(&self, config: &ActuatorConfig) -> Appearance {
        let faulty = self.is_faulty(config);
        let lines = vec![("position", degrees(self.position))];
        Appearance { role: self.role(config).displayed().into(), ready: !faulty, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        timer.name()
    }
}

impl FormattedRole for Actuator {
    fn role(&self, config: &ActuatorConfig) -> Phrase {
        if self.is_faulty(config) { phrase!("faulty") } else { phrase!("position {}", degrees(self.position)) }
    }
}

impl ComponentKind for Actuator {
    const KIND: &'static str = "actuator";
    const TITLE: &'static str = "Actuator";
    const ABOUT: &'static str = "Votes on the flight computers' commands and moves a shared control surface.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["flight-computer", "airframe"];
    const METRICS: &'static [Metric] = &[Metric::count("no push"), Metric::count("worn out")];
    const EVENTS: &'static [&'static str] = &["pushed"];
    fn machine() -> Machine {
        Machine { service: Dist::Constant(Micros::ms(1)), ..Machine::default() }
    }
}
