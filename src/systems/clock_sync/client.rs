//! A time client: corrects a drifting oscillator by polling time servers, and timestamps its writes with the result.

use crate::common::schedule_poisson;
use crate::model::{ComponentKind, Event, Family, FixedSetting, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, PortAdapter, Work};

use super::observer::TimeObserver;
use super::protocol::{
    Client, ClockFilter, ClockSyncEvent, CorrectionMode, DelayCompensation, Message as TimeMessage, Reading,
    ServerSelection, SyncConfig, Timer as SyncTimer, format_offset, format_reading,
};
use super::register::StampedRegister;
use super::server::TimeServer;

const READ_INTERVAL: Micros = Micros::ms(200);

crate::config! {
    /// Settings of a time client.
    pub struct TimeClientConfig {
        /// Time between polls of the time servers.
        poll: Micros = Micros::secs(2), in 0.05, 3600.0;
        /// Oscillator drift, in parts per million. Alternate clients run fast and slow.
        drift: u32 = 200, in 0, 1000, "ppm";
        /// Largest clock offset before the first synchronization.
        off: Micros = Micros::ms(200), in 0.0, 60.0;
        /// Rule for choosing among a server's recent samples.
        filter: ClockFilter = ClockFilter::LeastDelay;
        /// Correction for the network delay of a reply, where none is an injected bug.
        way: DelayCompensation = DelayCompensation::Half;
        /// Method of correcting the clock, where step is an injected bug.
        corrects: CorrectionMode = CorrectionMode::Slew;
        /// Servers that the client trusts, where first is unsafe if that server can be wrong.
        believes: ServerSelection = ServerSelection::Majority;
        /// Change in the clock's rate while it slews, in parts per million.
        slew: u32 = 50000, in 1, 500000, "ppm";
        /// Largest drift assumed when computing the error bound, in parts per million.
        tolerance: u32 = 2500, in 0, 1000000, "ppm";
        /// Mean number of writes to the register per second, or 0 for none.
        rate: f64 = 0.0, in 0.0, 1000.0, "1/s";
    }
}

pub(super) const FIXED_SETTINGS: &[FixedSetting] = &[FixedSetting::initial_state("off")];

impl TimeClientConfig {
    fn protocol_config<'a>(&self, servers: &'a [NodeId]) -> SyncConfig<'a> {
        SyncConfig {
            servers,
            poll: self.poll,
            filter: self.filter,
            way: self.way,
            corrects: self.corrects,
            believes: self.believes,
            slew: self.slew,
            tolerance: self.tolerance,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Polls the servers.
    Sync(SyncTimer),
    /// Reads the clock and reports it to the observers.
    ReadClock,
    /// Starts a write to the register.
    Write,
}

/// The uncorrected hardware clock, with an initial offset and a constant drift in ppm.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct Oscillator {
    base_time: i64,
    base_reading: Reading,
    drift: i64,
}

impl Oscillator {
    pub(super) fn read(&self, now: i64) -> Reading {
        let elapsed = now - self.base_time;
        self.base_reading + elapsed + elapsed * self.drift / 1_000_000
    }
}

#[derive(Clone, Debug, Hash)]
pub struct TimeClient {
    pub(super) client: Client,
    pub(super) oscillator: Oscillator,
    last_reading: (Reading, Micros),
    /// The last reading emitted since the clock was first set.
    last_emitted: Option<Reading>,
    discarded_writes: u64,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, TimeClient>) -> PortAdapter<'c, 'a, TimeClient, TimeMessage, SyncTimer, ()> {
    PortAdapter { cx, message: Message::TimeSync, timer: Timer::Sync, write: |()| () }
}

fn servers(cx: &Context<TimeClient>) -> Vec<NodeId> {
    cx.peers_of(TimeServer::KIND).collect()
}

/// Returns the drift in ppm. Clients with even IDs run fast, and the others run slow.
fn drift(cx: &Context<TimeClient>) -> i64 {
    let magnitude = i64::from(cx.config().drift);
    if cx.id().0.is_multiple_of(2) { magnitude } else { -magnitude }
}

impl TimeClient {
    fn schedule_write(cx: &mut Context<Self>) {
        let rate = cx.config().rate;
        schedule_poisson(cx, Timer::Write, rate);
    }
    fn read_oscillator(&self, cx: &Context<Self>) -> Reading {
        self.oscillator.read(cx.now().0 as i64)
    }
    fn poll(&mut self, cx: &mut Context<Self>) {
        let (raw, servers) = (self.read_oscillator(cx), servers(cx));
        let config = cx.config().protocol_config(&servers);
        self.client.poll(&mut port(cx), raw, &config);
    }
    fn read_clock(&mut self, cx: &Context<Self>) -> Reading {
        let raw = self.read_oscillator(cx);
        self.last_reading = self.client.clock.read(raw);
        self.last_reading.0
    }
    /// Reads the clock, and emits the reading if the clock has been set.
    fn emit_reading(&mut self, cx: &mut Context<Self>) -> Reading {
        let reading = self.read_clock(cx);
        if self.client.clock.is_set() {
            let bound = self.last_reading.1;
            cx.emit(Event::TimeSync(ClockSyncEvent::Reads { reading, bound }));
            let previous = self.last_emitted.replace(reading);
            if let Some(previous) = previous.filter(|previous| *previous > reading) {
                cx.measure("clock set back by", previous.abs_diff(reading));
            }
        }
        reading
    }
    fn report_reading(&mut self, cx: &mut Context<Self>) {
        let reading = self.emit_reading(cx);
        if self.client.clock.is_set() {
            cx.measure("stated bound", self.last_reading.1.0);
        }
        for observer in cx.peers_of(TimeObserver::KIND) {
            cx.send(observer, TimeMessage::Shows { reading }.into());
        }
    }
}

