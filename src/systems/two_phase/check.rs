//! Checks the atomic commitment properties of Bernstein, Hadzilacos and Goodman (1987, section 7.3), and that transfers
//! conserve money.
//!
//! - AC1: all processes that reach a decision reach the same one.
//! - AC2: a process cannot reverse its decision after it has reached one.
//! - AC3: Commit can only be reached if all processes voted Yes.
//! - AC4: if there are no failures and all processes voted Yes, then the decision is to Commit. Checked only if nothing
//!   has failed since the transaction began and every Yes arrived before the coordinator's timeout, because a late
//!   message counts as a failure.
//! - AC5: if all failures are repaired and no new ones occur for long enough, all processes reach a decision. Here,
//!   long enough is [`DECIDED_WITHIN`].
//!
//! The protocol assumes stable storage, so a lost disk or lost writes can cause real violations.

use std::rc::Rc;

use crate::common::check_support::{has_fault, is_disruption_or_loss};
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Message, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{CompactSort, MemoryUsage, Micros, NodeId, RC_HEADER_BYTES, RecordId, SortedMap, Time};

use super::protocol::{Message as Commit, Step, TwoPhaseEvent, TxId};

const NAME: &str = "atomic-commit";
const PROPERTY: &str = "All nodes in a transaction reach the same decision and never reverse it, commit only if every \
    participant voted Yes, and decide within 30 s after the last failure ends (AC1 to AC5). Money is conserved.";
/// Maximum number of transactions tracked. Fully decided ones are evicted first. If all are open, new ones are not
/// tracked and the verdict is inconclusive.
pub const MAX_TRACKED: usize = 512;
/// How long after the last failure ends all participants must have decided.
pub const DECIDED_WITHIN: Micros = Micros::secs(30);
/// The interval between checks of AC5.
const CHECK_INTERVAL: Micros = Micros::secs(1);

const DECISION_REVERSED: ViolationKind = ViolationKind::new("decision-reversed");
const REPEATED_COMMIT: ViolationKind = ViolationKind::new("repeated-commit");
const DECISIONS_DIFFER: ViolationKind = ViolationKind::new("decisions-differ");
const COMMIT_WITHOUT_VOTES: ViolationKind = ViolationKind::new("commit-without-votes");
const NEEDLESS_ABORT: ViolationKind = ViolationKind::new("needless-abort");
const UNAPPLIED_COMMIT: ViolationKind = ViolationKind::new("unapplied-commit");
const UNBALANCED_TRANSACTION: ViolationKind = ViolationKind::new("unbalanced-transaction");
const UNDECIDED_TRANSACTION: ViolationKind = ViolationKind::new("undecided-transaction");

/// A decision of one process.
#[derive(Clone, Copy, Debug)]
struct Decision {
    node: NodeId,
    commit: bool,
    change: i64,
    record: RecordId,
}

/// The observed state of a transaction.
#[derive(Clone, Debug)]
struct ObservedTx {
    participants: Rc<[NodeId]>,
    started_at: Time,
    record: RecordId,
    yes_votes: Vec<(NodeId, RecordId)>,
    /// The participants whose Yes reached the coordinator in time.
    votes_received: Vec<NodeId>,
    /// Whether the coordinator timed out waiting for votes.
    timed_out: bool,
    decisions: Vec<Decision>,
    /// Whether an AC5 violation has already been reported.
    reported_late: bool,
}

impl ObservedTx {
    fn decision_of(&self, node: NodeId) -> Option<&Decision> {
        self.decisions.iter().find(|decision| decision.node == node)
    }
    /// Returns an undecided participant that must decide, because it voted Yes or the decision is Commit. A participant
    /// that never received the transaction, or voted No, has no such obligation.
    fn undecided_participant(&self) -> Option<NodeId> {
        let commit = self.decisions.iter().any(|decision| decision.commit);
        let must_decide = |node: &NodeId| commit || self.yes_votes.iter().any(|(voter, _)| voter == node);
        self.participants.iter().copied().find(|node| must_decide(node) && self.decision_of(*node).is_none())
    }
    fn evidence(&self, last: RecordId) -> Vec<RecordId> {
        let votes = self.yes_votes.iter().map(|(_, record)| *record);
        let decisions = self.decisions.iter().map(|decision| decision.record);
        let mut records: Vec<RecordId> =
            std::iter::once(self.record).chain(votes).chain(decisions).chain([last]).collect();
        records.compact_sort();
        records.dedup();
        records
    }
}

