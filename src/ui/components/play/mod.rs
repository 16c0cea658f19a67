//! The parts of Play: the health strip, the answer to an action, and the controls on the canvas.

mod actions;
mod answer;
mod health;
mod parts;

pub use actions::{AddButtons, DirectActions};
pub use answer::Answer;
pub use health::Health;
