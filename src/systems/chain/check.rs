//! Checks the Update Propagation Invariant of chain replication (van Renesse and Schneider, OSDI 2004).
//!
//! The check rebuilds each server's history from its events. An update must be the next in sequence and must match the
//! predecessor's update at that position. A state transfer copies the sender's history. The invariant covers only
//! members of the chain: a removed server, which may not know of its removal, is skipped until its next state transfer.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::common::state_machine::Command;
use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{CompactSort, MemoryUsage, NodeId, RecordId, SortedMap};

use super::protocol::ChainEvent;

/// The check's name in documents.
const NAME: &str = "chain";
const PROPERTY: &str =
    "Each server's history of updates is a prefix of its predecessor's (Update Propagation Invariant).";
/// The number of updates retained per history. Older updates are not checked.
pub const MAX_RETAINED: usize = 512;

const UPDATE_GAP: ViolationKind = ViolationKind::new("update-gap");
const CONFLICTING_UPDATE: ViolationKind = ViolationKind::new("conflicting-update");
const AHEAD_OF_PREDECESSOR: ViolationKind = ViolationKind::new("ahead-of-predecessor");

/// A server's history, rebuilt from its events.
#[derive(Clone, Debug, Default)]
struct History {
    last_position: u64,
    /// The most recent updates, each with the record that applied it.
    updates: VecDeque<(Command, RecordId)>,
}

impl History {
    fn get(&self, position: u64) -> Option<&(Command, RecordId)> {
        let offset = self.last_position.checked_sub(position)? as usize;
        self.updates.len().checked_sub(offset + 1).and_then(|index| self.updates.get(index))
    }
}

#[derive(Clone, Debug, Default)]
struct ChainCheck {
    histories: SortedMap<NodeId, Rc<History>>,
    /// The servers in the chain, except a joining server that has not finished its state transfer.
    members: SortedMap<NodeId, ()>,
    reported: bool,
}

impl ChainCheck {
    fn on_update(
        &mut self,
        record: &Record,
        world: &World,
        position: u64,
        value: &Command,
        from: Option<NodeId>,
    ) -> Option<(ViolationKind, String, RecordId)> {
        let node_name = world.name(record.node);
        let predecessor = from.and_then(|from| self.histories.get(&from).cloned().map(|history| (from, history)));
        let history = Rc::make_mut(self.histories.or_default(record.node));
        let (last, previous_record) = (history.last_position, history.updates.back().map(|(_, record)| *record));
        history.updates.push_back((value.clone(), record.id));
        history.last_position = position;
        if history.updates.len() > MAX_RETAINED {
            history.updates.pop_front();
        }
        if position != last + 1 {
            history.updates.drain(..history.updates.len() - 1);
            let description = tr!("{node_name} applied update {position} directly after update {last}");
            return previous_record.map(|previous_record| (UPDATE_GAP, description, previous_record));
        }
        let (from, predecessor) = predecessor?;
        if ![from, record.node].iter().all(|node| self.members.contains_key(node)) {
            return None;
        }
        let name = world.name(from);
        match predecessor.get(position) {
            Some((other, _)) if other == value => None,
            Some((other, evidence)) => {
                let (value, other) = (value.short_label(), other.short_label());
                Some((
                    CONFLICTING_UPDATE,
                    tr!("{node_name} applied {value} as update {position}, but {name} applied {other}"),
                    *evidence,
                ))
            }
            None if position > predecessor.last_position => {
                let description = tr!(
                    "{node_name} applied update {position} from {name}, whose last update is {}",
                    predecessor.last_position
                );
                Some((AHEAD_OF_PREDECESSOR, description, record.id))
            }
            None => None,
        }
    }
}

impl Check for ChainCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["took"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let RecordKind::Fact(Event::Chain(event)) = &record.what else { return };
        let violation = match event {
            ChainEvent::Formed { view } => {
                self.members.clear();
                for server in view.chain.iter().filter(|server| Some(**server) != view.joins) {
                    self.members.insert(*server, ());
                }
                None
            }
            ChainEvent::Took { position, value, from } => self.on_update(record, world, *position, value, *from),
            ChainEvent::Transferred { from, position } => {
                let mut history = self.histories.get(from).map(|history| (**history).clone()).unwrap_or_default();
                while history.last_position > *position && history.updates.pop_back().is_some() {
                    history.last_position -= 1;
                }
                history.last_position = *position;
                self.histories.insert(record.node, Rc::new(history));
                self.members.insert(record.node, ());
                None
            }
        };
        let Some((kind, description, other)) = violation.filter(|_| !self.reported) else { return };
        self.reported = true;
        let mut evidence = vec![other, record.id];
        evidence.compact_sort();
        evidence.dedup();
        let description = Rc::from(world.expand_names(&tr!("Update Propagation Invariant is violated: {description}")));
        let (check, at, node) = (Rc::from(NAME), record.at, record.node);
        violations.push(Violation { check, kind, at, record: record.id, node, told: description, evidence });
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.members.bytes());
        for history in self.histories.values() {
            let bytes = size_of::<History>() + history.updates.len() * size_of::<(Command, RecordId)>();
            usage.add_shared(Rc::as_ptr(history).addr(), bytes);
        }
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "updates propagate in order", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(ChainCheck::default())
}
