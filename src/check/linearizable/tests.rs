//! Tests that incremental checking gives the same results as checking the whole history.

use super::*;
use crate::sim::{Purpose, Stream};

const KEYS: usize = 3;

/// A client's operation: its key, its argument if it is an update, and the value that it read once it took effect.
type Call = (usize, Option<u64>, Option<Option<u64>>);

/// Generates a history of four clients on a linearizable store. Some operations are abandoned and may take effect much
/// later. One read in `lies` returns the key's previous value.
fn history(model: Model, initial: Option<u64>, lies: u64, rng: &mut Stream) -> Vec<Fact> {
    let (mut now, mut before) = ([initial; KEYS], [initial; KEYS]);
    let (mut calls, mut late, mut facts) = ([None::<Call>; 4], Vec::new(), Vec::new());
    let counts = model == Model::Counter;
    let change = |key: usize, value: u64, now: &mut [Option<u64>; KEYS], before: &mut [Option<u64>; KEYS]| {
        before[key] = now[key].replace(if counts { now[key].unwrap_or(0) + value } else { value });
    };
    for turn in 1..=900 {
        if let Some((key, value)) = late.pop_if(|_| rng.below(40) == 0) {
            change(key, value, &mut now, &mut before);
        }
        let process = rng.below(4);
        let call = &mut calls[process as usize];
        let (step, key, written, read) = match call.take() {
            None if rng.below(3) > 0 => continue,
            None => {
                let (key, written) = (rng.below(KEYS as u64) as usize, (rng.below(2) == 0).then_some(turn));
                *call = Some((key, written, None));
                (Step::Invoke, key, written, None)
            }
            Some((key, written, None)) if rng.below(25) == 0 => {
                let step = if rng.below(2) == 0 { Step::Fail } else { Step::Info };
                late.extend(written.filter(|_| step == Step::Info).map(|value| (key, value)));
                (step, key, written, None)
            }
            Some((key, written, None)) => {
                written.into_iter().for_each(|value| change(key, value, &mut now, &mut before));
                *call = Some((key, written, Some(if rng.below(lies) == 0 { before[key] } else { now[key] })));
                continue;
            }
            Some((key, written, read)) => (Step::Ok, key, written, read),
        };
        let (op, value) = match written {
            Some(value) => (if counts { "add" } else { "write" }, Some(Datum::Number(value))),
            None => ("read", read.map(|held| held.map_or(Datum::Nothing, Datum::Number))),
        };
        facts.push(Fact::Operation { process, step, op, key: Some(key as u64), value, result: None });
    }
    facts
}

fn told(number: u64, fact: Fact) -> Record {
    let (id, at, what) = (RecordId(number), Time(number), What::Fact(fact));
    Record { id, at, cause: RecordId(0), node: NodeId(0), before: None, what }
}

#[test]
fn incremental_check_matches_full_check_at_every_step() {
    let world = World::new(1, Vec::new());
    let (mut broken, mut judged, mut spared) = (0, 0, 0);
    for seed in 0..400 {
        let mut rng = Stream::new(seed, Purpose::Faults);
        let (model, initial) = ([Model::Kv, Model::Counter][seed as usize % 2], (seed % 4 < 2).then_some(7));
        let mut quick = Linearizable::new("one-copy", "", (model, initial), Micros::secs(1), None);
        let mut thorough = Linearizable { open: None, ..quick.clone() };
        let mut found = (Vec::new(), Vec::new());
        for (id, fact) in (1..).zip(history(model, initial, 60, &mut rng)) {
            let record = told(id, fact);
            quick.observe(&record, &world, &mut found.0);
            thorough.observe(&record, &world, &mut found.1);
            if rng.below(8) == 0 && !thorough.over {
                judged += quick.count;
                spared += quick.rest().map_or(0, |rest| quick.count - rest.len().min(quick.count));
                quick.conclude(&world, &mut found.0);
                thorough.conclude(&world, &mut found.1);
                assert_eq!((&found.0, quick.doubt()), (&found.1, thorough.doubt()), "seed {seed}, event {id}");
            }
        }
        broken += found.0.len();
    }
    assert!((100..300).contains(&broken), "both verdicts are common: {broken} of 400 are violated");
    assert!(spared > judged * 3 / 4, "{spared} of {judged} events were not rechecked");
}

#[test]
fn read_that_overlaps_a_write_does_not_pin_the_value() {
    let (world, mut found) = (World::new(1, Vec::new()), Vec::new());
    let mut check = Linearizable::new("one-copy", "", (Model::Kv, Some(1)), Micros::secs(1), None);
    let mut tell = |events: &[(u64, Step, &'static str, Option<u64>)]| {
        for &(process, step, op, value) in events {
            let fact =
                Fact::Operation { process, step, op, key: Some(0), value: value.map(Datum::Number), result: None };
            check.observe(&told(check.count as u64 + 1, fact), &world, &mut found);
        }
        check.conclude(&world, &mut found);
        found.len()
    };
    let (reads, read) = ((0, Step::Invoke, "read", None), (0, Step::Ok, "read", Some(1)));
    assert_eq!(tell(&[reads, (1, Step::Invoke, "write", Some(2)), (1, Step::Ok, "write", Some(2)), read]), 0);
    assert_eq!(tell(&[reads, read]), 1, "the 1 is stale by now");
}
