//! A token bucket, which limits the average rate and the burst size. Turner describes it as a counting leaky bucket
//! ("New directions in communications", IEEE Communications 1986).

use crate::sim::Time;

/// The fixed-point scale of a bucket's level.
const UNITS_PER_TOKEN: u64 = 1_000_000_000;

/// A token bucket, empty by default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct TokenBucket {
    /// Billionths of a token.
    level: u64,
    /// The time of the last refill.
    refilled_at: Time,
}

impl TokenBucket {
    /// Creates a bucket that holds `tokens` tokens.
    pub fn full(tokens: u64, now: Time) -> TokenBucket {
        TokenBucket { level: tokens.saturating_mul(UNITS_PER_TOKEN), refilled_at: now }
    }

    /// Refills up to `now`. The rate (per second) and the capacity are in thousandths of a token. The capacity is at
    /// least one token.
    pub fn refill(&mut self, now: Time, rate: u64, capacity: u64) {
        let gained = now.since(self.refilled_at).0.saturating_mul(rate);
        self.refilled_at = now;
        self.level = self.level.saturating_add(gained).min(UNITS_PER_TOKEN.max(capacity.saturating_mul(1_000_000)));
    }

    /// Adds thousandths of a token.
    pub fn deposit(&mut self, thousandths: u64) {
        self.level = self.level.saturating_add(thousandths.saturating_mul(1_000_000));
    }

    /// Takes a token, if there is one.
    pub fn take(&mut self) -> bool {
        let enough = self.level >= UNITS_PER_TOKEN;
        self.level -= if enough { UNITS_PER_TOKEN } else { 0 };
        enough
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts the requests admitted when one arrives every millisecond, at 2 tokens per second with a burst of 5.
    fn count_admitted(seconds: u64) -> u64 {
        let mut bucket = TokenBucket::full(5, Time::ZERO);
        let try_admit = |now: u64| {
            bucket.refill(Time(now * 1_000), 2_000, 5_000);
            u64::from(bucket.take())
        };
        (0..=seconds * 1_000).map(try_admit).sum::<u64>()
    }

    #[test]
    fn admits_burst_plus_rate_times_duration() {
        for seconds in [1, 7, 100] {
            assert_eq!(count_admitted(seconds), 5 + 2 * seconds);
        }
    }

    #[test]
    fn capacity_caps_refills_and_is_at_least_one() {
        let mut bucket = TokenBucket::full(3, Time::ZERO);
        bucket.refill(Time(3_600_000_000), 1_000, 3_000);
        assert_eq!((0..5).filter(|_| bucket.take()).count(), 3);
        bucket.refill(Time(7_200_000_000), 1, 0);
        assert!(bucket.take() && !bucket.take());
        bucket.deposit(500);
        assert!(!bucket.take());
        bucket.deposit(500);
        assert!(bucket.take());
    }
}
