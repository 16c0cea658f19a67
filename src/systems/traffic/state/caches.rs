//! Cache entries, and the hash ring that spreads keys over caches.

use crate::common::balancing::BalancingPolicy;
use crate::common::panels::RingSection;
use crate::common::ring::{HashRing, PARTS_PER_BILLION, hash_key, jump, remainders_moved, to_turn_fraction};
use crate::model::ComponentKind;
use crate::model::state::{
    Bar, Chip, Fill, Hue, Instance, Label, Panel, PanelPriority, Ring, Scope, Widget, family_hue, format_duration,
    owner_hue, ratio,
};
use crate::sim::{Micros, NodeId, SortedMap, fixed};

use super::super::cache::Cache;
use super::super::load_balancer::LoadBalancer;
use super::shards::newcomer;

/// The number of keys that are drawn on the ring, and of entries that are listed.
const DRAWN_KEYS: usize = 36;
const MAX_ENTRIES: usize = 8;
/// The number of keys from which shares are computed.
const SAMPLE_KEYS: u64 = 1_000;

pub fn panels(scope: &Scope) -> Vec<Panel> {
    let caches = scope.all::<Cache>();
    let mut panels: Vec<Panel> = scope
        .all::<LoadBalancer>()
        .iter()
        .find_map(|balancer| sharding_panels(scope, balancer))
        .into_iter()
        .flatten()
        .collect();
    if let Some(cache) = scope.focus(&caches, |_| true) {
        let rank = if panels.is_empty() { PanelPriority::Main } else { PanelPriority::Detail };
        let rates = vec![scope.rate("hits", Hue::Good, &["hits"]), scope.rate("misses", Hue::Bad, &["misses"])];
        panels.extend([
            entries_panel(scope, cache, rank),
            Panel::new("cache-hits", rank, "Hits and misses", "", scope.rate_plot(rates)),
        ]);
    }
    panels
}

fn entries_panel(scope: &Scope, cache: &Instance<Cache>, rank: PanelPriority) -> Panel {
    let title = tr!("Entries of {}", scope.name(cache.id));
    let Some(state) = cache.state.map(|state| &state.cache) else {
        return Panel::new(
            "cache-entries",
            rank,
            title,
            "",
            Widget::Bars(vec![Bar::new(scope.label(cache.id), 0.0, Hue::Plain, "empty")]),
        );
    };
    let (now, ttl) = (cache.node.clock.read(scope.now()), cache.config.ttl);
    let keys = state.entries.keys().take(MAX_ENTRIES).chain(state.loads_by_key.keys().take(MAX_ENTRIES));
    let keys: SortedMap<u64, ()> = keys.chain([&0]).map(|key| (*key, ())).collect();
    let bar = |key: &u64| {
        let loads: Vec<_> = state.loads.values().filter(|load| load.key == *key).collect();
        let ttl_left = state
            .entries
            .get(key)
            .map(|entry| (entry.load_started_at + ttl).since(now))
            .filter(|ttl_left| *ttl_left > Micros::ZERO);
        let (text, hue) = match (ttl_left, loads.len()) {
            (Some(ttl_left), _) => (format_duration(ttl_left), Hue::Good),
            (None, 0) => ("expired".to_owned(), Hue::Plain),
            (None, loads) => (tr!("loads: {loads}"), Hue::Caution.bad_if(loads > 2)),
        };
        let queue =
            Some(loads.iter().flat_map(|load| &load.waiters).map(|_| Hue::Caution.bad_if(loads.len() > 2)).collect());
        Bar { queue, ..Bar::new(Label::new(tr!("key {key}")), ratio(ttl_left.unwrap_or_default().0, ttl.0), hue, text) }
    };
    Panel::new(
        "cache-entries",
        rank,
        title,
        "Requests waiting for a load, and the remaining TTL",
        Widget::Bars(keys.keys().take(MAX_ENTRIES).map(bar).collect()),
    )
}

/// Formats a share in parts per billion with two digits, as a lesson quotes it.
fn format_share(parts: u64) -> String {
    let percent = parts as f64 * 100.0 / PARTS_PER_BILLION as f64;
    format!("{}%", fixed(percent, u32::from(percent < 9.95)).trim_end_matches(".0"))
}

