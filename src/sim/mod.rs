//! The discrete-event simulation engine: time, random streams, event queue, links, nodes, disks and records.
//!
//! The engine is deterministic. A run depends only on its templates and links, its seed and the commands applied to
//! it. This module uses no wall clock, ambient randomness or browser API, and names no protocol or component.
//!
//! Start with [`World`], which holds the state and runs one event per [`World::step`]. A node's behavior is a
//! [`Component`], which acts only through its [`Context`]. Everything that happens is reported as a [`Record`].

mod actor;
mod blocks;
mod change;
mod command;
mod config;
mod digest;
mod dist;
pub(crate) mod leb;
mod link;
mod moved;
mod node;
mod number;
mod peers;
mod queue;
mod record;
mod rng;
mod scale;
mod slots;
mod table;
mod time;
mod world;
mod zones;

pub use actor::{Cell, Component, Context, Disk, Item, Lift, Look, Payload, Port, TimerView, Work};
pub use blocks::Blocks;
pub use change::{Change, Clock, DRIFT, Lies, MAX_CORES};
pub use command::{Command, Refusal, Sides};
pub use config::{
    Choice, Config, Field, FieldKind, FieldType, Hashed, Shares, Value, count, digest_later, hidden, joined, nearest,
    nearest_hint, unknown_field,
};
pub use digest::{Digest, Later, apart};
pub(crate) use dist::often;
pub use dist::{Dist, Law, MAX_QUANTILES};
pub use link::{Link, MAX_BANDWIDTH, Profile};
pub use node::{Discipline, DiskState, Kept, Machine, Node, NodeId, Status, Template, Turn, Usual};
pub use number::{Plain, Scientific, digits, fixed, read as read_number};
pub use peers::Peer;
pub use queue::{Numbers, Queue};
pub use record::{Occupancy, Record, RecordId, Recorder, What, Why};
pub use rng::{Purpose, Stream};
pub use scale::{COUNTS, Scale};
pub use table::Table;
pub use time::{LONGEST, Micros, Time, clock};
pub use world::{Flight, Halt, MAX_EVENTS_AN_INSTANT, MAX_IN_FLIGHT, MAX_LINKS_A_NODE, MAX_NODES, Names, World};
pub use zones::{MAX_ZONES, Zone, Zones};
