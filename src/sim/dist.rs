//! Probability distributions for durations. Sampling uses `libm`, because the standard library's logarithm and
//! exponential differ in their last bits between native code and wasm.

use std::rc::Rc;

use super::{Micros, PlainNumber, RngStream};

/// The maximum number of quantiles in an empirical distribution. Exceeding it is an error.
pub const MAX_QUANTILES: usize = 256;

/// A distribution of durations. Sampling any distribution consumes exactly two random numbers, so changing a parameter
/// does not shift the rest of the stream.
#[derive(Clone, Debug, PartialEq)]
pub enum Dist {
    Constant(Micros),
    Uniform {
        min: Micros,
        max: Micros,
    },
    Exponential {
        mean: Micros,
    },
    /// Specified by two percentiles instead of μ and σ.
    Lognormal {
        /// The 50th percentile.
        median: Micros,
        /// The 99th percentile; not below the median.
        p99: Micros,
    },
    /// Evenly spaced quantiles from the minimum to the maximum, with linear interpolation. There must be 2 to
    /// [`MAX_QUANTILES`] of them, in nondecreasing order.
    Empirical(Rc<[Micros]>),
    /// A sum of exponential phases: 1 phase is exponential, and many are nearly constant.
    Erlang {
        /// How many phases; 1 to `MAX_ERLANG_SHAPE`.
        shape: u32,
        /// The mean of the sum.
        mean: Micros,
    },
    /// A mixture of a frequent short and a rare long exponential, with balanced means: each contributes half the mean.
    Hyperexponential {
        mean: Micros,
        /// The squared coefficient of variation; from 1, which is exponential.
        cv2: f64,
    },
    /// A power law, P(X > x) = (min/x)^shape, truncated and renormalized at `max` if that is given.
    Pareto {
        min: Micros,
        /// The exponent: the smaller, the heavier the tail; up to 1 the mean is infinite without `max`.
        shape: f64,
        max: Option<Micros>,
    },
    /// P(X > x) = exp(−(x/scale)^shape): below 1 heavier than exponential, above 1 lighter.
    Weibull {
        /// The 63rd percentile.
        scale: Micros,
        /// The exponent.
        shape: f64,
    },
    /// A folded normal distribution: a negative sample is replaced by its absolute value.
    Normal {
        mean: Micros,
        /// The standard deviation.
        sd: Micros,
    },
    /// A weighted mixture, such as "10 ms, but 1 s for 1% of samples". The weights need not sum to 1.
    Mixture(Rc<[(f64, Dist)]>),
    /// A distribution plus a constant.
    Shifted {
        /// The constant offset.
        by: Micros,
        /// The underlying distribution.
        law: Rc<Dist>,
    },
}

/// The maximum number of Erlang phases. Exceeding it is an error.
pub const MAX_ERLANG_SHAPE: u32 = 1_000;
/// The maximum number of distributions in a mixture. Exceeding it is an error.
pub const MAX_MIXTURE_PARTS: usize = 32;
/// The maximum nesting depth of distributions. Exceeding it is an error.
const MAX_NESTING: u32 = 4;

/// The standard normal's 99th percentile.
const Z99: f64 = 2.326_347_874_040_841;

impl Default for Dist {
    fn default() -> Dist {
        Dist::Constant(Micros::ZERO)
    }
}

impl Dist {
    /// Returns a sample, consuming two random numbers.
    #[inline]
    pub fn sample(&self, rng: &mut RngStream) -> Micros {
        match *self {
            Dist::Exponential { mean } => {
                let (u, _) = (rng.unit(), rng.bits());
                Micros::from_f64(-libm::log(1.0 - u) * mean.0 as f64)
            }
            _ => self.sample_slow(rng),
        }
    }

