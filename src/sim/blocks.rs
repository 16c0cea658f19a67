//! A copy-on-write list whose clones share most of their memory. Used for chat logs, check state and metric windows.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use super::{COUNTS, Scale, apart};

/// The block size, and so the most elements copied on a write. Larger blocks would have less overhead, but consecutive
/// snapshots would share less.
pub const TOGETHER: usize = 16;

/// A list, oldest first, that grows at the end and shrinks at either end. It compares and hashes like a `Vec` of
/// structs.
#[derive(Clone)]
pub struct Blocks<T> {
    /// All but the last are full; none is empty.
    blocks: Vec<Rc<Vec<T>>>,
    /// The number of removed elements at the start of the first block.
    gone: usize,
    len: usize,
}

impl<T> Default for Blocks<T> {
    fn default() -> Blocks<T> {
        Blocks { blocks: Vec::new(), gone: 0, len: 0 }
    }
}

impl<T: Clone> Blocks<T> {
    pub fn push(&mut self, value: T) {
        match self.blocks.last_mut().filter(|block| block.len() < TOGETHER) {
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

    /// Removes the oldest elements until at most the given number remain.
    pub fn keep(&mut self, max_len: usize) {
        let extra = self.len.saturating_sub(max_len);
        self.len -= extra;
        self.gone += extra;
        let blocks = (self.gone / TOGETHER).min(self.blocks.len());
        if blocks > 0 {
            self.blocks.drain(..blocks);
            self.gone -= blocks * TOGETHER;
        }
    }

    /// Removes the newest elements until at most the given number remain.
    pub fn truncate(&mut self, max_len: usize) {
        if max_len >= self.len {
            return;
        }
        self.len = max_len;
        let end = self.gone + max_len;
        self.blocks.truncate(end.div_ceil(TOGETHER));
        if let Some(last) = self.blocks.last_mut() {
            let within = end - (end - 1) / TOGETHER * TOGETHER;
            Rc::make_mut(last).truncate(within);
        }
    }
}

impl<T> Blocks<T> {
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
        let index = self.gone + index;
        self.blocks.get(index / TOGETHER)?.get(index % TOGETHER)
    }
    pub fn last(&self) -> Option<&T> {
        self.get(self.len.checked_sub(1)?)
    }
    /// Iterates from index `from`, oldest first.
    pub fn iter(&self, from: usize) -> impl Iterator<Item = &T> {
        let from = (self.gone + from).min(self.blocks.len() * TOGETHER);
        let skipped = (from / TOGETHER).min(self.blocks.len());
        self.blocks[skipped..].iter().flat_map(|block| block.iter()).skip(from - skipped * TOGETHER)
    }
    /// Iterates over all stored elements, including removed ones whose block is still in use.
    pub fn held(&self) -> impl Iterator<Item = &T> {
        self.blocks.iter().flat_map(|block| block.iter())
    }
    /// Adds the blocks' memory use to `scale`.
    pub fn weigh(&self, scale: &mut Scale) {
        scale.own(self.blocks.capacity() * size_of::<usize>());
        for block in &self.blocks {
            scale.shared(Rc::as_ptr(block).addr(), COUNTS + size_of::<Vec<T>>() + block.capacity() * size_of::<T>());
        }
    }
}

impl<T: fmt::Debug> fmt::Debug for Blocks<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter(0)).finish()
    }
}

impl<T: PartialEq> PartialEq for Blocks<T> {
    fn eq(&self, other: &Blocks<T>) -> bool {
        self.len == other.len && self.iter(0).eq(other.iter(0))
    }
}

impl<T: Eq> Eq for Blocks<T> {}

impl<T: Hash> Hash for Blocks<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len);
        apart(state, |state| self.iter(0).for_each(|value| value.hash(state)));
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Digest, Purpose, Stream};
    use super::*;

    fn digest(value: &impl Hash) -> u64 {
        let mut digest = Digest::default();
        value.hash(&mut digest);
        digest.finish()
    }

    #[test]
    fn agrees_with_a_vec() {
        let mut rng = Stream::new(3, Purpose::Faults);
        // Use tuples, because a `Vec` of plain integers is hashed as one byte string.
        let (mut blocks, mut plain) = (Blocks::default(), Vec::new());
        for round in 0..6_000u64 {
            match rng.below(40) {
                0 => {
                    let max_len = rng.below(400) as usize;
                    blocks.keep(max_len);
                    plain.drain(..plain.len().saturating_sub(max_len));
                }
                1 => {
                    let max_len = rng.below(400) as usize;
                    blocks.truncate(max_len);
                    plain.truncate(max_len);
                }
                _ => {
                    blocks.push((round,));
                    plain.push((round,));
                }
            }
            let from = rng.below(300) as usize;
            let found: Vec<(u64,)> = blocks.iter(from).copied().collect();
            assert_eq!((blocks.len(), &found[..]), (plain.len(), plain.get(from..).unwrap_or_default()), "{round}");
            assert_eq!((blocks.get(from), blocks.last()), (plain.get(from), plain.last()), "{round}");
            assert_eq!(digest(&blocks), digest(&plain));
        }
    }

    #[test]
    fn a_copy_holds_what_it_does_not_share_and_does_not_see_what_comes_later() {
        let mut blocks = Blocks::default();
        (0..1_000u64).for_each(|n| blocks.push(n));
        let weighed = |blocks: &Blocks<u64>| {
            let mut scale = Scale::default();
            blocks.weigh(&mut scale);
            scale.settle();
            scale
        };
        let copy = blocks.clone();
        let (before, whole) = (weighed(&copy), weighed(&copy).beside(None));
        // 8,000 bytes of values, 48 for each of 63 blocks, and a few for each entry in the `Scale`.
        assert!((11_024..11_600).contains(&whole), "{whole}");
        (0..64u64).for_each(|n| blocks.push(n));
        blocks.truncate(1_020);
        assert_eq!((copy.len(), copy.last(), blocks.len()), (1_000, Some(&999), 1_020));
        let held = weighed(&blocks).beside(Some(&before));
        assert!(held < whole / 4, "{held} of {whole}");
    }
}
