//! The events of a recording that can get a caption.

use crate::model::state::Scope;
use crate::model::{Record, RecordKind, Violation, World};
use crate::scenario::{Condition, StoryCaption};
use crate::sim::{NodeId, RecordId, Time};
use crate::trace::{describe_record, kind_name};

use super::Recording;

/// A recording ignores further events after this many, but no action or violation.
const MAX_EVENTS: usize = 4_000;
/// A longer explanation of a violation does not fit in a caption, and is replaced by the name of its cause.
const MAX_EXPLANATION_CHARS: usize = 72;

/// The kinds of incident, from the least important to the most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum IncidentKind {
    /// An event that the step measures or waits for.
    Measured,
    /// A later action of a script that only changes a setting.
    Setting,
    /// An event that sums up a run, such as an election.
    Milestone,
    /// An event that the step's subject has words for.
    Subject,
    /// A node is running again, or was removed.
    Recovery,
    /// A crash or a pause that no action of the run made.
    Fault,
    /// A moment for which the step has a sentence.
    Declared,
    Action,
    Violation,
}

#[derive(Clone, Debug)]
pub(crate) struct Incident {
    pub at: Time,
    pub node: NodeId,
    /// The other end, if it is about a link.
    pub peer: Option<NodeId>,
    pub record: RecordId,
    pub kind: IncidentKind,
    /// The released name of its record's kind, or the name of the violated property.
    pub name: std::rc::Rc<str>,
    pub text: String,
    pub is_fault: bool,
    /// The outcome of the challenge that a sentence of the step claims.
    pub solved: Option<bool>,
}

impl Incident {
    pub fn is_action(&self) -> bool {
        matches!(self.kind, IncidentKind::Action | IncidentKind::Setting)
    }
}

fn is_fault(kind: &RecordKind) -> bool {
    use RecordKind as R;
    matches!(
        kind,
        R::Crashed { .. }
            | R::Paused
            | R::Cut { .. }
            | R::Held { .. }
            | R::Removed { .. }
            | R::Slowed { permille: 1_001.. }
    )
}

/// Returns whether a record is an event with which a condition can be met.
fn is_awaited(condition: &Condition, record: &Record, world: &World) -> bool {
    match condition {
        Condition::Happened { what, at, .. } => {
            kind_name(&record.what) == what && at.as_ref().is_none_or(|name| world.matches_target(record.node, name))
        }
        Condition::Then(parts) => parts.last().is_some_and(|last| is_awaited(last, record, world)),
        Condition::All(parts) | Condition::Any(parts) => parts.iter().any(|part| is_awaited(part, record, world)),
        _ => false,
    }
}

impl Recording {
    /// Adds a sentence of the step, whose condition these records of one step have met.
    pub fn note_caption(&mut self, caption: &StoryCaption, records: &[Record], world: &World) {
        let Some(record) = records.iter().find(|record| is_awaited(&caption.when, record, world)).or(records.first())
        else {
            return;
        };
        let is_named = |id: &NodeId| caption.at.as_ref().is_none_or(|name| world.matches_target(*id, name));
        let node =
            [record.node].into_iter().chain(world.nodes().map(|(id, _)| id)).find(is_named).unwrap_or(record.node);
        self.incidents.push(Incident {
            at: record.at,
            node,
            peer: None,
            record: record.id,
            kind: IncidentKind::Declared,
            name: caption.text.as_str().into(),
            text: tr!("{}", caption.text).replace("{node}", &tr!("{}", world.name(node))),
            is_fault: caption.fault,
            solved: caption.solved,
        });
    }

    pub(super) fn note_incident(&mut self, record: &Record, scope: &Scope) {
        if self.incidents.len() >= MAX_EVENTS {
            return;
        }
        let name = kind_name(&record.what);
        let words = match &record.what {
            RecordKind::Fact(event) => self.subject.and_then(|subject| (subject.event)(scope, record.node, event)),
            _ => None,
        };
        let has_failed = |other: &Incident| other.node == record.node && other.is_fault;
        let kind = match &record.what {
            _ if words.is_some() => IncidentKind::Subject,
            RecordKind::Fact(event) if event.is_milestone() => IncidentKind::Milestone,
            RecordKind::Crashed { .. } | RecordKind::Paused => IncidentKind::Fault,
            RecordKind::Removed { .. } if self.incidents.iter().any(has_failed) => return,
            RecordKind::Booted | RecordKind::Resumed | RecordKind::Removed { .. } => IncidentKind::Recovery,
            // These are parts of hops and waits.
            RecordKind::Arrived { .. } | RecordKind::Served { .. } | RecordKind::Timer { .. } => return,
            _ if record.what.as_send().is_some() => return,
            _ if self.events.iter().any(|event| event == name) => IncidentKind::Measured,
            _ => return,
        };
        let text = words.map_or_else(|| describe_record(record, scope.world), |words| scope.world.expand_names(&words));
        let Record { at, node, id, .. } = *record;
        self.incidents.push(Incident {
            at,
            node,
            peer: record.what.link_to(),
            record: id,
            kind,
            name: name.into(),
            is_fault: kind == IncidentKind::Fault,
            solved: None,
            text,
        });
    }

    pub fn note_violation(&mut self, violation: &Violation, world: &World) {
        let text = match violation.told.chars().count() <= MAX_EXPLANATION_CHARS {
            true => violation.told.to_string(),
            false => tr!("violation at {}: {}", world.name(violation.node), violation.kind.name().replace('-', " ")),
        };
        let Violation { at, node, record, .. } = *violation;
        let name = violation.check.clone();
        self.incidents.push(Incident {
            at,
            node,
            peer: None,
            record,
            kind: IncidentKind::Violation,
            is_fault: true,
            solved: None,
            name,
            text,
        });
    }

    /// Makes the first record of an action an incident, in place of the crashes and restarts that the action makes.
    pub fn note_action(
        &mut self,
        records: &[Record],
        text: String,
        kind: IncidentKind,
        is_shown: &dyn Fn(NodeId) -> bool,
    ) {
        let Some(first) = records.first() else { return };
        let is_own = |incident: &Incident| {
            incident.record >= first.id && matches!(incident.kind, IncidentKind::Fault | IncidentKind::Recovery)
        };
        self.incidents.retain(|incident| !is_own(incident));
        let position =
            self.incidents.iter().rposition(|incident| incident.record < first.id).map_or(0, |last| last + 1);
        // An action on a zone or a group is marked at one of its nodes that is drawn.
        let marked = records
            .iter()
            .find(|record| is_shown(record.node) && kind_name(&record.what) == kind_name(&first.what))
            .unwrap_or(first);
        let is_one_link = records.iter().filter(|record| record.what.link_to().is_some()).count() <= 2;
        let incident = Incident {
            at: first.at,
            node: marked.node,
            peer: marked.what.link_to().filter(|_| is_one_link),
            record: first.id,
            kind,
            is_fault: is_fault(&first.what),
            solved: None,
            name: kind_name(&first.what).into(),
            text,
        };
        self.incidents.insert(position, incident);
    }
}
