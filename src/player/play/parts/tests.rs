//! Random parts, faults and undos in random architectures.

use std::rc::Rc;

use crate::editor::random_designs::design::{Design, Style};
use crate::editor::random_designs::parts::random_change;
use crate::editor::random_designs::values::pick;
use crate::scenario::SimAction;
use crate::sim::{Micros, Time};
use crate::timeline::{Cursor, Timeline};

#[test]
fn parts_faults_and_undos_keep_the_past_and_the_accounts() {
    check(8);
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_parts_faults_and_undos_keep_the_past_and_the_accounts() {
    check(300);
}

fn check(seeds: u64) {
    for seed in 0..seeds {
        let mut design = Design::generate(seed, Style::Tight);
        let mut timeline = Timeline::new(Rc::new(design.document()), seed, Vec::new()).unwrap();
        let rng = &mut design.rng;
        let mut past: Vec<(Time, u64)> = Vec::new();
        for _ in 0..24 {
            let at = timeline.now() + Micros::ms(pick(rng, &[1, 300, 1_500]));
            timeline.advance(at, u64::MAX);
            past.push((at, timeline.run().digest()));
            timeline.advance(at + Micros(1), u64::MAX);
            let world = &timeline.run().world;
            let node =
                world.released_name(pick(rng, &Vec::from_iter(world.nodes().skip(1).map(|(id, _)| id)))).to_owned();
            let next = match rng.below(10) {
                0 => SimAction::Kill { node, disk: false },
                1 => SimAction::Pause { node },
                2 => timeline
                    .actions()
                    .iter()
                    .rev()
                    .find_map(|timed| timed.act.repair(world))
                    .unwrap_or(SimAction::Isolate { node }),
                3 => {
                    let undone = timeline.actions().last().map(|timed| timed.at);
                    past.retain(|(at, _)| Some(*at) < undone);
                    if let Some(cursor) = timeline.undo() {
                        timeline.continue_seek(cursor, u64::MAX);
                    }
                    continue;
                }
                _ => random_change(timeline.run(), rng),
            };
            // A node may be down already.
            let _ = timeline.perform(next);
        }
        let run = timeline.run();
        let open = run.ledger.open().filter(|(_, entry)| !run.ledger.is_optional(entry)).count() as u64;
        let ended: u64 = ["sojourn", "refused", "abandoned"].iter().map(|name| run.metrics.count(name)).sum();
        assert_eq!(run.metrics.count("arrivals"), ended + open, "seed {seed}");
        assert!(
            run.violations().iter().all(|violation| &*violation.check != "messages"),
            "seed {seed}: {:?}",
            run.violations()
        );
        let link = crate::link::write(&timeline.moment(), &Default::default()).fragment;
        let moment = crate::link::read(&link).unwrap().moment;
        assert_eq!(
            Timeline::at_moment(moment.document.clone(), &moment).unwrap().run().digest(),
            run.digest(),
            "seed {seed}"
        );
        for (at, digest) in past.into_iter().rev() {
            timeline.seek(Cursor { at, steps: None });
            assert_eq!(timeline.run().digest(), digest, "seed {seed} at {at:?}");
        }
    }
}
