//! Chain replication (van Renesse and Schneider, 2004), with a master that reconfigures the chain.

mod check;
mod health;
mod master;
mod node;
pub mod protocol;
mod skipped;
mod state;
mod subject;

use crate::model::{ComponentKind, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (
            37,
            KindInfo::of::<node::ChainNode>()
                .with_required_peer(master::ChainMaster::KIND)
                .with_retry_timers(node::RETRY_TIMERS),
        ),
        (38, KindInfo::of::<master::ChainMaster>()),
    ],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
