//! Echo: each node pings its neighbors, and they send the number back.

mod check;
mod node;
pub mod protocol;
#[cfg(test)]
mod tests;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(1000, KindInfo::of::<node::Echo>().with_icon(Icon::RadioTower))],
    checks: &[check::CHECK],
    ..System::EMPTY
};