impl Component for TimeClient {
    type Message = Message;
    type Config = TimeClientConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let max_offset = cx.config().off.0 as i64;
        let initial_offset = cx.rng().below(2 * max_offset.unsigned_abs() + 1) as i64 - max_offset;
        let now = cx.now().0 as i64;
        let oscillator = Oscillator { base_time: now, base_reading: now + initial_offset, drift: drift(cx) };
        let reading = (now + initial_offset, Micros::ZERO);
        let mut client = TimeClient {
            client: Client::default(),
            oscillator,
            last_reading: reading,
            last_emitted: None,
            discarded_writes: 0,
        };
        TimeClient::schedule_write(cx);
        // Stagger the clients' first polls.
        let phase = cx.rng().below(300_000);
        cx.set(Timer::Sync(SyncTimer::Poll), Micros(phase));
        cx.set(Timer::ReadClock, READ_INTERVAL);
        client.read_clock(cx);
        client
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::TimeSync(reply @ TimeMessage::Reply { .. }) => {
                let (raw, servers) = (self.read_oscillator(cx), servers(cx));
                self.emit_reading(cx);
                self.client.on_reply(raw, from, reply, &cx.config().protocol_config(&servers));
                for event in std::mem::take(&mut self.client.told) {
                    if let ClockSyncEvent::Synchronised { by: adjustment, .. } = event {
                        cx.measure("offset found", adjustment.unsigned_abs());
                    }
                    cx.emit(Event::TimeSync(event));
                    // Reading right before and after the adjustment reveals a backward step.
                    self.emit_reading(cx);
                }
            }
            Message::TimeSync(TimeMessage::Stands { stamp: seen }) => {
                let stamp = self.read_clock(cx);
                cx.measure("writes", 1);
                cx.send(from, TimeMessage::Put { stamp, seen }.into());
            }
            Message::TimeSync(TimeMessage::Answer { kept: accepted }) => self.discarded_writes += u64::from(!accepted),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Sync(SyncTimer::Poll) => self.poll(cx),
            Timer::ReadClock => {
                cx.set(Timer::ReadClock, READ_INTERVAL);
                self.report_reading(cx);
            }
            Timer::Write => {
                TimeClient::schedule_write(cx);
                for register in cx.peers_of(StampedRegister::KIND) {
                    cx.send(register, TimeMessage::Get.into());
                }
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        let now = cx.now().0 as i64;
        self.oscillator = Oscillator { base_time: now, base_reading: self.oscillator.read(now), drift: drift(cx) };
        TimeClient::schedule_write(cx);
        self.poll(cx);
    }

    fn look(&self, config: &TimeClientConfig) -> Appearance {
        let is_set = self.client.clock.is_set();
        let mut lines = vec![("last clock reading", format_reading(self.last_reading.0))];
        if is_set {
            lines.push(("error bound", self.last_reading.1.to_string()));
        }
        lines.push(("drift", tr!("{:+} ppm", self.oscillator.drift)));
        for (server, sample) in self.client.last() {
            let error_bound = Micros(sample.error.unsigned_abs());
            lines.push(("last sample", tr!("{server}: {} ± {error_bound}", format_offset(sample.offset))));
        }
        if config.rate > 0.0 {
            lines.push(("writes discarded", self.discarded_writes.to_string()));
        }
        let role = if is_set { "set" } else { "not set" };
        Appearance { role: role.into(), star: false, ready: is_set, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Sync(SyncTimer::Poll) => "poll",
            Timer::ReadClock => "read clock",
            Timer::Write => "write",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for TimeClient {
    const KIND: &'static str = "time-client";
    const TITLE: &'static str = "Time client";
    const ABOUT: &'static str = "Synchronizes a drifting clock with time servers and uses it to timestamp writes.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["time-server", "time-observer", "stamped-register"];
    const METRICS: &'static [Metric] = &[
        Metric::duration("clock set back by"),
        Metric::duration("stated bound"),
        Metric::duration("offset found"),
        Metric::count("writes"),
    ];
    const EVENTS: &'static [&'static str] = &["synchronised", "undecided", "reads-clock"];
    const ROLES: Option<&'static [&'static str]> = Some(&["set", "not set"]);
}
