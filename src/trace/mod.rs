//! Views derived from a run's records: metrics, a bounded log, logical clocks, spans, descriptions and exports.
//!
//! This module only reads records and the world, so observing a run cannot change it.

pub mod clocks;
pub mod course;
pub mod export;
mod folded;
pub mod load;
mod log;
mod metrics;
mod reads;
pub mod space_time;
pub mod spans;
mod words;

pub use log::{Log, MAX_LOG};
pub use metrics::{LEVELS, MAX_SPREAD, MAX_WINDOWS, Metrics, Point, Stat, WINDOW};
pub(crate) use reads::READ_METRICS;
pub use reads::{Read, Reads};
pub use words::{KIND_WORDS, is_routine, is_telling, kind_word, says_again, sentence};
