//! The state view of key-value stores: the value of one key on each replica, next to what its clients experience.

mod clients;

use crate::model::state::{Badge, Chip, Grid, Hue, Label, Panel, PanelPriority, Row, Scope, StateView, Widget};
use crate::model::{ComponentKind, Node};
use crate::sim::{NodeId, Status, Time};
use crate::systems::{crdt, primary_backup, raft};

use super::client::KvClient;
use super::store::KvStore;
use clients::{Clients, Experience};

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    observers: || vec![Box::new(Clients::default())],
    subjects: super::subject::SUBJECTS,
    health: &super::health::HEALTH,
    ..StateView::NONE
};

const KEY: u32 = 0;
/// The number of a group's replicas that are shown.
const MAX_REPLICAS: usize = 12;

/// Returns the replication scheme of a store and its value, which a Raft server has only while it runs.
fn replica(node: &Node) -> Option<(&'static str, Option<u64>)> {
    Some(match node.kind {
        KvStore::KIND => {
            ("naive", node.component::<KvStore>().map(|(.., disk)| disk.values.get(&KEY).map_or(0, |entry| entry.0)))
        }
        "kv-replica" => ("primary-backup", primary_backup::state::stored_value(node, KEY)),
        "raft-node" => ("Raft", raft::state::applied_value(node, KEY)),
        "crdt-replica" => ("CRDT", crdt::state::counter_value(node)),
        _ => return None,
    })
}

pub(super) struct Replica<'a> {
    pub id: NodeId,
    node: &'a Node,
    /// `None` while the node is not running.
    pub value: Option<u64>,
}

pub(super) struct Client<'a> {
    pub id: NodeId,
    node: &'a Node,
    pub experience: Experience,
}

/// A group of replicas with the clients that are linked to it.
pub(super) struct Store<'a> {
    scheme: &'static str,
    pub replicas: Vec<Replica<'a>>,
    pub clients: Vec<Client<'a>>,
}

impl<'a> Store<'a> {
    fn new(scope: &Scope<'a>, group: usize) -> Option<Store<'a>> {
        let members = scope.world.members(group);
        let (scheme, _) = replica(scope.world.node(*members.first()?)?)?;
        let to_replica = |id: &NodeId| {
            let node = scope.world.node(*id)?;
            Some(Replica { id: *id, node, value: replica(node)?.1.filter(|_| node.status == Status::Up) })
        };
        let experience = |id| scope.observer::<Clients>().and_then(|clients| clients.0.get(&id)).copied();
        let clients = scope.world.nodes().filter(|(_, node)| node.kind == KvClient::KIND);
        let clients = clients.map(|(id, node)| Client { id, node, experience: experience(id).unwrap_or_default() });
        Some(Store {
            scheme,
            replicas: members.iter().take(MAX_REPLICAS).filter_map(to_replica).collect(),
            clients: clients.filter(|client| members.iter().any(|id| client.node.link(*id).is_some())).collect(),
        })
    }

    pub fn acknowledged(&self) -> u64 {
        self.clients.iter().map(|client| client.experience.acknowledged_increments).sum()
    }

    /// A counter is behind if it lacks acknowledged increments, and any other value if a replica has a later version.
    fn value_chip(&self, scope: &Scope, replica: &Replica) -> Chip {
        let Some(value) = replica.value else { return scope.outage_chip(replica.id) };
        let newest = self.replicas.iter().filter_map(|other| scope.version_number(KEY, other.value)).max();
        match value < self.acknowledged() || scope.version_number(KEY, Some(value)) < newest {
            true => Chip::dashed(scope.version(KEY, value), Hue::Caution),
            false => Chip::solid(scope.version(KEY, value), Hue::of_family(KvStore::FAMILY)),
        }
    }
}

pub(super) fn stores<'a>(scope: &Scope<'a>) -> Vec<Store<'a>> {
    scope.groups().filter_map(|group| Store::new(scope, group)).collect()
}

