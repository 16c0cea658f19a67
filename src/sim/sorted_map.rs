//! An ordered map as sorted vectors.

use std::borrow::Borrow;
use std::fmt;
use std::hash::{Hash, Hasher};

use super::work;

/// The maximum number of entries in a chunk, and so the most that an insertion or a removal shifts.
const CHUNK_LEN: usize = 64;

/// An ordered map stored in sorted chunks. It iterates and hashes like a `BTreeMap`.
///
/// Simulation state uses it because every snapshot clones that state, and most of its maps are small. A small map is
/// one vector, which clones and iterates several times faster than a `BTreeMap`, and takes far less code per type. A
/// large map is a tree with two levels, so that an operation costs about the same at any size that a run reaches.
#[derive(Clone)]
pub struct SortedMap<K, V> {
    /// The entries with the highest keys. It is empty only if the map is.
    last: Vec<(K, V)>,
    earlier: Option<Box<Chunks<(K, V)>>>,
}

/// The chunks before a map's last one. There is at least one, and none is empty.
#[derive(Clone)]
struct Chunks<T> {
    chunks: Vec<Vec<T>>,
    /// The number of entries in all of them.
    len: usize,
}

/// The position of an entry. The last chunk's number is the count of the earlier ones.
#[derive(Clone, Copy)]
struct Position {
    chunk: usize,
    index: usize,
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> SortedMap<K, V> {
        SortedMap::new()
    }
}

