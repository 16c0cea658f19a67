//! Reads a table of names and links, as a form or a spreadsheet exports it.

use std::path::Path;

use crate::cli::input;
use crate::cli::output::CliError;

use super::content::find_links;
use super::submission::Source;

/// The words of a heading whose column identifies the student.
const NAME_WORDS: [&str; 8] = ["name", "student", "email", "mail", "id", "username", "surname", "login"];
const LINK_WORDS: [&str; 4] = ["link", "url", "submission", "answer"];

struct Row {
    line: u64,
    cells: Vec<String>,
}

impl Row {
    fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", |cell| cell.trim())
    }

    fn has_link(&self, column: usize) -> bool {
        !find_links(self.cell(column)).is_empty()
    }

    fn has_word(&self, column: usize, words: &[&str]) -> bool {
        self.cell(column).to_lowercase().split(|c: char| !c.is_alphanumeric()).any(|word| words.contains(&word))
    }
}

/// Returns each row's name and link. A row without a link is a submission too, so that no student goes missing.
pub fn read(path: &Path, scenario: &str) -> Result<Vec<(String, Source)>, CliError> {
    let error = |message: String| CliError::new(format!("{}: {message}", path.display()));
    let text = input::read(path).map_err(|problem| error(problem.to_string()))?;
    let tables = [b'|', b';', b',', b'\t'].map(|delimiter| parse(&text, delimiter));
    // With the right delimiter, the most cells are a link and nothing else.
    let is_only_link = |cell: &&String| find_links(cell) == [cell.trim()];
    let score = |rows: &Vec<Row>| {
        let cells = rows.iter().flat_map(|row| &row.cells);
        (cells.clone().filter(is_only_link).count(), cells.count())
    };
    let rows = tables.into_iter().max_by_key(score).unwrap_or_default();
    let columns = 0..rows.iter().map(|row| row.cells.len()).max().unwrap_or(0);
    let link_column = find_link_column(&rows, columns.clone(), scenario).map_err(error)?;
    let others = columns.filter(|column| *column != link_column);

    let is_header = |row: &Row| {
        let has_name = others.clone().any(|column| row.has_word(column, &NAME_WORDS));
        row.has_word(link_column, &LINK_WORDS) || has_name && !row.cell(link_column).is_empty()
    };
    let header = rows.iter().take_while(|row| !row.has_link(link_column)).position(is_header);
    let is_name = |column: &usize| header.is_some_and(|header| rows[header].has_word(*column, &NAME_WORDS));
    let has_names = others.clone().any(|column| is_name(&column));
    let submissions = rows[header.map_or(0, |header| header + 1)..].iter().map(|row| {
        let cells = others.clone().filter(|column| !has_names || is_name(column)).map(|column| row.cell(column));
        let name = cells.filter(|cell| !cell.is_empty()).collect::<Vec<_>>().join(" ");
        (
            if name.is_empty() { format!("line {}", row.line) } else { name },
            Source::Text(row.cell(link_column).to_owned()),
        )
    });
    Ok(submissions.collect())
}

fn parse(text: &str, delimiter: u8) -> Vec<Row> {
    let reader =
        csv::ReaderBuilder::new().delimiter(delimiter).has_headers(false).flexible(true).from_reader(text.as_bytes());
    // Valid UTF-8 in memory cannot fail with flexible lengths.
    let records = reader.into_records().flatten().filter(|record| !record.as_slice().trim().is_empty());
    let to_row = |record: csv::StringRecord| Row {
        line: record.position().map_or(0, csv::Position::line),
        cells: record.iter().map(str::to_owned).collect(),
    };
    records.map(to_row).collect()
}

/// Returns the column with the most links to the scenario, or else with the most links.
fn find_link_column(rows: &[Row], columns: std::ops::Range<usize>, scenario: &str) -> Result<usize, String> {
    let score = |column: usize| {
        let with_links = rows.iter().filter(|row| row.has_link(column));
        (with_links.clone().filter(|row| row.cell(column).contains(scenario)).count(), with_links.count())
    };
    let best = columns.clone().map(score).max().filter(|(_, links)| *links > 0);
    match columns.filter(|column| Some(score(*column)) == best).collect::<Vec<_>>()[..] {
        [] => Err("expected a table with a name and a Faultline link in each row, but no cell has a link".to_owned()),
        [column] => Ok(column),
        [first, second, ..] => Err(format!("columns {} and {} both have links; keep only one", first + 1, second + 1)),
    }
}
