//! Sharing and export: link contents, files, reports and animations.

pub mod files;
pub mod film;
pub mod links;
pub mod markdown;
pub mod picture;
pub mod report;