#[derive(Clone, Debug)]
struct AtomicCommitCheck {
    transactions: SortedMap<TxId, Rc<ObservedTx>>,
    /// The time of the last failure or repair.
    last_fault: Time,
    next_check: Time,
    limit: LimitTracker,
}

fn decision_name(commit: bool) -> &'static str {
    if commit { "Commit" } else { "Abort" }
}

impl AtomicCommitCheck {
    fn on_event(&mut self, record: &Record, event: &TwoPhaseEvent, world: &World, violations: &mut Vec<Violation>) {
        if let Step::Began { participants } = &event.step {
            return self.begin(record, event.tx, participants.clone());
        }
        let last_fault = self.last_fault;
        let Some(observed) = self.transactions.get_mut(&event.tx) else { return };
        let observed = Rc::make_mut(observed);
        match event.step {
            Step::Voted { yes: true } => observed.yes_votes.push((record.node, record.id)),
            Step::GaveUp => observed.timed_out = true,
            Step::Decided { commit, change, .. } => {
                let decision = Decision { node: record.node, commit, change, record: record.id };
                let problem = check_decision(observed, decision, event.tx, last_fault, world);
                if observed.decision_of(record.node).is_none() {
                    observed.decisions.push(decision);
                }
                violations.extend(problem.map(|(kind, description)| {
                    violation(kind, record.at, record.id, record.node, &description, observed)
                }));
            }
            Step::Ended => {
                let problem = check_conservation(observed, event.tx, world);
                violations.extend(problem.map(|(kind, description)| {
                    violation(kind, record.at, record.id, record.node, &description, observed)
                }));
            }
            _ => {}
        }
    }

    fn begin(&mut self, record: &Record, tx: TxId, participants: Rc<[NodeId]>) {
        if self.transactions.len() >= MAX_TRACKED {
            let finished = self.transactions.iter().filter(|(_, observed)| observed.undecided_participant().is_none());
            let oldest = finished.min_by_key(|(_, observed)| observed.record).map(|(tx, _)| *tx);
            self.limit.mark_if_full(oldest.is_none(), record.at);
            let Some(oldest) = oldest else { return };
            self.transactions.remove(&oldest);
        }
        let (started_at, record) = (record.at, record.id);
        let (yes_votes, votes_received, timed_out, decisions) = (Vec::new(), Vec::new(), false, Vec::new());
        let observed = ObservedTx {
            participants,
            started_at,
            record,
            yes_votes,
            votes_received,
            timed_out,
            decisions,
            reported_late: false,
        };
        self.transactions.insert(tx, Rc::new(observed));
    }
}

/// Describes the violation that a decision causes, if any.
fn check_decision(
    observed: &ObservedTx,
    decision: Decision,
    tx: TxId,
    last_fault: Time,
    world: &World,
) -> Option<(ViolationKind, String)> {
    let Decision { node, commit, change, .. } = decision;
    let (node_name, tx_name, decision_text) =
        (world.name(node), world.expand_names(&tx.to_string()), decision_name(commit));
    if let Some(earlier) = observed.decision_of(node) {
        if earlier.commit != commit {
            return Some((
                DECISION_REVERSED,
                tr!(
                    "AC2: {node_name} decides {} on {tx_name}, then changes to {decision_text}",
                    decision_name(earlier.commit)
                ),
            ));
        }
        if commit && change != 0 {
            return Some((
                REPEATED_COMMIT,
                tr!("money: {node_name} commits {tx_name} twice, applying a change of {change} again"),
            ));
        }
    }
    if let Some(other) = observed.decisions.iter().find(|other| other.commit != commit) {
        let (other_name, other_decision) = (world.name(other.node), decision_name(other.commit));
        return Some((
            DECISIONS_DIFFER,
            tr!("AC1: {node_name} decides {decision_text} on {tx_name}, but {other_name} has decided {other_decision}"),
        ));
    }
    let has_voted_yes = |node: &NodeId| observed.yes_votes.iter().any(|(id, _)| id == node);
    if commit && let Some(other) = observed.participants.iter().find(|node| !has_voted_yes(node)) {
        return Some((
            COMMIT_WITHOUT_VOTES,
            tr!("AC3: {node_name} decides Commit on {tx_name}, but {} has not voted Yes", world.name(*other)),
        ));
    }
    let all_votes_received = observed.participants.iter().all(|node| observed.votes_received.contains(node));
    if !commit && node == tx.coordinator && all_votes_received && last_fault <= observed.started_at && !has_fault(world)
    {
        return Some((
            NEEDLESS_ABORT,
            tr!("AC4: {node_name} aborts {tx_name}, although all votes were Yes and nothing failed"),
        ));
    }
    None
}

