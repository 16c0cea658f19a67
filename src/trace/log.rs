//! A bounded log of the most recent records. Older ones can be recovered by replay.

use crate::model::Record;
use crate::sim::{RecordId, Time};

/// The maximum number of records in the log. Beyond it, the oldest record is dropped.
pub const LOG_CAPACITY: usize = 20_000;

/// A ring buffer of the most recent records.
///
/// A record is dropped only when it is overwritten, even after the log is cleared. Every seek clears and refills the
/// log, which is larger than the CPU caches, so one pass over its memory is faster than two.
#[derive(Clone, Default)]
pub struct Log {
    records: Vec<Record>,
    /// The index of the next write.
    next: usize,
    /// Whether the log is truncated: older records were dropped. If not, only the slots before `next` are valid.
    pub cut_short: bool,
}

impl Log {
    /// Appends a record, and drops the oldest if the log is full.
    #[inline(always)]
    pub fn push(&mut self, record: Record) {
        if self.next == LOG_CAPACITY {
            (self.next, self.cut_short) = (0, true);
        }
        match self.records.get_mut(self.next) {
            Some(slot) => *slot = record,
            None => self.records.push(record),
        }
        self.next += 1;
    }
    /// Returns the records as two slices, the older first.
    fn as_slices(&self) -> [&[Record]; 2] {
        let (newer, older) = self.records.split_at(self.next);
        [if self.cut_short { older } else { &[] }, newer]
    }
    /// Returns all records, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Record> {
        let [older, newer] = self.as_slices();
        older.iter().chain(newer)
    }
    /// Returns the records at or after `from`, oldest first.
    pub fn since(&self, from: Time) -> impl DoubleEndedIterator<Item = &Record> {
        let [older, newer] = self.slices_since(from);
        older.iter().chain(newer)
    }
    /// Returns the records from a time on as two slices, the older first.
    pub(crate) fn slices_since(&self, from: Time) -> [&[Record]; 2] {
        self.as_slices().map(|slice| &slice[slice.partition_point(|record| record.at < from)..])
    }
    /// Returns the record with this ID, if it is still in the log.
    pub fn get(&self, id: RecordId) -> Option<&Record> {
        self.as_slices()
            .into_iter()
            .find_map(|slice| slice.get(slice.binary_search_by_key(&id, |record| record.id).ok()?))
    }
    /// Returns the number of records.
    pub fn len(&self) -> usize {
        if self.cut_short { LOG_CAPACITY } else { self.next }
    }
    /// Returns whether the log has no records.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
    /// Empties the log in constant time.
    pub fn clear(&mut self) {
        (self.next, self.cut_short) = (0, false);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::RecordKind;
    use crate::sim::NodeId;

    fn record(id: u64) -> Record {
        let (at, kind) = (Time(id / 3), RecordKind::Booted);
        Record { id: RecordId(id), at, cause: RecordId(0), node: NodeId(0), what: kind, before: None }
    }

    #[test]
    fn keeps_only_the_latest_records_since_it_was_cleared() {
        let (mut log, max_len) = (Log::default(), LOG_CAPACITY as u64);
        let rounds =
            [(50, 7), (40, max_len), (9, max_len + 1), (30, 5), (3, 2 * max_len), (5, 2 * max_len + 77), (1, 0)];
        for (first, count) in rounds {
            log.clear();
            let end = first + count;
            (first..end).for_each(|id| log.push(record(id)));
            let retained = end - count.min(max_len)..end;
            assert!(log.iter().map(|record| record.id.0).eq(retained.clone()), "{count}");
            assert_eq!(
                (log.len() as u64, log.is_empty(), log.cut_short),
                (count.min(max_len), count == 0, count > max_len)
            );
            for id in (0..retained.start + 100).chain(end.saturating_sub(100)..end + 100) {
                assert_eq!(log.get(RecordId(id)).map(|record| record.id.0), retained.contains(&id).then_some(id));
                let since = (id / 3 * 3).max(retained.start);
                assert_eq!(log.since(Time(id / 3)).next().map(|record| record.id.0), (since < end).then_some(since));
            }
        }
    }
}
