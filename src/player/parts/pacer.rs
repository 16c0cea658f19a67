//! Limits the work of a frame. A step of a built-in component takes microseconds, so counting steps is enough. A step
//! of a user's program can take a million times as long, so its frames are limited by the clock.

/// Returns the wall-clock time in milliseconds. It decides only where a frame ends, and never changes a run.
pub type Clock = fn() -> f64;

/// The time for work beside an animation, and for work that the user is waiting for, in milliseconds.
const ANIMATED_SLICE_MS: f64 = 10.0;
const AWAITED_SLICE_MS: f64 = 50.0;

#[derive(Clone, Copy, Default)]
pub struct Pacer {
    clock: Option<Clock>,
    slice_ms: f64,
}

impl Pacer {
    pub fn new(clock: Option<Clock>, is_animated: bool) -> Pacer {
        Pacer { clock, slice_ms: if is_animated { ANIMATED_SLICE_MS } else { AWAITED_SLICE_MS } }
    }

    /// Gives `advance` at most `budget` steps in all, until it returns `true` for finished. Returns whether it did.
    pub fn run(self, budget: u64, advance: &mut dyn FnMut(u64) -> bool) -> bool {
        let Some(clock) = self.clock else { return advance(budget) };
        let deadline = clock() + self.slice_ms;
        (0..budget).take_while(|taken| *taken == 0 || clock() < deadline).any(|_| advance(1))
    }
}
