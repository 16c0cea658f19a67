//! Puts a story into words: the few numbered events of an experiment, or every part of a request.

use crate::model::names::Vocabulary;
use crate::model::state::format_duration;
use crate::model::{MessageRole, World};
use crate::scenario::LessonStep;
use crate::sim::{CompactSort, DropReason, NodeId, Payload, SortedMap, Time};

use super::recording::{Completion, Hop, Incident, IncidentKind, Recording, Wait, is_client};
use super::selection::MAX_RARE;
use super::{Brief, Story};

/// The most numbered events of a result, and of one name among them.
const MAX_EVIDENCE: usize = 6;
const MAX_ALIKE: usize = 2;
/// The longest list of the labels of a broadcast.
const MAX_LIST_CHARS: usize = 44;
/// The most actions among them, so that a long script leaves room for its effects.
const MAX_ACTIONS: usize = 3;

/// Where an event is marked on the canvas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    Node(NodeId),
    /// A message from the first node to the second.
    Hop(NodeId, NodeId),
    Link(NodeId, NodeId),
}

impl Place {
    pub fn ends(self) -> [NodeId; 2] {
        match self {
            Place::Node(node) => [node, node],
            Place::Hop(from, to) | Place::Link(from, to) => [from, to],
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Caption {
    pub at: Time,
    pub text: String,
    /// Its number in the evidence, from 1.
    pub number: Option<usize>,
    /// Each with what the message there carries, if it is about one and no earlier place says so.
    pub places: Vec<(Place, String)>,
    pub is_fault: bool,
}

/// A caption that competes for a place in the evidence.
struct Candidate {
    caption: Caption,
    rank: Rank,
    name: String,
}

/// From the first to be dropped to the last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Hop,
    Event,
    FirstHop,
    Wait,
    Subject,
    Loss,
    Declared,
    /// The most important of the messages.
    Message,
    Cause,
    Sentence,
}

struct Writer<'a> {
    world: &'a World,
    brief: &'a Brief,
    recording: &'a Recording,
    candidates: Vec<Candidate>,
}

/// Adds the waits, the captions and the changes to a story. `request` is the thread that a user follows.
pub(super) fn add(
    story: &mut Story,
    recording: &Recording,
    world: &World,
    brief: &Brief,
    step: Option<&LessonStep>,
    (request, is_crowded): (Option<usize>, bool),
) {
    let mut writer = Writer { world, brief, recording, candidates: Vec::new() };
    for hop in &story.hops {
        let wait =
            hop.timer.map(|timer| recording.timers[timer]).filter(|wait| is_notable(wait, recording, story.from));
        if let Some(wait) =
            wait.filter(|wait| story.waits.iter().all(|other| (other.node, other.fired) != (wait.node, wait.fired)))
        {
            writer.add_wait(&wait);
            story.waits.push(wait);
        }
        writer.add_hop(hop, &story.hops, request.is_some());
    }
    let threads: Vec<usize> = story.hops.iter().map(|hop| hop.thread).collect();
    let incidents = recording.incidents.iter().filter(|incident| (story.from..=story.to).contains(&incident.at));
    let sentences: Vec<&Incident> =
        incidents.clone().filter(|other| other.kind == IncidentKind::Declared && step.is_some()).collect();
    let mut counts: SortedMap<&str, usize> = SortedMap::new();
    incidents.clone().for_each(|incident| *counts.or_default(&incident.name) += 1);
    // What the reader did and what went wrong get captions even if their node is hidden.
    for incident in incidents
        .clone()
        .filter(|incident| incident.kind >= IncidentKind::Declared || brief.shows(incident.node, world))
    {
        let is_followed = recording.locate(incident.record).is_some_and(|(thread, _)| threads.contains(&thread));
        let is_rare = || counts.get(&&*incident.name).is_some_and(|count| *count <= MAX_RARE);
        let declared = step.and_then(|step| step.story.as_ref()).map_or(&[][..], |story| &story.events);
        let is_counted = |name: &str| {
            step.is_none_or(|step| step.values.values().any(|value| value.violations.iter().any(|other| other == name)))
        };
        // A periodic check reports a violation after its moment, so a sentence about a fault replaces them all.
        let is_described = |own: &Incident| match own.kind {
            IncidentKind::Violation => sentences.iter().any(|other| other.at == own.at || other.is_fault),
            _ => sentences.iter().any(|other| (other.at, other.node) == (own.at, own.node)),
        };
        let rank = match incident.kind {
            _ if request.is_some() && !is_followed && incident.kind != IncidentKind::Action => continue,
            IncidentKind::Action => Rank::Cause,
            IncidentKind::Setting if sentences.is_empty() => Rank::Event,
            IncidentKind::Setting => continue,
            IncidentKind::Declared if step.is_some() => Rank::Sentence,
            IncidentKind::Declared => continue,
            // A sentence of the step replaces what it describes.
            _ if is_described(incident) => continue,
            IncidentKind::Violation if is_counted(&incident.name) => Rank::Cause,
            IncidentKind::Violation => continue,
            _ if declared.iter().any(|name| Vocabulary::Event.released(name) == *incident.name) => Rank::Declared,
            _ if !is_followed && !is_rare() => continue,
            IncidentKind::Measured if !sentences.is_empty() => continue,
            IncidentKind::Subject if is_followed => Rank::Subject,
            IncidentKind::Recovery => Rank::FirstHop,
            IncidentKind::Fault | IncidentKind::Milestone => Rank::Subject,
            IncidentKind::Subject | IncidentKind::Measured => Rank::Event,
        };
        writer.add_incident(incident, rank);
    }
    let mut ended: Vec<usize> = threads.clone();
    ended.compact_sort();
    ended.dedup();
    let is_narrated = |end: &Completion| {
        end.at <= story.to && brief.shows(end.node, world) && (request.is_some() || is_client(world, end.node))
    };
    for end in ended.iter().filter_map(|thread| recording.threads[*thread].completion).filter(is_narrated) {
        let (name, latency) = (writer.name(end.node), format_duration(end.latency));
        let text =
            if end.is_failure { tr!("{name}: failed after {latency}") } else { tr!("{name}: done after {latency}") };
        let rank = if end.is_failure { Rank::Loss } else { Rank::FirstHop };
        writer.push(end.at, text, Place::Node(end.node), end.is_failure, rank, "");
    }
    // A message that was only in flight at the action did not lead to it.
    writer.candidates.retain(|candidate| candidate.caption.at >= story.from || !is_crowded);
    if step.and_then(|step| step.story.as_ref()).is_some_and(|declared| !declared.follow.is_empty()) {
        let earlier = writer.candidates.iter_mut().filter(|candidate| candidate.caption.at < story.from);
        earlier.for_each(|candidate| candidate.rank = Rank::Hop);
    }
    story.captions = match (request, story.hold) {
        (Some(_), _) => writer.into_all(),
        (None, Some(hold)) => writer.into_evidence(hold),
        (None, None) => Vec::new(),
    };
    let arrivals = story.hops.iter().filter(|hop| hop.lost.is_none()).map(|hop| (hop.handled, hop.to));
    let events = story.captions.iter().filter_map(|caption| match caption.places[..] {
        [(Place::Node(node), _)] => Some((caption.at, node)),
        _ => None,
    });
    story.changes = arrivals.chain(events).collect();
}

/// Returns whether a timer is worth watching from a time on: a timeout, or a rare timer of which much is still to run.
fn is_notable(wait: &Wait, recording: &Recording, from: Time) -> bool {
    let is_rare = || recording.timers.iter().filter(|other| other.name == wait.name).nth(MAX_RARE / 2).is_none();
    let is_awaited = wait.fired.since(from).0 * 4 >= wait.fired.since(wait.set).0;
    wait.is_continuation || !wait.is_client && is_awaited && is_rare()
}

/// Returns a label in quotation marks, unless it is a quotation.
fn quoted(label: &str) -> String {
    if label.contains('“') { label.to_owned() } else { format!("“{label}”") }
}

impl Writer<'_> {
    /// Returns the name under which a node is drawn.
    fn name(&self, id: NodeId) -> String {
        let group = self.world.group_index(id).filter(|group| self.brief.stacked.contains(group));
        match group.filter(|group| self.world.members(*group as usize).len() > 1) {
            Some(group) => match self.brief.titles.get(&group) {
                Some(title) => tr!("{}", title),
                None => self.world.group_name(group).replace('-', " "),
            },
            None => self.world.name(id).to_owned(),
        }
    }

