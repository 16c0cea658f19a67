//! The brain, which consumes oxygen and sugar like any organ and controls ventilation based on carbon dioxide.
//!
//! The control signal is 75% carbon dioxide in brain tissue, which lags the blood by about a minute, and 25% arterial
//! carbon dioxide. Low oxygen adds to it (Guyton and Hall, chapter 42). During exercise, feedforward from the muscles
//! raises ventilation before their carbon dioxide arrives.

use std::collections::VecDeque;

use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, Micros, NodeId, Work};

use super::lungs::Lungs;
use super::metabolism::{self, Keeper, Vessels};
use super::protocol::{CARBON_AIM, Content, Message as Body, Substance, Tissue, carbon_pressure};

/// The interval between metabolism steps.
const STEP: Micros = Micros::secs(1);
/// The alveolar ventilation at rest and its maximum, in ml/min.
const REST_VENTILATION: f64 = 4_200.0;
const MAX_VENTILATION: f64 = 100_000.0;
/// How far the carbon dioxide pressure in brain tissue exceeds that in blood at rest, in mmHg.
const ABOVE: f64 = 8.0;
/// The blood oxygen level in ml/l below which ventilation rises, and the rise in ml/min per missing ml/l.
const HYPOXIA_THRESHOLD: f64 = 165.0;
const HYPOXIA_GAIN: f64 = 300.0;
/// The venous oxygen level below which the brain faints, in ml/l.
const FAINT: f64 = 40.0;
/// The oxygen consumption at rest of the whole body and of the muscles, in ml/min.
const ALL: f64 = 250.0;
const MUSCLES: f64 = 50.0;
/// The immediate share of the response to exercise, and the time constant of the remainder in seconds.
const AT_ONCE: f64 = 0.2;
const WARMUP_SECONDS: f64 = 40.0;
/// The length of the delay line, with one entry per second.
pub const LATEST: usize = 120;

crate::choice! {
    /// How the brain controls breathing.
    pub enum Breathing {
        /// The brain increases ventilation as carbon dioxide rises above its set point.
        ByCarbon = "by-carbon-dioxide",
        /// Injected bug: ventilation stays at the resting rate, whatever the carbon dioxide level.
        Fixed = "always-the-same",
    }
}

