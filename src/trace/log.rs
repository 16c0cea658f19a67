//! The last records, bounded; older ones can be had again by replay.

use crate::model::Record;
use crate::sim::{RecordId, Time};

/// How many records are kept. Beyond it the oldest is dropped.
pub const MAX_LOG: usize = 20_000;

/// The last records, oldest first.
///
/// A ring in which a record stays until another takes its place, also one that is forgotten: every seek empties the log
/// and fills it again, and it is larger than a processor's caches, so that it had better be walked once than twice.
#[derive(Clone, Default)]
pub struct Log {
    records: Vec<Record>,
    /// Where the next comes to stand.
    next: usize,
    /// Whether older records were let go: then all places count, else those before `next`.
    pub cut_short: bool,
}

impl Log {
    /// Adds one, and lets the oldest go at the limit.
    #[inline(always)]
    pub fn push(&mut self, record: Record) {
        if self.next == MAX_LOG {
            (self.next, self.cut_short) = (0, true);
        }
        match self.records.get_mut(self.next) {
            Some(place) => *place = record,
            None => self.records.push(record),
        }
        self.next += 1;
    }
    /// Those that are kept, in two rows: the older, the newer.
    fn rows(&self) -> [&[Record]; 2] {
        let (newer, older) = self.records.split_at(self.next);
        [if self.cut_short { older } else { &[] }, newer]
    }
    /// All that are kept, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Record> {
        let [older, newer] = self.rows();
        older.iter().chain(newer)
    }
    /// Those at or after `from`, oldest first.
    pub fn since(&self, from: Time) -> impl DoubleEndedIterator<Item = &Record> {
        let [older, newer] = self.slices_since(from);
        older.iter().chain(newer)
    }
    /// Returns the records from a time on as two slices, the older first.
    pub(crate) fn slices_since(&self, from: Time) -> [&[Record]; 2] {
        self.rows().map(|row| &row[row.partition_point(|record| record.at < from)..])
    }
    /// The record of this number, if it is kept.
    pub fn get(&self, id: RecordId) -> Option<&Record> {
        self.rows().into_iter().find_map(|row| row.get(row.binary_search_by_key(&id, |record| record.id).ok()?))
    }
    /// How many are kept.
    pub fn len(&self) -> usize {
        if self.cut_short { MAX_LOG } else { self.next }
    }
    /// Whether none is kept.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
    /// Forgets everything.
    pub fn clear(&mut self) {
        (self.next, self.cut_short) = (0, false);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::What;
    use crate::sim::NodeId;

    fn record(id: u64) -> Record {
        let (at, what) = (Time(id / 3), What::Booted);
        Record { id: RecordId(id), at, cause: RecordId(0), node: NodeId(0), what, before: None }
    }

    #[test]
    fn it_has_the_last_since_it_was_emptied_and_nothing_of_what_stood_there_before() {
        let (mut log, most) = (Log::default(), MAX_LOG as u64);
        let rounds = [(50, 7), (40, most), (9, most + 1), (30, 5), (3, 2 * most), (5, 2 * most + 77), (1, 0)];
        for (first, count) in rounds {
            log.clear();
            let end = first + count;
            (first..end).for_each(|id| log.push(record(id)));
            let kept = end - count.min(most)..end;
            assert!(log.iter().map(|record| record.id.0).eq(kept.clone()), "{count}");
            assert_eq!((log.len() as u64, log.is_empty(), log.cut_short), (count.min(most), count == 0, count > most));
            for id in (0..kept.start + 100).chain(end.saturating_sub(100)..end + 100) {
                assert_eq!(log.get(RecordId(id)).map(|record| record.id.0), kept.contains(&id).then_some(id));
                let since = (id / 3 * 3).max(kept.start);
                assert_eq!(log.since(Time(id / 3)).next().map(|record| record.id.0), (since < end).then_some(since));
            }
        }
    }
}