    fn push(&mut self, at: Time, text: String, place: Place, is_fault: bool, rank: Rank, name: &str) -> &mut Caption {
        let caption = Caption { at, text, number: None, places: vec![(place, String::new())], is_fault };
        self.candidates.push(Candidate { caption, rank, name: name.to_owned() });
        let last = self.candidates.len() - 1;
        &mut self.candidates[last].caption
    }

    fn add_wait(&mut self, wait: &Wait) {
        let (name, length) = (self.name(wait.node), format_duration(wait.fired.since(wait.set)));
        let text = tr!("{name}: {} after {length}", wait.name);
        let rank = if wait.is_continuation { Rank::Wait } else { Rank::FirstHop };
        self.push(wait.fired, text, Place::Node(wait.node), false, rank, wait.name);
    }

    fn add_loss(&mut self, hop: &Hop, reason: DropReason) {
        let (label, receiver) = (quoted(&hop.label), self.world.name(hop.to));
        let is_news = |incident: &Incident| incident.node == hop.to && incident.is_fault;
        let (text, rank) = match reason {
            DropReason::Recalled => (tr!("{label} to {receiver} is canceled"), Rank::FirstHop),
            // Everyone has seen that the node is down.
            DropReason::Down if !self.recording.incidents.iter().any(is_news) => {
                (tr!("{label} is lost: {}", reason.sentence(receiver)), Rank::Event)
            }
            _ => (tr!("{label} is lost: {}", reason.sentence(receiver)), Rank::Loss),
        };
        let (place, is_fault) = (Place::Hop(hop.from, hop.to), reason != DropReason::Recalled);
        self.push(hop.handled, text, place, is_fault, rank, "lost").places[0].1.clone_from(&hop.label);
    }

