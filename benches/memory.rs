//! Measures native memory use: `cargo bench --bench memory`. In wasm, pointers are half the size.
#![allow(missing_docs, clippy::disallowed_methods, clippy::disallowed_types)]

#[cfg(not(target_arch = "wasm32"))]
#[path = "../tests/shared/counting.rs"]
mod counting;
#[cfg(not(target_arch = "wasm32"))]
#[path = "phold.rs"]
#[expect(dead_code, reason = "this benchmark does not time the baseline loops")]
mod phold;

#[cfg(not(target_arch = "wasm32"))]
mod native {
    use std::fmt::Write as _;
    use std::hint::black_box;
    use std::rc::Rc;

    use faultline::scenario::{Run, builtin};
    use faultline::sim::{Micros, Time};
    use faultline::timeline::Timeline;

    use super::counting::live_bytes;
    use super::phold;

    /// Returns the heap bytes retained by the value that `make` builds.
    fn bytes_held<T>(make: impl FnOnce() -> T) -> f64 {
        let before = live_bytes();
        let value = make();
        let after = live_bytes();
        drop(black_box(value));
        (after - before) as f64
    }

    fn hours(hours: u64) -> Time {
        Time(Micros::secs(3_600 * hours).0)
    }

    pub fn table() -> String {
        let mut table = String::from("Bytes held, native\n");
        let mut row = |label: &str, bytes: f64| {
            let _ = writeln!(table, "  {label:<64}{bytes:>14.0}");
        };
        // Subtracting two sizes cancels the fixed overhead.
        let ring = |nodes: u32| bytes_held(|| phold::ring(nodes, 0, 1));
        row("a node with eight links and no state, of 100 000", (ring(100_000) - ring(10_000)) / 90_000.0);
        let world_bytes = |in_flight: u32| bytes_held(|| phold::world(in_flight, 1));
        row("a message in flight, of 262 144", (world_bytes(262_144) - world_bytes(16_384)) / 245_760.0);
        let document = Rc::new(builtin("chat").unwrap());
        let run = |until: Time| {
            bytes_held(|| {
                let mut run = Run::new(document.clone(), 1).unwrap();
                run.run_until(until, &mut ());
                run
            })
        };
        row("a run of the chat service after an hour", run(hours(1)));
        row("each additional hour", (run(hours(3)) - run(hours(1))) / 2.0);
        let timeline = |until: Time| {
            bytes_held(|| {
                let mut timeline = Timeline::new(document.clone(), 1, Vec::new()).unwrap();
                timeline.advance(until, u64::MAX);
                timeline
            })
        };
        row("the same with log, metrics and snapshots after an hour", timeline(hours(1)));
        row("each additional hour", (timeline(hours(3)) - timeline(hours(1))) / 2.0);
        table
    }
}

fn main() {
    #[cfg(not(target_arch = "wasm32"))]
    {
        use std::io::Write as _;
        // Ignore a closed pipe.
        let _ = write!(std::io::stdout(), "\n{}", native::table());
    }
}
