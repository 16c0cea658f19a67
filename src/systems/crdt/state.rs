//! The state view of CRDTs: the state of each replica, and whether it is the merge of all.

use crate::model::Node;
use crate::model::state::{Badge, Chip, Fill, Grid, Hue, Instance, Panel, PanelPriority, Row, Scope, StateView};
use crate::sim::{NodeId, Time, fixed};

use super::protocol::{CounterMerge, State};
use super::replica::CrdtReplica;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: super::subject::SUBJECTS,
    default_subject: Some("likes"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

fn panels(scope: &Scope) -> Vec<Panel> {
    let replicas = scope.all::<CrdtReplica>();
    let Some(first) = replicas.first() else { return Vec::new() };
    let state = |replica: &Instance<CrdtReplica>| replica.disk.state.clone();
    let entry = |state: &State, id: NodeId| state.counter.0.get(&id).copied().unwrap_or(0);
    let label = |replica: &Instance<CrdtReplica>| {
        let is_current = replicas.iter().all(|other| state(replica).covers(&state(other)));
        let (note, hue) = if is_current { ("up to date", Hue::Good) } else { ("not merged", Hue::Caution) };
        scope.label(replica.id).note(note, hue)
    };
    let counter = |replica: &Instance<CrdtReplica>| {
        let cell = |(index, owner): (usize, &Instance<CrdtReplica>)| {
            let count = entry(&state(replica), owner.id);
            Chip::new(
                count,
                Hue::nth(index),
                if count < entry(&state(owner), owner.id) { Fill::Dashed } else { Fill::Solid },
            )
        };
        let sum = Chip::light(state(replica).counter.value(), Hue::Plain);
        Row::new(label(replica), replicas.iter().take(8).enumerate().map(cell).chain([sum]))
    };
    let texts = |replica: &Instance<CrdtReplica>| {
        let values = state(replica).values();
        let set: Vec<String> = values.set.iter().map(u64::to_string).collect();
        [
            values.stock.to_string(),
            format!("{{{}}}", set.join(",")),
            replica.disk.state.register.0.map_or("–".to_owned(), |(at, writer, _)| {
                tr!("by {} at {} s", scope.name_suffix(writer), fixed(at as f64 / 1e6, 1))
            }),
        ]
    };
    let all_texts: Vec<[String; 3]> = replicas.iter().map(texts).collect();
    let values_row = |(replica, own_texts): (&Instance<CrdtReplica>, &[String; 3])| {
        let hue = |column: usize| {
            if all_texts.iter().all(|other| other[column] == own_texts[column]) { Hue::Good } else { Hue::Caution }
        };
        Row::new(label(replica), (0..3).map(|column| Chip::light(&own_texts[column], hue(column))))
    };
    let columns = replicas.iter().take(8).map(|replica| scope.name_suffix(replica.id)).chain(["sum"]);
    let counter = Grid::table(columns, scope.group_by_side(replicas.iter().map(counter).collect()));
    let values = Grid::table(
        ["PN-counter", first.config.removing.title(), "LWW register"],
        scope.group_by_side(replicas.iter().zip(&all_texts).map(values_row).collect()),
    );
    let note = match first.config.counting {
        CounterMerge::Merge => "A merge takes each maximum · dashed: behind its owner",
        CounterMerge::Overwrite => "A merge keeps only the newer counter · dashed: behind its owner",
    };
    let counter = Panel::new("g-counter", PanelPriority::Main, "G-counter: one entry per replica", note, counter);
    let others = Panel::new("crdts", PanelPriority::Main, "Other CRDTs", "green: all replicas agree", values);
    // Clients only count, and replicas update the other types by themselves.
    let is_used =
        |replica: &Instance<CrdtReplica>| replica.config.rate > 0.0 || replica.disk.state.register.0.is_some();
    [counter].into_iter().chain(replicas.iter().any(is_used).then_some(others)).collect()
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    Some(Badge::value(counter_value(node)?).caption(""))
}

/// Returns the value of a replica's G-counter.
pub(in crate::systems) fn counter_value(node: &Node) -> Option<u64> {
    Some(node.component::<CrdtReplica>()?.2.state.counter.value())
}
