//! A generic organ, which consumes oxygen and sugar from the blood and performs one function for the body.

use crate::model::{Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, Micros, NodeId, Work};

use super::brain::Brain;
use super::metabolism::{self, Keeper, Vessels};
use super::protocol::{Content, Message as Body, Substance, Tissue};

/// The interval between metabolism steps.
const STEP: Micros = Micros::ms(250);
/// The number of steps per minute.
const STEPS: f64 = 240.0;
/// The blood sugar set point, in mg/l.
pub const SUGAR_AIM: f64 = 900.0;
/// The sugar stored per mg/l above the set point (insulin) and released per mg/l below it (glucagon), in mg/min.
const INSULIN: f64 = 1.9;
const GLUCAGON: f64 = 8.0;
/// The liver's share of sugar storage. The muscles take the rest.
const LIVER: f64 = 0.67;
/// The liver's maximum sugar release, in mg/min.
const RELEASE: f64 = 1_500.0;
/// The gut's sugar absorption in mg/min, and the muscles' sugar use in mg per ml of oxygen above rest.
const TAKEN_UP: f64 = 1_000.0;
const FUEL: f64 = 0.4;
/// The muscles' oxygen consumption at rest, in ml/min.
const AT_REST: u32 = 50;
/// The venous urea level above which a kidney increases its clearance, in mg/l.
const UREA_THRESHOLD: f64 = 118.0;

crate::choice! {
    /// An organ's function.
    pub enum Part {
        /// Generic tissue only consumes oxygen and sugar.
        Tissue = "tissue",
        /// Muscles consume more oxygen and sugar during exercise.
        Muscles = "muscles",
        /// The gut absorbs sugar from a meal.
        Gut = "gut",
        /// The liver stores and releases sugar, and produces urea.
        Liver = "liver",
        /// A kidney removes urea from the blood.
        Kidney = "kidney",
        /// The pancreas measures blood sugar and sends insulin or glucagon to the liver and muscles.
        Pancreas = "pancreas",
    }
}

crate::choice! {
    /// How an organ controls its blood flow.
    pub enum Opens {
        /// The organ widens its blood vessels when it needs more oxygen.
        AsNeeded = "as-needed",
        /// Injected bug: blood flow stays constant, whatever the oxygen demand.
        Fixed = "fixed",
    }
}

