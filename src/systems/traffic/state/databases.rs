//! The state view of SQL databases: roles, replication lag, stale reads, lost writes and connections.

use crate::model::Node;
use crate::model::state::{Badge, Chip, Grid, Hue, Instance, Panel, PanelPriority, Row, Scope};
use crate::sim::Time;
use crate::systems::traffic::database::Database;

pub fn panel(scope: &Scope) -> Panel {
    let nodes = scope.all::<Database>();
    let rows = nodes.iter().filter_map(|node| row(scope, &nodes, node)).collect();
    let stale: u64 = nodes.iter().map(|node| node.disk.0.stale_reads).sum();
    let lost: u64 = nodes.iter().map(|node| node.disk.0.lost_writes).sum();
    let note = match nodes.iter().any(replicates) {
        true => tr!("Stale reads: {stale} · lost writes: {lost}"),
        false => String::new(),
    };
    Panel::new("databases", PanelPriority::Overview, "Databases", note, Grid::lists(rows))
}

fn replicates(node: &Instance<Database>) -> bool {
    node.disk.0.data.position().is_some()
}

/// Returns the row of a node that replicates or has pools.
fn row(scope: &Scope, nodes: &[Instance<Database>], node: &Instance<Database>) -> Option<Row> {
    let label = scope.label(node.id);
    let Some(state) = node.state else { return replicates(node).then(|| Row::new(label, [None])) };
    let now = node.node.clock.read(scope.now());
    let open = state.connections.0.open(now);
    if !replicates(node) && open == 0 {
        return None;
    }
    let group = nodes.iter().filter(|other| other.node.template == node.node.template);
    let primaries: Vec<_> = group.filter(|other| other.state.is_some_and(Database::is_primary)).collect();
    let mut chips = vec![match primaries.iter().max_by_key(|primary| primary.disk.0.epoch) {
        None => Chip::dashed("no primary", Hue::Bad),
        Some(_) if state.is_primary() && primaries.len() > 1 => Chip::solid("split brain", Hue::Bad),
        Some(_) if state.is_primary() => Chip::solid("primary", Hue::Good),
        Some(_) if !replicates(node) => Chip::light("replica", Hue::Plain),
        Some(primary) => {
            let lag: u64 = primary.disk.0.data.missing_from(&node.disk.0.data).map(|(_, count)| count).sum();
            Chip::light(tr!("writes behind: {lag}"), if lag > 0 { Hue::Caution } else { Hue::Plain })
        }
    }];
    let refused = state.connections.0.refused(now);
    chips.extend((open > 0).then(|| Chip::light(tr!("connections: {open}"), Hue::Plain)));
    chips.extend((refused > 0).then(|| Chip::solid(tr!("refused: {refused}"), Hue::Bad)));
    Some(Row::new(label, chips))
}

/// Returns the badge of a database that is one of two primaries, or is out of connections.
pub fn warning_badge(node: &Node, now: Time) -> Option<Badge> {
    let database = node.component::<Database>()?.0?;
    let warning = match () {
        () if database.is_primary() && database.has_rival.0 => tr!("split brain"),
        () if database.connections.0.refused(now) > 0 => tr!("too many connections"),
        () => return None,
    };
    Some(Badge::default().caption(warning).colored(Hue::Bad, true))
}
