//! Messages between an operator and the instances of a service: log lines, which are shipped as they are written so
//! that they outlive the instance, and drain requests before termination.
//!
//! Answering a health check proves only that an instance answers health checks. In a gray failure, it passes them while
//! failing its users, and detecting that requires the users' point of view (Huang et al., "Gray Failure: The Achilles'
//! Heel of Cloud-Scale Systems", HotOS 2017). A probe is therefore an ordinary message of the service's own protocol
//! ([`delivery`](crate::systems::chat::delivery)) that must be accepted.

use crate::common::post::label;
use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{ItemId, NodeId};

/// The number of recent log lines kept per instance.
pub const MAX_LOG_LINES: usize = 64;

/// A line of a sender's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LogLine {
    /// A request to the history store timed out.
    TimedOut {
        /// The message that the request was for.
        item: ItemId,
    },
    /// A connection to the history store was not returned to the pool.
    NotReturned {
        /// The number of connections left in the pool.
        left: u32,
    },
    /// The pool is exhausted, so a message is waiting.
    NoneFree { item: ItemId },
}

impl LogLine {
    /// Formats the line for display.
    pub fn sentence(&self) -> String {
        match self {
            LogLine::TimedOut { item } => tr!("storage request for {} timed out", label(*item)),
            LogLine::NotReturned { left } => tr!("connection not released, {left} left in the pool"),
            LogLine::NoneFree { item } => tr!("connection pool exhausted, {} is waiting", label(*item)),
        }
    }
}

/// A message between an operator and an instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Asks an instance how much work is pending.
    Drain,
    /// The pending work, in response to `Drain`.
    Left {
        /// The number of messages and requests that await a response.
        messages: u32,
    },
    /// A shipped log line.
    Log { line: LogLine },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Drain => "Drain",
            Message::Left { .. } => "Left",
            Message::Log { .. } => "Log",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Drain => tr!("any work left?"),
            Message::Left { messages } => tr!("{messages} pending"),
            Message::Log { .. } => tr!("log line"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Drain => MessageRole::Request,
            Message::Left { .. } | Message::Log { .. } => MessageRole::Reply,
        }
    }
    fn bytes(&self) -> u32 {
        if matches!(self, Message::Log { .. }) { 96 } else { 16 }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Drain => Vec::new(),
            Message::Left { messages } => vec![("messages", messages.to_string())],
            Message::Log { line } => vec![("line", line.sentence())],
        }
    }
    fn summary(&self) -> String {
        match self {
            Message::Drain => String::new(),
            Message::Left { messages } => messages.to_string(),
            Message::Log { line } => format!("“{}”", line.sentence()),
        }
    }
}

/// Diagnoses a connection leak by reading a sender's log backward: a message waits because the pool is exhausted,
/// because connections were not returned, because their requests timed out. Returns the number of leaked connections if
/// the log shows the whole chain.
pub fn lost_connections(log: &[LogLine]) -> Option<u32> {
    let symptom = log.iter().rposition(|line| matches!(line, LogLine::NoneFree { .. }))?;
    let last_leak = log[..symptom].iter().rposition(|line| matches!(line, LogLine::NotReturned { .. }))?;
    if log[last_leak] != (LogLine::NotReturned { left: 0 }) {
        return None;
    }
    let leaked = log[..=last_leak]
        .windows(2)
        .filter(|pair| matches!(pair, [LogLine::TimedOut { .. }, LogLine::NotReturned { .. }]));
    Some(leaked.count() as u32).filter(|leaked| *leaked > 0)
}

/// An operations event, for the checks and the log.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum OperationsEvent {
    /// The operator found the root cause in a log.
    Diagnosed {
        /// The sender that wrote the log.
        node: NodeId,
        /// The number of leaked connections.
        gone: u32,
    },
    /// An instance was terminated.
    Ended {
        node: NodeId,
        /// Its pending work, if known.
        left: Option<u32>,
    },
    /// The new version has replaced every instance of the old one.
    RolledOut,
    /// A service was blamed as the root cause, and fixed if it was faulty.
    Blamed {
        /// Whether the service was actually faulty.
        wrong: bool,
    },
    /// The new version was rolled back.
    TakenBack {
        /// The number of its requests known to have failed at that time.
        failed: u64,
        /// The total number of its requests.
        all: u64,
    },
}

impl SystemEvent for OperationsEvent {
    const NAMES: &[&str] = &["diagnosed", "ended", "rolled-out", "taken-back", "rightly-blamed", "wrongly-blamed"];

    fn is_milestone(&self) -> bool {
        matches!(
            self,
            Self::Diagnosed { .. }
                | Self::Ended { .. }
                | Self::RolledOut
                | Self::TakenBack { .. }
                | Self::Blamed { .. }
        )
    }
}

impl OperationsEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            OperationsEvent::Diagnosed { .. } => "diagnosed",
            OperationsEvent::Ended { .. } => "ended",
            OperationsEvent::RolledOut => "rolled-out",
            OperationsEvent::TakenBack { .. } => "taken-back",
            OperationsEvent::Blamed { wrong: true } => "rightly-blamed",
            OperationsEvent::Blamed { wrong: false } => "wrongly-blamed",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            OperationsEvent::Diagnosed { node, gone: leaked } => {
                tr!("diagnosed a leak from the log of {node}: {leaked} timed-out connections were never released")
            }
            OperationsEvent::Ended { node, left: Some(0) } => tr!("terminates {node}, which has drained"),
            OperationsEvent::Ended { node, left: Some(left) } => tr!("terminates {node} with {left} still pending"),
            OperationsEvent::Ended { node, left: None } => tr!("terminates {node} without draining it"),
            OperationsEvent::RolledOut => "completed the rollout of the new version".to_owned(),
            OperationsEvent::Blamed { wrong: true } => "is identified as the root cause and fixed".to_owned(),
            OperationsEvent::Blamed { wrong: false } => "is blamed although it is healthy".to_owned(),
            OperationsEvent::TakenBack { failed, all: total } => {
                tr!("rolls back the new version: {failed} of its {total} requests failed")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMED_OUT: LogLine = LogLine::TimedOut { item: 1 };
    const POOL_EXHAUSTED: LogLine = LogLine::NoneFree { item: 2 };

    fn leak(left: u32) -> LogLine {
        LogLine::NotReturned { left }
    }

    #[test]
    fn diagnosis_counts_leaked_connections() {
        let log = [TIMED_OUT, leak(2), TIMED_OUT, leak(1), TIMED_OUT, leak(0), POOL_EXHAUSTED, POOL_EXHAUSTED];
        assert_eq!(lost_connections(&log), Some(3));
        assert_eq!(lost_connections(&log[2..]), Some(2), "only retained lines count");
    }

    #[test]
    fn incomplete_log_gives_no_diagnosis() {
        assert_eq!(lost_connections(&[]), None, "a gray failure logs nothing");
        assert_eq!(lost_connections(&[TIMED_OUT, TIMED_OUT]), None, "timeouts alone are no leak");
        assert_eq!(lost_connections(&[POOL_EXHAUSTED]), None, "a burst: all connections are busy");
        assert_eq!(lost_connections(&[TIMED_OUT, leak(1), POOL_EXHAUSTED]), None, "one connection remains");
        assert_eq!(lost_connections(&[TIMED_OUT, leak(1), TIMED_OUT, leak(0)]), None, "no message has waited");
    }
}
