//! Exports, transcripts and images.

mod formats;
mod golden;
