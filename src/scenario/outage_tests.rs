//! A request costs the same work however many others wait. `cargo bench -- outages` times the same cases.

#[path = "../../benches/outages/mod.rs"]
mod outages;

use std::rc::Rc;

use super::{Document, Run};
use crate::sim::{Time, work};
use outages::{Outage, arrival_time, outages, warm_up_time};

const FEW: u64 = 200;
const MANY: u64 = 2_000;
const MEASURED_REQUESTS: u64 = 1_000;

fn warmed_up(outage: &Outage, waiting: u64) -> Run {
    let document = Document::from_json(&outage.document).unwrap_or_else(|problems| panic!("{problems:?}"));
    let mut run = Run::new(Rc::new(document), 1).expect("the document is valid");
    run.run_until(Time(warm_up_time(waiting)), &mut ());
    run
}

fn work_per_request(outage: &Outage, waiting: u64) -> u64 {
    let mut run = warmed_up(outage, waiting);
    let end = Time(warm_up_time(waiting) + arrival_time(MEASURED_REQUESTS));
    work::measure(|| run.run_until(end, &mut ())) / MEASURED_REQUESTS
}

#[test]
fn work_per_request_does_not_grow_with_the_requests_that_wait() {
    for (few, many) in outages(FEW).iter().zip(&outages(MANY)) {
        let (with_few, with_many) = (work_per_request(few, FEW), work_per_request(many, MANY));
        assert!(with_few > 0, "{}: no work was counted", few.name);
        assert!(2 * with_many <= 3 * with_few, "{}: {with_few} with {FEW}, but {with_many} with {MANY}", few.name);
    }
}

/// The digests are those of release 0.4.0, which scanned where the engine now uses an index.
#[test]
fn outages_have_their_released_digests() {
    let released = [
        0xa65d_6498_1102_9ed8,
        0x83e3_ec73_c924_59da,
        0x29f5_0043_c7d2_94ec,
        0xb568_deb7_689d_e5bd,
        0x4984_0ad9_29a3_0531,
        0x9afa_2fc3_bd1d_ba25,
        0x46bb_90d5_92c5_e7ca,
        0x28b2_01f6_a251_d651,
        0x150e_d1af_bea5_bbdb,
        0x4cef_0ec2_9ad2_4725,
        0xa92f_3c0f_f37f_dc9d,
        0x8472_2d89_1bf0_aa94,
    ];
    let outages = outages(FEW);
    assert_eq!(outages.len(), released.len());
    for (outage, released) in outages.iter().zip(released) {
        assert_eq!(warmed_up(outage, FEW).digest(), released, "{}", outage.name);
    }
}
