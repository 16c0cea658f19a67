//! The logs of the `kafka` workload: each record has one offset, polls skip nothing, and no acknowledged record is lost.

use std::ops::Range;
use std::rc::Rc;

use crate::model::{CheckKind, OpPhase, ViolationKind};
use crate::sim::{BlockList, MemoryUsage};
use crate::systems::maelstrom::workload::{Completion, Operation, Outcome, Reply, Request, Workload};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, FAILED_OPERATION_VISIBLE, Finding, PHANTOM_VALUE, Rule, violation};

const DUPLICATE_OFFSET: ViolationKind = ViolationKind::new("duplicate-offset");
const DUPLICATE_RECORD: ViolationKind = ViolationKind::new("duplicate-record");
const NONMONOTONIC_SEND: ViolationKind = ViolationKind::new("nonmonotonic-send");
const NONMONOTONIC_POLL: ViolationKind = ViolationKind::new("nonmonotonic-poll");
const SKIPPED_RECORD: ViolationKind = ViolationKind::new("skipped-record");
const LOST_WRITE: ViolationKind = ViolationKind::new("lost-write");
const UNCOMMITTED_OFFSET: ViolationKind = ViolationKind::new("uncommitted-offset");

/// A record is lost if this many of a node's last final polls for it were empty. Fewer may merely have been stale.
const EMPTY_POLLS_FOR_LOSS: u32 = 3;

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::Kafka.check_name(),
    brief: "no record is lost, skipped or reordered",
    promise: "Each record has its own offset, polls return records in order and skip none, and no acknowledged record is lost.",
    make: || Monitor::boxed(CHECK, Needs::FinalReads, Box::<LogConsistency>::default()),
};

#[derive(Clone, Copy)]
struct SentRecord {
    value: i64,
    client: u32,
    phase: OpPhase,
    send: Call,
    /// The offset, and the send or poll that first reported it.
    position: Option<(i64, Call)>,
    is_polled: bool,
}

impl SentRecord {
    fn acknowledged_offset(&self) -> Option<i64> {
        self.position.filter(|_| self.phase == OpPhase::Ok).map(|(offset, _)| offset)
    }
}

/// A node's consecutive empty final polls from one offset.
#[derive(Clone, Copy)]
struct EmptyPolls {
    last: Call,
    from: i64,
    count: u32,
}

#[derive(Clone, Default)]
struct Log {
    key: u32,
    records: Vec<SentRecord>,
    /// The offsets that polls have passed over, which must therefore stay unused.
    gaps: Vec<(Range<i64>, Call)>,
    highest_commit: i64,
    empty_polls: Vec<EmptyPolls>,
}

impl Log {
    /// Records that a send or a poll has reported an offset for the record at `index`.
    fn place(&mut self, index: usize, offset: i64, call: Call, env: &Env) -> Checked {
        let (key, SentRecord { value, position, .. }) = (self.key, self.records[index]);
        if position.is_some_and(|(known, _)| known == offset) {
            return Ok(());
        }
        for other in &self.records {
            let Some((other_offset, first)) = other.position else { continue };
            if other.value == value || other_offset == offset {
                let (earlier, later, other) = (env.place(&first), env.place(&call), other.value);
                let text = tr!(
                    "In log {key}, a reply {earlier} put message {other} at offset {other_offset}, and a reply {later} put message {value} at offset {offset}. Expected one offset per message, and one message per offset."
                );
                return violation(
                    if other == value { DUPLICATE_RECORD } else { DUPLICATE_OFFSET },
                    text,
                    &[call, first],
                );
            }
        }
        self.records[index].position = Some((offset, call));
        self.check_record(&self.records[index], env)
    }

    fn check_record(&self, record: &SentRecord, env: &Env) -> Checked {
        let (key, SentRecord { value, position: Some((offset, proof)), send, .. }) = (self.key, *record) else {
            return Ok(());
        };
        if record.phase == OpPhase::Fail {
            return violation(
                FAILED_OPERATION_VISIBLE,
                env.describe_failed_write(value, &proof, &send),
                &[proof, send],
            );
        }
        let Some((gap, poll)) = self.gaps.iter().find(|(gap, _)| gap.contains(&offset)) else { return Ok(()) };
        let (polled, placed, next) = (env.place(poll), env.place(&proof), gap.end);
        let text = tr!(
            "A poll of log {key} {polled} skipped to offset {next}. Expected offset {offset} first, where a reply {placed} put message {value}."
        );
        violation(SKIPPED_RECORD, text, &[*poll, proof])
    }

    fn on_sent(&mut self, value: i64, completion: &Completion, call: Call, env: &Env) -> Checked {
        let Some(index) = self.records.iter().position(|record| record.value == value) else { return Ok(()) };
        self.records[index] = SentRecord { phase: completion.phase(), send: call, ..self.records[index] };
        let Outcome::Ok(Reply::Integer(offset)) = completion.outcome else {
            return self.check_record(&self.records[index], env);
        };
        self.place(index, offset, call, env)?;
        for earlier in self.records[..index].iter().filter(|record| record.client == completion.operation.client) {
            if let Some(higher) = earlier.acknowledged_offset().filter(|earlier| *earlier > offset) {
                let (sent, place) = (env.describe(completion), env.place(&earlier.send));
                let text = tr!("{sent} Expected an offset above {higher}, which the same client got {place}.");
                return violation(NONMONOTONIC_SEND, text, &[call, earlier.send]);
            }
        }
        Ok(())
    }

