//! Helpers for checks: recognizing faults, and bounding what a check remembers.

use crate::model::{What, World};
use crate::sim::{Item, RecordId, Status, Table};

/// Forgets the older half of some items, by their records: their own order is that of their senders.
pub(crate) fn forget_older<V>(known: &mut Table<Item, V>, record: fn(&V) -> RecordId) {
    let mut records: Vec<RecordId> = known.values().map(record).collect();
    records.sort_unstable();
    known.retain(|_, of| record(of) >= records[records.len() / 2]);
}

/// Whether a record is of somebody who comes, goes, fails or is mended, or of a line or a setting that changes: what lets
/// nobody say how long what is promised for quiet times will take.
pub(crate) fn disturbs(what: &What) -> bool {
    matches!(
        what,
        What::Placed
            | What::Booted
            | What::Crashed { .. }
            | What::Restarted
            | What::Paused
            | What::Resumed
            | What::Slowed { .. }
            | What::Changed { .. }
            | What::Removed { .. }
            | What::Wired { .. }
            | What::Unwired { .. }
            | What::Cut { .. }
            | What::Healed { .. }
            | What::Held { .. }
            | What::Released { .. }
            | What::Relinked { .. }
    )
}

/// Whether something is wrong anywhere now.
pub(crate) fn trouble(world: &World) -> bool {
    world.nodes().any(|(_, node)| {
        let machine = node.status != Status::Up || node.slow > 1000 || node.disk.full || node.disk.stuck;
        machine || node.lies.is_some() || node.links.iter().any(|link| link.cut || link.held)
    })
}

/// Whether a record is a failure, or a repair, or something else that lets nobody say how long it will take.
pub(crate) fn unsettles(what: &What) -> bool {
    let one = matches!(what, What::Dialled { .. } | What::Lost { .. } | What::Delayed { .. } | What::Unwritten { .. });
    one || disturbs(what)
}