    /// Samples every distribution except the exponential, whose code is short enough to inline.
    #[inline(never)]
    fn sample_slow(&self, rng: &mut RngStream) -> Micros {
        if let Dist::Erlang { .. } | Dist::Hyperexponential { .. } | Dist::Mixture(_) | Dist::Shifted { .. } = self {
            return self.sample_compound(rng);
        }
        let (u, v) = (rng.unit(), rng.unit());
        match *self {
            Dist::Constant(duration) => duration,
            Dist::Uniform { min, max } => Micros::from_f64(min.0 as f64 + u * (max.0 as f64 - min.0 as f64)),
            Dist::Lognormal { median, p99 } => {
                if median.0 == 0 {
                    return Micros::ZERO;
                }
                let sigma = libm::log(p99.0.max(median.0) as f64 / median.0 as f64) / Z99;
                Micros::from_f64(median.0 as f64 * libm::exp(sigma * normal(u, v)))
            }
            Dist::Empirical(ref quantiles) => quantile(quantiles, u),
            Dist::Pareto { min, shape, max } => {
                let tail_mass = max.map_or(0.0, |max| libm::pow(min.0 as f64 / max.0.max(1) as f64, shape));
                Micros::from_f64(min.0 as f64 * libm::pow(1.0 - u * (1.0 - tail_mass), -1.0 / shape))
            }
            Dist::Weibull { scale, shape } => {
                Micros::from_f64(scale.0 as f64 * libm::pow(-libm::log(1.0 - u), 1.0 / shape))
            }
            Dist::Normal { mean, sd } => Micros::from_f64(libm::fabs(mean.0 as f64 + sd.0 as f64 * normal(u, v))),
            _ => Micros::ZERO,
        }
    }

    /// Samples a compound distribution, using one random number directly and the other to fork a stream.
    fn sample_compound(&self, rng: &mut RngStream) -> Micros {
        let (u, mut forked) = (rng.unit(), rng.fork());
        let exponential = |u: f64| -libm::log(1.0 - u);
        match self {
            Dist::Erlang { shape, mean } => {
                let phases: f64 = (0..*shape).map(|_| exponential(forked.unit())).sum();
                Micros::from_f64(phases * mean.0 as f64 / f64::from(*shape))
            }
            Dist::Hyperexponential { mean, cv2 } => {
                let p_short = short_branch_probability(*cv2);
                let share = if forked.unit() < p_short { p_short } else { 1.0 - p_short };
                Micros::from_f64(exponential(u) * mean.0 as f64 / (2.0 * share))
            }
            Dist::Mixture(parts) => {
                let total_weight: f64 = parts.iter().map(|(share, _)| share).sum();
                let mut remaining = u * total_weight;
                for (share, dist) in parts.iter() {
                    remaining -= share;
                    if remaining < 0.0 {
                        return dist.sample(&mut forked);
                    }
                }
                // Reached only through rounding error.
                parts.last().map_or(Micros::ZERO, |(_, dist)| dist.sample(&mut forked))
            }
            Dist::Shifted { by, law: dist } => *by + dist.sample(&mut forked),
            _ => Micros::ZERO,
        }
    }

    /// Returns the median, for layout and labels. It is approximate for some distributions.
    pub fn median(&self) -> Micros {
        match *self {
            Dist::Constant(duration) => duration,
            Dist::Uniform { min, max } => Micros((min.0 + max.0) / 2),
            Dist::Exponential { mean } => Micros::from_f64(mean.0 as f64 * std::f64::consts::LN_2),
            Dist::Lognormal { median, .. } => median,
            Dist::Empirical(ref quantiles) => quantile(quantiles, 0.5),
            // The Wilson-Hilferty approximation.
            Dist::Erlang { shape, mean } => {
                let cube_root = 1.0 - 1.0 / (9.0 * f64::from(shape));
                Micros::from_f64(mean.0 as f64 * cube_root * cube_root * cube_root)
            }
            // The median of the frequent branch.
            Dist::Hyperexponential { mean, cv2 } => {
                let p_short = short_branch_probability(cv2);
                Micros::from_f64(mean.0 as f64 / (2.0 * p_short) * std::f64::consts::LN_2)
            }
            Dist::Pareto { min, shape, max } => {
                let median = Micros::from_f64(min.0 as f64 * libm::pow(2.0, 1.0 / shape));
                max.map_or(median, |max| median.min(max))
            }
            Dist::Weibull { scale, shape } => {
                Micros::from_f64(scale.0 as f64 * libm::pow(std::f64::consts::LN_2, 1.0 / shape))
            }
            Dist::Normal { mean, .. } => mean,
            // The median of the part with the largest weight.
            Dist::Mixture(ref parts) => {
                let heaviest = parts.iter().reduce(|heaviest, part| if part.0 > heaviest.0 { part } else { heaviest });
                heaviest.map_or(Micros::ZERO, |(_, dist)| dist.median())
            }
            Dist::Shifted { by, law: ref dist } => by + dist.median(),
        }
    }

