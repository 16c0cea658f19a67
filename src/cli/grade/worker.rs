//! Grades one submission in a child process. The job arrives as JSON on its standard input, and each line of its
//! standard output is a report.
#![expect(clippy::disallowed_types, reason = "a submission has a limit on real time")]

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use crate::cli::children::ProcessTree;
use crate::cli::output::{CliError, Output};
use crate::cli::{Exit, INCONCLUSIVE_STATUS, interrupt};
use crate::sim::Micros;

use super::assignment::{Assignment, SerializedAssignment, Task};
use super::challenge::Attempt;
use super::exercise;
use super::mark::{Mark, Replay, Status};
use super::submission::Source;

pub const WORKER_COMMAND: &str = "internal-worker";
const POLL_INTERVAL: Duration = Duration::from_millis(5);

#[derive(Serialize, Deserialize)]
pub struct Job {
    pub assignment: SerializedAssignment,
    pub source: Source,
    pub threads: u16,
    /// Where the replay of a failed executable goes.
    pub replay_path: PathBuf,
}

#[derive(Serialize, Deserialize)]
enum Report {
    /// The code is about to run. The link serves if no mark follows.
    Started(Option<Replay>),
    Finished(Mark),
}

impl Job {
    /// # Errors
    /// Fails only for a cause outside the submission, such as a full disk.
    pub fn run_in_worker(&self, timeout: Micros) -> Result<Mark, CliError> {
        let setup_error = |error: io::Error| CliError::new(format!("a worker process cannot be started: {error}"));
        let folder = TempDir::with_prefix("faultline-").map_err(setup_error)?;
        let status = wait(self.spawn(folder.path()).map_err(setup_error)?, timeout)?;
        let read = |name: &str| fs::read_to_string(folder.path().join(name)).unwrap_or_default();
        let replay = match read("stdout").lines().rev().find_map(|line| serde_json::from_str(line).ok()) {
            Some(Report::Finished(mark)) => return Ok(mark),
            Some(Report::Started(replay)) => replay,
            None => None,
        };
        let mark = match status {
            None => Mark::new(
                Status::Timeout,
                format!("Grading did not finish in {timeout}. Look for an endless loop or a flood of messages."),
            ),
            Some(status) if status.code() == Some(INCONCLUSIVE_STATUS.into()) => {
                Mark::new(Status::Timeout, "A node is stuck in a built-in operation of JavaScript.")
            }
            Some(status) => {
                Mark::new(Status::Inconclusive, format!("The worker crashed ({status}). {}", read("stderr").trim()))
            }
        };
        Ok(Mark { replay, ..mark })
    }

    fn spawn(&self, folder: &Path) -> io::Result<ProcessTree> {
        fs::write(folder.join("stdin"), serde_json::to_vec(self)?)?;
        let mut command = Command::new(std::env::current_exe()?);
        command.arg(WORKER_COMMAND).stdin(File::open(folder.join("stdin"))?);
        command.stdout(File::create(folder.join("stdout"))?).stderr(File::create(folder.join("stderr"))?);
        // Its temporary files are then removed even if it is killed.
        command.env(if cfg!(windows) { "TMP" } else { "TMPDIR" }, folder);
        ProcessTree::spawn(command)
    }

    fn grade(&self, Assignment { document, task }: &Assignment, out: &mut Output) -> Result<Mark, CliError> {
        match task {
            Task::Break { step } => {
                Ok(Attempt::new(document, *step, &self.source.read_link(document)?)?.grade_faults())
            }
            Task::Fix { step, seeds } => {
                Attempt::new(document, *step, &self.source.read_link(document)?)?.grade_fix(*seeds)
            }
            Task::Write { seeds, executable: Some(name) } => {
                exercise::grade_executable(document, &self.source.find_executable(name)?, *seeds, &self.replay_path)
            }
            Task::Stages { first_seed, runs } => {
                exercise::grade_stages(document, &self.source.read_code(document)?, (*first_seed, *runs), self.threads)
            }
            Task::Write { seeds, executable: None } => {
                let start = exercise::start_with(document, &self.source.read_code(document)?, *seeds)?;
                send(&Report::Started(exercise::link_to_start(&start)), out)?;
                let is_starter = start.document.code == document.code;
                let mut mark = exercise::grade_script(start, *seeds, self.threads)?;
                if is_starter {
                    mark.reason.insert_str(0, "This is the unchanged starter code. ");
                }
                Ok(mark)
            }
        }
    }
}

/// Returns the worker's exit status, or kills it after the timeout.
fn wait(mut worker: ProcessTree, timeout: Micros) -> Result<Option<ExitStatus>, CliError> {
    let started = Instant::now();
    loop {
        interrupt::check()?;
        match worker.status() {
            None if started.elapsed() < Duration::from_micros(timeout.0) => std::thread::sleep(POLL_INTERVAL),
            status => return Ok(status),
        }
    }
}

fn send(report: &Report, out: &mut Output) -> Result<(), CliError> {
    out.bytes(format!("{}\n", serde_json::json!(report)).as_bytes())?;
    out.flush()
}

/// The main function of a worker.
pub fn work(out: &mut Output) -> Result<Exit, CliError> {
    let job: Job =
        serde_json::from_reader(io::stdin().lock()).map_err(|error| CliError::new(format!("invalid job: {error}")))?;
    let mark = match job.grade(&job.assignment.parse()?, out) {
        Err(CliError::Messages(lines)) => Mark::new(Status::Invalid, lines.join("; ")),
        graded => graded?,
    };
    send(&Report::Finished(mark), out).map(|()| Exit::Success)
}
