//! Support for a run that receives events from outside the simulation, such as the output of real processes.

use std::rc::Rc;

use crate::model::Message;
use crate::sim::{Component, Context, NodeId};

use super::{Run, Sink};

impl Run {
    /// Runs a handler on a node's component, as one step at the current time.
    pub(crate) fn handle_external<C: Component<Message = Message>>(
        &mut self,
        node: NodeId,
        sink: &mut dyn Sink,
        handler: impl FnOnce(&mut C, &mut Context<C>),
    ) {
        self.world.handle_external(node, &mut self.new_records, handler);
        self.steps += 1;
        self.process_records(sink);
    }

    /// Stops checking. A run without triggers produces the same records afterwards, with less time and memory.
    pub(crate) fn drop_checks(&mut self) {
        (self.checks, self.unobserved) = (Vec::new(), Rc::default());
        self.schedule_check(None);
    }
}
