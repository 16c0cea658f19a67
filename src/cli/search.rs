//! Spreads the runs of a search over shards and threads. The result does not depend on the number of threads.

use std::rc::Rc;
use std::sync::atomic::{AtomicU32, Ordering};

use rayon::prelude::*;
use serde_json::{Value as Json, json};

use crate::scenario::Tree;
use crate::scenario::schema::{self, Schema};
use crate::timeline::{Counterexample, Cursor, Moment};

use super::output::{CliError, to_json};

/// The largest `--runs`.
pub const RUN_LIMIT: i64 = 10_000_000;

#[derive(clap::Args)]
pub struct Sharding {
    /// Number of threads. It does not affect the result [default: all cores]
    #[arg(long, short, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    pub jobs: Option<u16>,
    /// Try only the runs I, I+N, I+2N, …, where I is from 1 to N
    #[arg(long, value_name = "I/N", default_value = "1/1", value_parser = parse_shard)]
    pub shard: (u32, u32),
}

fn parse_shard(text: &str) -> Result<(u32, u32), String> {
    let parsed =
        text.split_once('/').and_then(|(index, count)| index.trim().parse().ok().zip(count.trim().parse().ok()));
    parsed
        .filter(|(index, count)| (1..=*count).contains(index))
        .ok_or("expected I/N with I from 1 to N, such as 2/8".into())
}

impl Sharding {
    /// Returns the indices of this shard's runs, from 0.
    pub fn indices(&self, runs: u32) -> Vec<u32> {
        (self.shard.0 - 1..runs).step_by(self.shard.1 as usize).collect()
    }

    pub fn label(&self) -> String {
        format!("{}/{}", self.shard.0, self.shard.1)
    }

    /// Tries the runs with these indices in parallel, and returns the results of those before the first that fails.
    ///
    /// `try_run` gets the start, the index, and a function that returns false once an earlier run has failed.
    pub fn passing_runs<T: Send>(
        &self,
        start: &Moment,
        indices: &[u32],
        try_run: impl Fn(&Moment, u32, &dyn Fn() -> bool) -> Option<T> + Sync,
    ) -> Result<Vec<T>, CliError> {
        let start = SharedMoment::new(start);
        let first_failure = AtomicU32::new(u32::MAX);
        let is_needed = |index: u32| index < first_failure.load(Ordering::Relaxed);
        let run = |index: u32| {
            let passed = start.to_moment().and_then(|start| try_run(&start, index, &|| is_needed(index)));
            if passed.is_none() {
                first_failure.fetch_min(index, Ordering::Relaxed);
            }
            (index, passed)
        };
        let threads = rayon::ThreadPoolBuilder::new().num_threads(self.jobs.map_or(0, usize::from));
        let threads = threads.build().map_err(|error| CliError::new(format!("--jobs: {error}")))?;
        // The bridge starts the runs in ascending order, so little work is wasted on those after a failure.
        let needed = indices.iter().copied().take_while(|index| is_needed(*index));
        let mut results: Vec<(u32, Option<T>)> = threads.install(|| needed.par_bridge().map(run).collect());
        results.sort_unstable_by_key(|(index, _)| *index);
        Ok(results.into_iter().map_while(|(_, passed)| passed).collect())
    }
}

/// Returns the JSON object for a search's violation, without its link.
pub fn counterexample_as_json(failure: &Counterexample) -> Json {
    let faults = failure.faults.iter().map(|fault| {
        let mut json = json!({ "at": to_json(&fault.at), "action": fault.act.describe() });
        // The first action does not say how long a nemesis's fault lasts, or what shape it has.
        if failure.moment.document.nemesis.is_some() {
            json["description"] = failure.describe_fault(fault).into();
        }
        json
    });
    json!({
        "run": failure.run,
        "seed": failure.moment.seed.to_string(),
        "property": failure.broken.check,
        "kind": failure.broken.kind.name(),
        "at": to_json(&failure.broken.at),
        "message": failure.broken.told,
        "faults": faults.collect::<Vec<_>>(),
    })
}

/// The inputs of a search in a form that threads can share. A [`Moment`] holds `Rc`s, so each job builds its own.
struct SharedMoment {
    document: Tree,
    seed: u64,
    settings: Tree,
    actions: Tree,
}

impl SharedMoment {
    fn new(moment: &Moment) -> SharedMoment {
        let Moment { document, seed, settings, acts: actions, .. } = moment;
        SharedMoment {
            document: document.to_tree(),
            seed: *seed,
            settings: settings.to_tree(),
            actions: actions.to_tree(),
        }
    }

    fn to_moment(&self) -> Option<Moment> {
        Some(Moment {
            document: Rc::new(schema::read(&self.document).ok()?),
            seed: self.seed,
            settings: schema::read(&self.settings).ok()?,
            acts: schema::read(&self.actions).ok()?,
            cursor: Cursor::default(),
        })
    }
}
