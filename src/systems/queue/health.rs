//! The system's health: the jobs that wait and that finish.

use crate::model::state::{Health, Indicator, Scale, Scope, Signal};

use super::Queue;

pub(super) const HEALTH: Health = Health {
    indicators: &[
        Indicator::new("consumer", "jobs started per second", Signal::Progress(&["wait in the queue"])),
        Indicator::new("queue", "the backlog", Signal::Gauge(backlog, Scale::count(20.0))),
        Indicator::new("queue", "dead letters per second", Signal::Errors(&["dead letters"])),
    ],
    ..Health::NONE
};

fn backlog(scope: &Scope) -> f64 {
    scope
        .all::<Queue>()
        .iter()
        .map(|queue| queue.state.map_or(queue.disk.messages.len(), Queue::backlog))
        .sum::<usize>() as f64
}
