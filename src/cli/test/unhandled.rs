//! Finds the messages for which a program had no handler. They may or may not have caused a violation.

use crate::model::{Message, Record, RecordKind, World};
use crate::sim::{NodeId, Time, format_time, printable};

use super::logs::logged_text;

/// Maelstrom's error for a type of request that a node does not know.
const NOT_SUPPORTED: i64 = 10;
/// `faultline/node` logs this in place of that error, if the message expects no reply.
const LOGGED_COMPLAINT: &str = "has no handler for ";
const MAX_COMPLAINT_CHARS: usize = 120;

#[derive(Default)]
pub struct Unhandled {
    /// The node, the time and the node's own words.
    first: Option<(NodeId, Time, String)>,
    count: u32,
}

impl Unhandled {
    pub fn observe(&mut self, record: &Record) {
        let complaint = match &record.what {
            RecordKind::Sent { message: Message::Maelstrom(message), .. } if message.name == "error" => {
                let body = message.parse_body();
                (body["code"] == NOT_SUPPORTED).then(|| body["text"].as_str().unwrap_or("error 10").to_owned())
            }
            _ => logged_text(record).filter(|text| text.contains(LOGGED_COMPLAINT)).map(str::to_owned),
        };
        if let Some(complaint) = complaint {
            self.first.get_or_insert((record.node, record.at, complaint));
            self.count += 1;
        }
    }

    pub fn describe(&self, world: &World) -> Option<String> {
        let (node, at, complaint) = self.first.as_ref()?;
        let (node, at, complaint) = (world.name(*node), format_time(*at), printable(complaint, MAX_COMPLAINT_CHARS));
        let others =
            if self.count > 1 { format!(" It is the first of {} such messages.", self.count) } else { String::new() };
        Some(format!("Possibly unrelated: {node} did not handle a message at {at} s ({complaint}).{others}"))
    }
}
