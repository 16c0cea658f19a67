//! Each final read of a counter is the sum of the acknowledged adds and of some adds whose outcome is unknown.

use crate::model::{CheckKind, Record, RecordKind, ViolationKind};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap};
use crate::systems::maelstrom::services::STALE_REPLIES;
use crate::systems::maelstrom::workload::{Completion, Operation, Outcome, Reply, Request, Workload};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Rule, violation_with};

const TOO_LOW: ViolationKind = ViolationKind::new("counter-too-low");
const TOO_HIGH: ViolationKind = ViolationKind::new("counter-too-high");
const IMPOSSIBLE_SUM: ViolationKind = ViolationKind::new("impossible-sum");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::GCounter.check_name(),
    brief: "every add is counted once",
    promise: "The final read of every node is the sum of the acknowledged adds and of some adds with unknown outcomes.",
    make: || Monitor::boxed(CHECK, Needs::FinalReads, Box::<CounterTotal>::default()),
};

#[derive(Clone, Default)]
struct CounterTotal {
    acknowledged: i64,
    /// The number of adds of each delta that may or may not have taken effect.
    uncertain: SortedMap<i64, i64>,
    last_add: Option<Call>,
    is_reading: bool,
    /// The ID that the next record has if it sends a stale reply.
    next_stale_reply: RecordId,
    /// The service and the record of the last stale reply to each node.
    stale_replies: SortedMap<NodeId, (NodeId, RecordId)>,
}

impl CounterTotal {
    /// Returns whether the magnitudes of some uncertain adds sum to `target`, in time linear in the target.
    fn is_subset_sum(&self, target: usize) -> bool {
        // For each reachable sum, how many adds of the current delta remain unused.
        let mut unused = vec![None; target + 1];
        unused[0] = Some(0);
        for (delta, count) in self.uncertain.iter() {
            for sum in 0..=target {
                let before = sum.checked_sub(delta.unsigned_abs() as usize).and_then(|before| unused[before]);
                unused[sum] =
                    unused[sum].and(Some(*count)).or(before.filter(|left| *left > 0).map(|left: i64| left - 1));
            }
        }
        unused[target].is_some()
    }

    fn check_final_read(&self, value: i64, read: Call, env: &Env) -> Checked {
        let (sum, mut min, mut max) = (self.acknowledged, self.acknowledged, self.acknowledged);
        for (delta, count) in self.uncertain.iter() {
            min += (delta * count).min(0);
            max += (delta * count).max(0);
        }
        let kind = match value {
            _ if value < min => TOO_LOW,
            _ if value > max => TOO_HIGH,
            _ if self.is_subset_sum((value - min) as usize) => return Ok(()),
            _ => IMPOSSIBLE_SUM,
        };
        let place = env.place(&read);
        let mut text =
            tr!("The final read {place} returned {value}. Expected {sum}, the sum of the acknowledged adds.");
        if min < max {
            text = tr!("{text} The adds with unknown outcomes allow some totals from {min} to {max}, but not {value}.");
        }
        let mut evidence = Vec::new();
        if let Some((service, reply)) = self.stale_replies.get(&read.node).filter(|(_, reply)| *reply > read.invoked) {
            let service = env.world.name(*service);
            text =
                tr!("{text} During this read, {service} returned a stale value, which its consistency model allows.");
            evidence.push(*reply);
        }
        violation_with(kind, text, &[read, self.last_add.unwrap_or(read)], evidence)
    }
}

impl Rule for CounterTotal {
    fn on_invoked(&mut self, operation: &Operation, _: Call) {
        self.is_reading |= operation.is_final;
        if let Request::AddDelta(delta) = operation.request {
            *self.uncertain.or_default(delta) += 1;
        }
    }

    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        match (&completion.operation.request, &completion.outcome) {
            // An add that overlaps the final reads stays uncertain.
            (Request::AddDelta(delta), Outcome::Ok(_)) if *delta != 0 && !self.is_reading => {
                *self.uncertain.or_default(*delta) -= 1;
                self.acknowledged += delta;
                self.last_add = Some(call);
            }
            (Request::AddDelta(delta), Outcome::Failed) => *self.uncertain.or_default(*delta) -= 1,
            (_, Outcome::Ok(Reply::Integer(value))) if completion.operation.is_final && env.has_recovered() => {
                return self.check_final_read(*value, call, env);
            }
            _ => {}
        }
        Ok(())
    }

    fn on_record(&mut self, record: &Record) {
        match record.what {
            RecordKind::Measure { name: STALE_REPLIES, .. } => self.next_stale_reply = RecordId(record.id.0 + 1),
            RecordKind::Sent { to, .. } if record.id == self.next_stale_reply => {
                self.stale_replies.insert(to, (record.node, record.id));
            }
            _ => {}
        }
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.uncertain.bytes() + self.stale_replies.bytes());
    }
}
