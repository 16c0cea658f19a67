//! Replay of processes recorded in other systems, such as Jepsen histories and ShiViz logs.

pub mod process;
pub mod protocol;

use crate::model::state::StateView;
use crate::model::{Kind, System};

pub(super) const SYSTEM: System =
    System { components: &[(72, Kind::of::<process::Recorded>())], checks: &[], view: StateView::NONE };
