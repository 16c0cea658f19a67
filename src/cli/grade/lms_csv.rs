//! Writes the grades in the form that Moodle's grading worksheet or Canvas's gradebook imports.

use crate::cli::output::{CliError, Output, print_errors};

use super::download::Lms;
use super::gradebook::{Gradebook, text_cell, write_rows};
use super::mark::Status;
use super::submission::Submission;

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

impl Gradebook<'_> {
    /// A submission without a verdict gets no grade, so that importing does not hand out an unreviewed 0.
    pub fn write_lms_csv(&self, lms: Lms, out: Output) -> Result<(), CliError> {
        let header = match lms {
            Lms::Moodle => {
                ["Identifier", "Full name", "Grade", "Maximum Grade", "Last modified (grade)", "Feedback comments"]
            }
            Lms::Canvas => ["Student", "ID", "SIS User ID", "SIS Login ID", "Section", &self.title],
        };
        let mut rows = vec![header.map(text_cell).to_vec()];
        for (submission, mark) in &self.rows {
            let (Some(id), Some(_)) = (submission.id.clone(), submission.lms) else {
                print_errors([&format!(
                    "warning: \"{}\" has no student's ID, and is not in the file of --lms-csv",
                    submission.name
                )]);
                continue;
            };
            let has_verdict = matches!(mark.status, Status::Passed | Status::Failed);
            let (name, empty) = (text_cell(&submission.name), String::new);
            let score = if has_verdict { self.score(mark).to_string() } else { empty() };
            rows.push(match lms {
                // Moodle shows the comment as HTML.
                Lms::Moodle => {
                    let comment = text_cell(&crate::scene::svg::Escaped(&mark.reason).to_string());
                    vec![format!("Participant {id}"), name, score, self.points.to_string(), empty(), comment]
                }
                Lms::Canvas => vec![name, id, empty(), empty(), empty(), score],
            });
        }
        write_rows(&rows, out)
    }
}
