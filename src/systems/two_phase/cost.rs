//! Transactions as the operations that `faultline cost` measures.

use crate::model::{Event, OperationStep, Record, RecordKind};

use super::protocol::Step;

pub(super) fn operation_step(record: &Record) -> Option<OperationStep> {
    let RecordKind::Fact(Event::Transaction(event)) = &record.what else { return None };
    let number = event.tx.number;
    match event.step {
        _ if event.tx.coordinator != record.node => None,
        Step::Began { .. } => Some(OperationStep::Invoked(number)),
        Step::Decided { commit, .. } => Some(OperationStep::Decided { number, commit }),
        _ => None,
    }
}
