//! The caches behind a router as cards: the keys that each one holds, owns or is asked for.

use crate::common::request::Message as Request;
use crate::common::ring::hash_key;
use crate::model::state::{Bar, Card, CardLine, Chip, Fill, Hue, Instance, Label, Scope, owner_hue, ratio};
use crate::model::{Message, RecordKind};
use crate::sim::{Micros, NodeId, SortedMap};

use super::super::cache::Cache;
use super::super::load_balancer::LoadBalancer;
use super::requests::count_samples;

/// The number of keys that a card lists, and of keys that are searched for them.
const LISTED_KEYS: usize = 5;
const SEARCHED_KEYS: u64 = 100;

/// Returns the last of a router's servers, if its joining is what last moved keys, within the past minute.
pub fn newcomer(scope: &Scope, servers: &[NodeId]) -> Option<NodeId> {
    let moved_at = scope.samples(&["keys moved"], Micros::secs(60)).last()?.at;
    let since = |id: Option<&NodeId>| Some(scope.world.node(*id?)?.since);
    let joined_at = since(servers.last())?;
    let is_new = joined_at > since(servers.first())? && moved_at.0.abs_diff(joined_at.0) < Micros::secs(1).0;
    servers.last().copied().filter(|_| is_new)
}

fn card_with_misses(scope: &Scope, id: NodeId) -> Card {
    let misses = count_samples(scope, id, "misses", Micros::secs(1));
    Card::new(id).note(tr_count!(misses, "{} miss in 1 s", "{} misses in 1 s"), Hue::Plain.bad_if(misses > 2))
}

/// Shows how full each cache is.
pub fn held_keys(scope: &Scope) -> Vec<Card> {
    let card = |cache: &Instance<Cache>| {
        let (held, size) = (cache.state.map_or(0, |state| state.cache.entries.len()), cache.config.size);
        let share = ratio(held as u64, size.into());
        let gauge = Bar::new(Label::new(tr!("keys")), share, owner_hue(cache.node), tr!("{held} of {size}"));
        card_with_misses(scope, cache.id).line(CardLine::Gauge(gauge))
    };
    scope.all().iter().map(card).collect()
}

/// Lists the first keys of each cache under hash mod N, in the color of their owner before the newest cache joined.
pub fn owned_keys(scope: &Scope) -> Vec<Card> {
    let Some(router) = scope.all::<LoadBalancer>().first().and_then(|router| router.state) else { return Vec::new() };
    let servers: Vec<NodeId> = router.calls.chooser.servers().collect();
    let before = servers.len() - usize::from(newcomer(scope, &servers).is_some());
    let owner = |key: u64, count: usize| servers[(hash_key(key) % count as u64) as usize];
    let card = |id: &NodeId| {
        let chip = |key: u64| {
            let previous = owner(key, before);
            let hue = scope.world.node(previous).map_or(Hue::Plain, owner_hue);
            Chip::new(key, hue, if previous == *id { Fill::Light } else { Fill::Solid })
        };
        let keys = (0..SEARCHED_KEYS).filter(|key| owner(*key, servers.len()) == *id).take(LISTED_KEYS);
        Card { has_moving_chips: true, ..Card::new(*id).line(CardLine::Chips(tr!("keys"), keys.map(chip).collect())) }
    };
    servers.iter().map(card).collect()
}

/// Shows each cache's queue, and the key that it was most often asked for in the last second.
pub fn hot_keys(scope: &Scope) -> Vec<Card> {
    /// The rate that fills the gauge.
    const FULL_RATE: u64 = 50;
    let card = |cache: &Instance<Cache>| {
        let mut counts: SortedMap<u64, u64> = SortedMap::new();
        for record in scope.records(Micros::secs(1)).filter(|record| record.node == cache.id) {
            if let RecordKind::Arrived { message: Message::Request(Request::Request { about, .. }), .. } = &record.what
            {
                *counts.or_default(about.key) += 1;
            }
        }
        let card = Card::new(cache.id);
        let waiting = cache.node.queue_len();
        let card = card.note(tr!("queue {waiting}"), Hue::Plain.bad_if(waiting >= super::load::LONG_QUEUE));
        let (label, rate) = match counts.iter().max_by_key(|(_, count)| **count) {
            Some((key, rate)) => (tr!("key {key}"), *rate),
            None => (tr!("keys"), 0),
        };
        let hue = Hue::Good.bad_if(rate > FULL_RATE);
        let gauge = Bar::new(Label::new(label), ratio(rate, FULL_RATE).min(1.0), hue, format!("{rate}/s"));
        card.line(CardLine::Gauge(gauge))
    };
    scope.all().iter().map(card).collect()
}