crate::config! {
    /// Settings of an organ.
    pub struct OrganConfig {
        /// Function of the organ.
        part: Part = Part::Tissue, in 0, 0, "";
        /// Oxygen demand, in ml/min.
        oxygen: u32 = 45, in 0, 10000, "ml/min";
        /// Sugar consumption at rest, in mg/min.
        sugar: u32 = 10, in 0, 10000, "mg/min";
        /// Volume of blood in the organ, in ml.
        blood: u32 = 200, in 10, 10000, "ml";
        /// Volume of water in which the organ's sugar is dissolved, in ml.
        water: u32 = 1000, in 10, 50000, "ml";
        /// Blood flow at rest, in ml/min.
        flow: u32 = 900, in 10, 25000, "ml/min";
        /// Maximum blood flow, in ml/min.
        most: u32 = 3000, in 10, 25000, "ml/min";
        /// Target oxygen content of outflowing blood, in ml/l. Below it, the organ widens its vessels.
        aims: u32 = 50, in 1, 200, "ml/l";
        /// Control of blood flow: regulated by oxygen demand, or fixed.
        opens: Opens = Opens::AsNeeded, in 0, 0, "";
        /// gut: Sugar eaten, in g.
        meal: u32 = 0, in 0, 1000, "g";
        /// liver: Initial sugar store, in g.
        store: u32 = 100, in 0, 1000, "g";
        /// liver: Urea production, in mg/min.
        urea: u32 = 136, in 0, 10000, "mg/min";
        /// kidney: Volume of blood cleared of urea, in ml/min.
        clears: u32 = 570, in 0, 10000, "ml/min";
        /// kidney: Extra clearance available on demand, as a fraction of the normal clearance; 0 for no reserve.
        reserve: f64 = 0.4, in 0.0, 4.0, "";
        /// pancreas: Secretion of insulin and glucagon. Without it, blood sugar is unregulated.
        tells: bool = true, in 0, 0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Live,
    /// Reports the ledger and requests blood flow.
    Books,
}

#[derive(Clone, Debug, Hash)]
pub struct Organ {
    pub(super) tissue: Tissue,
    keeper: Keeper,
    vessels: Vessels,
    /// The sugar stored in the liver or not yet absorbed by the gut, in µg.
    store: u64,
    /// The last value of the `meal` parameter, to detect changes.
    meal: u32,
    /// The latest hormone signal: the sugar to store, in mg/min.
    hormone: i32,
    /// The oxygen deficit in the last step, in µl.
    pub(super) short: u64,
}

impl Organ {
    fn metabolize(&mut self, cx: &mut Context<Self>) {
        let config = cx.config();
        let step = |minute: f64| (minute * 1e3 / STEPS).max(0.0) as u64;
        let short = metabolism::burn(&mut self.tissue, &mut self.keeper, step(f64::from(config.oxygen)));
        self.short = short;
        if short > 0 && metabolism::heart(cx).is_some() {
            cx.measure("oxygen short", short);
        }
        let work = f64::from(config.oxygen.saturating_sub(AT_REST));
        let hormone = f64::from(self.hormone);
        let mut uses = f64::from(config.sugar);
        match config.part {
            Part::Muscles => uses += FUEL * work + (1.0 - LIVER) * hormone.max(0.0),
            Part::Gut => {
                let taken = step(TAKEN_UP).min(self.store);
                self.store -= taken;
                self.keeper.made(Substance::Sugar, taken);
                self.tissue.content.add(Substance::Sugar, taken);
            }
            Part::Liver => self.keep_sugar(cx, hormone),
            Part::Kidney => {
                let litre = self.tissue.concentration(Substance::Urea);
                let clears = f64::from(config.clears) * self.effort(cx);
                let cleared = self.tissue.content.take(Substance::Urea, step(litre * clears / 1e3));
                self.keeper.used(Substance::Urea, cleared);
            }
            Part::Tissue | Part::Pancreas => {}
        }
        let used = self.tissue.content.take(Substance::Sugar, step(uses));
        self.keeper.used(Substance::Sugar, used);
        cx.set(Timer::Live, STEP);
    }

    /// Runs the liver, which releases the body's resting sugar demand, adjusted by hormones, and produces urea.
    fn keep_sugar(&mut self, cx: &mut Context<Self>, hormone: f64) {
        let release = (140.0 - if hormone > 0.0 { LIVER * hormone } else { hormone }).min(RELEASE);
        let amount = (release.abs() * 1e3 / STEPS) as u64;
        if release >= 0.0 {
            let amount = amount.min(self.store);
            self.store -= amount;
            self.keeper.made(Substance::Sugar, amount);
            self.tissue.content.add(Substance::Sugar, amount);
        } else {
            let amount = self.tissue.content.take(Substance::Sugar, amount);
            self.store += amount;
            self.keeper.used(Substance::Sugar, amount);
        }
        let urea = (f64::from(cx.config().urea) * 1e3 / STEPS) as u64;
        self.keeper.made(Substance::Urea, urea);
        self.tissue.content.add(Substance::Urea, urea);
    }

    /// Returns a kidney's workload factor, from 1 to 1 + `reserve`.
    fn effort(&self, cx: &Context<Self>) -> f64 {
        let urged = self.tissue.concentration(Substance::Urea) / UREA_THRESHOLD;
        urged.clamp(1.0, 1.0 + cx.config().reserve)
    }

    fn report(&mut self, cx: &mut Context<Self>) {
        let config = cx.config();
        if config.opens == Opens::AsNeeded {
            let holds = self.tissue.concentration(Substance::Oxygen);
            self.vessels.adjust(holds, f64::from(config.aims), config.flow, config.most);
        } else {
            self.vessels.flow = config.flow;
        }
        let flow = match config.part {
            Part::Kidney => (f64::from(self.vessels.flow) * self.effort(cx)) as u32,
            _ => self.vessels.flow,
        };
        if let Some(heart) = metabolism::heart(cx) {
            cx.send(heart, Body::Need { flow }.into());
        }
        if config.part == Part::Muscles
            && let Some(brain) = cx.peers_of(Brain::KIND).next()
        {
            cx.send(brain, Body::Effort { oxygen: config.oxygen }.into());
        }
        if config.part == Part::Pancreas && config.tells {
            let off = self.tissue.concentration(Substance::Sugar) - SUGAR_AIM;
            let store = (off * if off > 0.0 { INSULIN } else { GLUCAGON }) as i32;
            for other in cx.peers_of(Organ::KIND) {
                cx.send(other, Body::Hormone { store }.into());
            }
        }
        let holds = self.tissue.content;
        self.keeper.tell(cx, holds);
        cx.set(Timer::Books, metabolism::EVERY);
    }

    /// Passes blood on to the heart or, from the gut, to the liver if there is one.
    fn pass(&mut self, cx: &mut Context<Self>, microlitres: u64, content: &Content) {
        let liver = if cx.config().part == Part::Gut { cx.peers_of(Organ::KIND).next() } else { None };
        let next = liver.or_else(|| metabolism::heart(cx));
        metabolism::pass(cx, &mut self.tissue, &mut self.keeper, microlitres, content, next);
    }
}

impl Component for Organ {
    type Message = Message;
    type Config = OrganConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let config = cx.config();
        let tissue = Tissue::new(config.blood, config.blood, config.water);
        let stored = match config.part {
            Part::Liver => config.store,
            Part::Gut => config.meal,
            _ => 0,
        };
        let mut organ = Organ {
            tissue,
            keeper: Keeper::default(),
            vessels: Vessels { flow: config.flow },
            store: u64::from(stored) * 1_000_000,
            meal: config.meal,
            hormone: 0,
            short: 0,
        };
        organ.keeper.begin(organ.tissue.content);
        organ.report(cx);
        cx.set(Timer::Live, STEP);
        organ
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Body(Body::Blood { microlitres, content }) => self.pass(cx, microlitres, &content),
            Message::Body(Body::Hormone { store }) => self.hormone = store,
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Live => self.metabolize(cx),
            Timer::Books => self.report(cx),
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        let meal = cx.config().meal;
        if cx.config().part == Part::Gut && meal != self.meal {
            self.store = u64::from(meal) * 1_000_000;
        }
        self.meal = meal;
    }

    fn look(&self, config: &OrganConfig) -> Look {
        let litre = |what| (self.tissue.concentration(what) as u64).to_string();
        let mut lines = vec![
            ("blood flow, ml/min", self.vessels.flow.to_string()),
            ("venous oxygen, ml/l", litre(Substance::Oxygen)),
            ("sugar, mg/l", litre(Substance::Sugar)),
            ("venous urea, mg/l", litre(Substance::Urea)),
        ];
        if matches!(config.part, Part::Liver | Part::Gut) {
            lines.push(("stored sugar, g", (self.store / 1_000_000).to_string()));
        }
        let role = match config.part {
            Part::Muscles if config.oxygen > AT_REST => "exercising",
            Part::Gut if self.store > 0 => "digesting",
            Part::Liver if self.hormone > 0 => "storing sugar",
            Part::Liver => "releasing sugar",
            _ => "at rest",
        };
        let role = if self.short > 0 { "short of oxygen" } else { role };
        Look { role: role.into(), ready: self.short == 0, lines, ..Look::default() }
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

impl Placeable for Organ {
    const KIND: &'static str = "organ";
    const TITLE: &'static str = "Organ";
    const ABOUT: &'static str = "Consumes oxygen and sugar, regulates its own blood flow, and performs one function.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["heart", "brain", "organ"];
    const METRICS: &'static [Metric] = &[Metric::amount("oxygen short", "µl")];
    const EVENTS: &'static [&'static str] = &["books"];
}
