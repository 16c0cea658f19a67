//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const SAGA_SERVICE: StandardNames =
    &[("gains", "credit"), ("pays", "debit"), ("declines", "decline_rate"), ("undoes", "compensation")];
