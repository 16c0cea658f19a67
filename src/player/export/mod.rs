//! Sharing and export: link contents, files, reports and animations.

pub mod animation;
pub mod blocks;
#[cfg(any(target_arch = "wasm32", test))]
pub mod clip;
pub mod comparison_report;
pub mod files;
pub mod image;
pub mod links;
pub mod markdown;
pub mod paired_image;
pub mod report;
mod sheet;
pub mod svg_recorder;
mod table;
