//! Call and circuit events, for the checks and the log.

use crate::sim::NodeId;

/// A call or circuit event. `peer` is the exchange at the other end, and `cic` is the circuit identification code.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CallEvent {
    /// An exchange seized a circuit.
    Seized { peer: NodeId, cic: u32, call: u64 },
    /// ACM was sent or received, so the circuit carries the call.
    Through { peer: NodeId, cic: u32, call: u64 },
    /// A circuit became idle.
    Freed { peer: NodeId, cic: u32, call: u64 },
    /// Both ends seized a circuit, and this end does not control it.
    DualSeizure {
        peer: NodeId,
        cic: u32,
        /// This end's call.
        call: u64,
    },
    /// A call took an alternate route.
    Detoured {
        call: u64,
        /// The transit exchange.
        by: NodeId,
    },
    /// Call gapping rejected a call.
    Gapped { call: u64 },
    /// A call ended on the caller's side.
    Over { call: u64 },
}

impl CallEvent {
    /// Every value that [`name`](Self::name) returns.
    pub(crate) const NAMES: &[&str] =
        &["seized", "through", "freed", "dual-seizure", "detoured", "gapped", "call-over"];

    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            CallEvent::Seized { .. } => "seized",
            CallEvent::Through { .. } => "through",
            CallEvent::Freed { .. } => "freed",
            CallEvent::DualSeizure { .. } => "dual-seizure",
            CallEvent::Detoured { .. } => "detoured",
            CallEvent::Gapped { .. } => "gapped",
            CallEvent::Over { .. } => "call-over",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            CallEvent::Seized { peer, cic, call } => tr!("seizes circuit {cic} to {peer} for call {call}"),
            CallEvent::Through { peer, cic, call } => tr!("connects call {call} on circuit {cic} to {peer}"),
            CallEvent::Freed { peer, cic, call } => tr!("releases circuit {cic} to {peer} after call {call}"),
            CallEvent::DualSeizure { peer, cic, call } => {
                tr!("detects glare on circuit {cic} for call {call} and yields to {peer}")
            }
            CallEvent::Detoured { call, by: transit } => tr!("routes call {call} via {transit}"),
            CallEvent::Gapped { call } => tr!("rejects call {call} by call gapping"),
            CallEvent::Over { call } => tr!("ends call {call}"),
        }
    }
}
