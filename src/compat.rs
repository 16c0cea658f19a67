//! Paths and names of release 0.1.0 that have since moved. Code in this crate does not use them.

/// Concatenates string literals.
#[deprecated(note = "use a string literal, or `concat!`")]
#[macro_export]
macro_rules! later_text {
    ($($text:literal),+) => { concat!($($text),+) };
}
