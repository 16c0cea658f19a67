//! No ID is returned twice.

use crate::model::{CheckKind, ViolationKind};
use crate::sim::{BlockList, MemoryUsage};
use crate::systems::maelstrom::json::quote;
use crate::systems::maelstrom::text_map::{Entry, TextMap};
use crate::systems::maelstrom::workload::{Completion, Outcome, Reply, Workload};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Finding, Rule, violation};

const DUPLICATE_ID: ViolationKind = ViolationKind::new("duplicate-id");

/// Further IDs are not stored, and the check is inconclusive.
const MAX_STORED_MB: usize = 256;

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::UniqueIds.check_name(),
    brief: "no ID is returned twice",
    promise: "No two generate requests return the same ID, on any nodes or across restarts.",
    make: || Monitor::boxed(CHECK, Needs::Operation, Box::<UniqueIds>::default()),
};

#[derive(Clone, Default)]
struct UniqueIds {
    /// The version of an ID is its index in `calls`.
    ids: TextMap,
    calls: BlockList<Call>,
}

impl Rule for UniqueIds {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let Outcome::Ok(Reply::Json(id)) = &completion.outcome else { return Ok(()) };
        if let Some(first) = self.ids.get(id).and_then(|entry| self.calls.get(entry.version as usize)) {
            let (id, second_place, first_place) = (quote(id), env.place(&call), env.place(first));
            let text =
                tr!("A generate {second_place} returned the ID {id}, as did one {first_place}. Expected a new ID.");
            return violation(DUPLICATE_ID, text, &[call, *first]);
        }
        if self.ids.bytes() > MAX_STORED_MB << 20 {
            return Err(Finding::Inconclusive("the checker reached its memory limit"));
        }
        self.ids.insert(Entry { key: id.clone(), value: id.clone(), version: self.calls.len() as u64 });
        self.calls.push(call);
        Ok(())
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.ids.add_memory_usage(usage);
        self.calls.add_memory_usage(usage);
    }
}
