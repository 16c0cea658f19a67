//! The recent intervals in which nodes were faulty, and their labels on plots.

use std::rc::Rc;

use crate::model::{Node, Record, RecordKind, World, find_kind, is_fault_setting};
use crate::sim::{MemoryUsage, NodeId, RC_HEADER_BYTES, Status, Time, Value};

use super::Fault;
use super::history::HISTORY_DURATION;

/// The maximum number of intervals. Beyond it, one that has ended is dropped, or else the new one.
const MAX_INTERVALS: usize = 256;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Down,
    Paused,
    Slow,
    /// A gray or Byzantine failure.
    Faulty,
    /// A fault that a setting injects, such as an error rate.
    Setting,
    LinkCut,
    LinkHeld,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Kind::Down => "down",
            Kind::Paused => "paused",
            Kind::Slow => "slow",
            Kind::Faulty | Kind::Setting => "faulty",
            Kind::LinkCut => "link cut",
            Kind::LinkHeld => "link held",
        }
    }

    fn affects(self, node: &Node, world: &World) -> bool {
        match self {
            Kind::Down => node.status == Status::Crashed,
            Kind::Paused => node.status == Status::Paused,
            Kind::Slow => node.is_slowed(),
            Kind::Faulty => node.lies.is_some(),
            Kind::Setting => has_raised_fault_setting(node, world),
            Kind::LinkCut => node.links.iter().any(|link| link.cut),
            Kind::LinkHeld => node.links.iter().any(|link| link.held),
        }
    }
}

/// Returns whether a setting that injects faults is higher than in a new node of the same group. A parameter changes
/// both, so it is no fault.
pub(crate) fn has_raised_fault_setting(node: &Node, world: &World) -> bool {
    let Some(kind) = find_kind(node.kind) else { return false };
    for field in kind.fields() {
        if is_fault_setting(field.name)
            && let Some(Value::Number(current)) = node.get(field.name)
            && let Some(Value::Number(usual)) = world.preset(node.template, field.name)
            && current > usual
        {
            return true;
        }
    }
    false
}

impl Fault {
    pub(crate) fn is_crash(&self) -> bool {
        self.name == Kind::Down.name()
    }

    pub(crate) fn is_pause(&self) -> bool {
        self.name == Kind::Paused.name()
    }
}

#[derive(Clone, Copy)]
struct Interval {
    node: NodeId,
    kind: Kind,
    from: Time,
    /// `None` while the fault lasts.
    to: Option<Time>,
    /// Whether all of the node's links were cut from the start.
    is_isolated: bool,
}

/// A shaded interval of a plot: the faults of one kind that began together.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Band {
    pub from: Time,
    pub to: Time,
    pub label: String,
}

#[derive(Clone, Default)]
pub(super) struct FaultLog(Rc<Vec<Interval>>);

impl FaultLog {
    pub fn observe(&mut self, record: &Record, world: &World) {
        let kind = match record.what {
            RecordKind::Crashed { .. } => Some(Kind::Down),
            RecordKind::Paused => Some(Kind::Paused),
            RecordKind::Slowed { .. } => Some(Kind::Slow),
            RecordKind::Changed { .. } => Some(Kind::Faulty),
            RecordKind::Dialled { ref field, .. } if is_fault_setting(field) => Some(Kind::Setting),
            RecordKind::Cut { .. } => Some(Kind::LinkCut),
            RecordKind::Held { .. } => Some(Kind::LinkHeld),
            RecordKind::Restarted
            | RecordKind::Resumed
            | RecordKind::Healed { .. }
            | RecordKind::Released { .. }
            | RecordKind::Unwired { .. }
            | RecordKind::Removed { .. } => None,
            _ => return,
        };
        let intervals = Rc::make_mut(&mut self.0);
        // Removing a node or a link also ends the link faults of its neighbors.
        let is_removal = matches!(record.what, RecordKind::Unwired { .. } | RecordKind::Removed { .. });
        for interval in intervals.iter_mut().filter(|interval| is_removal || interval.node == record.node) {
            if interval.to.is_none()
                && !world.node(interval.node).is_some_and(|node| interval.kind.affects(node, world))
            {
                interval.to = Some(record.at);
            }
        }
        let Some((kind, node)) = kind.zip(world.node(record.node)).filter(|(kind, node)| kind.affects(node, world))
        else {
            return;
        };
        let is_isolated = kind == Kind::LinkCut && node.links.iter().all(|link| link.cut);
        let is_same = |other: &&mut Interval| other.node == record.node && other.kind == kind && other.to.is_none();
        if let Some(open) = intervals.iter_mut().find(is_same) {
            open.is_isolated |= is_isolated && open.from == record.at;
            return;
        }
        intervals.retain(|interval| interval.to.is_none_or(|to| record.at.since(to) < HISTORY_DURATION));
        if intervals.len() >= MAX_INTERVALS {
            let Some(ended) = intervals.iter().position(|interval| interval.to.is_some()) else { return };
            intervals.remove(ended);
        }
        intervals.push(Interval { node: record.node, kind, from: record.at, to: None, is_isolated });
    }

    pub fn faults(&self, now: Time) -> impl Iterator<Item = Fault> {
        let to_fault = move |&Interval { node, kind, from, to, .. }: &Interval| Fault {
            node,
            from,
            to: to.unwrap_or(now),
            name: kind.name(),
        };
        self.0.iter().map(to_fault)
    }

    /// Returns the bands of the shown nodes that reach beyond `from`, oldest first.
    pub fn bands(&self, from: Time, world: &World, is_shown: impl Fn(NodeId) -> bool) -> Vec<Band> {
        let end = |interval: &Interval| interval.to.unwrap_or(world.now());
        let shown: Vec<&Interval> = self.0.iter().filter(|interval| is_shown(interval.node)).collect();
        let band = |together: &[&Interval]| Band {
            from: together[0].from,
            to: together.iter().map(|interval| end(interval)).max().unwrap_or_default(),
            label: label(together, world),
        };
        shown.chunk_by(|a, b| (a.kind, a.from) == (b.kind, b.from)).map(band).filter(|band| band.to > from).collect()
    }

    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        let bytes = RC_HEADER_BYTES + size_of::<Vec<Interval>>() + self.0.capacity() * size_of::<Interval>();
        usage.add_shared(Rc::as_ptr(&self.0).addr(), bytes);
    }
}

fn label(together: &[&Interval], world: &World) -> String {
    let nodes = match together {
        [only] => world.name(only.node).to_owned(),
        _ => tr!("{} nodes", together.len()),
    };
    let isolated: Vec<NodeId> = together.iter().filter(|cut| cut.is_isolated).map(|cut| cut.node).collect();
    match (together[0].kind, &isolated[..]) {
        (Kind::Down, _) => tr!("{nodes} down"),
        (Kind::Paused, _) => tr!("{nodes} paused"),
        (Kind::Slow, _) => tr!("{nodes} slow"),
        (Kind::Faulty | Kind::Setting, _) => tr!("{nodes} faulty"),
        (Kind::LinkCut, [node]) => tr!("{} cut off", world.name(*node)),
        (Kind::LinkCut, _) if together.len() > 2 => "links cut".to_owned(),
        (kind @ (Kind::LinkCut | Kind::LinkHeld), _) => kind.name().to_owned(),
    }
}
