//! Nodes that users write, with the protocol, workloads and services of Maelstrom (Kingsbury, jepsen-io/maelstrom).

mod check_program;
mod checks;
mod disk;
mod error_code;
mod intern;
mod json;
#[cfg(not(target_arch = "wasm32"))]
mod lint;
mod node;
#[cfg(not(target_arch = "wasm32"))]
mod process;
pub mod protocol;
mod services;
mod state;
mod stdio;
#[cfg(not(target_arch = "wasm32"))]
mod strictness;
mod text_map;
mod workload;

use crate::model::{FixedSetting, KindInfo, System};
use crate::sim::Naming;

#[cfg(not(target_arch = "wasm32"))]
pub(crate) use lint::warnings;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use process::{ProcessNode, ProcessOutput};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use stdio::{INIT_TIMEOUT, MAX_LOGGED_CHARS, MAX_QUOTED_CHARS, NO_INIT_OK, UNKNOWN_DESTINATION};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use strictness::what_maelstrom_does;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use workload::{
    Completion, ConsistencyModel, MAX_TRANSACTION_LEN, Statistics, Topology, Workload, WorkloadConfig, expected_end,
    is_under_test, statistics,
};

/// The kind of the node that hosts all clients.
pub(crate) const WORKLOAD_KIND: &str = "workload";

pub(super) const SYSTEM: System = System {
    components: &[
        (
            77,
            KindInfo::of::<node::ProgramNode>()
                .for_code(Naming::FromZero)
                .with_fixed(&[FixedSetting::startup("init_timeout")]),
        ),
        (78, workload::KIND),
        (79, services::LIN_KV),
        (80, services::SEQ_KV),
        (81, services::LWW_KV),
        (82, services::LIN_TSO),
    ],
    checks: &[
        check_program::CHECK,
        checks::replies::CHECK,
        checks::echo::CHECK,
        checks::unique_ids::CHECK,
        checks::set::CHECK,
        checks::counter::CHECK,
        checks::log::CHECK,
        checks::linearizable::CHECK,
        checks::transactions::CHECK,
        checks::leader::CHECK,
        checks::performance::AVAILABILITY,
        checks::performance::MESSAGES,
        checks::performance::LATENCY,
        checks::commits::CHECK,
        checks::replication::CHECK,
        checks::raft::CHECK,
        checks::election::CHECK,
        checks::commit_rule::CHECK,
        checks::commit_rule::BY_ENTRIES,
        checks::evidence::CHECK,
        checks::progress::CHECK,
        checks::leadership::CHECK,
        checks::local_reads::CHECK,
        checks::leader::REACHABLE,
        checks::evidence::WITH_COMMITS,
        checks::convergence::CHECK,
    ],
    view: state::VIEW,
    ..System::EMPTY
};
