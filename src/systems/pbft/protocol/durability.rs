//! Holds back a replica's output until its state is durable, so that it never contradicts itself after a crash.
//!
//! One write is in flight at a time. Changes made in the meantime go into the next write.

use std::rc::Rc;

use crate::model::WireMessage;
use crate::sim::NodeId;

use super::{ByzantineBehavior, Message, Output, PbftConfig, PbftEvent, PbftPort, Replica, Timer, Write};

/// Maximum number of messages, and of events, waiting for the disk. Further ones are dropped.
pub const MAX_BUFFERED_OUTPUT: usize = 4_096;

/// Output that is held until a write completes.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct PendingOutput {
    messages: Vec<(NodeId, Message)>,
    events: Vec<PbftEvent>,
}

impl Replica {
    /// Queues an event for the checks and the event log.
    pub(super) fn emit(&mut self, event: PbftEvent) {
        if self.pending_output.events.len() < MAX_BUFFERED_OUTPUT {
            self.pending_output.events.push(event);
        }
    }

    pub(super) fn send(&mut self, config: &PbftConfig, to: NodeId, message: Message) {
        if config.lies != ByzantineBehavior::Silent && self.pending_output.messages.len() < MAX_BUFFERED_OUTPUT {
            self.pending_output.messages.push((to, message));
        }
    }

    /// Persists the state if it has changed, or else releases the queued output at once.
    pub(super) fn persist_or_flush<P: PbftPort>(&mut self, port: &mut P) {
        if self.in_flight_output.is_some() {
            return;
        }
        let pending_output = std::mem::take(&mut self.pending_output);
        if Rc::ptr_eq(&self.state, &self.persisted) {
            return self.flush(port, pending_output);
        }
        self.persisted = self.state.clone();
        self.in_flight_output = Some(pending_output);
        port.persist(Write(self.state.clone()), Some(Timer::Kept));
    }

    /// Releases the output that was held for the completed write.
    pub(super) fn on_written<P: PbftPort>(&mut self, port: &mut P) {
        if let Some(pending_output) = self.in_flight_output.take() {
            self.flush(port, pending_output);
        }
    }

    fn flush<P: PbftPort>(&mut self, port: &mut P, pending_output: PendingOutput) {
        for (to, message) in pending_output.messages {
            self.outputs.push(Output::Sent(message.name()));
            port.send(to, message);
        }
        self.outputs.extend(pending_output.events.into_iter().map(Output::Told));
    }
}