    /// Validates the parameters.
    ///
    /// # Errors
    /// Fails for parameters that are out of range or inconsistent, such as a p99 below the median.
    pub fn check(&self) -> Result<(), String> {
        match *self {
            Dist::Uniform { min, max } if max < min => Err(tr!("max ({max}) is below min ({min})")),
            Dist::Lognormal { median, p99 } if p99 < median => Err(tr!("p99 ({p99}) is below the median ({median})")),
            Dist::Lognormal { median: Micros(0), p99 } if p99.0 > 0 => {
                Err("a lognormal distribution needs a median above zero".to_owned())
            }
            Dist::Empirical(ref quantiles) if quantiles.len() < 2 || quantiles.len() > MAX_QUANTILES => {
                Err(tr!("expected 2 to {MAX_QUANTILES} quantiles, found {}", quantiles.len()))
            }
            Dist::Empirical(ref quantiles) => match quantiles.windows(2).find(|pair| pair[1] < pair[0]) {
                Some(pair) => Err(tr!("quantiles must not decrease, but {} follows {}", pair[1], pair[0])),
                None => Ok(()),
            },
            _ => self.check_nested(MAX_NESTING),
        }
    }

    fn check_nested(&self, depth_left: u32) -> Result<(), String> {
        // NaN is outside every range.
        let check_range = |name: &str, number: f64, min: f64, max: f64| {
            let message = || {
                tr!(
                    "{name}: expected a number from {} to {}, found {}",
                    PlainNumber(min),
                    PlainNumber(max),
                    PlainNumber(number)
                )
            };
            if (min..=max).contains(&number) { Ok(()) } else { Err(message()) }
        };
        let check_part = |dist: &Dist| {
            if depth_left == 0 {
                Err("distributions are nested too deeply".to_owned())
            } else {
                match dist {
                    Dist::Mixture(_) | Dist::Shifted { .. } => dist.check_nested(depth_left - 1),
                    simple => simple.check(),
                }
            }
        };
        match self {
            Dist::Erlang { shape, .. } => check_range("shape", f64::from(*shape), 1.0, f64::from(MAX_ERLANG_SHAPE)),
            Dist::Hyperexponential { cv2, .. } => check_range("cv2", *cv2, 1.0, 1e6),
            Dist::Pareto { min, max: Some(max), .. } if max < min => Err(tr!("max ({max}) is below min ({min})")),
            Dist::Pareto { shape, .. } | Dist::Weibull { shape, .. } => check_range("shape", *shape, 0.05, 100.0),
            Dist::Mixture(parts) if parts.is_empty() || parts.len() > MAX_MIXTURE_PARTS => {
                Err(tr!("expected 1 to {MAX_MIXTURE_PARTS} distributions, found {}", parts.len()))
            }
            Dist::Mixture(parts) => {
                parts.iter().try_for_each(|(share, dist)| {
                    check_range("share", *share, 0.0, 1e9).and_then(|()| check_part(dist))
                })?;
                check_range("the sum of the shares", parts.iter().map(|(share, _)| share).sum(), 1e-9, 1e12)
            }
            Dist::Shifted { law: dist, .. } => check_part(dist),
            _ => Ok(()),
        }
    }
}

/// Returns the probability of the short branch of a hyperexponential distribution with balanced means.
pub(crate) fn short_branch_probability(cv2: f64) -> f64 {
    (1.0 + ((cv2 - 1.0) / (cv2 + 1.0)).sqrt()) / 2.0
}

/// An optional distribution, as the value of a setting.
#[derive(Clone, Debug, Default, PartialEq, Hash)]
pub struct OptionalDist(pub Option<Rc<Dist>>);

