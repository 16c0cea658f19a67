//! Raft (Ongaro and Ousterhout, 2014), replicating a key-value store and the chat history.

mod check;
mod node;
pub mod protocol;
mod runs;
pub(super) mod state;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System =
    System { components: &[(16, Kind::of::<node::RaftNode>())], checks: &[check::CHECK], view: state::VIEW };
