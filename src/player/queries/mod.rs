//! Pure functions of a timeline, shared by the parts, the panels and the exports.

pub mod breakpoints;
pub mod charts;
pub mod comparison;
pub mod differences;
pub mod error_chart;
mod finished_requests;
pub mod hidden_lines;
pub mod metrics;
pub mod overlays;
pub mod properties;
mod recovery;
pub mod state_view;
