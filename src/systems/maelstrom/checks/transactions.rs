//! Transactions show no anomaly that their consistency model forbids (Adya, Weak Consistency, 1999). No value is written
//! twice, so each read identifies its writer. Anomalies of one read are found at once, and cycles periodically.

use crate::model::{CheckKind, OpPhase, ViolationKind};
use crate::sim::{BlockList, MemoryUsage, SortedMap};
use crate::systems::maelstrom::workload::{
    Completion, ConsistencyModel, MAX_TRANSACTION_LEN, MicroOp, Operation, Outcome, Reply, Request, Workload,
};

use super::dependencies::check_cycles;
use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, PHANTOM_VALUE, Rule, violation};

const INTERNAL_INCONSISTENCY: ViolationKind = ViolationKind::new("internal-inconsistency");
const ABORTED_READ: ViolationKind = ViolationKind::new("aborted-read");
const INTERMEDIATE_READ: ViolationKind = ViolationKind::new("intermediate-read");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::TxnRwRegister.check_name(),
    brief: "transactions are isolated",
    promise: "Transactions show no anomaly that the workload's consistency model forbids.",
    make: || Monitor::boxed(CHECK, Needs::Operation, Box::<Transactions>::default()),
};

#[derive(Clone, Default)]
pub(super) struct Transaction {
    ops: [MicroOp; MAX_TRANSACTION_LEN],
    len: usize,
    /// `None` while it is pending.
    outcome: Option<OpPhase>,
    pub call: Call,
    /// If it has committed, the index of the first transaction that was invoked after that.
    pub successor: Option<u32>,
    /// A transaction that read one of its writes while it was pending, and the value.
    early_reader: Option<(u32, i64)>,
}

impl Transaction {
    fn set_ops(&mut self, ops: &[MicroOp]) {
        self.len = ops.len();
        self.ops[..ops.len()].copy_from_slice(ops);
    }

    pub fn ops(&self) -> &[MicroOp] {
        &self.ops[..self.len]
    }

    /// Returns the reads whose results are known, and which no write of its own precedes.
    pub fn external_reads(&self) -> impl Iterator<Item = &MicroOp> {
        let ops = if self.outcome == Some(OpPhase::Ok) { self.ops() } else { &[] };
        ops.iter().enumerate().filter(|(index, op)| last_write(&ops[..=*index], op.key).is_none()).map(|(_, op)| op)
    }

    pub fn writes(&self, key: u32) -> bool {
        last_write(self.ops(), key).is_some()
    }

    pub fn describe(&self, env: &Env) -> String {
        format!("{} {}", MicroOp::to_json(self.ops()), env.place(&self.call))
    }
}

fn last_write(ops: &[MicroOp], key: u32) -> Option<i64> {
    ops.iter().rfind(|op| op.is_write && op.key == key)?.value
}

#[derive(Clone, Default)]
pub(super) struct Transactions {
    /// In the order of their invocations.
    pub all: BlockList<Transaction>,
    /// The key and the transaction of each written value.
    writes: BlockList<Option<(u32, u32)>>,
    /// The index of each pending transaction, by the operation's ID.
    pending: SortedMap<u64, u32>,
    /// The length at which cycles are next searched for. It grows geometrically, so the total work is linear.
    next_search_len: usize,
}

impl Transactions {
    pub fn get(&self, index: u32) -> &Transaction {
        self.all.get(index as usize).expect("indices come from this list")
    }

    /// Returns the transaction that wrote the value of a read.
    pub fn writer_of(&self, read: &MicroOp) -> Option<u32> {
        let (key, writer) = (*self.writes.get(usize::try_from(read.value?).ok()?)?)?;
        (key == read.key).then_some(writer)
    }

