//! The simulation engine: faults, replay and what is derived from records.

mod clocks;
mod derived_data;
mod fault_interactions;
mod faults;
mod parameters;
mod replay;
