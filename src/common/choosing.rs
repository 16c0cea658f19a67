//! Load-balancing policies and circuit breakers.
//!
//! A circuit breaker starts closed. Enough consecutive failures open it, and the server gets no requests. After a delay
//! it is half-open and allows one trial request: success closes it, and failure reopens it (Nygard, *Release It!*,
//! 2007). With one server, callers then fail fast. With several, this is what proxies call outlier ejection.
//!
//! Peak EWMA estimates each server's latency. A higher sample replaces the estimate, a lower one is averaged in, and
//! the estimate decays over time. Among a few random servers, it picks the one with the lowest estimate times requests
//! in flight, as Finagle does. So a new or long-unused server gets tried.

use crate::sim::{Later, Micros, NodeId, Stream, Time};

use super::ring::{Ring, capacity, jump, mixed};

/// The maximum number of servers sampled for one choice.
pub const MAX_CHOICES: u32 = 16;

crate::choice! {
    /// A load balancing policy.
    pub enum Policy {
        /// Sends requests to the servers in turn, regardless of their load.
        RoundRobin = "round-robin",
        /// Picks a server uniformly at random, regardless of its load.
        Random = "random",
        /// Picks the server with the fewest requests in flight from this sender.
        LeastConnections = "least-connections",
        /// Samples a few servers at random and picks the one with the fewest requests in flight (Mitzenmacher 2001).
        Choices = "choices",
        /// Sends requests to the servers in turn, in proportion to their weights (smooth round robin, as in NGINX).
        Weighted = "weighted",
        /// Picks the server that owns the key on a hash ring (Karger et al. 1997).
        ConsistentHash = "consistent-hash",
        /// Maps the key to a server with jump consistent hashing, which needs no ring (Lamping and Veach 2014).
        JumpHash = "jump-hash",
        /// Samples a few servers and picks the one with the lowest recent latency times requests in flight (Finagle).
        PeakEwma = "peak-ewma",
        /// Picks the first server after the key on the hash ring that is below the load bound (Mirrokni, Thorup and
        /// Zadimoghaddam 2018).
        BoundedHash = "bounded-hash",
        /// Picks server number hash(key) mod N. Adding or removing a server moves most keys, which defeats caching.
        Remainder = "remainder",
        /// Picks a server at random, with probability proportional to its weight.
        WeightedRandom = "weighted-random",
    }
}

crate::config! {
    /// Settings for load balancing policies and circuit breakers.
    pub struct Choosing {
        /// The number of servers that the power-of-two-choices and peak-ewma policies sample.
        choices: u32 = 2, in 1, MAX_CHOICES, "";
        /// The number of positions that each server has on the hash ring.
        virtual_nodes: u32 = 100, in 1, 10000, "";
        later:
        /// The time constant with which the peak-ewma policy forgets a server's past latency.
        decay: Micros = Micros::secs(10), in 0.001, 3600, "";
        /// The number of consecutive failures that opens a server's circuit breaker; 0 disables circuit breakers.
        breaker: u32 = 0, in 0, 1000, "";
        /// The time that a circuit breaker stays open before it allows a trial request.
        open: Micros = Micros::secs(5), in 0.001, 3600, "";
        /// The maximum number of requests in flight to each server. Further requests wait (backpressure); 0 for no
        /// limit.
        window: u32 = 0, in 0, 1000000, "";
        /// The limit on a server's requests in flight under bounded-load-hash, as a percentage of the average.
        bound: u32 = 125, in 100, 10000, "%";
    }
}

/// A load-balancing policy with its parameters.
#[derive(Clone, Copy, Debug)]
pub struct Rule<'a> {
    pub policy: Policy,
    pub with: &'a Choosing,
    /// The eligible servers. Empty means all.
    pub among: &'a [NodeId],
}

impl Rule<'_> {
    fn has(&self, server: &Server) -> bool {
        self.among.is_empty() || self.among.contains(&server.id)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    id: NodeId,
    weight: u32,
    /// The current weight in smooth weighted round-robin.
    credit: i64,
    under_way: u32,
    /// The latency estimate and when it was updated.
    latency: Later<(Micros, Time)>,
    breaker: Later<Breaker>,
}

/// A circuit breaker: consecutive failures, the time until which requests are blocked, and whether it is half-open.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Breaker {
    failures: u32,
    open: Option<Time>,
    half: bool,
}

/// A circuit breaker's state transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turned {
    /// It opened after this many consecutive failures.
    Open(u32),
    Closed,
}