impl<K, V> SortedMap<K, V> {
    pub const fn new() -> SortedMap<K, V> {
        SortedMap { last: Vec::new(), earlier: None }
    }
    pub fn len(&self) -> usize {
        self.last.len() + self.earlier.as_ref().map_or(0, |earlier| earlier.len)
    }
    /// Returns the size of the entries in bytes, excluding data that they point to.
    pub fn bytes(&self) -> usize {
        let mut capacity = self.last.capacity();
        for chunk in self.earlier_chunks() {
            capacity += chunk.capacity();
        }
        capacity * size_of::<(K, V)>() + size_of_val(self.earlier_chunks())
    }
    pub fn is_empty(&self) -> bool {
        self.last.is_empty()
    }
    /// Iterates in key order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + Clone {
        self.entries().map(|(key, value)| (key, value))
    }
    /// Iterates in key order.
    pub fn iter_mut(&mut self) -> impl DoubleEndedIterator<Item = (&K, &mut V)> {
        self.entries_mut().map(|(key, value)| (&*key, value))
    }
    /// The keys, ascending.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.entries().map(|(key, _)| key)
    }
    /// The values, in the order of their keys.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.entries().map(|(_, value)| value)
    }
    /// Returns the values from the first key for which `before` is false. `before` must hold for a prefix of the keys.
    pub fn values_after(&self, before: impl Fn(&K) -> bool) -> impl Iterator<Item = &V> + Clone {
        self.iter_after(before).map(|(_, value)| value)
    }
    /// Like [`SortedMap::values_after`], with the keys.
    pub(crate) fn iter_after<F: Fn(&K) -> bool>(
        &self,
        before: F,
    ) -> impl Iterator<Item = &(K, V)> + Clone + use<'_, K, V, F> {
        let chunks = self.earlier_chunks();
        let chunk = chunks.partition_point(|chunk| before(&chunk[chunk.len() - 1].0));
        let first = self.chunk(chunk);
        let front = first[first.partition_point(|(key, _)| before(key))..].iter();
        match chunks.get(chunk + 1..) {
            Some(middle) => Entries { front, middle: middle.iter(), back: self.last.iter() },
            None => Entries { front, middle: [].iter(), back: [].iter() },
        }
    }
    /// The values, in the order of their keys.
    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> {
        self.entries_mut().map(|(_, value)| value)
    }
    /// Returns the key with this many lower ones, skipping whole chunks.
    pub(crate) fn nth_key(&self, mut rank: usize) -> Option<&K> {
        for chunk in self.earlier_chunks() {
            if let Some((key, _)) = chunk.get(rank) {
                return Some(key);
            }
            rank -= chunk.len();
        }
        self.last.get(rank).map(|(key, _)| key)
    }
    /// Removes the entry with the lowest key.
    pub(crate) fn pop_first(&mut self) -> Option<(K, V)> {
        if self.is_empty() {
            return None;
        }
        Some(self.remove_at(Position { chunk: 0, index: 0 }))
    }
    /// Removes the entry with the highest key.
    pub(crate) fn pop_last(&mut self) -> Option<(K, V)> {
        let index = self.last.len().checked_sub(1)?;
        Some(self.remove_at(Position { chunk: self.earlier_chunks().len(), index }))
    }
    pub fn clear(&mut self) {
        self.last.clear();
        self.earlier = None;
    }
    /// Keeps only the entries for which `keep` returns true.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        let last_chunk = self.earlier_chunks().len();
        for number in 0..=last_chunk {
            let chunk = self.chunk_mut(number);
            work::count(chunk.len());
            chunk.retain_mut(|(key, value)| keep(key, value));
        }
        if let Some(earlier) = &mut self.earlier {
            earlier.len = earlier.chunks.iter().map(Vec::len).sum();
            for number in (0..=last_chunk).rev() {
                self.release_spare_memory(number);
            }
        }
    }

    fn earlier_chunks(&self) -> &[Vec<(K, V)>] {
        self.earlier.as_ref().map_or(&[], |earlier| &earlier.chunks)
    }

    fn chunk(&self, number: usize) -> &[(K, V)] {
        self.earlier_chunks().get(number).unwrap_or(&self.last)
    }

    fn chunk_mut(&mut self, number: usize) -> &mut Vec<(K, V)> {
        match &mut self.earlier {
            Some(earlier) if number < earlier.chunks.len() => &mut earlier.chunks[number],
            _ => &mut self.last,
        }
    }

    fn entries(&self) -> Entries<std::slice::Iter<'_, Vec<(K, V)>>> {
        Entries { front: [].iter(), middle: self.earlier_chunks().iter(), back: self.last.iter() }
    }

    fn entries_mut(&mut self) -> Entries<std::slice::IterMut<'_, Vec<(K, V)>>> {
        let middle = self.earlier.as_mut().map(|earlier| earlier.chunks.iter_mut()).unwrap_or_default();
        Entries { front: Default::default(), middle, back: self.last.iter_mut() }
    }

    fn value_at(&mut self, Position { chunk, index }: Position) -> &mut V {
        &mut self.chunk_mut(chunk)[index].1
    }

    /// Inserts an entry at its insertion point, and returns where it is afterwards.
    fn insert_at(&mut self, mut position: Position, entry: (K, V)) -> Position {
        if self.chunk(position.chunk).len() == CHUNK_LEN {
            position = self.split(position);
        }
        let chunk = self.chunk_mut(position.chunk);
        work::count(chunk.len() - position.index);
        chunk.insert(position.index, entry);
        if let Some(earlier) = &mut self.earlier {
            earlier.len += usize::from(position.chunk < earlier.chunks.len());
        }
        position
    }

    /// Splits the full chunk of an insertion point in two, and returns the new insertion point.
    #[cold]
    fn split(&mut self, Position { chunk, index }: Position) -> Position {
        const HALF: usize = CHUNK_LEN / 2;
        let full = self.chunk_mut(chunk);
        let upper = full.split_off(HALF);
        let mut lower = std::mem::replace(full, upper);
        lower.shrink_to_fit();
        let earlier = self.earlier.get_or_insert_with(|| Box::new(Chunks { chunks: Vec::new(), len: 0 }));
        if chunk == earlier.chunks.len() {
            earlier.len += HALF;
        }
        earlier.chunks.insert(chunk, lower);
        if index < HALF { Position { chunk, index } } else { Position { chunk: chunk + 1, index: index - HALF } }
    }

    fn remove_at(&mut self, position: Position) -> (K, V) {
        let chunk = self.chunk_mut(position.chunk);
        work::count(chunk.len() - position.index);
        let entry = chunk.remove(position.index);
        if let Some(earlier) = &mut self.earlier {
            earlier.len -= usize::from(position.chunk < earlier.chunks.len());
            self.release_spare_memory(position.chunk);
        }
        entry
    }

    /// Removes a chunk of a large map if it is empty, and shrinks it if a few lasting entries hold on to its memory.
    fn release_spare_memory(&mut self, number: usize) {
        const MAX_CAPACITY_PER_ENTRY: usize = 8;
        let chunk = self.chunk_mut(number);
        if !chunk.is_empty() {
            if chunk.capacity() > chunk.len() * MAX_CAPACITY_PER_ENTRY {
                chunk.shrink_to_fit();
            }
            return;
        }
        let Some(earlier) = &mut self.earlier else { return };
        if number < earlier.chunks.len() {
            earlier.chunks.remove(number);
        } else {
            self.last = earlier.chunks.remove(earlier.chunks.len() - 1);
            earlier.len -= self.last.len();
        }
        if earlier.chunks.is_empty() {
            self.earlier = None;
        }
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    /// Returns the position of `key`, or else its insertion point.
    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Position, Position>
    where
        K: Borrow<Q>,
    {
        let chunk = match &self.earlier {
            Some(earlier) => earlier.chunk_of(&|(other, _)| other.borrow() < key),
            None => 0,
        };
        match self.chunk(chunk).binary_search_by(|(other, _)| other.borrow().cmp(key)) {
            Ok(index) => Ok(Position { chunk, index }),
            Err(index) => Err(Position { chunk, index }),
        }
    }
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let Position { chunk, index } = self.search(key).ok()?;
        Some(&self.chunk(chunk)[index].1)
    }
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let position = self.search(key).ok()?;
        Some(self.value_at(position))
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
            Ok(position) => *self.value_at(position) = value,
            Err(position) => _ = self.insert_at(position, (key, value)),
        }
    }
    /// Returns the value of `key`, inserting `make()` if it is absent.
    pub fn or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        let position = match self.search(&key) {
            Ok(position) => position,
            Err(position) => self.insert_at(position, (key, make())),
        };
        self.value_at(position)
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
        let position = self.search(key).ok()?;
        Some(self.remove_at(position).1)
    }
}

