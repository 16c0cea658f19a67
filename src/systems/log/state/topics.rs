//! The state view of the topics in an architecture: each worker's partitions and their lag.

use crate::model::Node;
use crate::model::state::{Chip, Grid, Hue, Label, Panel, PanelPriority, Row, Scope};
use crate::sim::{CompactSort, NodeId};
use crate::systems::log::topic::{Topic, partition_lags};

use super::{HIGH_LAG, partition_name};

/// Returns the panel of the selected topic, or else the first.
pub fn panel(scope: &Scope) -> Option<Panel> {
    let world = scope.world;
    let topic = scope.focus(&scope.all::<Topic>(), |_| true)?.node.template;
    let brokers: Vec<&Node> = world.members(topic as usize).iter().filter_map(|id| world.node(*id)).collect();
    let first_broker = brokers.first()?.component::<Topic>()?.0;
    let mut rows = Vec::new();
    for (group, _) in &world.templates()[topic as usize].calls {
        let mut lags = partition_lags(&brokers, *group);
        lags.compact_sort();
        let workers = world.members(*group as usize);
        let owner =
            |partition| first_broker?.coordinators.get(group)?.owner(partition).filter(|id| workers.contains(id));
        let chip = |(partition, lag): &(u32, u64)| {
            Chip::light(format!("{}: {lag}", partition_name(*partition)), Hue::Plain.bad_if(*lag > HIGH_LAG))
        };
        let chips_of = |worker: Option<NodeId>| -> Vec<Chip> {
            lags.iter().filter(|(partition, _)| owner(*partition) == worker).map(chip).collect()
        };
        let unassigned = chips_of(None);
        if !unassigned.is_empty() {
            rows.push(Row::new(Label::new(world.group_name(*group)).note("unassigned", Hue::Caution), unassigned));
        }
        rows.extend(workers.iter().map(|worker| Row::new(scope.label(*worker), chips_of(Some(*worker)))));
    }
    let note = tr!("Records waiting in each partition of {}", world.group_name(topic));
    Some(Panel::new("topic-lag", PanelPriority::Main, "Consumer lag", note, Grid::lists(rows)))
}
