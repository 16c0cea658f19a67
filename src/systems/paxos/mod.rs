//! Multi-Paxos (Lamport, 1998 and 2001), replicating a key-value store.

mod check;
mod health;
mod names;
mod node;
pub mod protocol;
mod state;
mod subject;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(
        36,
        KindInfo::of::<node::PaxosNode>()
            .with_standard_names(names::PAXOS_NODE)
            .with_retry_timers(node::RETRY_TIMERS)
            .with_proper_name(),
    )],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
