//! Finds a slot by its key, and the lowest free slot, without a scan. It is not generic, so all components share it.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;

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
pub(super) struct Link {
    hash: u32,
    next: u32,
}

/// The slots that may have a key.
pub(super) enum Candidates<'a> {
    All(Range<u32>),
    Chain { links: &'a [Link], next: u32, hash: u32 },
}

impl Iterator for Candidates<'_> {
    type Item = u32;

    #[cfg_attr(target_arch = "wasm32", inline(never))]
    fn next(&mut self) -> Option<u32> {
        loop {
            work::count(1);
            let (links, next, hash) = match self {
                Candidates::All(slots) => return slots.next(),
                Candidates::Chain { links, next, hash } => (links, next, hash),
            };
            let slot = *next;
            let link = links.get(slot as usize)?;
            *next = link.next;
            if link.hash == *hash {
                return Some(slot);
            }
        }
    }
}

impl SlotIndex {
    /// Creates an index to which this many slots are then added with [`SlotIndex::add_existing`].
    #[inline(never)]
    pub fn new(slots: usize) -> Box<SlotIndex> {
        work::count(slots);
        let buckets = vec![NO_SLOT; slots.next_power_of_two()];
        Box::new(SlotIndex { buckets, links: Vec::with_capacity(slots), free: BinaryHeap::new() })
    }

    /// Adds the next slot, with its key unless it is free.
    #[inline(never)]
    pub fn add_existing(&mut self, key: Option<u64>) {
        let slot = self.links.len() as u32;
        self.links.push(Link::default());
        match key {
            Some(key) => self.link(slot, key as u32),
            None => self.free.push(Reverse(slot)),
        }
    }

    #[cfg_attr(target_arch = "wasm32", inline(never))]
    pub fn candidates(&self, key: u64) -> Candidates<'_> {
        let hash = key as u32;
        Candidates::Chain { links: &self.links, next: self.buckets[self.bucket_of(hash)], hash }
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
