//! Exponential backoff with jitter. The maximum delay doubles with each failure, up to a cap (as in Ethernet, Metcalfe
//! and Boggs 1976). Jitter keeps clients that failed together from retrying together (Brooker, "Exponential Backoff and
//! Jitter", AWS Architecture Blog, 2015).

use crate::sim::{Micros, RngStream};

/// The parameters of exponential backoff.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Backoff {
    /// The maximum delay before the first retry.
    pub base: Micros,
    /// The maximum delay before any retry.
    pub cap: Micros,
}

crate::choice! {
    /// The wait before a retry. The exponential delay doubles with each failure, from `base_backoff` to `max_backoff`.
    pub enum Jitter {
        /// Retries immediately, without backoff.
        None = "none",
        /// Waits for the base backoff before every retry.
        Constant = "constant",
        /// Doubles the wait after each failure, up to the maximum backoff, without jitter.
        Exponential = "exponential",
        /// Waits a random time between half of the exponential backoff and all of it.
        Equal = "equal",
        /// Waits a random time between 0 and the exponential backoff.
        Full = "full",
        /// Waits a random time between the base backoff and 3 times the previous wait, up to the maximum backoff.
        Decorrelated = "decorrelated",
    }
}

impl Backoff {
    /// Returns the maximum delay before retry number `attempt`, counted from zero.
    pub fn ceiling(&self, attempt: u32) -> Micros {
        let doubled = u128::from(self.base.0) << attempt.min(40);
        Micros(doubled.min(u128::from(self.cap.0)) as u64)
    }

    /// Samples the delay before retry number `attempt` with full jitter, consuming one random number.
    pub fn full_jitter(&self, attempt: u32, rng: &mut RngStream) -> Micros {
        Micros(rng.below(self.ceiling(attempt).0.saturating_add(1)))
    }

    /// Samples the delay after failure number `attempt`, given the `previous` delay. Always consumes one random number.
    pub fn delay(&self, jitter: Jitter, attempt: u32, previous: Micros, rng: &mut RngStream) -> Micros {
        let ceiling = self.ceiling(attempt).0;
        let bits = rng.clone().bits();
        let full = self.full_jitter(attempt, rng);
        // Uniform in `0..=width`, from the same random number.
        let uniform = |width: u64| ((u128::from(bits) * (u128::from(width) + 1)) >> 64) as u64;
        match jitter {
            Jitter::None => Micros::ZERO,
            Jitter::Constant => self.base,
            Jitter::Exponential => Micros(ceiling),
            Jitter::Equal => Micros(ceiling / 2 + uniform(ceiling / 2)),
            Jitter::Full => full,
            Jitter::Decorrelated => {
                let max = previous.0.max(self.base.0).saturating_mul(3);
                Micros((self.base.0 + uniform(max - self.base.0)).min(self.cap.0))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Choice, RngPurpose};

    const DEFAULT: Backoff = Backoff { base: Micros::ms(100), cap: Micros::secs(2) };

    #[test]
    fn the_ceiling_doubles_up_to_the_cap_and_never_overflows() {
        let ceilings: Vec<u64> = (0..7).map(|attempt| DEFAULT.ceiling(attempt).0 / 1000).collect();
        assert_eq!(ceilings, [100, 200, 400, 800, 1600, 2000, 2000]);
        assert_eq!(DEFAULT.ceiling(u32::MAX), Micros::secs(2));
    }

    #[test]
    fn full_jitter_is_uniform() {
        let mut rng = RngStream::new(5, RngPurpose::Faults);
        for attempt in 0..8 {
            let ceiling = DEFAULT.ceiling(attempt).0;
            let mut delays: Vec<u64> = (0..2000).map(|_| DEFAULT.full_jitter(attempt, &mut rng).0).collect();
            delays.sort_unstable();
            assert!(delays[0] < ceiling / 50 && delays[1999] > ceiling / 50 * 49 && delays[1999] <= ceiling);
            assert!((delays[1000] as f64 / ceiling as f64 - 0.5).abs() < 0.06);
        }
    }

    #[test]
    fn each_jitter_stays_in_range_and_uses_one_random_number() {
        // The min, mean and max in milliseconds, after two failures and a previous delay of 300 ms.
        let expected = [
            (Jitter::None, 0, 0, 0),
            (Jitter::Constant, 100, 100, 100),
            (Jitter::Exponential, 400, 400, 400),
            (Jitter::Equal, 200, 300, 400),
            (Jitter::Full, 0, 200, 400),
            (Jitter::Decorrelated, 100, 500, 900),
        ];
        assert_eq!(expected.len(), Jitter::ALL.len());
        for (jitter, min, mean, max) in expected {
            let mut rng = RngStream::new(9, RngPurpose::Faults);
            let mut expected_rng = rng.clone();
            let delays: Vec<u64> =
                (0..4000).map(|_| DEFAULT.delay(jitter, 2, Micros::ms(300), &mut rng).0 / 1000).collect();
            (0..4000).for_each(|_| _ = expected_rng.bits());
            assert_eq!(rng, expected_rng, "{jitter:?} consumes one random number");
            assert!(delays.iter().all(|delay| (min..=max).contains(delay)), "{jitter:?}");
            // Three standard errors of the widest are 11 ms.
            assert!((delays.iter().sum::<u64>() / 4000).abs_diff(mean) < 12, "{jitter:?}");
        }
        let mut rng = RngStream::new(1, RngPurpose::Faults);
        assert!(DEFAULT.delay(Jitter::Decorrelated, 0, Micros(u64::MAX), &mut rng) <= DEFAULT.cap);
    }
}
