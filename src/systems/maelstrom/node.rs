//! The component that runs the scenario's JavaScript in virtual time.

use std::rc::Rc;

use crate::common::log_unexpected_message;
use crate::js::{Clocks, Input, Output, Process, Program, StopCause};
use crate::model::program::{ProgramError, ProgramEvent, literal};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, SystemEvent, ViolationKind};
use crate::sim::{
    Appearance, Component, Context, Dist, Machine, MemoryUsage, Micros, NodeId, Time, Unhashed, printable,
};

use super::disk::ProgramDisk;
use super::stdio::{self, INIT_TIMEOUT, Stdio};

/// The messages, log lines and writes that a node may produce in one simulated second. It is stopped beyond that.
const MAX_OUTPUTS_PER_SECOND: u32 = 50_000;
const MAX_OUTPUT_MB_PER_SECOND: usize = 32;
/// The compressed inputs and outputs that a cluster may keep for time travel. A node is stopped at its share.
const MAX_TRANSCRIPT_MB: usize = 512;
/// Showing a byte of state postpones the next showing this long, so a large state is shown less often.
const SHOW_MICROS_PER_BYTE: u64 = 125;
/// How far showing may run ahead of that rate.
const SHOW_BURST: Micros = Micros::secs(4);
const MAX_ERROR_CHARS: usize = 600;
const MAX_INSPECTED_CHARS: usize = 400;

