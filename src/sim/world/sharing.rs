//! Processor sharing: the cores are divided evenly among all jobs, up to one core each. This is the limit of
//! round-robin as the time slice goes to zero (Kleinrock 1967).
//!
//! Remaining work is counted in units of 2⁻²⁰ µs. Whenever a job arrives or leaves, each job is credited its share of
//! the elapsed time, rounded down. So a job ends late by less than one unit per arrival or departure, rounded up to a
//! whole microsecond. The integer arithmetic gives the same result on every platform.

use super::super::node::{Envelope, Job};
use super::super::{Discipline, Micros, Node, NodeId, Payload, Status, Time};
use super::{Event, World};

/// The fixed-point scale of remaining work.
const ONE: u64 = 1 << 20;

impl<P: Payload> Node<P> {
    /// Credits each job its share of the elapsed time. The job on core `done` has just ended and still counts.
    pub(super) fn share_out(&mut self, now: Time, done: Option<usize>) {
        let there = self.cores.iter().flatten().count() as u64 + u64::from(done.is_some());
        let passed = now.since(self.shared);
        self.shared = now;
        let working = there.min(u64::from(self.machine.cores));
        self.busy = self.busy + Micros(passed.0.saturating_mul(working));
        if let Some(place) = done.and_then(|core| self.shares.get_mut(core)) {
            *place = 0;
        }
        let got = u128::from(passed.0) * u128::from(ONE) * u128::from(working) / u128::from(there.max(1));
        for left in &mut self.shares {
            *left = left.saturating_sub(u64::try_from(got).unwrap_or(u64::MAX));
        }
    }

    /// Updates each job's projected end, and returns the core and remaining time of the job that ends first.
    fn first_end(&mut self, now: Time) -> Option<(usize, Micros)> {
        let there = self.cores.iter().flatten().count() as u64;
        let working = there.min(u64::from(self.machine.cores)).max(1);
        let span = |left: u64| {
            let parts = u128::from(left) * u128::from(there);
            Micros(u64::try_from(parts.div_ceil(u128::from(working) * u128::from(ONE))).unwrap_or(u64::MAX))
        };
        let mut first: Option<(usize, u64)> = None;
        for (core, place) in self.cores.iter_mut().enumerate() {
            let Some(job) = place else { continue };
            let left = self.shares.get(core).copied().unwrap_or(0);
            job.due = now + span(left);
            if first.is_none_or(|(_, least)| left < least) {
                first = Some((core, left));
            }
        }
        first.map(|(core, left)| (core, span(left)))
    }
}

impl<P: Payload> World<P> {
    /// Adds a job to a processor-sharing machine.
    #[inline(never)]
    pub(super) fn share(&mut self, id: NodeId, core: usize, envelope: Envelope<P>, work: Micros) {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return };
        node.share_out(now, None);
        if core == node.cores.len() {
            node.cores.push(None);
        }
        node.shares.resize(node.cores.len(), 0);
        node.shares[core] = work.0.saturating_mul(ONE);
        node.cores[core] = Some(Job { envelope, started: now, due: now, left: None, generation: 0 });
        self.next_end(id);
    }

    /// Reschedules a processor-sharing machine after its core count changes.
    pub(super) fn reschedule_shared(&mut self, id: NodeId) {
        let there = |node: &&Node<P>| node.machine.discipline == Discipline::Sharing && node.status == Status::Up;
        if self.node(id).filter(there).is_some() {
            self.next_end(id);
        }
    }

    /// Schedules the next job completion and invalidates the previously scheduled one.
    pub(super) fn next_end(&mut self, id: NodeId) {
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return };
        let Some((core, span)) = node.first_end(now) else { return };
        node.generation += 1;
        let generation = node.generation;
        for job in node.cores.iter_mut().flatten() {
            job.generation = 0;
        }
        if let Some(job) = &mut node.cores[core] {
            job.generation = generation;
        }
        self.queue.push(now + span, Event::Done { node: id, core: core as u32, generation });
    }
}
