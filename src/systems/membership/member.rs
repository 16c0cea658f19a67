//! A group member that tracks the others with SWIM, all-to-all heartbeats or a φ accrual failure detector.

use std::rc::Rc;

use crate::common::incarnation::IncarnationCounter;
use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FixedSetting, FormattedRole, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, PortAdapter, Work};

use super::heartbeats::{self, HeartbeatDetector, TimeoutPolicy};
use super::phi;
use super::swim::{
    self, Incarnation, MemberStatus, MemberUpdate, Output, ProbeOrder, RefutationRule, SuspicionPolicy, Swim,
};

const JOIN_RETRY_TIMER: TimerKind = TimerKind::named("join retry");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[JOIN_RETRY_TIMER];

crate::choice! {
    /// The failure detection algorithm.
    pub enum DetectorKind {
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
    pub enum InitialList {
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
        detector: DetectorKind = DetectorKind::Swim;
        /// The time between probes or heartbeats.
        period: Micros = Micros::ms(500), in 0.01, 600;
        /// The time to wait for an ack before starting indirect probes (SWIM only).
        timeout: Micros = Micros::ms(150), in 0.001, 600;
        /// The number of indirect probes, k (SWIM only). With 0, one cut link can cause a false positive.
        indirect: u32 = 3, in 0, 16;
        /// The order in which probe targets are chosen (SWIM only).
        order: ProbeOrder = ProbeOrder::RoundRobin;
        /// The reaction to a failed probe (SWIM only).
        suspicion: SuspicionPolicy = SuspicionPolicy::Suspect;
        /// The suspicion timeout, in multiples of ⌈log₂(n + 1)⌉ periods (SWIM only).
        patience: u32 = 3, in 1, 100;
        /// The number of times each update is piggybacked, λ, in multiples of ⌈log₂(n + 1)⌉ (SWIM only).
        lambda: u32 = 3, in 1, 100;
        /// The maximum number of updates piggybacked on one message (SWIM only).
        piggyback: u32 = 6, in 1, 64;
        /// The rule for refuting a suspicion (SWIM only). All values except by-suspect are injected bugs.
        raising: RefutationRule = RefutationRule::Owner;
        /// The mean time between attempts to contact a member declared failed (SWIM only). 0 s disables them.
        reconnect: Micros = Micros::secs(10), in 0, 3600;
        /// The number of periods without a heartbeat after which a peer is declared failed (heartbeats only).
        missed: u32 = 4, in 1, 1000;
        /// The φ at which a peer is declared failed (phi only). 8 means an estimated error probability of 10⁻⁸.
        threshold: f64 = 8.0, in 0.1, 100.0;
        /// The number of recent heartbeat intervals used to estimate their distribution (phi only).
        window: u32 = 100, in 2, 1000;
        /// The lower bound on the estimated standard deviation of heartbeat intervals (phi only).
        deviation: Micros = Micros::ms(20), in 0, 60;
        /// The source of the initial membership list.
        start: InitialList = InitialList::Wired;
        /// The alignment of protocol periods across members.
        phase: Phase = Phase::Spread;
        /// Participation in the group. Turning it off makes the member leave gracefully.
        member: bool = true;
        /// The outage length below which declaring a peer failed violates the membership property.
        forgives: Micros = Micros::secs(1), in 0, 3600;
        /// The time within which all members must learn of a crash or a live peer to satisfy the membership property.
        detects: Micros = Micros::secs(30), in 0.1, 3600;
    }
}

pub(super) const FIXED_SETTINGS: &[FixedSetting] = &[FixedSetting::startup("start"), FixedSetting::startup("phase")];

impl MemberConfig {
    fn swim_config(&self) -> swim::SwimConfig {
        swim::SwimConfig {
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
    pub(super) fn heartbeat_config(&self) -> heartbeats::HeartbeatConfig {
        let timeout_policy = match self.detector {
            DetectorKind::Phi => TimeoutPolicy::Phi(self.threshold, self.window, self.deviation),
            _ => TimeoutPolicy::Missed(self.missed),
        };
        heartbeats::HeartbeatConfig { period: self.period, patience: timeout_policy }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Swim(swim::Timer),
    Heartbeats(heartbeats::Timer),
    GenerationPersisted,
}

#[derive(Clone, Debug, Hash)]
pub(super) enum RunningDetector {
    Swim(Swim),
    Heartbeats(HeartbeatDetector),
}

#[derive(Clone, Debug, Hash)]
pub struct Member {
    generation: u32,
    detector: DetectorKind,
    pub(super) running: Option<RunningDetector>,
}

type SwimHostPort<'c, 'a> = PortAdapter<'c, 'a, Member, swim::Message, swim::Timer, u32>;
type HeartbeatHostPort<'c, 'a> = PortAdapter<'c, 'a, Member, heartbeats::Message, heartbeats::Timer, u32>;

fn swim_port<'c, 'a>(cx: &'c mut Context<'a, Member>) -> SwimHostPort<'c, 'a> {
    PortAdapter { cx, message: Message::Swim, timer: Timer::Swim, write: |generation| generation }
}

fn heartbeat_port<'c, 'a>(cx: &'c mut Context<'a, Member>) -> HeartbeatHostPort<'c, 'a> {
    PortAdapter { cx, message: Message::Heartbeats, timer: Timer::Heartbeats, write: |generation| generation }
}

/// Returns the name of the metric that counts retracted false positives. Each detector has its own, so that they can be
/// compared. Chen, Toueg and Aguilera ("On the Quality of Service of Failure Detectors", 2002) also weigh mistakes
/// against detection time.
fn mistake_metric(detector: DetectorKind) -> &'static str {
    match detector {
        DetectorKind::Swim => "mistakes of SWIM",
        DetectorKind::Heartbeats => "mistakes of heartbeats",
        DetectorKind::Phi => "mistakes of φ",
    }
}

impl Member {
    fn peers(cx: &Context<Self>) -> Vec<NodeId> {
        cx.peers_of(Member::KIND).collect()
    }

    /// Joins the group and starts the configured detector.
    fn join(&mut self, cx: &mut Context<Self>) {
        let (peers, config) = (Member::peers(cx), cx.config());
        let offset = cx.rng().below(config.period.0.max(1));
        let phase = if config.phase == Phase::Together { Micros::ZERO } else { Micros(offset) };
        let initial_members = if config.start == InitialList::Wired { &peers[..] } else { &[] };
        if !initial_members.is_empty() {
            cx.emit(Event::Listed { nodes: Rc::from(initial_members) });
        }
        self.detector = config.detector;
        if config.detector == DetectorKind::Swim {
            let mut swim = Swim::new(self.generation, initial_members);
            swim.start(&mut swim_port(cx), &config.swim_config(), &peers, phase);
            self.running = Some(RunningDetector::Swim(swim));
        } else {
            let heartbeat_config = config.heartbeat_config();
            let mut heartbeats = HeartbeatDetector::new(self.generation, initial_members, &heartbeat_config);
            heartbeats.start(&mut heartbeat_port(cx), &heartbeat_config, phase);
            self.running = Some(RunningDetector::Heartbeats(heartbeats));
        }
        self.emit_outputs(cx);
    }

    fn leave(&mut self, cx: &mut Context<Self>) {
        let config = cx.config();
        match self.running.take() {
            Some(RunningDetector::Swim(mut swim)) => swim.leave(&mut swim_port(cx), &config.swim_config()),
            Some(RunningDetector::Heartbeats(mut heartbeats)) => heartbeats.leave(&mut heartbeat_port(cx)),
            None => {}
        }
    }

    /// Emits the detector's pending outputs as events and metrics.
    fn emit_outputs(&mut self, cx: &mut Context<Self>) {
        let outputs = match &mut self.running {
            Some(RunningDetector::Swim(swim)) => swim.events(),
            Some(RunningDetector::Heartbeats(heartbeats)) => heartbeats.events(),
            None => Vec::new(),
        };
        for output in outputs {
            match output {
                Output::Believes(update, from) => Member::emit_belief(cx, update, from),
                Output::Mistaken(_) => cx.measure(mistake_metric(self.detector), 1),
                Output::Incarnated(incarnation) => {
                    if incarnation.life > self.generation {
                        self.generation = incarnation.life;
                        cx.persist(self.generation, None);
                    }
                    if incarnation.number > 0 {
                        cx.measure("refuted", u64::from(incarnation.number));
                    }
                    cx.emit(Event::Incarnated { incarnation });
                }
            }
        }
    }

    fn emit_belief(cx: &mut Context<Self>, update: MemberUpdate, from: Option<NodeId>) {
        let now = cx.now().0;
        match (update.standing, from) {
            (MemberStatus::Suspect, None) => cx.measure("suspected", now),
            (MemberStatus::Faulty, None) => cx.measure("declared", now),
            (MemberStatus::Faulty, Some(_)) => cx.measure("learned", now),
            _ => {}
        }
        cx.emit(Event::Believes {
            node: update.node,
            standing: update.standing,
            incarnation: update.incarnation,
            from,
        });
    }

    pub(super) fn entries(&self) -> Vec<MemberUpdate> {
        match &self.running {
            Some(RunningDetector::Swim(swim)) => swim.list().rows().collect(),
            Some(RunningDetector::Heartbeats(heartbeats)) => heartbeats.rows().collect(),
            None => Vec::new(),
        }
    }
}

impl Component for Member {
    type Message = Message;
    type Config = MemberConfig;
    type Disk = IncarnationCounter<u32>;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &IncarnationCounter<u32>) -> Self {
        let generation = disk.0 + 1;
        // Persist the generation before using it. Otherwise a restart could reuse it.
        cx.persist(generation, Some(Timer::GenerationPersisted));
        Member { generation, detector: cx.config().detector, running: None }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let config = cx.config();
        match (message, &mut self.running) {
            (Message::Swim(message), Some(RunningDetector::Swim(swim))) => {
                swim.on_message(&mut swim_port(cx), &config.swim_config(), from, message);
            }
            (Message::Heartbeats(message), Some(RunningDetector::Heartbeats(heartbeats))) => {
                heartbeats.on_message(&mut heartbeat_port(cx), &config.heartbeat_config(), from, message);
            }
            // The member has not joined yet, or has left.
            (Message::Swim(_) | Message::Heartbeats(_), None) => {}
            (other, _) => crate::common::log_unexpected_message(cx, from, &other),
        }
        self.emit_outputs(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        let (peers, config) = (Member::peers(cx), cx.config());
        match (timer, &mut self.running) {
            (Timer::GenerationPersisted, None) if config.member => self.join(cx),
            (Timer::Swim(timer), Some(RunningDetector::Swim(swim))) => {
                swim.on_timer(&mut swim_port(cx), &config.swim_config(), timer, &peers);
            }
            (Timer::Heartbeats(timer), Some(RunningDetector::Heartbeats(heartbeats))) => {
                heartbeats.on_timer(&mut heartbeat_port(cx), &config.heartbeat_config(), timer, &peers);
            }
            _ => {}
        }
        self.emit_outputs(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        let (is_running, should_run) = (self.running.is_some(), cx.config().member);
        let detector_changed = self.detector != cx.config().detector;
        if is_running && (!should_run || detector_changed) {
            self.leave(cx);
        }
        if should_run && (!is_running || detector_changed) {
            self.generation += 1;
            cx.persist(self.generation, Some(Timer::GenerationPersisted));
        }
        if let Some(RunningDetector::Swim(swim)) = &self.running {
            let (config, timer) = (cx.config().swim_config(), Timer::Swim(swim::Timer::Reconnect));
            if config.reconnect == Micros::ZERO {
                cx.cancel(&timer);
            } else if !cx.is_set(&timer) {
                swim.schedule_reconnect(&mut swim_port(cx), &config);
            }
        }
    }

    fn look(&self, config: &MemberConfig) -> Appearance {
        let entries = self.entries();
        let names = |status: MemberStatus| {
            let matching = entries.iter().filter(|update| update.standing == status);
            matching.map(|update| update.node.to_string()).collect::<Vec<_>>().join(" ")
        };
        let count = |status: MemberStatus| entries.iter().filter(|update| update.standing == status).count();
        let incarnation = match &self.running {
            Some(RunningDetector::Swim(swim)) => swim.incarnation(),
            _ => Incarnation { life: self.generation, number: 0 },
        };
        let mut lines = vec![("incarnation", incarnation.to_string())];
        for (title, status) in [
            ("alive", MemberStatus::Alive),
            ("suspected", MemberStatus::Suspect),
            ("failed", MemberStatus::Faulty),
            ("left", MemberStatus::Left),
        ] {
            if count(status) > 0 {
                lines.push((title, names(status)));
            }
        }
        Appearance {
            role: self.role(config).displayed().into(),
            ready: self.running.is_some(),
            lines,
            ..Appearance::default()
        }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Swim(swim::Timer::Period) => "protocol period",
            Timer::Swim(swim::Timer::Timeout) => "ack timeout",
            Timer::Swim(swim::Timer::Half(..)) => "suspicion midpoint",
            Timer::Swim(swim::Timer::Suspect(..)) => "suspicion timeout",
            Timer::Swim(swim::Timer::Join) => JOIN_RETRY_TIMER.name,
            Timer::Swim(swim::Timer::Reconnect) => "reconnect",
            Timer::Heartbeats(heartbeats::Timer::Beat) => "heartbeat",
            Timer::Heartbeats(heartbeats::Timer::Silent(_)) => "heartbeat timeout",
            Timer::GenerationPersisted => "disk write",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl FormattedRole for Member {
    fn role(&self, _: &MemberConfig) -> Phrase {
        let entries = self.entries();
        let count = |status: MemberStatus| entries.iter().filter(|update| update.standing == status).count();
        let alive = count(MemberStatus::Alive);
        let suspected = count(MemberStatus::Suspect);
        match (&self.running, suspected) {
            (None, _) => phrase!("not a member"),
            (Some(_), 0) => phrase!("{alive} alive"),
            (Some(_), _) => phrase!("{alive} alive, {suspected} suspected"),
        }
    }
}

impl ComponentKind for Member {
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
