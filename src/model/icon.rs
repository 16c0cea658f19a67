//! Icons for component kinds and tools. The build script defines a constant for each icon of a shared set from
//! [Lucide](https://lucide.dev) (ISC license), and for each SVG file in a system's folder.

/// Open lines on a grid of 240 × 240.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Icon(pub &'static [&'static [(u8, u8)]]);

include!(concat!(env!("OUT_DIR"), "/icons.rs"));
