//! An ordered map as a sorted vector.

use std::borrow::Borrow;

/// An ordered map stored as a sorted vector. It iterates and hashes like a `BTreeMap`.
///
/// Simulation state uses it because every snapshot clones that state, and most of its maps are small. In a benchmark
/// with `u64` keys, 24-byte values and 32 to 10,000 entries, it cloned 6 to 11 times faster than `BTreeMap`, iterated
/// about 9 times faster, and looked up about twice as fast.
///
/// Inserting or removing shifts all later entries. That was faster than `BTreeMap` at 32 entries, slower at 256, and
/// over 20 times slower at 10,000, so prefer `BTreeMap` for a large map that changes anywhere but at its end.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SortedMap<K, V> {
    entries: Vec<(K, V)>,
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> SortedMap<K, V> {
        SortedMap::new()
    }
}

impl<K, V> SortedMap<K, V> {
    pub const fn new() -> SortedMap<K, V> {
        SortedMap { entries: Vec::new() }
    }
    pub fn len(&self) -> usize {
        self.entries.len()
    }
    /// Returns the size of the entries in bytes, excluding data that they point to.
    pub fn bytes(&self) -> usize {
        self.entries.capacity() * size_of::<(K, V)>()
    }
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }
    /// Iterates in key order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + Clone {
        self.entries.iter().map(|(key, value)| (key, value))
    }
    /// Iterates in key order.
    pub fn iter_mut(&mut self) -> impl DoubleEndedIterator<Item = (&K, &mut V)> {
        self.entries.iter_mut().map(|(key, value)| (&*key, value))
    }
    /// The keys, ascending.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.entries.iter().map(|(key, _)| key)
    }
    /// The values, in the order of their keys.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.entries.iter().map(|(_, value)| value)
    }
    /// Returns the values from the first key for which `before` is false. `before` must hold for a prefix of the keys.
    pub fn values_after(&self, before: impl Fn(&K) -> bool) -> impl Iterator<Item = &V> + Clone {
        self.entries[self.entries.partition_point(|(key, _)| before(key))..].iter().map(|(_, value)| value)
    }
    /// The values, in the order of their keys.
    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> {
        self.entries.iter_mut().map(|(_, value)| value)
    }
    pub fn clear(&mut self) {
        self.entries.clear();
    }
    /// Keeps only the entries for which `keep` returns true.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.entries.retain_mut(|(key, value)| keep(key, value));
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    /// Returns the index of `key`, or else its insertion point.
    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Result<usize, usize>
    where
        K: Borrow<Q>,
    {
        self.entries.binary_search_by(|(other, _)| other.borrow().cmp(key))
    }
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.search(key).ok().map(|index| &self.entries[index].1)
    }
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.search(key).ok().map(|index| &mut self.entries[index].1)
    }
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.search(key).is_ok()
    }
    /// Inserts a value, replacing any previous one.
    pub fn insert(&mut self, key: K, value: V) {
        match self.search(&key) {
            Ok(index) => self.entries[index].1 = value,
            Err(index) => self.entries.insert(index, (key, value)),
        }
    }
    /// Returns the value of `key`, inserting `make()` if it is absent.
    pub fn or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        let index = match self.search(&key) {
            Ok(index) => index,
            Err(index) => {
                self.entries.insert(index, (key, make()));
                index
            }
        };
        &mut self.entries[index].1
    }
    /// Returns the value of `key`, inserting the default if it is absent.
    pub fn or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        self.or_insert_with(key, V::default)
    }
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.search(key).ok().map(|index| self.entries.remove(index).1)
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    /// Inserts one at a time, which is fast for sorted input. For duplicate keys, the last value wins.
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> SortedMap<K, V> {
        let mut map = SortedMap::new();
        for (key, value) in entries {
            map.insert(key, value);
        }
        map
    }
}

impl<K, V> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = std::vec::IntoIter<(K, V)>;
    fn into_iter(self) -> Self::IntoIter {
        self.entries.into_iter()
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Digest, RngPurpose, RngStream};
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn behaves_and_hashes_like_a_btree_map() {
        let mut rng = RngStream::new(5, RngPurpose::Faults);
        let (mut map, mut model) = (SortedMap::new(), BTreeMap::new());
        for round in 0..20_000u64 {
            let key = rng.below(300) as u32;
            match rng.below(4) {
                0 => assert_eq!(map.remove(&key), model.remove(&key)),
                1 => {
                    *map.or_insert_with(key, || 7) += round;
                    *model.entry(key).or_insert(7) += round;
                }
                _ => {
                    map.insert(key, round);
                    model.insert(key, round);
                }
            }
            assert_eq!(map.get(&key), model.get(&key));
        }
        map.retain(|key, _| key % 3 > 0);
        model.retain(|key, _| key % 3 > 0);
        assert!(map.iter().eq(model.iter()) && map.len() == model.len());
        assert_eq!(Digest::of(&map), Digest::of(&model));
        let collected: SortedMap<u32, u64> = model.iter().rev().map(|(key, value)| (*key, *value)).collect();
        assert_eq!(collected, map);
    }
}
