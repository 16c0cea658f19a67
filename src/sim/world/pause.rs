//! Pausing a node, and catching up when it resumes.

use super::super::node::OverdueEvent;
use super::super::{Discipline, Micros, NodeId, Payload, RecordKind, Recorder, Status, Work};
use super::{ScheduledEvent, World};

impl<P: Payload> World<P> {
    pub(super) fn pause<R: Recorder<P>>(&mut self, id: NodeId, recorder: &mut R) {
        self.set_status(id, Status::Paused, RecordKind::Paused, recorder);
        let now = self.now;
        let Some(node) = self.node_mut(id) else { return };
        if node.machine.discipline == Discipline::Sharing {
            node.advance_shares(now, None);
        }
        node.generation += 1;
        for job in node.cores.iter_mut().flatten() {
            // The new generation invalidates the pending completion event.
            (job.remaining, job.generation) = (Some(job.due.since(now)), node.generation);
        }
    }

    pub(super) fn resume<R: Recorder<P>>(&mut self, id: NodeId, recorder: &mut R) {
        let Some((since, paused)) = self.node(id).map(|node| (node.since, node.since_record)) else { return };
        let resumed = self.set_status(id, Status::Up, RecordKind::Resumed, recorder);
        self.resume_jobs(id, self.now.since(since));
        for overdue in self.node_mut(id).map(|node| std::mem::take(&mut node.overdue)).unwrap_or_default() {
            let event = match overdue {
                OverdueEvent::Timer { slot, generation } => ScheduledEvent::Timer { node: id, slot, generation },
                OverdueEvent::Write { slot, generation } => ScheduledEvent::WriteDone { node: id, slot, generation },
                OverdueEvent::ConfigChange => {
                    self.handle(id, resumed, recorder, |actor, env| actor.on_config_change(env));
                    continue;
                }
            };
            self.queue.push(self.now, event);
        }
        self.start_queued_jobs(id, recorder);
        self.deliver_zero_work(id, recorder);
        self.preempt_after_pause(id, paused, recorder);
    }

    /// Resumes jobs with their remaining service time. The pause counts as waiting time, like any other preemption.
    fn resume_jobs(&mut self, id: NodeId, pause_duration: Micros) {
        let now = self.now;
        let Some(node) = super::make_mut(&mut self.nodes, id) else { return };
        let is_sharing = node.machine.discipline == Discipline::Sharing;
        for (core, job) in (0..).zip(&mut node.cores) {
            let Some(job) = job else { continue };
            job.started += pause_duration;
            job.due = now + job.remaining.take().unwrap_or_default();
            if !is_sharing {
                self.queue.push(job.due, ScheduledEvent::ServiceDone { node: id, core, generation: job.generation });
            }
        }
        if is_sharing {
            node.shares_updated_at = now;
            self.schedule_next_completion(id);
        }
    }

    /// Delivers the messages that need no service. They were queued only because the node was paused.
    fn deliver_zero_work<R: Recorder<P>>(&mut self, id: NodeId, recorder: &mut R) {
        let Some(node) = self.node_mut(id) else { return };
        let mut ready = Vec::new();
        for envelope in std::mem::take(&mut node.inbox) {
            if node.actor.work(&envelope.message) == Work::None {
                node.untrack_service_time(envelope.cause);
                ready.push(envelope);
            } else {
                node.inbox.push_back(envelope);
            }
        }
        ready.into_iter().for_each(|envelope| self.deliver(id, envelope, false, recorder));
    }
}
