//! Shortest-first scheduling, preemption and job cancellation.
//!
//! A preempted job is requeued and later continues where it stopped (preemptive resume). So the running job is always
//! the newest, the one of the lowest class, or the one with the shortest remaining time (Kleinrock, *Queueing Systems
//! II*, 1976; for the last, Schrage 1968).

use crate::sim::node::{Envelope, ServiceTime};
use crate::sim::{Discipline, DropReason, Micros, Node, NodeId, Payload, QueueState, RecordId, Recorder, Time, Work};

use super::World;

impl Discipline {
    /// Returns whether the discipline needs service times in advance or can preempt.
    pub(super) fn is_size_based_or_preemptive(self) -> bool {
        use Discipline::{LifoPreemptive, PriorityPreemptive, Shortest, ShortestRemaining};
        matches!(self, Shortest | ShortestRemaining | LifoPreemptive | PriorityPreemptive)
    }
}

impl<P: Payload> Node<P> {
    /// Returns the service time for `work` at the current speed. Only the sampled kinds consume random numbers.
    pub(super) fn sample_service_time(&mut self, work: Work) -> Micros {
        let base = match work {
            Work::None | Work::Shed => Micros::ZERO,
            Work::Service => self.machine.service.sample(&mut self.service_rng),
            Work::Exactly(duration) => duration,
            Work::Contended { contention, coherency } => {
                let others = self.cores.busy_count() as u64;
                let ppm = others * (u64::from(contention) + u64::from(coherency) * (others + 1));
                self.machine.service.sample(&mut self.service_rng).scaled(1_000 + ppm / 1_000)
            }
        };
        base.scaled(u64::from(self.slow))
    }

    /// Returns a message's total waiting and service time, given the start and length of its last service interval.
    #[inline]
    pub(super) fn wait_and_service_time(
        &mut self,
        envelope: &Envelope<P>,
        started: Time,
        service_time: Micros,
    ) -> (Micros, Micros) {
        let waited = started.since(envelope.arrived);
        match self.service_times.remove(&envelope.cause) {
            None => (waited, service_time),
            // The job may have been preempted.
            Some(ServiceTime { total, .. }) => (Micros((waited + service_time).0.saturating_sub(total.0)), total),
        }
    }

    fn track_service_time(&mut self, arrival: RecordId, total: Micros, remaining: Micros) {
        self.service_times.or_insert_with(arrival, || ServiceTime { total, remaining }).remaining = remaining;
    }

    /// Runs admission control on a dequeued message, and stops tracking it if it is shed.
    pub(super) fn admit_dequeued(&mut self, now: Time, envelope: &Envelope<P>) -> Work {
        let (waited, queue_len) = (Some(now.since(envelope.arrived)), self.inbox.len() as u32);
        let work =
            self.actor.admit(&QueueState { now: self.clock.read(now), waited, waiting: queue_len }, &envelope.message);
        if work == Work::Shed {
            self.service_times.remove(&envelope.cause);
        }
        work
    }

    /// Preempts the job on `core` and requeues it.
    fn preempt(&mut self, now: Time, core: usize) {
        let Some(job) = self.cores.take(core) else { return };
        self.busy = self.busy + now.since(job.started);
        self.track_service_time(job.envelope.cause, job.due.since(job.started), job.due.since(now));
        // It resumes as the first of its class, or as the newest arrival.
        match self.machine.discipline {
            Discipline::PriorityPreemptive => self.inbox.push_front(job.envelope),
            _ => self.inbox.push_back(job.envelope),
        }
    }

    /// Stops serving the message from `from` with this request ID, and returns it.
    fn abort_job(&mut self, now: Time, from: NodeId, request_id: u64) -> Option<Envelope<P>> {
        if let Some(shared) = &self.shared {
            let core = shared.core_of(from, request_id)?;
            let job = self.cores.take(core)?;
            self.advance_shares(now, Some(core));
            return Some(job.envelope);
        }
        let is_target = |envelope: &Envelope<P>| envelope.from == from && envelope.message.number() == Some(request_id);
        let (core, _) = self.cores.iter().find(|(_, job)| is_target(&job.envelope))?;
        let job = self.cores.take(core)?;
        self.busy = self.busy + now.since(job.started);
        Some(job.envelope)
    }

