//! The entries of the event queue.

use crate::sim::NodeId;
use crate::sim::queue::PackedEvent;

/// A pending engine event.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) enum ScheduledEvent {
    Arrive { slot: u32 },
    ServiceDone { node: NodeId, core: u32, generation: u32 },
    Timer { node: NodeId, slot: u32, generation: u32 },
    WriteDone { node: NodeId, slot: u32, generation: u32 },
    Boot { node: NodeId, generation: u32 },
}

impl PackedEvent for ScheduledEvent {
    fn numbers(self) -> [u32; 4] {
        match self {
            ScheduledEvent::Arrive { slot } => [0, slot, 0, 0],
            ScheduledEvent::ServiceDone { node, core, generation } => [1, node.0, core, generation],
            ScheduledEvent::Timer { node, slot, generation } => [2, node.0, slot, generation],
            ScheduledEvent::WriteDone { node, slot, generation } => [3, node.0, slot, generation],
            ScheduledEvent::Boot { node, generation } => [4, node.0, 0, generation],
        }
    }
    fn of([tag, first, second, generation]: [u32; 4]) -> ScheduledEvent {
        let node = NodeId(first);
        match tag {
            0 => ScheduledEvent::Arrive { slot: first },
            1 => ScheduledEvent::ServiceDone { node, core: second, generation },
            2 => ScheduledEvent::Timer { node, slot: second, generation },
            3 => ScheduledEvent::WriteDone { node, slot: second, generation },
            _ => ScheduledEvent::Boot { node, generation },
        }
    }
}