impl OptionalDist {
    /// Samples the distribution if there is one. Otherwise consumes no random numbers.
    pub fn sample(&self, rng: &mut RngStream) -> Option<Micros> {
        self.0.as_ref().map(|dist| dist.sample(rng))
    }
}

/// Returns a standard normal sample (Box and Muller 1958). 1 − u is never zero.
fn normal(u: f64, v: f64) -> f64 {
    // The standard library's `sqrt` is correctly rounded, and one instruction on every platform.
    (-2.0 * libm::log(1.0 - u)).sqrt() * libm::cos(std::f64::consts::TAU * v)
}

/// Returns the `u` quantile by linear interpolation.
fn quantile(quantiles: &[Micros], u: f64) -> Micros {
    let steps = quantiles.len().saturating_sub(1);
    let position = u * steps as f64;
    // `as` rounds down.
    let floor = (position as usize).min(steps);
    let value_at = |position: usize| quantiles.get(position).map_or(0.0, |duration| duration.0 as f64);
    let (low, high) = (value_at(floor), value_at((floor + 1).min(steps)));
    Micros::from_f64(low + (position - floor as f64) * (high - low))
}

impl std::fmt::Display for Dist {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Dist::Constant(duration) => write!(f, "{duration}"),
            Dist::Uniform { min, max } => write!(f, "{min} to {max}"),
            Dist::Exponential { mean } => write!(f, "exponential, mean {mean}"),
            Dist::Lognormal { median, p99 } => write!(f, "median {median}, p99 {p99}"),
            Dist::Empirical(quantiles) => {
                let (first, last) = (quantiles.first(), quantiles.last());
                let [shortest, longest] = [first, last].map(|duration| duration.copied().unwrap_or_default());
                write!(f, "empirical, {shortest} to {longest}, median {}", self.median())
            }
            Dist::Erlang { shape, mean } => write!(f, "Erlang-{shape}, mean {mean}"),
            Dist::Hyperexponential { mean, cv2 } => {
                write!(f, "hyperexponential, mean {mean}, c² {}", PlainNumber(*cv2))
            }
            Dist::Pareto { min, shape, max } => {
                write!(f, "Pareto, from {min}, shape {}", PlainNumber(*shape))?;
                max.map_or(Ok(()), |max| write!(f, ", up to {max}"))
            }
            Dist::Weibull { scale, shape } => write!(f, "Weibull, scale {scale}, shape {}", PlainNumber(*shape)),
            Dist::Normal { mean, sd } => write!(f, "normal, mean {mean}, standard deviation {sd}"),
            Dist::Mixture(parts) => {
                for (index, (share, dist)) in parts.iter().enumerate() {
                    write!(f, "{}{} of ({dist})", if index == 0 { "" } else { ", " }, PlainNumber(*share))?;
                }
                Ok(())
            }
            Dist::Shifted { by, law: dist } => write!(f, "{by} plus {dist}"),
        }
    }
}

impl std::hash::Hash for Dist {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        let (tag, a, b) = match *self {
            Dist::Constant(duration) => (0u8, duration.0, 0),
            Dist::Uniform { min, max } => (1, min.0, max.0),
            Dist::Exponential { mean } => (2, mean.0, 0),
            Dist::Lognormal { median, p99 } => (3, median.0, p99.0),
            Dist::Empirical(ref quantiles) => return (4u8, quantiles).hash(state),
            Dist::Erlang { shape, mean } => (5, u64::from(shape), mean.0),
            Dist::Hyperexponential { mean, cv2 } => (6, mean.0, cv2.to_bits()),
            Dist::Pareto { min, shape, max } => return (7u8, min, shape.to_bits(), max).hash(state),
            Dist::Weibull { scale, shape } => (8, scale.0, shape.to_bits()),
            Dist::Normal { mean, sd } => (9, mean.0, sd.0),
            Dist::Mixture(ref parts) => {
                (10u8, parts.len()).hash(state);
                return parts.iter().for_each(|(share, dist)| (share.to_bits(), dist).hash(state));
            }
            Dist::Shifted { by, law: ref dist } => return (11u8, by, dist).hash(state),
        };
        (tag, a, b).hash(state);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::RngPurpose;

