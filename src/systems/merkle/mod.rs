//! Anti-entropy with Merkle trees, as in Dynamo (DeCandia et al., 2007).

pub mod protocol;
mod replica;
mod state;
pub mod tree;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System =
    System { components: &[(71, Kind::of::<replica::MerkleReplica>())], checks: &[], view: state::VIEW };
