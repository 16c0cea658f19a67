//! The other readings that a note offers. Each edits the flowchart, which is then imported again.
#![cfg_attr(not(target_arch = "wasm32"), allow(dead_code, reason = "only the page corrects guesses"))]

use super::kinds::Kind;
use super::{Diagram, DiagramError};

/// The index is that of an edge, a node or a subgraph of the flowchart.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Correction {
    /// Words for an edge, or a `:::class` for a node.
    Label(usize, &'static str),
    /// Without a kind, the node carries no requests.
    Kind(usize, Option<Kind>),
    Region(usize, bool),
}

/// The text of a button, and the label that it adds.
pub type Choice = (&'static str, &'static str);

pub const REQUIRE: Choice = ("Make it required", "sync required");
pub const MAKE_OPTIONAL: Choice = ("Make it optional", "sync optional");
pub const MAKE_ASYNCHRONOUS: Choice = ("Make it asynchronous", "async optional");
pub const KEEP_ARROW: Choice = ("Keep it as drawn", "as drawn");
pub const REVERSE: Choice = ("Turn it around", "reversed");
pub const REMOVE: Choice = ("Remove the arrow", "no requests");
pub const KEEP_NODE: Choice = ("Keep it", ":::traffic");
pub const SEPARATE: Choice = ("Keep them separate", ":::separate");
pub const MAKE_SERVICE: Choice = ("It is a service", ":::server");

impl Diagram {
    pub fn corrected(&self, correction: Correction) -> Result<Diagram, DiagramError> {
        let mut flowchart = self.flowchart.clone();
        match correction {
            Correction::Label(index, label) => flowchart.annotate(index, label),
            Correction::Kind(node, None) => flowchart.annotate(node, ":::no-traffic"),
            Correction::Kind(node, Some(kind)) => {
                flowchart.nodes[node].classes.extend([kind.preset().kind, "traffic"].map(str::to_owned));
            }
            Correction::Region(subgraph, is_region) => flowchart.subgraphs[subgraph].is_region = is_region,
        }
        Diagram::build(flowchart)
    }
}