/// Checks that a fully acknowledged transaction conserved money, and describes any violation.
fn check_conservation(observed: &ObservedTx, tx: TxId, world: &World) -> Option<(ViolationKind, String)> {
    let commit = observed.decision_of(tx.coordinator).is_some_and(|decision| decision.commit);
    let tx_name = world.expand_names(&tx.to_string());
    let committers = observed.participants.iter().filter(|_| commit);
    if let Some(other) = committers.clone().find(|node| observed.decision_of(**node).is_none()) {
        let other = world.name(*other);
        return Some((
            UNAPPLIED_COMMIT,
            tr!("money: {other} acknowledged the commit of {tx_name} without applying its change"),
        ));
    }
    let sum: i64 = committers.filter_map(|node| observed.decision_of(*node)).map(|decision| decision.change).sum();
    (sum != 0).then(|| (UNBALANCED_TRANSACTION, tr!("money: {tx_name} changes the total balance by {sum}")))
}

fn violation(
    kind: ViolationKind,
    at: Time,
    record: RecordId,
    node: NodeId,
    description: &str,
    observed: &ObservedTx,
) -> Violation {
    let (check, description) = (Rc::from(NAME), Rc::from(description));
    Violation { check, kind, at, record, node, told: description, evidence: observed.evidence(record) }
}

/// Returns whether a transaction can finish: all its nodes exist and are linked to the coordinator.
fn can_finish(tx: TxId, observed: &ObservedTx, world: &World) -> bool {
    let Some(coordinator) = world.node(tx.coordinator) else { return false };
    observed.participants.iter().all(|node| world.node(*node).is_some() && coordinator.link(*node).is_some())
}

impl Check for AtomicCommitCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["tx-began"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(Event::Transaction(event)) => self.on_event(record, event, world, violations),
            RecordKind::Arrived { from, message: Message::Commit(Commit::Yes { tx }), .. }
                if tx.coordinator == record.node =>
            {
                if let Some(observed) = self.transactions.get_mut(tx) {
                    let observed = Rc::make_mut(observed);
                    observed.votes_received.extend((!observed.timed_out).then_some(*from));
                }
            }
            kind if is_disruption_or_loss(kind) => self.last_fault = record.at,
            _ => {}
        }
    }
    fn due(&self) -> Option<Time> {
        Some(self.next_check)
    }
    fn on_due(&mut self, world: &World, violations: &mut Vec<Violation>) {
        self.next_check = world.now() + CHECK_INTERVAL;
        let is_overdue = |last_fault: Time, observed: &ObservedTx| {
            world.now().since(observed.started_at.max(last_fault)) > DECIDED_WITHIN
        };
        let last_fault = self.last_fault;
        if !self.transactions.values().any(|observed| {
            !observed.reported_late && is_overdue(last_fault, observed) && observed.undecided_participant().is_some()
        }) {
            return;
        }
        if has_fault(world) {
            self.last_fault = world.now();
            return;
        }
        for (tx, observed) in self.transactions.iter_mut() {
            let undecided = observed.undecided_participant().filter(|_| {
                !observed.reported_late && is_overdue(last_fault, observed) && can_finish(*tx, observed, world)
            });
            let Some(node) = undecided else { continue };
            let observed = Rc::make_mut(observed);
            observed.reported_late = true;
            let (node_name, tx_name) = (world.name(node), world.expand_names(&tx.to_string()));
            let description =
                tr!("AC5: {node_name} has not decided {tx_name} within {DECIDED_WITHIN} after the last failure");
            violations.push(violation(
                UNDECIDED_TRANSACTION,
                world.now(),
                observed.record,
                node,
                &description,
                observed,
            ));
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.transactions.bytes());
        for observed in self.transactions.values() {
            let lists = size_of_val(&*observed.yes_votes)
                + size_of_val(&*observed.votes_received)
                + size_of_val(&*observed.decisions);
            let bytes = RC_HEADER_BYTES + size_of::<ObservedTx>() + size_of_val(&*observed.participants) + 2 * lists;
            usage.add_shared(Rc::as_ptr(observed).addr(), bytes);
        }
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "all participants commit or all abort", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(AtomicCommitCheck {
        transactions: SortedMap::new(),
        last_fault: Time::ZERO,
        next_check: Time(CHECK_INTERVAL.0),
        limit: LimitTracker::default(),
    })
}
