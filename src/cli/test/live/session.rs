//! The event loop of one live run.

use std::rc::Rc;
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressFinish};

use crate::cli::interrupt;
use crate::cli::output::CliError;
use crate::cli::play::Playback;
use crate::cli::test::logs::LogTails;
use crate::cli::test::report::RunSummary;
use crate::cli::test::runner::{require_checks, style};
use crate::model::{Violation, World};
use crate::scenario::Run;
use crate::sim::format_time;
use crate::systems::maelstrom::{ProcessNode, expected_end};
use crate::timeline::{Cursor, Moment};

use super::Executable;
use super::clock::Clock;
use super::cluster::{Cluster, Phase};
use super::output::{Content, StreamEvent};
use super::recording::{MAX_RECORDING_GB, Recording, deliver};

/// The reads that may wait for the event loop. Beyond that, a process that writes has to wait.
const MAX_QUEUED_READS: usize = 32;
/// How often the processes' health is checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// How long standard error is still read after a violation. A program may log an error just after it replies.
const LAST_LOGS_WAIT: Duration = Duration::from_millis(100);
/// The steps after which the clock starts although a process is still starting, since the others are already busy.
const MAX_STARTUP_STEPS: u64 = 10_000;
/// No snapshot is taken while more bytes are in flight or unread, because it would keep them in memory.
const MAX_SNAPSHOT_BYTES: usize = 4 << 20;

pub struct Session<'a> {
    moment: Moment,
    playback: Playback,
    cluster: Cluster<'a>,
    events: Receiver<StreamEvent>,
    recording: Recording,
    clock: Clock,
}

/// A run that has ended.
pub struct LiveRun {
    pub moment: Moment,
    pub world: World,
    pub summary: RunSummary,
    pub violation: Option<Violation>,
    pub logs: LogTails,
    pub recording: Recording,
}

