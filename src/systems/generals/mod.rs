//! The Byzantine generals problem, solved with oral messages (Lamport, Shostak and Pease, 1982).

mod check;
mod general;
mod health;
mod names;
pub mod protocol;
mod state;
mod subject;

use crate::model::{Icon, KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(28, KindInfo::of::<general::General>().with_icon(Icon::Swords).with_standard_names(names::GENERAL))],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
