//! The state view's panels and the bottleneck, at the cursor.

use crate::model::state::{self, Panel, Scope};
use crate::scene::Target;
use crate::sim::{NodeId, Time};
use crate::timeline::Timeline;

pub fn selected_node(selected: Option<Target>) -> Option<NodeId> {
    match selected? {
        Target::Node(id) => Some(id),
        Target::Link(..) | Target::Flight(_) => None,
    }
}

pub fn panels(timeline: &Timeline, selected: Option<Target>) -> Vec<Panel> {
    panels_without(timeline, selected, &[])
}

/// Returns the panels without the nodes of the hidden groups, which are template indices.
pub(crate) fn panels_without(timeline: &Timeline, selected: Option<Target>, hidden: &[u32]) -> Vec<Panel> {
    state::panels(&scope(timeline, selected).without(hidden))
}

/// Returns the template and utilization of the bottleneck, if the scenario is an architecture.
pub fn bottleneck(timeline: &Timeline) -> Option<(u32, f32)> {
    timeline.document().has_calls().then(|| state::bottleneck(&scope(timeline, None))).flatten()
}

pub fn scope(timeline: &Timeline, selected: Option<Target>) -> Scope<'_> {
    let run = timeline.run();
    Scope::new(&run.world, &run.history, timeline.log().slices_since(Time::ZERO), selected_node(selected))
}

#[cfg(test)]
mod tests;
