//! Checks that a snapshot's reported size matches its allocations, since the snapshot budget relies on it.
//! Runs natively and in Node, where pointers are half the size.

#[path = "shared/counting.rs"]
mod counting;
#[cfg(not(target_arch = "wasm32"))]
#[path = "shared/length.rs"]
mod length;

use std::rc::Rc;

use counting::live_bytes;
use faultline::scenario::{Document, builtin, builtins};
use faultline::sim::Time;
use faultline::timeline::Timeline;

#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::console_log as report;

#[cfg(not(target_arch = "wasm32"))]
use std::println as report;

fn chat(clients: u32) -> Rc<Document> {
    let mut document = builtin("chat").unwrap();
    document.groups.iter_mut().find(|group| group.kind == "client").expect("clients send messages").count = clients;
    Rc::new(document)
}

/// Returns the bytes retained only by a snapshot after the run has advanced this long, and the reported size.
fn snapshot_size(document: Rc<Document>, until: u64, advance: u64) -> (usize, usize) {
    // A timeline's run also keeps a history for the state view.
    let mut run = Timeline::new(document, 1, Vec::new()).unwrap().run().clone();
    run.run_until(Time(until), &mut ());
    let snapshot = run.snapshot();
    let size = snapshot.estimated_size();
    run.run_until(Time(until + advance), &mut ());
    let reported = size.bytes_not_in(Some(&run.estimated_size()));
    let before = live_bytes();
    drop(snapshot);
    (before - live_bytes(), reported)
}

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test::wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn reported_snapshot_size_matches_its_allocations() {
    let chats = [(6, 2, 5), (6, 300, 5), (60, 20, 5), (300, 5, 5), (80, 100, 5), (80, 100, 30), (80, 200, 1)];
    let chats = chats.map(|(clients, until, advance)| (format!("{clients} people"), chat(clients), until, advance));
    // The wasm test cannot read `FAULTLINE_LONG`, so it takes every case.
    #[cfg(not(target_arch = "wasm32"))]
    let chats = length::sample(chats, 2, 3);
    let builtins = builtins().map(|name| (name.to_owned(), Rc::new(builtin(name).unwrap()), 20, 5));
    let mut mismatches = Vec::new();
    for (name, document, until, advance) in chats.into_iter().chain(builtins) {
        let (allocated, reported) = snapshot_size(document, until * 1_000_000, advance * 1_000_000);
        report!("{name} after {until} s, {advance} s later: {allocated} bytes allocated, {reported} reported");
        // A small snapshot is mostly fixed overhead, which the estimate rounds up.
        if !(allocated..=2 * allocated + 4_096).contains(&reported) {
            mismatches.push(format!("{name} after {until} s, {advance} s later: {allocated} bytes, not {reported}"));
        }
    }
    assert!(mismatches.is_empty(), "{mismatches:#?}");
}
