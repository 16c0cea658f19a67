//! Generic checks: linearizability and the properties that documents define.

mod conservation;
mod linearizability;
mod properties;
mod stores;
