//! Transactions show no anomaly that their consistency model forbids (Adya, Weak Consistency, 1999). No key gets a value
//! twice, so each read identifies its writer. Anomalies of one read are found at once, and cycles periodically.

mod lists;
mod overwrites;

use std::rc::Rc;

use crate::model::{CheckKind, OpPhase, ViolationKind};
use crate::sim::{BlockList, MemoryUsage, SortedMap};
use crate::systems::maelstrom::workload::{
    Completion, ConsistencyModel, MAX_TRANSACTION_LEN, MicroOp, Operation, Outcome, Reply, Request, Workload,
};

use super::dependencies::check_cycles;
use super::monitor::Monitor;
use super::rule::{Call, Checked, Env, PHANTOM_VALUE, Rule, violation};

const INTERNAL_INCONSISTENCY: ViolationKind = ViolationKind::new("internal-inconsistency");
const ABORTED_READ: ViolationKind = ViolationKind::new("aborted-read");
const INTERMEDIATE_READ: ViolationKind = ViolationKind::new("intermediate-read");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::TxnRwRegister.check_name(),
    brief: "transactions are isolated",
    promise: "Transactions show no anomaly that the workload's consistency model forbids.",
    make: || Monitor::periodic(CHECK, Box::<Transactions>::default()),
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
        let ops = if self.has_committed() { self.ops() } else { &[] };
        ops.iter().enumerate().filter(|(index, op)| last_write(&ops[..=*index], op.key).is_none()).map(|(_, op)| op)
    }

    pub fn has_committed(&self) -> bool {
        self.outcome == Some(OpPhase::Ok)
    }

    pub fn has_failed(&self) -> bool {
        self.outcome == Some(OpPhase::Fail)
    }

    pub fn writes(&self, key: u32) -> bool {
        last_write(self.ops(), key).is_some()
    }

    /// A list that was read is shown by its last element.
    pub fn describe(&self, env: &Env) -> String {
        let has_lists = env.config.workload == Workload::TxnListAppend;
        let describe_op = |op: &MicroOp| {
            let value = match (op.value, has_lists && !op.is_write) {
                (Some(last), true) => format!("[…,{last}]"),
                (None, true) if self.has_committed() => "[]".to_owned(),
                (value, _) => serde_json::Value::from(value).to_string(),
            };
            format!("[\"{}\",{},{value}]", op.function(has_lists), op.key)
        };
        let ops: Vec<String> = self.ops().iter().map(describe_op).collect();
        format!("[{}] {}", ops.join(","), env.place(&self.call))
    }
}

fn last_write(ops: &[MicroOp], key: u32) -> Option<i64> {
    ops.iter().rfind(|op| op.is_write && op.key == key)?.value
}

#[derive(Clone, Default)]
pub(super) struct Transactions {
    /// In the order of their invocations.
    pub all: BlockList<Transaction>,
    /// For each key, the values that were written to it, and their transactions.
    writes: BlockList<Rc<Vec<(i64, u32)>>>,
    /// Whether some key's values do not ascend, as after a restart of the clients, which rules out a binary search.
    has_unsorted_writes: bool,
    /// By key.
    longest: BlockList<lists::Longest>,
    overwrites: overwrites::Overwrites,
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
        let (writes, value) = (self.writes_to(read.key), read.value?);
        let index = match self.has_unsorted_writes {
            true => writes.iter().position(|(other, _)| *other == value)?,
            false => writes.binary_search_by_key(&value, |(other, _)| *other).ok()?,
        };
        Some(writes[index].1)
    }

    fn writers_of(&self, key: u32) -> impl Iterator<Item = u32> {
        self.writes_to(key).iter().map(|(_, writer)| *writer)
    }

    /// Returns the values that were written to a key, and their transactions.
    pub fn writes_to(&self, key: u32) -> &[(i64, u32)] {
        self.writes.get(key as usize).map_or(&[], |writes| writes)
    }

    pub fn key_count(&self) -> u32 {
        self.writes.len() as u32
    }

    /// Returns the longest list that was read from a key.
    pub fn longest_list(&self, key: u32) -> &[i64] {
        self.longest.get(key as usize).and_then(Option::as_ref).map_or(&[], |(list, _)| list)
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
        let Some(writer) = writer.filter(|_| !allows_dirty_reads) else { return Ok(()) };
        if last_write(writer.ops(), key) != read.value {
            return report(
                INTERMEDIATE_READ,
                tr!("Only the last write of {} may be visible (G1b).", writer.describe(env)),
            );
        }
        Ok(())
    }

    /// Checks that the writer of a value has not failed, and remembers the read in case it does.
    fn on_value_read(&mut self, reader: u32, read: &MicroOp, env: &Env) -> Checked {
        let Some((writer, value)) = self.writer_of(read).zip(read.value) else { return Ok(()) };
        if self.get(writer).outcome.is_none() {
            self.all.get_or_grow(writer as usize).early_reader = Some((reader, value));
        }
        check_not_aborted(self.get(writer), self.get(reader), value, env)
    }

    /// `lists` is empty for registers.
    fn on_committed(&mut self, index: u32, ops: &[MicroOp], lists: &[Rc<[i64]>], env: &Env) -> Checked {
        let successor = Some(self.all.len() as u32);
        let transaction = self.all.get_or_grow(index as usize);
        transaction.set_ops(ops);
        transaction.successor = successor;
        for (position, read) in ops.iter().enumerate().filter(|(_, op)| !op.is_write) {
            if lists.is_empty() {
                self.check_read(index, position, env)?;
                self.on_value_read(index, read, env)?;
                self.check_overwrites(index, read, env)?;
            } else {
                self.check_list(index, position, lists, env)?;
            }
        }
        Ok(())
    }
}

fn check_not_aborted(writer: &Transaction, reader: &Transaction, value: i64, env: &Env) -> Checked {
    if !writer.has_failed() || env.config.consistency_model == ConsistencyModel::ReadUncommitted {
        return Ok(());
    }
    violation(ABORTED_READ, env.describe_failed_write(value, &reader.call, &writer.call), &[reader.call, writer.call])
}

impl Rule for Transactions {
    fn on_invoked(&mut self, operation: &Operation, call: Call) {
        let (Request::Txn(ops) | Request::AppendTxn(ops)) = &operation.request else { return };
        let index = self.all.len() as u32;
        let mut transaction = Transaction { call, ..Transaction::default() };
        transaction.set_ops(ops);
        self.all.push(transaction);
        self.pending.insert(operation.id(), index);
        for op in ops.iter() {
            if let Some(value) = op.value {
                let writes = Rc::make_mut(self.writes.get_or_grow(op.key as usize));
                self.has_unsorted_writes |= writes.last().is_some_and(|(last, _)| *last >= value);
                writes.push((value, index));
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
        match &completion.outcome {
            Outcome::Ok(Reply::Txn(ops)) => self.on_committed(index, ops, &[], env)?,
            Outcome::Ok(Reply::Lists(ops, lists)) => self.on_committed(index, ops, lists, env)?,
            _ => {}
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
        self.longest.add_memory_usage(usage);
        for (key, writes) in (0..).zip(self.writes.iter(0)) {
            let bytes = (2 + writes.capacity()) * size_of::<(i64, u32)>() + size_of_val(self.longest_list(key));
            usage.add_shared(Rc::as_ptr(writes).addr(), bytes);
        }
        usage.add_exclusive(self.pending.bytes() + self.overwrites.capacity() * size_of::<overwrites::Overwrite>());
    }
}
