//! Nodes that users write, with the protocol, workloads and services of Maelstrom (Kingsbury, jepsen-io/maelstrom).

mod check_program;
mod disk;
mod intern;
mod node;
pub mod protocol;
mod state;
mod stdio;

use crate::model::{KindInfo, System};
use crate::sim::Naming;

/// The kind of the node that hosts all clients.
const WORKLOAD_KIND: &str = "workload";

pub(super) const SYSTEM: System = System {
    components: &[(77, KindInfo::of::<node::ProgramNode>().for_code(Naming::FromZero))],
    checks: &[check_program::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
