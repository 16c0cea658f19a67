//! Memoizes the configurations that the search has visited.

use super::value::{IdTable, hash};

/// The 128-bit hashes of the configurations that a backtracking search has visited.
#[derive(Default)]
pub(super) struct VisitedSet {
    hashes: Vec<u128>,
    index: IdTable,
}

impl VisitedSet {
    pub(super) fn len(&self) -> usize {
        self.hashes.len()
    }

    /// Inserts a hash and returns whether it is new.
    pub(super) fn insert(&mut self, hash: u128) -> bool {
        let is_new = self.index.find(hash as u64, |id| self.hashes[id as usize] == hash).is_none();
        if is_new {
            self.hashes.push(hash);
            self.index.insert(self.hashes.len() as u32 - 1, |id| self.hashes[id as usize] as u64);
        }
        is_new
    }
}

/// Interned vectors that count how often each class of optional operations has been used.
#[derive(Debug, Default)]
pub(super) struct Usages {
    counts: Vec<Box<[u16]>>,
    index: IdTable,
}

fn hash_counts(counts: &[u16]) -> u64 {
    hash(counts.iter().map(|count| u64::from(*count)))
}

impl Usages {
    /// Returns the ID of `counts`.
    pub(super) fn intern(&mut self, counts: &[u16]) -> u32 {
        if let Some(id) = self.index.find(hash_counts(counts), |id| *self.counts[id as usize] == *counts) {
            return id;
        }
        let id = self.counts.len() as u32;
        self.counts.push(counts.into());
        let all = &self.counts;
        self.index.insert(id, |id| hash_counts(&all[id as usize]));
        id
    }

    pub(super) fn get(&self, id: u32) -> &[u16] {
        &self.counts[id as usize]
    }

    /// Returns whether `first` uses no class more often than `second`.
    fn uses_no_more(&self, first: u32, second: u32) -> bool {
        first == second || self.get(first).iter().zip(self.get(second)).all(|(first, second)| first <= second)
    }
}

/// A configuration to look up in the memo.
#[derive(Clone, Copy)]
pub(super) struct Configuration<'a> {
    /// The position in the history.
    pub(super) position: u32,
    pub(super) state: u32,
    /// The use counts of optional operations, as an ID in [`Usages`].
    pub(super) usage: u32,
    /// The time of the last visible write to a register.
    pub(super) last_write: u32,
    /// The pending operations that have taken effect.
    pub(super) bits: &'a [u64],
    /// The mask of read-only operations.
    pub(super) read_mask: &'a [u64],
    /// The mask of writes that may be overwritten unobserved.
    pub(super) write_mask: &'a [u64],
    /// The writes that have not taken effect and cannot have been overwritten unobserved either.
    pub(super) due_writes: &'a [u64],
}

/// The visited configurations: position, state, linearized pending operations and used optional operations.
///
/// A configuration is dominated by an otherwise equal one if it has used more optional operations, has linearized fewer
/// reads, hides fewer writes, or has consumed writes that the other can still apply or hide. Pruning dominated
/// configurations keeps hundreds of optional operations from multiplying the search space.
#[derive(Debug)]
pub(super) struct Memo {
    /// Rows of `3 + 2 * width` words: position, state, the previous row with the same key, and the bits of mutating
    /// operations. The next five vectors hold, per row: the usage, the read-only bits, the time of the last write, the
    /// bits of due writes, and the previous row that differs in which writes were used.
    rows: Vec<u32>,
    usages: Vec<u32>,
    read_bits: Vec<u64>,
    last_write: Vec<u32>,
    due_writes: Vec<u64>,
    prev_in_group: Vec<u32>,
    /// Finds the newest row with a given position, state and mutating bits, through `heads`.
    index: IdTable,
    width: usize,
    heads: Vec<u32>,
    /// Finds the newest of the rows that differ only in writes, through `group_heads`, which also stores their hashes.
    group_index: IdTable,
    group_heads: Vec<(u32, u64)>,
}

const NONE: u32 = u32::MAX;

/// The maximum number of rows that differ in writes and are compared with a new configuration.
const MAX_COMPARED_ROWS: usize = 256;

fn halves(word: u64) -> [u32; 2] {
    [word as u32, (word >> 32) as u32]
}

impl Memo {
    /// Creates an empty memo for bit sets of `width` words.
    pub(super) fn new(width: usize) -> Memo {
        Memo {
            rows: Vec::new(),
            usages: Vec::new(),
            read_bits: Vec::new(),
            last_write: Vec::new(),
            due_writes: Vec::new(),
            prev_in_group: Vec::new(),
            index: IdTable::default(),
            width,
            heads: Vec::new(),
            group_index: IdTable::default(),
            group_heads: Vec::new(),
        }
    }

    /// Returns the number of configurations.
    pub(super) fn len(&self) -> usize {
        self.usages.len()
    }

    fn stride(&self) -> usize {
        3 + 2 * self.width
    }

