//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const HOST: StandardNames = &[("names", "dns_server"), ("least", "min_rto"), ("keeps", "dns_ttl")];
