//! The replicas of a register agree on which write wins. A write is *settled* once it has had the time to reach every node,
//! so a read shows that its value has won over all settled writes. Any order of writes is allowed that keeps each node's own.

use std::rc::Rc;

use crate::model::{CheckKind, ViolationKind};
use crate::sim::{BlockList, MemoryUsage, Micros, Time};
use crate::systems::maelstrom::workload::{Completion, Outcome, Reply};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Rule, violation};

const DISCARDED_WRITE: ViolationKind = ViolationKind::new("discarded-write");
const DIVERGENT_READS: ViolationKind = ViolationKind::new("divergent-reads");

/// The time without a fault after which a write is settled.
const LAG: Micros = Micros::secs(5);

pub(crate) const CHECK: CheckKind = CheckKind {
    name: "convergent-writes",
    brief: "nodes agree on the last write",
    promise: "After 5 s without a fault, all nodes agree on which write of a key wins, and it is not one that its own node has overwritten.",
    make: || Monitor::boxed(CHECK, Needs::End, Box::<Convergence>::default()),
};

#[derive(Clone, Copy)]
struct Read {
    call: Call,
    /// The writes that were acknowledged by this time were settled.
    settled_until: Time,
}

#[derive(Clone, Copy)]
struct Write {
    value: i64,
    call: Call,
    last_read: Option<Read>,
}

/// The acknowledged writes of each key.
#[derive(Clone, Default)]
struct Convergence(BlockList<Rc<Vec<Write>>>);

fn check_read(writes: &mut [Write], key: u32, value: i64, read: Read, env: &Env) -> Checked {
    let Some(winner) = writes.iter_mut().find(|write| write.value == value) else { return Ok(()) };
    winner.last_read = Some(read);
    let written = winner.call;
    for loser in writes.iter().rev().filter(|write| write.value != value && write.call.at <= read.settled_until) {
        let other = loser.value;
        if loser.call.node == written.node && written.precedes(&loser.call) {
            let [place, first, second] = [read.call, written, loser.call].map(|call| env.place(&call));
            let text = tr!(
                "A transaction {place} read {value} for key {key}, which was written {first}. The later write of {other} {second} should have replaced it."
            );
            return violation(DISCARDED_WRITE, text, &[read.call, written, loser.call]);
        }
        if let Some(earlier) = loser.last_read
            && written.at <= earlier.settled_until
        {
            let [first, second] = [earlier.call, read.call].map(|call| env.place(&call));
            let text = tr!(
                "Key {key} was read as {other} {first} and as {value} {second}, although both writes had had the time to reach every node."
            );
            return violation(DIVERGENT_READS, text, &[read.call, earlier.call, written, loser.call]);
        }
    }
    Ok(())
}

impl Rule for Convergence {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let Outcome::Ok(Reply::Txn(ops)) = &completion.outcome else { return Ok(()) };
        let settled_until = Time(completion.operation.at.0.saturating_sub(LAG.0));
        for op in ops.iter() {
            let Some(value) = op.value else { continue };
            let writes = Rc::make_mut(self.0.get_or_grow(op.key as usize));
            if op.is_write {
                writes.push(Write { value, call, last_read: None });
            } else if env.faults.is_healthy_since(settled_until) {
                check_read(writes, op.key, value, Read { call, settled_until }, env)?;
            }
        }
        Ok(())
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.0.add_memory_usage(usage);
        for writes in self.0.iter(0) {
            usage.add_shared(Rc::as_ptr(writes).addr(), (1 + writes.capacity()) * size_of::<Write>());
        }
    }
}
