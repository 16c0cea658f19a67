//! Leaderless replication with read and write quorums, read repair and hinted handoff.

mod node;
pub mod protocol;
mod state;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System =
    System { components: &[(29, Kind::of::<node::QuorumNode>())], checks: &[], view: state::VIEW };
