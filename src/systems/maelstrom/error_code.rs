//! The codes of Maelstrom's `error` messages.

pub(super) const NOT_SUPPORTED: i64 = 10;
pub(super) const MALFORMED_REQUEST: i64 = 12;
pub(super) const ABORT: i64 = 14;
pub(super) const KEY_DOES_NOT_EXIST: i64 = 20;
pub(super) const PRECONDITION_FAILED: i64 = 22;

/// Returns whether a code guarantees that the operation has not taken effect, and never will.
pub(super) fn is_definite(code: i64) -> bool {
    matches!(code, 1 | 10..=12 | 14 | 20..=22 | 30)
}
