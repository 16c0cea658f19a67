//! The φ accrual failure detector, which outputs a suspicion level instead of "dead or alive" (Hayashibara, Défago,
//! Yared and Katayama, "The φ Accrual Failure Detector", SRDS 2004).
//!
//! It keeps the recent intervals between heartbeats and assumes that they are normally distributed. After a silence t,
//!
//! φ(t) = −log₁₀ P(the next heartbeat comes later than t).
//!
//! If the assumption holds, suspecting at φ = 1 is wrong 10% of the time, and at φ = 2, 1% of the time. A threshold is
//! reached after a silence of mean + z · standard deviation, where z is the upper 10^−φ quantile of the standard normal
//! distribution. The host sets a timer for that duration instead of polling.
//!
//! Simplifications: the time since the last heartbeat is not distinguished from that heartbeat's delay. The model is
//! just the mean and standard deviation of a sliding window. The deviation has a floor, because a link without jitter
//! would otherwise be expected to be punctual to the microsecond.

use std::collections::VecDeque;

use crate::sim::Micros;

/// Maximum number of intervals in a window. Beyond it, the oldest is dropped.
pub const MAX_WINDOW: usize = 1_000;

/// The last intervals between heartbeats, in microseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Window {
    intervals: VecDeque<u32>,
    sum: u64,
    sum_of_squares: u128,
}

impl Window {
    /// Creates a window with an initial estimate: two intervals, 25% below and 25% above `expected`.
    pub fn new(expected: Micros) -> Window {
        let mut window = Window::default();
        window.push(Micros(expected.0 - expected.0 / 4), 2);
        window.push(Micros(expected.0 + expected.0 / 4), 2);
        window
    }

    /// Adds the interval between two heartbeats, keeping the last `size` intervals.
    pub fn push(&mut self, interval: Micros, size: usize) {
        let interval = u32::try_from(interval.0).unwrap_or(u32::MAX);
        while self.intervals.len() >= size.clamp(1, MAX_WINDOW) {
            let Some(oldest) = self.intervals.pop_front() else { break };
            self.sum -= u64::from(oldest);
            self.sum_of_squares -= u128::from(oldest) * u128::from(oldest);
        }
        self.intervals.push_back(interval);
        self.sum += u64::from(interval);
        self.sum_of_squares += u128::from(interval) * u128::from(interval);
    }

    /// Returns the mean and standard deviation in microseconds. The sums are integers, so no rounding error builds up.
    pub fn mean_and_deviation(&self) -> (f64, f64) {
        let count = self.intervals.len().max(1) as f64;
        let mean = self.sum as f64 / count;
        let variance = self.sum_of_squares as f64 / count - mean * mean;
        (mean, variance.max(0.0).sqrt())
    }

    /// Returns φ after `silence`.
    pub fn phi(&self, silence: Micros, min_deviation: Micros) -> f64 {
        let (mean, deviation) = self.mean_and_deviation();
        let z = (silence.0 as f64 - mean) / deviation.max(min_deviation.0.max(1) as f64);
        -libm::log10(upper_tail(z))
    }

    /// Returns the timeout: the silence after which φ reaches `threshold`.
    pub fn timeout(&self, threshold: f64, min_deviation: Micros) -> Micros {
        let (mean, deviation) = self.mean_and_deviation();
        Micros::from_f64(mean + quantile(threshold) * deviation.max(min_deviation.0.max(1) as f64))
    }
}

/// Returns P(Z > z) for the standard normal distribution.
fn upper_tail(z: f64) -> f64 {
    libm::erfc(z * std::f64::consts::FRAC_1_SQRT_2) / 2.0
}

/// Solves −log₁₀ P(Z > z) = φ for z by bisection, for φ from 0 to 300.
fn quantile(phi: f64) -> f64 {
    let (mut low, mut high) = (-1.0, 38.0);
    for _ in 0..60 {
        let middle = (low + high) / 2.0;
        if -libm::log10(upper_tail(middle)) < phi { low = middle } else { high = middle }
    }
    high
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_match_the_standard_normal_table() {
        // P(Z > 1.2816) = 0.1, P(Z > 2.3263) = 0.01, P(Z > 3.0902) = 0.001, P(Z > 5.6120) = 1e-8.
        for (phi, z) in [(1.0, 1.2816), (2.0, 2.3263), (3.0, 3.0902), (8.0, 5.6120)] {
            assert!((quantile(phi) - z).abs() < 1e-4, "φ = {phi}: {}", quantile(phi));
        }
    }

    #[test]
    fn phi_reaches_the_threshold_at_the_timeout() {
        let mut window = Window::new(Micros::ms(500));
        for n in 0..200 {
            window.push(Micros::ms(480 + n % 5 * 10), 100);
        }
        let (mean, deviation) = window.mean_and_deviation();
        assert_eq!((mean, libm::round(deviation)), (500_000.0, 14_142.0));
        let timeout = window.timeout(8.0, Micros::ZERO);
        // 500 ms + 5.612 · 14.142 ms.
        assert_eq!(timeout.0 / 100, 5_793);
        let phi = window.phi(timeout, Micros::ZERO);
        assert!((phi - 8.0).abs() < 0.01, "{phi}");
        // The floor applies when the measured deviation is smaller.
        assert_eq!(window.timeout(8.0, Micros::ms(50)).0 / 100, 7_806);
    }

    #[test]
    fn old_outlier_leaves_the_window() {
        let mut window = Window::new(Micros::ms(100));
        window.push(Micros::secs(5), 10);
        assert!(window.timeout(3.0, Micros::ms(1)) > Micros::secs(5));
        for _ in 0..10 {
            window.push(Micros::ms(100), 10);
        }
        assert_eq!(window.mean_and_deviation(), (100_000.0, 0.0));
    }
}
