//! Request traffic: load generators, load balancers, servers and caches, wired into any topology.

mod cache;
pub mod caching;
mod dispatcher;
mod generator;
mod server;
mod state;
mod wiring;

pub use wiring::{SERVES, delegates};
use wiring::{behind, serving, trouble};

pub(super) use dispatcher::Dispatcher;
pub(super) use server::Server;

use crate::model::{Kind, System};

pub(super) const SYSTEM: System = System {
    components: &[
        (6, Kind::of::<generator::Generator>()),
        (7, Kind::of::<Dispatcher>()),
        (8, Kind::of::<Server>()),
        (21, Kind::of::<cache::Cache>()),
    ],
    checks: &[],
    view: state::VIEW,
};
