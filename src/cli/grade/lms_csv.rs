//! Writes the grades in the form that Moodle's grading worksheet or Canvas's gradebook imports.

use crate::cli::output::{CliError, Output, print_errors};
use crate::sim::printable;

use super::download::Lms;
use super::gradebook::{Gradebook, review_reason, text_cell, to_csv};
use super::mark::Status;
use super::submission::{Source, Submission};

const MAX_WARNING_CHARS: usize = 400;
const GROUP_WARNING: &str = "warning: do not import the file of --lms-csv if students submitted in groups. Moodle's download then has the groups' numbers, which look like participants', so other students would get the grades";
const REGRADE_NOTE: &str = "note: to replace earlier grades, tick \"Allow updating records that have been modified more recently in Moodle than in the spreadsheet\" when you upload";

/// Returns the system that the submissions came from.
pub fn source_of(submissions: &[Submission]) -> Result<Lms, CliError> {
    let mut systems: Vec<Lms> = submissions.iter().filter_map(|submission| submission.lms).collect();
    systems.sort_unstable();
    systems.dedup();
    match systems[..] {
        [lms] => Ok(lms),
        [] => {
            Err(CliError::new("--lms-csv: no submission has the name that a download from Moodle or Canvas gives it"))
        }
        _ => Err(CliError::new(
            "--lms-csv: the submissions are from both Moodle and Canvas; grade each download by itself",
        )),
    }
}

/// Returns the score of a pass, if it is known. Neither system scales an imported grade to the assignment's maximum.
pub fn points(given: Option<f64>, submissions: &[Submission]) -> Option<f64> {
    let max_grade = submissions.iter().find_map(|submission| submission.max_grade);
    match (given, max_grade) {
        (None, None) => warn("a pass is imported as 1 point. Give the assignment's maximum with --points"),
        (Some(given), Some(max)) if given != max => {
            warn(&format!("--points is {given}, but the worksheet's maximum grade is {max}"));
        }
        _ => {}
    }
    given.or(max_grade)
}

fn warn(text: &str) {
    print_errors([&format!("warning: {}", printable(text, MAX_WARNING_CHARS))]);
}

impl Gradebook<'_> {
    /// A grade stays empty unless the student, the file and the verdict are all known.
    pub fn write_lms_csv(&self, lms: Lms, mut out: Output) -> Result<(), CliError> {
        let header = match lms {
            Lms::Moodle => {
                ["Identifier", "Full name", "Grade", "Maximum Grade", "Last modified (grade)", "Feedback comments"]
            }
            Lms::Canvas => ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", &self.title],
        };
        let mut rows = vec![header.map(text_cell).to_vec()];
        for (submission, mark) in &self.rows {
            if submission.lms.is_none() {
                warn(&format!("\"{}\" has no student's ID, and is not in the file of --lms-csv", submission.name));
                continue;
            }
            let mut review = review_reason(submission, mark);
            if !matches!(mark.status, Status::Passed | Status::Failed) {
                review.get_or_insert_with(|| format!("The result is \"{}\".", mark.status.name()));
            }
            let mut score = self.score(mark).to_string();
            if let Some(reason) = review {
                warn(&format!("\"{}\" has no grade in the file of --lms-csv. {reason}", submission.name));
                score.clear();
            }
            let name = text_cell(&submission.name);
            let id = submission.id.clone().unwrap_or_default();
            rows.push(match lms {
                Lms::Moodle => {
                    // Moodle shows the comment to the student, as HTML.
                    let comment = if review_reason(submission, mark).is_some() { "" } else { &mark.reason };
                    let comment = text_cell(&crate::scene::svg::Escaped(comment).to_string());
                    let max_grade = submission.max_grade.unwrap_or(self.points).to_string();
                    let graded_at = match submission.graded_at.as_deref().unwrap_or_default() {
                        // Moodle's sign for no date is not a formula.
                        "-" => "-".to_owned(),
                        date => text_cell(date),
                    };
                    vec![format!("Participant {id}"), name, score, max_grade, graded_at, comment]
                }
                Lms::Canvas => vec![name, id, String::new(), String::new(), String::new(), score],
            });
        }
        if lms == Lms::Moodle {
            print_moodle_cautions(&self.class.submissions);
        }
        // Older importers refuse a file with a byte order mark.
        out.bytes(&to_csv(&rows)?)?;
        out.finish()
    }
}

fn print_moodle_cautions(submissions: &[Submission]) {
    if submissions.iter().any(|submission| matches!(submission.source, Source::Parts(_))) {
        print_errors([&GROUP_WARNING.to_owned()]);
    }
    if submissions.iter().all(|submission| submission.graded_at.is_none()) {
        print_errors([&REGRADE_NOTE.to_owned()]);
    }
}
