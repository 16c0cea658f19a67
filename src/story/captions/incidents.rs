//! The captions of actions, faults, violations, events and the step's own sentences.

use crate::model::names::Vocabulary;
use crate::scenario::LessonStep;
use crate::sim::{SortedMap, Time};
use crate::story::Story;
use crate::story::recording::{Incident, IncidentKind};
use crate::story::selection::MAX_RARE;

use super::{Caption, Experiment, Place, Rank, Writer};

/// What decides the rank of an incident that is no action.
#[derive(Clone, Copy, Default)]
struct Relevance {
    /// Whether a sentence of the step is about it.
    is_described: bool,
    /// Whether the step lists this event, or counts this violation.
    is_listed: bool,
    /// Whether a followed message led to it.
    is_followed: bool,
    is_rare: bool,
}

/// Returns `None` if the incident gets no caption.
fn rank(kind: IncidentKind, relevance: Relevance) -> Option<Rank> {
    if kind == IncidentKind::Declared {
        return Some(Rank::Authored);
    }
    if relevance.is_described {
        return None;
    }
    if relevance.is_listed {
        return Some(Rank::Listed);
    }
    // The step is not about this property, or this happens all the time.
    if kind == IncidentKind::Violation || !relevance.is_followed && !relevance.is_rare {
        return None;
    }
    Some(match kind {
        IncidentKind::Fault | IncidentKind::Milestone => Rank::Change,
        IncidentKind::Subject if relevance.is_followed => Rank::Change,
        IncidentKind::Recovery => Rank::Message,
        _ => Rank::Routine,
    })
}

fn is_described(incident: &Incident, sentences: &[&Incident]) -> bool {
    if incident.kind == IncidentKind::Violation {
        // A periodic check reports a violation after its moment, so any sentence about a fault replaces it.
        return sentences.iter().any(|sentence| sentence.at == incident.at || sentence.is_fault);
    }
    sentences.iter().any(|sentence| (sentence.at, sentence.node) == (incident.at, incident.node))
}

fn is_listed(incident: &Incident, step: Option<&LessonStep>) -> bool {
    if incident.kind == IncidentKind::Violation {
        return step.is_none_or(|step| step.counts_violations_of(&incident.name));
    }
    let Some(story) = step.and_then(|step| step.story.as_ref()) else { return false };
    story.events.iter().any(|name| Vocabulary::Event.released(name) == *incident.name)
}

fn place_of(incident: &Incident) -> Place {
    match incident.peer {
        Some(peer) => Place::Link(incident.node, peer),
        None => Place::Node(incident.node),
    }
}

fn caption_of(incident: &Incident) -> Caption {
    Caption {
        is_fault: incident.is_fault,
        is_action: incident.is_action(),
        is_authored: incident.kind == IncidentKind::Declared,
        ..Caption::new(incident.at, incident.text.clone(), place_of(incident))
    }
}

