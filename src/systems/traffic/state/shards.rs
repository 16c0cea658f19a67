//! Caches as cards: the keys that each one holds, owns or is asked for.

use crate::common::request::Message as Request;
use crate::model::state::{
    Bar, Card, CardLine, Chip, Fill, Hue, Instance, Label, Scope, Source, format_duration, format_percent, owner_hue,
    ratio,
};
use crate::model::{ComponentKind, Icon, Message, RecordKind};
use crate::sim::{Micros, NodeId, SortedMap};

use super::super::cache::Cache;
use super::super::caching::StampedeProtection;
use super::super::load_balancer::LoadBalancer;
use super::super::server::Server;
use super::load::LONG_QUEUE;
use super::requests::count_samples;

/// The number of chips that fit on a line of the narrowest card, and the most lines of a card.
const CHIPS_PER_LINE: usize = 3;
const MAX_LINES: usize = 7;
/// The number of keys whose copies are shown with their remaining TTL.
const TIMED_KEYS: u64 = 3;
/// The number of hashes that are listed. It divides evenly among 5 and among 6 caches.
const LISTED_HASHES: usize = 30;
const WINDOW: Micros = Micros::secs(2);

/// Returns the last of a router's servers, if its joining is what last moved keys, within the past minute.
pub fn newcomer(scope: &Scope, servers: &[NodeId]) -> Option<NodeId> {
    let routers = scope.world.nodes().filter(|(_, node)| node.kind == LoadBalancer::KIND);
    let last_move = |group| Some(scope.samples_of(Source::Group(group), &["keys moved"], Micros::secs(60)).last()?.at);
    let moved_at = routers.filter_map(|(_, router)| last_move(router.template)).max()?;
    let since = |id: Option<&NodeId>| Some(scope.world.node(*id?)?.since);
    let joined_at = since(servers.last())?;
    let is_new = joined_at > since(servers.first())? && moved_at.0.abs_diff(joined_at.0) < Micros::secs(1).0;
    servers.last().copied().filter(|_| is_new)
}

/// Adds exactly `lines` lines of chips, so that the card keeps its size. The last chip counts those that do not fit.
fn with_chips(mut card: Card, mut chips: Vec<Chip>, lines: usize) -> Card {
    let (count, room) = (chips.len(), lines * CHIPS_PER_LINE);
    if count > room {
        chips.truncate(room - 1);
        chips.push(Chip::light(format!("+{}", count - chips.len()), Hue::Plain));
    }
    let mut rows = chips.chunks(CHIPS_PER_LINE);
    for _ in 0..lines {
        card = card.line(CardLine::Chips(String::new(), rows.next().unwrap_or_default().to_vec()));
    }
    card
}

fn key_chip(key: u64, hue: Hue, fill: Fill) -> Chip {
    Chip::new(tr!("key {key}"), hue, fill).with_short_text(key)
}

/// Shows the remaining TTL of a key's copy, and then the rest of its stale window.
fn copy_gauge(scope: &Scope, cache: &Instance<Cache>, key: u64) -> CardLine {
    let gauge = |share, hue, text: String| CardLine::Gauge(Bar::new(Label::new(tr!("key {key}")), share, hue, text));
    let Some(entry) = cache.state.and_then(|state| state.cache.entries.get(&key)) else {
        return gauge(0.0, Hue::Plain, tr!("no copy"));
    };
    let (ttl, stale_window) = (cache.config.ttl, cache.config.grace);
    let now = cache.node.clock.read(scope.now()) + entry.jitter.0;
    let fresh_for = (entry.load_started_at + ttl).since(now);
    let usable_for = (entry.load_started_at + ttl + stale_window).since(now);
    if fresh_for > Micros::ZERO {
        // Tenths of a second can be read while they count down.
        let text = format_duration(Micros(fresh_for.0.next_multiple_of(100_000)));
        gauge(ratio(fresh_for.0, ttl.0), Hue::Good, text)
    } else if cache.config.protection != StampedeProtection::Stale {
        gauge(0.0, Hue::Bad, tr!("expired"))
    } else if usable_for > Micros::ZERO {
        gauge(ratio(usable_for.0, stale_window.0), Hue::Caution, tr!("stale"))
    } else {
        gauge(0.0, Hue::Bad, tr!("too old"))
    }
}

fn database_cards(scope: &Scope) -> Vec<Card> {
    scope.all::<Server>().iter().map(|database| Card::new(database.id).picture(Icon::Database)).collect()
}

/// Shows when the copies of the first keys expire.
pub fn expiry_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = database_cards(scope);
    for cache in scope.all::<Cache>() {
        let mut card = Card::new(cache.id);
        card.lines.extend((0..TIMED_KEYS).map(|key| copy_gauge(scope, &cache, key)));
        cards.push(card);
    }
    cards
}

