//! Runs independent jobs on all cores. `RAYON_NUM_THREADS` limits the number of threads.

use rayon::prelude::*;

use super::output::progress_bar;

/// Returns `work(0)`, …, `work(jobs - 1)`, and shows a progress bar meanwhile.
///
/// Jobs start in ascending order, so a search for the first match wastes little work on later jobs. A plain parallel
/// iterator would instead give each thread a distant part of the range.
pub fn map_parallel<T: Send>(jobs: usize, work: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let progress = progress_bar(jobs as u64);
    let run = |job| {
        let result = work(job);
        progress.inc(1);
        (job, result)
    };
    let mut results: Vec<(usize, T)> = (0..jobs).par_bridge().map(run).collect();
    results.sort_unstable_by_key(|(job, _)| *job);
    results.into_iter().map(|(_, result)| result).collect()
}
