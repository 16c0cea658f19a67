//! Processor sharing: the cores are divided evenly among all jobs, up to one core each. This is the limit of
//! round-robin as the time slice goes to zero (Kleinrock 1967).
//!
//! Remaining work is counted in units of 2⁻²⁰ µs. Whenever a job arrives or leaves, each job is credited its share of
//! the elapsed time, rounded down. So a job ends late by less than one unit per arrival or departure, rounded up to a
//! whole microsecond. The integer arithmetic gives the same result on every platform.
//!
//! All jobs get the same credit, so it is summed once, and each job stores the sum at which it ends. This is the virtual
//! time of fair queueing (Demers, Keshav and Shenker 1989).

use crate::sim::cores::Cores;
use crate::sim::node::{Envelope, Job};
use crate::sim::{Discipline, Micros, Node, NodeId, Payload, SortedMap, Status, Time};

use super::{ScheduledEvent, World};

/// The fixed-point scale of remaining work.
const UNITS_PER_MICROSECOND: u64 = 1 << 20;

/// The generation of a job that is not the next to end, and so has no event.
pub(super) const UNSCHEDULED: u32 = 0;

/// The progress of the jobs on a processor-sharing machine.
#[derive(Clone, Default)]
pub(in crate::sim) struct SharedProcessor {
    /// The credit that a job would have if it had been running from the start.
    credit: u128,
    /// Each allocated core's job.
    jobs: Vec<SharedJob>,
    /// The `end` and core of each job, in the order in which they end.
    by_end: SortedMap<(u128, usize), ()>,
    /// The sender, request ID and core of each job that can be canceled.
    by_request: SortedMap<((u64, u64), u64), ()>,
    /// The core whose completion event is pending.
    scheduled: Option<usize>,
}

#[derive(Clone, Copy, Default)]
struct SharedJob {
    /// The credit at which it ends, or 0 once it has no work left.
    end: u128,
    request: Option<(u64, u64)>,
}

impl SharedProcessor {
    pub fn bytes(&self) -> usize {
        size_of::<Self>() + size_of_val(&*self.jobs) + self.by_end.bytes() + self.by_request.bytes()
    }

    /// Returns the lowest core that serves this request.
    pub(super) fn core_of(&self, from: NodeId, request_id: u64) -> Option<usize> {
        let wanted = (u64::from(from.0), request_id);
        let ((request, core), ()) = self.by_request.iter_after(|(request, _)| *request < wanted).next()?;
        (*request == wanted).then_some(*core as usize)
    }

    fn remaining_work(&self, core: usize) -> u64 {
        self.jobs[core].end.saturating_sub(self.credit) as u64
    }

    fn add(&mut self, core: usize, work: u64, request: Option<(u64, u64)>) {
        let end = self.credit + u128::from(work);
        self.jobs[core] = SharedJob { end, request };
        self.by_end.insert((end, core), ());
        if let Some(request) = request {
            self.by_request.insert((request, core as u64), ());
        }
    }

    fn remove(&mut self, core: usize) {
        let SharedJob { end, request } = std::mem::take(&mut self.jobs[core]);
        self.by_end.remove(&(end, core));
        if let Some(request) = request {
            self.by_request.remove(&(request, core as u64));
        }
    }

    fn add_credit(&mut self, progress: u128) {
        self.credit += progress;
        // Jobs that have no work left end in the order of their cores.
        loop {
            let next = self.by_end.iter_after(|(end, _)| *end == 0).next().copied();
            let Some(((end, core), ())) = next else { return };
            if end > self.credit {
                return;
            }
            self.by_end.remove(&(end, core));
            self.by_end.insert((0, core), ());
            self.jobs[core].end = 0;
        }
    }
}

impl<P: Payload> Node<P> {
    /// Credits each job its share of the elapsed time. The job on core `done` has just ended and still counts.
    pub(super) fn advance_shares(&mut self, now: Time, done: Option<usize>) {
        let jobs = self.cores.busy_count() as u64 + u64::from(done.is_some());
        let elapsed = now.since(self.shares_updated_at);
        self.shares_updated_at = now;
        let active_cores = jobs.min(u64::from(self.machine.cores));
        self.busy = self.busy + Micros(elapsed.0.saturating_mul(active_cores));
        let Some(shared) = &mut self.shared else { return };
        if let Some(core) = done {
            shared.remove(core);
        }
        let total_progress = u128::from(elapsed.0) * u128::from(UNITS_PER_MICROSECOND) * u128::from(active_cores);
        shared.add_credit(total_progress / u128::from(jobs.max(1)));
    }

    /// Returns when the job on a core ends if no job arrives or leaves before then.
    fn projected_end(&self, core: usize) -> Time {
        let jobs = self.cores.busy_count() as u64;
        let active_cores = jobs.min(u64::from(self.machine.cores)).max(1);
        let remaining = self.shared.as_ref().map_or(0, |shared| shared.remaining_work(core));
        let total_work = u128::from(remaining) * u128::from(jobs);
        let duration = total_work.div_ceil(u128::from(active_cores) * u128::from(UNITS_PER_MICROSECOND));
        self.shares_updated_at + Micros(u64::try_from(duration).unwrap_or(u64::MAX))
    }

    /// Returns the cores with each job's `due` up to date. While the node runs, only that of the next job to end is.
    pub(super) fn cores_with_projected_ends(&self) -> Cores<P> {
        let mut cores = self.cores.clone();
        for (core, job) in cores.iter_mut() {
            job.due = self.projected_end(core);
        }
        cores
    }

    /// Returns the cores as the digest covers them, if that differs from how they are stored.
    pub(in crate::sim) fn projected_cores(&self) -> Option<Cores<P>> {
        (self.shared.is_some() && self.status == Status::Up).then(|| self.cores_with_projected_ends())
    }

    /// Returns the remaining work on each allocated core, for the digest.
    pub(in crate::sim) fn remaining_work(&self) -> Vec<u64> {
        let Some(shared) = &self.shared else { return Vec::new() };
        (0..shared.jobs.len()).map(|core| shared.remaining_work(core)).collect()
    }
}

impl<P: Payload> World<P> {
    /// Adds a job to a processor-sharing machine.
    #[inline(never)]
    pub(super) fn start_shared_job(&mut self, id: NodeId, core: usize, envelope: Envelope<P>, work: Micros) {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return };
        node.advance_shares(now, None);
        let request = envelope.message.number().map(|number| (u64::from(envelope.from.0), number));
        node.cores.start(core, Job { envelope, started: now, due: now, remaining: None, generation: UNSCHEDULED });
        let shared = node.shared.get_or_insert_default();
        shared.jobs.resize(node.cores.as_slice().len(), SharedJob::default());
        shared.add(core, work.0.saturating_mul(UNITS_PER_MICROSECOND), request);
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
        let Some(node) = self.node_mut(id) else { return };
        let Some(shared) = &mut node.shared else { return };
        let Some(&(_, core)) = shared.by_end.keys().next() else { return };
        if let Some(job) = shared.scheduled.replace(core).and_then(|previous| node.cores.get_mut(previous)) {
            job.generation = UNSCHEDULED;
        }
        node.generation += 1;
        let generation = node.generation;
        let due = node.projected_end(core);
        if let Some(job) = node.cores.get_mut(core) {
            job.generation = generation;
            job.due = due;
        }
        self.queue.push(due, ScheduledEvent::ServiceDone { node: id, core: core as u32, generation });
    }
}