    fn samples(dist: Dist) -> Vec<u64> {
        let mut rng = RngStream::new(1, RngPurpose::Faults);
        let mut sorted: Vec<u64> = (0..100_000).map(|_| dist.sample(&mut rng).0).collect();
        sorted.sort_unstable();
        sorted
    }

    #[test]
    fn lognormal_has_its_median_and_p99() {
        let sorted = samples(Dist::Lognormal { median: Micros::ms(8), p99: Micros::ms(40) });
        // The standard error of a quantile q is √(q(1−q)/N)/f; three of them are 0.7 % at the median, 5 % at p99.
        assert!((sorted[50_000] as f64 / 8_000.0 - 1.0).abs() < 0.01);
        assert!((sorted[99_000] as f64 / 40_000.0 - 1.0).abs() < 0.05);
    }

    #[test]
    fn exponential_and_uniform_have_their_means() {
        let mean = |sorted: &[u64]| sorted.iter().sum::<u64>() as f64 / sorted.len() as f64;
        assert!((mean(&samples(Dist::Exponential { mean: Micros::ms(10) })) / 10_000.0 - 1.0).abs() < 0.01);
        let uniform = samples(Dist::Uniform { min: Micros::ms(2), max: Micros::ms(4) });
        assert!((mean(&uniform) / 3_000.0 - 1.0).abs() < 0.005);
        assert!(uniform[0] >= 2_000 && *uniform.last().unwrap() <= 4_000);
    }

    #[test]
    fn empirical_reproduces_its_quantiles() {
        let measured = [1_000, 2_000, 3_000, 4_000, 104_000].map(Micros);
        let sorted = samples(Dist::Empirical(measured.into()));
        assert!(sorted[0] >= 1_000 && *sorted.last().unwrap() <= 104_000);
        // Three standard errors of a quantile, √(q(1−q)/N)/f: 0.6 % of the quarter's width.
        for (index, quantile) in [(25_000, 2_000), (50_000, 3_000), (75_000, 4_000)] {
            assert!(sorted[index].abs_diff(quantile) < 30, "{} at {index}", sorted[index]);
        }
        // The last quarter is uniform up to the maximum.
        assert!(sorted[87_500].abs_diff(54_000) < 2_000, "{}", sorted[87_500]);
        assert_eq!(Dist::Empirical(measured.into()).median(), Micros(3_000));
        let check = |quantiles: &[u64]| Dist::Empirical(quantiles.iter().copied().map(Micros).collect()).check();
        assert_eq!(check(&[1, 1]), Ok(()));
        assert_eq!(check(&[7]).unwrap_err(), "expected 2 to 256 quantiles, found 1");
        assert!(check(&[0; 257]).is_err());
        assert_eq!(check(&[1, 9, 3]).unwrap_err(), "quantiles must not decrease, but 3us follows 9us");
    }

