//! The contract of a workload's check.

use crate::model::{Record, ViolationKind, World};
use crate::sim::{MemoryUsage, NodeId, RecordId, Time, format_time};
use crate::systems::maelstrom::workload::{Clients, Completion, Operation, WorkloadConfig};

use super::faults::Faults;

pub(super) const FAILED_OPERATION_VISIBLE: ViolationKind = ViolationKind::new("failed-operation-visible");
pub(super) const PHANTOM_VALUE: ViolationKind = ViolationKind::new("phantom-value");

/// Where an operation is in the log.
#[derive(Clone, Copy, Default)]
pub(super) struct Call {
    pub node: NodeId,
    /// The time of the completion, or of the invocation while it is pending.
    pub at: Time,
    pub invoked: RecordId,
    /// Whether the cluster had no fault at the invocation.
    pub began_healthy: bool,
    /// The arrival of the reply or the timeout, and the event of the completion. Both are 0 while it is pending.
    pub completed: [RecordId; 2],
}

impl Call {
    /// Returns whether this operation, which has completed, did so before `other` was invoked.
    pub fn precedes(&self, other: &Call) -> bool {
        self.completed[1] < other.invoked
    }
}

pub(super) enum Finding {
    Violation {
        kind: ViolationKind,
        node: NodeId,
        text: String,
        evidence: Vec<RecordId>,
    },
    /// The reason, as a clause.
    Inconclusive(&'static str),
}

pub(super) type Checked = Result<(), Finding>;

/// Reports a violation at the node of the first call.
pub(super) fn violation(kind: ViolationKind, text: String, calls: &[Call]) -> Checked {
    violation_with(kind, text, calls, Vec::new())
}

pub(super) fn violation_with(
    kind: ViolationKind,
    text: String,
    calls: &[Call],
    mut evidence: Vec<RecordId>,
) -> Checked {
    for Call { invoked, completed: [cause, event], .. } in calls {
        evidence.extend([*invoked, RecordId(invoked.0 + 1), *cause, *event]);
    }
    Err(Finding::Violation { kind, node: calls.first().map(|call| call.node).unwrap_or_default(), text, evidence })
}

/// What a rule can see besides the history.
pub(super) struct Env<'a> {
    pub world: &'a World,
    pub clients_id: NodeId,
    pub clients: &'a Clients,
    pub config: &'a WorkloadConfig,
    pub faults: &'a Faults,
}

impl Env<'_> {
    pub fn place(&self, call: &Call) -> String {
        tr!("on {} at {} s", self.world.name(call.node), format_time(call.at))
    }

    pub fn describe_failed_write(&self, value: i64, read: &Call, write: &Call) -> String {
        let (read, write) = (self.place(read), self.place(write));
        tr!(
            "A read {read} returned {value}, although its write failed {write}. An operation that gets a definite error must have no effect."
        )
    }

    /// Describes an operation as a sentence, which the expectation can follow.
    pub fn describe(&self, completion: &Completion) -> String {
        let Operation { node, request, at, .. } = &*completion.operation;
        tr!(
            "The request {request}, sent at {} s to {}, got {}.",
            format_time(*at),
            self.world.name(*node),
            completion.result()
        )
    }

    /// Returns whether the nodes have had at least half of the recovery period without a fault or an overdue message.
    pub fn has_recovered(&self) -> bool {
        let midpoint =
            Time::ZERO + self.config.time_limit + self.config.grace_period + self.config.recovery.scaled(500);
        self.faults.is_healthy_since(midpoint) && self.world.flights().all(|flight| flight.sent >= midpoint)
    }

    /// Returns whether a client and its node were able to communicate throughout an operation.
    pub fn was_reachable(&self, operation: &Operation) -> bool {
        self.faults.is_reachable_since(self.world, self.clients_id, operation.node, operation.at)
    }
}

pub(super) trait Rule: CloneRule {
    fn on_invoked(&mut self, _: &Operation, _: Call) {}

    fn on_completed(&mut self, _: &Completion, _: Call, _: &Env) -> Checked {
        Ok(())
    }

    /// Observes a record that is not an event of the workload.
    fn on_record(&mut self, _: &Record) {}

    /// Examines the operations whose check it has postponed.
    fn catch_up(&mut self, _: &Env) -> Checked {
        Ok(())
    }

    fn on_finished(&mut self, env: &Env) -> Checked {
        self.catch_up(env)
    }

    /// Adds the memory that it points to.
    fn add_memory_usage(&self, _: &mut MemoryUsage) {}
}

pub(super) trait CloneRule {
    fn clone_rule(&self) -> Box<dyn Rule>;
}

impl<R: Rule + Clone + 'static> CloneRule for R {
    fn clone_rule(&self) -> Box<dyn Rule> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Rule> {
    fn clone(&self) -> Self {
        (**self).clone_rule()
    }
}
