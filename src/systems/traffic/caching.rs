//! A cache with a time to live (TTL), least-recently-used (LRU) eviction and cache stampede protection.
//!
//! Without protection, every miss starts its own load, so the backend receives a burst of loads when a popular entry
//! expires. There are three remedies:
//!
//! - Single flight: one request loads the key and the others wait for it.
//! - Probabilistic early expiration: a request may reload an entry before it expires, with a probability that grows as
//!   expiry nears and with the load time (XFetch: Vattani, Chierichetti and Lowenstein, "Optimal Probabilistic Cache
//!   Stampede Prevention", VLDB 2015).
//! - Stale-while-revalidate (RFC 5861): the expired entry is served for a grace period while it is reloaded.
//!
//! A hit is never older than the TTL, plus the grace period if stale entries are served. Age counts from the start of
//! the load, because the backend may have changed at any time since then.

use crate::sim::{Micros, NodeId, Stream, Table, Time};

/// The maximum number of entries in a cache.
pub const MAX_ENTRIES: u32 = 100_000;
/// The maximum number of requests that wait for one load. Further requests are refused.
pub const MAX_WAITING: usize = 10_000;

crate::choice! {
    /// A defense against cache stampedes.
    pub enum Protection {
        /// Every miss starts its own load, so a hot key causes a stampede when it expires.
        None = "none",
        /// The first miss loads the key, and concurrent misses wait for that load (request coalescing).
        SingleFlight = "single-flight",
        /// A hit may refresh the entry early, more likely as expiration nears (XFetch). Misses are not coalesced.
        Early = "early",
        /// Serves an expired entry during the stale window while one load refreshes it. Misses are coalesced.
        Stale = "stale",
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Manner {
    pub ttl: Micros,
    /// How long after expiry a stale entry may be served.
    pub grace: Micros,
    /// The maximum number of entries.
    pub size: u32,
    /// XFetch's β, in thousandths. Larger values reload earlier.
    pub beta: u64,
    pub protection: Protection,
}

#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct Entry {
    /// When the entry's load started.
    pub(super) since: Time,
    took: Micros,
    /// The logical time of the last use, for LRU eviction.
    used: u64,
}

/// The sender of a waiting request, and its attempt ID.
pub type Waiter = (NodeId, u64);

#[derive(Clone, Debug, Hash)]
pub(super) struct Load {
    pub(super) key: u64,
    begun: Time,
    pub(super) waiting: Vec<Waiter>,
}

/// The result of a lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// A hit, with the entry's age and the number of a background load that the caller must start, if any.
    Hit(Micros, Option<u64>),
    /// A miss that waits for a load in flight.
    Waits,
    /// A miss, with the number of the load that the caller must start and the count of loads in flight for the key.
    Load(u64, u64),
    /// A miss that is refused because too many requests are waiting for the key.
    Full,
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Cache {
    pub(super) entries: Table<u64, Entry>,
    /// Keys by the logical time of their last use.
    order: Table<u64, u64>,
    clock: u64,
    /// Loads in flight, by number.
    pub(super) loads: Table<u64, Load>,
    /// The numbers of the loads in flight for each key.
    pub(super) of_key: Table<u64, Vec<u64>>,
    last: u64,
}

impl Cache {
    /// Returns the numbers of entries and of loads in flight.
    pub fn counts(&self) -> (usize, usize) {
        (self.entries.len(), self.loads.len())
    }

    /// Looks up a key. Consumes exactly one random number, whatever the result.
    pub fn ask(&mut self, manner: &Manner, key: u64, waiter: Waiter, now: Time, rng: &mut Stream) -> Answer {
        let drawn = rng.unit();
        let in_flight = self.of_key.get(&key).map_or(0, Vec::len) as u64;
        let Some(entry) = self.entries.get(&key).copied() else { return self.miss(manner, key, waiter, now) };
        let age = now.since(entry.since);
        if age < manner.ttl {
            self.touch(key);
            let early = manner.protection == Protection::Early
                && age + early_expiry_margin(manner, entry.took, drawn) >= manner.ttl;
            // At most one early load per key is in flight.
            return if early && in_flight == 0 {
                Answer::Hit(age, Some(self.begin(key, now, Vec::new())))
            } else {
                Answer::Hit(age, None)
            };
        }
        if manner.protection == Protection::Stale && age < manner.ttl + manner.grace {
            self.touch(key);
            let load = (in_flight == 0).then(|| self.begin(key, now, Vec::new()));
            return Answer::Hit(age, load);
        }
        self.miss(manner, key, waiter, now)
    }

    /// Returns the age of a key's entry if it has not expired. For callers that load missing keys themselves.
    pub fn get(&mut self, manner: &Manner, key: u64, now: Time) -> Option<Micros> {
        let age = self.entries.get(&key).map(|entry| now.since(entry.since)).filter(|age| *age < manner.ttl)?;
        self.touch(key);
        Some(age)
    }

    /// Stores a key that a caller has loaded.
    pub fn put(&mut self, manner: &Manner, key: u64, now: Time) {
        let load = self.begin(key, now, Vec::new());
        self.loaded(manner, load, now, true);
    }

    fn miss(&mut self, manner: &Manner, key: u64, waiter: Waiter, now: Time) -> Answer {
        let together = matches!(manner.protection, Protection::SingleFlight | Protection::Stale);
        let load = self.of_key.get(&key).and_then(|loads| loads.first()).copied().filter(|_| together);
        if let Some(load) = load.and_then(|load| self.loads.get_mut(&load)) {
            if load.waiting.len() >= MAX_WAITING {
                return Answer::Full;
            }
            load.waiting.push(waiter);
            return Answer::Waits;
        }
        let load = self.begin(key, now, vec![waiter]);
        Answer::Load(load, self.of_key.get(&key).map_or(0, Vec::len) as u64)
    }

    fn begin(&mut self, key: u64, now: Time, waiting: Vec<Waiter>) -> u64 {
        self.last += 1;
        self.loads.insert(self.last, Load { key, begun: now, waiting });
        self.of_key.or_default(key).push(self.last);
        self.last
    }

    /// Ends a load and caches the result if it succeeded. Returns the waiting requests and the age of the result.
    pub fn loaded(&mut self, manner: &Manner, load: u64, now: Time, done: bool) -> (Vec<Waiter>, Micros) {
        let Some(Load { key, begun, waiting }) = self.loads.remove(&load) else { return (Vec::new(), Micros::ZERO) };
        if let Some(others) = self.of_key.get_mut(&key) {
            others.retain(|other| *other != load);
            if others.is_empty() {
                self.of_key.remove(&key);
            }
        }
        let took = now.since(begun);
        // A load that started later may have finished first. Its result is newer, so keep it.
        if done && self.entries.get(&key).is_none_or(|entry| entry.since <= begun) {
            self.touch(key);
            let used = self.clock;
            self.entries.insert(key, Entry { since: begun, took, used });
            self.evict(manner.size);
        }
        (waiting, took)
    }

    fn touch(&mut self, key: u64) {
        self.clock += 1;
        if let Some(entry) = self.entries.get_mut(&key) {
            self.order.remove(&entry.used);
            entry.used = self.clock;
        }
        self.order.insert(self.clock, key);
    }

    fn evict(&mut self, size: u32) {
        while self.entries.len() > size.clamp(1, MAX_ENTRIES) as usize {
            let Some((used, key)) = self.order.iter().next().map(|(used, key)| (*used, *key)) else { return };
            self.order.remove(&used);
            self.entries.remove(&key);
        }
    }
}

/// Returns how long before its expiry an entry counts as expired: −Δ·β·ln(u) for load time Δ and u uniform in (0, 1].
fn early_expiry_margin(manner: &Manner, took: Micros, drawn: f64) -> Micros {
    Micros::from_f64(took.0 as f64 * manner.beta as f64 / 1000.0 * -libm::log(1.0 - drawn))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::Purpose;

    const MANNER: Manner =
        Manner { ttl: Micros::secs(10), grace: Micros::secs(5), size: 2, beta: 1_000, protection: Protection::None };

    fn with(protection: Protection) -> Manner {
        Manner { protection, ..MANNER }
    }

    struct Bench(Cache, Stream);

    fn bench() -> Bench {
        Bench(Cache::default(), Stream::new(4, Purpose::Faults))
    }

    fn at(millis: u64) -> Time {
        Time(millis * 1_000)
    }

    impl Bench {
        fn ask(&mut self, manner: &Manner, key: u64, millis: u64) -> Answer {
            self.0.ask(manner, key, (NodeId(1), millis), at(millis), &mut self.1)
        }
        /// Loads a key, which takes 1 s.
        fn fill(&mut self, manner: &Manner, key: u64, millis: u64) {
            let Answer::Load(load, _) = self.ask(manner, key, millis) else { panic!("expected a miss") };
            self.0.loaded(manner, load, at(millis + 1_000), true);
        }
    }

    #[test]
    fn single_flight_coalesces_concurrent_misses() {
        let mut all = bench();
        let none = with(Protection::None);
        assert_eq!(all.ask(&none, 7, 0), Answer::Load(1, 1));
        assert_eq!(all.ask(&none, 7, 10), Answer::Load(2, 2));
        assert_eq!(all.0.loaded(&none, 1, at(300), true), (vec![(NodeId(1), 0)], Micros::ms(300)));
        assert_eq!(all.ask(&none, 7, 9_999), Answer::Hit(Micros::ms(9_999), None));
        // The second load started later, so its result is newer.
        all.0.loaded(&none, 2, at(9_999), true);
        assert_eq!(all.ask(&none, 7, 10_009), Answer::Hit(Micros::ms(9_999), None));
        assert_eq!(all.ask(&none, 7, 10_010), Answer::Load(3, 1));

        let mut one = bench();
        let single = with(Protection::SingleFlight);
        assert_eq!(one.ask(&single, 7, 0), Answer::Load(1, 1));
        assert_eq!(one.ask(&single, 7, 10), Answer::Waits);
        assert_eq!(one.ask(&single, 8, 10), Answer::Load(2, 1));
        let (told, _) = one.0.loaded(&single, 1, at(300), true);
        assert_eq!(told, [(NodeId(1), 0), (NodeId(1), 10)]);
    }

    #[test]
    fn stale_entry_is_served_during_the_grace_period() {
        let mut bench = bench();
        let stale = with(Protection::Stale);
        bench.fill(&stale, 7, 0);
        assert_eq!(bench.ask(&stale, 7, 12_000), Answer::Hit(Micros::ms(12_000), Some(2)));
        assert_eq!(bench.ask(&stale, 7, 12_001), Answer::Hit(Micros::ms(12_001), None));
        assert_eq!(bench.ask(&stale, 7, 15_000), Answer::Waits, "past the grace period, with a load in flight");
        let (told, _) = bench.0.loaded(&stale, 2, at(15_100), true);
        assert_eq!(told, [(NodeId(1), 15_000)]);
        assert_eq!(bench.ask(&stale, 7, 15_200), Answer::Hit(Micros::ms(3_200), None));
    }

    #[test]
    fn early_loads_come_as_often_as_the_paper_says() {
        // The load took 1 s and the entry has 2 s left, so it counts as expired if −ln(u) ≥ 2, with probability
        // e⁻² = 0.1353. Of 4,000 trials, expect 541 ± 4 standard deviations of 21.6.
        let early = (0..4_000)
            .filter(|seed| {
                let mut bench = Bench(Cache::default(), Stream::new(*seed, Purpose::Faults));
                bench.fill(&with(Protection::Early), 7, 0);
                matches!(bench.ask(&with(Protection::Early), 7, 8_000), Answer::Hit(_, Some(_)))
            })
            .count();
        assert!(early.abs_diff(541) < 87, "{early}");
        // No second load starts while one is in flight.
        let mut bench = bench();
        let eager = Manner { beta: 1_000_000, ..with(Protection::Early) };
        bench.fill(&eager, 7, 0);
        assert!(matches!(bench.ask(&eager, 7, 2_000), Answer::Hit(_, Some(_))));
        assert!(matches!(bench.ask(&eager, 7, 2_001), Answer::Hit(_, None)));
    }

    #[test]
    fn lru_entry_is_evicted_and_failed_load_is_not_cached() {
        let mut bench = bench();
        bench.fill(&MANNER, 1, 0);
        bench.fill(&MANNER, 2, 0);
        assert!(matches!(bench.ask(&MANNER, 1, 2_000), Answer::Hit(..)));
        bench.fill(&MANNER, 3, 2_000);
        assert!(matches!(bench.ask(&MANNER, 1, 4_000), Answer::Hit(..)));
        assert_eq!((bench.0.counts(), bench.0.order.len()), ((2, 0), 2));
        let Answer::Load(load, 1) = bench.ask(&MANNER, 2, 4_000) else { panic!("key 2 must be evicted") };
        bench.0.loaded(&MANNER, load, at(4_100), false);
        assert!(matches!(bench.ask(&MANNER, 2, 4_200), Answer::Load(..)));
        assert_eq!(bench.0.counts(), (2, 1));
    }
}
