//! A second way to find the values of a map, which costs nothing until a large map is searched that way.

use std::hash::{Hash, Hasher};
use std::ops::RangeInclusive;

use super::SortedMap;

/// A map with at most this many entries is scanned instead.
const MAX_SCANNED: usize = 16;

/// The secondary key of a value, such as its sender and request ID.
pub(crate) type IndexKey = (u64, u64);

/// A secondary index of a map from IDs to values. It catches up with the map when it is searched, so the map's owner
/// does not report insertions and removals. For that, each new ID must be higher or lower than all earlier ones, and a
/// value's key must not change.
///
/// It follows from the map, so it is neither cloned nor hashed.
#[derive(Debug, Default)]
pub(crate) struct LazyIndex(Option<Box<Indexed>>);

#[derive(Debug)]
struct Indexed {
    /// Each key with its ID. The map may have lost the ID since.
    entries: SortedMap<(IndexKey, u64), ()>,
    /// The IDs that have been indexed.
    ids: RangeInclusive<u64>,
}

impl LazyIndex {
    /// Returns the lowest ID whose value has this key.
    pub fn find<V>(&mut self, map: &SortedMap<u64, V>, key_of: &dyn Fn(&V) -> IndexKey, key: IndexKey) -> Option<u64> {
        let (found, id) = self.first_from(map, key_of, key)?;
        (found == key).then_some(id)
    }

    /// Returns the lowest key that is at least `min`, with its lowest ID.
    pub fn first_from<V>(
        &mut self,
        map: &SortedMap<u64, V>,
        key_of: &dyn Fn(&V) -> IndexKey,
        min: IndexKey,
    ) -> Option<(IndexKey, u64)> {
        if map.len() <= MAX_SCANNED {
            self.0 = None;
            return map.iter().map(|(id, value)| (key_of(value), *id)).filter(|(key, _)| *key >= min).min();
        }
        let entries = self.catch_up(map, key_of)?;
        loop {
            let (entry, ()) = *entries.iter_after(|(key, _)| *key < min).next()?;
            if map.contains_key(&entry.1) {
                return Some(entry);
            }
            entries.remove(&entry);
        }
    }

    /// Indexes the values that are new. Returns `None` if the map is empty.
    fn catch_up<V>(
        &mut self,
        map: &SortedMap<u64, V>,
        key_of: &dyn Fn(&V) -> IndexKey,
    ) -> Option<&mut SortedMap<(IndexKey, u64), ()>> {
        // Starting again once most entries are stale keeps the amortized cost of a value constant.
        self.0.take_if(|indexed| indexed.entries.len() > 2 * map.len());
        let (first_id, first) = map.iter().next()?;
        let Indexed { entries, ids } = &mut **self.0.get_or_insert_with(|| {
            let entries = SortedMap::from_iter([((key_of(first), *first_id), ())]);
            Box::new(Indexed { entries, ids: *first_id..=*first_id })
        });
        let (lowest, mut highest) = (*ids.start(), *ids.end());
        for (id, value) in map.iter().take_while(|(id, _)| **id < lowest) {
            entries.insert((key_of(value), *id), ());
        }
        for (id, value) in map.iter_after(|id| id <= ids.end()) {
            entries.insert((key_of(value), *id), ());
            highest = *id;
        }
        *ids = lowest.min(*first_id)..=highest;
        Some(entries)
    }
}

impl Clone for LazyIndex {
    fn clone(&self) -> LazyIndex {
        LazyIndex(None)
    }
}

impl Hash for LazyIndex {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{RngPurpose, RngStream};

    #[test]
    fn agrees_with_a_scan_while_the_map_changes_at_both_ends() {
        let mut rng = RngStream::new(9, RngPurpose::Faults);
        let (mut map, mut index) = (SortedMap::new(), LazyIndex::default());
        let key_of = |value: &u64| (*value, 0);
        for round in 1..4_000 {
            let is_growing = round / 500 % 2 == 0;
            match rng.below(if is_growing { 5 } else { 12 }) {
                0 => map.insert(10_000 - round, rng.below(50)),
                1..=3 => map.insert(10_000 + round, rng.below(50)),
                _ => {
                    if let Some(id) = map.nth_key(rng.below(map.len() as u64 + 1) as usize).copied() {
                        map.remove(&id);
                    }
                }
            }
            if rng.below(3) == 0 {
                let wanted = rng.below(50);
                let scanned = map.iter().find(|(_, value)| **value == wanted).map(|(id, _)| *id);
                assert_eq!(index.find(&map, &key_of, (wanted, 0)), scanned, "round {round}");
            }
        }
    }
}
