//! The parts of Play: its header, the health strip, the answer to an action, and the controls on and below the canvas.

mod actions;
mod answer;
mod controls;
mod header;
mod health;
mod parts;

pub use actions::{AddButtons, DirectActions};
pub use answer::Answer;
pub use controls::PlayControls;
pub use header::{ModeSwitch, PlayHeader, ToolsButton};
pub use health::{Alarm, Health};
