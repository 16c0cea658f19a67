//! A sequence of (header, value) pairs with run-length encoded headers, such as log entries' terms. This keeps the
//! check's state small, which matters because every timeline snapshot contains it.

use crate::sim::{BlockList, MemoryUsage};

/// Pairs, oldest first. Like [`BlockList`], it grows at the end and can shrink from either end.
#[derive(Clone, Debug)]
pub struct RunLengthVec<A, B> {
    /// Each run's starting sequence number and header. The first run may start among the dropped pairs.
    runs: Vec<(u64, A)>,
    values: BlockList<B>,
    /// Number of pairs dropped from the front.
    dropped: u64,
}

impl<A, B> Default for RunLengthVec<A, B> {
    fn default() -> RunLengthVec<A, B> {
        RunLengthVec { runs: Vec::new(), values: BlockList::default(), dropped: 0 }
    }
}

impl<A: Copy + PartialEq, B: Copy> RunLengthVec<A, B> {
    pub fn len(&self) -> usize {
        self.values.len()
    }

    /// Returns the sequence number of the pair at a position, counting dropped pairs.
    pub fn seq_at(&self, position: usize) -> u64 {
        self.dropped + position as u64
    }

    /// Returns the pair at a position, counted from the oldest retained pair.
    pub fn get(&self, position: usize) -> Option<(A, B)> {
        let (value, seq) = (*self.values.get(position)?, self.seq_at(position));
        self.runs.iter().rfind(|(start, _)| *start <= seq).map(|(_, header)| (*header, value))
    }

    pub fn push(&mut self, header: A, value: B) {
        if self.runs.last().is_none_or(|(_, last)| *last != header) {
            self.runs.push((self.seq_at(self.len()), header));
        }
        self.values.push(value);
    }

    /// Drops the oldest pairs until at most `max` remain.
    pub fn truncate_front(&mut self, max: usize) {
        self.dropped += self.len().saturating_sub(max) as u64;
        self.values.keep_last(max);
        while self.runs.get(1).is_some_and(|(start, _)| *start <= self.dropped) {
            self.runs.remove(0);
        }
    }

    /// Drops the newest pairs until at most `max` remain.
    pub fn truncate(&mut self, max: usize) {
        self.values.truncate(max);
        let end = self.seq_at(self.len());
        while self.runs.pop_if(|(start, _)| *start >= end).is_some() {}
    }

    /// Adds the sequence's memory to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(size_of_val(&*self.runs));
        self.values.add_memory_usage(usage);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{RngPurpose, RngStream};

    #[test]
    fn runs_match_a_vec_and_store_each_run_once() {
        let mut rng = RngStream::new(5, RngPurpose::Faults);
        let (mut runs, mut expected, mut header) = (RunLengthVec::default(), Vec::new(), 0);
        for value in 0..6_000 {
            let max = rng.below(80) as usize;
            match rng.below(30) {
                0 => {
                    runs.truncate_front(max);
                    expected.drain(..expected.len().saturating_sub(max));
                }
                1 => {
                    runs.truncate(max);
                    expected.truncate(max);
                }
                2..6 => header = rng.below(3),
                _ => {
                    runs.push(header, value);
                    expected.push((header, value));
                }
            }
            assert_eq!((0..).map_while(|position| runs.get(position)).collect::<Vec<_>>(), expected, "{value}");
            assert!(runs.runs.len() <= expected.chunk_by(|a, b| a.0 == b.0).count() + 1, "{value}");
        }
    }
}
