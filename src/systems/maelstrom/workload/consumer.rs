//! A client's positions in the logs of the `kafka` workload.

use crate::sim::BlockList;

use super::request::Offsets;
use super::{Reply, Request};

/// The final polls of one node are divided among this many clients, so that a slow program can finish in time.
const FINAL_CONSUMERS: usize = 8;
/// A final poll asks for this fraction of its client's remaining logs.
const FINAL_BATCHES: usize = 16;

/// The highest offsets of one log that any client has seen.
#[derive(Clone, Copy, Default, Hash)]
pub(super) struct LogProgress {
    acknowledged: Option<i64>,
    polled: Option<i64>,
}

pub(super) type Logs = BlockList<LogProgress>;

#[derive(Clone, Default, Hash)]
pub(super) struct Consumer {
    /// The next offset to poll in each assigned log.
    pub positions: Offsets,
    /// The offsets that it has polled and not yet committed.
    pub uncommitted: Offsets,
    /// Whether it starts from the committed offsets, rather than from 0.
    pub resumes: bool,
}

impl Consumer {
    /// Returns consumers that together read the last record of each log, and all records that no poll has returned.
    pub fn for_final_polls(logs: &Logs) -> Vec<Consumer> {
        let mut consumers = vec![Consumer::default(); logs.len().clamp(1, FINAL_CONSUMERS)];
        for key in 0..logs.len().max(1) {
            let log = logs.get(key).copied().unwrap_or_default();
            let start = log.polled.min(log.acknowledged).unwrap_or(0).max(0);
            consumers[key % FINAL_CONSUMERS].positions.push((key as u32, start));
        }
        consumers
    }

    pub fn final_poll(&self) -> Request {
        Request::Poll(self.positions[..self.positions.len().div_ceil(FINAL_BATCHES)].to_vec())
    }

    /// Drops the logs that it has read to their end. Returns whether the last poll made progress.
    pub fn finish_final_poll(&mut self, logs: &Logs) -> bool {
        let count = self.positions.len();
        self.positions.retain(|(key, next)| logs.get(*key as usize).is_some_and(|log| Some(*next) <= log.acknowledged));
        !std::mem::take(&mut self.uncommitted).is_empty() || self.positions.len() < count
    }

    pub fn observe(&mut self, request: &Request, reply: &Reply, logs: &mut Logs) {
        match (request, reply) {
            (Request::Send { key, .. }, Reply::Integer(offset)) => {
                let log = logs.get_or_grow(*key as usize);
                log.acknowledged = log.acknowledged.max(Some(*offset));
            }
            (Request::Poll(_), Reply::Records(records)) => {
                for ((key, next), records) in self.positions.iter_mut().zip(records) {
                    let Some((last, _)) = records.last().filter(|(last, _)| (*next..i64::MAX).contains(last)) else {
                        continue;
                    };
                    let log = logs.get_or_grow(*key as usize);
                    log.polled = log.polled.max(Some(*last));
                    *next = last + 1;
                    self.uncommitted.push((*key, *last));
                }
            }
            (_, Reply::Offsets(committed)) if self.resumes => {
                for (key, next) in &mut self.positions {
                    let committed = committed.iter().find(|(other, _)| other == key).map(|(_, offset)| *offset);
                    *next = committed.min(logs.get_or_grow(*key as usize).polled).unwrap_or(0).max(0);
                }
            }
            _ => {}
        }
    }
}
