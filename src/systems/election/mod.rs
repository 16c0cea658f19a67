//! Leader election: the bully algorithm (Garcia-Molina, 1982) and the ring algorithm (Chang and Roberts, 1979).

mod check;
mod elector;
mod health;
pub mod protocol;
mod state;
mod subject;

use crate::model::{KindInfo, System};

pub(super) const SYSTEM: System = System {
    components: &[(
        57,
        KindInfo::of::<elector::Elector>()
            .with_standard_names(&[("patience", "leader_timeout")])
            .with_retry_timers(elector::RETRY_TIMERS),
    )],
    checks: &[check::CHECK],
    view: state::VIEW,
    ..System::EMPTY
};
