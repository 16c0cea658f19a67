//! The event queue, ordered by (time, sequence): a hierarchical timing wheel over a sorted vector, the bottom.
//!
//! Each level has 64 buckets. An event's level is the highest base-64 digit in which its time differs from `base`, and
//! its bucket is the value of that digit. So lower levels precede higher ones, and a level's buckets are in order. If
//! the first bucket is small, it is sorted and becomes the bottom, from which events are popped. Otherwise it cascades
//! to the lower levels. Each event thus moves a bounded number of times, whereas a heap needs O(log n) comparisons.

use super::{Time, leb};

const BITS: u32 = 6;
/// A bucket with more events than this cascades instead of being sorted.
const SORTED: usize = 12;
/// A bottom with more events than this moves back to the wheel, because sorted insertion would be too slow.
const DEEP: usize = 128;

/// A priority queue of events. Events with equal times are popped in insertion order.
#[derive(Clone)]
pub struct Queue<E> {
    /// All events before `bottom_end`, sorted. Entries before `cursor` are already popped, so popping moves nothing.
    bottom: Vec<Entry<E>>,
    taken: usize,
    /// The exclusive upper time bound of the bottom.
    limit: u64,
    /// The reference time for the wheel's digits. No event in the wheel is earlier.
    base: u64,
    /// The levels, lowest digit first, allocated on demand.
    wheel: Vec<Level<E>>,
    /// The time of the first event in the wheel. Valid only while the bottom is empty.
    first: u64,
    len: usize,
    sequence: u64,
    /// A snapshot's compressed wheel, bucket by bucket. Each event is its time minus `base`, the number of events
    /// pushed after it, and its [`Numbers`].
    folded: Box<[u8]>,
}

/// Converts an event to and from four mostly small integers, which snapshots store as varints.
pub trait Numbers: Copy {
    fn numbers(self) -> [u32; 4];
    fn of(numbers: [u32; 4]) -> Self;
}

#[derive(Clone, Copy)]
struct Entry<E> {
    at: Time,
    sequence: u64,
    event: E,
}

#[derive(Clone)]
struct Level<E> {
    /// One bit per nonempty bucket.
    occupied: u64,
    buckets: [Bucket<E>; 64],
}

#[derive(Clone)]
struct Bucket<E> {
    /// Entries with equal times are in insertion order.
    entries: Vec<Entry<E>>,
    /// The earliest time in the bucket, cached so that pushing and popping one event does not scan a large bucket.
    earliest: u64,
}

impl<E> Default for Queue<E> {
    fn default() -> Queue<E> {
        Queue {
            bottom: Vec::new(),
            taken: 0,
            limit: 0,
            base: 0,
            wheel: Vec::new(),
            first: u64::MAX,
            len: 0,
            sequence: 0,
            folded: Box::default(),
        }
    }
}

