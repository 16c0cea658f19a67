//! Checkpoints and state transfer.

use std::rc::Rc;

use crate::common::state_machine::StateMachine;
use crate::sim::NodeId;

use super::{
    ByzantineBehavior, MAX_COLLECTED, Message, MessageDigest, PbftConfig, PbftEvent, PbftPort, Replica, Seq,
    StableCheckpoint, View, digest_of,
};

impl Replica {
    pub(super) fn take_checkpoint<P: PbftPort>(&mut self, port: &mut P, config: &PbftConfig, seq: Seq) {
        let machine = self.state.machine.clone();
        let digest = digest_of(&*machine);
        self.state_mut().snapshots.insert(seq, machine);
        self.broadcast(config, &Message::Checkpoint { seq, mark: Replica::outgoing_digest(digest, config) });
        self.on_checkpoint(port, config, self.me, seq, digest);
    }

    pub(super) fn on_checkpoint<P: PbftPort>(
        &mut self,
        port: &mut P,
        config: &PbftConfig,
        from: NodeId,
        seq: Seq,
        digest: MessageDigest,
    ) {
        if seq <= self.state.stable.seq {
            return;
        }
        self.checkpoints.or_default(seq).insert(from, digest);
        let lowest = self.checkpoints.keys().next().copied();
        if let Some(lowest) = lowest.filter(|_| self.checkpoints.len() > MAX_COLLECTED) {
            self.checkpoints.remove(&lowest);
        }
        let Some(digests) = self.checkpoints.get(&seq) else { return };
        let signers: Vec<NodeId> =
            digests.iter().filter(|(_, reported)| **reported == digest).map(|(replica_id, _)| *replica_id).collect();
        if signers.len() < config.quorum() {
            return;
        }
        let snapshot = self.state.snapshots.get(&seq).cloned().filter(|machine| digest_of(&**machine) == digest);
        match snapshot {
            Some(machine) => self.stabilize(port, config, StableCheckpoint { seq, mark: digest, signers }, machine),
            None if self.state.executed < seq => {
                // At least one of f + 1 replicas is correct.
                let sources: Vec<NodeId> = signers.into_iter().filter(|replica_id| *replica_id != self.me).collect();
                for replica_id in sources.into_iter().take(config.f as usize + 1) {
                    self.fetch(config, replica_id);
                }
            }
            None => {}
        }
    }

    pub(super) fn fetch(&mut self, config: &PbftConfig, from: NodeId) {
        let (view, seq) = (self.state.view, self.state.executed);
        self.send(config, from, Message::Fetch { view, seq });
    }

    /// Makes a checkpoint stable: discards the log up to it and advances the watermarks.
    fn stabilize<P: PbftPort>(
        &mut self,
        port: &mut P,
        config: &PbftConfig,
        stable: StableCheckpoint,
        machine: Rc<StateMachine>,
    ) {
        let seq = stable.seq;
        let state = self.state_mut();
        (state.stable, state.settled) = (stable, machine);
        state.given = state.given.max(seq);
        state.slots.retain(|other, _| *other > seq);
        state.snapshots.retain(|other, _| *other > seq);
        self.checkpoints.retain(|other, _| *other > seq);
        self.early_pre_prepares.retain(|other, _| *other > seq);
        self.emit(PbftEvent::Stable { seq });
        if self.is_primary() {
            self.propose(port, config);
        }
    }

    /// Adopts a checkpoint that another replica has proved stable, if this replica has the matching snapshot.
    pub(super) fn adopt_checkpoint<P: PbftPort>(
        &mut self,
        port: &mut P,
        config: &PbftConfig,
        stable: &StableCheckpoint,
    ) {
        let snapshot = self.state.snapshots.get(&stable.seq).cloned();
        if let Some(machine) = snapshot.filter(|machine| digest_of(&**machine) == stable.mark) {
            self.stabilize(port, config, stable.clone(), machine);
        }
    }

    pub(super) fn on_fetch(&mut self, config: &PbftConfig, from: NodeId, view: View, seq: Seq) {
        let new_view = self.state.new_view.clone().filter(|_| self.state.view >= view && !self.state.changing);
        if let Some(new_view) = new_view {
            self.send(config, from, Message::NewView(new_view));
        }
        if self.state.stable.seq > seq && config.lies != ByzantineBehavior::Answers {
            let (stable, machine) = (self.state.stable.clone(), self.state.settled.clone());
            self.send(config, from, Message::State { stable, machine });
        }
    }

    pub(super) fn on_state<P: PbftPort>(
        &mut self,
        port: &mut P,
        config: &PbftConfig,
        stable: StableCheckpoint,
        machine: Rc<StateMachine>,
    ) {
        let seq = stable.seq;
        let proven = stable.signers.len() >= config.quorum() && digest_of(&*machine) == stable.mark;
        if !proven || seq <= self.state.executed {
            return;
        }
        let state = self.state_mut();
        (state.executed, state.machine) = (seq, machine.clone());
        self.emit(PbftEvent::Fetched { seq });
        self.prune_executed();
        self.stabilize(port, config, stable, machine);
        self.execute(port, config);
        self.update_view_timer(port, config, true);
    }
}