fn zone_name<'a>(scope: &Scope<'a>, node: &Node) -> Option<&'a str> {
    Some(&scope.world.zones().get(node.zone?)?.name)
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let is_counter = scope.all::<KvClient>().iter().any(|client| client.config.adds > 0.0);
    if !is_counter && !scope.has_kind(KvStore::KIND) {
        return Vec::new();
    }
    let stores = stores(scope);
    let (note, table) = match (&stores[..], is_counter) {
        ([store], true) => {
            let note = tr_count!(
                store.acknowledged(),
                "{} increment acknowledged · dashed: lacks some",
                "{} increments acknowledged · dashed: lacks some"
            );
            (note, replicas_table(scope, store))
        }
        ([store], false) => ("v3: a key’s third write · dashed: stale".to_owned(), replicas_table(scope, store)),
        (_, true) => ("dashed: lacks acknowledged increments".to_owned(), comparison_table(scope, &stores)),
        (_, false) => ("v3: a key’s third write · dashed: stale".to_owned(), comparison_table(scope, &stores)),
    };
    let title = if is_counter { "One shared counter on each replica" } else { "The value of k0 on each replica" };
    vec![Panel::new("replicas", PanelPriority::Overview, title, note, table)]
}

/// Shows one store: a row per replica, with the client in its zone.
fn replicas_table(scope: &Scope, store: &Store) -> Widget {
    let has_zones = store.replicas.iter().any(|replica| replica.node.zone.is_some());
    let row = |replica: &Replica| {
        let local = store
            .clients
            .iter()
            .find(|client| client.node.zone == replica.node.zone && client.node.status == Status::Up);
        let client = local.filter(|_| has_zones).and_then(|Client { experience, .. }| match experience.is_failing {
            true => Some(Chip::solid("requests fail", Hue::Bad)),
            false => Some(Chip::light(tr!("last read {}", scope.version(KEY, experience.last_read?)), Hue::Plain)),
        });
        let label = scope.label(replica.id).note(zone_name(scope, replica.node).unwrap_or(""), Hue::Plain);
        Row::new(label.star(replica.node.appearance().star), [Some(store.value_chip(scope, replica)), client])
    };
    let columns = ["value"].into_iter().chain(has_zones.then_some("client in its zone"));
    Grid::table(columns, scope.group_by_side(store.replicas.iter().map(row).collect()))
}

/// Compares stores: a row for each, which shows whether its replicas agree and whether its clients are served.
fn comparison_table(scope: &Scope, stores: &[Store]) -> Widget {
    let width = stores.iter().map(|store| store.replicas.len()).max().unwrap_or(0);
    let row = |store: &Store| {
        let values = || store.replicas.iter().filter_map(|replica| replica.value);
        let (note, hue) =
            if values().min() == values().max() { ("agree", Hue::Good) } else { ("disagree", Hue::Caution) };
        let clients = match store.clients.iter().filter(|client| client.experience.is_failing).count() {
            0 => Chip::light("served", Hue::Good),
            failing => Chip::solid(tr!("{failing} failing"), Hue::Bad),
        };
        let cells = (0..width).map(|index| Some(store.value_chip(scope, store.replicas.get(index)?)));
        Row::new(Label::new(store.scheme).note(note, hue), cells.chain([Some(clients)]))
    };
    let column = |index: usize| {
        let mut zones = stores.iter().map(|store| zone_name(scope, store.replicas.get(index)?.node));
        let shared = zones.next().flatten().filter(|first| zones.all(|zone| zone == Some(*first)));
        shared.map_or_else(|| (index + 1).to_string(), str::to_owned)
    };
    Grid::table((0..width).map(column).chain(["clients".to_owned()]), stores.iter().map(row).collect())
}

fn badge(node: &Node, now: Time) -> Option<Badge> {
    let now = node.clock.read(now);
    if let Some((client, ..)) = node.component::<KvClient>() {
        return Some(Badge {
            waiting: client?.pending.map(|pending| now.since(pending.started_at)),
            ..Badge::default()
        });
    }
    // Only a counter equals its number of writes. Other values say nothing to a reader.
    let (value, writes) = node.component::<KvStore>()?.2.values.get(&KEY).copied().unwrap_or_default();
    Some(Badge::value(if value == writes { value.to_string() } else { tr_count!(writes, "{} write", "{} writes") }))
}