    fn add_hop(&mut self, hop: &Hop, all: &[Hop], is_detailed: bool) {
        let (from, to, label) = (self.name(hop.from), self.name(hop.to), &hop.label);
        let (name, place) = (hop.message.name(), Place::Hop(hop.from, hop.to));
        if let Some(reason) = hop.lost {
            self.add_loss(hop, reason);
        } else if hop.waited.0 > hop.ended.unwrap_or(hop.sent).since(hop.sent).0 {
            let text = tr!("{} waits {} in the queue of {to}", quoted(label), format_duration(hop.waited));
            self.push(hop.ended.unwrap_or(hop.sent), text, Place::Node(hop.to), true, Rank::Wait, "queued");
        }
        // A broadcast is one event, and so are the replies to it.
        let overlaps = |other: &Hop| {
            other.message.name() == name
                && other.lost.is_some() == hop.lost.is_some()
                && Some(other.sent) < hop.ended
                && Some(hop.sent) < other.ended
        };
        let is_broadcast = all.iter().any(|other| overlaps(other) && other.from == hop.from && other.to != hop.to);
        let crosses_with = |other: &&Hop| {
            let shares_end = if is_broadcast { other.from == hop.from } else { other.to == hop.to };
            other.record == hop.record || shares_end && overlaps(other)
        };
        let together: Vec<&Hop> = all.iter().filter(crosses_with).collect();
        if together.first().is_some_and(|first| first.record != hop.record) || hop.lost.is_some() && !is_detailed {
            return;
        }
        let is_repeat = |other: &Hop| {
            (other.thread, other.from, &other.label, other.message.name()) == (hop.thread, hop.from, label, name)
                && (other.to == hop.to || other.message == hop.message)
                && other.ended.is_some_and(|end| end <= hop.sent)
        };
        if hop.is_retry
            || together.len() == 1 && hop.message.form() == MessageRole::Request && all.iter().any(is_repeat)
        {
            let text = if hop.is_retry {
                format!("{from} → {to}: {label}")
            } else {
                tr!("{from} → {to}: {} again", quoted(label))
            };
            self.push(hop.sent, text, place, false, Rank::Wait, "repeated").places[0].1.clone_from(label);
            return;
        }
        // Not every copy of a large broadcast is followed.
        let thread = self.recording.threads[hop.thread].hops.iter().map(|index| &self.recording.hops[*index]);
        let copies = thread.filter(crosses_with).filter(|_| together.len() > 1).chain(together.iter().copied());
        let count = |end: fn(&Hop) -> NodeId| {
            copies.clone().map(|copy| (end(copy), ())).collect::<SortedMap<NodeId, ()>>().len()
        };
        let (senders, receivers) = (count(|copy| copy.from), count(|copy| copy.to));
        let mut labels: Vec<&str> = Vec::new();
        let mut places: Vec<(Place, String)> = Vec::new();
        for other in &together {
            let is_new = !labels.contains(&&*other.label);
            labels.extend(is_new.then_some(&*other.label));
            places.push((Place::Hop(other.from, other.to), if is_new { other.label.clone() } else { String::new() }));
        }
        let carried = match labels.join(" / ") {
            joined if labels.len() <= 2 || joined.chars().count() <= MAX_LIST_CHARS => joined,
            _ => tr!("{} different messages", labels.len()),
        };
        let text = match (senders, receivers) {
            (1, 1) => format!("{from} → {to}: {carried}"),
            (1, _) => tr!("{from} → {receivers} nodes: {carried}"),
            _ => tr!("{senders} nodes → {to}: {carried}"),
        };
        let is_first = self.candidates.iter().all(|other| other.name != name);
        let rank = if is_first { Rank::FirstHop } else { Rank::Hop };
        self.push(hop.sent, text, place, false, rank, name).places = places;
    }

