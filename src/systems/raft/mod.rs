//! Raft (Ongaro and Ousterhout, 2014), replicating a key-value store and the chat history.

mod check;
mod health;
mod names;
mod node;
pub mod protocol;
mod run_length;
pub(super) mod state;
pub(super) mod store_words;
mod subject;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(
        16,
        KindInfo::of::<node::RaftNode>()
            .with_standard_names(names::RAFT_NODE)
            .with_retry_timers(node::RETRY_TIMERS)
            .with_proper_name(),
    )],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
