//! A group member that tracks the others with SWIM, all-to-all heartbeats or a φ accrual failure detector.

use std::rc::Rc;

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Disk, Lift, Look, Micros, NodeId, Work};

use super::heartbeats::{self, Heartbeats, Patience};
use super::phi;
use super::swim::{self, Event, Incarnation, News, Order, Raising, Standing, Suspicion, Swim};

crate::choice! {
    /// The failure detection algorithm.
    pub enum Detector {
        /// Each member probes one peer per period and piggybacks membership updates on pings and acks.
        Swim = "swim",
        /// Each member sends a heartbeat to every peer once per period. A fixed timeout declares a peer failed.
        Heartbeats = "heartbeats",
        /// Each member sends heartbeats, and the φ accrual detector adapts the timeout to the observed intervals.
        Phi = "phi",
    }
}

crate::choice! {
    /// The source of a member's initial membership list.
    pub enum Start {
        /// The member starts with every connected member in its list.
        Wired = "wired",
        /// The member starts with an empty list and joins through one connected member, the seed node.
        Alone = "alone",
    }
}

crate::choice! {
    /// The alignment of protocol periods across members.
    pub enum Phase {
        /// Each member starts its periods at a random offset.
        Spread = "spread",
        /// All members start their periods at the same time.
        Together = "together",
    }
}

crate::config! {
    /// The settings of a group member.
    pub struct MemberConfig {
        /// The failure detection algorithm.
        detector: Detector = Detector::Swim, in 0, 0, "";
        /// The time between probes or heartbeats.
        period: Micros = Micros::ms(500), in 0.01, 600, "";
        /// The time to wait for an ack before starting indirect probes (SWIM only).
        timeout: Micros = Micros::ms(150), in 0.001, 600, "";
        /// The number of indirect probes, k (SWIM only). With 0, one cut link can cause a false positive.
        indirect: u32 = 3, in 0, 16, "";
        /// The order in which probe targets are chosen (SWIM only).
        order: Order = Order::RoundRobin, in 0, 0, "";
        /// The reaction to a failed probe (SWIM only).
        suspicion: Suspicion = Suspicion::Suspect, in 0, 0, "";
        /// The suspicion timeout, in multiples of ⌈log₂(n + 1)⌉ periods (SWIM only).
        patience: u32 = 3, in 1, 100, "";
        /// The number of times each update is piggybacked, λ, in multiples of ⌈log₂(n + 1)⌉ (SWIM only).
        lambda: u32 = 3, in 1, 100, "";
        /// The maximum number of updates piggybacked on one message (SWIM only).
        piggyback: u32 = 6, in 1, 64, "";
        /// The rule for refuting a suspicion (SWIM only). All values except by-suspect are injected bugs.
        raising: Raising = Raising::Owner, in 0, 0, "";
        /// The mean time between attempts to contact a member declared failed (SWIM only). 0 s disables them.
        reconnect: Micros = Micros::secs(10), in 0, 3600, "";
        /// The number of periods without a heartbeat after which a peer is declared failed (heartbeats only).
        missed: u32 = 4, in 1, 1000, "";
        /// The φ at which a peer is declared failed (phi only). 8 means an estimated error probability of 10⁻⁸.
        threshold: f64 = 8.0, in 0.1, 100.0, "";
        /// The number of recent heartbeat intervals used to estimate their distribution (phi only).
        window: u32 = 100, in 2, 1000, "";
        /// The lower bound on the estimated standard deviation of heartbeat intervals (phi only).
        deviation: Micros = Micros::ms(20), in 0, 60, "";
        /// The source of the initial membership list.
        start: Start = Start::Wired, in 0, 0, "";
        /// The alignment of protocol periods across members.
        phase: Phase = Phase::Spread, in 0, 0, "";
        /// Participation in the group. Turning it off makes the member leave gracefully.
        member: bool = true, in 0, 0, "";
        /// The outage length below which declaring a peer failed violates the membership property.
        forgives: Micros = Micros::secs(1), in 0, 3600, "";
        /// The time within which all members must learn of a crash or a live peer to satisfy the membership property.
        detects: Micros = Micros::secs(30), in 0.1, 3600, "";
    }
}

impl MemberConfig {
    fn swim(&self) -> swim::Rules {
        swim::Rules {
            period: self.period,
            timeout: self.timeout,
            indirect: self.indirect,
            order: self.order,
            suspicion: self.suspicion,
            patience: self.patience,
            lambda: self.lambda,
            piggyback: self.piggyback,
            raising: self.raising,
            reconnect: self.reconnect,
        }
    }
    fn heartbeats(&self) -> heartbeats::Rules {
        let patience = match self.detector {
            Detector::Phi => Patience::Phi(self.threshold, self.window, self.deviation),
            _ => Patience::Missed(self.missed),
        };
        heartbeats::Rules { period: self.period, patience }
    }
}

