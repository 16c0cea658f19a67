//! The notable records of a branch: faults, detections and actions. They outlive the log, which holds about a minute
//! of a busy run, and remain available ahead of the cursor after a rewind.

use std::rc::Rc;

use crate::model::{Record, RecordKind};
use crate::sim::RecordId;
use crate::trace::is_notable;

/// The maximum number of records. Beyond it, lost messages in the older half go first, then the oldest quarter.
pub const MAX_HIGHLIGHTS: usize = 4_000;

/// A branch's notable records, oldest first.
#[derive(Clone, Debug, Default)]
pub struct Highlights {
    records: Rc<Vec<Record>>,
}

impl Highlights {
    /// Returns all records, oldest first, including those after the cursor.
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    pub(super) fn observe(&mut self, record: &Record) {
        // The initial boots are not notable.
        if !is_notable(&record.what) || matches!(record.what, RecordKind::Booted if record.at.0 <= 1_000) {
            return;
        }
        // A fault-free run has only notes, so the code that clones other records can load after the page.
        let copy = match &record.what {
            RecordKind::Note(line) => Record { what: RecordKind::Note(line.clone()), ..*record },
            _ => clone_record(record),
        };
        if let Some(records) = Rc::get_mut(&mut self.records) {
            records.push(copy);
        } else {
            self.push_shared(copy);
        }
        if self.records.len() > MAX_HIGHLIGHTS {
            self.compact();
        }
    }

    /// Appends to a list that is shared with another branch, copying it first.
    fn push_shared(&mut self, record: Record) {
        Rc::make_mut(&mut self.records).push(record);
    }

    fn compact(&mut self) {
        let (records, mut position) = (Rc::make_mut(&mut self.records), 0);
        records.retain(|record| {
            position += 1;
            position > MAX_HIGHLIGHTS / 2 || !matches!(record.what, RecordKind::Lost { .. })
        });
        if records.len() > MAX_HIGHLIGHTS - MAX_HIGHLIGHTS / 4 {
            records.drain(..MAX_HIGHLIGHTS / 4);
        }
    }

    /// Drops the records after `last`, which belong to the previous branch.
    pub(super) fn truncate_after(&mut self, last: RecordId) {
        if self.records.last().is_some_and(|record| record.id > last) {
            Rc::make_mut(&mut self.records).retain(|record| record.id <= last);
        }
    }
}

fn clone_record(record: &Record) -> Record {
    record.clone()
}
