//! Recognizes a network partition from the cut links, however they were cut.

use crate::model::World;
use crate::sim::{NodeId, SortedMap};

/// Larger worlds are not analyzed.
const MAX_NODES: usize = 128;

/// The side of each node that is on one. A node that still reaches several sides is on none.
pub(crate) struct Partition(SortedMap<NodeId, usize>);

impl Partition {
    /// Returns `None` unless at least two links are cut and all cut links run between sides.
    pub fn detect(world: &World) -> Option<Partition> {
        if world.nodes().nth(MAX_NODES).is_some()
            || !world.nodes().any(|(_, node)| node.links.iter().any(|link| link.cut))
        {
            return None;
        }
        let is_cut =
            |from: NodeId, to: NodeId| world.node(from).and_then(|node| node.link(to)).is_none_or(|link| link.cut);
        let links = world.nodes().flat_map(|(id, node)| node.links.iter().map(move |link| (id, link)));
        let links: Vec<(NodeId, NodeId, bool)> =
            links.map(|(id, link)| (id, link.to, link.cut && is_cut(link.to, id))).collect();
        // Each link is listed in both directions.
        let endpoints: SortedMap<NodeId, ()> = links.iter().filter(|link| link.2).map(|link| (link.0, ())).collect();
        if endpoints.len() < 3 {
            return None;
        }
        let inner: Vec<_> =
            links.iter().copied().filter(|(a, b, _)| endpoints.contains_key(a) && endpoints.contains_key(b)).collect();
        // Two sides need not be connected in themselves, as the neighbors of an isolated hub are not.
        let two_sides = |side: usize, cut| Some(if cut { 1 - side } else { side });
        let components = |side, cut: bool| (!cut).then_some(side);
        let is_valid =
            |sides: &SortedMap<NodeId, usize>| inner.iter().all(|(a, b, cut)| (sides.get(a) != sides.get(b)) == *cut);
        let mut sides = Some(flood_fill(&endpoints, &inner, |_| 0, two_sides)).filter(is_valid);
        sides = sides.or_else(|| Some(flood_fill(&endpoints, &inner, |start| start, components)).filter(is_valid));
        let mut sides = sides?;
        for (id, node) in world.nodes().filter(|(id, _)| !endpoints.contains_key(id)) {
            let mut reached = node
                .links
                .iter()
                .filter(|link| endpoints.contains_key(&link.to))
                .filter_map(|link| sides.get(&link.to));
            if let Some(&side) = reached.next().filter(|first| reached.all(|other| other == *first)) {
                sides.insert(id, side);
            }
        }
        Some(Partition(sides))
    }

    pub fn side(&self, id: NodeId) -> Option<usize> {
        self.0.get(&id).copied()
    }

    pub fn separates(&self, a: NodeId, b: NodeId) -> bool {
        self.side(a).zip(self.side(b)).is_some_and(|(a, b)| a != b)
    }
}

/// Assigns sides by a flood fill. `seed` gives the side at which the nth fill starts, and `next` the side across a
/// link.
fn flood_fill(
    nodes: &SortedMap<NodeId, ()>,
    links: &[(NodeId, NodeId, bool)],
    seed: impl Fn(usize) -> usize,
    next: impl Fn(usize, bool) -> Option<usize>,
) -> SortedMap<NodeId, usize> {
    let mut sides = SortedMap::new();
    for (index, start) in nodes.keys().enumerate() {
        let mut stack = vec![(*start, seed(index))];
        while let Some((id, side)) = stack.pop() {
            if sides.contains_key(&id) {
                continue;
            }
            sides.insert(id, side);
            // The links are sorted by their first node.
            let outgoing = links[links.partition_point(|link| link.0 < id)..].iter().take_while(|link| link.0 == id);
            stack.extend(outgoing.filter_map(|&(_, to, cut)| Some((to, next(side, cut)?))));
        }
    }
    sides
}
