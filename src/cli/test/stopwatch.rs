//! Watches the real time that a test in simulated time takes: it reports progress through a pipe, and applies `--timeout`.
#![expect(clippy::disallowed_types, reason = "it measures real time")]

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use indicatif::ProgressBar;

use crate::cli::output::print_errors;
use crate::sim::Micros;

const REPORT_INTERVAL: Duration = Duration::from_secs(10);

pub struct Stopwatch {
    started: Instant,
    timeout: Option<Duration>,
    reports: AtomicU64,
}

impl Stopwatch {
    pub fn start(timeout: Option<Micros>) -> Stopwatch {
        let timeout = timeout.map(|timeout| Duration::from_micros(timeout.0));
        Stopwatch { started: Instant::now(), timeout, reports: AtomicU64::new(0) }
    }

    pub fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    pub fn has_expired(&self) -> bool {
        self.timeout.is_some_and(|timeout| self.elapsed() >= timeout)
    }

    /// Prints a line at intervals if the bar, which counts simulated time, is not drawn.
    pub fn report(&self, progress: &ProgressBar) {
        let seconds = self.elapsed().as_secs();
        let due = seconds / REPORT_INTERVAL.as_secs();
        if !progress.is_hidden() || self.reports.fetch_max(due, Ordering::Relaxed) >= due {
            return;
        }
        let percent = 100 * progress.position() / progress.length().unwrap_or(1).max(1);
        print_errors([&format!(
            "still running after {seconds} s, at {percent}% of the simulated time. --timeout sets a limit"
        )]);
    }
}