    fn add_incident(&mut self, incident: &Incident, rank: Rank) {
        let is_violation = incident.kind == IncidentKind::Violation;
        let alike = self.candidates.iter().filter(|other| *other.name == *incident.name);
        if alike.count() >= if is_violation { 1 } else { MAX_RARE } {
            return;
        }
        let place = incident.peer.map_or(Place::Node(incident.node), |peer| Place::Link(incident.node, peer));
        self.push(incident.at, incident.text.clone(), place, incident.is_fault, rank, &incident.name);
    }

    /// Returns every caption but those that would be replaced the moment they appear.
    fn into_all(mut self) -> Vec<Caption> {
        self.candidates.compact_sort_by_key(|candidate| candidate.caption.at.0);
        let moments = self.candidates.chunk_by(|a, b| a.caption.at == b.caption.at);
        moments.flat_map(|moment| moment.iter().take(2)).map(|candidate| candidate.caption.clone()).collect()
    }

    /// Numbers the most important events up to the moment that is held.
    fn into_evidence(mut self, hold: Time) -> Vec<Caption> {
        self.candidates.retain(|candidate| candidate.caption.at <= hold);
        self.candidates.compact_sort_by_key(|candidate| candidate.caption.at.0);
        // The last event is the outcome.
        let last = self.candidates.iter_mut().rfind(|candidate| candidate.rank == Rank::Subject);
        last.into_iter().for_each(|candidate| candidate.rank = Rank::Declared);
        // The picture shows at least one message.
        let is_message = |candidate: &&mut Candidate| matches!(candidate.caption.places[0].0, Place::Hop(..));
        let message = self.candidates.iter_mut().filter(is_message).rev().max_by_key(|candidate| candidate.rank);
        message.into_iter().for_each(|candidate| candidate.rank = candidate.rank.max(Rank::Message));
        let mut order: Vec<usize> = (0..self.candidates.len()).collect();
        order.compact_sort_by_key(|index| Rank::Sentence as u32 - self.candidates[*index].rank as u32);
        let mut chosen: Vec<usize> = Vec::new();
        // A name gets its second place only after every other name has had its first.
        for allowed in 1..=MAX_ALIKE {
            for &index in &order {
                let own = &self.candidates[index];
                let count = |matches: &dyn Fn(&Candidate) -> bool| {
                    chosen.iter().filter(|other| matches(&self.candidates[**other])).count()
                };
                let limit = if own.rank >= Rank::Declared || own.rank == Rank::Subject { MAX_ALIKE } else { allowed };
                let has_room = chosen.len() < MAX_EVIDENCE
                    && count(&|other| other.name == own.name) < limit
                    && count(&|other| other.caption.text == own.caption.text) == 0
                    && count(&|other| other.caption.at == own.caption.at) < 2
                    && (own.rank != Rank::Cause
                        || own.caption.is_fault
                        || count(&|other| other.rank == Rank::Cause) < MAX_ACTIONS);
                if has_room {
                    chosen.push(index);
                }
            }
        }
        // Within one microsecond, a cause precedes the message that it sends.
        let is_hop = |index: &usize| {
            let caption = &self.candidates[*index].caption;
            !caption.is_fault && matches!(caption.places[0].0, Place::Hop(..))
        };
        chosen.compact_sort();
        chosen.compact_sort_by_key(|index| self.candidates[*index].caption.at.0 * 2 + u64::from(is_hop(index)));
        let numbered = |(number, index): (usize, usize)| Caption {
            number: Some(number),
            ..self.candidates[index].caption.clone()
        };
        (1..).zip(chosen).map(numbered).collect()
    }
}
