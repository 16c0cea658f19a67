//! A token bucket, which limits the average rate and the burst size. Turner describes it as a counting leaky bucket
//! ("New directions in communications", IEEE Communications 1986).

use crate::sim::Time;

/// The fixed-point scale of a bucket's level.
const ONE: u64 = 1_000_000_000;

/// A token bucket, empty by default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Bucket {
    /// Billionths of a token.
    held: u64,
    /// The time of the last refill.
    counted: Time,
}

impl Bucket {
    /// Creates a bucket that holds `tokens` tokens.
    pub fn full(tokens: u64, now: Time) -> Bucket {
        Bucket { held: tokens.saturating_mul(ONE), counted: now }
    }

    /// Refills up to `now`. The rate (per second) and the capacity are in thousandths of a token. The capacity is at
    /// least one token.
    pub fn gain(&mut self, now: Time, rate: u64, capacity: u64) {
        let gained = now.since(self.counted).0.saturating_mul(rate);
        self.counted = now;
        self.held = self.held.saturating_add(gained).min(ONE.max(capacity.saturating_mul(1_000_000)));
    }

    /// Adds thousandths of a token.
    pub fn give(&mut self, thousandths: u64) {
        self.held = self.held.saturating_add(thousandths.saturating_mul(1_000_000));
    }

    /// Takes a token, if there is one.
    pub fn take(&mut self) -> bool {
        let enough = self.held >= ONE;
        self.held -= if enough { ONE } else { 0 };
        enough
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts the requests admitted when one arrives every millisecond, at 2 tokens per second with a burst of 5.
    fn through(seconds: u64) -> u64 {
        let mut bucket = Bucket::full(5, Time::ZERO);
        let ask = |now: u64| {
            bucket.gain(Time(now * 1_000), 2_000, 5_000);
            u64::from(bucket.take())
        };
        (0..=seconds * 1_000).map(ask).sum::<u64>()
    }

    #[test]
    fn admits_burst_plus_rate_times_duration() {
        for seconds in [1, 7, 100] {
            assert_eq!(through(seconds), 5 + 2 * seconds);
        }
    }

    #[test]
    fn a_full_bucket_gains_nothing_and_there_is_room_for_one() {
        let mut bucket = Bucket::full(3, Time::ZERO);
        bucket.gain(Time(3_600_000_000), 1_000, 3_000);
        assert_eq!((0..5).filter(|_| bucket.take()).count(), 3);
        bucket.gain(Time(7_200_000_000), 1, 0);
        assert!(bucket.take() && !bucket.take());
        bucket.give(500);
        assert!(!bucket.take());
        bucket.give(500);
        assert!(bucket.take());
    }
}
