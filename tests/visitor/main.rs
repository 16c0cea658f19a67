//! A seeded random visitor, which tests the app's features together. It takes only actions that the page offers, checks
//! the [invariants] after each, and shrinks a failure to a short list of steps.
//!
//! `VISITS=100..200 cargo test --test visitor` makes the visits with those seeds.
#![cfg(not(target_arch = "wasm32"))]

mod edits;
mod exports;
mod invariants;
mod offers;
mod regressions;
mod start;
mod visit;

#[path = "../shared/length.rs"]
#[expect(dead_code, reason = "the visits are sampled by their seeds")]
mod length;

use std::ops::Range;

use rayon::prelude::*;

use visit::Visit;

#[expect(clippy::disallowed_methods, reason = "the variable selects what is tested, not how a run behaves")]
fn seeds() -> Range<u64> {
    let Ok(range) = std::env::var("VISITS") else { return 0..length::quick_or_long(10, 300) };
    let (from, to) = range.split_once("..").expect("VISITS is a range, such as 100..200");
    from.parse().unwrap()..to.parse().unwrap()
}

fn fails(seed: u64) -> bool {
    let (visit, Err(failure)) = Visit::random(seed) else { return false };
    println!("Shrinking the visit with seed {seed}: {failure:?}");
    let (shortest, failure) = visit.shrink(failure);
    println!("The visit with seed {seed} fails: {failure:?}\n{shortest}");
    true
}

#[test]
fn random_visits_keep_the_invariants() {
    let failed: Vec<u64> = seeds().par_bridge().filter(|seed| fails(*seed)).collect();
    assert!(failed.is_empty(), "the visits with these seeds fail: {failed:?}");
}