/// A load balancer's state: the servers, and its own requests in flight to each.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Chooser {
    /// Sorted by ID.
    servers: Vec<Server>,
    turn: usize,
    ring: Ring,
    ring_for: u32,
}

/// Returns the decay factor exp(−passed/decay) in fixed point with 32 fractional bits.
fn decay_factor(passed: Micros, decay: Micros) -> u128 {
    (libm::exp(-(passed.0 as f64) / decay.0.max(1) as f64) * 4_294_967_296.0) as u128
}

impl Server {
    fn new(id: NodeId) -> Server {
        Server { id, weight: 1, credit: 0, under_way: 0, latency: Later::default(), breaker: Later::default() }
    }

    /// Returns whether the circuit breaker and the window both allow a request.
    fn may(&self, with: &Choosing, now: Time) -> bool {
        let closed = with.breaker == 0 || self.breaker.0.open.is_none_or(|until| until <= now);
        closed && self.has_room(with)
    }

    fn has_room(&self, with: &Choosing) -> bool {
        with.window == 0 || self.under_way < with.window
    }

    /// Returns the peak EWMA cost: the decayed latency times (requests in flight + 1). A server with requests in flight
    /// but no estimate gets the worst cost.
    fn load(&self, decay: Micros, now: Time) -> u128 {
        let (latency, at) = self.latency.0;
        let known = (u128::from(latency.0) * decay_factor(now.since(at), decay)) >> 32;
        match (known, self.under_way) {
            (0, 0) => 0,
            (0, under_way) => u128::from(u64::MAX) + u128::from(under_way),
            (known, under_way) => known * (u128::from(under_way) + 1),
        }
    }
}

impl Chooser {
    /// Sets the servers, which must be sorted by ID. Remaining servers keep their state. Returns whether they changed.
    pub fn know(&mut self, servers: impl Iterator<Item = NodeId> + Clone) -> bool {
        if servers.clone().eq(self.servers.iter().map(|server| server.id)) {
            return false;
        }
        let old = std::mem::take(&mut self.servers);
        self.servers.extend(servers.map(|id| match old.iter().find(|server| server.id == id) {
            Some(server) => server.clone(),
            None => Server::new(id),
        }));
        self.ring = Ring::default();
        true
    }

    /// Returns the servers in ascending ID order.
    pub fn servers(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.servers.iter().map(|server| server.id)
    }
    pub fn len(&self) -> usize {
        self.servers.len()
    }
    pub fn is_empty(&self) -> bool {
        self.servers.is_empty()
    }
    /// Returns the hash ring as last built.
    pub fn ring(&self) -> &Ring {
        &self.ring
    }
    /// Returns the number of requests in flight to a server.
    pub fn under_way(&self, id: NodeId) -> u32 {
        self.place(id).map_or(0, |place| self.servers[place].under_way)
    }

    fn place(&self, id: NodeId) -> Option<usize> {
        self.servers.binary_search_by_key(&id, |server| server.id).ok()
    }

    pub fn weigh(&mut self, id: NodeId, weight: u32) {
        if let Some(place) = self.place(id) {
            (self.servers[place].weight, self.servers[place].credit) = (weight, 0);
        }
    }
    /// Counts a request as in flight. Returns whether it is a circuit breaker's trial request.
    pub fn sent(&mut self, with: &Choosing, id: NodeId, now: Time) -> bool {
        let Some(place) = self.place(id) else { return false };
        let server = &mut self.servers[place];
        server.under_way += 1;
        let tries = with.breaker > 0 && server.breaker.0.open.is_some();
        if tries {
            (server.breaker.0.open, server.breaker.0.half) = (Some(now + with.open), true);
        }
        tries
    }
    /// Counts a request as no longer in flight.
    pub fn done(&mut self, id: NodeId) {
        if let Some(place) = self.place(id) {
            self.servers[place].under_way = self.servers[place].under_way.saturating_sub(1);
        }
    }

    /// Updates a server's latency estimate with a response time or a timeout.
    pub fn took(&mut self, with: &Choosing, id: NodeId, now: Time, span: Micros) {
        let Some(place) = self.place(id) else { return };
        let (latency, at) = self.servers[place].latency.0;
        let kept = decay_factor(now.since(at), with.decay);
        let mixed = (u128::from(latency.0) * kept + u128::from(span.0) * ((1 << 32) - kept)) >> 32;
        self.servers[place].latency = Later((span.max(Micros(mixed as u64)), now));
    }

