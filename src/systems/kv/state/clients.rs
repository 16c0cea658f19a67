//! What key-value clients have experienced: their last results, their failures and their acknowledged increments.

use crate::common::panels::FAILED_OPERATIONS;
use crate::model::state::{Observer, Recorded};
use crate::model::{ComponentKind, Event, OpPhase, OpValue, Record, RecordKind, World};
use crate::sim::{MemoryUsage, NodeId, SortedMap, Time};

use super::super::client::KvClient;

#[derive(Clone, Copy, Default)]
pub struct Experience {
    started_at: Time,
    /// Whether the last finished operation failed or timed out.
    pub is_failing: bool,
    pub last_read: Option<u64>,
    pub acknowledged_increments: u64,
}

/// Has one entry per client.
#[derive(Clone, Default)]
pub struct Clients(pub SortedMap<NodeId, Experience>);

impl Observer for Clients {
    fn observe(&mut self, record: &Record, world: &World, recorded: &mut Recorded) {
        let RecordKind::Fact(Event::Operation { step, op, value, .. }) = &record.what else { return };
        if world.node(record.node).is_none_or(|node| node.kind != KvClient::KIND) {
            return;
        }
        let client = self.0.or_default(record.node);
        let number = if let Some(OpValue::Number(number)) = value { *number } else { 0 };
        match step {
            OpPhase::Invoke => client.started_at = record.at,
            OpPhase::Ok => {
                client.is_failing = false;
                match *op {
                    "read" => client.last_read = Some(number),
                    "increment" => client.acknowledged_increments += number,
                    _ => {}
                }
            }
            OpPhase::Fail | OpPhase::Info => {
                client.is_failing = true;
                let elapsed = record.at.since(client.started_at);
                recorded.tracks.add_to_group(FAILED_OPERATIONS, record, world, elapsed.0 as i64);
            }
        }
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.0.bytes());
    }
}
