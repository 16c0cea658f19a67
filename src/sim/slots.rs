//! A node's pending timers and disk writes, stored in reusable slots.

use std::hash::{Hash, Hasher};

use super::{Component, Disk, Time};

#[derive(Clone, Hash)]
pub(super) struct ArmedTimer<T> {
    pub timer: T,
    pub set_at: Time,
    pub due: Time,
    pub generation: u32,
}

#[derive(Clone, Hash)]
pub(super) struct PendingWrite<W, T> {
    pub write: W,
    pub done: Option<T>,
    pub generation: u32,
}

type PendingWriteOf<C> = PendingWrite<<<C as Component>::Disk as Disk>::Write, <C as Component>::Timer>;

/// A node's pending timers and writes. Slots are reused; generations are not.
pub(super) struct PendingOps<C: Component> {
    pub timers: Slots<ArmedTimer<C::Timer>>,
    pub writes: Slots<PendingWriteOf<C>>,
}

impl<C: Component> Clone for PendingOps<C> {
    fn clone(&self) -> PendingOps<C> {
        PendingOps { timers: self.timers.clone(), writes: self.writes.clone() }
    }
}

impl<C: Component> PendingOps<C> {
    pub const fn new() -> PendingOps<C> {
        PendingOps { timers: Slots::new(), writes: Slots::new() }
    }
    /// Returns the size of the slots in bytes, excluding data that they point to.
    pub fn bytes(&self) -> usize {
        self.timers.bytes() + self.writes.bytes()
    }
    /// Sets a timer, replacing an equal one, and returns its slot.
    pub fn arm(&mut self, timer: C::Timer, set_at: Time, due: Time, generation: u32) -> u32 {
        let armed = ArmedTimer { timer, set_at, due, generation };
        match self.timers.entries.iter().position(|slot| slot.as_ref().is_some_and(|old| old.timer == armed.timer)) {
            Some(slot) => {
                self.timers.entries[slot] = Some(armed);
                slot as u32
            }
            None => self.timers.insert(armed),
        }
    }
    /// Removes a finished write. Returns `None` if a crash has discarded it.
    pub fn take_write(&mut self, slot: u32, generation: u32) -> Option<PendingWriteOf<C>> {
        let entry = self.writes.entries.get_mut(slot as usize)?;
        entry.take_if(|write| write.generation == generation)
    }
    /// Cancels a timer.
    pub fn disarm(&mut self, timer: &C::Timer) {
        for slot in &mut self.timers.entries {
            if slot.as_ref().is_some_and(|armed| armed.timer == *timer) {
                *slot = None;
            }
        }
    }
}

/// A slab that always reuses the lowest free slot.
pub(super) struct Slots<T> {
    /// Trailing empty slots may be omitted.
    pub entries: Vec<Option<T>>,
    /// The largest number of slots ever used.
    high_water: usize,
}

impl<T> Slots<T> {
    pub const fn new() -> Slots<T> {
        Slots { entries: Vec::new(), high_water: 0 }
    }
    /// Stores `value` in the first free slot and returns its index.
    pub fn insert(&mut self, value: T) -> u32 {
        let slot = self.entries.iter().position(Option::is_none).unwrap_or_else(|| {
            self.entries.push(None);
            self.entries.len() - 1
        });
        self.high_water = self.high_water.max(self.entries.len());
        self.entries[slot] = Some(value);
        slot as u32
    }
    /// Returns the size of the slots in bytes, excluding data that they point to.
    pub fn bytes(&self) -> usize {
        self.entries.capacity() * size_of::<Option<T>>()
    }
}

impl<T: Clone> Clone for Slots<T> {
    /// Omits trailing empty slots, of which a burst can leave many.
    #[inline(never)] // Components with timers of the same layout then share one copy in the wasm.
    fn clone(&self) -> Slots<T> {
        let used = self.entries.iter().rposition(Option::is_some).map_or(0, |last| last + 1);
        Slots { entries: self.entries[..used].to_vec(), high_water: self.high_water }
    }
}

impl<T: Hash> Hash for Slots<T> {
    /// Hashes as if trailing empty slots were stored.
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.high_water);
        self.entries.iter().for_each(|slot| slot.hash(state));
        (self.entries.len()..self.high_water).for_each(|_| None::<T>.hash(state));
    }
}

#[cfg(test)]
mod tests {
    use super::super::Digest;
    use super::*;

    #[test]
    fn a_trimmed_clone_behaves_like_the_original() {
        let mut slots = Slots::new();
        (0..9u64).for_each(|n| assert_eq!(slots.insert((n, n)), n as u32));
        [1, 6, 7, 8].into_iter().for_each(|slot: usize| slots.entries[slot] = None);
        let mut copy = slots.clone();
        assert!(copy.bytes() < slots.bytes());
        for (value, slot) in [(20, 1), (21, 6), (22, 7), (23, 8), (24, 9)] {
            assert_eq!(Digest::of(&copy), Digest::of(&slots));
            assert_eq!((slots.insert((value, 0)), copy.insert((value, 0))), (slot, slot));
        }
        assert_eq!(Digest::of(&copy), Digest::of(&slots.entries));
    }
}