    /// Reports a success or failure to a server's circuit breaker, and returns any resulting transition.
    pub fn judge(&mut self, with: &Choosing, id: NodeId, now: Time, succeeded: bool) -> Option<Turned> {
        let place = self.place(id).filter(|_| with.breaker > 0)?;
        let breaker = &mut self.servers[place].breaker.0;
        if succeeded {
            // A late response to a request from before the breaker opened says nothing about the server now.
            if breaker.open.is_some() && !breaker.half {
                return None;
            }
            let was = std::mem::take(breaker);
            return was.open.map(|_| Turned::Closed);
        }
        breaker.failures = breaker.failures.saturating_add(1);
        if breaker.open.is_some() && !breaker.half || breaker.failures < with.breaker {
            return None;
        }
        (breaker.open, breaker.half) = (Some(now + with.open), false);
        Some(Turned::Open(breaker.failures))
    }

    /// Describes a server's circuit breaker, unless it is closed.
    pub(crate) fn breaker_state(&self, id: NodeId) -> Option<&'static str> {
        let breaker = &self.servers[self.place(id)?].breaker.0;
        breaker.open.map(|_| if breaker.half { "half-open" } else { "breaker open" })
    }

    /// Returns whether a server's breaker awaits the result of its trial request.
    pub(crate) fn is_half_open(&self, id: NodeId) -> bool {
        self.place(id).is_some_and(|place| self.servers[place].breaker.0.half)
    }

    /// Returns the number of breakers that are open or half-open.
    pub fn open(&self) -> usize {
        self.servers.iter().filter(|server| server.breaker.0.open.is_some()).count()
    }

    /// Returns whether any eligible server can take a request.
    pub fn may(&self, rule: Rule<'_>, now: Time) -> bool {
        self.servers.iter().any(|server| rule.has(server) && server.may(rule.with, now))
    }
    /// Returns whether some eligible server has a full window, so that a response will free a slot.
    pub fn is_full(&self, rule: Rule<'_>) -> bool {
        self.servers.iter().any(|server| rule.has(server) && !server.has_room(rule.with))
    }

    /// Chooses a server for `key`, always consuming one random number. Servers with an open breaker or a full window
    /// are never chosen. Those in `but` are chosen only if no other is available.
    pub fn choose(&mut self, rule: Rule<'_>, key: u64, but: &[NodeId], now: Time, rng: &mut Stream) -> Option<NodeId> {
        let mut rng = rng.fork();
        let may = |server: &Server| rule.has(server) && server.may(rule.with, now);
        let may: Vec<usize> = (0..self.servers.len()).filter(|place| may(&self.servers[*place])).collect();
        let free: Vec<usize> = may.iter().copied().filter(|place| !but.contains(&self.servers[*place].id)).collect();
        let free = if free.is_empty() { may } else { free };
        let count = free.len();
        if count == 0 {
            return None;
        }
        let least = |drawn: &[usize]| drawn.iter().copied().min_by_key(|place| self.servers[*place].under_way);
        let place = match rule.policy {
            Policy::RoundRobin => {
                self.turn = self.turn.wrapping_add(1);
                free[(self.turn - 1) % count]
            }
            Policy::Random => free[rng.below(count as u64) as usize],
            Policy::LeastConnections => {
                // Start at a random offset to break ties evenly.
                let from = rng.below(count as u64) as usize;
                least(&[&free[from..], &free[..from]].concat())?
            }
            Policy::Choices => least(&distinct(free, rule.with.choices, &mut rng))?,
            Policy::PeakEwma => {
                let drawn = distinct(free, rule.with.choices, &mut rng);
                drawn.into_iter().min_by_key(|place| self.servers[*place].load(rule.with.decay, now))?
            }
            Policy::Weighted => self.smooth(&free)?,
            Policy::BoundedHash => {
                self.turn_ring(rule.with.virtual_nodes);
                let has = |place: usize| u64::from(self.servers[place].under_way);
                let all: u64 = free.iter().map(|place| has(*place)).sum();
                let full = capacity(u64::from(rule.with.bound) * 10, all + 1, count as u64);
                let load = |node| self.place(node).filter(|place| free.contains(place)).map_or(full, has);
                let owner = self.ring.owner_below(key, full, &load);
                owner.and_then(|owner| self.place(owner)).unwrap_or(free[rng.below(count as u64) as usize])
            }
            Policy::ConsistentHash => {
                self.turn_ring(rule.with.virtual_nodes);
                let owner = self.ring.owner(key).filter(|owner| !but.contains(owner));
                let owner = owner.and_then(|owner| self.place(owner)).filter(|place| free.contains(place));
                owner.unwrap_or(free[rng.below(count as u64) as usize])
            }
            Policy::JumpHash => free[jump(key, count as u64) as usize],
            Policy::WeightedRandom => {
                let weight = |place: &usize| u64::from(self.servers[*place].weight);
                let mut left = rng.below(free.iter().map(weight).sum::<u64>().max(1));
                let hit = |place: &usize| {
                    let hit = left < weight(place);
                    left = left.saturating_sub(weight(place));
                    hit
                };
                free.iter().copied().find(hit).unwrap_or(free[0])
            }
            Policy::Remainder => free[(mixed(key) % count as u64) as usize],
        };
        Some(self.servers[place].id)
    }

    /// Builds the hash ring if it is missing or outdated. Returns whether a nonempty ring was built.
    pub fn turn_ring(&mut self, virtual_nodes: u32) -> bool {
        if self.ring != Ring::default() && self.ring_for == virtual_nodes {
            return false;
        }
        let servers: Vec<NodeId> = self.servers().collect();
        (self.ring, self.ring_for) = (Ring::new(&servers, virtual_nodes), virtual_nodes);
        !servers.is_empty()
    }

    /// Smooth weighted round-robin: each server gains its weight, and the one with the most credit pays the total.
    fn smooth(&mut self, free: &[usize]) -> Option<usize> {
        let total: i64 = free.iter().map(|place| i64::from(self.servers[*place].weight)).sum();
        for place in free {
            self.servers[*place].credit += i64::from(self.servers[*place].weight);
        }
        let best = free.iter().copied().max_by_key(|place| (self.servers[*place].credit, std::cmp::Reverse(*place)))?;
        self.servers[best].credit -= total;
        Some(best)
    }
}

