//! Read-only models of the panels, menus and keys.
//!
//! A model is a small value that implements `PartialEq`, so the UI can skip rendering a panel that has not changed.

mod activity;
#[cfg(any(target_arch = "wasm32", test))]
pub mod attempts;
pub mod branches;
pub mod breakpoints;
pub mod charts;
pub mod comparison;
#[cfg(target_arch = "wasm32")]
pub mod fault_bars;
pub mod guide;
pub mod inspector;
pub mod keys;
pub mod lesson;
pub mod log;
pub mod menu;
pub mod parameters;
pub mod share;
pub mod slider;
pub mod status;
pub mod timed_faults;
pub mod workspace;
