//! Checks that apply to any system: linearizability, regularity, convergence and conservation.
//!
//! A system's own checks are in its folder under [`systems`](crate::systems). All implement [`Check`].

mod conserved;
mod converged;
mod counted;
pub mod linear;
mod linearizable;
mod messages;
mod regular;

pub use conserved::{Conserved, MAX_NAMES};
pub use linearizable::{Linearizable, MAX_EVENTS, MAX_STEPS};

pub use crate::compat::check::*;

pub(crate) const GENERIC_CHECKS: &[crate::model::CheckKind] =
    &[messages::CHECK, regular::CHECK, converged::CHECK, counted::CHECK];
