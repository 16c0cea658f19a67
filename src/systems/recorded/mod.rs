//! Replay of processes recorded in other systems, such as Jepsen histories and ShiViz logs.

pub mod process;
pub mod protocol;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System =
    System { components: &[(72, KindInfo::of::<process::RecordedProcess>().replayer())], ..System::EMPTY };
