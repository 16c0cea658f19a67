//! A set that counts its elements. It indexes a long queue or a large table, so that a lookup needs no scan.

use crate::sim::SortedMap;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Multiset<T> {
    /// No count is 0.
    counts: SortedMap<T, u32>,
}

impl<T> Default for Multiset<T> {
    fn default() -> Multiset<T> {
        Multiset { counts: SortedMap::new() }
    }
}

impl<T: Copy + Ord> Multiset<T> {
    pub fn contains(&self, value: T) -> bool {
        self.counts.contains_key(&value)
    }

    /// Returns the heap size in bytes.
    pub fn bytes(&self) -> usize {
        self.counts.bytes()
    }

    pub fn insert(&mut self, value: T) {
        *self.counts.or_default(value) += 1;
    }

    pub fn remove_one(&mut self, value: T) {
        let count = self.remove_all(value);
        if count > 1 {
            self.counts.insert(value, count - 1);
        }
    }

    /// Returns the number of removed occurrences.
    pub fn remove_all(&mut self, value: T) -> u32 {
        self.counts.remove(&value).unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn element_remains_until_its_last_occurrence_is_removed() {
        let mut set = Multiset::default();
        for value in [7, 3, 7, 5, 5, 5] {
            set.insert(value);
        }
        for value in [3, 7, 9] {
            set.remove_one(value);
        }
        assert_eq!([3, 5, 7, 9].map(|value| set.contains(value)), [false, true, true, false]);
        assert_eq!([5, 5, 7].map(|value| set.remove_all(value)), [3, 0, 1]);
        assert!(!set.contains(7));
    }
}
