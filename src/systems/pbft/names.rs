//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const PBFT_CLIENT: StandardNames = &[("reads", "read_fraction"), ("compares", "cas_fraction")];
