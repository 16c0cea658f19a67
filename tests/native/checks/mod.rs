//! Generic checks: linearizability and the properties that documents define.

mod linear;
mod promises;
mod stores;
