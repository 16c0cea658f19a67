//! Anti-entropy with Merkle trees, as in Dynamo (DeCandia et al., 2007).
//!
//! Replicas that can reach each other converge. The gossip system's check verifies this.

mod health;
mod names;
pub mod protocol;
mod replica;
mod state;
mod subject;
pub mod tree;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(
        71,
        KindInfo::of::<replica::MerkleReplica>()
            .with_standard_names(names::MERKLE_REPLICA)
            .with_proper_name()
            .with_formatted_role::<replica::MerkleReplica>(),
    )],
    view: state::VIEW,
    ..System::EMPTY
};
