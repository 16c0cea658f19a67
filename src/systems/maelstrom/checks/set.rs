//! Every acknowledged value is in every node's final read, and reads contain only values that were added.

use crate::model::{CheckKind, OpPhase, Record, ViolationKind};
use crate::sim::{BlockList, MemoryUsage, RecordId, format_time};
use crate::systems::maelstrom::workload::{Completion, Operation, Outcome, Reply, ValueSet, Workload};

use super::deliveries::Deliveries;
use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, FAILED_OPERATION_VISIBLE, PHANTOM_VALUE, Rule, violation, violation_with};

const LOST_VALUE: ViolationKind = ViolationKind::new("lost-value");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::Broadcast.check_name(),
    brief: "no acknowledged value is lost",
    promise: "Every acknowledged value is in the final read of every node, and no read has a value that was not added.",
    make: || Monitor::boxed(CHECK, Needs::FinalReads, Box::<NoLostValues>::default()),
};

#[derive(Clone, Copy, Default)]
struct Element {
    add: Option<(OpPhase, Call)>,
    first_read: Option<Call>,
}

#[derive(Clone, Default)]
struct NoLostValues {
    elements: BlockList<Element>,
    ever_read: ValueSet,
    deliveries: Deliveries,
}

impl NoLostValues {
    fn check_not_failed(&self, value: u32, env: &Env) -> Checked {
        let Some(Element { add: Some((OpPhase::Fail, add)), first_read: Some(read) }) =
            self.elements.get(value as usize)
        else {
            return Ok(());
        };
        violation(FAILED_OPERATION_VISIBLE, env.describe_failed_write(value.into(), read, add), &[*read, *add])
    }

    fn check_final_read(&self, values: &ValueSet, read: Call, env: &Env) -> Checked {
        let mut lost = (0..).zip(self.elements.iter(0)).filter_map(|(value, element)| {
            let acknowledged = element.add.filter(|(phase, _)| *phase == OpPhase::Ok).map(|(_, add)| add);
            // A crash may lose a value that was read before it was durable and acknowledged.
            let proof = acknowledged.or(element.first_read.filter(|_| !env.faults.has_any_crash()))?;
            (!values.contains(value) && proof.precedes(&read)).then_some((value, proof, acknowledged.is_some()))
        });
        let Some((value, proof, is_acknowledged)) = lost.next() else { return Ok(()) };
        let (known, lacking) = (env.place(&proof), env.place(&read));
        let mut sentences = vec![if is_acknowledged {
            tr!("Value {value} was acknowledged {known}, but the final read {lacking} lacks it.")
        } else {
            tr!("Value {value} was read {known}, but the final read {lacking} lacks it.")
        }];
        let (cause, evidence) = self.find_cause(value, proof, read, env).unzip();
        sentences.extend(cause);
        if let count @ 2.. = 1 + lost.count() {
            sentences.push(tr!("The read lacks {count} values in all."));
        }
        violation_with(LOST_VALUE, sentences.join(" "), &[read, proof], evidence.unwrap_or_default())
    }

    fn find_cause(&self, value: u32, proof: Call, read: Call, env: &Env) -> Option<(String, Vec<RecordId>)> {
        self.deliveries.explain(value, read.node, env.world).or_else(|| {
            let node = if self.deliveries.has_received(read.node, value) { read.node } else { proof.node };
            let (at, record) = env.faults.last_crash(node).filter(|(at, _)| *at >= proof.at)?;
            Some((tr!("{} lost its memory at {} s.", env.world.name(node), format_time(at)), vec![record]))
        })
    }
}

impl Rule for NoLostValues {
    fn on_invoked(&mut self, operation: &Operation, _: Call) {
        if let Some(value) = operation.request.added_value() {
            self.elements.get_or_grow(value as usize);
        }
    }

    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        if let Some(value) = completion.operation.request.added_value() {
            self.elements.get_or_grow(value as usize).add = Some((completion.phase(), call));
            return self.check_not_failed(value, env);
        }
        let Outcome::Ok(Reply::Values { values, phantom }) = &completion.outcome else { return Ok(()) };
        if let Some(phantom) = phantom {
            let text =
                tr!("A read {} returned {phantom}. Expected only integers that clients have added.", env.place(&call));
            return violation(PHANTOM_VALUE, text, &[call]);
        }
        for value in self.ever_read.merge(values) {
            self.elements.get_or_grow(value as usize).first_read = Some(call);
            self.check_not_failed(value, env)?;
        }
        if completion.operation.is_final && env.has_recovered() {
            self.check_final_read(values, call, env)
        } else {
            Ok(())
        }
    }

    fn on_record(&mut self, record: &Record) {
        self.deliveries.observe(record, self.elements.len() as u32);
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.elements.add_memory_usage(usage);
        self.deliveries.add_memory_usage(usage);
        usage.add_exclusive(self.ever_read.bytes());
    }
}
