//! The turns that a process has taken, in compressed blocks.

use std::rc::Rc;

use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec;

use crate::sim::MemoryUsage;

/// A block is compressed once it has this many bytes. A seek decompresses about one block per node.
const BLOCK_BYTES: usize = 64 << 10;
const FASTEST_COMPRESSION: u8 = 1;

/// The place of a turn. It depends only on the turns before it, so it stays valid in a [fork](Transcript::fork).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Position {
    block: usize,
    offset: usize,
    /// The compressed size of the earlier blocks.
    pub stored_bytes: usize,
}

/// An append-only list of turns. Each is an input and a result, both preceded by their length.
#[derive(Default)]
pub(super) struct Transcript {
    sealed: Vec<Rc<[u8]>>,
    open: Vec<u8>,
    /// The index and the content of the sealed block that was last read.
    cached: Option<(usize, Vec<u8>)>,
}

impl Transcript {
    pub fn ends_at(&self, position: Position) -> bool {
        (position.block, position.offset) == (self.sealed.len(), self.open.len())
    }

    /// Appends a turn at `end`, and returns the new end.
    pub fn push(&mut self, end: Position, input: &str, result: &str) -> Position {
        assert!(self.ends_at(end), "a transcript grows only at its end");
        for text in [input, result] {
            self.open.extend((text.len() as u32).to_le_bytes());
            self.open.extend(text.as_bytes());
        }
        let offset = self.open.len();
        if offset >= BLOCK_BYTES {
            self.sealed.push(compress_to_vec(&std::mem::take(&mut self.open), FASTEST_COMPRESSION).into());
        }
        self.advance(end, offset)
    }

    /// Returns the input and the result at a position, and the next position.
    pub fn get(&mut self, position: Position) -> Option<(String, String, Position)> {
        let block = self.block(position.block);
        let (input, rest) = split_text(block.get(position.offset..)?)?;
        let (result, rest) = split_text(rest)?;
        let offset = block.len() - rest.len();
        Some((input, result, self.advance(position, offset)))
    }

    /// Returns a copy of the turns before `end`, which shares their sealed blocks.
    pub fn fork(&mut self, end: Position) -> Transcript {
        let open = self.block(end.block)[..end.offset].to_vec();
        Transcript { sealed: self.sealed[..end.block].to_vec(), open, cached: None }
    }

    /// Adds the memory of the turns before `end`.
    pub fn add_memory_usage(&self, end: Position, usage: &mut MemoryUsage) {
        self.sealed[..end.block].iter().for_each(|block| usage.add_shared(block.as_ptr() as usize, block.len()));
        usage.add_shared(std::ptr::from_ref(self) as usize, 3 * BLOCK_BYTES);
    }

    fn advance(&self, from: Position, offset: usize) -> Position {
        if offset < BLOCK_BYTES {
            return Position { offset, ..from };
        }
        Position { block: from.block + 1, offset: 0, stored_bytes: from.stored_bytes + self.sealed[from.block].len() }
    }

    fn block(&mut self, index: usize) -> &[u8] {
        let Some(sealed) = self.sealed.get(index) else { return &self.open };
        self.cached.take_if(|(cached, _)| *cached != index);
        &self.cached.get_or_insert_with(|| (index, decompress_to_vec(sealed).unwrap_or_default())).1
    }
}

fn split_text(bytes: &[u8]) -> Option<(String, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (text, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
    Some((str::from_utf8(text).ok()?.to_owned(), rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fork_has_the_same_turns_at_the_same_positions() {
        let turn = |index: usize| (index.to_string(), "é".repeat(index * 37));
        let (mut transcript, mut positions) = (Transcript::default(), vec![Position::default()]);
        for index in 0..100 {
            let (input, result) = turn(index);
            positions.push(transcript.push(positions[index], &input, &result));
        }
        assert!(transcript.sealed.len() > 2);
        for end in 0..=100 {
            let mut fork = transcript.fork(positions[end]);
            assert!(fork.ends_at(positions[end]) && fork.get(positions[end]).is_none());
            for index in (0..end).rev() {
                let (input, result) = turn(index);
                assert_eq!(fork.get(positions[index]), Some((input, result, positions[index + 1])));
            }
        }
    }
}