    /// Sets the service time factor in thousandths, and rescales the tracked times of queued messages.
    pub(super) fn set_slowdown(&mut self, permille: u32) {
        let before = std::mem::replace(&mut self.slow, permille).max(1);
        self.inbox.forget_service_times();
        for envelope in self.inbox.iter() {
            let Some(ServiceTime { total, remaining }) = self.service_times.get_mut(&envelope.cause) else { continue };
            let rescaled = remaining.0.saturating_mul(permille.into()) / u64::from(before);
            (*total, *remaining) = (Micros(total.0.saturating_sub(remaining.0)) + Micros(rescaled), Micros(rescaled));
        }
    }

    /// Returns the core whose job `arrival` preempts, if any.
    fn preempted_core(&self, now: Time, arrival: &Envelope<P>) -> Option<usize> {
        let jobs = self.cores.iter();
        let core = match self.machine.discipline {
            Discipline::LifoPreemptive => {
                jobs.min_by_key(|(_, job)| job.envelope.cause).filter(|(_, job)| job.envelope.cause < arrival.cause)
            }
            Discipline::PriorityPreemptive => jobs
                .max_by_key(|(_, job)| (job.envelope.message.class(), job.envelope.cause))
                .filter(|(_, job)| job.envelope.message.class() > arrival.message.class()),
            Discipline::ShortestRemaining => {
                let end = now + self.service_times.get(&arrival.cause)?.remaining;
                jobs.max_by_key(|(_, job)| (job.due, job.envelope.cause)).filter(|(_, job)| job.due > end)
            }
            _ => None,
        };
        core.map(|(core, _)| core)
    }
}

impl<P: Payload> World<P> {
    /// Returns the core for a new arrival: the `free` one, or one whose job it preempts. `None` means that it queues.
    #[cold]
    #[inline(never)]
    pub(super) fn core_for_arrival(
        &mut self,
        id: NodeId,
        free: Option<usize>,
        is_running: bool,
        arrival: &Envelope<P>,
        work: Work,
    ) -> Option<usize> {
        let now = self.now;
        let node = self.node_mut(id)?;
        if matches!(node.machine.discipline, Discipline::Shortest | Discipline::ShortestRemaining) {
            let total = node.sample_service_time(work);
            node.track_service_time(arrival.cause, total, total);
        }
        if free.is_some() || !is_running {
            return free;
        }
        let core = node.preempted_core(now, arrival)?;
        node.preempt(now, core);
        Some(core)
    }

    /// On resume, applies the preemptions that arrivals after the record `after` would have caused during the pause.
    pub(super) fn preempt_after_pause<R: Recorder<P>>(&mut self, id: NodeId, after: RecordId, recorder: &mut R) {
        let now = self.now;
        let Some(node) = self.node(id).filter(|node| node.machine.discipline.is_size_based_or_preemptive()) else {
            return;
        };
        let arrivals = node.inbox.positions().filter(|(_, envelope)| envelope.cause > after);
        let arrivals: Vec<_> = arrivals.map(|(position, envelope)| (*position, envelope.clone())).collect();
        for (position, envelope) in arrivals {
            let Some(node) = self.node_mut(id) else { return };
            let Some(core) = node.preempted_core(now, &envelope) else { continue };
            node.inbox.remove(position);
            let work = node.admit_dequeued(now, &envelope);
            if work == Work::Shed {
                self.shed(id, envelope, recorder);
                continue;
            }
            node.preempt(now, core);
            self.serve(id, core, envelope, work, recorder);
        }
        self.start_queued_jobs(id, recorder);
    }

    /// Cancels the message from `from` with this request ID. Returns whether that freed a core.
    #[inline(never)]
    pub(super) fn cancel_request<R: Recorder<P>>(
        &mut self,
        id: NodeId,
        from: NodeId,
        request_id: u64,
        recorder: &mut R,
    ) -> bool {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return false };
        let before = R::ON.then(|| node.occupancy());
        let queued = node.inbox.remove_request(from, request_id);
        let was_in_service = queued.is_none();
        let Some(envelope) = queued.or_else(|| node.abort_job(now, from, request_id)) else { return false };
        node.service_times.remove(&envelope.cause);
        let is_sharing = node.machine.discipline == Discipline::Sharing;
        self.saved_occupancy = before;
        self.record_loss(envelope.cause, from, id, envelope.message, DropReason::Recalled, recorder);
        if was_in_service && is_sharing {
            self.schedule_next_completion(id);
        }
        was_in_service
    }
}
