//! The panels of the state view at the cursor.

use crate::model::state::{self, HISTORY, Panel, Scope};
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
    let records = timeline.log().slices_since(Time(timeline.now().0.saturating_sub(HISTORY.0)));
    state::panels(&Scope::new(&timeline.run().world, records, selected_node(selected)))
}
