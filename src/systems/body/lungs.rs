//! The lungs. Blood equilibrates with the alveolar gas as it passes, and each breath replaces part of that gas.

use std::collections::VecDeque;

use crate::model::{ComponentKind, Family, FixedSetting, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, Time, Work};

use super::metabolism::{self, LedgerRecorder};
use super::protocol::{AlveolarGas, Content, Message as Body, Substance};

/// The breaths per minute at rest, and the alveolar volume of each in ml.
const REST_RESPIRATORY_RATE: f64 = 12.0;
const REST_BREATH_VOLUME: f64 = 350.0;
/// The requested ventilation at which a held breath breaks, in ml/min.
pub(super) const BREAKING_POINT: u32 = 15_000;
/// How long the lungs keep breathing without a signal from the brain.
const SIGNAL_TIMEOUT: Micros = Micros::secs(10);

/// The number of reporting intervals over which gas exchange is averaged.
const AVERAGING_INTERVALS: usize = 5;

crate::config! {
    /// Settings of the lungs.
    pub struct LungsConfig {
        /// Breath holding, which lasts until the brain requests 15 l/min of air.
        hold: bool = false;
        /// Volume of gas left in the lungs after exhaling, in ml.
        volume: u32 = 2400, in 100, 20000, "ml";
    }
}

pub(super) const FIXED_SETTINGS: &[FixedSetting] = &[FixedSetting::initial_state("volume")];

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Breath,
    /// Reports the ledger.
    Report,
}

#[derive(Clone, Debug, Hash)]
pub struct Lungs {
    gas: AlveolarGas,
    ledger: LedgerRecorder,
    /// The ventilation that the brain requested, in ml/min, and the time of the request.
    pub(super) requested_ventilation: Option<(u32, Time)>,
    /// The oxygen uptake (µl), carbon dioxide release (µl) and inhaled air (ml) of each recent interval, oldest first.
    history: VecDeque<[u64; 3]>,
}

/// Returns the breaths per minute for a ventilation in ml/min. Rate and depth grow by the same factor.
fn respiratory_rate(ventilation: f64) -> f64 {
    REST_RESPIRATORY_RATE * (ventilation / (REST_RESPIRATORY_RATE * REST_BREATH_VOLUME)).clamp(0.1, 25.0).sqrt()
}

impl Lungs {
    fn breathe(&mut self, cx: &mut Context<Self>) {
        let now = cx.now();
        let ventilation = self
            .requested_ventilation
            .filter(|(_, requested_at)| now.since(*requested_at) < SIGNAL_TIMEOUT)
            .map_or(0, |(air, _)| air);
        let interval_secs = 60.0 / respiratory_rate(f64::from(ventilation));
        if ventilation > 0 && !(cx.config().hold && ventilation < BREAKING_POINT) {
            let amount = f64::from(ventilation) * interval_secs / 60.0;
            let (inhaled, exhaled) = self.gas.breathe(amount);
            self.ledger.record_breath(&inhaled, &exhaled);
            self.accumulate(2, amount as u64);
            cx.measure("breaths", 1);
        }
        cx.set(Timer::Breath, Micros::from_f64(interval_secs * 1e6));
    }

    fn report(&mut self, cx: &mut Context<Self>) {
        if self.history.len() >= AVERAGING_INTERVALS {
            // Average over 10 s, because one breath at rest takes 5 s.
            let per_minute = |column: usize, divisor: u64| {
                let sum: u64 = self.history.iter().map(|interval| interval[column]).sum();
                sum * (60_000_000 / metabolism::REPORT_INTERVAL.0) / AVERAGING_INTERVALS as u64 / divisor
            };
            cx.measure("oxygen taken up", per_minute(0, 1_000));
            cx.measure("carbon dioxide given off", per_minute(1, 1_000));
            cx.measure("air a minute", per_minute(2, 1));
            self.history.pop_front();
        }
        self.history.push_back([0; 3]);
        self.ledger.emit(cx, self.gas.content);
        cx.set(Timer::Report, metabolism::REPORT_INTERVAL);
    }

    fn accumulate(&mut self, column: usize, amount: u64) {
        if let Some(interval) = self.history.back_mut() {
            interval[column] += amount;
        }
    }

    fn exchange(&mut self, cx: &mut Context<Self>, microliters: u64, content: Content) {
        self.ledger.record_inflow(&content);
        let mut outflow = content;
        self.gas.exchange(microliters, &mut outflow);
        self.accumulate(0, outflow.get(Substance::Oxygen).saturating_sub(content.get(Substance::Oxygen)));
        self.accumulate(1, content.get(Substance::Carbon).saturating_sub(outflow.get(Substance::Carbon)));
        match metabolism::linked_heart(cx) {
            Some(heart) => {
                self.ledger.record_outflow(&outflow);
                cx.send(heart, Body::Blood { microlitres: microliters, content: outflow }.into());
            }
            // Without a heart, the blood leaves the body.
            None => self.ledger.record_lost(&outflow),
        }
    }
}

impl Component for Lungs {
    type Message = Message;
    type Config = LungsConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let gas = AlveolarGas::new(cx.config().volume);
        let requested_ventilation = Some(((REST_RESPIRATORY_RATE * REST_BREATH_VOLUME) as u32, cx.now()));
        let mut lungs =
            Lungs { gas, ledger: LedgerRecorder::default(), requested_ventilation, history: VecDeque::new() };
        lungs.ledger.record_initial(lungs.gas.content);
        lungs.report(cx);
        cx.set(Timer::Breath, Micros::ms(500));
        lungs
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Body(Body::Blood { microlitres: microliters, content }) => self.exchange(cx, microliters, content),
            Message::Body(Body::Breathe { air }) => self.requested_ventilation = Some((air, cx.now())),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Breath => self.breathe(cx),
            Timer::Report => self.report(cx),
        }
    }

    fn look(&self, config: &LungsConfig) -> Appearance {
        let pressure = |substance| tr!("{} mmHg", self.gas.pressure(substance) as u64);
        let ventilation = self.requested_ventilation.map_or(0, |(air, _)| air);
        let lines = vec![
            ("alveolar oxygen", pressure(Substance::Oxygen)),
            ("alveolar carbon dioxide", pressure(Substance::Carbon)),
            ("requested ventilation", tr!("{ventilation} ml/min")),
        ];
        let is_holding = config.hold && ventilation < BREAKING_POINT;
        let role = if is_holding {
            "breath held".to_owned()
        } else {
            format!("{}/min", respiratory_rate(f64::from(ventilation)) as u64)
        };
        Appearance { role: role.into(), ready: !is_holding, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Breath => "breath",
            Timer::Report => "balance report",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for Lungs {
    const KIND: &'static str = "lungs";
    const TITLE: &'static str = "Lungs";
    const ABOUT: &'static str = "Exchange oxygen and carbon dioxide between the blood and the inhaled air.";
    const GLYPH: Glyph = Glyph::Gateway;
    const FAMILY: Family = Family::Edge;
    const TALKS_TO: &'static [&'static str] = &["heart", "brain"];
    const METRICS: &'static [Metric] = &[
        Metric::count("breaths"),
        Metric::amount("oxygen taken up", "ml/min"),
        Metric::amount("carbon dioxide given off", "ml/min"),
        Metric::amount("air a minute", "ml/min"),
    ];
    const EVENTS: &'static [&'static str] = &["books"];
}