/// Samples `few` elements without replacement (a partial Fisher-Yates shuffle).
fn distinct(mut all: Vec<usize>, few: u32, rng: &mut Stream) -> Vec<usize> {
    let few = (few.clamp(1, MAX_CHOICES) as usize).min(all.len());
    for place in 0..few {
        let other = place + rng.below((all.len() - place) as u64) as usize;
        all.swap(place, other);
    }
    all.truncate(few);
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Choice, Purpose};

    fn chooser(count: u32) -> (Chooser, Stream) {
        let mut chooser = Chooser::default();
        assert!(chooser.know((1..=count).map(NodeId)));
        assert!(!chooser.know((1..=count).map(NodeId)));
        (chooser, Stream::new(3, Purpose::Faults))
    }

    fn with() -> Choosing {
        Choosing { virtual_nodes: 20, ..Choosing::default() }
    }

    /// Chooses two hours into the run.
    fn choose(chooser: &mut Chooser, policy: Policy, key: u64, but: &[NodeId], rng: &mut Stream) -> Option<NodeId> {
        chooser.choose(Rule { policy, with: &with(), among: &[] }, key, but, secs(7200), rng)
    }

    fn secs(seconds: u64) -> Time {
        Time(seconds * 1_000_000)
    }

    #[test]
    fn every_policy_consumes_one_random_number_and_honors_exclusions() {
        for policy in Policy::ALL {
            let (mut chooser, mut rng) = chooser(3);
            let mut drawn = rng.clone();
            for key in 0..50 {
                let chosen = choose(&mut chooser, *policy, key, &[NodeId(2)], &mut rng).unwrap();
                assert_ne!(chosen, NodeId(2), "{policy:?}");
                drawn.bits();
            }
            assert_eq!(rng, drawn, "{policy:?}");
            let all = [1, 2, 3].map(NodeId);
            assert!(choose(&mut chooser, *policy, 0, &all, &mut rng).is_some(), "falls back to an avoided server");
            assert_eq!(choose(&mut Chooser::default(), *policy, 0, &[], &mut rng), None);
        }
    }

    #[test]
    fn smooth_weighted_round_robin_mixes() {
        // nginx's own example: weights 5, 1, 1 give a a b a c a a.
        let (mut chooser, mut rng) = chooser(3);
        chooser.weigh(NodeId(1), 5);
        let order: Vec<u32> =
            (0..14).map(|_| choose(&mut chooser, Policy::Weighted, 0, &[], &mut rng).unwrap().0).collect();
        assert_eq!(order, [1, 1, 2, 1, 3, 1, 1, 1, 1, 2, 1, 3, 1, 1]);
    }

    #[test]
    fn weighted_random_follows_the_weights() {
        let (mut chooser, mut rng) = chooser(3);
        chooser.weigh(NodeId(2), 7);
        chooser.weigh(NodeId(3), 2);
        let mut counts = [0_i32; 3];
        for _ in 0..10_000 {
            let chosen = choose(&mut chooser, Policy::WeightedRandom, 0, &[], &mut rng).expect("a server is available");
            counts[chosen.0 as usize - 1] += 1;
        }
        // Four standard deviations are at most 184.
        assert!(counts.iter().zip([1_000, 7_000, 2_000]).all(|(one, other)| (one - other).abs() < 184), "{counts:?}");
    }

    #[test]
    fn choices_are_distinct_and_take_the_less_busy() {
        let (mut chooser, mut rng) = chooser(2);
        chooser.sent(&with(), NodeId(1), Time::ZERO);
        // Sampling 2 of 2 without replacement always finds the idle server.
        assert!((0..40).all(|_| choose(&mut chooser, Policy::Choices, 0, &[], &mut rng) == Some(NodeId(2))));
        chooser.done(NodeId(1));
        let ones =
            (0..1000).filter(|_| choose(&mut chooser, Policy::Choices, 0, &[], &mut rng) == Some(NodeId(1))).count();
        // A tie; the tolerance is five standard deviations.
        assert!(ones.abs_diff(500) < 80, "{ones}");
    }

    #[test]
    fn a_hot_key_stays_with_its_owner_until_that_one_is_full_and_nobody_passes_the_bound() {
        let (mut chooser, mut rng) = chooser(4);
        let mut counts = [0_u64; 4];
        let mut first = None;
        for asked in 1..=400_u64 {
            // 3 of 4 requests use the same key, and none completes.
            let key = if asked % 4 == 0 { asked } else { 7 };
            let chosen = choose(&mut chooser, Policy::BoundedHash, key, &[], &mut rng).unwrap();
            first = first.or(Some(chosen).filter(|_| key == 7));
            chooser.sent(&with(), chosen, Time::ZERO);
            counts[chosen.0 as usize - 1] += 1;
            let most = (asked * 125).div_ceil(400);
            assert!(counts.iter().all(|count| *count <= most), "{counts:?} after {asked}");
        }
        let owner = first.expect("the hot key was requested").0 as usize - 1;
        assert_eq!(counts[owner], 125, "the owner is at the bound");
        // Once all requests complete, the key returns to its owner.
        for server in 1..=4 {
            (0..400).for_each(|_| chooser.done(NodeId(server)));
        }
        assert_eq!(choose(&mut chooser, Policy::BoundedHash, 7, &[], &mut rng), first);
    }

    #[test]
    fn remaining_servers_keep_their_state() {
        let (mut chooser, _) = chooser(3);
        chooser.sent(&with(), NodeId(2), Time::ZERO);
        assert!(chooser.know([2, 4].into_iter().map(NodeId)));
        assert_eq!((chooser.under_way(NodeId(2)), chooser.under_way(NodeId(4)), chooser.len()), (1, 0, 2));
    }

    /// Returns how often each server is chosen when each request completes long before the next.
    fn shares(policy: Policy, latencies: &[u64]) -> Vec<usize> {
        let (mut chooser, mut rng) = chooser(latencies.len() as u32);
        let with = with();
        let mut shares = vec![0; latencies.len()];
        for second in 1..=1000 {
            let chosen =
                chooser.choose(Rule { policy, with: &with, among: &[] }, second, &[], secs(second), &mut rng).unwrap();
            let place = chosen.0 as usize - 1;
            chooser.sent(&with, chosen, secs(second));
            chooser.done(chosen);
            chooser.took(&with, chosen, secs(second), Micros::ms(latencies[place]));
            shares[place] += 1;
        }
        shares
    }

    #[test]
    fn peak_ewma_spares_a_slow_server_and_does_not_forget_it() {
        // No server is ever busy, so counting requests in flight gives each a third, within four standard deviations.
        let blind = shares(Policy::Choices, &[10, 10, 500]);
        assert!(blind.iter().all(|share| share.abs_diff(333) < 60), "{blind:?}");
        // With 2 of 3 sampled, the slow server wins only after its estimate has decayed below 1/50. That takes
        // ln 50 = 3.9 decay periods of 10 s, so it happens at most 26 times in 1000 s.
        let [fast, other, slow] = shares(Policy::PeakEwma, &[10, 10, 500])[..] else { panic!() };
        assert!((5..=26).contains(&slow), "{slow}");
        assert!(fast.abs_diff(other) < 150, "{fast} and {other}");
    }

    #[test]
    fn a_peak_counts_at_once_and_fades() {
        let (mut chooser, _) = chooser(1);
        let with = with();
        let known = |chooser: &Chooser| chooser.servers[0].latency.0.0.0;
        chooser.took(&with, NodeId(1), secs(1), Micros::ms(10));
        chooser.took(&with, NodeId(1), secs(1), Micros::ms(200));
        assert_eq!(known(&chooser), 200_000);
        // One decay later: 200/e + 10 (1 − 1/e) = 79.9 ms.
        chooser.took(&with, NodeId(1), secs(11), Micros::ms(10));
        assert!(known(&chooser).abs_diff(79_897) < 2, "{}", known(&chooser));
        // Two requests in flight triple the cost. After ten decay periods, the estimate is nearly zero.
        chooser.sent(&with, NodeId(1), secs(11));
        chooser.sent(&with, NodeId(1), secs(11));
        assert_eq!(chooser.servers[0].load(with.decay, secs(11)), 3 * u128::from(known(&chooser)));
        assert!(chooser.servers[0].load(with.decay, secs(111)) < 12);
        assert!(Server { under_way: 1, ..Server::new(NodeId(7)) }.load(with.decay, secs(1)) > 1 << 60, "no estimate yet");
    }

    #[test]
    fn a_breaker_opens_lets_one_try_and_closes() {
        let (mut chooser, mut rng) = chooser(1);
        let with = Choosing { breaker: 3, ..with() };
        let rule = Rule { policy: Policy::Random, with: &with, among: &[] };
        let only = NodeId(1);
        let mut asks = |chooser: &mut Chooser, now: Time| chooser.choose(rule, 0, &[], now, &mut rng) == Some(only);
        for succeeded in [false, false, true, false, false] {
            assert_eq!(chooser.judge(&with, only, secs(1), succeeded), None, "only consecutive failures count");
        }
        assert!(asks(&mut chooser, secs(1)));
        assert_eq!(chooser.judge(&with, only, secs(1), false), Some(Turned::Open(3)));
        assert_eq!(chooser.judge(&with, only, secs(2), false), None, "a late failure changes nothing");
        assert!(!asks(&mut chooser, secs(5)) && chooser.open() == 1);
        // Half-open: exactly one trial request is allowed.
        assert!(asks(&mut chooser, secs(6)));
        assert!(chooser.sent(&with, only, secs(6)));
        assert!(!asks(&mut chooser, secs(6)));
        assert_eq!(chooser.judge(&with, only, secs(7), false), Some(Turned::Open(5)));
        assert!(!asks(&mut chooser, secs(11)) && asks(&mut chooser, secs(12)));
        chooser.sent(&with, only, secs(12));
        assert_eq!(chooser.judge(&with, only, secs(12), true), Some(Turned::Closed));
        assert!(asks(&mut chooser, secs(12)) && chooser.open() == 0);
        assert!(!chooser.sent(&with, only, secs(12)));
    }

    #[test]
    fn no_policy_asks_beyond_the_window_or_an_open_breaker() {
        let with = Choosing { breaker: 1, window: 2, ..with() };
        for policy in Policy::ALL {
            let (mut chooser, mut rng) = chooser(3);
            let rule = Rule { policy: *policy, with: &with, among: &[] };
            chooser.judge(&with, NodeId(1), secs(1), false);
            for key in 0..4 {
                let chosen = chooser.choose(rule, key, &[], secs(1), &mut rng).unwrap();
                assert!(chooser.may(rule, secs(1)));
                chooser.sent(&with, chosen, secs(1));
            }
            assert!(chooser.is_full(rule) && !chooser.may(rule, secs(1)));
            assert_eq!(chooser.choose(rule, 9, &[], secs(1), &mut rng), None, "{policy:?}");
            assert_eq!([1, 2, 3].map(|id| chooser.under_way(NodeId(id))), [0, 2, 2], "{policy:?}");
            // With `among`, the capacity of other servers does not matter.
            chooser.done(NodeId(2));
            let mut among = |chooser: &mut Chooser, id| {
                chooser.choose(Rule { among: &[NodeId(id)], ..rule }, 9, &[NodeId(2)], secs(1), &mut rng)
            };
            assert_eq!([3, 2].map(|id| among(&mut chooser, id)), [None, Some(NodeId(2))], "{policy:?}");
        }
    }
}
