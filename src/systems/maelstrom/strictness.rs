//! The violations that Maelstrom would not report, according to its source and Elle's.

use std::rc::Rc;

use crate::model::ViolationKind;

use super::workload::{Completion, ConsistencyModel, MicroOp, Outcome, Reply};

/// Returns what Maelstrom does instead of reporting a violation. `evidence` has the operations that show it, in the order
/// of their completion.
pub(crate) fn what_maelstrom_does(
    kind: ViolationKind,
    evidence: &[Rc<Completion>],
    model: ConsistencyModel,
) -> Option<&'static str> {
    let is_dirty = model == ConsistencyModel::ReadUncommitted;
    Some(match kind.name() {
        "missing-in-reply-to" => "its clients ignore a message that is not a reply",
        "uncommitted-offset" | "lost-commit" => "it does not check the listed offsets",
        "invisible-write" | "discarded-write" | "divergent-reads" => {
            "its weak models allow a store that does not replicate"
        }
        "failed-operation-visible" => "it may not notice such a value",
        "final-read-unanswered" => "it may judge by the other nodes' reads",
        "fractured-read" => "it does not look for fractured reads",
        "incompatible-order" if is_dirty => "at this level, reads need not agree on the order of a list",
        "write-cycle" if registers(evidence).count() > 0 && !reads_each_other(evidence) => {
            "it cannot see the order of writes to a register"
        }
        "phantom-value" if registers(evidence).flatten().any(|op| !op.is_write && op.value == Some(0)) => {
            "it may accept 0 for a missing key"
        }
        "not-linearizable" if ends_in_refusal(evidence) => {
            "it treats errors 20 and 22 as failures, and does not check them"
        }
        "internal-inconsistency" if !checks_own_writes(model) && (is_dirty || !has_future_read(evidence)) => {
            "at this level, a transaction need not see its own writes"
        }
        _ => return None,
    })
}

fn checks_own_writes(model: ConsistencyModel) -> bool {
    model.has_repeatable_reads() && model != ConsistencyModel::RepeatableRead
}

/// Returns the committed transactions on registers.
fn registers(evidence: &[Rc<Completion>]) -> impl Iterator<Item = &[MicroOp]> {
    evidence.iter().filter_map(|completion| match &completion.outcome {
        Outcome::Ok(Reply::Txn(ops)) => Some(&**ops),
        _ => None,
    })
}

/// Returns whether every transaction read a write of another, which reveals their order without a later read.
fn reads_each_other(evidence: &[Rc<Completion>]) -> bool {
    let is_written =
        |read: &MicroOp| registers(evidence).flatten().any(|op| *op == MicroOp { is_write: true, ..*read });
    let has_read_from_other = |ops: &[MicroOp]| {
        ops.iter().any(|op| !op.is_write && is_written(op) && !ops.contains(&MicroOp { is_write: true, ..*op }))
    };
    registers(evidence).all(has_read_from_other)
}

fn ends_in_refusal(evidence: &[Rc<Completion>]) -> bool {
    let last = evidence.iter().rfind(|completion| matches!(completion.outcome, Outcome::Ok(_)));
    last.and_then(|completion| completion.reply.as_ref()).is_some_and(|reply| reply.name == "error")
}

/// Returns whether a read saw what its own transaction wrote only later.
fn has_future_read(evidence: &[Rc<Completion>]) -> bool {
    for completion in evidence {
        let (ops, lists) = match &completion.outcome {
            Outcome::Ok(Reply::Txn(ops)) => (&**ops, &[][..]),
            Outcome::Ok(Reply::Lists(ops, lists)) => (&**ops, &**lists),
            _ => continue,
        };
        for (position, read) in ops.iter().enumerate().filter(|(_, op)| !op.is_write) {
            let seen = lists.get(position).map_or(read.value.as_slice(), |list| list);
            let mut later = ops[position..].iter().filter(|op| op.is_write && op.key == read.key);
            if later.any(|write| write.value.is_some_and(|value| seen.contains(&value))) {
                return true;
            }
        }
    }
    false
}
