//! The clock of a live run.

use std::time::{Duration, Instant};

use crate::sim::{Micros, Time};

/// The most that one reading advances the clock. The runner reads it far more often, so the rest is time in which the
/// runner itself was suspended or busy. It must not count against the program's timeouts.
const MAX_TICK: Duration = Duration::from_millis(250);

pub struct Clock {
    read_at: Instant,
    elapsed: Duration,
    /// The value of `elapsed` at the simulation's time 0.
    origin: Option<Duration>,
    /// The longest time for which the runner was behind.
    pub max_lag: Duration,
}

impl Clock {
    pub fn new() -> Clock {
        Clock { read_at: Instant::now(), elapsed: Duration::ZERO, origin: None, max_lag: Duration::ZERO }
    }

    /// Reads real time, and returns the time since the clock was created.
    pub fn tick(&mut self) -> Duration {
        let previous = std::mem::replace(&mut self.read_at, Instant::now());
        self.elapsed += MAX_TICK.min(self.read_at - previous);
        self.note_lag_since(previous);
        self.elapsed
    }

    pub fn note_lag_since(&mut self, since: Instant) {
        self.max_lag = self.max_lag.max(self.read_at - since);
    }

    /// Lets simulated time advance.
    pub fn start(&mut self) {
        self.origin.get_or_insert(self.elapsed);
    }

    pub fn has_started(&self) -> bool {
        self.origin.is_some()
    }

    /// Returns the simulated time at the last tick.
    pub fn now(&self) -> Time {
        Time(self.origin.map_or(0, |origin| (self.elapsed - origin).as_micros() as u64))
    }

    /// Returns the real time that remains until a simulated time, or `None` before the start.
    pub fn until(&self, at: Time) -> Option<Duration> {
        self.has_started().then(|| to_duration(at.since(self.now())).saturating_sub(self.read_at.elapsed()))
    }
}

pub const fn to_duration(Micros(micros): Micros) -> Duration {
    Duration::from_micros(micros)
}
