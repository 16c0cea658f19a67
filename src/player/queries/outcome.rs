//! The results of a comparison, as the panel, images, reports and the command line show them.

use crate::sim::{Time, fixed};
use crate::timeline::Timeline;

use super::comparison_rows::{ComparisonRow, comparison_rows};
use super::incident::fault_times;
use super::paired_charts::{PairedChart, paired_charts};
use super::seeds::{SeedResult, min_agreeing};

/// The letters of the pinned run and the current one.
pub const SIDE_LETTERS: [&str; 2] = ["A", "B"];

/// The table and the charts of two runs, from their start to `until`.
#[derive(Debug, PartialEq)]
pub struct Outcome {
    pub until: Time,
    /// The number of seeds behind the rows. The charts show the first.
    pub seeds: usize,
    pub rows: Vec<ComparisonRow>,
    pub charts: Vec<PairedChart>,
    /// The times at which faults begin and end.
    pub faults: Vec<Time>,
}

impl Outcome {
    /// Compares two runs up to their cursors. `seeds` holds the results of their repeats, if there are any.
    pub fn new(sides: [&Timeline; 2], seeds: &[SeedResult]) -> Outcome {
        let runs = sides.map(Timeline::run);
        let until = sides[1].now();
        let mut faults = fault_times(sides);
        faults.retain(|at| *at <= until);
        let rows = comparison_rows(runs, (seeds.len() > 1).then_some(seeds));
        Outcome { until, seeds: seeds.len().max(1), rows, charts: paired_charts(runs), faults }
    }

    /// Returns the heading of the table's first column.
    pub fn interval(&self) -> String {
        tr!("From 0 to {}", format_seconds(self.until))
    }
}

/// Returns a sentence that says how far a table from this many seeds can be trusted.
pub fn seeds_note(seeds: usize) -> String {
    match seeds {
        1 => tr!("One seed, so a small change can be noise."),
        _ => tr!(
            "Medians of {seeds} seeds. A change counts if at least {} seeds agree on its direction.",
            min_agreeing(seeds)
        ),
    }
}

/// Formats a time with its unit and at most one decimal.
pub fn format_seconds(at: Time) -> String {
    format!("{} s", fixed(at.seconds(), 1).trim_end_matches(".0"))
}