/// A member's durable state: its generation, which increases with every start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Lives(u32);

impl Disk for Lives {
    type Write = u32;
    fn apply(&mut self, life: u32) {
        self.0 = self.0.max(life);
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Swim(swim::Timer),
    Heartbeats(heartbeats::Timer),
    Kept,
}

#[derive(Clone, Debug, Hash)]
pub(super) enum Way {
    Swim(Swim),
    Heartbeats(Heartbeats),
}

#[derive(Clone, Debug, Hash)]
pub struct Member {
    life: u32,
    detector: Detector,
    pub(super) way: Option<Way>,
}

type SwimPort<'c, 'a> = Lift<'c, 'a, Member, swim::Message, swim::Timer, u32>;
type BeatPort<'c, 'a> = Lift<'c, 'a, Member, heartbeats::Message, heartbeats::Timer, u32>;

fn swim_port<'c, 'a>(cx: &'c mut Context<'a, Member>) -> SwimPort<'c, 'a> {
    Lift { cx, message: Message::Swim, timer: Timer::Swim, write: |life| life }
}

fn beat_port<'c, 'a>(cx: &'c mut Context<'a, Member>) -> BeatPort<'c, 'a> {
    Lift { cx, message: Message::Heartbeats, timer: Timer::Heartbeats, write: |life| life }
}

/// Returns the name of the metric that counts retracted false positives. Each detector has its own, so that they can be
/// compared. Chen, Toueg and Aguilera ("On the Quality of Service of Failure Detectors", 2002) also weigh mistakes
/// against detection time.
fn mistake(detector: Detector) -> &'static str {
    match detector {
        Detector::Swim => "mistakes of SWIM",
        Detector::Heartbeats => "mistakes of heartbeats",
        Detector::Phi => "mistakes of φ",
    }
}

impl Member {
    fn wired(cx: &Context<Self>) -> Vec<NodeId> {
        cx.peers_of(Member::KIND).collect()
    }

    /// Joins the group and starts the configured detector.
    fn begin(&mut self, cx: &mut Context<Self>) {
        let (wired, config) = (Member::wired(cx), cx.config());
        let rng = cx.rng().below(config.period.0.max(1));
        let phase = if config.phase == Phase::Together { Micros::ZERO } else { Micros(rng) };
        let known = if config.start == Start::Wired { &wired[..] } else { &[] };
        if !known.is_empty() {
            cx.fact(Fact::Listed { nodes: Rc::from(known) });
        }
        self.detector = config.detector;
        if config.detector == Detector::Swim {
            let mut swim = Swim::new(self.life, known);
            swim.start(&mut swim_port(cx), &config.swim(), &wired, phase);
            self.way = Some(Way::Swim(swim));
        } else {
            let rules = config.heartbeats();
            let mut beats = Heartbeats::new(self.life, known, &rules);
            beats.start(&mut beat_port(cx), &rules, phase);
            self.way = Some(Way::Heartbeats(beats));
        }
        self.emit_events(cx);
    }

    fn leave(&mut self, cx: &mut Context<Self>) {
        let config = cx.config();
        match self.way.take() {
            Some(Way::Swim(mut swim)) => swim.leave(&mut swim_port(cx), &config.swim()),
            Some(Way::Heartbeats(mut beats)) => beats.leave(&mut beat_port(cx)),
            None => {}
        }
    }

    /// Emits the detector's pending outputs as events and metrics.
    fn emit_events(&mut self, cx: &mut Context<Self>) {
        let events = match &mut self.way {
            Some(Way::Swim(swim)) => swim.events(),
            Some(Way::Heartbeats(beats)) => beats.events(),
            None => Vec::new(),
        };
        for event in events {
            match event {
                Event::Believes(news, from) => Member::believes(cx, news, from),
                Event::Mistaken(_) => cx.measure(mistake(self.detector), 1),
                Event::Incarnated(incarnation) => {
                    if incarnation.life > self.life {
                        self.life = incarnation.life;
                        cx.persist(self.life, None);
                    }
                    if incarnation.number > 0 {
                        cx.measure("refuted", u64::from(incarnation.number));
                    }
                    cx.fact(Fact::Incarnated { incarnation });
                }
            }
        }
    }

    fn believes(cx: &mut Context<Self>, news: News, from: Option<NodeId>) {
        let now = cx.now().0;
        match (news.standing, from) {
            (Standing::Suspect, None) => cx.measure("suspected", now),
            (Standing::Faulty, None) => cx.measure("declared", now),
            (Standing::Faulty, Some(_)) => cx.measure("learned", now),
            _ => {}
        }
        cx.fact(Fact::Believes { node: news.node, standing: news.standing, incarnation: news.incarnation, from });
    }

