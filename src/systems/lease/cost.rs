//! Purchases as the operations that `faultline cost` measures.

use crate::model::{Message, OpPhase, OperationStep, Record, RecordKind};

use super::protocol::{Message as Lease, SaleMessage};

pub(super) fn operation_step(record: &Record) -> Option<OperationStep> {
    let RecordKind::Sent { message, .. } = &record.what else { return None };
    match message {
        // A purchase starts with a lease request or, without leases, a read.
        Message::Lease(Lease::Request { .. }) | Message::Sale(SaleMessage::Look { .. }) => {
            Some(OperationStep::RequestSent)
        }
        Message::Sale(SaleMessage::Sold { .. }) => Some(OperationStep::OutcomeSent(OpPhase::Ok)),
        Message::Sale(SaleMessage::Refused { .. }) => Some(OperationStep::OutcomeSent(OpPhase::Fail)),
        _ => None,
    }
}
