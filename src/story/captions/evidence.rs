//! Chooses the numbered events of a result, and the one moment at which all of them are true.

use crate::sim::{CompactSort, Time};

use super::{Candidate, Caption, Place, Rank};

/// The most numbered events of a result.
const MAX_EVENTS: usize = 4;
/// With this many of the author's sentences, the story is complete and gets no generated events but its actions.
const COMPLETE_STORY: usize = 3;
/// The most actions among the events, so that a long script leaves room for its effects.
const MAX_ACTIONS: usize = 2;

/// Returns the events in time order, and the moment to hold: the end of the last event, but no later than `horizon`.
pub(super) fn choose(mut candidates: Vec<Candidate>, horizon: Time, holds_horizon: bool) -> (Vec<Caption>, Time) {
    candidates.retain(|candidate| candidate.caption.at <= horizon);
    candidates.compact_sort_by_key(|candidate| position(&candidate.caption));
    let mut chosen = authored(&candidates);
    let lowest_rank = if chosen.len() >= COMPLETE_STORY { Rank::Listed } else { Rank::Routine };
    let earliest_hold = if holds_horizon { horizon } else { Time::ZERO };

    let mut generated: Vec<usize> = (0..candidates.len()).collect();
    generated.retain(|index| (lowest_rank..Rank::Authored).contains(&candidates[*index].rank));
    generated.compact_sort_by_key(|index| Rank::Authored as u32 - candidates[*index].rank as u32);
    for index in generated {
        let others: Vec<&Candidate> = chosen.iter().map(|other| &candidates[*other]).collect();
        if has_room(&candidates[index], &others) && is_consistent(&candidates[index], &others, earliest_hold) {
            chosen.push(index);
        }
    }

    chosen.compact_sort();
    let mut events = Vec::new();
    for (number, index) in (1..).zip(chosen) {
        events.push(Caption { number: Some(number), ..candidates[index].caption.clone() });
    }
    let hold = if holds_horizon { horizon } else { last_moment(&events, horizon) };
    (events, hold)
}

/// Orders events by time. Within one microsecond, a cause precedes the message that it sends.
fn position(caption: &Caption) -> u64 {
    let is_send = !caption.is_lost && matches!(caption.places[0].0, Place::Hop(..));
    caption.at.0 * 2 + u64::from(is_send)
}

/// Returns the indices of the author's sentences. If there are too many, the last one stays, because it is the outcome.
fn authored(candidates: &[Candidate]) -> Vec<usize> {
    let mut indices: Vec<usize> = (0..candidates.len()).collect();
    indices.retain(|index| candidates[*index].rank == Rank::Authored);
    if indices.len() > MAX_EVENTS {
        indices.drain(MAX_EVENTS - 1..indices.len() - 1);
    }
    indices
}

fn has_room(candidate: &Candidate, chosen: &[&Candidate]) -> bool {
    if chosen.len() >= MAX_EVENTS {
        return false;
    }
    if candidate.caption.is_action {
        return chosen.iter().filter(|other| other.caption.is_action).count() < MAX_ACTIONS;
    }
    chosen.iter().all(|other| other.topic != candidate.topic && other.caption.text != candidate.caption.text)
}

/// Returns whether no generated event quotes a value that has been replaced by the time all events are complete.
fn is_consistent(candidate: &Candidate, chosen: &[&Candidate], earliest_hold: Time) -> bool {
    let mut hold = earliest_hold.max(candidate.caption.until);
    for other in chosen {
        hold = hold.max(other.caption.until);
    }
    let is_outdated = |event: &Candidate| event.rank != Rank::Authored && event.caption.is_outdated(hold);
    !is_outdated(candidate) && !chosen.iter().any(|other| is_outdated(other))
}