    #[test]
    fn distributions_have_their_theoretical_moments() {
        let secs = |n: u64| Micros::secs(n);
        let rare = [(0.99, Dist::Constant(Micros::ms(10))), (0.01, Dist::Constant(secs(1)))];
        let exponential = || Dist::Exponential { mean: secs(1) }.into();
        // Distribution, mean in seconds, variance in seconds squared.
        let expected = [
            (Dist::Erlang { shape: 2, mean: secs(1) }, 1.0, 0.5),
            (Dist::Erlang { shape: 100, mean: secs(2) }, 2.0, 0.04),
            (Dist::Hyperexponential { mean: secs(1), cv2: 4.0 }, 1.0, 4.0),
            (Dist::Hyperexponential { mean: secs(1), cv2: 1.0 }, 1.0, 1.0),
            // αm/(α−1), and αm²/((α−1)²(α−2)).
            (Dist::Pareto { min: secs(1), shape: 6.0, max: None }, 1.2, 0.06),
            // Truncated at 10 with shape 1: the mean is ln 10 / 0.9, and the variance is 10 − mean².
            (Dist::Pareto { min: secs(1), shape: 1.0, max: Some(secs(10)) }, 2.558_428, 3.454_446),
            // Shape 1/2: 2·scale, and 20·scale².
            (Dist::Weibull { scale: secs(1), shape: 0.5 }, 2.0, 20.0),
            (Dist::Normal { mean: secs(10), sd: secs(2) }, 10.0, 4.0),
            (Dist::Mixture(rare.into()), 0.0199, 0.009_703),
            (Dist::Shifted { by: secs(3), law: exponential() }, 4.0, 1.0),
        ];
        for (dist, mean, variance) in expected {
            let sorted = samples(dist.clone());
            let count = sorted.len() as f64;
            let sample_mean = sorted.iter().sum::<u64>() as f64 / count / 1e6;
            // Three standard errors of a mean.
            assert!((sample_mean - mean).abs() < 3.0 * (variance / count).sqrt(), "{dist}: mean {sample_mean}");
            let squares: f64 =
                sorted.iter().map(|us| (*us as f64 / 1e6 - sample_mean) * (*us as f64 / 1e6 - sample_mean)).sum();
            // The heaviest tail here has a kurtosis of 87: three standard errors of its variance are 9 %.
            assert!((squares / count / variance - 1.0).abs() < 0.09, "{dist}: variance {}", squares / count);
            assert_eq!(dist.check(), Ok(()));
        }
    }

    #[test]
    fn invalid_distributions_are_rejected() {
        let nested = (0..9).fold(Dist::default(), |dist, _| Dist::Shifted { by: Micros(1), law: dist.into() });
        for (dist, message) in [
            (Dist::Erlang { shape: 0, mean: Micros(1) }, "shape: expected a number from 1 to 1000, found 0"),
            (
                Dist::Hyperexponential { mean: Micros(1), cv2: 0.5 },
                "cv2: expected a number from 1 to 1000000, found 0.5",
            ),
            (
                Dist::Weibull { scale: Micros(1), shape: f64::NAN },
                "shape: expected a number from 0.05 to 100, found NaN",
            ),
            (Dist::Pareto { min: Micros(9), shape: 1.0, max: Some(Micros(1)) }, "max (1us) is below min (9us)"),
            (Dist::Mixture([].into()), "expected 1 to 32 distributions, found 0"),
            (
                Dist::Mixture([(0.0, Dist::default())].into()),
                "the sum of the shares: expected a number from 0.000000001 to 1000000000000, found 0",
            ),
            (Dist::Mixture([(1.0, Dist::Empirical([].into()))].into()), "expected 2 to 256 quantiles, found 0"),
            (nested, "distributions are nested too deeply"),
        ] {
            assert_eq!(dist.check(), Err(message.to_owned()));
        }
    }

    #[test]
    fn every_sample_consumes_two_random_numbers() {
        let dists = [
            Dist::Constant(Micros(5)),
            Dist::Uniform { min: Micros(1), max: Micros(2) },
            Dist::Exponential { mean: Micros(9) },
            Dist::Lognormal { median: Micros(0), p99: Micros(0) },
            Dist::Lognormal { median: Micros(3), p99: Micros(9) },
            Dist::Empirical([Micros(1), Micros(2), Micros(9)].into()),
            Dist::Erlang { shape: 7, mean: Micros(9) },
            Dist::Hyperexponential { mean: Micros(9), cv2: 4.0 },
            Dist::Pareto { min: Micros(9), shape: 1.5, max: None },
            Dist::Weibull { scale: Micros(9), shape: 0.5 },
            Dist::Normal { mean: Micros(9), sd: Micros(2) },
            Dist::Mixture([(0.9, Dist::Constant(Micros(1))), (0.1, Dist::Constant(Micros(9)))].into()),
            Dist::Shifted { by: Micros(1), law: Dist::Exponential { mean: Micros(9) }.into() },
        ];
        for dist in dists {
            let mut sampled = RngStream::new(3, RngPurpose::Faults);
            let mut expected = sampled.clone();
            dist.sample(&mut sampled);
            expected.bits();
            expected.bits();
            assert_eq!(sampled, expected, "{dist}");
        }
    }
}
