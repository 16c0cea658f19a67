//! Processor sharing: the cores are divided evenly among all jobs, up to one core each. This is the limit of
//! round-robin as the time slice goes to zero (Kleinrock 1967).
//!
//! Remaining work is counted in units of 2⁻²⁰ µs. Whenever a job arrives or leaves, each job is credited its share of
//! the elapsed time, rounded down. So a job ends late by less than one unit per arrival or departure, rounded up to a
//! whole microsecond. The integer arithmetic gives the same result on every platform.

use crate::sim::node::{Envelope, Job};
use crate::sim::{Discipline, Micros, Node, NodeId, Payload, Status, Time};

use super::{ScheduledEvent, World};

/// The fixed-point scale of remaining work.
const UNITS_PER_MICROSECOND: u64 = 1 << 20;

impl<P: Payload> Node<P> {
    /// Credits each job its share of the elapsed time. The job on core `done` has just ended and still counts.
    pub(super) fn advance_shares(&mut self, now: Time, done: Option<usize>) {
        let jobs = self.cores.iter().flatten().count() as u64 + u64::from(done.is_some());
        let elapsed = now.since(self.shares_updated_at);
        self.shares_updated_at = now;
        let active_cores = jobs.min(u64::from(self.machine.cores));
        self.busy = self.busy + Micros(elapsed.0.saturating_mul(active_cores));
        if let Some(entry) = done.and_then(|core| self.remaining_work.get_mut(core)) {
            *entry = 0;
        }
        let progress = u128::from(elapsed.0) * u128::from(UNITS_PER_MICROSECOND) * u128::from(active_cores)
            / u128::from(jobs.max(1));
        for remaining in &mut self.remaining_work {
            *remaining = remaining.saturating_sub(u64::try_from(progress).unwrap_or(u64::MAX));
        }
    }

    /// Updates each job's projected end, and returns the core and remaining time of the job that ends first.
    fn next_completion(&mut self, now: Time) -> Option<(usize, Micros)> {
        let jobs = self.cores.iter().flatten().count() as u64;
        let active_cores = jobs.min(u64::from(self.machine.cores)).max(1);
        let time_to_finish = |remaining: u64| {
            let total_work = u128::from(remaining) * u128::from(jobs);
            Micros(
                u64::try_from(total_work.div_ceil(u128::from(active_cores) * u128::from(UNITS_PER_MICROSECOND)))
                    .unwrap_or(u64::MAX),
            )
        };
        let mut first: Option<(usize, u64)> = None;
        for (core, entry) in self.cores.iter_mut().enumerate() {
            let Some(job) = entry else { continue };
            let remaining = self.remaining_work.get(core).copied().unwrap_or(0);
            job.due = now + time_to_finish(remaining);
            if first.is_none_or(|(_, min)| remaining < min) {
                first = Some((core, remaining));
            }
        }
        first.map(|(core, remaining)| (core, time_to_finish(remaining)))
    }
}

impl<P: Payload> World<P> {
    /// Adds a job to a processor-sharing machine.
    #[inline(never)]
    pub(super) fn start_shared_job(&mut self, id: NodeId, core: usize, envelope: Envelope<P>, work: Micros) {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return };
        node.advance_shares(now, None);
        if core == node.cores.len() {
            node.cores.push(None);
        }
        node.remaining_work.resize(node.cores.len(), 0);
        node.remaining_work[core] = work.0.saturating_mul(UNITS_PER_MICROSECOND);
        node.cores[core] = Some(Job { envelope, started: now, due: now, remaining: None, generation: 0 });
        self.schedule_next_completion(id);
    }

    /// Reschedules a processor-sharing machine after its core count changes.
    pub(super) fn reschedule_shared(&mut self, id: NodeId) {
        let is_sharing = |node: &&Node<P>| node.machine.discipline == Discipline::Sharing && node.status == Status::Up;
        if self.node(id).filter(is_sharing).is_some() {
            self.schedule_next_completion(id);
        }
    }

    /// Schedules the next job completion and invalidates the previously scheduled one.
    pub(super) fn schedule_next_completion(&mut self, id: NodeId) {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return };
        let Some((core, duration)) = node.next_completion(now) else { return };
        node.generation += 1;
        let generation = node.generation;
        for job in node.cores.iter_mut().flatten() {
            job.generation = 0;
        }
        if let Some(job) = &mut node.cores[core] {
            job.generation = generation;
        }
        self.queue.push(now + duration, ScheduledEvent::ServiceDone { node: id, core: core as u32, generation });
    }
}
