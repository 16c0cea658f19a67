//! Compares the numbers quoted in lessons with formulas and published tables, in long runs that have only the faults
//! that the formulas model.
#![expect(clippy::disallowed_methods, reason = "the formulas need no bit-exact math")]

mod aircraft;
mod availability;
mod body;
mod cellular;
mod clocks;
mod election;
mod fan_out;
pub(super) mod harness;
mod hashing;
mod log;
mod merkle;
mod mmo;
mod network;
mod operations;
mod queueing;
mod replication;
mod saga;
mod scaling;
mod telephony;
