//! Helpers for checks: recognizing faults, and bounding what a check remembers.

use crate::model::{Node, RecordKind, World};
use crate::sim::{CompactSort, ItemId, Link, NodeId, RecordId, SortedMap, Status};

/// The loss rate from which a link voids a convergence deadline. Comparing replicas takes many consecutive messages,
/// and a few lost hellos make a route flap.
pub(crate) const LOSSY_LINK_RATE: f64 = 0.1;

/// Removes the older half of the items. Age is determined by record ID, because the keys are ordered by sender.
pub(crate) fn evict_older_half<V>(items: &mut SortedMap<ItemId, V>, record: fn(&V) -> RecordId) {
    let mut records: Vec<RecordId> = items.values().map(record).collect();
    records.compact_sort();
    items.retain(|_, value| record(value) >= records[records.len() / 2]);
}

/// Returns whether a record changes a node or link, which voids time bounds that assume a stable system.
pub(crate) fn is_disruption(kind: &RecordKind) -> bool {
    matches!(
        kind,
        RecordKind::Placed
            | RecordKind::Booted
            | RecordKind::Crashed { .. }
            | RecordKind::Restarted
            | RecordKind::Paused
            | RecordKind::Resumed
            | RecordKind::Slowed { .. }
            | RecordKind::Changed { .. }
            | RecordKind::Removed { .. }
            | RecordKind::Wired { .. }
            | RecordKind::Unwired { .. }
            | RecordKind::Cut { .. }
            | RecordKind::Healed { .. }
            | RecordKind::Held { .. }
            | RecordKind::Released { .. }
            | RecordKind::Relinked { .. }
    )
}

/// Returns whether a node can replicate data: it is up, handles its messages and can write to its disk.
pub(crate) fn is_working(node: &Node) -> bool {
    node.status == Status::Up && !node.disk.full && !node.disk.stuck && node.lies.is_none()
}

/// Returns whether a link delivers enough messages for replicas to converge in time.
pub(crate) fn is_reliable(link: &Link) -> bool {
    !link.cut && !link.held && link.profile.loss < LOSSY_LINK_RATE
}

/// Returns whether any node or link is currently faulty.
pub(crate) fn has_fault(world: &World) -> bool {
    world
        .nodes()
        .any(|(_, node)| !is_working(node) || node.is_slowed() || node.links.iter().any(|link| link.cut || link.held))
}

/// Like [`is_disruption`], but also counts parameter changes, lost or delayed messages, and failed writes.
pub(crate) fn is_disruption_or_loss(kind: &RecordKind) -> bool {
    let is_loss = matches!(
        kind,
        RecordKind::Dialled { .. }
            | RecordKind::Lost { .. }
            | RecordKind::Delayed { .. }
            | RecordKind::Unwritten { .. }
    );
    is_loss || is_disruption(kind)
}

/// Detects disks that are stalled on one write. A disk that is always busy but keeps completing writes is not stalled.
#[derive(Clone, Debug, Default)]
pub(crate) struct StalledDisks {
    /// The nodes that had a write pending at the last sample and have completed none since, in ascending order.
    writing: Vec<NodeId>,
}

impl StalledDisks {
    pub fn on_written(&mut self, node: NodeId) {
        self.writing.retain(|id| *id != node);
    }

    /// Returns whether any disk is still on the same write as at the previous sample.
    pub fn sample(&mut self, world: &World) -> bool {
        let writing: Vec<NodeId> = world.nodes().filter(|(_, node)| node.writing()).map(|(id, _)| id).collect();
        let is_stalled = writing.iter().any(|id| self.writing.binary_search(id).is_ok());
        self.writing = writing;
        is_stalled
    }
}

/// Returns the nodes that `start` can reach over the links that `can_cross` accepts, including `start`.
pub(crate) fn reachable_from(world: &World, start: NodeId, can_cross: impl Fn(&Link) -> bool) -> SortedMap<NodeId, ()> {
    let mut reached: SortedMap<NodeId, ()> = [(start, ())].into_iter().collect();
    let mut unexplored = vec![start];
    while let Some(id) = unexplored.pop() {
        for link in world.node(id).iter().flat_map(|node| &node.links) {
            if !reached.contains_key(&link.to) && can_cross(link) {
                reached.insert(link.to, ());
                unexplored.push(link.to);
            }
        }
    }
    reached
}
