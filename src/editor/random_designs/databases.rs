//! The guarantees of replicated databases under random faults.

use std::rc::Rc;

use serde_json::json;

use crate::common::panels::LOST_WRITES;
use crate::scenario::{Document, Run};
use crate::sim::{Micros, RngPurpose, RngStream, Time};

use super::faults::{play, random_faults};
use super::values::{chance, pick};

const FAULTS_END: Time = Time(10_000_000);

pub fn one_primary_remains_and_only_asynchronous_writes_are_lost(seeds: u64) {
    let mut lossy_runs = 0;
    for seed in 0..seeds {
        let mut rng = RngStream::new(seed, RngPurpose::Faults);
        let mode = pick(&mut rng, &["asynchronous", "synchronous"]);
        let config = json!({ "replication": mode, "majority": chance(&mut rng, 0.5), "failover_time": "500ms" });
        let clients = json!({ "rate": 20, "write_fraction": 1, "timeout": "1s" });
        let groups = json!([
            { "name": "clients", "kind": "generator", "config": clients },
            { "name": "db", "kind": "sql-database", "count": 2 + rng.below(4), "config": config },
        ]);
        let links = json!([{ "between": ["clients", "db"], "call": {} }]);
        let json = json!({ "name": "random", "title": "Random", "groups": groups, "links": links });
        let document = Document::from_json(&json.to_string()).expect("the document is valid");
        let mut run = Run::new(Rc::new(document), seed).expect("the document is valid");
        let faults = random_faults(&run, FAULTS_END, &mut rng);
        play(&mut run, &faults, FAULTS_END + Micros::secs(3), &mut ());

        assert_eq!(run.world.nodes().filter(|(_, node)| node.appearance().star).count(), 1, "seed {seed}: {json}");
        let has_lost_writes = run.metrics.total(LOST_WRITES).is_some_and(|total| total.count > 0);
        assert!(!has_lost_writes || mode == "asynchronous", "seed {seed}: {json}");
        lossy_runs += u32::from(has_lost_writes);
    }
    assert!(lossy_runs > 0, "the faults must cause a failover");
}
