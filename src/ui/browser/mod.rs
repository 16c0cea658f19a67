//! Thin wrappers around browser APIs. They know nothing about the simulator.

pub mod clipboard;
pub mod crash;
pub mod dom;
pub mod download;
pub mod observers;
pub mod storage;
pub mod url;
