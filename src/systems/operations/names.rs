//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const OPERATOR: StandardNames =
    &[("watch", "monitoring"), ("missed", "failed_probes"), ("patience", "drain_timeout"), ("build", "build_time")];

pub(super) const DEPLOYER: StandardNames =
    &[("wants", "target_version"), ("limit", "max_error_rate"), ("enough", "min_requests"), ("watch", "bake_time")];

pub(super) const INVESTIGATOR: StandardNames =
    &[("tools", "telemetry"), ("sampled", "sample_rate"), ("look", "inspection_time")];
