//! A large map with text keys whose clones share most of their memory.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::sim::{CompactSort, MemoryUsage, hash_shared};

/// The number of entries in the newest run, and so the most that a write after a snapshot copies.
const NEWEST_RUN_LEN: usize = 64;
/// An upper bound on an entry's size apart from its texts. It is the same on every platform, because a limit uses it.
const ENTRY_BYTES: usize = 112;

#[derive(Clone, Hash)]
pub(super) struct Entry {
    pub key: Rc<str>,
    pub value: Rc<str>,
    /// The entry's position in an order that the owner defines.
    pub version: u64,
}

impl Entry {
    pub fn bytes(&self) -> usize {
        ENTRY_BYTES + self.key.len() + self.value.len()
    }
}

#[derive(Clone, Default, Hash)]
struct SortedRun {
    entries: Vec<Entry>,
    bytes: usize,
}

impl SortedRun {
    fn search(&self, key: &str) -> Result<usize, usize> {
        self.entries.binary_search_by(|entry| (*entry.key).cmp(key))
    }
}

/// A log-structured merge tree: sorted runs of decreasing size, of which only the newest changes.
#[derive(Clone, Default)]
pub(super) struct TextMap {
    older: Vec<Rc<SortedRun>>,
    newest: Rc<SortedRun>,
}

impl TextMap {
    fn runs(&self) -> impl Iterator<Item = &Rc<SortedRun>> {
        std::iter::once(&self.newest).chain(self.older.iter().rev())
    }

    pub fn get(&self, key: &str) -> Option<&Entry> {
        self.runs().find_map(|run| run.entries.get(run.search(key).ok()?))
    }

    pub fn insert(&mut self, entry: Entry) {
        let run = Rc::make_mut(&mut self.newest);
        run.bytes += entry.bytes();
        match run.search(&entry.key) {
            Ok(index) => run.bytes -= std::mem::replace(&mut run.entries[index], entry).bytes(),
            Err(index) => run.entries.insert(index, entry),
        }
        if run.entries.len() < NEWEST_RUN_LEN {
            return;
        }
        let mut entries = std::mem::take(run).entries;
        while let Some(older) = self.older.pop_if(|older| older.entries.len() < 2 * entries.len()) {
            entries.extend_from_slice(&older.entries);
        }
        // The sort is stable, so the newest entry of each key comes first and is kept.
        entries.compact_sort_by(|a, b| a.key.cmp(&b.key));
        entries.dedup_by(|a, b| a.key == b.key);
        entries.shrink_to_fit();
        self.older.push(Rc::new(SortedRun { bytes: entries.iter().map(Entry::bytes).sum(), entries }));
    }

    pub fn bytes(&self) -> usize {
        self.runs().map(|run| run.bytes).sum()
    }

    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.runs().for_each(|run| usage.add_shared(Rc::as_ptr(run).addr(), run.bytes));
    }
}

impl Hash for TextMap {
    fn hash<H: Hasher>(&self, state: &mut H) {
        hash_shared(state, |state| self.runs().for_each(|run| run.hash(state)));
    }
}
