//! The committed offsets of the `kafka` workload are kept. Maelstrom does not check this.

use std::rc::Rc;

use crate::model::{CheckKind, OpPhase, ViolationKind};
use crate::sim::{BlockList, MemoryUsage, Micros, Time};
use crate::systems::maelstrom::workload::{Completion, Operation, Outcome, Reply, Request};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Rule, violation};

const LOST_COMMIT: ViolationKind = ViolationKind::new("lost-commit");

/// The time without a fault that a commit has to reach every node.
const LAG: Micros = Micros::secs(1);

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "committed-offsets",
    brief: "commits are kept",
    promise: "After 1 s without a fault, every node lists an acknowledged commit, or a later one.",
    make: || Monitor::boxed(CHECK, Needs::End, Box::<CommittedOffsets>::default()),
};

#[derive(Clone, Copy)]
struct Commit {
    offset: i64,
    call: Call,
    phase: OpPhase,
}

/// The commits of each log, in the order of their invocations.
#[derive(Clone, Default)]
struct CommittedOffsets(BlockList<Rc<Vec<Commit>>>);

impl CommittedOffsets {
    /// Returns the last commit that was acknowledged by a time, and the lowest offset that may have replaced it.
    fn lowest_allowed(&self, key: u32, by: Time) -> Option<(Commit, i64)> {
        let commits = self.0.get(key as usize)?;
        let settled = *commits.iter().rfind(|commit| commit.phase == OpPhase::Ok && commit.call.at <= by)?;
        let is_replaced = |commit: &Commit| commit.phase == OpPhase::Ok && commit.call.precedes(&settled.call);
        let candidates = commits.iter().filter(|commit| commit.phase != OpPhase::Fail && !is_replaced(commit));
        Some((settled, candidates.map(|commit| commit.offset).min()?))
    }

    fn check_list(&self, keys: &[u32], listed: &[(u32, i64)], list: &Completion, call: Call, env: &Env) -> Checked {
        let since = Time(list.operation.at.0.saturating_sub(LAG.0));
        for key in keys.iter().filter(|_| env.faults.is_healthy_since(since)) {
            let Some((commit, lowest)) = self.lowest_allowed(*key, since) else { continue };
            if listed.iter().any(|(other, offset)| other == key && *offset >= lowest) {
                continue;
            }
            let (reply, offset, place) = (env.describe(list), commit.offset, env.place(&commit.call));
            let text =
                tr!("{reply} Expected at least {lowest} for log {key}, because offset {offset} was committed {place}.");
            return violation(LOST_COMMIT, text, &[call, commit.call]);
        }
        Ok(())
    }
}

impl Rule for CommittedOffsets {
    fn on_invoked(&mut self, operation: &Operation, call: Call) {
        let Request::CommitOffsets(offsets) = &operation.request else { return };
        for &(key, offset) in offsets {
            Rc::make_mut(self.0.get_or_grow(key as usize)).push(Commit { offset, call, phase: OpPhase::Invoke });
        }
    }

    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        match (&completion.operation.request, &completion.outcome) {
            (Request::CommitOffsets(offsets), _) => {
                for (key, _) in offsets {
                    let commits = Rc::make_mut(self.0.get_or_grow(*key as usize));
                    for commit in commits.iter_mut().filter(|commit| commit.call.invoked == call.invoked) {
                        *commit = Commit { call, phase: completion.phase(), ..*commit };
                    }
                }
                Ok(())
            }
            (Request::ListOffsets(keys), Outcome::Ok(Reply::Offsets(listed))) => {
                self.check_list(keys, listed, completion, call, env)
            }
            _ => Ok(()),
        }
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.0.add_memory_usage(usage);
        for commits in self.0.iter(0) {
            usage.add_shared(Rc::as_ptr(commits).addr(), (1 + commits.capacity()) * size_of::<Commit>());
        }
    }
}
