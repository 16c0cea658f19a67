//! Cache entries, and the hash ring that spreads keys over caches.

use crate::common::choosing::Policy;
use crate::common::ring::{Ring as HashRing, jump, mixed, turn};
use crate::model::Placeable;
use crate::model::state::{
    Bar, Chip, Fill, Hue, Instance, Label, MAX_NAMED_TOKENS, Panel, Rank, Ring, Scope, Widget, duration, percent, ratio,
};
use crate::sim::{Micros, NodeId, Table};

use super::super::cache::Cache;
use super::super::dispatcher::Dispatcher;

/// The number of keys that are drawn on the ring, and of entries that are listed.
const SAMPLE_KEYS: u64 = 120;
const MAX_ENTRIES: usize = 8;

pub fn panels(scope: &Scope) -> Vec<Panel> {
    let caches = scope.all::<Cache>();
    let mut panels: Vec<Panel> =
        scope.all::<Dispatcher>().iter().find_map(|router| sharding(scope, router)).into_iter().flatten().collect();
    if let Some(cache) = scope.focus(&caches, |_| true) {
        let rank = if panels.is_empty() { Rank::Main } else { Rank::Detail };
        let rates = vec![scope.rate("hits", Hue::Good, &["hits"]), scope.rate("misses", Hue::Bad, &["misses"])];
        panels.extend([entries(scope, cache, rank), Panel::new(rank, "Hits and misses", "", scope.plot("/s", rates))]);
    }
    panels
}

fn entries(scope: &Scope, cache: &Instance<Cache>, rank: Rank) -> Panel {
    let title = tr!("Entries of {}", scope.name(cache.id));
    let Some(state) = cache.state.map(|state| &state.cache) else {
        return Panel::new(
            rank,
            title,
            "",
            Widget::Bars(vec![Bar::new(scope.label(cache.id), 0.0, Hue::Plain, "empty")]),
        );
    };
    let (now, ttl) = (cache.node.clock.read(scope.now()), cache.config.ttl);
    let keys = state.entries.keys().take(MAX_ENTRIES).chain(state.of_key.keys().take(MAX_ENTRIES));
    let keys: Table<u64, ()> = keys.chain([&0]).map(|key| (*key, ())).collect();
    let bar = |key: &u64| {
        let loads: Vec<_> = state.loads.values().filter(|load| load.key == *key).collect();
        let left =
            state.entries.get(key).map(|entry| (entry.since + ttl).since(now)).filter(|left| *left > Micros::ZERO);
        let (text, hue) = match (left, loads.len()) {
            (Some(left), _) => (duration(left), Hue::Good),
            (None, 0) => ("expired".to_owned(), Hue::Plain),
            (None, loads) => (tr!("loads: {loads}"), Hue::Caution.unless(loads > 2)),
        };
        let queue =
            Some(loads.iter().flat_map(|load| &load.waiting).map(|_| Hue::Caution.unless(loads.len() > 2)).collect());
        Bar { queue, ..Bar::new(Label::new(tr!("key {key}")), ratio(left.unwrap_or_default().0, ttl.0), hue, text) }
    };
    Panel::new(
        rank,
        title,
        "Requests waiting for a load, and the remaining TTL",
        Widget::Bars(keys.keys().take(MAX_ENTRIES).map(bar).collect()),
    )
}

/// Returns the ring and the shares of a load balancer that chooses by key.
fn sharding(scope: &Scope, router: &Instance<Dispatcher>) -> Option<[Panel; 2]> {
    let policy = router.config.choice;
    let on_ring = matches!(policy, Policy::ConsistentHash | Policy::BoundedHash);
    if !on_ring && !matches!(policy, Policy::Remainder | Policy::JumpHash) {
        return None;
    }
    let servers: Vec<NodeId> = router.state?.calls.chooser.servers().collect();
    let down = servers.iter().copied().find(|id| scope.label(*id).down);
    let focus = scope.selected.filter(|id| servers.contains(id)).or(down).or(servers.last().copied())?;
    let others: Vec<NodeId> = servers.iter().copied().filter(|id| *id != focus).collect();
    let ring =
        |servers: &[NodeId]| HashRing::new(if on_ring { servers } else { &[] }, router.config.choosing.virtual_nodes);
    let (with, without) = (ring(&servers), ring(&others));
    let owner = |ring: &HashRing, servers: &[NodeId], key: u64| match (policy, servers.len() as u64) {
        (_, 0) => None,
        (Policy::Remainder, count) => Some(servers[(mixed(key) % count) as usize]),
        (Policy::JumpHash, count) => Some(servers[jump(key, count) as usize]),
        _ => ring.owner(key),
    };
    let hue = |id: NodeId| Hue::nth(servers.iter().position(|server| *server == id).unwrap_or(0));
    let moves = |key: u64| owner(&with, &servers, key) != owner(&without, &others, key);
    let key = |key: u64| {
        Some((
            turn(mixed(key)),
            Chip::new("", hue(owner(&with, &servers, key)?), if moves(key) { Fill::Solid } else { Fill::Light }),
        ))
    };
    // The percentages come from a larger sample than is drawn.
    const KEYS: u64 = 1_000;
    let share = |is: &dyn Fn(u64) -> bool| ratio((0..KEYS).filter(|key| is(*key)).count() as u64, KEYS);
    let owners: Vec<Option<NodeId>> = (0..KEYS).map(|key| owner(&with, &servers, key)).collect();
    // With many virtual nodes, only the arcs that would change their owner stand out.
    let is_dense = with.tokens().nth(MAX_NAMED_TOKENS).is_some();
    let token = |(at, id): (f32, NodeId)| {
        let fill = if is_dense && id != focus { Fill::Light } else { Fill::Solid };
        (at, Chip::new(scope.ordinal(id), hue(id), if scope.label(id).down && !is_dense { Fill::Dashed } else { fill }))
    };
    let ring = Ring {
        arcs: with.tokens().map(token).collect(),
        keys: (0..SAMPLE_KEYS).filter_map(key).collect(),
        center: vec![tr!("{} of keys move", percent(share(&moves))), tr!("without {}", scope.name(focus))],
    };
    let bar = |id: &NodeId| {
        let share = share(&|key| owners[key as usize] == Some(*id));
        Bar {
            mark: Some(0.5),
            ..Bar::new(scope.label(*id), share * servers.len() as f32 / 2.0, hue(*id), percent(share))
        }
    };
    let rank = if scope.has(Cache::KIND) { Rank::Main } else { Rank::Detail };
    let title = if on_ring { "Consistent hashing ring" } else { "Keys by hash, without a ring" };
    Some([
        Panel::new(rank, title, "Dots are keys · solid: would move · color: owner", Widget::Ring(ring)),
        Panel::new(
            rank,
            "Share of the keys",
            "The line is an equal share",
            Widget::Bars(servers.iter().take(32).map(bar).collect()),
        ),
    ])
}
