//! Links: the format, fuzzing and sharing.

mod display_names;
mod format;
mod fuzz;
mod older_engines;
mod presets;
mod released;
mod sharing;
mod standard_names;
