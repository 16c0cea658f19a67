//! Tests a program as real processes. The network, clients, services and checks are the simulator's, with its clock
//! tied to real time. The processes' output is recorded, which makes the run replayable.
#![expect(clippy::disallowed_types, reason = "processes run in real time")]

mod clock;
mod cluster;
mod executable;
mod input;
mod output;
mod process;
mod recording;
mod session;

use std::hash::{BuildHasher, RandomState};

use crate::cli::children::{OrphanReaper, ProcessTree, raise_file_limit};
use crate::cli::interrupt;
use crate::cli::output::CliError;
use crate::cli::search::Sharding;
use crate::scenario::NemesisFault;
use crate::timeline::{FaultSearch, Moment};

use super::failure::Failure;
use super::report::TestResult;
pub use executable::Executable;
pub use recording::Recording;
pub use session::LiveRun;
use session::Session;

/// Returns a short seed that differs between commands, so that repeating a test tries other faults.
pub fn random_seed() -> u64 {
    RandomState::new().hash_one(()) % 1_000_000
}

/// Performs the runs one after another, so that they do not compete for the processor, until one fails.
pub fn run(executable: &Executable, start: Moment, runs: u32, sharding: &Sharding) -> Result<TestResult, CliError> {
    let has_pauses = start.document.nemesis.iter().any(|nemesis| nemesis.faults.contains(&NemesisFault::Pause));
    if has_pauses && !ProcessTree::CAN_PAUSE {
        return Err(CliError::new("processes cannot be paused on Windows; use partition and kill, or run under WSL"));
    }
    interrupt::catch();
    raise_file_limit();
    let mut result =
        TestResult { start, shard: sharding.label(), runs: Vec::new(), failure: None, recording: None, advice: None };
    for index in sharding.indices(runs) {
        let _orphans = OrphanReaper::start();
        let seed = result.start.seed.wrapping_add(index.into());
        let moment = FaultSearch::over_seeds(&Moment { seed, ..result.start.clone() }, 1)?.current_run();
        let label = if runs > 1 { format!("run {} of {runs}, ", index + 1) } else { String::new() };
        let finished = Session::new(executable, moment)?.run(label)?;
        if let Some(violation) = &finished.violation {
            result.failure = Some(Failure::from_live_run(&finished, violation, index + 1)?);
            result.recording = Some(finished.recording);
            break;
        }
        result.runs.push(finished.summary);
        result.recording.get_or_insert(finished.recording);
        if interrupt::check().is_err() {
            break;
        }
    }
    Ok(result)
}
