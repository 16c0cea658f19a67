//! The state view of primary-backup replication: how far each copy is behind the primary.

use crate::common::panels::log_matrix;
use crate::model::state::{Badge, Chip, Fill, Grid, Hue, Instance, Panel, PanelPriority, Row, Scope, StateView};
use crate::model::{ComponentKind, Node};
use crate::sim::{SortedMap, Time};

use super::protocol::Role;
use super::replica::KvReplica;
use super::subject::SUBJECTS;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: SUBJECTS,
    default_subject: Some("backup-roles"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

fn panels(scope: &Scope) -> Vec<Panel> {
    let replicas = scope.all::<KvReplica>();
    let position = |replica: &Instance<KvReplica>| replica.disk.state.last.position;
    // A backup lags behind the primary of its own view, and only while that primary runs.
    let lag = |replica: &Instance<KvReplica>| {
        let primary = scope.get::<KvReplica>(replica.state?.server.view()?.primary)?;
        primary.state.map(|_| position(&primary).saturating_sub(position(replica)))
    };
    let label = |replica: &Instance<KvReplica>| {
        let role = replica.state.map(|state| state.server.role());
        let (note, hue) = match (role, lag(replica).unwrap_or(0)) {
            (Some(Role::Primary), _) => ("primary".to_owned(), Hue::Good),
            (Some(Role::Backup), 0) => ("backup".to_owned(), Hue::Plain),
            (Some(Role::Backup), lag) => (tr!("backup, lag {lag}"), Hue::Caution),
            _ => ("no role".to_owned(), Hue::Caution),
        };
        scope.label(replica.id).note(note, hue).star(role == Some(Role::Primary))
    };
    let copies = |_: &Instance<KvReplica>, write: u64| {
        let copies = replicas.iter().filter(|other| position(other) >= write).count();
        let fill = if copies > 1 { Fill::Solid } else { Fill::Dashed };
        Some(Chip::new(format!("×{copies}"), Hue::of_family(KvReplica::FAMILY), fill))
    };
    let keys: SortedMap<u32, ()> =
        replicas.iter().flat_map(|replica| replica.disk.state.held.keys()).map(|key| (*key, ())).collect();
    let keys: Vec<u32> = keys.keys().copied().take(6).collect();
    let values = |replica: &Instance<KvReplica>| {
        let cell = |key: &u32| {
            let (value, written) = replica.disk.state.held.get(key)?;
            let order = |position: &super::protocol::LogPosition| (position.view, position.position);
            let mut others = replicas.iter().filter_map(|other| other.disk.state.held.get(key));
            let stale = others.any(|(_, other)| order(other) > order(written));
            let version = scope.version(*key, *value);
            Some(if stale { Chip::dashed(version, Hue::Bad) } else { Chip::light(version, Hue::Good) })
        };
        Row::new(label(replica), keys.iter().map(cell))
    };
    let values = Grid::table(keys.iter().map(|key| format!("k{key}")), replicas.iter().map(values).collect());
    let logs = log_matrix(scope, &replicas, label, position, copies);
    vec![
        Panel::new(
            "backup-writes",
            PanelPriority::Main,
            "Writes on the primary and its backups",
            "Copies of each write · dashed: on one disk only",
            logs,
        ),
        Panel::new(
            "backup-values",
            PanelPriority::Detail,
            "Replica values",
            "v3: a key’s third write · dashed: stale",
            values,
        ),
    ]
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let (state, _, disk) = node.component::<KvReplica>()?;
    Some(Badge::value(format!("#{}", disk.state.last.position)).solid_if(state?.server.role() == Role::Primary))
}

/// Returns the value that a replica has on disk for a key.
pub(in crate::systems) fn stored_value(node: &Node, key: u32) -> Option<u64> {
    Some(node.component::<KvReplica>()?.2.state.held.get(&key).map_or(0, |entry| entry.0))
}
