//! A table of plain text, which each export format lays out in its own way.

use crate::player::queries::comparison_rows::ComparisonRow;
use crate::player::queries::outcome::{Outcome, SIDE_LETTERS};
use crate::player::text::translated;

pub struct Table {
    pub header: Vec<String>,
    pub rows: Vec<TableRow>,
    /// Whether the columns after the first hold values, aligned to the right. Otherwise the last column holds prose.
    pub is_numeric: bool,
}

pub struct TableRow {
    pub cells: Vec<String>,
    /// Whether the last cell is marked as better or worse.
    pub is_better: Option<bool>,
}

impl Table {
    pub fn of_text(header: &[&str], rows: Vec<Vec<String>>) -> Table {
        let rows = rows.into_iter().map(|cells| TableRow { cells, is_better: None }).collect();
        Table { header: header.iter().copied().map(translated).collect(), rows, is_numeric: false }
    }

    /// Returns the results of a comparison. A word repeats the color of each change.
    pub fn of_outcome(outcome: &Outcome) -> Table {
        let row = |ComparisonRow { name, values: [a, b], change, is_better }: &ComparisonRow| {
            let judgment = is_better.map(|is_better| if is_better { tr!("better") } else { tr!("worse") });
            let parts = [translated(change)].into_iter().filter(|change| !change.is_empty()).chain(judgment);
            let change = parts.collect::<Vec<_>>().join(", ");
            TableRow { cells: [name, a, b, &change].map(|cell| translated(cell.trim())).into(), is_better: *is_better }
        };
        let [a, b] = SIDE_LETTERS.map(str::to_owned);
        let header = vec![outcome.interval(), a, b, tr!("Change")];
        Table { header, rows: outcome.rows.iter().map(row).collect(), is_numeric: true }
    }
}
