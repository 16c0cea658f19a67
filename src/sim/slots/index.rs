//! Finds a slot by its key, and the lowest free slot, without a scan. It is not generic, so all components share it.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::sim::work;

/// The end of a chain.
const NO_SLOT: u32 = u32::MAX;

/// A hash table with chaining. Its order never affects a run, because at most one slot matches a search.
pub(super) struct SlotIndex {
    /// The first slot of each bucket's chain. The length is a power of two, and at least the number of slots.
    buckets: Vec<u32>,
    /// For each occupied slot, its place in a chain.
    links: Vec<Link>,
    free: BinaryHeap<Reverse<u32>>,
}

#[derive(Clone, Copy, Default)]
struct Link {
    hash: u32,
    next: u32,
}

impl SlotIndex {
    /// Indexes this many slots. `key_at` returns `None` for a free one.
    #[cold]
    pub fn new(slots: u32, key_at: &dyn Fn(u32) -> Option<u64>) -> Box<SlotIndex> {
        work::count(slots as usize);
        let mut index = SlotIndex {
            buckets: vec![NO_SLOT; slots.next_power_of_two() as usize],
            links: vec![Link::default(); slots as usize],
            free: BinaryHeap::new(),
        };
        for slot in 0..slots {
            match key_at(slot) {
                Some(key) => index.link(slot, key as u32),
                None => index.free.push(Reverse(slot)),
            }
        }
        Box::new(index)
    }

    /// Returns the slot with this key for which `is_match` holds.
    pub fn find(&self, key: u64, is_match: &dyn Fn(u32) -> bool) -> Option<u32> {
        let mut slot = self.buckets[self.bucket_of(key as u32)];
        while slot != NO_SLOT {
            work::count(1);
            let link = self.links[slot as usize];
            if link.hash == key as u32 && is_match(slot) {
                return Some(slot);
            }
            slot = link.next;
        }
        None
    }

    /// Gives the lowest free slot to this key. If none is free, that is a new slot after the others.
    pub fn occupy_lowest(&mut self, key: u64) -> u32 {
        let slot = match self.free.pop() {
            Some(Reverse(slot)) => slot,
            None => self.add_slot(),
        };
        self.link(slot, key as u32);
        slot
    }

    /// Frees an occupied slot.
    pub fn free(&mut self, slot: u32) {
        let Link { hash, next } = self.links[slot as usize];
        let bucket = self.bucket_of(hash);
        let mut pointer = &mut self.buckets[bucket];
        while *pointer != slot {
            work::count(1);
            let previous = *pointer as usize;
            pointer = &mut self.links[previous].next;
        }
        *pointer = next;
        self.free.push(Reverse(slot));
    }

    pub fn bytes(&self) -> usize {
        (self.buckets.capacity() + self.free.capacity()) * size_of::<u32>() + self.links.capacity() * size_of::<Link>()
    }

    /// Adds a slot while all others are occupied.
    fn add_slot(&mut self) -> u32 {
        let slot = self.links.len() as u32;
        if self.links.len() == self.buckets.len() {
            self.buckets = vec![NO_SLOT; 2 * self.buckets.len()];
            for other in 0..slot {
                self.link(other, self.links[other as usize].hash);
            }
        }
        self.links.push(Link::default());
        slot
    }

    fn link(&mut self, slot: u32, hash: u32) {
        let bucket = self.bucket_of(hash);
        let next = std::mem::replace(&mut self.buckets[bucket], slot);
        self.links[slot as usize] = Link { hash, next };
    }

    fn bucket_of(&self, hash: u32) -> usize {
        hash as usize & (self.buckets.len() - 1)
    }
}
