//! State-based conflict-free replicated data types (CRDTs): counters, a set and a register.
//!
//! Replicas that have the same updates have the same state (strong eventual consistency).

mod check;
mod health;
mod names;
pub mod protocol;
mod replica;
pub(super) mod state;
mod subject;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(
        32,
        KindInfo::of::<replica::CrdtReplica>()
            .with_standard_names(names::CRDT_REPLICA)
            .with_formatted_role::<replica::CrdtReplica>(),
    )],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
