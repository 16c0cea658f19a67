//! The messages and events of time servers, clients, observers and registers.

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::Micros;

/// A clock reading in microseconds. It is signed because a slow clock can read earlier than the start of the run.
pub type Reading = i64;

/// Formats a reading, such as `12.345678 s`.
pub fn format_reading(reading: Reading) -> String {
    let sign = if reading < 0 { "-" } else { "" };
    tr!("{sign}{}.{:06} s", reading.unsigned_abs() / 1_000_000, reading.unsigned_abs() % 1_000_000)
}

/// Formats an offset with its sign, such as `+1.2ms`.
pub fn format_offset(offset: i64) -> String {
    format!("{}{}", if offset < 0 { "-" } else { "+" }, Micros(offset.unsigned_abs()))
}

/// A message between a time client and a server, observer or register.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Asks a server for the time.
    Request {
        /// When the request was sent, by the client's clock.
        t1: Reading,
    },
    /// The response to `Request`.
    Reply {
        /// When the request was sent, by the client's clock.
        t1: Reading,
        /// When the request arrived, by the server's clock.
        t2: Reading,
        /// When the reply was sent, by the server's clock.
        t3: Reading,
        /// The error bound of the server's clock.
        error: Micros,
    },
    /// Reports a clock reading to an observer.
    Shows { reading: Reading },
    /// Reads a register.
    Get,
    /// The response to `Get`.
    Stands {
        /// The timestamp of the current value, or `None` if the register is empty.
        stamp: Option<Reading>,
    },
    /// Writes a register.
    Put {
        /// The write's timestamp, by the writer's clock.
        stamp: Reading,
        /// The timestamp that the writer last read from the register.
        seen: Option<Reading>,
    },
    /// The response to `Put`.
    Answer {
        /// False if the register discarded the write in favor of its current value.
        kept: bool,
    },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Request { .. } => "Request",
            Message::Reply { .. } => "Reply",
            Message::Shows { .. } => "Shows",
            Message::Get => "Get",
            Message::Stands { .. } => "Stands",
            Message::Put { .. } => "Put",
            Message::Answer { kept: true } => "Kept",
            Message::Answer { kept: false } => "Dropped",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Request { .. } => tr!("what time is it?"),
            Message::Reply { .. } => tr!("server time"),
            Message::Shows { .. } => tr!("clock reading"),
            Message::Get => tr!("read the register"),
            Message::Stands { .. } => tr!("read result"),
            Message::Put { .. } => tr!("timestamped write"),
            Message::Answer { kept: true } => tr!("write kept"),
            Message::Answer { .. } => tr!("write discarded"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Request { .. } | Message::Get | Message::Put { .. } => MessageRole::Request,
            Message::Reply { .. } | Message::Stands { .. } => MessageRole::Reply,
            Message::Shows { .. } => MessageRole::Beat,
            Message::Answer { kept: true } => MessageRole::Accept,
            Message::Answer { kept: false } => MessageRole::Refuse,
        }
    }
    fn bytes(&self) -> u32 {
        48
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Request { t1 } => vec![("T1", format_reading(*t1))],
            Message::Reply { t1, t2, t3, error } => {
                vec![
                    ("T1", format_reading(*t1)),
                    ("T2", format_reading(*t2)),
                    ("T3", format_reading(*t3)),
                    ("error", error.to_string()),
                ]
            }
            Message::Shows { reading } => vec![("shows", format_reading(*reading))],
            Message::Get | Message::Answer { .. } => Vec::new(),
            Message::Stands { stamp } => vec![("stamp", stamp.map_or("none".to_owned(), format_reading))],
            Message::Put { stamp, seen } => {
                vec![("stamp", format_reading(*stamp)), ("has seen", seen.map_or("nothing".to_owned(), format_reading))]
            }
        }
    }
}

/// An event emitted for checks and the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ClockSyncEvent {
    /// A client has estimated its offset and is adjusting its clock.
    Synchronised {
        /// The adjustment in microseconds. Positive means forward.
        by: i64,
        /// The error bound after the adjustment.
        bound: Micros,
        /// The number of servers that agree.
        agree: u32,
        /// The number of servers considered.
        of: u32,
    },
    /// Too few servers agree.
    Undecided {
        /// The number of servers that must agree.
        needed: u32,
        /// The number of servers considered.
        of: u32,
    },
    /// A client has read its clock.
    Reads {
        reading: Reading,
        /// The error bound.
        bound: Micros,
    },
    /// A lost update: a register discarded a write whose timestamp is no later than the value that its writer had read.
    OlderWins {
        /// The timestamp of the current value.
        stands: Reading,
        /// The timestamp of the discarded write.
        dropped: Reading,
    },
}

impl SystemEvent for ClockSyncEvent {
    const NAMES: &[&str] = &["synchronised", "undecided", "reads-clock", "older-wins"];
}

impl ClockSyncEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            ClockSyncEvent::Synchronised { .. } => "synchronised",
            ClockSyncEvent::Undecided { .. } => "undecided",
            ClockSyncEvent::Reads { .. } => "reads-clock",
            ClockSyncEvent::OlderWins { .. } => "older-wins",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            ClockSyncEvent::Synchronised { by: adjustment, bound, agree, of: server_count } => {
                tr!(
                    "adjusts its clock by {}, error bound {bound}: {agree} of {server_count} servers agree",
                    format_offset(*adjustment)
                )
            }
            ClockSyncEvent::Undecided { needed, of: server_count } => {
                tr!("does not adjust its clock: fewer than {needed} of {server_count} servers agree")
            }
            ClockSyncEvent::Reads { reading, bound } => tr!("reads its clock: {} ± {bound}", format_reading(*reading)),
            ClockSyncEvent::OlderWins { stands: current, dropped } => {
                let (current, dropped) = (format_reading(*current), format_reading(*dropped));
                tr!("loses a write with timestamp {dropped} to the earlier write with timestamp {current}")
            }
        }
    }
}
