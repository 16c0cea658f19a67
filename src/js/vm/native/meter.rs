//! Counts the work of a turn, and ends the turn in a way that the program cannot catch.

#![expect(clippy::disallowed_types, reason = "the wall clock only stops a program that evades the count of steps")]

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use rquickjs::{Function, Value};

use super::super::STEPS_PER_POLL;
use super::StopCause;

/// One step can be slow, such as a comparison of huge strings. Ordinary steps run out long before this time does.
const MAX_TURN_TIME: Duration = Duration::from_secs(5);

pub(super) enum Stop {
    /// The environment ended the process with this result.
    Halted(String),
    Limit(StopCause),
}

#[derive(Default)]
pub(super) struct Meter {
    polls: Cell<u32>,
    max_polls: Cell<u32>,
    first_poll_at: Cell<Option<Instant>>,
    stop: RefCell<Option<Stop>>,
    is_unwinding: Cell<bool>,
}

impl Meter {
    pub fn start(&self, max_polls: u32) {
        self.polls.set(0);
        self.max_polls.set(max_polls);
        self.first_poll_at.set(None);
        self.is_unwinding.set(false);
    }

    pub fn polls(&self) -> u32 {
        self.polls.get()
    }

    /// Adds polls, and returns whether the turn must end.
    pub fn charge(&self, polls: u32) -> bool {
        self.polls.set(self.polls().saturating_add(polls));
        let since = self.first_poll_at.get().unwrap_or_else(Instant::now);
        self.first_poll_at.set(Some(since));
        if self.polls() > self.max_polls.get() || since.elapsed() > MAX_TURN_TIME {
            self.stop(Stop::Limit(StopCause::CpuLimit));
        }
        self.is_stopped()
    }

    /// Records the reason to end the turn, unless there is an earlier one.
    pub fn stop(&self, stop: Stop) {
        self.stop.borrow_mut().get_or_insert(stop);
    }

    pub fn is_stopped(&self) -> bool {
        self.stop.borrow().is_some()
    }

    pub fn is_unwinding(&self) -> bool {
        self.is_unwinding.get()
    }

    pub fn take_stop(&self) -> Option<Stop> {
        self.stop.take()
    }

    /// Uses up the steps before the next poll, so that the program's very next step is interrupted.
    ///
    /// One interrupt is not enough: `new Promise` turns it into a rejection, and with a full heap it can be caught.
    pub fn interrupt_next_step(&self, empty_function: &Function) {
        self.is_unwinding.set(true);
        let step = || drop(empty_function.call::<_, Value>(()).map_err(|_| empty_function.ctx().catch()));
        self.polls.set(0);
        while self.polls() == 0 {
            step();
        }
        (1..STEPS_PER_POLL).for_each(|_| step());
    }
}