    /// Checks the read at `position` in the transaction at `index`.
    fn check_read(&self, index: u32, position: usize, env: &Env) -> Checked {
        let (reader, model) = (self.get(index), env.config.consistency_model);
        let (before, read) = (&reader.ops[..position], reader.ops[position]);
        let (key, source) = (read.key, self.writer_of(&read));
        let writer = source.filter(|source| *source != index).map(|source| self.get(source));
        let show = |value: Option<i64>| serde_json::Value::from(value).to_string();
        let report = |kind, expectation: String| {
            let text =
                tr!("Transaction {} read {} from key {key}. {expectation}", reader.describe(env), show(read.value));
            violation(kind, text, &[reader.call, writer.unwrap_or(reader).call])
        };
        if read.value.is_some() && source.is_none() {
            return report(PHANTOM_VALUE, tr!("Expected null or a value that was written to this key."));
        }
        let allows_dirty_reads = model == ConsistencyModel::ReadUncommitted;
        if let Some(own) = last_write(before, key) {
            let may_intervene = |writer: &Transaction| {
                writer.call.node != reader.call.node || writer.successor.is_none_or(|successor| successor > index)
            };
            if read.value == Some(own) || (allows_dirty_reads && writer.is_some_and(may_intervene)) {
                return Ok(());
            }
            return report(INTERNAL_INCONSISTENCY, tr!("Expected its own write, {own}."));
        }
        if source == Some(index) {
            return report(INTERNAL_INCONSISTENCY, tr!("It writes that value only after the read."));
        }
        if let Some(first) = before.iter().find(|op| op.key == key && op.value != read.value)
            && model.has_repeatable_reads()
        {
            return report(INTERNAL_INCONSISTENCY, tr!("Expected {}, as in its earlier read.", show(first.value)));
        }
        let Some((writer, value)) = writer.zip(read.value).filter(|_| !allows_dirty_reads) else { return Ok(()) };
        if last_write(writer.ops(), key) != read.value {
            return report(
                INTERMEDIATE_READ,
                tr!("Only the last write of {} may be visible (G1b).", writer.describe(env)),
            );
        }
        check_not_aborted(writer, reader, value, env)
    }

    fn on_committed(&mut self, index: u32, ops: &[MicroOp], env: &Env) -> Checked {
        let successor = Some(self.all.len() as u32);
        let transaction = self.all.get_or_grow(index as usize);
        transaction.set_ops(ops);
        transaction.successor = successor;
        for (position, read) in ops.iter().enumerate().filter(|(_, op)| !op.is_write) {
            self.check_read(index, position, env)?;
            if let Some(writer) = self.writer_of(read).filter(|writer| self.get(*writer).outcome.is_none()) {
                self.all.get_or_grow(writer as usize).early_reader = read.value.map(|value| (index, value));
            }
        }
        Ok(())
    }
}

fn check_not_aborted(writer: &Transaction, reader: &Transaction, value: i64, env: &Env) -> Checked {
    if writer.outcome != Some(OpPhase::Fail) || env.config.consistency_model == ConsistencyModel::ReadUncommitted {
        return Ok(());
    }
    violation(ABORTED_READ, env.describe_failed_write(value, &reader.call, &writer.call), &[reader.call, writer.call])
}

impl Rule for Transactions {
    fn on_invoked(&mut self, operation: &Operation, call: Call) {
        let Request::Txn(ops) = &operation.request else { return };
        let index = self.all.len() as u32;
        let mut transaction = Transaction { call, ..Transaction::default() };
        transaction.set_ops(ops);
        self.all.push(transaction);
        self.pending.insert(operation.id(), index);
        for op in ops.iter() {
            if let Some(value) = op.value {
                *self.writes.get_or_grow(value as usize) = Some((op.key, index));
            }
        }
    }

    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let Some(index) = self.pending.remove(&completion.operation.id()) else { return Ok(()) };
        let transaction = self.all.get_or_grow(index as usize);
        (transaction.outcome, transaction.call) = (Some(completion.phase()), call);
        if let Some((reader, value)) = transaction.early_reader {
            check_not_aborted(self.get(index), self.get(reader), value, env)?;
        }
        if let Outcome::Ok(Reply::Txn(ops)) = &completion.outcome {
            self.on_committed(index, ops, env)?;
        }
        if self.all.len() < self.next_search_len {
            return Ok(());
        }
        self.next_search_len = self.all.len() * 3 / 2;
        self.catch_up(env)
    }

    fn catch_up(&mut self, env: &Env) -> Checked {
        check_cycles(self, env)
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.all.add_memory_usage(usage);
        self.writes.add_memory_usage(usage);
        usage.add_exclusive(self.pending.bytes());
    }
}