crate::config! {
    /// Settings of the brain.
    pub struct BrainConfig {
        /// Oxygen consumption, in ml/min.
        oxygen: u32 = 50, in 0, 1000, "ml/min";
        /// Sugar consumption, in mg/min.
        sugar: u32 = 80, in 0, 1000, "mg/min";
        /// Blood flow at rest, in ml/min.
        flow: u32 = 700, in 10, 5000, "ml/min";
        /// Control of ventilation: carbon dioxide feedback or a fixed rate.
        breathing: Breathing = Breathing::ByCarbon, in 0, 0, "";
        /// Extra ventilation per mmHg of carbon dioxide above the set point, in ml/min.
        gain: u32 = 2000, in 0, 50000, "ml/min";
        /// Delay between measuring carbon dioxide and adjusting ventilation.
        delay: Micros = Micros::secs(5), in 0, 119, "";
        /// Feedforward control, which increases ventilation as soon as the muscles start working.
        foresees: bool = true, in 0, 0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Live,
    /// Reports the ledger and requests blood flow.
    Books,
}

#[derive(Clone, Debug, Hash)]
pub struct Brain {
    tissue: Tissue,
    keeper: Keeper,
    vessels: Vessels,
    /// The latest arterial levels: oxygen in ml/l, carbon dioxide in thousandths of a mmHg, and sugar and urea in mg/l.
    pub(super) blood: [i64; 4],
    /// The delay line: the ventilation requested above rest in each recent second, oldest first, in ml/min.
    wanted: VecDeque<i64>,
    /// The muscles' oxygen consumption and its smoothed value, in ml/min.
    effort: u32,
    warmed: u32,
    ventilation: u32,
}

impl Brain {
    pub(super) fn fainted(&self) -> bool {
        self.tissue.concentration(Substance::Oxygen) < FAINT
    }

    fn metabolize(&mut self, cx: &mut Context<Self>) {
        let config = cx.config();
        metabolism::burn(&mut self.tissue, &mut self.keeper, u64::from(config.oxygen) * 1_000 / 60);
        let sugar = self.tissue.content.take(Substance::Sugar, u64::from(config.sugar) * 1_000 / 60);
        self.keeper.used(Substance::Sugar, sugar);
        let tissue = carbon_pressure(self.tissue.concentration(Substance::Carbon)) - ABOVE - CARBON_AIM;
        let blood = self.blood[1] as f64 / 1e3 - CARBON_AIM;
        let thin = (HYPOXIA_THRESHOLD - self.blood[0] as f64).max(0.0);
        let wanted = f64::from(config.gain) * (0.75 * tissue + 0.25 * blood) + HYPOXIA_GAIN * thin;
        if self.wanted.len() >= LATEST {
            self.wanted.pop_front();
        }
        self.wanted.push_back(wanted as i64);
        let late = (config.delay.0 / STEP.0) as usize;
        let heard = self.wanted.len().checked_sub(1 + late).and_then(|index| self.wanted.get(index));
        // Part of the response to exercise is immediate, and the rest builds up gradually.
        let (effort, warmed) = (f64::from(self.effort), f64::from(self.warmed));
        self.warmed = (warmed + (effort - warmed) / WARMUP_SECONDS).max(0.0) as u32;
        let works = if config.foresees { AT_ONCE * effort + (1.0 - AT_ONCE) * warmed } else { 0.0 };
        let foreseen = (works - MUSCLES).max(0.0) * REST_VENTILATION / ALL;
        let reacts = match config.breathing {
            Breathing::ByCarbon => foreseen + heard.copied().unwrap_or(0) as f64,
            Breathing::Fixed => 0.0,
        };
        self.ventilation = (REST_VENTILATION + reacts).clamp(0.0, MAX_VENTILATION) as u32;
        if !self.fainted()
            && let Some(lungs) = cx.peers_of(Lungs::KIND).next()
        {
            cx.send(lungs, Body::Breathe { air: self.ventilation }.into());
        }
        cx.set(Timer::Live, STEP);
    }

    fn report(&mut self, cx: &mut Context<Self>) {
        let holds = self.tissue.concentration(Substance::Oxygen);
        let flow = cx.config().flow;
        self.vessels.adjust(holds, 120.0, flow, 2 * flow);
        if let Some(heart) = metabolism::heart(cx) {
            cx.send(heart, Body::Need { flow: self.vessels.flow }.into());
        }
        // There is nothing to report until the first blood arrives.
        if self.blood[2] > 0 {
            cx.measure("oxygen that leaves the brain", holds as u64);
            let [oxygen, carbon, sugar, urea] = self.blood.map(|value| value.max(0) as u64);
            cx.measure("oxygen in blood", oxygen);
            cx.measure("carbon dioxide pressure", (carbon + 500) / 1_000);
            cx.measure("sugar in blood", sugar);
            cx.measure("urea in blood", urea);
        }
        let holds = self.tissue.content;
        self.keeper.tell(cx, holds);
        cx.set(Timer::Books, metabolism::EVERY);
    }

    fn sense(&mut self, microlitres: u64, content: &Content) {
        let litre = |what| content.concentration(what, microlitres);
        let carbon = carbon_pressure(litre(Substance::Carbon)) * 1e3;
        self.blood = [litre(Substance::Oxygen), carbon, litre(Substance::Sugar), litre(Substance::Urea)]
            .map(|value| value as i64);
    }
}

impl Component for Brain {
    type Message = Message;
    type Config = BrainConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut brain = Brain {
            tissue: Tissue::new(150, 900, 300),
            keeper: Keeper::default(),
            vessels: Vessels { flow: cx.config().flow },
            blood: [195, (CARBON_AIM * 1e3) as i64, 0, 0],
            wanted: VecDeque::new(),
            effort: 0,
            warmed: 0,
            ventilation: REST_VENTILATION as u32,
        };
        // Start in the resting steady state.
        let rest = 480.0 + 8.0 * ABOVE;
        let more = (rest * 900.0) as u64;
        let has = brain.tissue.content.get(Substance::Carbon);
        if more > has {
            brain.tissue.content.add(Substance::Carbon, more - has);
        }
        brain.keeper.begin(brain.tissue.content);
        brain.report(cx);
        cx.set(Timer::Live, STEP);
        brain
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Body(Body::Blood { microlitres, content }) => {
                if microlitres > 0 {
                    self.sense(microlitres, &content);
                }
                let heart = metabolism::heart(cx);
                metabolism::pass(cx, &mut self.tissue, &mut self.keeper, microlitres, &content, heart);
            }
            Message::Body(Body::Effort { oxygen }) => self.effort = oxygen,
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Live => self.metabolize(cx),
            Timer::Books => self.report(cx),
        }
    }

    fn look(&self, _: &BrainConfig) -> Look {
        let lines = vec![
            ("requested ventilation", tr!("{} ml/min", self.ventilation)),
            ("oxygen in blood", tr!("{} ml/l", self.blood[0])),
            ("carbon dioxide in blood", tr!("{} mmHg", self.blood[1] / 1_000)),
            ("sugar in blood", tr!("{} mg/l", self.blood[2])),
            ("urea in blood", tr!("{} mg/l", self.blood[3])),
        ];
        let role = if self.fainted() { "has fainted" } else { "awake" };
        Look { role: role.into(), star: false, ready: !self.fainted(), lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Live => "metabolism",
            Timer::Books => "balance report",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Brain {
    const KIND: &'static str = "brain";
    const TITLE: &'static str = "Brain";
    const ABOUT: &'static str = "Consumes oxygen and sugar, and controls breathing based on the carbon dioxide level.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["heart", "lungs", "organ"];
    const METRICS: &'static [Metric] = &[
        Metric::amount("oxygen that leaves the brain", "ml/l"),
        Metric::amount("oxygen in blood", "ml/l"),
        Metric::amount("carbon dioxide pressure", "mmHg"),
        Metric::amount("sugar in blood", "mg/l"),
        Metric::amount("urea in blood", "mg/l"),
    ];
    const EVENTS: &'static [&'static str] = &["books"];
    const ROLES: Option<&'static [&'static str]> = Some(&["has fainted", "awake"]);
}
