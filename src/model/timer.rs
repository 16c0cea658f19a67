//! The timers that code outside their component refers to.

/// A kind of timer. Records carry only a timer's name, so the component's `timer_name` and all code that looks for the
/// timer share one constant of this type. The wording of the name then has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimerKind {
    pub name: &'static str,
}

impl TimerKind {
    pub const fn named(name: &'static str) -> TimerKind {
        TimerKind { name }
    }
}

impl super::KindInfo {
    /// Returns whether the kind declares the timer in a record as one that sends a message again.
    pub(crate) fn retries_on(&self, timer: &str) -> bool {
        self.retry_timers.iter().any(|retry| retry.name == timer)
    }
}
