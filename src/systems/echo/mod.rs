//! Echo: each node pings its neighbors, and they send the number back.

mod check;
mod node;
pub mod protocol;
#[cfg(test)]
mod tests;

use crate::model::state::StateView;
use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System =
    System { components: &[(1000, KindInfo::of::<node::Echo>())], checks: &[check::CHECK], view: StateView::NONE };
