//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const CLIENT: StandardNames = &[("sync", "sync_interval"), ("extra", "manual_messages")];

pub(super) const GATEWAY: StandardNames = &[("sessions", "max_sessions"), ("idle", "idle_timeout")];