impl<T> Chunks<T> {
    /// Returns the number of the first chunk whose entries are not all `before` a key, or else the count of chunks.
    #[inline]
    fn chunk_of(&self, before: &dyn Fn(&T) -> bool) -> usize {
        let is_before = |number: usize| self.chunks[number].last().is_some_and(before);
        // Keys are often IDs, of which the newest and the oldest are used most.
        if is_before(self.chunks.len() - 1) {
            return self.chunks.len();
        }
        if !is_before(0) {
            return 0;
        }
        self.chunks.partition_point(|chunk| chunk.last().is_some_and(before))
    }
}

/// Iterates over a map's entries. Unlike `Flatten`, it adds no code to each place that consumes it.
#[derive(Clone)]
struct Entries<C: Iterator<Item: IntoIterator>, I = <<C as Iterator>::Item as IntoIterator>::IntoIter> {
    front: I,
    middle: C,
    back: I,
}

impl<C: Iterator<Item: IntoIterator<IntoIter = I>>, I: Iterator> Iterator for Entries<C, I> {
    type Item = I::Item;

    fn next(&mut self) -> Option<I::Item> {
        work::count(1);
        if let Some(entry) = self.front.next() {
            return Some(entry);
        }
        let Some(chunk) = self.middle.next() else { return self.back.next() };
        self.front = chunk.into_iter();
        self.front.next()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.front.size_hint().0 + self.back.size_hint().0, None)
    }
}

impl<C: DoubleEndedIterator<Item: IntoIterator<IntoIter = I>>, I: DoubleEndedIterator> DoubleEndedIterator
    for Entries<C, I>
{
    fn next_back(&mut self) -> Option<I::Item> {
        work::count(1);
        if let Some(entry) = self.back.next_back() {
            return Some(entry);
        }
        let Some(chunk) = self.middle.next_back() else { return self.front.next_back() };
        self.back = chunk.into_iter();
        self.back.next_back()
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SortedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entries = fmt::from_fn(|f| f.debug_list().entries(self.entries()).finish());
        f.debug_struct("SortedMap").field("entries", &entries).finish()
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for SortedMap<K, V> {
    fn eq(&self, other: &SortedMap<K, V>) -> bool {
        self.len() == other.len() && self.entries().eq(other.entries())
    }
}

impl<K: Eq, V: Eq> Eq for SortedMap<K, V> {}

impl<K: Hash, V: Hash> Hash for SortedMap<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len());
        for entry in self.entries() {
            entry.hash(state);
        }
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    /// For duplicate keys, the last value wins.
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
    fn into_iter(mut self) -> Self::IntoIter {
        let Some(mut earlier) = self.earlier else { return self.last.into_iter() };
        let mut entries = Vec::with_capacity(earlier.len + self.last.len());
        for chunk in earlier.chunks.iter_mut().chain([&mut self.last]) {
            entries.append(chunk);
        }
        entries.into_iter()
    }
}

#[cfg(test)]
mod tests;