impl<'a> Session<'a> {
    /// Prepares a run with the faults of `moment`, whose cursor is the run's latest end.
    pub fn new(executable: &'a Executable, moment: Moment) -> Result<Session<'a>, CliError> {
        let document = Rc::new(moment.document.with_settings(&moment.settings)?);
        let mut templates = document.templates()?;
        ProcessNode::install(&mut templates);
        let playback = Playback::new(Run::from_templates(templates, document, moment.seed), &moment.acts);
        require_checks(&playback.run)?;
        let (sender, events) = mpsc::sync_channel(MAX_QUEUED_READS);
        let (cluster, recording) = (Cluster::new(executable, sender)?, Recording::new(&playback)?);
        Ok(Session { moment, playback, cluster, events, recording, clock: Clock::new() })
    }

    /// Runs until the workload finishes or a property is violated. `label` precedes the progress.
    pub fn run(mut self, label: String) -> Result<LiveRun, CliError> {
        let progress = ProgressBar::new(expected_end(&self.playback.run.world).unwrap_or(self.moment.cursor.at).0)
            .with_style(style("{bar:24} {prefix}{wide_msg}"))
            .with_prefix(label)
            .with_finish(ProgressFinish::AndClear);
        self.advance(None)?;
        self.clock = Clock::new();
        let mut checked_at = Duration::ZERO;
        while !self.has_failed() {
            let until_due = self.playback.next_at().and_then(|at| self.clock.until(at));
            let event = self.events.recv_timeout(until_due.unwrap_or(CHECK_INTERVAL).min(CHECK_INTERVAL)).ok();
            let elapsed = self.clock.tick();
            self.advance(event)?;
            self.start_clock_when_ready();
            if elapsed >= checked_at + CHECK_INTERVAL {
                self.check(elapsed - std::mem::replace(&mut checked_at, elapsed))?;
                progress.set_position(self.clock.now().0);
                progress.set_message(self.describe_progress());
                if self.is_complete() {
                    break;
                }
            }
        }
        self.finish()
    }

    /// Brings the simulation up to the clock, and then passes it a process's output.
    fn advance(&mut self, event: Option<StreamEvent>) -> Result<(), CliError> {
        let at = self.clock.now();
        self.playback.advance(Cursor { at, steps: None }, &mut self.cluster)?;
        if let Some(event) = event {
            self.clock.note_lag_since(event.read_at);
            self.cluster.receive(event);
        }
        while let Some((node, output)) = self.cluster.pending.pop_front() {
            self.recording.append(at, node, &output)?;
            deliver(&mut self.playback, node, &output, &mut self.cluster)?;
        }
        Ok(())
    }

    /// Time stays at 0 while the processes start, so that a slow start shortens neither the workload nor its first
    /// fault. A message with latency needs the clock, though.
    fn start_clock_when_ready(&mut self) {
        let run = &self.playback.run;
        let is_busy = run.world.in_flight() > 0 || run.steps() > MAX_STARTUP_STEPS;
        if !self.clock.has_started() && (is_busy || self.cluster.have_all_sent_messages()) {
            self.clock.start();
        }
    }

    fn check(&mut self, elapsed: Duration) -> Result<(), CliError> {
        let world = &self.playback.run.world;
        self.cluster.check(elapsed, world);
        if self.recording.is_snapshot_due(world.now())
            && self.cluster.buffered_bytes(world).iter().sum::<usize>() <= MAX_SNAPSHOT_BYTES
        {
            self.recording.snapshot(&self.playback);
        }
        self.advance(None)
    }

    fn has_failed(&self) -> bool {
        let run = &self.playback.run;
        run.violation_count() > 0 || run.world.halted().is_some() || self.why_cut_short().is_some()
    }

    fn why_cut_short(&self) -> Option<String> {
        let describe_limit = || {
            let now = format_time(self.clock.now());
            format!("the nodes had written {MAX_RECORDING_GB} GB after {now} s, which is the limit of a recording.")
        };
        if interrupt::check().is_err() {
            return Some(format!("the test was interrupted after {} s.", format_time(self.clock.now())));
        }
        self.cluster.first_error.clone().or_else(|| self.recording.is_full().then(describe_limit))
    }

    fn is_complete(&self) -> bool {
        (self.cluster.phase == Phase::Finished || self.clock.now() >= self.moment.cursor.at)
            && self.cluster.is_settled(&self.playback.run.world)
    }

    fn describe_progress(&self) -> String {
        if !self.clock.has_started() {
            return "waiting for init_ok".to_owned();
        }
        let phase = if self.cluster.phase == Phase::Recovering { ", waiting for the final reads" } else { "" };
        format!("{:.0} s, {} operations{phase}", self.clock.now().seconds(), self.cluster.operations)
    }

    fn read_last_logs(&mut self) -> Result<(), CliError> {
        let deadline = Instant::now() + LAST_LOGS_WAIT;
        while let Some(remaining) = deadline.checked_duration_since(Instant::now()) {
            let event = self.events.recv_timeout(remaining).ok();
            self.advance(event.filter(|event| matches!(event.content, Content::Logs(_))))?;
        }
        Ok(())
    }

    fn finish(mut self) -> Result<LiveRun, CliError> {
        if self.has_failed() {
            self.read_last_logs()?;
        }
        let cut_short = self.why_cut_short();
        let Session { moment, mut playback, mut cluster, mut recording, clock, .. } = self;
        let logs = std::mem::take(&mut cluster.logs);
        drop(cluster);
        playback.run.conclude();
        recording.finish(&playback)?;
        let summary = RunSummary::new(&playback.run, &moment);
        let summary =
            RunSummary { inconclusive: cut_short.or(summary.inconclusive), max_lag: clock.max_lag, ..summary };
        let violation = playback.run.violations().first().cloned();
        Ok(LiveRun { moment, world: playback.run.world, summary, violation, logs, recording })
    }
}
