//! The events of a recording that can get a caption.

use crate::model::state::Scope;
use crate::model::{Record, RecordKind};
use crate::sim::{NodeId, RecordId, Time};
use crate::trace::{describe_record, kind_name};

use super::Recording;

/// A recording ignores further events after this many, but no action or violation.
const MAX_EVENTS: usize = 4_000;

/// The kinds of incident, from the least important to the most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum IncidentKind {
    /// An event that the step measures or waits for.
    Measured,
    /// An event that sums up a run, such as an election.
    Milestone,
    /// An event that the step's subject has words for.
    Subject,
    /// A crash or a recovery that no action of the run made.
    Fault,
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
}

impl Recording {
    pub(super) fn note_incident(&mut self, record: &Record, scope: &Scope) {
        if self.incidents.len() >= MAX_EVENTS {
            return;
        }
        let name = kind_name(&record.what);
        let words = match &record.what {
            RecordKind::Fact(event) => self.subject.and_then(|subject| (subject.event)(scope, record.node, event)),
            _ => None,
        };
        let kind = match &record.what {
            _ if words.is_some() => IncidentKind::Subject,
            RecordKind::Fact(event) if event.is_milestone() => IncidentKind::Milestone,
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } | RecordKind::Paused => IncidentKind::Fault,
            RecordKind::Booted | RecordKind::Resumed => IncidentKind::Fault,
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
            text,
        });
    }

    /// Makes the first record of an action an incident. A crash keeps its own sentence.
    pub fn note_action(&mut self, records: &[Record], description: String) {
        let Some(first) = records.first() else { return };
        let faults = self.incidents.partition_point(|incident| incident.record < first.id);
        let mut own =
            self.incidents.extract_if(faults.., |incident| incident.kind == IncidentKind::Fault).collect::<Vec<_>>();
        let text = own.pop().filter(|_| own.is_empty()).map_or(description, |fault| fault.text);
        let is_one_link = records.iter().filter(|record| record.what.link_to().is_some()).count() <= 2;
        let incident = Incident {
            at: first.at,
            node: first.node,
            peer: first.what.link_to().filter(|_| is_one_link),
            record: first.id,
            kind: IncidentKind::Action,
            name: kind_name(&first.what).into(),
            text,
        };
        self.incidents.insert(faults, incident);
    }
}
