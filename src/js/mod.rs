//! Runs users' JavaScript deterministically, on QuickJS.
//!
//! A process takes *turns*: one input, then all the outputs that it causes. The outputs depend only on the inputs so
//! far, so time travel needs no copy of the heap. A [`Process`] is a position in a transcript of turns. Stepping
//! through turns that are already there runs no JavaScript, and a different input rebuilds the heap by replay.

mod process;
mod transcript;
mod turn;
mod vm;

pub(crate) use process::{Process, Program};
pub(crate) use turn::{Clocks, Input, Output};
pub use turn::{Location, StopCause};
pub(crate) use vm::Sources;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use vm::on_stuck_turn;
#[cfg(target_arch = "wasm32")]
pub(crate) use vm::{Abort, TurnResult, math, page};
