//! The story of an interval of a run: the messages to follow, the pace at which they can be read, and the events that
//! explain its end.
//!
//! A story comes from the causal records of a copy of the run, which a [`Planner`] simulates ahead. It never changes the run.
//!
//! ```text
//! Planner      steps the copy, and feeds a Recording
//! Recording    hops, timers and incidents, joined into threads
//! selection    the hops to follow, within a budget of playback time
//! captions     the few events that are numbered, and the moment that is held
//! traffic      the key to the messages that are not followed
//! timing       the Pace
//! ```

mod captions;
mod pace;
mod planner;
mod recording;
mod selection;
mod timing;
mod traffic;

use crate::sim::{NodeId, Time, distinct};
use crate::timeline::{TimedAction, Timeline};

pub(crate) use captions::{Caption, Place};
pub(crate) use pace::Pace;
pub(crate) use planner::{Brief, Goal, Planner, RequestPick};
pub(crate) use recording::{Hop, PathPart, Spent, Wait};
pub(crate) use traffic::Traffic;

#[derive(Debug)]
pub(crate) struct Story {
    /// When a replay starts. It can be before `from`, to show what led there.
    pub prologue: Time,
    pub from: Time,
    pub to: Time,
    /// The moment that proves the result, if the story is an experiment that has one.
    pub hold: Option<Time>,
    /// Whether the moment that the step declares has occurred. Otherwise the last event is held.
    pub is_hold_found: bool,
    pub pace: Pace,
    /// The followed messages, in the order of their sends.
    pub hops: Vec<Hop>,
    /// The timers that the followed messages wait for.
    pub waits: Vec<Wait>,
    /// In time order.
    pub captions: Vec<Caption>,
    /// The nodes whose state the captions and the followed messages change, with the times.
    pub changes: Vec<(Time, NodeId)>,
    /// Where the time of a followed request went: its start, and its parts.
    pub path: Option<(Time, Vec<PathPart>)>,
    /// The most frequent kinds of message that are not followed.
    pub traffic: Vec<Traffic>,
    /// The actions of the run that it covers.
    pub actions: Vec<TimedAction>,
}

impl Story {
    /// Returns whether the timeline is still the run that the story covers. A script's actions may be yet to come.
    pub fn is_true_of(&self, timeline: &Timeline) -> bool {
        let actual = timeline.actions();
        let actual = &actual[..actual.partition_point(|action| action.at <= self.to)];
        let is_overdue = self.actions.get(actual.len()).is_some_and(|next| next.at < timeline.now().min(self.to));
        self.actions.starts_with(actual) && !is_overdue
    }

    /// Returns the numbered events that led to the end.
    pub fn evidence(&self) -> impl Iterator<Item = &Caption> {
        self.captions.iter().filter(|caption| caption.number.is_some())
    }

    /// Returns the nodes of the evidence and of the followed messages.
    pub fn nodes(&self) -> Vec<NodeId> {
        let ends = self.evidence().flat_map(|caption| &caption.places).flat_map(|(place, _)| place.ends());
        distinct(ends.chain(self.hops.iter().flat_map(|hop| [hop.from, hop.to])))
    }

    /// Returns the time to show at a point of playback if motion is reduced: a followed message stands halfway.
    pub fn stepped_time(&self, seconds: f64) -> Time {
        let at = self.pace.time_at(seconds);
        let flights = self.hops.iter().filter_map(|hop| Some((hop.sent, hop.ended?)));
        let first_to_end =
            flights.filter(|(sent, ended)| (*sent..*ended).contains(&at)).min_by_key(|(_, ended)| *ended);
        first_to_end.map_or(at, |(sent, ended)| Time(sent.0.midpoint(ended.0)))
    }
}
