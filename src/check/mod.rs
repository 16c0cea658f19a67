//! Checks that apply to any system: linearizability, regularity, convergence and conservation.
//!
//! A system's own checks are in its folder under [`systems`](crate::systems). All implement [`Check`].

mod conserved;
mod converged;
pub mod linear;
mod linearizable;
mod lost_update;
mod messages;
mod regular;

pub use conserved::{ConservationCheck, MAX_TERMS};
pub(crate) use linearizable::NOT_LINEARIZABLE;
pub use linearizable::{LinearizabilityCheck, MAX_EVENTS, MAX_STEPS};

#[doc(hidden)]
pub use crate::compat::check::*;

pub(crate) const GENERIC_CHECKS: &[crate::model::CheckKind] =
    &[messages::CHECK, regular::CHECK, converged::CHECK, lost_update::CHECK];
