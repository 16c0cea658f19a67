//! The state view of anti-entropy: the Merkle trees of two replicas, and the paths on which they differ.

use crate::model::Node;
use crate::model::state::{
    Badge, Chip, Diagram, Hue, Instance, Marker, Panel, PanelPriority, Scope, Shape, StateView, Widget,
};
use crate::sim::Time;

use super::replica::MerkleReplica;
use super::tree::Tree;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: super::subject::SUBJECTS,
    default_subject: Some("merkle-keys"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

/// The number of levels below the root that are drawn with their hashes.
const LABELED_LEVELS: u32 = 3;
/// The number of dots in the bottom row.
const MAX_LEAVES: u32 = 64;

fn tree<'a>(replica: &Instance<'a, MerkleReplica>) -> Option<&'a Tree> {
    Some(&replica.state?.replica.tree)
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let mut replicas = scope.all::<MerkleReplica>();
    replicas.retain(|replica| replica.state.is_some());
    let Some(first) = scope.focus(&replicas, |_| true) else { return Vec::new() };
    // Compare with the replica that differs most, so that the pair changes as rarely as possible.
    let distance =
        |other: &Instance<MerkleReplica>| tree(first).zip(tree(other)).map_or(0, |(a, b)| differing_leaves(a, b));
    let second =
        replicas.iter().rev().filter(|other| other.id != first.id).max_by_key(|other| distance(other)).unwrap_or(first);
    let panel = |replica: &Instance<MerkleReplica>, other: &Instance<MerkleReplica>| {
        let (ours, theirs) = (tree(replica)?, tree(other)?);
        let note = match differing_leaves(ours, theirs) {
            0 => tr!("Equal to {}: the roots match", scope.name(other.id)),
            count => tr!("{count} of {} leaves differ from {}", ours.leaves(), scope.name(other.id)),
        };
        Some(Panel::new(
            "merkle-tree",
            PanelPriority::Main,
            tr!("Merkle tree of {}", scope.name(replica.id)),
            note,
            diagram(ours, theirs),
        ))
    };
    [panel(first, second), panel(second, first)].into_iter().flatten().collect()
}

fn differing_leaves(a: &Tree, b: &Tree) -> usize {
    (a.leaves()..2 * a.leaves()).filter(|node| a.node(*node) != b.node(*node)).count()
}

fn diagram(tree: &Tree, other: &Tree) -> Widget {
    let (levels, bottom) = (tree.depth().min(LABELED_LEVELS), tree.depth().min(MAX_LEAVES.ilog2()));
    let rows = levels + 1 + u32::from(bottom > levels);
    let position = |node: u32| {
        let level = node.ilog2();
        (((node - (1 << level)) as f32 + 0.5) / (1 << level) as f32, (level.min(levels + 1) as f32 + 0.5) / rows as f32)
    };
    let (mut shapes, mut markers) = (Vec::new(), Vec::new());
    let dots = (1 << bottom..2 << bottom).filter(|_| bottom > levels);
    for node in (1..2 << levels).chain(dots) {
        let differs = tree.node(node) != other.node(node);
        let hash = if node.ilog2() <= levels { format!("{:02x}", tree.node(node) >> 56) } else { String::new() };
        markers.push(Marker::new(
            position(node),
            if differs { Chip::solid(hash, Hue::Bad) } else { Chip::light(hash, Hue::Good) },
        ));
        let parent = node >> node.ilog2().saturating_sub(levels).max(1);
        shapes.extend((parent > 0).then(|| {
            Shape::line(position(parent), position(node), Hue::Plain.bad_if(differs), if differs { 2.0 } else { 0.6 })
        }));
    }
    Widget::Diagram(Diagram { aspect: (2.2, 4.0), shapes, markers })
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    Some(Badge::value(format!("{:04x}", node.component::<MerkleReplica>()?.0?.replica.root() >> 48)).caption(""))
}
