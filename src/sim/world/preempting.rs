//! Shortest-first scheduling, preemption and job cancellation.
//!
//! A preempted job is requeued and later continues where it stopped (preemptive resume). So the running job is always
//! the newest, the one of the lowest class, or the one with the shortest remaining time (Kleinrock, *Queueing Systems
//! II*, 1976; for the last, Schrage 1968).

use super::super::node::{Envelope, ServiceTime};
use super::super::{Discipline, Micros, Node, NodeId, Payload, RecordId, Recorder, Time, Turn, Why, Work};
use super::World;

impl Discipline {
    /// Returns whether the discipline needs service times in advance or can preempt.
    pub(super) fn looks_ahead(self) -> bool {
        use Discipline::{LifoPreemptive, PriorityPreemptive, Shortest, ShortestRemaining};
        matches!(self, Shortest | ShortestRemaining | LifoPreemptive | PriorityPreemptive)
    }
}

impl<P: Payload> Node<P> {
    /// Returns the service time for `work` at the current speed. Only the sampled kinds consume random numbers.
    pub(super) fn draw(&mut self, work: Work) -> Micros {
        let usual = match work {
            Work::None | Work::Shed => Micros::ZERO,
            Work::Service => self.machine.service.sample(&mut self.service),
            Work::Exactly(span) => span,
            Work::Contended { contention, coherency } => {
                let others = self.cores.iter().flatten().count() as u64;
                let ppm = others * (u64::from(contention) + u64::from(coherency) * (others + 1));
                self.machine.service.sample(&mut self.service).scaled(1_000 + ppm / 1_000)
            }
        };
        usual.scaled(u64::from(self.slow))
    }

    /// Returns the index in `service_times` for an arrival record, or else its insertion point.
    #[inline]
    fn known_at(&self, of: RecordId) -> Result<usize, usize> {
        self.known.binary_search_by_key(&of, |known| known.of)
    }

    /// Returns the tracked service time for an arrival record.
    #[inline]
    pub(in super::super) fn known(&self, of: RecordId) -> Option<&ServiceTime> {
        self.known_at(of).ok().map(|place| &self.known[place])
    }

    /// Stops tracking a finished or dropped message.
    #[inline]
    pub(super) fn forget(&mut self, of: RecordId) -> Option<ServiceTime> {
        self.known_at(of).ok().map(|place| self.known.remove(place))
    }

    /// Returns a message's total waiting and service time, given the start and length of its last service interval.
    #[inline]
    pub(super) fn spent(&mut self, envelope: &Envelope<P>, started: Time, took: Micros) -> (Micros, Micros) {
        let waited = started.since(envelope.arrived);
        match self.forget(envelope.cause) {
            None => (waited, took),
            // The job may have been preempted.
            Some(ServiceTime { whole, .. }) => (Micros((waited + took).0.saturating_sub(whole.0)), whole),
        }
    }

    fn learn(&mut self, of: RecordId, whole: Micros, left: Micros) {
        match self.known_at(of) {
            Ok(place) => self.known[place].left = left,
            Err(place) => self.known.insert(place, ServiceTime { of, whole, left }),
        }
    }

    /// Runs admission control on a dequeued message, and stops tracking it if it is shed.
    pub(super) fn turn_of(&mut self, now: Time, envelope: &Envelope<P>) -> Work {
        let (waited, waiting) = (Some(now.since(envelope.arrived)), self.inbox.len() as u32);
        let work = self.actor.turn(&Turn { now: self.clock.read(now), waited, waiting }, &envelope.message);
        if work == Work::Shed {
            self.forget(envelope.cause);
        }
        work
    }

    /// Preempts the job on `core` and requeues it.
    fn preempt(&mut self, now: Time, core: usize) {
        let Some(job) = self.cores[core].take() else { return };
        self.busy = self.busy + now.since(job.started);
        self.learn(job.envelope.cause, job.due.since(job.started), job.due.since(now));
        // It resumes as the first of its class, or as the newest arrival.
        match self.machine.discipline {
            Discipline::PriorityPreemptive => self.inbox.push_front(job.envelope),
            _ => self.inbox.push_back(job.envelope),
        }
    }

