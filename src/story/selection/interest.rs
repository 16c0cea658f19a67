//! The exchanges that differ most from the routine, which a story follows if its step names none.

use crate::scenario::LessonStep;
use crate::sim::{CompactSort, Micros, Payload, SortedMap, Time};
use crate::story::recording::IncidentKind;
use crate::trace::Stat;

use super::{MAX_FOLLOWED, MAX_RARE, Selection};

/// The most exchanges that a story follows by default.
const MAX_THREADS: usize = 4;

/// What an exchange says about an experiment.
#[derive(Clone, Copy, Default)]
struct Interest {
    /// The highest [`weight`] of the incidents that it causes.
    incidents: u32,
    /// Whether it is more than heartbeats.
    has_content: bool,
    /// Whether it has a message of a type that is rare, or that the step counts.
    is_special: bool,
    has_trouble: bool,
    /// Whether it is the slowest request of a step that measures the tail.
    is_slowest: bool,
    is_complete: bool,
    starts_after_action: bool,
    starts_before_hold: bool,
}

impl Interest {
    /// Routine heartbeats get 0, wherever they are in the story.
    fn score(self) -> u32 {
        let substance = self.incidents
            + 2 * u32::from(self.has_content)
            + 3 * u32::from(self.is_special)
            + 3 * u32::from(self.has_trouble)
            + 5 * u32::from(self.is_slowest);
        if substance == 0 {
            return 0;
        }
        substance
            + u32::from(self.is_complete)
            + u32::from(self.starts_after_action)
            + 2 * u32::from(self.starts_before_hold)
    }
}

fn weight(kind: IncidentKind) -> u32 {
    match kind {
        IncidentKind::Violation => 8,
        IncidentKind::Milestone | IncidentKind::Subject | IncidentKind::Declared => 4,
        IncidentKind::Measured | IncidentKind::Recovery | IncidentKind::Fault | IncidentKind::Action => 2,
        IncidentKind::Setting => 0,
    }
}

impl Selection<'_> {
    /// Follows the most interesting exchanges, each of which has a kind of message that the others lack.
    pub(super) fn follow_notable(&mut self, step: Option<&LessonStep>, horizon: Time) {
        let scores = self.scores(step, horizon);
        let mut threads: Vec<usize> = (0..scores.len()).filter(|thread| scores[*thread] > 0).collect();
        threads.compact_sort_by_key(|thread| u32::MAX - scores[*thread]);
        let mut seen: Vec<(&str, bool)> = Vec::new();
        let mut count = 0;
        for thread in threads {
            let known = seen.len();
            for index in self.visible_hops(thread) {
                let kind = (self.hop(index).message.name(), self.hop(index).lost.is_some());
                if !seen.contains(&kind) {
                    seen.push(kind);
                }
            }
            if seen.len() == known {
                continue;
            }
            self.follow_thread(thread, MAX_FOLLOWED);
            count += 1;
            if count == MAX_THREADS {
                return;
            }
        }
    }

    fn scores(&self, step: Option<&LessonStep>, horizon: Time) -> Vec<u32> {
        let special = self.special_types(step);
        let slowest = self.slowest_latency(step);
        let incidents = self.incident_weights();
        let mut scores = Vec::new();
        for (index, thread) in self.recording.threads.iter().enumerate() {
            let hops = self.visible_hops(index);
            let interest = Interest {
                incidents: incidents[index],
                has_content: hops.iter().any(|hop| !self.hop(*hop).is_heartbeat()),
                is_special: hops.iter().any(|hop| special.contains(&self.hop(*hop).message.name())),
                has_trouble: self.has_trouble(index),
                is_slowest: slowest.is_some() && self.latency(index) == slowest,
                is_complete: self.latency(index).is_some(),
                starts_after_action: thread.start >= self.interval.start,
                starts_before_hold: thread.start <= horizon,
            };
            scores.push(if hops.is_empty() { 0 } else { interest.score() });
        }
        scores
    }

    /// Returns the types of message that are rare, or that the step counts.
    fn special_types(&self, step: Option<&LessonStep>) -> Vec<&'static str> {
        let mut counts: SortedMap<&'static str, usize> = SortedMap::new();
        for hop in &self.recording.hops {
            *counts.or_default(hop.message.name()) += 1;
        }
        let mut special = Vec::new();
        for (name, count) in counts {
            let is_counted =
                step.is_some_and(|step| step.values.values().any(|value| value.sent.as_deref() == Some(name)));
            if count <= MAX_RARE || is_counted {
                special.push(name);
            }
        }
        special
    }

    /// Returns the highest latency, if the step measures the tail.
    fn slowest_latency(&self, step: Option<&LessonStep>) -> Option<Micros> {
        if !step?.values.values().any(|value| matches!(value.stat, Some(Stat::Max | Stat::P99))) {
            return None;
        }
        (0..self.recording.threads.len()).filter_map(|thread| self.latency(thread)).max()
    }

    /// Returns the latency of a request that ends within the story.
    fn latency(&self, thread: usize) -> Option<Micros> {
        let end = self.recording.threads[thread].completion?;
        self.interval.contains(&end.at).then_some(end.latency)
    }

    /// Returns the highest weight of each thread's incidents.
    fn incident_weights(&self) -> Vec<u32> {
        let mut weights = vec![0; self.recording.threads.len()];
        for incident in self.recording.incidents.iter().filter(|incident| self.interval.contains(&incident.at)) {
            if let Some((thread, _)) = self.recording.locate(incident.record) {
                weights[thread] = weights[thread].max(weight(incident.kind));
            }
        }
        weights
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exchange_is_the_more_interesting_the_more_it_differs_from_the_routine() {
        let heartbeat = Interest { starts_after_action: true, starts_before_hold: true, ..Interest::default() };
        let request = Interest { has_content: true, is_complete: true, ..heartbeat };
        let ascending = [
            ("a heartbeat", heartbeat),
            ("a request after the hold", Interest { starts_before_hold: false, ..request }),
            ("a request that never ends", Interest { is_complete: false, ..request }),
            ("a request", request),
            ("a loss", Interest { has_trouble: true, ..request }),
            ("an election", Interest { incidents: weight(IncidentKind::Milestone), ..request }),
            ("the slowest", Interest { is_slowest: true, ..request }),
            ("a violation", Interest { incidents: weight(IncidentKind::Violation), ..request }),
        ];
        assert_eq!(heartbeat.score(), 0);
        for pair in ascending.windows(2) {
            assert!(pair[0].1.score() < pair[1].1.score(), "{} and {}", pair[0].0, pair[1].0);
        }
    }
}