impl<'a> Writer<'a> {
    /// Returns the incidents of the story's interval. Those at hidden nodes are left out, unless they are the reader's
    /// actions, the step's sentences or violations.
    fn incidents(&self, story: &Story) -> Vec<&'a Incident> {
        let mut incidents = Vec::new();
        for incident in &self.recording.incidents {
            let is_shown = incident.kind >= IncidentKind::Declared || self.brief.shows(incident.node, self.world);
            if is_shown && (story.from..=story.to).contains(&incident.at) {
                incidents.push(incident);
            }
        }
        incidents
    }

    fn is_followed(&self, incident: &Incident, story: &Story) -> bool {
        let Some((thread, _)) = self.recording.locate(incident.record) else { return false };
        story.hops.iter().any(|hop| hop.thread == thread)
    }

    /// Adds what happens to a followed request, and the actions during it.
    pub(super) fn add_incidents_of_request(&mut self, story: &Story) {
        for incident in self.incidents(story) {
            let is_about_request = incident.kind != IncidentKind::Declared && self.is_followed(incident, story);
            if is_about_request || incident.kind == IncidentKind::Action {
                self.push(caption_of(incident), Rank::Routine, &incident.name);
            }
        }
    }

    pub(super) fn add_incidents(&mut self, story: &Story, experiment: &Experiment) {
        let mut incidents = self.incidents(story);
        incidents.retain(|incident| experiment.admits(incident.solved));
        if experiment.step.is_none() {
            incidents.retain(|incident| incident.kind != IncidentKind::Declared);
        }
        let mut sentences = incidents.clone();
        sentences.retain(|incident| incident.kind == IncidentKind::Declared);
        let (actions, others): (Vec<&Incident>, Vec<&Incident>) = incidents.iter().partition(|any| any.is_action());
        self.add_actions(&actions, &sentences, experiment);

        let mut totals: SortedMap<&str, usize> = SortedMap::new();
        for incident in &others {
            *totals.or_default(&incident.name) += 1;
        }
        for (index, incident) in others.iter().enumerate() {
            let relevance = Relevance {
                is_described: is_described(incident, &sentences),
                is_listed: is_listed(incident, experiment.step),
                is_followed: self.is_followed(incident, story),
                is_rare: totals.get(&&*incident.name).is_some_and(|total| *total <= MAX_RARE),
            };
            let Some(rank) = rank(incident.kind, relevance) else { continue };
            let caption = Caption { outdated_at: replaced_at(incident, &others[index + 1..]), ..caption_of(incident) };
            self.push(caption, rank, &incident.name);
        }
    }

    /// Adds one caption for the actions of each moment, if the step has a sentence for it, and otherwise one for each.
    fn add_actions(&mut self, actions: &[&Incident], sentences: &[&Incident], experiment: &Experiment) {
        let authored = match experiment.story() {
            Some(story) if experiment.is_as_scripted => &story.actions[..],
            _ => &[],
        };
        for (index, moment) in actions.chunk_by(|a, b| a.at == b.at).enumerate() {
            match authored.get(index) {
                Some(text) if text.is_empty() => {}
                Some(text) => self.add_authored_action(moment, text),
                None => {
                    for action in moment.iter().filter(|action| !is_described(action, sentences)) {
                        let rank = if action.kind == IncidentKind::Setting { Rank::Routine } else { Rank::Action };
                        self.push(caption_of(action), rank, &action.name);
                    }
                }
            }
        }
    }

    fn add_authored_action(&mut self, actions: &[&Incident], text: &str) {
        let first = actions[0];
        let mut caption = Caption {
            text: tr!("{}", text).replace("{node}", &tr!("{}", self.world.name(first.node))),
            is_fault: actions.iter().any(|action| action.is_fault),
            is_authored: true,
            ..caption_of(first)
        };
        for action in actions[1..].iter().filter(|action| action.is_fault) {
            caption.places.push((place_of(action), String::new()));
        }
        self.push(caption, Rank::Authored, &first.name);
    }
}

/// Returns when a node next reports the same kind of event in other words.
fn replaced_at(incident: &Incident, later: &[&Incident]) -> Option<Time> {
    if incident.kind != IncidentKind::Subject {
        return None;
    }
    let is_successor = |other: &&&Incident| other.node == incident.node && other.name == incident.name;
    Some(later.iter().filter(is_successor).find(|other| other.text != incident.text)?.at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incident_gets_a_caption_if_it_is_authored_listed_followed_or_rare() {
        use IncidentKind::*;
        let plain = Relevance::default();
        let followed = Relevance { is_followed: true, ..plain };
        let rare = Relevance { is_rare: true, ..plain };
        let listed = Relevance { is_listed: true, ..plain };
        for (row, (kind, relevance, expected)) in [
            (Declared, Relevance { is_described: true, ..plain }, Some(Rank::Authored)),
            (Violation, listed, Some(Rank::Listed)),
            (Violation, Relevance { is_described: true, ..listed }, None),
            (Violation, rare, None),
            (Subject, plain, None),
            (Subject, listed, Some(Rank::Listed)),
            (Subject, followed, Some(Rank::Change)),
            (Subject, rare, Some(Rank::Routine)),
            (Milestone, rare, Some(Rank::Change)),
            (Milestone, plain, None),
            (Fault, rare, Some(Rank::Change)),
            (Recovery, rare, Some(Rank::Message)),
            (Measured, followed, Some(Rank::Routine)),
        ]
        .into_iter()
        .enumerate()
        {
            assert_eq!(rank(kind, relevance), expected, "row {row}");
        }
    }
}