fn last_moment(events: &[Caption], horizon: Time) -> Time {
    // A picture of an action would show none of its effects.
    if events.last().is_none_or(|last| last.is_action) {
        return horizon;
    }
    events.iter().map(|event| event.until).fold(Time::ZERO, Time::max).min(horizon)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::NodeId;

    const HORIZON: Time = Time(100);

    /// The topic is the first word of the text.
    fn event(text: &str, at: u64, rank: Rank) -> Candidate {
        let mut caption = Caption::new(Time(at), text.to_owned(), Place::Node(NodeId(0)));
        caption.is_action = rank == Rank::Action;
        Candidate { caption, rank, topic: text.split(' ').next().unwrap().to_owned() }
    }

    fn message(text: &str, sent: u64, handled: u64) -> Candidate {
        let mut candidate = event(text, sent, Rank::Message);
        candidate.caption.until = Time(handled);
        candidate.caption.places[0].0 = Place::Hop(NodeId(0), NodeId(1));
        candidate
    }

    fn outdated(mut candidate: Candidate, at: u64) -> Candidate {
        candidate.caption.outdated_at = Some(Time(at));
        candidate
    }

    #[test]
    fn a_result_has_few_events_and_is_held_at_the_last() {
        use Rank::*;
        let cases: Vec<(&str, Vec<Candidate>, &[&str], u64)> = vec![
            ("nothing happens", vec![], &[], 100),
            ("an action alone", vec![event("kill", 0, Action)], &["kill"], 100),
            ("a message", vec![event("kill", 0, Action), message("vote", 10, 30)], &["kill", "vote"], 30),
            ("a message that outlasts the run", vec![message("vote", 90, 130)], &["vote"], 100),
            ("an event after the horizon", vec![event("a", 5, Change), event("b", 101, Authored)], &["a"], 5),
            ("a cause and its message", vec![message("ask", 7, 9), event("timer", 7, Delay)], &["timer", "ask"], 9),
            ("one of each topic", vec![event("lost 1", 1, Failure), event("lost 2", 2, Failure)], &["lost 1"], 1),
            (
                "the lowest rank is left out",
                vec![
                    event("kill", 0, Action),
                    message("ask", 1, 2),
                    event("lost", 3, Failure),
                    event("timer", 4, Delay),
                    event("elected", 5, Change),
                ],
                &["kill", "lost", "timer", "elected"],
                5,
            ),
            (
                "a long script",
                vec![event("a", 0, Action), event("b", 1, Action), event("c", 2, Action), event("d", 3, Change)],
                &["a", "b", "d"],
                3,
            ),
            (
                "a complete story",
                vec![event("a", 1, Authored), event("b", 2, Authored), event("c", 3, Authored), event("d", 9, Failure)],
                &["a", "b", "c"],
                3,
            ),
            (
                "too many sentences",
                ["a", "b", "c", "d", "e"].iter().zip(1..).map(|(text, at)| event(text, at, Authored)).collect(),
                &["a", "b", "c", "e"],
                5,
            ),
            (
                "a value that is replaced before the outcome",
                vec![
                    outdated(event("stores 1", 1, Change), 5),
                    event("stores 2", 5, Change),
                    event("end", 8, Authored),
                ],
                &["stores 2", "end"],
                8,
            ),
            (
                "a late event that would outdate an earlier one",
                vec![outdated(event("stores 1", 1, Change), 5), message("read", 6, 7)],
                &["stores 1"],
                1,
            ),
        ];
        for (case, candidates, texts, hold) in cases {
            let (events, held_at) = choose(candidates, HORIZON, false);
            assert_eq!(events.iter().map(|event| &*event.text).collect::<Vec<_>>(), texts, "{case}");
            assert!(events.iter().zip(1..).all(|(event, number)| event.number == Some(number)), "{case}");
            assert_eq!(held_at, Time(hold), "{case}");
        }
    }

    #[test]
    fn a_declared_hold_leaves_out_what_is_no_longer_true_then() {
        let candidates = vec![outdated(event("stores 1", 1, Rank::Change), 50), event("elected", 2, Rank::Change)];
        let (events, hold) = choose(candidates, HORIZON, true);
        assert_eq!((events.len(), &*events[0].text, hold), (1, "elected", HORIZON));
    }
}