/// Returns the ring and the shares of a load balancer that chooses by key.
fn sharding_panels(scope: &Scope, balancer: &Instance<LoadBalancer>) -> Option<[Panel; 2]> {
    let policy = balancer.config.choice;
    let on_ring = matches!(policy, BalancingPolicy::ConsistentHash | BalancingPolicy::BoundedHash);
    if !on_ring && !matches!(policy, BalancingPolicy::Remainder | BalancingPolicy::JumpHash) {
        return None;
    }
    let servers: Vec<NodeId> = balancer.state?.calls.chooser.servers().collect();
    let down = servers.iter().copied().find(|id| scope.label(*id).down);
    let joined = newcomer(scope, &servers);
    let focus = scope.selected.filter(|id| servers.contains(id)).or(down).or(joined);
    let others: Vec<NodeId> = servers.iter().copied().filter(|id| Some(*id) != focus).collect();
    let ring =
        |servers: &[NodeId]| HashRing::new(if on_ring { servers } else { &[] }, balancer.config.choosing.virtual_nodes);
    let (ring_with, ring_without) = (ring(&servers), ring(&others));
    let owner = |ring: &HashRing, servers: &[NodeId], key: u64| match (policy, servers.len() as u64) {
        (_, 0) => None,
        (BalancingPolicy::Remainder, count) => Some(servers[(hash_key(key) % count) as usize]),
        (BalancingPolicy::JumpHash, count) => Some(servers[jump(key, count) as usize]),
        _ => ring.owner(key),
    };
    // Caches have these colors on the canvas too. Other servers have their family's.
    let hue = |id: NodeId| match scope.world.node(id) {
        Some(node) if node.kind == Cache::KIND => owner_hue(node),
        node => node.map_or(Hue::Plain, family_hue),
    };
    let owners: Vec<Option<NodeId>> = (0..SAMPLE_KEYS).map(|key| owner(&ring_with, &servers, key)).collect();
    let moves = |key: u64| owners[key as usize] != owner(&ring_without, &others, key);
    let share = |predicate: &dyn Fn(u64) -> bool| {
        (0..SAMPLE_KEYS).filter(|key| predicate(*key)).count() as u64 * PARTS_PER_BILLION / SAMPLE_KEYS
    };
    let parts = match on_ring {
        true => ring_with.shares(&servers),
        false => servers.iter().map(|id| share(&|key| owners[key as usize] == Some(*id))).collect(),
    };
    let moved = format_share(match policy {
        BalancingPolicy::Remainder => remainders_moved(&others, &servers).0,
        _ => servers.iter().zip(&parts).find(|(id, _)| Some(**id) == focus).map_or(0, |(_, parts)| *parts),
    });
    let center = match focus {
        None => vec![tr!("Largest share: {}", format_share(*parts.iter().max()?))],
        Some(id) if focus == joined => vec![tr!("{moved} of keys moved"), tr!("when {} joined", scope.name(id))],
        Some(id) => vec![tr!("{} of keys move", moved), tr!("without {}", scope.name(id))],
    };
    let section = RingSection::new(&ring_with, balancer.config.choosing.virtual_nodes, 0.0);
    let key = |key: u64| {
        let chip = Chip::new("", hue(owners[key as usize]?), if moves(key) { Fill::Solid } else { Fill::Light });
        Some((section.place(to_turn_fraction(hash_key(key)))?, chip))
    };
    let fill = |id: NodeId| match scope.label(id).down {
        true => Fill::Dashed,
        false if Some(id) == focus => Fill::Solid,
        false => Fill::Light,
    };
    let ring = Ring {
        tokens: section.tokens(|id, _| Chip::new(scope.name_suffix(id), hue(id), fill(id))),
        keys: (0..SAMPLE_KEYS).filter_map(key).take(DRAWN_KEYS).collect(),
        center,
    };
    let shares: Vec<(NodeId, u64)> = servers.iter().copied().zip(parts).take(32).collect();
    let bar = |&(id, share): &(NodeId, u64)| Bar {
        threshold: Some(0.5),
        ..Bar::new(
            scope.label(id),
            ratio(share * servers.len() as u64, 2 * PARTS_PER_BILLION),
            hue(id),
            format_share(share),
        )
    };
    let entry = |&(id, share): &(NodeId, u64)| {
        Chip::new(format!("{} {}", scope.name(id), format_share(share)), hue(id), fill(id))
    };
    let rank = if scope.has_kind(Cache::KIND) { PanelPriority::Main } else { PanelPriority::Detail };
    let (title, note) = match on_ring {
        true => ("Consistent hashing ring", tr!("{} · dots: keys, solid if they move", section.describe())),
        false => ("Keys by hash, without a ring", "Dots are keys · solid: would move · color: owner".to_owned()),
    };
    let bars = Widget::Bars(shares.iter().map(bar).collect());
    Some([
        Panel::new("ring", rank, title, note, Widget::Ring(ring)).with_legend(shares.iter().map(entry)),
        Panel::new("key-shares", rank, "Share of the keys", "The line is an equal share", bars),
    ])
}
