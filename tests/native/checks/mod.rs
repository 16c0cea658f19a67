//! Generic checks: linearizability and the properties that documents define.

mod linearizability;
mod properties;
mod stores;
