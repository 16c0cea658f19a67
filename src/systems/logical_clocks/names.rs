//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const BRANCH: StandardNames =
    &[("opens", "initial_balance"), ("receipt", "receive_rule"), ("page", "report_interval")];

pub(super) const AUDITOR: StandardNames = &[("compares", "order_by"), ("notice", "lead_time")];
