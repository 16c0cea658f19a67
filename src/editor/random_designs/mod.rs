//! Property tests of random architectures, drawn from the palette with random settings and faults.
//!
//! A failure prints its seed and its document. `FAULTLINE_LONG` tries more seeds.

mod design;
mod faults;
mod requests;
mod settings;
mod values;

use std::ops::Range;

#[expect(clippy::disallowed_methods, reason = "the variable selects how much is tested, not how a run behaves")]
fn seeds(quick: u64, long: u64) -> Range<u64> {
    0..if std::env::var_os("FAULTLINE_LONG").is_some() { long } else { quick }
}
