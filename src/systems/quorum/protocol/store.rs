//! A node's storage: versioned values, and hints for other nodes.

use std::rc::Rc;

use crate::sim::{CompactSort, Disk, NodeId, SortedMap};

use super::{MAX_HINTS, MAX_KEYS, MAX_SIBLINGS, digest};

/// A unique timestamp that totally orders writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Stamp {
    /// The coordinator's clock in microseconds, or a version number above all that it found.
    pub time: u64,
    /// The write's coordinator.
    pub node: NodeId,
    /// The coordinator's operation ID.
    pub id: u64,
}

/// One version of a key's value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Version {
    pub value: u64,
    /// Orders versions that have no vector.
    pub stamp: Stamp,
    /// The version vector: the last write of each coordinator that this version includes. Empty if vectors are off.
    pub vector: Rc<[(NodeId, u64)]>,
}

impl Version {
    /// Returns whether this version equals or supersedes `other`.
    pub fn covers(&self, other: &Version) -> bool {
        if self.vector.is_empty() || other.vector.is_empty() {
            return self.stamp >= other.stamp;
        }
        let count = |node: NodeId| self.vector.iter().find(|(id, _)| *id == node).map_or(0, |(_, count)| *count);
        other.vector.iter().all(|(node, other_count)| count(*node) >= *other_count)
    }
}

/// Returns the union of two version lists without superseded versions, in ascending stamp order.
pub fn merge(left: &[Version], right: &[Version]) -> Vec<Version> {
    let mut merged: Vec<Version> = left.to_vec();
    for version in right {
        if !merged.iter().any(|existing| existing.covers(version)) {
            merged.retain(|existing| !version.covers(existing));
            merged.push(version.clone());
        }
    }
    merged.compact_sort_by_key(|version| version.stamp);
    let excess = merged.len().saturating_sub(MAX_SIBLINGS);
    merged.drain(..excess);
    merged
}

/// A node's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    /// The incarnation number, which counts boots.
    pub life: u64,
    values: SortedMap<u32, Rc<[Version]>>,
    hints: SortedMap<(NodeId, u32), Rc<[Version]>>,
}

/// A write to a node's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Records the incarnation number.
    Life(u64),
    /// Merges versions into those stored for a key.
    Merge { key: u32, versions: Rc<[Version]> },
    /// Stores versions as a hint for node `to`.
    Hint { to: NodeId, key: u32, versions: Rc<[Version]> },
    /// Deletes a hint that node `to` has acknowledged.
    Unhint {
        to: NodeId,
        key: u32,
        /// The digest of the acknowledged versions. A hint that has changed since is kept.
        mark: u64,
    },
}

impl Write {
    /// Returns the write that stores `versions`, as a hint if `hint` names a node.
    pub fn for_versions(key: u32, versions: Rc<[Version]>, hint: Option<NodeId>) -> Write {
        match hint {
            Some(to) => Write::Hint { to, key, versions },
            None => Write::Merge { key, versions },
        }
    }
    /// Returns the key for which this write stores versions, if any.
    pub fn key(&self) -> Option<u32> {
        match self {
            Write::Merge { key, .. } | Write::Hint { key, .. } => Some(*key),
            Write::Life(_) | Write::Unhint { .. } => None,
        }
    }
}

impl Disk for Store {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Life(incarnation) => self.life = incarnation,
            Write::Merge { key, versions } => {
                let merged = merge(self.get(key), &versions);
                if !merged.is_empty() {
                    self.values.insert(key, merged.into());
                }
            }
            Write::Hint { to, key, versions } => {
                let existing: &[Version] = self.hints.get(&(to, key)).map_or(&[], |existing| existing);
                let merged = merge(existing, &versions);
                self.hints.insert((to, key), merged.into());
            }
            Write::Unhint { to, key, mark: acked_digest } => {
                if self.hints.get(&(to, key)).is_some_and(|existing| digest(existing) == acked_digest) {
                    self.hints.remove(&(to, key));
                }
            }
        }
    }
}

impl Store {
    /// Returns the versions of `key`, in ascending stamp order.
    pub fn get(&self, key: u32) -> &[Version] {
        self.values.get(&key).map_or(&[], |versions| versions)
    }
    /// Returns the versions of `key`, merged with any hints for it.
    pub fn get_with_hints(&self, key: u32) -> Rc<[Version]> {
        let mut merged = self.get(key).to_vec();
        for to in self.hinted_nodes() {
            if let Some(versions) = self.hints.get(&(to, key)) {
                merged = merge(&merged, versions);
            }
        }
        merged.into()
    }
    /// Returns the nodes for which there are hints, in ascending order.
    pub(super) fn hinted_nodes(&self) -> impl Iterator<Item = NodeId> {
        let first_after = |previous: Option<NodeId>| {
            let ((to, _), _) = self.hints.iter_after(move |(to, _)| Some(*to) <= previous).next()?;
            Some(*to)
        };
        std::iter::successors(first_after(None), move |previous| first_after(Some(*previous)))
    }
    /// Returns the keys and versions of a node's hints, in ascending order.
    pub(super) fn hints_for(&self, node: NodeId) -> impl Iterator<Item = (u32, &Rc<[Version]>)> {
        let hints = self.hints.iter_after(move |(to, _)| *to < node).take_while(move |((to, _), _)| *to == node);
        hints.map(|((_, key), versions)| (*key, versions))
    }
    /// Like [`Store::iter`], starting at the key `first`.
    pub(super) fn iter_from(&self, first: u32) -> impl Iterator<Item = (u32, &[Version])> {
        self.values.iter_after(move |key| *key < first).map(|(key, versions)| (*key, &versions[..]))
    }
    /// Returns the numbers of keys and of hints.
    pub(in crate::systems::quorum) fn counts(&self) -> (usize, usize) {
        (self.values.len(), self.hints.len())
    }
    /// Returns every key with its versions, in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = (u32, &[Version])> {
        self.values.iter().map(|(key, versions)| (*key, &versions[..]))
    }
    /// Returns each hint's recipient, key and versions.
    pub fn hints(&self) -> impl Iterator<Item = (NodeId, u32, &Rc<[Version]>)> {
        self.hints.iter().map(|((to, key), versions)| (*to, *key, versions))
    }
    /// Returns whether `write` would change nothing.
    pub fn has(&self, write: &Write) -> bool {
        let (existing, versions) = match write {
            Write::Merge { key, versions } => (self.get(*key), versions),
            Write::Hint { to, key, versions } => {
                (self.hints.get(&(*to, *key)).map_or(&[][..], |existing| existing), versions)
            }
            Write::Unhint { to, key, mark: acked_digest } => {
                return self.hints.get(&(*to, *key)).is_none_or(|existing| digest(existing) != *acked_digest);
            }
            Write::Life(incarnation) => return self.life == *incarnation,
        };
        versions.iter().all(|version| existing.iter().any(|stored| stored.covers(version)))
    }
    /// Returns whether there is capacity for `write`.
    pub fn has_capacity_for(&self, write: &Write) -> bool {
        match write {
            Write::Merge { key, .. } => self.values.len() < MAX_KEYS || self.values.contains_key(key),
            Write::Hint { to, key, .. } => self.hints.len() < MAX_HINTS || self.hints.contains_key(&(*to, *key)),
            Write::Life(_) | Write::Unhint { .. } => true,
        }
    }
}
