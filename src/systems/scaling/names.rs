//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const MACHINE: StandardNames =
    &[("spread", "work_distribution"), ("share", "serial_fraction"), ("warm", "warmup")];
