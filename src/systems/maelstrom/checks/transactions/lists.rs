//! The anomalies of one read in `txn-list-append`. A list shows the order of all its writes, so every read of a key must be
//! a prefix of the longest one (Kingsbury and Alvaro, Elle, 2020).

use std::rc::Rc;

use serde_json::Value;

use crate::model::ViolationKind;
use crate::systems::maelstrom::checks::rule::{Checked, Env, PHANTOM_VALUE, violation};
use crate::systems::maelstrom::json::quote;
use crate::systems::maelstrom::workload::{ConsistencyModel, MicroOp};

use super::{INTERMEDIATE_READ, INTERNAL_INCONSISTENCY, Transactions, last_write};

const DUPLICATE_ELEMENT: ViolationKind = ViolationKind::new("duplicate-element");
const INCOMPATIBLE_ORDER: ViolationKind = ViolationKind::new("incompatible-order");

/// The longest list that was read from a key, and the transaction that read it.
pub(super) type Longest = Option<(Rc<[i64]>, u32)>;

fn show(list: &[i64]) -> String {
    quote(&Value::from(list).to_string())
}

impl Transactions {
    /// Checks the read at `position` in the transaction at `index`. `lists` has an entry for each of its operations.
    pub(super) fn check_list(&mut self, index: u32, position: usize, lists: &[Rc<[i64]>], env: &Env) -> Checked {
        let (reader, model) = (self.get(index), env.config.consistency_model);
        let (before, key, list) = (&reader.ops[..position], reader.ops[position].key, &lists[position]);
        let report = |kind, expectation: String, other: u32| {
            let text = tr!("Transaction {} read {} from key {key}. {expectation}", reader.describe(env), show(list));
            violation(kind, text, &[reader.call, self.get(other).call])
        };
        let writer_of = |value: i64| self.writer_of(&MicroOp { is_write: false, key, value: Some(value) });
        // The elements of the longest list have passed these two checks already.
        let checked = list.iter().zip(self.longest_list(key)).take_while(|(value, known)| value == known).count();
        for (offset, &value) in list.iter().enumerate().skip(checked) {
            if writer_of(value).is_none() {
                return report(PHANTOM_VALUE, tr!("No client appended {value} to this key."), index);
            } else if list[..offset].contains(&value) {
                return report(DUPLICATE_ELEMENT, tr!("Expected {value} only once."), index);
            }
        }

        let appended = |ops: &[MicroOp]| -> Vec<i64> {
            ops.iter().filter(|op| op.is_write && op.key == key).filter_map(|op| op.value).collect()
        };
        let own = appended(before);
        let seen: Vec<i64> = list.iter().copied().filter(|value| writer_of(*value) == Some(index)).collect();
        let is_last = model == ConsistencyModel::ReadUncommitted || list.ends_with(&own);
        if seen != own || !is_last {
            let expectation = tr!("Expected exactly its own earlier appends at the end, which are {}.", show(&own));
            return report(INTERNAL_INCONSISTENCY, expectation, index);
        }
        let earlier =
            before.iter().rposition(|op| !op.is_write && op.key == key).filter(|_| model.has_repeatable_reads());
        if let Some(expected) = earlier.map(|earlier| [&*lists[earlier], &appended(&before[earlier..])].concat())
            && *expected != **list
        {
            return report(INTERNAL_INCONSISTENCY, tr!("Expected {}, as in its earlier read.", show(&expected)), index);
        }
        let last =
            list.iter().rev().find_map(|value| Some((*value, writer_of(*value).filter(|writer| *writer != index)?)));
        if let Some((value, writer)) = last.filter(|_| model != ConsistencyModel::ReadUncommitted)
            && last_write(self.get(writer).ops(), key) != Some(value)
        {
            let expectation = tr!("Only the last write of {} may be visible (G1b).", self.get(writer).describe(env));
            return report(INTERMEDIATE_READ, expectation, writer);
        }
        match self.longest.get(key as usize) {
            Some(Some((longest, _))) if longest.starts_with(list) => {}
            Some(Some((longest, other))) if !list.starts_with(longest) => {
                let (other_list, place) = (show(longest), env.place(&self.get(*other).call));
                let expectation = tr!("A read {place} returned {other_list}. One list must be a prefix of the other.");
                return report(INCOMPATIBLE_ORDER, expectation, *other);
            }
            _ => *self.longest.get_or_grow(key as usize) = Some((list.clone(), index)),
        }
        let mut elements = list.iter().map(|value| MicroOp { is_write: false, key, value: Some(*value) });
        elements.try_for_each(|element| self.on_value_read(index, &element, env))
    }
}