/// Shows the share of each cache's requests that miss.
pub fn held_keys(scope: &Scope) -> Vec<Card> {
    let mut cards = Vec::new();
    for cache in scope.all::<Cache>() {
        let count = |metric| count_samples(scope, cache.id, metric, WINDOW) as u64;
        let share = ratio(count("misses"), count("misses") + count("hits"));
        let gauge =
            Bar::new(Label::new(tr!("misses")), share, Hue::Caution.bad_if(share > 0.25), format_percent(share));
        cards.push(Card::new(cache.id).line(CardLine::Gauge(gauge)));
    }
    cards
}

/// Lists every key that a cache holds.
pub fn contents_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = database_cards(scope);
    for cache in scope.all::<Cache>() {
        let mut chips = Vec::new();
        if let Some(state) = cache.state.filter(|_| cache.config.ttl > Micros::ZERO) {
            chips.extend(state.cache.entries.keys().map(|key| key_chip(*key, Hue::Good, Fill::Light)));
        }
        let note = tr_count!(chips.len(), "{} key", "{} keys");
        cards.push(with_chips(Card::new(cache.id).note(note, Hue::Plain), chips, MAX_LINES));
    }
    cards
}

/// Spreads a fixed set of hashes over the caches by hash mod N. Each has the color of its owner before the newest cache
/// joined, and is solid if it has moved.
pub fn owned_keys(scope: &Scope) -> Vec<Card> {
    let Some(router) = scope.authority::<LoadBalancer>().and_then(|router| router.state) else { return Vec::new() };
    let servers: Vec<NodeId> = router.calls.chooser.servers().collect();
    let count_before = servers.len() - usize::from(newcomer(scope, &servers).is_some());
    let mut cards = Vec::new();
    for (remainder, id) in servers.iter().enumerate() {
        let mut chips = Vec::new();
        for hash in (remainder..LISTED_HASHES).step_by(servers.len()) {
            let previous = servers[hash % count_before];
            let hue = scope.world.node(previous).map_or(Hue::Plain, owner_hue);
            let fill = if previous == *id { Fill::Light } else { Fill::Solid };
            chips.push(Chip::new(tr!("hash {hash}"), hue, fill).with_short_text(hash));
        }
        let card = Card { has_moving_chips: true, ..Card::new(*id).note(tr!("remainder {remainder}"), Hue::Plain) };
        cards.push(with_chips(card, chips, 2));
    }
    cards
}

/// Shows a chip for each recent request that waited at a cache, and for each recent query of a database. Those that
/// are still open are solid. The clients must read only key 0.
pub fn stampede_cards(scope: &Scope) -> Vec<Card> {
    let chips = |count: usize, open: usize, hue: Hue| -> Vec<Chip> {
        let fill = |index: usize| if index + open < count { Fill::Light } else { Fill::Solid };
        (0..count).map(|index| key_chip(0, hue, fill(index))).collect()
    };
    let mut cards = Vec::new();
    for cache in scope.all::<Cache>() {
        let count = |metric| count_samples(scope, cache.id, metric, WINDOW);
        let waited = count("misses") + count("waited for a load");
        let open = cache.state.map_or(0, |state| state.cache.loads.values().map(|load| load.waiters.len()).sum());
        let card = Card::new(cache.id).headline(tr!("{waited} waited")).line(copy_gauge(scope, &cache, 0));
        cards.push(with_chips(card, chips(waited, open, Hue::Caution), MAX_LINES - 1));
    }
    for database in scope.all::<Server>() {
        let own = scope.records(WINDOW).filter(|record| record.node == database.id);
        let queries = own.filter(|record| matches!(record.what, RecordKind::Arrived { .. })).count();
        let open = database.node.occupancy().busy() as usize + database.node.queue_len();
        let card = Card::new(database.id).headline(tr_count!(queries, "{} query", "{} queries"));
        cards.push(with_chips(card, chips(queries, open, Hue::Good.bad_if(queries > 1)), MAX_LINES));
    }
    cards
}

/// Shows each cache's queue, and the key that it was most often asked for in the last second. A cache without a
/// router shows its stampede instead.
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
        let mut card = Card::new(cache.id);
        let waiting = cache.node.queue_len();
        if waiting > 0 {
            card = card.note(tr!("{waiting} waiting"), Hue::Plain.bad_if(waiting >= LONG_QUEUE));
        }
        let (label, rate) = match counts.iter().max_by_key(|(_, count)| **count) {
            Some((key, rate)) => (tr!("key {key}"), *rate),
            None => (tr!("idle"), 0),
        };
        let hue = Hue::Good.bad_if(rate > FULL_RATE);
        let gauge = Bar::new(Label::new(label), ratio(rate, FULL_RATE).min(1.0), hue, format!("{rate}/s"));
        card.line(CardLine::Gauge(gauge))
    };
    scope.all().iter().map(card).collect()
}
