//! The inputs and outputs of a turn, and the text in which they cross into JavaScript and are stored.
//!
//! An input is `MONOTONIC WALL SHOW ` (two times in microseconds, and 0 or 1), a tag and a payload. The result has one
//! output per line: a tag, an optional `FILE:LINE`, a tab and a payload. The variants below give the tags.

use std::fmt;
use std::rc::Rc;

use crate::sim::{Choice, SortedMap, Time};

/// A node's clocks at the start of a turn. No time passes during a turn.
#[derive(Clone, Copy)]
pub(crate) struct Clocks {
    /// The time since the process started, for timers and `performance.now`.
    pub monotonic: Time,
    /// The node's clock, which faults can skew, for `Date`.
    pub wall: Time,
}

pub(crate) enum Input<'a> {
    /// `S{"seed":[HIGH,LOW],"disk":{…}}`: loads the program. The disk's keys and values are JSON.
    Start { seed: u64, disk: &'a SortedMap<Rc<str>, Rc<str>> },
    /// `L`: a line of standard input.
    Line(&'a str),
    /// `T`: the earliest timer is due.
    Timer,
    /// `D`: the oldest pending write is durable.
    Durable,
    /// `V`: nothing happens, so that the state can be shown.
    Idle,
}

impl Input<'_> {
    pub(super) fn encode(&self, clocks: Clocks, show: bool) -> String {
        let with = |tag: char, payload: &str| {
            format!("{} {} {} {tag}{payload}", clocks.monotonic.0, clocks.wall.0, u8::from(show))
        };
        match self {
            Input::Start { seed, disk } => {
                let entries: Vec<String> = disk.iter().map(|(key, value)| format!("{key}:{value}")).collect();
                with('S', &format!(r#"{{"seed":[{},{}],"disk":{{{}}}}}"#, seed >> 32, *seed as u32, entries.join(",")))
            }
            Input::Line(line) => with('L', line),
            Input::Timer => with('T', ""),
            Input::Durable => with('D', ""),
            Input::Idle => with('V', ""),
        }
    }
}

/// A line of the user's code.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Location {
    pub file: Rc<str>,
    /// Counted from 1.
    pub line: u32,
}

impl Location {
    fn parse(text: &str) -> Option<Location> {
        let (file, line) = text.rsplit_once(':')?;
        Some(Location { file: file.into(), line: line.parse().ok()? })
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.line)
    }
}

crate::choice! {
    /// Why a process cannot continue.
    pub enum StopCause {
        Syntax = "syntax-error",
        /// Also a rejected promise without a handler.
        Exception = "uncaught-exception",
        /// The program needs a module or an API that does not exist here.
        Unsupported = "unsupported-api",
        Exit = "exit",
        CpuLimit = "cpu-limit",
        MemoryLimit = "memory-limit",
        StackLimit = "stack-limit",
        OutputLimit = "output-limit",
        /// The engine is missing or has failed, which says nothing about the program.
        Unavailable = "unavailable",
    }
}

pub(crate) enum Output<'a> {
    /// `O`: a line of standard output.
    Stdout(&'a str),
    /// `E`: a line of standard error.
    Stderr(&'a str),
    /// `W`: a disk write. The key and the value are JSON, with a tab between them. An empty value deletes the key.
    Write { key: &'a str, value: &'a str },
    /// `T`: the monotonic time of the earliest timer. Every turn repeats it while there is one.
    Timer(Time),
    /// `V`: the state that the program shows, as JSON `[[NAME, VALUE], …]`, if it shows any and the input requested it.
    State(&'a str),
    /// `X`: the cause's keyword, a space and an explanation. No turn follows.
    Stopped(StopCause, &'a str),
}

impl<'a> Output<'a> {
    /// Reads the result of a turn.
    pub fn parse_all(text: &'a str) -> impl Iterator<Item = (Output<'a>, Option<Location>)> {
        text.split('\n').filter_map(|line| {
            let (head, payload) = line.split_once('\t')?;
            let (tag, location) = head.split_at_checked(1)?;
            Some((Output::parse(tag, payload)?, Location::parse(location)))
        })
    }

    fn parse(tag: &str, payload: &'a str) -> Option<Output<'a>> {
        Some(match tag {
            "O" => Output::Stdout(payload),
            "E" => Output::Stderr(payload),
            "W" => payload.split_once('\t').map(|(key, value)| Output::Write { key, value })?,
            "T" => Output::Timer(Time(payload.parse().ok()?)),
            "V" => Output::State(payload),
            "X" => {
                let (keyword, text) = payload.split_once(' ')?;
                Output::Stopped(*StopCause::ALL.iter().find(|cause| cause.keyword() == keyword)?, text)
            }
            _ => return None,
        })
    }
}

impl StopCause {
    pub(crate) fn keyword(self) -> &'static str {
        Self::WORDS[self.index()]
    }

    /// Returns the result of a turn that only stops.
    pub(super) fn encode(self, text: &str) -> String {
        format!("X\t{} {text}", self.keyword())
    }
}
