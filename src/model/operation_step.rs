//! How a system shows its client operations to the cost meter.
#![cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the command line measures costs"))]

use super::OpPhase;

/// The meaning of a record for a client operation. A number identifies an operation among those of the record's node.
#[derive(Clone, Copy)]
pub(crate) enum OperationStep {
    Invoked(u64),
    /// A client that numbers its operations from 1 invoked the next one.
    InvokedNext,
    Succeeded(u64),
    /// A transaction was committed or aborted.
    Decided {
        number: u64,
        commit: bool,
    },
    /// A client that has one operation at a time sent a request, which starts an operation unless one is pending.
    RequestSent,
    /// A server sent the message whose arrival ends the operation of such a client.
    OutcomeSent(OpPhase),
    /// A server sent a response to a client, which reports the outcome itself.
    ResponseSent,
    /// A server completed an operation for a client that it does not respond to directly.
    Served,
}
