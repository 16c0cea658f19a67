//! The messages and requests that a step's `follow` rules and arrows name.

use crate::model::{MessageRole, World};
use crate::scenario::{FollowRule, RequestChoice, StoryArrow};
use crate::sim::{CompactSort, Micros, NodeId, Payload, Time};
use crate::story::recording::{Hop, IncidentKind};

use super::{MAX_FOLLOWED, Selection};

/// What a rule knows about a request.
#[derive(Clone, Copy, Default)]
struct Request {
    thread: usize,
    /// Present if it ended within the story.
    latency: Option<Micros>,
    has_failed: bool,
    /// Whether a sentence of the step reports a fault about it.
    is_blamed: bool,
    has_trouble: bool,
}

/// Returns the thread of the chosen request. `requests` are in the order of their starts.
fn choose(choice: RequestChoice, mut requests: Vec<Request>) -> Option<usize> {
    let is_by_latency = matches!(choice, RequestChoice::Typical | RequestChoice::Slowest);
    if is_by_latency && requests.iter().any(|request| request.latency.is_some()) {
        requests.retain(|request| request.latency.is_some());
        requests.compact_sort_by_key(|request| request.latency.unwrap_or_default().0);
    }
    let chosen = match choice {
        RequestChoice::First => requests.first(),
        RequestChoice::Typical => requests.get(requests.len() / 2),
        RequestChoice::Slowest => requests.last(),
        RequestChoice::Failed => first_failure(&requests),
    };
    Some(chosen?.thread)
}

fn first_failure(requests: &[Request]) -> Option<&Request> {
    if let Some(failed) = requests.iter().find(|request| request.has_failed) {
        return Some(failed);
    }
    if let Some(blamed) = requests.iter().find(|request| request.is_blamed) {
        return Some(blamed);
    }
    requests.iter().find(|request| request.has_trouble)
}

fn is_at(node: NodeId, name: Option<&String>, world: &World) -> bool {
    name.is_none_or(|name| world.matches_target(node, name))
}

impl Hop {
    pub(in crate::story) fn is_subject_of(&self, arrow: &StoryArrow, world: &World) -> bool {
        self.message.name() == arrow.message
            && self.lost.is_some() == arrow.lost
            && is_at(self.from, arrow.from.as_ref(), world)
            && is_at(self.to, arrow.to.as_ref(), world)
    }
}

impl Selection<'_> {
    pub(super) fn follow_rule(&mut self, rule: &FollowRule) {
        let limit = rule.count.map_or(MAX_FOLLOWED, |count| count as usize);
        let Some(choice) = rule.request else {
            let mut hops = self.visible();
            hops.retain(|hop| self.matches(rule, self.hop(*hop)));
            return self.follow_in_order(&hops, limit);
        };
        if let Some(thread) = choose(choice, self.requests(rule, choice)) {
            self.follow_thread(thread, limit);
        }
    }

    fn matches(&self, rule: &FollowRule, hop: &Hop) -> bool {
        if rule.skip.is_some_and(|skip| hop.sent < self.interval.start + skip) {
            return false;
        }
        let has_type = match &rule.messages[..] {
            [] => !hop.is_heartbeat(),
            names => names.iter().any(|name| name == hop.message.name()),
        };
        has_type && is_at(hop.from, rule.from.as_ref(), self.world) && is_at(hop.to, rule.to.as_ref(), self.world)
    }

    /// Returns the requests that have a message that matches the rule, and none that is followed.
    fn requests(&self, rule: &FollowRule, choice: RequestChoice) -> Vec<Request> {
        // The slowest or the failed request may be one that was in progress at the action.
        let earliest_start = match rule.skip {
            Some(skip) => self.interval.start + skip,
            None if choice == RequestChoice::First => self.interval.start,
            None => Time::ZERO,
        };
        let blamed = self.blamed_threads();
        let mut requests = Vec::new();
        for (index, thread) in self.recording.threads.iter().enumerate() {
            if thread.start < earliest_start || thread.hops.iter().any(|hop| self.followed.contains(hop)) {
                continue;
            }
            if !self.visible_hops(index).iter().any(|hop| self.matches(rule, self.hop(*hop))) {
                continue;
            }
            requests.push(Request {
                thread: index,
                latency: thread.completion.filter(|end| end.at <= self.interval.end).map(|end| end.latency),
                has_failed: thread.completion.is_some_and(|end| end.is_failure),
                is_blamed: blamed.contains(&index),
                has_trouble: self.has_trouble(index),
            });
        }
        requests
    }

    fn blamed_threads(&self) -> Vec<usize> {
        let mut threads = Vec::new();
        for incident in &self.recording.incidents {
            if incident.is_fault
                && incident.kind == IncidentKind::Declared
                && let Some((thread, _)) = self.recording.locate(incident.record)
            {
                threads.push(thread);
            }
        }
        threads
    }

    /// Returns whether a thread has a lost or refused message on the canvas.
    pub(super) fn has_trouble(&self, thread: usize) -> bool {
        let is_trouble = |hop: &Hop| hop.lost.is_some() || hop.message.form() == MessageRole::Refuse;
        self.visible_hops(thread).iter().any(|hop| is_trouble(self.hop(*hop)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_chooses_a_request_by_its_start_latency_or_failure() {
        use RequestChoice::*;
        let open = Request::default();
        let took = |millis| Request { latency: Some(Micros::ms(millis)), ..open };
        let troubled = Request { has_trouble: true, ..open };
        let blamed = Request { is_blamed: true, ..open };
        let failed = Request { has_failed: true, ..open };
        for (row, (choice, requests, expected)) in [
            (First, vec![], None),
            (First, vec![open, took(1)], Some(0)),
            (Typical, vec![took(9), took(1), open, took(5)], Some(3)),
            (Slowest, vec![took(1), took(9), took(5), open], Some(1)),
            (Slowest, vec![open, open], Some(1)),
            (Failed, vec![troubled, blamed, failed, failed], Some(2)),
            (Failed, vec![troubled, blamed], Some(1)),
            (Failed, vec![took(1), troubled], Some(1)),
            (Failed, vec![took(1)], None),
        ]
        .into_iter()
        .enumerate()
        {
            let requests = requests.into_iter().enumerate().map(|(thread, request)| Request { thread, ..request });
            assert_eq!(choose(choice, requests.collect()), expected, "row {row}");
        }
    }
}
