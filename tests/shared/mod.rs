//! Helpers shared by several tests.

pub mod binary;
pub mod golden;
pub mod length;
pub mod player;
pub mod sim;
pub mod station;

/// Asserts that the text equals the file at this path in tests/golden.
macro_rules! assert_golden {
    ($path:literal, $actual:expr $(,)?) => {
        $crate::shared::golden::compare(
            $path,
            include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden/", $path)),
            &$actual,
        )
    };
}
pub(crate) use assert_golden;
