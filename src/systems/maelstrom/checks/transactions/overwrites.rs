//! Finds dirty writes (G0) between transactions that only write, which no dependency between registers reveals.
//!
//! If two transactions overlapped on one node and both have completed, a later read on that node shows which of them wrote
//! a key last. The same one must have been last on every key.

use std::collections::VecDeque;

use crate::systems::maelstrom::checks::dependencies::WRITE_CYCLE;
use crate::systems::maelstrom::checks::rule::{Checked, Env, violation};
use crate::systems::maelstrom::workload::MicroOp;

use super::Transactions;

/// A value is soon overwritten, so older observations would find no counterpart.
const MAX_OBSERVATIONS: usize = 64;

#[derive(Clone, Copy, PartialEq)]
pub(super) struct Overwrite {
    key: u32,
    last: u32,
    overwritten: u32,
    reader: u32,
}

pub(super) type Overwrites = VecDeque<Overwrite>;

impl Transactions {
    pub(super) fn check_overwrites(&mut self, reader: u32, read: &MicroOp, env: &Env) -> Checked {
        let (key, call) = (read.key, self.get(reader).call);
        let is_settled = |index: &u32| {
            let writer = self.get(*index);
            writer.has_committed() && writer.call.node == call.node && writer.call.precedes(&call)
        };
        let Some(last) = self.writer_of(read).filter(is_settled) else { return Ok(()) };
        let overlaps = |other: &u32| {
            let (a, b) = (&self.get(last).call, &self.get(*other).call);
            *other != last && !a.precedes(b) && !b.precedes(a)
        };
        let losers: Vec<u32> = self.writers_of(key).filter(is_settled).filter(overlaps).collect();
        for overwritten in losers {
            let is_opposite =
                |seen: &&Overwrite| seen.key != key && (seen.last, seen.overwritten) == (overwritten, last);
            if let Some(seen) = self.overwrites.iter().find(is_opposite) {
                let [first, second] = [last, overwritten].map(|index| self.get(index).describe(env));
                let other = seen.key;
                let text = tr!(
                    "Two transactions overwrote each other (G0, a dirty write). Later reads found the write of {first} in key {key}, and that of {second} in key {other}."
                );
                let calls = [reader, seen.reader, last, overwritten].map(|index| self.get(index).call);
                return violation(WRITE_CYCLE, text, &calls);
            }
            self.overwrites.truncate(MAX_OBSERVATIONS - 1);
            self.overwrites.push_front(Overwrite { key, last, overwritten, reader });
        }
        Ok(())
    }
}
