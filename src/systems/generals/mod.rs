//! The Byzantine generals problem, solved with oral messages (Lamport, Shostak and Pease, 1982).

mod check;
mod general;
pub mod protocol;
mod state;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System =
    System { components: &[(28, KindInfo::of::<general::General>())], checks: &[check::CHECK], view: state::VIEW };
