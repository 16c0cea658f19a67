//! Helpers for checks: recognizing faults, and bounding what a check remembers.

use crate::model::{RecordKind, World};
use crate::sim::{ItemId, RecordId, SortedMap, Status};

/// Removes the older half of the items. Age is determined by record ID, because the keys are ordered by sender.
pub(crate) fn evict_older_half<V>(items: &mut SortedMap<ItemId, V>, record: fn(&V) -> RecordId) {
    let mut records: Vec<RecordId> = items.values().map(record).collect();
    records.sort_unstable();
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

/// Returns whether any node or link is currently faulty.
pub(crate) fn has_fault(world: &World) -> bool {
    world.nodes().any(|(_, node)| {
        let node_is_faulty = node.status != Status::Up || node.slow > 1000 || node.disk.full || node.disk.stuck;
        node_is_faulty || node.lies.is_some() || node.links.iter().any(|link| link.cut || link.held)
    })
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