crate::config! {
    pub struct ProgramConfig {
        /// The time that a node has to answer `init`, after which it is stopped.
        init_timeout: Micros = INIT_TIMEOUT, in 0.01, 600.0;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The earliest of the program's timers.
    Program,
    Durable,
    Show,
    Init,
}

#[derive(Clone, Hash)]
pub struct ProgramNode {
    /// `None` once it has been stopped.
    process: Option<Process>,
    pub(super) stdio: Stdio,
    monotonic: Time,
    /// The true time of the last turn.
    last_turn_at: Time,
    /// The monotonic time for which [`Timer::Program`] is set.
    timer_due: Option<Time>,
    /// The outputs and their bytes in the current second.
    outputs: Unhashed<(u32, usize)>,
    /// The monotonic time until which earlier showings have used up the rate.
    shown_until: Time,
    /// The JSON of the state that the program last showed.
    pub(super) shown: Unhashed<Option<Rc<str>>>,
    /// Whether the program has run since then.
    pub(super) is_shown_stale: bool,
}

impl ProgramNode {
    pub(super) fn is_stopped(&self) -> bool {
        self.process.is_none()
    }

    fn feed(&mut self, cx: &mut Context<Self>, input: &Input) {
        self.advance_clock(cx.true_now(), matches!(input, Input::Timer));
        let Some(process) = &mut self.process else { return };
        // The state is requested at the same turns whether or not anything displays it.
        let wait = Micros(self.shown_until.0.saturating_sub((self.monotonic + SHOW_BURST).0));
        let show = wait == Micros::ZERO || matches!(input, Input::Idle);
        let result = process.turn(Clocks { monotonic: self.monotonic, wall: cx.now() }, input, show);
        let stored_bytes = process.stored_bytes();
        match (show, std::mem::replace(&mut self.is_shown_stale, !show)) {
            (true, true) => cx.cancel(&Timer::Show),
            (false, false) => cx.set(Timer::Show, wait),
            _ => {}
        }
        if let Err(error) = self.check_limits(&result, stored_bytes).and_then(|()| self.apply(cx, &result)) {
            self.stop(cx, error);
        }
    }

    fn advance_clock(&mut self, now: Time, is_timer_due: bool) {
        let previous = std::mem::replace(&mut self.last_turn_at, now);
        if previous.0 / Micros::secs(1).0 != now.0 / Micros::secs(1).0 {
            self.outputs.0 = (0, 0);
        }
        // A clock that runs fast fires a timer early.
        let due = self.timer_due.take_if(|_| is_timer_due).unwrap_or_default();
        self.monotonic = due.max(self.monotonic + Micros(now.0 - previous.0));
    }

    fn check_limits(&mut self, result: &str, stored_bytes: usize) -> Result<(), ProgramError> {
        let (count, bytes) = &mut self.outputs.0;
        *bytes += result.len();
        let max_stored_mb = MAX_TRANSCRIPT_MB / self.stdio.cluster_size();
        let text = if *count > MAX_OUTPUTS_PER_SECOND {
            tr!("it produced more than {MAX_OUTPUTS_PER_SECOND} messages, log lines and writes in one second.")
        } else if *bytes > MAX_OUTPUT_MB_PER_SECOND << 20 {
            tr!("it produced more than {MAX_OUTPUT_MB_PER_SECOND} MB of output in one second.")
        } else if stored_bytes > max_stored_mb << 20 {
            tr!("its messages and logs, which are kept for time travel, exceed {max_stored_mb} MB when compressed.")
        } else {
            return Ok(());
        };
        let location = Output::parse_all(result).find_map(|(_, location)| location);
        Err(ProgramError { location, ..stopped(StopCause::OutputLimit, &text) })
    }

    fn apply(&mut self, cx: &mut Context<Self>, result: &str) -> Result<(), ProgramError> {
        let mut timer_due = None;
        for (output, location) in Output::parse_all(result) {
            self.outputs.0.0 += u32::from(!matches!(output, Output::Timer(_) | Output::State(_)));
            match output {
                Output::Stdout(line) => self.stdio.send(cx, line, location)?,
                Output::Stderr(line) => stdio::log(cx, line, location),
                Output::Write { key, value } => {
                    cx.persist((key.into(), (!value.is_empty()).then(|| value.into())), Some(Timer::Durable));
                }
                Output::Timer(due) => timer_due = Some(due),
                Output::State(json) => {
                    let cost = Micros(json.len() as u64 * SHOW_MICROS_PER_BYTE);
                    self.shown_until = self.shown_until.max(self.monotonic) + cost;
                    self.shown.0 = Some(json.into());
                }
                Output::Stopped(cause, text) => return Err(ProgramError { location, ..stopped(cause, text) }),
            }
        }
        if std::mem::replace(&mut self.timer_due, timer_due) != timer_due {
            match timer_due {
                Some(due) => {
                    let delay = due.0.saturating_sub(self.monotonic.0).clamp(1, crate::sim::MAX_DURATION.0);
                    cx.set(Timer::Program, Micros(delay));
                }
                None => cx.cancel(&Timer::Program),
            }
        }
        if self.stdio.is_initialized {
            cx.cancel(&Timer::Init);
        }
        Ok(())
    }

    fn stop(&mut self, cx: &mut Context<Self>, error: ProgramError) {
        self.process = None;
        [Timer::Program, Timer::Show, Timer::Init].iter().for_each(|timer| cx.cancel(timer));
        cx.emit(Event::Program(ProgramEvent::Stopped(Rc::new(error))));
    }
}

fn stopped(cause: StopCause, text: &str) -> ProgramError {
    ProgramError::new(ViolationKind::new(cause.keyword()), printable(text, MAX_ERROR_CHARS))
}

impl Component for ProgramNode {
    type Message = Message;
    type Config = ProgramConfig;
    type Disk = ProgramDisk;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &ProgramDisk) -> Self {
        let program = cx.templates()[cx.template() as usize].program.clone();
        let program = program.and_then(|program| program.downcast::<Program>().ok());
        let stdio = Stdio::new(cx);
        let mut node = ProgramNode {
            process: program.map(|program| Process::new(program, cx.id(), stdio.cluster_size())),
            stdio,
            monotonic: Time::ZERO,
            last_turn_at: cx.true_now(),
            timer_due: None,
            outputs: Unhashed((0, 0)),
            shown_until: Time::ZERO,
            shown: Unhashed(None),
            is_shown_stale: false,
        };
        if node.is_stopped() {
            node.stop(cx, stopped(StopCause::Unavailable, &tr!("the scenario has no code.")));
            return node;
        }
        cx.set(Timer::Init, cx.config().init_timeout);
        let seed = cx.rng().bits();
        node.feed(cx, &Input::Start { seed, disk: &disk.0 });
        let init = node.stdio.init_line(cx.name());
        node.feed(cx, &Input::Line(&init));
        node
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Maelstrom(message) = &message else { return log_unexpected_message(cx, from, &message) };
        let line = self.stdio.input_line(message);
        self.feed(cx, &Input::Line(&line));
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Program => self.feed(cx, &Input::Timer),
            Timer::Durable => self.feed(cx, &Input::Durable),
            Timer::Show => self.feed(cx, &Input::Idle),
            Timer::Init => {
                let error = stdio::init_timeout_error(cx.config().init_timeout);
                self.stop(cx, error);
            }
        }
    }

    fn look(&self, _: &ProgramConfig) -> Appearance {
        let state = self.shown.0.iter().map(|json| ("state", literal(&printable(json, MAX_INSPECTED_CHARS))));
        Appearance {
            role: if self.is_stopped() { "stopped" } else { "running" }.into(),
            ready: !self.is_stopped(),
            lines: state.collect(),
            ..Appearance::default()
        }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Program => "program",
            Timer::Durable => "disk write",
            Timer::Show => "state view",
            Timer::Init => "init timeout",
        }
    }

    fn weigh(&self, _: &ProgramDisk, usage: &mut MemoryUsage) {
        self.process.iter().for_each(|process| process.add_memory_usage(usage));
    }
}

impl ComponentKind for ProgramNode {
    const KIND: &'static str = "program";
    const TITLE: &'static str = "Program";
    const ABOUT: &'static str = "Runs the scenario's JavaScript, which exchanges Maelstrom's JSON messages.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] =
        &["program", super::WORKLOAD_KIND, "lin-kv", "seq-kv", "lww-kv", "lin-tso"];
    const EVENTS: &'static [&'static str] = ProgramEvent::NAMES;
    const ROLES: Option<&'static [&'static str]> = Some(&["running", "stopped"]);

    /// A message takes a little time, so that a slowed node is slower. The queue is long, like a pipe.
    fn machine() -> Machine {
        let (service, disk) = (Dist::Constant(Micros(50)), Dist::Constant(Micros::ms(2)));
        Machine { service, disk, inbox: 10_000, ..Machine::default() }
    }
}
