//! The state view of logical clocks: timestamps on a space-time diagram, and the cut of a snapshot.

use crate::model::state::{
    Arrow, Badge, Chip, Fill, Grid, Hue, Instance, Panel, PanelPriority, Row, Scope, Span, StateView, Widget,
};
use crate::model::{Event, Node};
use crate::sim::{Micros, NodeId, SortedMap, Time};

use super::branch::Branch;
use super::protocol::BankEvent;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: super::subject::SUBJECTS,
    default_subject: Some("money"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

const WINDOW: Micros = Micros::secs(3);

fn panels(scope: &Scope) -> Vec<Panel> {
    let branches = scope.all::<Branch>();
    let lane = |id: NodeId| branches.iter().position(|branch| branch.id == id);
    let mut events: Vec<Vec<Span>> = vec![Vec::new(); branches.len()];
    let (mut arrows, mut sent) = (Vec::new(), SortedMap::new());
    let mut cuts: SortedMap<(u64, usize), Time> = SortedMap::new();
    for (at, node, emitted) in scope.events() {
        let (Event::Branch(event), Some(row)) = (emitted, lane(node)) else { continue };
        match event {
            BankEvent::Paid { to, number: seq, stamp, .. } => {
                sent.insert((node, *to, *seq), (row, at, stamp.lamport));
                events[row].push(Span::event(at, Chip::solid(stamp.lamport, Hue::nth(row))));
            }
            BankEvent::Got { from, number: seq, stamp, .. } => {
                let send = sent.remove(&(*from, node, *seq));
                let violates_causality = send.is_some_and(|(.., lamport)| lamport >= stamp.lamport);
                arrows.extend(send.map(|(from, sent_at, _)| Arrow {
                    from: (from, sent_at),
                    to: (row, at),
                    hue: Hue::nth(from).bad_if(violates_causality),
                    is_snapshot_cut: false,
                }));
                events[row].push(Span::event(at, Chip::light(stamp.lamport, Hue::nth(row).bad_if(violates_causality))));
            }
            BankEvent::Recorded { snapshot, .. } => cuts.insert((*snapshot, row), at),
            _ => {}
        }
    }
    let pairs = cuts.iter().zip(cuts.iter().skip(1)).filter(|((a, _), (b, _))| a.0 == b.0);
    arrows.extend(pairs.map(|((a, from), (b, to))| Arrow {
        from: (a.1, *from),
        to: (b.1, *to),
        hue: Hue::Good,
        is_snapshot_cut: true,
    }));
    let lanes = branches.iter().zip(events).map(|(branch, spans)| scope.lane(scope.label(branch.id), spans)).collect();
    let mut diagram = scope.lanes(WINDOW, lanes);
    diagram.arrows = arrows;

    let vector = |branch: &Instance<Branch>| {
        let cell = |(index, process): (usize, &Instance<Branch>)| {
            Chip::new(
                branch.disk.clock.vector.get(process.id),
                Hue::nth(index),
                if process.id == branch.id { Fill::Solid } else { Fill::Light },
            )
        };
        Row::new(scope.label(branch.id), branches.iter().enumerate().map(cell))
    };
    let vectors =
        Grid::table(branches.iter().map(|branch| scope.name_suffix(branch.id)), branches.iter().map(vector).collect());
    vec![
        Panel::new(
            "lamport",
            PanelPriority::Main,
            "Lamport timestamps",
            "solid: send · pale: receive · dashed line: a snapshot's cut",
            Widget::Lanes(diagram),
        ),
        Panel::new(
            "vector-clocks",
            PanelPriority::Main,
            "Vector clocks",
            "Each row is one node's vector, with one counter per node",
            vectors,
        ),
    ]
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let (state, _, disk) = node.component::<Branch>()?;
    let badge = Badge::value(format!("L {}", disk.clock.lamport))
        .numeric_caption(tr!("balance {}", disk.balance), disk.balance);
    Some(if state?.protocol.recording().is_some() { badge.colored(Hue::Good, true) } else { badge })
}