    fn on_polled(&mut self, from: i64, records: &[(i64, i64)], call: Call, env: &Env) -> Checked {
        let (key, mut next, known_gaps) = (self.key, from, self.gaps.len());
        for &(offset, value) in records {
            if offset < next {
                let text = tr!(
                    "A poll of log {key} from offset {from} {} returned offset {offset}. Expected {next} or higher.",
                    env.place(&call)
                );
                return violation(NONMONOTONIC_POLL, text, &[call]);
            }
            let Some(index) = self.records.iter().position(|record| record.value == value) else {
                let text = tr!(
                    "A poll of log {key} {} returned message {value} at offset {offset}. Expected a message that was sent to this log.",
                    env.place(&call)
                );
                return violation(PHANTOM_VALUE, text, &[call]);
            };
            self.records[index].is_polled = true;
            self.place(index, offset, call, env)?;
            if next < offset && self.gaps.iter().all(|(gap, _)| *gap != (next..offset)) {
                self.gaps.push((next..offset, call));
            }
            next = offset.saturating_add(1);
            self.empty_polls.retain(|polls| polls.last.node != call.node);
        }
        if self.gaps.len() == known_gaps {
            return Ok(());
        }
        self.records.iter().try_for_each(|record| self.check_record(record, env))
    }

    fn on_empty_final_poll(&mut self, from: i64, last: Call) {
        match self.empty_polls.iter_mut().find(|polls| polls.last.node == last.node) {
            Some(polls) => *polls = EmptyPolls { last, from, count: polls.count + 1 },
            None => self.empty_polls.push(EmptyPolls { last, from, count: 1 }),
        }
    }

    fn check_nothing_lost(&self, env: &Env) -> Checked {
        for EmptyPolls { last, from, .. } in self.empty_polls.iter().filter(|polls| polls.count >= EMPTY_POLLS_FOR_LOSS)
        {
            for record in self.records.iter().filter(|record| record.send.precedes(last)) {
                let Some(offset) = record.acknowledged_offset().filter(|offset| offset >= from) else { continue };
                let (key, value, sent, polled) = (self.key, record.value, env.place(&record.send), env.place(last));
                let text = tr!(
                    "Message {value} was acknowledged at offset {offset} of log {key} {sent}, but the final poll from offset {from} {polled} returned nothing."
                );
                return violation(LOST_WRITE, text, &[*last, record.send]);
            }
        }
        Ok(())
    }
}

#[derive(Clone, Default)]
struct LogConsistency {
    logs: BlockList<Rc<Log>>,
}

impl LogConsistency {
    fn log_mut(&mut self, key: u32) -> &mut Log {
        let log = Rc::make_mut(self.logs.get_or_grow(key as usize));
        log.key = key;
        log
    }
}

impl Rule for LogConsistency {
    fn on_invoked(&mut self, operation: &Operation, send: Call) {
        match &operation.request {
            Request::Send { key, value } => {
                let (value, client, phase) = (i64::from(*value), operation.client, OpPhase::Invoke);
                self.log_mut(*key).records.push(SentRecord {
                    value,
                    client,
                    phase,
                    send,
                    position: None,
                    is_polled: false,
                });
            }
            Request::CommitOffsets(offsets) => {
                for (key, offset) in offsets {
                    let log = self.log_mut(*key);
                    log.highest_commit = log.highest_commit.max(*offset);
                }
            }
            _ => {}
        }
    }

    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        match (&completion.operation.request, &completion.outcome) {
            (Request::Send { key, value }, _) => {
                self.log_mut(*key).on_sent(i64::from(*value), completion, call, env)?
            }
            (Request::Poll(offsets), Outcome::Ok(Reply::Records(logs))) => {
                let is_empty_final_poll = completion.operation.is_final && logs.iter().all(Vec::is_empty);
                for ((key, from), records) in offsets.iter().zip(logs) {
                    self.log_mut(*key).on_polled(*from, records, call, env)?;
                    if is_empty_final_poll {
                        self.log_mut(*key).on_empty_final_poll(*from, call);
                    }
                }
            }
            (_, Outcome::Ok(Reply::Offsets(offsets))) => {
                for (key, offset) in offsets {
                    // A program may list the next offset to process instead of the last one processed.
                    let highest = self.log_mut(*key).highest_commit;
                    if *offset > highest.saturating_add(1) {
                        let text = tr!(
                            "{} No client has committed an offset above {highest} in log {key}.",
                            env.describe(completion)
                        );
                        return violation(UNCOMMITTED_OFFSET, text, &[call]);
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn on_finished(&mut self, env: &Env) -> Checked {
        let mut checked = Ok(());
        for log in self.logs.iter(0) {
            log.check_nothing_lost(env)?;
            if log.records.iter().any(|record| record.phase == OpPhase::Ok && !record.is_polled) {
                checked = Err(Finding::Inconclusive("the final polls timed out before they had returned every record"));
            }
        }
        checked
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.logs.add_memory_usage(usage);
        for log in self.logs.iter(0) {
            let lists = size_of_val(&*log.records) + size_of_val(&*log.gaps) + size_of_val(&*log.empty_polls);
            usage.add_shared(Rc::as_ptr(log).addr(), size_of::<Log>() + 2 * lists);
        }
    }
}
