//! Links: the format, fuzzing and sharing.

mod format;
mod fuzz;
mod older_engines;
mod sharing;