impl<E: Numbers> Queue<E> {
    pub fn len(&self) -> usize {
        self.len
    }
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }
    /// Returns the time of the next event.
    #[inline]
    pub fn next_at(&self) -> Option<Time> {
        match self.bottom.get(self.taken) {
            Some(entry) => Some(entry.at),
            None => (self.len > 0).then_some(Time(self.first)),
        }
    }
    /// Returns every event with its time and sequence number, unordered. Not valid on a compressed queue.
    pub fn iter(&self) -> impl Iterator<Item = (Time, u64, &E)> {
        let wheel = self.wheel.iter().flat_map(|level| level.buckets.iter().flat_map(|bucket| &bucket.entries));
        self.bottom[self.taken..].iter().chain(wheel).map(|entry| (entry.at, entry.sequence, &entry.event))
    }
    /// Calls `each` on a bounded number of the next events, unordered, and returns the count. Buckets are unsorted,
    /// so each is visited entirely or not at all.
    pub fn soon(&self, max: usize, mut each: impl FnMut(usize, &E)) -> usize {
        let mut shown = 0;
        let mut show = |entries: &[Entry<E>]| {
            let fit = shown + entries.len() <= max;
            if fit {
                (shown..).zip(entries).for_each(|(place, entry)| each(place, &entry.event));
                shown += entries.len();
            }
            fit
        };
        let bottom = &self.bottom[self.taken..];
        show(&bottom[..max.min(bottom.len())]);
        for level in &self.wheel {
            let mut left = level.occupied;
            while left != 0 {
                if !show(&level.buckets[left.trailing_zeros() as usize].entries) {
                    return shown;
                }
                left &= left - 1;
            }
        }
        shown
    }

    /// Compresses a snapshot, in which most buckets are empty. Call [`Queue::unfold`] before pushing or popping.
    pub fn fold(&mut self) {
        self.bottom.drain(..std::mem::take(&mut self.taken));
        self.bottom.shrink_to_fit();
        let mut bytes = Vec::new();
        let buckets = std::mem::take(&mut self.wheel).into_iter().flat_map(|level| level.buckets);
        for Entry { at, sequence, event } in buckets.flat_map(|bucket| bucket.entries) {
            leb::write(at.0 - self.base, &mut bytes);
            leb::write(self.sequence - sequence, &mut bytes);
            event.numbers().into_iter().for_each(|number| leb::write(number.into(), &mut bytes));
        }
        self.folded = bytes.into();
    }

    /// Decompresses the queue, restoring the order within each bucket.
    pub fn unfold(&mut self) {
        let folded = std::mem::take(&mut self.folded);
        let mut rest = &*folded;
        while !rest.is_empty() {
            let (at, sequence) = (Time(self.base + leb::read(&mut rest)), self.sequence - leb::read(&mut rest));
            let event = E::of(std::array::from_fn(|_| leb::read(&mut rest) as u32));
            self.place(Entry { at, sequence, event });
        }
    }

    /// Returns the heap size in bytes.
    pub fn weight(&self) -> usize {
        let buckets = self.wheel.iter().flat_map(|level| &level.buckets).map(|bucket| bucket.entries.capacity());
        let entries = self.bottom.capacity() + buckets.sum::<usize>();
        entries * size_of::<Entry<E>>() + self.wheel.len() * size_of::<Level<E>>() + self.folded.len()
    }

    /// Schedules `event` at time `at`.
    #[cfg_attr(not(target_arch = "wasm32"), inline(always))] // wasm is optimized for size
    pub fn push(&mut self, at: Time, event: E) {
        self.sequence += 1;
        self.len += 1;
        let entry = Entry { at, sequence: self.sequence, event };
        if at.0 >= self.limit {
            self.first = self.first.min(at.0);
            self.place(entry);
        } else {
            self.insert_into_bottom(entry);
        }
    }

    /// Removes and returns the earliest event.
    #[inline(always)]
    pub fn pop(&mut self) -> Option<(Time, E)> {
        if self.taken == self.bottom.len() {
            if self.len == 0 {
                return None;
            }
            self.refill();
        }
        let Entry { at, event, .. } = *self.bottom.get(self.taken)?;
        self.taken += 1;
        self.len -= 1;
        if self.taken == self.bottom.len() {
            self.emptied();
        }
        Some((at, event))
    }

    /// Resets the bottom after its last event is removed.
    #[inline]
    fn emptied(&mut self) {
        self.bottom.clear();
        self.taken = 0;
        self.first = self.first_in_wheel();
    }

    /// Removes the first event found that matches the predicate and returns its time. Takes O(n).
    pub fn remove(&mut self, is: impl Fn(&E) -> bool) -> Option<Time> {
        if let Some(place) = self.bottom[self.taken..].iter().position(|entry| is(&entry.event)) {
            let at = self.bottom.remove(self.taken + place).at;
            self.len -= 1;
            if self.taken == self.bottom.len() {
                self.emptied();
            }
            return Some(at);
        }
        for level in &mut self.wheel {
            for (slot, bucket) in level.buckets.iter_mut().enumerate() {
                let Some(place) = bucket.entries.iter().position(|entry| is(&entry.event)) else { continue };
                let at = bucket.entries.remove(place).at;
                bucket.earliest = bucket.entries.iter().map(|entry| entry.at.0).min().unwrap_or(u64::MAX);
                if bucket.entries.is_empty() {
                    level.occupied &= !(1 << slot);
                }
                self.len -= 1;
                if self.taken == self.bottom.len() {
                    self.first = self.first_in_wheel();
                }
                return Some(at);
            }
        }
        None
    }

    /// Inserts into the wheel. The time must not be before `base`.
    #[inline]
    fn place(&mut self, entry: Entry<E>) {
        let differs = entry.at.0 ^ self.base;
        let level = ((63 - (differs | 1).leading_zeros()) / BITS) as usize;
        if level >= self.wheel.len() {
            self.grow(level);
        }
        let slot = entry.at.0 >> (level as u32 * BITS) & 63;
        let level = &mut self.wheel[level];
        level.occupied |= 1 << slot;
        let bucket = &mut level.buckets[slot as usize];
        bucket.earliest = bucket.earliest.min(entry.at.0);
        bucket.entries.push(entry);
    }

    #[cold]
    fn grow(&mut self, level: usize) {
        self.wheel.resize_with(level + 1, || Level {
            occupied: 0,
            buckets: std::array::from_fn(|_| Bucket { entries: Vec::new(), earliest: u64::MAX }),
        });
    }

    /// Inserts into the bottom, after all entries with the same time.
    #[inline(never)]
    fn insert_into_bottom(&mut self, entry: Entry<E>) {
        // Discard popped entries, which would pile up if the bottom never empties.
        if self.taken > DEEP.max(self.bottom.len() / 2) {
            self.bottom.drain(..std::mem::take(&mut self.taken));
        }
        let place = self.taken + self.bottom[self.taken..].partition_point(|other| other.at <= entry.at);
        self.bottom.insert(place, entry);
        // A single microsecond cannot be split. Its events arrive in order, so appending them is cheap.
        if self.bottom.len() - self.taken > DEEP && self.limit - self.base > 1 {
            self.spill_bottom();
        }
    }

    /// Moves the events at or after `base` from an oversized bottom back to the wheel.
    #[cold]
    #[inline(never)]
    fn spill_bottom(&mut self) {
        let start = self.taken + self.bottom[self.taken..].partition_point(|entry| entry.at.0 < self.base);
        let rest = self.bottom.split_off(start);
        self.limit = self.base;
        if let Some(entry) = rest.first() {
            self.first = entry.at.0;
        }
        if start == self.taken {
            self.bottom.clear();
            self.taken = 0;
        }
        rest.iter().for_each(|entry| self.place(*entry));
    }

    /// Cascades the first bucket until it is small, then makes it the bottom. The wheel must not be empty.
    #[inline(never)]
    fn refill(&mut self) {
        while let Some((level, slot)) = self.first_bucket() {
            let shift = level as u32 * BITS;
            let low = &mut self.wheel[level];
            low.occupied &= !(1 << slot);
            let bucket = &mut low.buckets[slot];
            bucket.earliest = u64::MAX;
            // The digit of the level becomes the bucket's, and those below it become zero.
            self.base = ((self.base >> shift) & !63 | slot as u64) << shift;
            if level == 0 || bucket.entries.len() <= SORTED {
                std::mem::swap(&mut self.bottom, &mut bucket.entries);
                if level > 0 {
                    // Stable, so events with equal times stay in insertion order.
                    self.bottom.sort_by_key(|entry| entry.at);
                }
                self.limit = self.base.saturating_add(1 << shift);
                return;
            }
            // Each bucket keeps its allocation. Passing it on would eventually make every bucket large.
            let mut entries = std::mem::take(&mut bucket.entries);
            entries.iter().for_each(|entry| self.place(*entry));
            entries.clear();
            self.wheel[level].buckets[slot].entries = entries;
        }
    }

    #[inline]
    fn first_bucket(&self) -> Option<(usize, usize)> {
        let level = self.wheel.iter().position(|level| level.occupied != 0)?;
        Some((level, self.wheel[level].occupied.trailing_zeros() as usize))
    }

    fn first_in_wheel(&self) -> u64 {
        let Some((level, slot)) = self.first_bucket() else { return u64::MAX };
        self.wheel[level].buckets[slot].earliest
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Purpose, Stream};
    use std::collections::BTreeMap;

    impl Numbers for u64 {
        fn numbers(self) -> [u32; 4] {
            [self as u32, (self >> 32) as u32, 0, 0]
        }
        fn of([low, high, ..]: [u32; 4]) -> u64 {
            u64::from(high) << 32 | u64::from(low)
        }
    }

    #[test]
    fn agrees_with_a_sorted_map_on_random_pushes_and_pops() {
        let mut rng = Stream::new(11, Purpose::Faults);
        let mut queue = Queue::default();
        let mut model = BTreeMap::new();
        for sequence in 0..20_000u64 {
            if rng.below(5) < 3 {
                // Few distinct times, so that ties are common.
                let at = Time(rng.below(50) + sequence / 100);
                queue.push(at, sequence);
                model.insert((at, sequence), sequence);
            } else {
                assert_eq!(queue.pop(), model.pop_first().map(|((at, _), event)| (at, event)));
            }
            assert_eq!(queue.len(), model.len());
        }
    }

    #[test]
    fn agrees_when_times_never_go_back() {
        // As in a world, no pushed time precedes the last popped one. Delays are short, long or zero.
        for seed in 0..40 {
            let mut rng = Stream::new(seed, Purpose::Faults);
            let mut queue = Queue::default();
            let mut model = BTreeMap::new();
            let mut now = 0;
            for sequence in 0..4_000u64 {
                if rng.below(100) < 52 {
                    let bits = rng.below(44);
                    let at = Time(now + if rng.below(4) == 0 { 0 } else { rng.below(1 << bits) });
                    queue.push(at, sequence);
                    model.insert((at, sequence), sequence);
                } else {
                    let expected = model.pop_first().map(|((at, _), event)| (at, event));
                    assert_eq!(queue.next_at(), expected.map(|(at, _)| at));
                    assert_eq!(queue.pop(), expected);
                    now = expected.map_or(now, |(at, _)| at.0);
                }
                assert_eq!(queue.next_at(), model.keys().next().map(|(at, _)| *at));
                assert_eq!(queue.iter().count(), model.len());
                if sequence % 101 == 0 {
                    // A compressed and restored copy must behave like the original.
                    queue = queue.clone();
                    queue.fold();
                    assert_eq!((queue.len(), queue.next_at()), (model.len(), model.keys().next().map(|key| key.0)));
                    queue.unfold();
                    assert_eq!(queue.iter().count(), model.len());
                }
            }
        }
    }

    #[test]
    fn remove_agrees_with_a_sorted_map() {
        for seed in 0..40 {
            let mut rng = Stream::new(seed, Purpose::Faults);
            let mut queue = Queue::default();
            let mut model = BTreeMap::new();
            let mut now = 0;
            for sequence in 0..3_000u64 {
                match rng.below(10) {
                    0..=5 => {
                        let bits = rng.below(30);
                        let at = Time(now + rng.below(1 << bits));
                        queue.push(at, sequence);
                        model.insert((at, sequence), sequence);
                    }
                    6 | 7 => {
                        let expected = model.pop_first().map(|((at, _), event)| (at, event));
                        assert_eq!(queue.pop(), expected);
                        now = expected.map_or(now, |(at, _)| at.0);
                    }
                    _ => {
                        let nth = rng.below(model.len() as u64 + 1) as usize;
                        let key = model.keys().nth(nth).copied();
                        let event = key.and_then(|key| model.remove(&key));
                        assert_eq!(queue.remove(|other| Some(*other) == event), key.map(|(at, _)| at));
                    }
                }
                assert_eq!(queue.next_at(), model.keys().next().map(|(at, _)| *at));
                assert_eq!((queue.len(), queue.iter().count()), (model.len(), model.len()));
            }
        }
    }

    #[test]
    fn soon_visits_the_next_events() {
        let mut rng = Stream::new(3, Purpose::Faults);
        let mut queue = Queue::default();
        // Sparse, dense and simultaneous events.
        (0..9_000).for_each(|n| queue.push(Time(rng.below([1 << 30, 1 << 14, 1][n as usize % 3])), n));
        let mut unforeseen = 0;
        while !queue.is_empty() {
            let mut shown = Vec::new();
            let count = queue.soon(32, |place, event| shown.insert(place, *event));
            assert!(count == shown.len() && count <= 32);
            assert!((0..count).all(|_| queue.pop().is_some_and(|(_, event)| shown.contains(&event))));
            unforeseen += u32::from(count == 0 && queue.pop().is_some());
        }
        assert!(unforeseen < 300, "{unforeseen}");
    }

    #[test]
    fn extreme_times_are_ordered() {
        let mut queue = Queue::default();
        for (at, event) in [(u64::MAX, 0), (0, 1), (u64::MAX - 1, 2), (1 << 63, 3), (u64::MAX, 4), (0, 5)] {
            queue.push(Time(at), event);
        }
        let order: Vec<u64> = std::iter::from_fn(|| queue.pop().map(|(_, event)| event)).collect();
        assert_eq!(order, [1, 5, 3, 2, 0, 4]);
        assert_eq!((queue.len(), queue.next_at()), (0, None));
    }

    #[test]
    fn many_at_one_instant_keep_their_order() {
        let mut queue = Queue::default();
        (0..1_000).for_each(|n| queue.push(Time(5_000_000), n));
        for n in 0..100_000 {
            assert_eq!(queue.pop(), Some((Time(5_000_000), n)));
            queue.push(Time(5_000_000), n + 1_000);
        }
        // Popped entries are freed even though the queue never empties.
        assert!(queue.bottom.len() <= 2_100, "{}", queue.bottom.len());
    }
}