    pub(super) fn rows(&self) -> Vec<News> {
        match &self.way {
            Some(Way::Swim(swim)) => swim.list().rows().collect(),
            Some(Way::Heartbeats(beats)) => beats.rows().collect(),
            None => Vec::new(),
        }
    }
}

impl Component for Member {
    type Message = Message;
    type Config = MemberConfig;
    type Disk = Lives;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Lives) -> Self {
        let life = disk.0 + 1;
        // Persist the generation before using it. Otherwise a restart could reuse it.
        cx.persist(life, Some(Timer::Kept));
        Member { life, detector: cx.config().detector, way: None }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = cx.config();
        match (message, &mut self.way) {
            (Message::Swim(message), Some(Way::Swim(swim))) => {
                swim.on_message(&mut swim_port(cx), &config.swim(), from, message);
            }
            (Message::Heartbeats(message), Some(Way::Heartbeats(beats))) => {
                beats.on_message(&mut beat_port(cx), &config.heartbeats(), from, message);
            }
            // The member has not joined yet, or has left.
            (Message::Swim(_) | Message::Heartbeats(_), None) => {}
            (other, _) => crate::common::not_understood(cx, from, &other),
        }
        self.emit_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        let (wired, config) = (Member::wired(cx), cx.config());
        match (timer, &mut self.way) {
            (Timer::Kept, None) if config.member => self.begin(cx),
            (Timer::Swim(timer), Some(Way::Swim(swim))) => {
                swim.on_timer(&mut swim_port(cx), &config.swim(), timer, &wired);
            }
            (Timer::Heartbeats(timer), Some(Way::Heartbeats(beats))) => {
                beats.on_timer(&mut beat_port(cx), &config.heartbeats(), timer, &wired);
            }
            _ => {}
        }
        self.emit_events(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        let (here, wanted) = (self.way.is_some(), cx.config().member);
        let other = self.detector != cx.config().detector;
        if here && (!wanted || other) {
            self.leave(cx);
        }
        if wanted && (!here || other) {
            self.life += 1;
            cx.persist(self.life, Some(Timer::Kept));
        }
    }

    fn look(&self, _: &MemberConfig) -> Look {
        let rows = self.rows();
        let who = |standing: Standing| {
            let those = rows.iter().filter(|news| news.standing == standing);
            those.map(|news| news.node.to_string()).collect::<Vec<_>>().join(" ")
        };
        let count = |standing: Standing| rows.iter().filter(|news| news.standing == standing).count();
        let (alive, suspected) = (count(Standing::Alive), count(Standing::Suspect));
        let role = match (&self.way, suspected) {
            (None, _) => "not a member".to_owned(),
            (Some(_), 0) => tr!("{alive} alive"),
            (Some(_), _) => tr!("{alive} alive, {suspected} suspected"),
        };
        let me = match &self.way {
            Some(Way::Swim(swim)) => swim.me(),
            _ => Incarnation { life: self.life, number: 0 },
        };
        let mut lines = vec![("incarnation", me.to_string())];
        for (title, standing) in [
            ("alive", Standing::Alive),
            ("suspected", Standing::Suspect),
            ("failed", Standing::Faulty),
            ("left", Standing::Left),
        ] {
            if count(standing) > 0 {
                lines.push((title, who(standing)));
            }
        }
        Look { role: role.into(), ready: self.way.is_some(), lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Swim(swim::Timer::Period) => "protocol period",
            Timer::Swim(swim::Timer::Timeout) => "ack timeout",
            Timer::Swim(swim::Timer::Half(..)) => "suspicion midpoint",
            Timer::Swim(swim::Timer::Suspect(..)) => "suspicion timeout",
            Timer::Swim(swim::Timer::Join) => "join retry",
            Timer::Swim(swim::Timer::Reconnect) => "reconnect",
            Timer::Heartbeats(heartbeats::Timer::Beat) => "heartbeat",
            Timer::Heartbeats(heartbeats::Timer::Silent(_)) => "heartbeat timeout",
            Timer::Kept => "disk write",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Member {
    const KIND: &'static str = "member";
    const TITLE: &'static str = "Member";
    const ABOUT: &'static str = "Tracks group membership with SWIM, heartbeats or a φ accrual failure detector.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["member"];
    const METRICS: &'static [Metric] = &[
        Metric::count("mistakes of SWIM"),
        Metric::count("mistakes of heartbeats"),
        Metric::count("mistakes of φ"),
        Metric::amount("refuted", "incarnations"),
        Metric::duration("suspected"),
        Metric::duration("declared"),
        Metric::duration("learned"),
    ];
    const EVENTS: &'static [&'static str] =
        &["listed", "incarnated", "refuted", "suspected", "declared", "trusted", "learned"];
}

const _: () = assert!(phi::MAX_WINDOW == 1_000, "must match the range of the window setting");
