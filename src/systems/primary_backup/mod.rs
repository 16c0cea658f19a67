//! Primary-backup replication of a key-value store: synchronous, semi-synchronous or asynchronous.

mod check;
mod health;
mod names;
pub mod protocol;
mod replica;
pub(super) mod state;
mod subject;
mod view_manager;

use crate::model::{ComponentKind, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            30,
            KindInfo::of::<replica::KvReplica>()
                .with_required_peer(view_manager::ViewManager::KIND)
                .with_standard_names(&[("forwards", "forwarding")])
                .with_retry_timers(replica::RETRY_TIMERS),
        ),
        (31, KindInfo::of::<view_manager::ViewManager>().with_standard_names(names::VIEW_MANAGER)),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
