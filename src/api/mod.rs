//! The supported API: a small facade over the simulator, which the crate root exports.

mod error;
mod observation;
mod scenario;
mod simulation;

pub use error::Error;
pub use observation::{Event, Node, Report};
pub use scenario::Scenario;
pub use simulation::Simulation;
