//! A copy-on-write list whose clones share most of their memory. Used for chat logs, check state and metric windows.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use super::{MemoryUsage, RC_HEADER_BYTES, hash_shared};

/// The block size, and so the most elements copied on a write. Larger blocks would have less overhead, but consecutive
/// snapshots would share less.
pub const BLOCK_LEN: usize = 16;

/// A list, oldest first, that grows at the end and shrinks at either end. It compares and hashes like a `Vec` of
/// structs.
#[derive(Clone)]
pub struct BlockList<T> {
    /// All but the last are full; none is empty.
    blocks: Vec<Rc<Vec<T>>>,
    /// The number of removed elements at the start of the first block.
    head_offset: usize,
    len: usize,
}

impl<T> Default for BlockList<T> {
    fn default() -> BlockList<T> {
        BlockList { blocks: Vec::new(), head_offset: 0, len: 0 }
    }
}

impl<T: Clone> BlockList<T> {
    pub fn push(&mut self, value: T) {
        match self.blocks.last_mut().filter(|block| block.len() < BLOCK_LEN) {
            Some(block) => {
                let block = Rc::make_mut(block);
                // Grow by exactly one, because the last block is usually all that a snapshot does not share.
                block.reserve_exact(1);
                block.push(value);
            }
            None => self.blocks.push(Rc::new(vec![value])),
        }
        self.len += 1;
    }

    /// Returns the element at an index for writing, after growing the list with defaults to include it.
    pub(crate) fn get_or_grow(&mut self, index: usize) -> &mut T
    where
        T: Default,
    {
        while self.len <= index {
            self.push(T::default());
        }
        let index = self.head_offset + index;
        &mut Rc::make_mut(&mut self.blocks[index / BLOCK_LEN])[index % BLOCK_LEN]
    }

    /// Removes the oldest elements until at most the given number remain.
    pub fn keep_last(&mut self, max_len: usize) {
        let excess = self.len.saturating_sub(max_len);
        self.len -= excess;
        self.head_offset += excess;
        let empty_blocks = (self.head_offset / BLOCK_LEN).min(self.blocks.len());
        if empty_blocks > 0 {
            self.blocks.drain(..empty_blocks);
            self.head_offset -= empty_blocks * BLOCK_LEN;
        }
    }

    /// Removes the newest elements until at most the given number remain.
    pub fn truncate(&mut self, max_len: usize) {
        if max_len >= self.len {
            return;
        }
        self.len = max_len;
        let end = self.head_offset + max_len;
        self.blocks.truncate(end.div_ceil(BLOCK_LEN));
        if let Some(last) = self.blocks.last_mut() {
            let last_len = end - (end - 1) / BLOCK_LEN * BLOCK_LEN;
            Rc::make_mut(last).truncate(last_len);
        }
    }
}

impl<T> BlockList<T> {
    pub fn len(&self) -> usize {
        self.len
    }
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }
    /// Returns the element at an index, counted from the oldest.
    pub fn get(&self, index: usize) -> Option<&T> {
        if index >= self.len {
            return None;
        }
        let index = self.head_offset + index;
        self.blocks.get(index / BLOCK_LEN)?.get(index % BLOCK_LEN)
    }
    pub fn last(&self) -> Option<&T> {
        self.get(self.len.checked_sub(1)?)
    }
    /// Iterates from index `from`, oldest first.
    pub fn iter(&self, from: usize) -> impl Iterator<Item = &T> {
        let from = (self.head_offset + from).min(self.blocks.len() * BLOCK_LEN);
        let skipped = (from / BLOCK_LEN).min(self.blocks.len());
        self.blocks[skipped..].iter().flat_map(|block| block.iter()).skip(from - skipped * BLOCK_LEN)
    }
    /// Iterates over all stored elements, including removed ones whose block is still in use.
    pub fn iter_stored(&self) -> impl Iterator<Item = &T> {
        self.blocks.iter().flat_map(|block| block.iter())
    }
    /// Adds the blocks' memory use to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.blocks.capacity() * size_of::<usize>());
        for block in &self.blocks {
            usage.add_shared(
                Rc::as_ptr(block).addr(),
                RC_HEADER_BYTES + size_of::<Vec<T>>() + block.capacity() * size_of::<T>(),
            );
        }
    }
}

impl<T: fmt::Debug> fmt::Debug for BlockList<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter(0)).finish()
    }
}

impl<T: PartialEq> PartialEq for BlockList<T> {
    fn eq(&self, other: &BlockList<T>) -> bool {
        self.len == other.len && self.iter(0).eq(other.iter(0))
    }
}

impl<T: Eq> Eq for BlockList<T> {}

impl<T: Hash> Hash for BlockList<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len);
        hash_shared(state, |state| self.iter(0).for_each(|value| value.hash(state)));
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Digest, RngPurpose, RngStream};
    use super::*;

    #[test]
    fn agrees_with_a_vec() {
        let mut rng = RngStream::new(3, RngPurpose::Faults);
        // Use tuples, because a `Vec` of plain integers is hashed as one byte string.
        let (mut blocks, mut model) = (BlockList::default(), Vec::new());
        for round in 0..6_000u64 {
            match rng.below(40) {
                0 => {
                    let max_len = rng.below(400) as usize;
                    blocks.keep_last(max_len);
                    model.drain(..model.len().saturating_sub(max_len));
                }
                1 => {
                    let max_len = rng.below(400) as usize;
                    blocks.truncate(max_len);
                    model.truncate(max_len);
                }
                _ => {
                    blocks.push((round,));
                    model.push((round,));
                }
            }
            let from = rng.below(300) as usize;
            let actual: Vec<(u64,)> = blocks.iter(from).copied().collect();
            assert_eq!((blocks.len(), &actual[..]), (model.len(), model.get(from..).unwrap_or_default()), "{round}");
            assert_eq!((blocks.get(from), blocks.last()), (model.get(from), model.last()), "{round}");
            assert_eq!(Digest::of(&blocks), Digest::of(&model));
        }
    }

    #[test]
    fn clones_share_blocks_and_are_independent() {
        let mut blocks = BlockList::default();
        (0..1_000u64).for_each(|n| blocks.push(n));
        let measure = |blocks: &BlockList<u64>| {
            let mut usage = MemoryUsage::default();
            blocks.add_memory_usage(&mut usage);
            usage.finish();
            usage
        };
        let copy = blocks.clone();
        let (before, total) = (measure(&copy), measure(&copy).bytes_not_in(None));
        // 8,000 bytes of values, 48 for each of 63 blocks, and a few for each entry in the `MemoryUsage`.
        assert!((11_024..11_600).contains(&total), "{total}");
        (0..64u64).for_each(|n| blocks.push(n));
        blocks.truncate(1_020);
        assert_eq!((copy.len(), copy.last(), blocks.len()), (1_000, Some(&999), 1_020));
        let exclusive = measure(&blocks).bytes_not_in(Some(&before));
        assert!(exclusive < total / 4, "{exclusive} of {total}");
    }
}
