//! Client requests as the operations that `faultline cost` measures.

use crate::model::{Message, OperationStep, Record, RecordKind};

use super::protocol::Message::Reply;

pub(super) fn operation_step(record: &Record) -> Option<OperationStep> {
    matches!(record.what, RecordKind::Sent { message: Message::Pbft(Reply { .. }), .. })
        .then_some(OperationStep::ResponseSent)
}