    fn row(&self, row: u32) -> &[u32] {
        &self.rows[row as usize * self.stride()..][..self.stride()]
    }

    /// Returns one word of a row's bits of mutating operations.
    fn word(&self, row: u32, word: usize) -> u64 {
        let bits = &self.row(row)[3 + 2 * word..];
        u64::from(bits[0]) | u64::from(bits[1]) << 32
    }

    /// Returns whether `row` has linearized all reads of `config`, uses no more optional operations and hides no less.
    fn dominates(&self, row: u32, config: &Configuration, usages: &Usages) -> bool {
        let read_bits = &self.read_bits[row as usize * self.width..][..self.width];
        self.last_write[row as usize] >= config.last_write
            && (0..self.width).all(|word| config.bits[word] & config.read_mask[word] & !read_bits[word] == 0)
            && usages.uses_no_more(self.usages[row as usize], config.usage)
    }

    /// Returns whether `row` can still apply or hide each write that only `config` has used.
    fn keeps_writes(&self, row: u32, config: &Configuration) -> bool {
        let due_writes = &self.due_writes[row as usize * self.width..][..self.width];
        (0..self.width).all(|word| {
            let used = config.bits[word] & !config.read_mask[word];
            self.word(row, word) & !used == 0 && used & due_writes[word] == 0
        })
    }

    /// Records a configuration unless a visited one dominates it. Returns whether it is worth exploring.
    pub(super) fn insert_if_new(&mut self, config: &Configuration, usages: &Usages) -> bool {
        let Configuration { position, state, bits, read_mask, write_mask, .. } = *config;
        let mutation_bits = || bits.iter().zip(read_mask).map(|(bits, read_mask)| bits & !read_mask);
        let fixed = |word: usize, bits: u64| bits & !read_mask[word] & !write_mask[word];
        let prefix = u64::from(position) << 32 | u64::from(state);
        let key = |bits: &mut dyn Iterator<Item = u32>| hash([prefix].into_iter().chain(bits.map(u64::from)));
        let same = |head: u32| {
            let row = self.row(self.heads[head as usize]);
            row[0] == position && row[1] == state && mutation_bits().flat_map(halves).eq(row[3..].iter().copied())
        };
        let new_row = self.usages.len() as u32;
        let head_id = self.index.find(key(&mut mutation_bits().flat_map(halves)), same);
        let prev_row = head_id.map_or(NONE, |head| self.heads[head as usize]);
        let mut row = prev_row;
        while row != NONE {
            if self.dominates(row, config, usages) {
                return false;
            }
            row = self.row(row)[2];
        }
        let has_writes = write_mask.iter().any(|word| *word != 0);
        let group = hash([prefix].into_iter().chain((0..self.width).map(|word| fixed(word, bits[word]))));
        let same_group = |head: u32| {
            let row = self.group_heads[head as usize].0;
            self.row(row)[..2] == [position, state]
                && (0..self.width).all(|word| fixed(word, self.word(row, word)) == fixed(word, bits[word]))
        };
        let group_id = if has_writes { self.group_index.find(group, same_group) } else { None };
        let prev_in_group = group_id.map_or(NONE, |head| self.group_heads[head as usize].0);
        let mut row = prev_in_group;
        for _ in 0..MAX_COMPARED_ROWS {
            if row == NONE {
                break;
            }
            if self.keeps_writes(row, config) && self.dominates(row, config, usages) {
                return false;
            }
            row = self.prev_in_group[row as usize];
        }
        self.rows.extend([position, state, prev_row]);
        self.rows.extend(mutation_bits().flat_map(halves));
        self.usages.push(config.usage);
        self.last_write.push(config.last_write);
        self.read_bits.extend(bits.iter().zip(read_mask).map(|(bits, read_mask)| bits & read_mask));
        self.due_writes.extend(config.due_writes);
        self.prev_in_group.push(prev_in_group);
        self.index_row(new_row, head_id, has_writes.then_some((group, group_id)));
        true
    }

    fn index_row(&mut self, new_row: u32, head_id: Option<u32>, group: Option<(u64, Option<u32>)>) {
        match head_id {
            Some(head) => self.heads[head as usize] = new_row,
            None => {
                self.heads.push(new_row);
                let (rows, heads, stride) = (&self.rows, &self.heads, self.stride());
                self.index.insert(heads.len() as u32 - 1, |head| {
                    let row = &rows[heads[head as usize] as usize * stride..][..stride];
                    let prefix = u64::from(row[0]) << 32 | u64::from(row[1]);
                    hash([prefix].into_iter().chain(row[3..].iter().map(|word| u64::from(*word))))
                });
            }
        }
        match group {
            Some((_, Some(head))) => self.group_heads[head as usize].0 = new_row,
            Some((group, None)) => {
                self.group_heads.push((new_row, group));
                let heads = &self.group_heads;
                self.group_index.insert(heads.len() as u32 - 1, |head| heads[head as usize].1);
            }
            None => {}
        }
    }
}
