//! The simulation engine: faults, replay and what is derived from records.

mod clocks;
mod derived;
mod dials;
mod faults;
mod faults_together;
mod replay;
