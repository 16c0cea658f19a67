//! Primary-backup replication of a key-value store: synchronous, semi-synchronous or asynchronous.

mod check;
pub mod protocol;
mod replica;
pub(super) mod state;
mod view_manager;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System = System {
    components: &[(30, Kind::of::<replica::KvReplica>()), (31, Kind::of::<view_manager::ViewManager>())],
    checks: &[check::CHECK],
    view: state::VIEW,
};
