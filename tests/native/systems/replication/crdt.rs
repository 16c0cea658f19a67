//! Conflict-free replicated data types.

use super::*;

#[test]
fn crdts_converge_under_faults() {
    let mut document = with_overrides("crdt", &[]);
    add_fault_plan(&mut document, FAULTS, "replicas", 3);
    count_violations(&document, 0..10, 45, &[]);
}

/// Runs one script on our CRDTs and the `crdts` crate. The visible state must match at every step.
#[test]
fn crdts_match_the_crdts_crate_on_the_same_script() {
    use crdts::{CmRDT as _, CvRDT as _, GCounter, LWWReg, Orswot, PNCounter};
    use faultline::sim::{NodeId, RngPurpose, RngStream};
    use faultline::systems::crdt::protocol::{CounterMerge, CrdtOptions, SetKind, State, Update};

    #[derive(Clone, Default)]
    struct ReferenceState {
        counter: GCounter<u32>,
        stock: PNCounter<u32>,
        set: Orswot<u64, u32>,
        register: LWWReg<u64, (u64, u32)>,
    }
    let config = CrdtOptions { counting: CounterMerge::Merge, removing: SetKind::Observed };
    let mut rng = RngStream::new(11, RngPurpose::Faults);
    let (mut ours, mut theirs) = (vec![State::default(); 4], vec![ReferenceState::default(); 4]);
    for step in 1..4_000_u64 {
        let (me, choice, element) = (rng.below(4) as usize, rng.below(8), rng.below(5));
        let (actor, number) = (me as u32, rng.below(9));
        let (our, their) = (&mut ours[me], &mut theirs[me]);
        let update = match choice {
            0 => {
                let op = their.counter.inc_many(actor, number);
                their.counter.apply(op);
                Update::Count(number)
            }
            1 => {
                let op = their.stock.dec_many(actor, number);
                their.stock.apply(op);
                Update::Change(-(number as i64))
            }
            2 => {
                let op = their.stock.inc_many(actor, number);
                their.stock.apply(op);
                Update::Change(number as i64)
            }
            3 | 4 => {
                let op = their.set.add(element, their.set.read_ctx().derive_add_ctx(actor));
                their.set.apply(op);
                Update::Insert(element)
            }
            5 => {
                let op = their.set.rm(element, their.set.contains(&element).derive_rm_ctx());
                their.set.apply(op);
                Update::Remove(element)
            }
            6 => {
                // With clock skew, a write may carry an outdated timestamp.
                let at = step + 40 * u64::from(actor);
                their.register.update(step, (at, actor));
                Update::Write { at, value: step }
            }
            _ => {
                let other = rng.below(4) as usize;
                let (from, from_theirs) = (ours[other].clone(), theirs[other].clone());
                ours[me].merge(&from, config);
                let their = &mut theirs[me];
                their.counter.merge(from_theirs.counter);
                their.stock.merge(from_theirs.stock);
                their.set.merge(from_theirs.set);
                their.register.merge(from_theirs.register);
                continue;
            }
        };
        our.update(NodeId(actor), step, update, config);
        let (our, their) = (ours[me].values(), &theirs[me]);
        let mut set: Vec<u64> = their.set.read().val.into_iter().collect();
        set.sort_unstable();
        assert_eq!(our.counter.to_string(), their.counter.read().to_string(), "step {step}");
        assert_eq!(our.stock.to_string(), their.stock.read().to_string(), "step {step}");
        assert_eq!(our.set[..], set[..], "step {step}");
        assert_eq!(our.register.unwrap_or(0), their.register.val, "step {step}");
    }
}

#[test]
fn overwriting_counter_and_tag_dropping_set_are_detected() {
    for (field, bug) in [("counting", "overwrite"), ("removing", "for-ever")] {
        let document = with_overrides("crdt", &[("replicas", field, Value::text(bug))]);
        assert_eq!(count_violations(&document, 0..4, 30, &["crdt"]), [4], "{bug}");
    }
}
