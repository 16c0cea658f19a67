//! Chat messages as the operations that `faultline cost` measures.

use crate::common::post::author_seq;
use crate::model::{Event, Message, OperationStep, Record, RecordKind};

use super::primary_backup::Message as History;

pub(super) fn operation_step(record: &Record) -> Option<OperationStep> {
    match &record.what {
        RecordKind::Measure { name: "written", .. } => Some(OperationStep::InvokedNext),
        RecordKind::Sent { message: Message::History(History::Appended { .. }), .. } => Some(OperationStep::Served),
        RecordKind::Fact(Event::Accepted { item, .. }) => Some(OperationStep::Succeeded(author_seq(*item))),
        _ => None,
    }
}
