//! A parsed flowchart.

use super::error::{DiagramError, ErrorKind};

/// A scenario has at most 256 links, but replies and repeated arrows do not become links.
pub const MAX_EDGES: usize = 512;
/// A subgraph whose title has one of these is a region, unless the user corrects that.
pub const REGION_WORDS: &str = "region datacenter datacentre us usa eu uk ap apac emea asia europe america australia east west \
                                eastus westus westeurope northeurope virginia ohio oregon ireland frankfurt london tokyo \
                                singapore sydney mumbai";

/// The shapes that suggest a kind of component.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    Circle,
    Cylinder,
    /// A subroutine box or a horizontal cylinder.
    Pipe,
    Hexagon,
    Other,
}

#[derive(Clone, Debug)]
pub struct Node {
    pub id: String,
    /// Plain text, in lines. Empty if the node shows its ID.
    pub label: String,
    pub shape: Shape,
    pub classes: Vec<String>,
    /// The innermost subgraph that first mentions it.
    pub subgraph: Option<usize>,
    pub line: usize,
}

impl Node {
    pub fn text(&self) -> &str {
        if self.label.is_empty() { &self.id } else { &self.label }
    }

    /// Returns the first line that it shows.
    pub fn title(&self) -> &str {
        self.label.lines().next().unwrap_or(&self.id)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Heads {
    #[default]
    One,
    Both,
    None,
}

#[derive(Clone, Debug)]
pub struct Edge {
    pub from: usize,
    pub to: usize,
    pub heads: Heads,
    /// Whether the stroke is dotted, as in `-.->`.
    pub is_dotted: bool,
    pub label: String,
    pub line: usize,
}

#[derive(Clone, Debug)]
pub struct Subgraph {
    pub id: String,
    pub title: String,
    pub parent: Option<usize>,
    pub is_region: bool,
    pub line: usize,
}

#[derive(Clone, Debug, Default)]
pub struct Flowchart {
    pub title: String,
    pub first_line: usize,
    pub nodes: Vec<Node>,
    pub edges: Vec<Edge>,
    pub subgraphs: Vec<Subgraph>,
}

impl Flowchart {
    /// Adds a `:::class` to a node, or else words to an edge and its repetitions.
    pub fn annotate(&mut self, index: usize, label: &str) {
        if let Some(class) = label.strip_prefix(":::") {
            return self.nodes[index].classes.push(class.to_owned());
        }
        let Edge { from, to, .. } = self.edges[index];
        for edge in self.edges.iter_mut().filter(|edge| (edge.from, edge.to) == (from, to)) {
            edge.label = format!("{}; {label}", edge.label);
        }
    }

    /// Returns the subgraphs around a node, innermost first.
    pub fn subgraphs_of(&self, node: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(self.nodes[node].subgraph, |inner| self.subgraphs[*inner].parent)
    }

    pub fn callees(&self, node: usize) -> Vec<usize> {
        self.edges.iter().filter(|edge| edge.from == node).map(|edge| edge.to).collect()
    }

    /// Returns the nodes that point to a node, except with the reply to earlier arrows.
    pub fn callers(&self, node: usize) -> Vec<usize> {
        let (mut callers, mut called) = (Vec::new(), vec![false; self.nodes.len()]);
        for edge in &self.edges {
            if edge.to == node && edge.heads != Heads::None && !called[edge.from] {
                callers.push(edge.from);
            }
            called[edge.to] |= edge.from == node || called[edge.from];
        }
        callers
    }

    /// Replaces the nodes that stand for subgraphs. Arrows enter a subgraph at its first nodes, and leave from its last.
    pub fn expand_subgraphs(&mut self) -> Result<(), DiagramError> {
        let members: Vec<Vec<usize>> = (0..self.nodes.len()).map(|node| self.members(node)).collect();
        let ends = |node: usize, inner_end: fn(&Edge) -> usize| {
            let members = &members[node];
            let inner = self.edges.iter().filter(|edge| members.contains(&edge.from) && members.contains(&edge.to));
            let is_outer = |member: &usize| inner.clone().all(|edge| inner_end(edge) != *member);
            let outer: Vec<usize> = members.iter().copied().filter(is_outer).collect();
            if outer.is_empty() { vec![members.first().copied().unwrap_or(node)] } else { outer }
        };
        let new_index = |node: usize| members[..node].iter().filter(|members| members.is_empty()).count();
        let mut edges = Vec::new();
        for edge in &self.edges {
            let targets = ends(edge.to, |inner| inner.to);
            for from in ends(edge.from, |inner| inner.from) {
                let from = new_index(from);
                edges.extend(targets.iter().map(|to| Edge { from, to: new_index(*to), ..edge.clone() }));
            }
            if edges.len() > MAX_EDGES {
                return Err(DiagramError { line: edge.line, kind: ErrorKind::TooManyArrows(MAX_EDGES) });
            }
        }
        self.edges = edges;
        let mut members = members.iter();
        self.nodes.retain(|_| members.next().is_some_and(Vec::is_empty));
        Ok(())
    }

    /// Returns the nodes of the subgraph that a node stands for. There are none for an ordinary node.
    fn members(&self, node: usize) -> Vec<usize> {
        let subgraph_named =
            |node: usize| self.subgraphs.iter().position(|subgraph| subgraph.id == self.nodes[node].id);
        let Some(subgraph) = subgraph_named(node) else { return Vec::new() };
        let is_member = |other: &usize| self.subgraphs_of(*other).any(|around| around == subgraph);
        (0..self.nodes.len()).filter(is_member).filter(|other| subgraph_named(*other).is_none()).collect()
    }
}
