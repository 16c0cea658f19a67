//! Measures the staleness of client reads.

use crate::model::Record;
use crate::model::writes::WriteTracker;
use crate::sim::{MemoryUsage, Micros};

/// The metrics that [`StalenessTracker`] derives from operations.
pub(crate) const READ_METRICS: [&str; 2] = ["reads", "stale reads"];

/// The freshness of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Freshness {
    /// Nothing newer had been acknowledged when it began.
    Fresh,
    /// The returned value had been out of date for this long when the read began.
    Stale(Micros),
}

/// Tracks writes and reads to detect stale reads.
#[derive(Clone, Debug, Default)]
pub struct StalenessTracker {
    writes: WriteTracker,
}

impl StalenessTracker {
    /// Processes one record. Returns the read's freshness if the record completes a read.
    #[inline]
    pub fn observe(&mut self, record: &Record) -> Option<Freshness> {
        let read = self.writes.observe(record)?;
        Some(read.stale_since().map_or(Freshness::Fresh, |(_, since)| Freshness::Stale(read.began.1.since(since))))
    }

    /// Processes one record and returns its metrics, each as a name, a value and whether it is a counter.
    pub fn observe_metrics(&mut self, record: &Record) -> impl Iterator<Item = (&'static str, u64, bool)> + use<> {
        let read = self.observe(record);
        let stale = if let Some(Freshness::Stale(age)) = read { Some(("stale reads", age.0, false)) } else { None };
        read.map(|_| ("reads", 1, true)).into_iter().chain(stale)
    }

    /// Adds the memory that a snapshot uses to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.writes.add_memory_usage(usage);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::writes::MAX_WRITES_PER_KEY;
    use crate::model::{Event, OpPhase, OpValue, RecordKind};
    use crate::sim::{NodeId, RecordId, Time};

    /// Replays a history with 1 ms between records, and returns the freshness of its last read.
    fn last_read(history: &[(u64, OpPhase, &'static str, Option<u64>)]) -> Option<Freshness> {
        let mut reads = StalenessTracker::default();
        let mut freshness = None;
        for (index, (process, step, op, value)) in history.iter().enumerate() {
            let value = match (*op, *step) {
                ("read", OpPhase::Invoke) => None,
                _ => Some(value.map_or(OpValue::Nothing, OpValue::Number)),
            };
            let event = Event::Operation { process: *process, step: *step, op, key: Some(1), value, result: None };
            let (id, at) = (RecordId(index as u64 + 1), Time(index as u64 * 1_000));
            let record =
                Record { id, at, node: NodeId(1), cause: RecordId(0), before: None, what: RecordKind::Fact(event) };
            freshness = reads.observe(&record).or(freshness);
        }
        freshness
    }

    fn write(value: u64) -> [(u64, OpPhase, &'static str, Option<u64>); 2] {
        [OpPhase::Invoke, OpPhase::Ok].map(|step| (1, step, "write", Some(value)))
    }

    fn read(value: Option<u64>) -> [(u64, OpPhase, &'static str, Option<u64>); 2] {
        [OpPhase::Invoke, OpPhase::Ok].map(|step| (2, step, "read", value))
    }

    #[test]
    fn read_is_stale_after_a_newer_acknowledged_write() {
        let history = [write(1), write(2), write(3)].concat();
        let freshness_of = |value| last_read(&[&history[..], &read(value)].concat());
        assert_eq!(freshness_of(Some(3)), Some(Freshness::Fresh));
        // The second was acknowledged at 3 ms, the third at 5, and the read began at 6.
        assert_eq!(freshness_of(Some(2)), Some(Freshness::Stale(Micros::ms(1))));
        assert_eq!(freshness_of(Some(1)), Some(Freshness::Stale(Micros::ms(3))));
        assert_eq!(freshness_of(None), Some(Freshness::Stale(Micros::ms(5))));
        assert_eq!(last_read(&read(None)), Some(Freshness::Fresh));
    }

    #[test]
    fn concurrent_operations_may_be_ordered_either_way() {
        let [write_invoke, write_ok] = write(2);
        let [read_invoke, read_ok] = read(Some(1));
        // A write that is acknowledged during the read, then a write with an unknown outcome.
        let first = write(1);
        assert_eq!(
            last_read(&[&first[..], &[write_invoke, read_invoke, write_ok, read_ok]].concat()),
            Some(Freshness::Fresh)
        );
        let lost = (1, OpPhase::Info, "write", Some(2));
        assert_eq!(
            last_read(&[&first[..], &[write_invoke, lost, read_invoke, read_ok]].concat()),
            Some(Freshness::Fresh)
        );
        // Neither of two concurrent writes overwrites the other.
        let other = (3, OpPhase::Invoke, "write", Some(1));
        let both = [other, write_invoke, (3, OpPhase::Ok, "write", Some(1)), write_ok];
        assert_eq!(last_read(&[&both[..], &read(Some(1))].concat()), Some(Freshness::Fresh));
        assert_eq!(last_read(&[&both[..], &read(Some(2))].concat()), Some(Freshness::Fresh));
    }

    #[test]
    fn reading_a_pruned_value_is_stale() {
        let history: Vec<_> = (1..=3 * MAX_WRITES_PER_KEY as u64 / 2).flat_map(write).collect();
        let freshness_of = |value| last_read(&[&history[..], &read(Some(value))].concat());
        assert!(
            matches!(freshness_of(1), Some(Freshness::Stale(age)) if age > Micros::ms(MAX_WRITES_PER_KEY as u64 / 2)),
            "{:?}",
            freshness_of(1)
        );
        assert_eq!(freshness_of(3 * MAX_WRITES_PER_KEY as u64 / 2), Some(Freshness::Fresh));
    }
}
