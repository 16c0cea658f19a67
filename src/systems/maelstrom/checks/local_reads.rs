//! A node answers its final read from its own values. A cluster that keeps them on one node would pass otherwise.

use crate::model::{CheckKind, OpPhase, ViolationKind};
use crate::sim::Micros;
use crate::systems::maelstrom::workload::Completion;

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Rule, violation};

const REMOTE_READ: ViolationKind = ViolationKind::new("remote-read");

/// In the exercises, this is longer than any round trip to a node, and shorter than most through one of its peers.
const MAX_READ_TIME: Micros = Micros::ms(300);

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "local-reads",
    brief: "every node has its own copy",
    promise: "Every final read that succeeds takes at most 300 ms.",
    make: || Monitor::boxed(CHECK, Needs::End, Box::new(LocalReads)),
};

#[derive(Clone)]
struct LocalReads;

impl Rule for LocalReads {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let operation = &completion.operation;
        let took = call.at.since(operation.at);
        if !operation.is_final || completion.phase() != OpPhase::Ok || took <= MAX_READ_TIME {
            return Ok(());
        }
        let (place, ms) = (env.place(&call), took.0 / 1_000);
        let text =
            tr!("The final read {place} took {ms} ms. A node must answer from its own values, without asking a peer.");
        violation(REMOTE_READ, text, &[call])
    }
}
