//! Applying a [`NodeChange`] to a node, and dropping or corrupting the work of a faulty node.

use std::rc::Rc;

use crate::sim::node::Envelope;
use crate::sim::{
    CommandError, Discipline, DropReason, GrayFailure, Node, NodeChange, NodeId, Payload, RecordId, RecordKind,
    Recorder, Status,
};

use super::World;

impl<P: Payload> World<P> {
    /// Returns whether a node's median disk latency exceeds its template's.
    pub fn has_slow_disk(&self, node: &Node<P>) -> bool {
        let original = &self.templates[node.template as usize].machine;
        !Rc::ptr_eq(&node.machine, original) && node.machine.disk.median() > original.disk.median()
    }

    /// Checks that a change is valid and would have an effect.
    pub(super) fn check_change(&self, id: NodeId, change: &NodeChange) -> Result<(), CommandError> {
        change.check().map_err(CommandError::Impossible)?;
        let node = self.require_node(id)?;
        let failure = node.lies.as_ref().map_or((0.0, false), |failure| (failure.share, failure.spoils));
        let unchanged = match change {
            NodeChange::Clock { ahead: offset, drift } => {
                (node.clock.ahead(self.now), node.clock.drift()) == (*offset, *drift)
            }
            NodeChange::Disk(dist) => node.machine.disk == *dist,
            NodeChange::Full(full) => node.disk.full == *full,
            NodeChange::Sync(durable) => node.disk.forgets != *durable,
            NodeChange::Lie { share: 0.0, .. } => failure.0 == 0.0,
            NodeChange::Lie { share, spoils: corrupts } => failure == (*share, *corrupts),
            NodeChange::Cores(count) => node.machine.cores == *count,
        };
        if unchanged {
            return Err(CommandError::Nothing(tr!("{} already {}", self.name(id), change.resulting_state())));
        }
        Ok(())
    }

    /// Applies a change that [`World::check_change`] has accepted.
    pub(super) fn apply_change<R: Recorder<P>>(&mut self, id: NodeId, change: &NodeChange, recorder: &mut R) {
        let (now, seed) = (self.now, self.seed);
        self.save_occupancy::<R>(id);
        let Some(node) = self.node_mut(id) else { return };
        let (mut detail, cores) = (0, node.machine.cores);
        let mut applied = change.clone();
        match change {
            NodeChange::Clock { ahead: offset, drift } => {
                node.clock.set(now, *offset, *drift);
                // Record the actual offset, since a clock cannot be set before time zero.
                applied = NodeChange::Clock { ahead: node.clock.ahead(now), drift: *drift };
                detail = offset.unsigned_abs();
            }
            NodeChange::Disk(dist) => Rc::make_mut(&mut node.machine).disk = dist.clone(),
            NodeChange::Full(full) => node.disk.full = *full,
            NodeChange::Sync(durable) => {
                node.disk.forgets = !durable;
                node.actor.set_durable(*durable);
            }
            NodeChange::Lie { share: 0.0, .. } => node.lies = None,
            NodeChange::Lie { share, spoils: corrupts } => match &mut node.lies {
                Some(failure) => (failure.share, failure.spoils) = (*share, *corrupts),
                none => *none = Some(Box::new(GrayFailure::new(seed, id, *share, *corrupts))),
            },
            NodeChange::Cores(count) => {
                if node.machine.discipline == Discipline::Sharing && node.status == Status::Up {
                    node.advance_shares(now, None);
                }
                Rc::make_mut(&mut node.machine).cores = *count;
                detail = u64::from(*count);
            }
        }
        self.emit(recorder, RecordId(0), id, detail, || RecordKind::Changed { change: applied, cores });
        if let NodeChange::Cores(_) = change {
            self.reschedule_shared(id);
            self.start_queued_jobs(id, recorder);
        }
    }

    /// Lets a faulty node drop or corrupt a message, using 2 random numbers. Returns `true` if it was dropped.
    #[cold]
    #[inline(never)]
    pub(super) fn apply_gray_failure<R: Recorder<P>>(
        &mut self,
        id: NodeId,
        envelope: &mut Envelope<P>,
        recorder: &mut R,
    ) -> bool {
        let Some(failure) = self.node_mut(id).and_then(|node| node.lies.as_mut()) else { return false };
        let (affected, entropy, corrupts) = (failure.rng.unit() < failure.share, failure.rng.bits(), failure.spoils);
        if !affected {
            return false;
        }
        let (from, name) = (envelope.from, envelope.message.name());
        if corrupts && envelope.message.spoil(entropy) {
            let kind = || RecordKind::Spoilt { from, name };
            envelope.cause = self.emit(recorder, envelope.cause, id, u64::from(from.0), kind);
            return false;
        }
        self.record_loss(envelope.cause, from, id, envelope.message.clone(), DropReason::Swallowed, recorder);
        true
    }
}
