//! A phone that moves along the road, measures signal strengths, attaches to a tower, and makes and receives calls.

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, Micros, NodeId, Table, Time, Work};

use super::protocol::{
    A3, APART, DROWNED, Message as Cellular, Strengths, Told, distance, shadow, strength, strongest,
};
use super::tower::Tower;

/// The time without a beacon after which a tower counts as out of range.
const BEACON_TIMEOUT: Micros = Micros::ms(1_300);
/// The time without a usable serving tower after which a call is dropped (T310). It also spaces tracking area
/// updates.
const LOST: Micros = Micros::secs(1);
/// The margin by which another tower must be stronger for an idle phone to reselect, in thousandths of a decibel.
const RESELECT: i64 = 3_000;
/// The interval between periodic measurement reports during a call. A3 reports repeat twice as often.
const REPORT_INTERVAL: Micros = Micros::ms(800);
/// The interval between an idle phone's periodic tracking area updates (T3412, about an hour in real networks).
const PERIODIC: Micros = Micros::secs(30);
/// A handover back to the previous tower within this time counts as ping-pong.
const PING_PONG: Micros = Micros::secs(4);

crate::config! {
    /// Settings of a phone.
    pub struct PhoneConfig {
        /// Mean speed of the phones, in m/s.
        speed: f64 = 30.0, in 0.0, 100.0, "m/s";
        /// Margin by which a neighboring tower's signal must exceed the serving tower's for a handover, in dB.
        hysteresis: f64 = 3.0, in 0.0, 30.0, "dB";
        /// Time for which the hysteresis margin must be exceeded before the phone sends a measurement report.
        trigger: Micros = Micros::ms(400), in 0, 10, "";
        /// Standard deviation of shadow fading, in dB; 0 for none.
        shadows: f64 = 3.0, in 0.0, 15.0, "dB";
        /// Mean rate of outgoing calls, per second.
        rate: f64 = 0.04, in 0.0, 10.0, "1/s";
        /// Mean call duration (exponentially distributed).
        talk: Micros = Micros::secs(15), in 0.1, 3600, "";
        /// Interval between signal strength measurements.
        measures: Micros = Micros::ms(200), in 0.01, 10, "";
        /// Location updates on entering another tracking area. Without them, the core pages the wrong area.
        updates: bool = true, in 0, 0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Measures the signal strengths.
    Measure,
    /// Starts an outgoing call.
    Call,
    Asking,
    Talked,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Stage {
    Idle,
    Asking,
    Talking,
}

#[derive(Clone, Debug, Hash)]
pub struct Phone {
    /// The position along the road, in millimeters.
    pub(super) place: i64,
    /// The velocity, in thousandths of the configured speed. Negative values move backward.
    pace: i64,
    /// The time and tracking area of each tower's last beacon.
    heard: Table<NodeId, (Time, u32)>,
    shadows: Table<NodeId, i64>,
    pub(super) tower: Option<NodeId>,
    pub(super) stage: Stage,
    a3: A3,
    drowned: Option<Time>,
    reported: Time,
    /// The tracking area that the core last confirmed.
    known: Option<u32>,
    last_update: Time,
    /// The source and time of this call's last handover, to detect ping-pong.
    left: Option<(NodeId, Time)>,
}

impl Phone {
    fn next(cx: &mut Context<Self>) {
        let unit = cx.load_rng().unit();
        if cx.config().rate > 0.0 {
            cx.set(Timer::Call, Micros::from_f64(-libm::log(1.0 - unit) * 1e6 / cx.config().rate));
        } else {
            cx.cancel(&Timer::Call);
        }
    }

    /// Moves the phone and returns the new signal strengths. Consumes 4 random numbers per tower.
    fn strengths(&mut self, cx: &mut Context<Self>) -> Strengths {
        let config = cx.config();
        let towers: Vec<NodeId> = cx.peers_of(Tower::KIND).collect();
        let moved = (config.speed * config.measures.0 as f64 / 1e6) as i64 * self.pace;
        self.place = (self.place + moved).rem_euclid(APART * towers.len().max(1) as i64);
        let now = cx.now();
        let mut strengths = Strengths::new();
        for (index, tower) in towers.iter().enumerate() {
            let before = self.shadows.get(tower).copied().unwrap_or(0);
            let shade = shadow(before, moved, config.shadows, cx.rng());
            self.shadows.insert(*tower, shade);
            if self.heard.get(tower).is_some_and(|(at, _)| now.since(*at) <= BEACON_TIMEOUT) {
                let far = distance(self.place, APART * index as i64, towers.len());
                strengths.insert(*tower, strength(far) + shade);
            }
        }
        strengths
    }

    fn measure(&mut self, cx: &mut Context<Self>) {
        let strengths = self.strengths(cx);
        cx.set(Timer::Measure, cx.config().measures);
        match (self.stage, self.tower) {
            (Stage::Talking, Some(tower)) => self.report_or_drop(cx, tower, &strengths),
            (Stage::Idle, _) => self.reselect(cx, &strengths),
            _ => {}
        }
    }

    /// Sends measurement reports during a call, or drops the call if the signal is lost. The tower decides on
    /// handovers.
    fn report_or_drop(&mut self, cx: &mut Context<Self>, tower: NodeId, strengths: &Strengths) {
        let (now, config) = (cx.now(), cx.config());
        let own = strengths.get(&tower).copied();
        let drowned = strongest(strengths).is_none_or(|(_, best)| own.is_none_or(|own| best > own + DROWNED));
        let since = if drowned { Some(self.drowned.unwrap_or(now)) } else { None };
        self.drowned = since;
        if since.is_some_and(|since| now.since(since) >= LOST) {
            cx.fact(Fact::Cellular(Told::Dropped { from: tower }));
            cx.measure("dropped", 1);
            return self.idle(cx);
        }
        let hysteresis = (config.hysteresis * 1_000.0) as i64;
        let better = self.a3.measure(now, tower, strengths, hysteresis, config.trigger);
        let quiet = now.since(self.reported);
        // Report a better tower sooner, and repeat the report until a handover happens.
        if quiet >= REPORT_INTERVAL || better.is_some() && quiet >= Micros(REPORT_INTERVAL.0 / 2) {
            self.reported = now;
            cx.send(tower, Cellular::MeasurementReport { better }.into());
        }
    }

    /// Selects a tower while idle, and sends a tracking area update if one is due.
    fn reselect(&mut self, cx: &mut Context<Self>, strengths: &Strengths) {
        let Some((best, best_strength)) = strongest(strengths) else { return self.tower = None };
        let own = self.tower.and_then(|tower| strengths.get(&tower));
        if own.is_none_or(|own| best_strength > *own + RESELECT) {
            self.tower = Some(best);
        }
        let Some(tower) = self.tower else { return };
        let area = self.heard.get(&tower).map(|(_, area)| *area);
        let (Some(area), now) = (area, cx.now()) else { return };
        let quiet = now.since(self.last_update);
        let news = self.known != Some(area) || quiet >= PERIODIC;
        let update = self.known.is_none() || news && cx.config().updates;
        if update && quiet >= LOST {
            self.last_update = now;
            cx.measure("location updates", 1);
            cx.send(tower, Cellular::TrackingAreaUpdate { phone: cx.id(), area }.into());
        }
    }

    fn idle(&mut self, cx: &mut Context<Self>) {
        self.stage = Stage::Idle;
        self.a3.clear();
        self.drowned = None;
        cx.cancel(&Timer::Talked);
        cx.cancel(&Timer::Asking);
    }

    fn request_channel(&mut self, cx: &mut Context<Self>, paged: bool) {
        let Some(tower) = self.tower.filter(|_| self.stage == Stage::Idle) else { return };
        self.stage = Stage::Asking;
        cx.measure("calls", 1);
        cx.send(tower, Cellular::ConnectionRequest { paged }.into());
        cx.set(Timer::Asking, Micros::secs(2));
    }

    fn hand_over(&mut self, cx: &mut Context<Self>, from: NodeId, target: NodeId) {
        let now = cx.now();
        if self.left.is_some_and(|(before, at)| before == target && now.since(at) <= PING_PONG) {
            cx.measure("ping-pong", 1);
        }
        self.left = Some((from, now));
        self.tower = Some(target);
        self.a3.clear();
        self.drowned = None;
        self.reported = now;
        cx.measure("handovers", 1);
        cx.fact(Fact::Cellular(Told::HandedOver { from, to: target }));
        cx.send(target, Cellular::ReconfigurationComplete.into());
    }
}

impl Component for Phone {
    type Message = Message;
    type Config = PhoneConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let round = APART as u64 * cx.peers_of(Tower::KIND).count().max(1) as u64;
        let (place, pace, forwards) = (cx.rng().below(round), cx.rng().below(600) as i64 + 700, cx.rng().below(2) == 0);
        cx.set(Timer::Measure, cx.config().measures);
        Phone::next(cx);
        Phone {
            place: place as i64,
            pace: if forwards { pace } else { -pace },
            heard: Table::new(),
            shadows: Table::new(),
            tower: None,
            stage: Stage::Idle,
            a3: A3::default(),
            drowned: None,
            reported: Time::ZERO,
            known: None,
            last_update: Time::ZERO,
            left: None,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Cellular(message) = message else { return crate::common::not_understood(cx, from, &message) };
        let serves = self.tower == Some(from);
        match message {
            Cellular::Beacon { area } => self.heard.insert(from, (cx.now(), area)),
            Cellular::ConnectionSetup if serves && self.stage == Stage::Asking => {
                self.stage = Stage::Talking;
                self.reported = cx.now();
                self.left = None;
                cx.cancel(&Timer::Asking);
                let unit = cx.load_rng().unit();
                let talk = Micros::from_f64(-libm::log(1.0 - unit) * cx.config().talk.0 as f64);
                cx.set(Timer::Talked, talk);
            }
            Cellular::ConnectionSetup if !(serves && self.stage == Stage::Talking) => {
                cx.send(from, Cellular::ConnectionRelease.into());
            }
            Cellular::ConnectionReject if self.stage == Stage::Asking => {
                cx.measure("blocked", 1);
                self.idle(cx);
            }
            Cellular::ConnectionReconfiguration { target } if serves && self.stage == Stage::Talking => {
                self.hand_over(cx, from, target);
            }
            Cellular::ConnectionRelease if serves && self.stage == Stage::Talking => {
                cx.fact(Fact::Cellular(Told::Dropped { from }));
                cx.measure("dropped", 1);
                self.idle(cx);
            }
            Cellular::Paging { phone } if phone == cx.id() && serves => self.request_channel(cx, true),
            Cellular::TrackingAreaUpdateAccept { area, .. } => self.known = Some(area),
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Measure => self.measure(cx),
            Timer::Call => {
                Phone::next(cx);
                self.request_channel(cx, false);
            }
            Timer::Asking => {
                cx.measure("unanswered", 1);
                self.idle(cx);
            }
            Timer::Talked => {
                if let Some(tower) = self.tower {
                    cx.send(tower, Cellular::ConnectionRelease.into());
                }
                cx.measure("ended well", 1);
                self.idle(cx);
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        Phone::next(cx);
    }

    fn look(&self, _: &PhoneConfig) -> Look {
        let kilometres = tr!("{}.{:02} km", self.place / APART, self.place % APART / 10_000);
        let (word, at) = match (self.stage, self.tower) {
            (_, None) => ("no signal", String::new()),
            (Stage::Idle, Some(tower)) => ("idle", format!("{tower}")),
            (Stage::Asking, Some(tower)) => ("connecting", format!("{tower}")),
            (Stage::Talking, Some(tower)) => ("in a call", format!("{tower}")),
        };
        let lines = vec![("position", kilometres), ("serving tower", at)];
        Look {
            role: word.into(),
            ready: self.tower.is_some(),
            star: self.stage == Stage::Talking,
            lines,
            ..Look::default()
        }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Measure => "signal measurement",
            Timer::Call => "next call",
            Timer::Asking => "connection timeout",
            Timer::Talked => "end of call",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Phone {
    const KIND: &'static str = "phone";
    const TITLE: &'static str = "Mobile phone";
    const ABOUT: &'static str =
        "Moves along a ring road, selects the tower with the strongest signal, and makes and receives calls.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["tower"];
    const METRICS: &'static [Metric] = &[
        Metric::count("calls"),
        Metric::count("blocked"),
        Metric::count("dropped"),
        Metric::count("unanswered"),
        Metric::count("ended well"),
        Metric::count("handovers"),
        Metric::count("ping-pong"),
        Metric::count("location updates"),
    ];
    const EVENTS: &'static [&'static str] = &["dropped", "handed-over"];
}
