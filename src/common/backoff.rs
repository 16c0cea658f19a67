//! Exponential backoff with jitter. The maximum delay doubles with each failure, up to a cap (as in Ethernet, Metcalfe
//! and Boggs 1976). Jitter keeps clients that failed together from retrying together (Brooker, "Exponential Backoff and
//! Jitter", AWS Architecture Blog, 2015).

use crate::sim::{Micros, Stream};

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
    /// Returns the maximum delay before retry number `tries`, counted from zero.
    pub fn ceiling(&self, tries: u32) -> Micros {
        let doubled = u128::from(self.base.0) << tries.min(40);
        Micros(doubled.min(u128::from(self.cap.0)) as u64)
    }

    /// Samples the delay before retry number `tries` with full jitter, consuming one random number.
    pub fn pause(&self, tries: u32, rng: &mut Stream) -> Micros {
        Micros(rng.below(self.ceiling(tries).0.saturating_add(1)))
    }

    /// Samples the delay after failure number `tries`, given the `previous` delay. Always consumes one random number.
    pub fn wait(&self, jitter: Jitter, tries: u32, previous: Micros, rng: &mut Stream) -> Micros {
        let ceiling = self.ceiling(tries).0;
        let bits = rng.clone().bits();
        let full = self.pause(tries, rng);
        // Uniform in `0..=width`, from the same random number.
        let evenly = |width: u64| ((u128::from(bits) * (u128::from(width) + 1)) >> 64) as u64;
        match jitter {
            Jitter::None => Micros::ZERO,
            Jitter::Constant => self.base,
            Jitter::Exponential => Micros(ceiling),
            Jitter::Equal => Micros(ceiling / 2 + evenly(ceiling / 2)),
            Jitter::Full => full,
            Jitter::Decorrelated => {
                let most = previous.0.max(self.base.0).saturating_mul(3);
                Micros((self.base.0 + evenly(most - self.base.0)).min(self.cap.0))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Choice, Purpose};

    const DEFAULT: Backoff = Backoff { base: Micros::ms(100), cap: Micros::secs(2) };

    #[test]
    fn the_ceiling_doubles_up_to_the_cap_and_never_overflows() {
        let ceilings: Vec<u64> = (0..7).map(|tries| DEFAULT.ceiling(tries).0 / 1000).collect();
        assert_eq!(ceilings, [100, 200, 400, 800, 1600, 2000, 2000]);
        assert_eq!(DEFAULT.ceiling(u32::MAX), Micros::secs(2));
    }

    #[test]
    fn pauses_are_spread_over_the_whole_range() {
        let mut rng = Stream::new(5, Purpose::Faults);
        for tries in 0..8 {
            let ceiling = DEFAULT.ceiling(tries).0;
            let mut pauses: Vec<u64> = (0..2000).map(|_| DEFAULT.pause(tries, &mut rng).0).collect();
            pauses.sort_unstable();
            assert!(pauses[0] < ceiling / 50 && pauses[1999] > ceiling / 50 * 49 && pauses[1999] <= ceiling);
            assert!((pauses[1000] as f64 / ceiling as f64 - 0.5).abs() < 0.06);
        }
    }

    #[test]
    fn every_jitter_has_its_range_and_takes_one_draw() {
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
        for (jitter, least, mean, greatest) in expected {
            let mut rng = Stream::new(9, Purpose::Faults);
            let mut drawn = rng.clone();
            let waits: Vec<u64> =
                (0..4000).map(|_| DEFAULT.wait(jitter, 2, Micros::ms(300), &mut rng).0 / 1000).collect();
            (0..4000).for_each(|_| _ = drawn.bits());
            assert_eq!(rng, drawn, "{jitter:?} consumes one random number");
            assert!(waits.iter().all(|wait| (least..=greatest).contains(wait)), "{jitter:?}");
            // Three standard errors of the widest are 11 ms.
            assert!((waits.iter().sum::<u64>() / 4000).abs_diff(mean) < 12, "{jitter:?}");
        }
        let mut rng = Stream::new(1, Purpose::Faults);
        assert!(DEFAULT.wait(Jitter::Decorrelated, 0, Micros(u64::MAX), &mut rng) <= DEFAULT.cap);
    }
}