    /// Sets the service time factor in thousandths, and rescales the tracked times of queued messages.
    pub(super) fn pace(&mut self, permille: u32) {
        let before = std::mem::replace(&mut self.slow, permille).max(1);
        for envelope in &self.inbox {
            let Ok(place) = self.known_at(envelope.cause) else { continue };
            let ServiceTime { whole, left, .. } = &mut self.known[place];
            let anew = left.0.saturating_mul(permille.into()) / u64::from(before);
            (*whole, *left) = (Micros(whole.0.saturating_sub(left.0)) + Micros(anew), Micros(anew));
        }
    }

    /// Returns the core whose job `newcomer` preempts, if any.
    fn preempted_core(&self, now: Time, newcomer: &Envelope<P>) -> Option<usize> {
        let jobs = self.cores.iter().enumerate().filter_map(|(core, job)| Some((core, job.as_ref()?)));
        let core = match self.machine.discipline {
            Discipline::LifoPreemptive => {
                jobs.min_by_key(|(_, job)| job.envelope.cause).filter(|(_, job)| job.envelope.cause < newcomer.cause)
            }
            Discipline::PriorityPreemptive => jobs
                .max_by_key(|(_, job)| (job.envelope.message.class(), job.envelope.cause))
                .filter(|(_, job)| job.envelope.message.class() > newcomer.message.class()),
            Discipline::ShortestRemaining => {
                let ends = now + self.known(newcomer.cause)?.left;
                jobs.max_by_key(|(_, job)| (job.due, job.envelope.cause)).filter(|(_, job)| job.due > ends)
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
    pub(super) fn interrupt(
        &mut self,
        id: NodeId,
        free: Option<usize>,
        runs: bool,
        newcomer: &Envelope<P>,
        work: Work,
    ) -> Option<usize> {
        let now = self.now;
        let node = self.node_mut(id)?;
        if matches!(node.machine.discipline, Discipline::Shortest | Discipline::ShortestRemaining) {
            let whole = node.draw(work);
            node.learn(newcomer.cause, whole, whole);
        }
        if free.is_some() || !runs {
            return free;
        }
        let core = node.preempted_core(now, newcomer)?;
        node.preempt(now, core);
        Some(core)
    }

    /// On resume, applies the preemptions that arrivals after the record `after` would have caused during the pause.
    pub(super) fn interrupt_for_those_after<R: Recorder<P>>(&mut self, id: NodeId, after: RecordId, records: &mut R) {
        let now = self.now;
        let Some(node) = self.node(id).filter(|node| node.machine.discipline.looks_ahead()) else { return };
        let late: Vec<_> = node.inbox.iter().filter(|envelope| envelope.cause > after).cloned().collect();
        for envelope in late {
            let Some(node) = self.node_mut(id) else { return };
            let Some(core) = node.preempted_core(now, &envelope) else { continue };
            node.inbox.retain(|other| other.cause != envelope.cause);
            let work = node.turn_of(now, &envelope);
            if work == Work::Shed {
                self.shed(id, envelope, records);
                continue;
            }
            node.preempt(now, core);
            self.serve(id, core, envelope, work, records);
        }
        self.next_job(id, records);
    }

    /// Cancels the message from `from` with this number. Returns whether that freed a core.
    #[inline(never)]
    pub(super) fn abandon<R: Recorder<P>>(&mut self, id: NodeId, from: NodeId, number: u64, records: &mut R) -> bool {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return false };
        let meant = |envelope: &Envelope<P>| envelope.from == from && envelope.message.number() == Some(number);
        let (waits, before) = (node.inbox.iter().position(meant), R::ON.then(|| node.occupancy()));
        let envelope = if let Some(place) = waits {
            node.inbox.remove(place)
        } else {
            let core = node.cores.iter().position(|job| job.as_ref().is_some_and(|job| meant(&job.envelope)));
            core.and_then(|core| {
                let job = node.cores[core].take()?;
                if node.machine.discipline == Discipline::Sharing {
                    node.share_out(now, Some(core));
                } else {
                    node.busy = node.busy + now.since(job.started);
                }
                Some(job.envelope)
            })
        };
        let Some(envelope) = envelope else { return false };
        node.forget(envelope.cause);
        let shared = waits.is_none() && node.machine.discipline == Discipline::Sharing;
        self.gauged = before;
        self.lose(envelope.cause, from, id, envelope.message, Why::Recalled, records);
        if shared {
            self.next_end(id);
        }
        waits.is_none()
    }
}
