//! Primary-backup replication of a key-value store: synchronous, semi-synchronous or asynchronous.

mod check;
pub mod protocol;
mod replica;
pub(super) mod state;
mod view_manager;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(30, KindInfo::of::<replica::KvReplica>()), (31, KindInfo::of::<view_manager::ViewManager>())],
    checks: &[check::CHECK],
    view: state::VIEW,
};
