//! An election node component. A group of them elects the running node with the highest ID as coordinator, using the
//! [bully or ring algorithm](protocol).

use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, CompactSort, Component, Context, LogCell, Micros, NodeId, PortAdapter, Work};

use super::protocol::{
    self, Algorithm, Direction, ElectionConfig, Elector as State, HandlerEnv, InjectedBug, Output, Phase, Timer,
};

pub(super) const LEADER_TIMEOUT_TIMER: TimerKind = TimerKind::named("leader timeout");

const ELECTION_RETRY_TIMER: TimerKind = TimerKind::named("election retry");
const RING_RETRANSMIT_TIMER: TimerKind = TimerKind::named("ring retransmit");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[ELECTION_RETRY_TIMER, RING_RETRANSMIT_TIMER];

crate::config! {
    /// Settings of an election node.
    pub struct ElectorConfig {
        /// Leader election algorithm.
        algorithm: Algorithm = Algorithm::Bully;
        /// Interval between the leader's heartbeats.
        beat: Micros = Micros::ms(500), in 0.01, 60.0;
        /// Time without a heartbeat after which a follower starts an election.
        patience: Micros = Micros::ms(1500), in 0.02, 600.0;
        /// Time that a node waits for a reply. A value below the round-trip time can produce several leaders.
        timeout: Micros = Micros::ms(300), in 0.001, 60.0;
        /// Direction in which messages travel around the ring. The bully algorithm ignores it.
        direction: Direction = Direction::Onwards;
        /// Seed for assigning random node IDs. 0 assigns IDs in node order.
        shuffle: u32 = 0, in 0, 1000000;
        /// Injected bug that allows several leaders at once.
        mistake: InjectedBug = InjectedBug::None;
    }
}

/// An election node.
#[derive(Clone, Debug, Hash)]
pub struct Elector {
    pub(super) state: State,
}

type HostPort<'c, 'a> = PortAdapter<'c, 'a, Elector, protocol::Message, Timer, ()>;

fn protocol_config(config: &ElectorConfig) -> ElectionConfig {
    let ElectorConfig { algorithm, beat, patience, timeout, direction, shuffle, mistake } = *config;
    ElectionConfig { algorithm, beat, patience, timeout, direction, shuffle, mistake }
}

/// Runs `handler` with the protocol's handler environment.
fn with_env<T>(cx: &mut Context<Elector>, handler: impl FnOnce(&mut HandlerEnv<'_, HostPort<'_, '_>>) -> T) -> T {
    let mut members: Vec<NodeId> = cx.peers_of(Elector::KIND).chain([cx.id()]).collect();
    members.compact_sort();
    let config = protocol_config(cx.config());
    let mut port = PortAdapter { cx, message: Message::Election, timer: |timer| timer, write: |()| () };
    handler(&mut HandlerEnv { port: &mut port, rules: &config, members: &members })
}

impl Elector {
    fn flush_outputs(&mut self, cx: &mut Context<Self>) {
        for output in self.state.take_outputs() {
            match output {
                Output::Told(event) => cx.emit(Event::Election(event)),
                Output::Won(duration) => {
                    cx.measure("elections", 1);
                    cx.measure("time to be elected", duration.0);
                }
                Output::Again(duration) => cx.measure("without a coordinator", duration.0),
                Output::Sent("AreYouUp" | "Up") => cx.measure("questions", 1),
                Output::Sent("Halt" | "Halted") => cx.measure("halts", 1),
                Output::Sent("Election") => cx.measure("numbers passed on", 1),
                Output::Sent("NewCoordinator" | "Elected") => cx.measure("announcements", 1),
                Output::Sent(_) => {}
            }
        }
    }
}

impl Component for Elector {
    type Message = Message;
    type Config = ElectorConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut elector = with_env(cx, |env| Elector { state: State::boot(env) });
        elector.flush_outputs(cx);
        elector
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Election(message) = message else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        with_env(cx, |env| self.state.on_message(env, from, message));
        self.flush_outputs(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        with_env(cx, |env| self.state.on_timer(env, timer));
        self.flush_outputs(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        with_env(cx, |env| self.state.on_config_change(env));
        self.flush_outputs(cx);
    }

    fn look(&self, config: &ElectorConfig) -> Appearance {
        let is_coordinator = self.state.phase() == Phase::Normal && self.state.is_coordinator();
        let role = match self.state.phase() {
            Phase::Normal if is_coordinator => "coordinator",
            Phase::Normal if self.state.coordinator().is_some() => "follows",
            Phase::Asking => "asks",
            Phase::Halting => "halts others",
            Phase::Normal | Phase::Waiting => "waits",
        };
        let election_id = self.state.election_id(config.shuffle);
        let leader = self.state.coordinator().map_or("none".to_owned(), |node| node.to_string());
        let lines = vec![
            ("ID", election_id.to_string()),
            ("leader", leader),
            ("elections started", self.state.elections_started().to_string()),
        ];
        let log = vec![LogCell { text: election_id.to_string(), settled: is_coordinator }];
        Appearance { role: role.into(), star: is_coordinator, ready: self.state.coordinator().is_some(), lines, log }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Beat => "heartbeat",
            Timer::Silent => LEADER_TIMEOUT_TIMER.name,
            Timer::Answers => "reply timeout",
            Timer::Waited => ELECTION_RETRY_TIMER.name,
            Timer::Unpassed(_) => RING_RETRANSMIT_TIMER.name,
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for Elector {
    const KIND: &'static str = "elector";
    const TITLE: &'static str = "Election node";
    const ABOUT: &'static str =
        "Elects the running node with the highest ID as leader, using the bully algorithm or the ring algorithm.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["elector"];
    const METRICS: &'static [Metric] = &[
        Metric::count("elections"),
        Metric::duration("time to be elected"),
        Metric::duration("without a coordinator"),
        Metric::count("questions"),
        Metric::count("halts"),
        Metric::count("numbers passed on"),
        Metric::count("announcements"),
    ];
    const EVENTS: &'static [&'static str] = &["called", "stepped-aside", "coordinates", "follows"];
    const ROLES: Option<&'static [&'static str]> = Some(&["coordinator", "follows", "asks", "halts others", "waits"]);
}
