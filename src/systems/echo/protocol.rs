//! The messages and events of the echo protocol.

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    Ping(u64),
    Pong(u64),
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Work;

    fn name(&self) -> &'static str {
        match self {
            Message::Ping(_) => "Ping",
            Message::Pong(_) => "Pong",
        }
    }

    fn label(&self) -> String {
        match self {
            Message::Ping(number) => tr!("ping {number}"),
            Message::Pong(number) => tr!("reply to {number}"),
        }
    }

    fn form(&self) -> MessageRole {
        match self {
            Message::Ping(_) => MessageRole::Request,
            Message::Pong(_) => MessageRole::Reply,
        }
    }

    fn fields(&self) -> Vec<(&'static str, String)> {
        let (Message::Ping(number) | Message::Pong(number)) = self;
        vec![("number", number.to_string())]
    }
}

/// A node received a reply.
#[derive(Clone, Debug, PartialEq)]
pub struct Echoed {
    pub number: u64,
    /// The highest number that the node has sent.
    pub sent: u64,
}

impl SystemEvent for Echoed {
    const NAMES: &[&str] = &["echoed"];

    fn is_milestone(&self) -> bool {
        self.number == 1
    }
}

impl Echoed {
    pub(crate) fn name(&self) -> &'static str {
        "echoed"
    }

    pub(crate) fn sentence(&self) -> String {
        tr!("receives the reply to ping {}", self.number)
    }
}
