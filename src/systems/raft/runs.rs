//! A sequence of (header, value) pairs with run-length encoded headers, such as log entries' terms. This keeps the
//! check's state small, which matters because every timeline snapshot contains it.

use crate::sim::{Blocks, Scale};

/// Pairs, oldest first. Like [`Blocks`], it grows at the end and can shrink from either end.
#[derive(Clone, Debug)]
pub struct Runs<A, B> {
    /// Each run's starting sequence number and header. The first run may start among the dropped pairs.
    firsts: Vec<(u64, A)>,
    seconds: Blocks<B>,
    /// Number of pairs dropped from the front.
    dropped: u64,
}

impl<A, B> Default for Runs<A, B> {
    fn default() -> Runs<A, B> {
        Runs { firsts: Vec::new(), seconds: Blocks::default(), dropped: 0 }
    }
}

impl<A: Copy + PartialEq, B: Copy> Runs<A, B> {
    pub fn len(&self) -> usize {
        self.seconds.len()
    }

    /// Returns the sequence number of the pair at a position, counting dropped pairs.
    pub fn number(&self, position: usize) -> u64 {
        self.dropped + position as u64
    }

    /// Returns the pair at a position, counted from the oldest retained pair.
    pub fn get(&self, position: usize) -> Option<(A, B)> {
        let (second, number) = (*self.seconds.get(position)?, self.number(position));
        self.firsts.iter().rfind(|(from, _)| *from <= number).map(|(_, first)| (*first, second))
    }

    pub fn push(&mut self, first: A, second: B) {
        if self.firsts.last().is_none_or(|(_, last)| *last != first) {
            self.firsts.push((self.number(self.len()), first));
        }
        self.seconds.push(second);
    }

    /// Drops the oldest pairs until at most `max` remain.
    pub fn keep(&mut self, max: usize) {
        self.dropped += self.len().saturating_sub(max) as u64;
        self.seconds.keep(max);
        while self.firsts.get(1).is_some_and(|(from, _)| *from <= self.dropped) {
            self.firsts.remove(0);
        }
    }

    /// Drops the newest pairs until at most `max` remain.
    pub fn truncate(&mut self, max: usize) {
        self.seconds.truncate(max);
        let end = self.number(self.len());
        while self.firsts.pop_if(|(from, _)| *from >= end).is_some() {}
    }

    /// Adds the sequence's memory to `scale`.
    pub fn weigh(&self, scale: &mut Scale) {
        scale.own(size_of_val(&*self.firsts));
        self.seconds.weigh(scale);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Purpose, Stream};

    #[test]
    fn runs_match_a_vec_and_store_each_run_once() {
        let mut rng = Stream::new(5, Purpose::Faults);
        let (mut runs, mut plain, mut first) = (Runs::default(), Vec::new(), 0);
        for second in 0..6_000 {
            let max = rng.below(80) as usize;
            match rng.below(30) {
                0 => {
                    runs.keep(max);
                    plain.drain(..plain.len().saturating_sub(max));
                }
                1 => {
                    runs.truncate(max);
                    plain.truncate(max);
                }
                2..6 => first = rng.below(3),
                _ => {
                    runs.push(first, second);
                    plain.push((first, second));
                }
            }
            assert_eq!((0..).map_while(|position| runs.get(position)).collect::<Vec<_>>(), plain, "{second}");
            assert!(runs.firsts.len() <= plain.chunk_by(|a, b| a.0 == b.0).count() + 1, "{second}");
        }
    }
}
