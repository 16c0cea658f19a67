//! Paths and names of release 0.1.0 that have since moved. Code in this crate does not use them.

/// Concatenates string literals.
#[deprecated(note = "use a string literal, or `concat!`")]
#[macro_export]
macro_rules! later_text {
    ($($text:literal),+) => { concat!($($text),+) };
}

/// Released paths of items that are in [`systems`](crate::systems), [`common`](crate::common) and [`model`](crate::model).
pub mod protocols {
    pub use crate::common::backoff;
    pub use crate::common::board;
    pub use crate::common::bucket;
    pub use crate::common::calls;
    pub use crate::common::choosing;
    pub use crate::common::health;
    pub use crate::common::history;
    pub use crate::common::kv;
    pub use crate::common::rendezvous;
    pub use crate::common::request;
    pub use crate::common::ring;
    pub use crate::model::{Family, Form, Wire};
    pub use crate::systems::aircraft::protocol as flight;
    pub use crate::systems::body::protocol as physiology;
    pub use crate::systems::cellular::protocol as cellular;
    pub use crate::systems::chain::protocol as chain;
    pub use crate::systems::chat::delivery;
    pub use crate::systems::chat::primary_backup;
    pub use crate::systems::chat::routing;
    pub use crate::systems::chat::view_service;
    pub use crate::systems::clock_sync::protocol as time_sync;
    pub use crate::systems::crdt::protocol as crdt;
    pub use crate::systems::election::protocol as election;
    pub use crate::systems::generals::protocol as oral_messages;
    pub use crate::systems::gossip::protocol as rumour;
    pub use crate::systems::internet::distance_vector;
    pub use crate::systems::internet::link_state;
    pub use crate::systems::internet::protocol as internet;
    pub use crate::systems::internet::tcp;
    pub use crate::systems::kv::versioned;
    pub use crate::systems::lease::protocol as lease;
    pub use crate::systems::log::protocol as log;
    pub use crate::systems::logical_clocks::clocks as logical;
    pub use crate::systems::logical_clocks::protocol as branch;
    pub use crate::systems::membership::heartbeats;
    pub use crate::systems::membership::phi;
    pub use crate::systems::membership::swim;
    pub use crate::systems::merkle::protocol as anti_entropy;
    pub use crate::systems::merkle::tree as merkle;
    pub use crate::systems::mmo::game;
    pub use crate::systems::mmo::handover;
    pub use crate::systems::operations::protocol as operations;
    pub use crate::systems::operations::telemetry;
    pub use crate::systems::paxos::protocol as paxos;
    pub use crate::systems::pbft::protocol as pbft;
    pub use crate::systems::primary_backup::protocol as primary_copy;
    pub use crate::systems::queue::protocol as queue;
    pub use crate::systems::quorum::protocol as quorum;
    pub use crate::systems::recorded::protocol as recorded;
    pub use crate::systems::saga::protocol as saga;
    pub use crate::systems::scaling::coherence;
    pub use crate::systems::scaling::protocol as scaling;
    pub use crate::systems::telephone::protocol as isup;
    pub use crate::systems::traffic::caching as cache;
    pub use crate::systems::two_phase::protocol as two_phase;
    pub use crate::systems::voting::protocol as voting;

    /// See [`systems::chat::protocol`](crate::systems::chat::protocol).
    pub mod chat {
        pub use crate::common::post::*;
        pub use crate::systems::chat::protocol::*;
    }

    /// See [`systems::raft::protocol`](crate::systems::raft::protocol).
    pub mod raft {
        pub use crate::common::state_machine::*;
        pub use crate::systems::raft::protocol::*;
    }
}

/// Released paths of items that are in [`model`](crate::model) and [`systems`](crate::systems).
pub mod components {
    pub use crate::model::{
        Datum, Fact, Glyph, KINDS, Kind, Message, Node, Placeable, Record, Settings, Step, Unfit, What, World, kind,
        writes,
    };
    pub use crate::systems::recorded::process as recorded;
    pub use crate::systems::traffic::{SERVES, delegates};
}

/// Released items of [`crate::check`] that are in [`model`](crate::model).
pub mod check {
    pub use crate::model::{CHECKS, Check, CheckKind, Doubt, Judged, Violation};
}
