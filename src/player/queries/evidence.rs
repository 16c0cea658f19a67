//! The messages behind a violation.

use crate::model::{Record, RecordKind, Violation};
use crate::sim::{CompactSort, RecordId, Time};
use crate::timeline::{RecordFinder, Timeline};
use crate::trace::causal_graph;

use super::properties::MAX_CAUSE_DEPTH;

/// The number of evidence records that are looked up, from the last. Each may need a replay from a snapshot.
const MAX_RECORDS: usize = 32;

pub struct Evidence {
    /// The record in which the message was sent.
    pub sent: Record,
    pub is_lost: bool,
    /// A time at which it is in flight, if it has any delay.
    pub shown_at: Time,
}

/// Returns the message behind each record of a violation's evidence, oldest first.
pub fn evidence(timeline: &Timeline, violation: &Violation) -> Vec<Evidence> {
    let mut finder = RecordFinder::new(timeline);
    let mut messages: Vec<Evidence> = Vec::new();
    // The replay to a later record passes the earlier ones.
    let mut ids: Vec<u64> = violation.evidence.iter().rev().take(MAX_RECORDS).map(|id| id.0).collect();
    ids.compact_sort();
    for message in ids.into_iter().rev().filter_map(|id| message_behind(RecordId(id), &mut finder)) {
        if let Err(index) = messages.binary_search_by_key(&message.sent.id, |other| other.sent.id) {
            messages.insert(index, message);
        }
    }
    messages
}

fn message_behind(mut id: RecordId, finder: &mut RecordFinder) -> Option<Evidence> {
    let mut lost_at = None;
    for _ in 0..MAX_CAUSE_DEPTH {
        let record = finder.find(id)?;
        if let Some((_, _, due)) = record.what.as_send() {
            let shown_at = Time(record.at.0.midpoint(lost_at.unwrap_or(due).min(due).0));
            return Some(Evidence { sent: record, is_lost: lost_at.is_some(), shown_at });
        }
        match record.what {
            RecordKind::Lost { .. } => lost_at = Some(record.at),
            // The message before a timer or an event may belong to another operation.
            RecordKind::Timer { .. } | RecordKind::Fact(_) | RecordKind::Crashed { .. } => return None,
            _ => {}
        }
        id = causal_graph::cause(&record);
    }
    None
}
