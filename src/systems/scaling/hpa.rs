//! The replica count that the Kubernetes Horizontal Pod Autoscaler chooses: ⌈replicas × metric / target⌉.

use crate::sim::{Micros, Time};

/// One decision may double the replicas or add this many, whichever is more.
const MIN_SCALE_OUT_LIMIT: u32 = 4;

/// A measurement of a group.
#[derive(Clone, Copy, Debug)]
pub struct Demand {
    /// The sum of metric / target over the measured replicas.
    pub load: f64,
    pub measured: u32,
    /// All replicas, including those that are starting or down.
    pub replicas: u32,
}

impl Demand {
    /// Returns the replicas that would meet the target. As in Kubernetes' `replica_calculator.go`, one that is not ready
    /// counts as idle when scaling out, and is left out when scaling in.
    pub fn recommendation(self, tolerance: f64) -> u32 {
        let is_overloaded = self.load > f64::from(self.replicas) * (1.0 + tolerance);
        let is_underloaded = self.load < f64::from(self.measured) * (1.0 - tolerance);
        if is_overloaded || is_underloaded { libm::ceil(self.load) as u32 } else { self.replicas }
    }
}

/// The recommendations that may still be the highest in the stabilization window. Counts descend and times ascend.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Stabilizer(Vec<(u32, Time)>);

impl Stabilizer {
    /// Records a recommendation, and returns the replicas to run. Only scaling in waits for the window.
    pub fn next_count(&mut self, replicas: u32, recommended: u32, window: Micros, now: Time) -> u32 {
        self.0.retain(|(count, at)| *count > recommended && *at + window > now);
        self.0.push((recommended, now));
        if recommended > replicas {
            recommended.min(replicas + replicas.max(MIN_SCALE_OUT_LIMIT))
        } else {
            self.0[0].0.min(replicas)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recommend(ratio: f64, measured: u32, replicas: u32) -> u32 {
        Demand { load: ratio * f64::from(measured), measured, replicas }.recommendation(0.1)
    }

    #[test]
    fn replicas_follow_the_ratio_outside_the_tolerance() {
        assert_eq!([2.0, 0.5, 1.09, 0.91, 1.11].map(|ratio| recommend(ratio, 20, 20)), [40, 10, 20, 20, 23]);
    }

    #[test]
    fn replicas_that_are_not_ready_dampen_only_scaling_out() {
        assert_eq!([1.5, 3.0, 0.95, 0.5].map(|ratio| recommend(ratio, 4, 8)), [8, 12, 8, 2]);
        assert_eq!(recommend(0.0, 0, 8), 8);
    }

    #[test]
    fn scaling_out_is_limited_and_scaling_in_takes_the_highest_recent_recommendation() {
        let mut stabilizer = Stabilizer::default();
        let mut replicas = 1;
        let counts = [(0, 50), (10, 50), (20, 6), (30, 2), (40, 2), (50, 2)].map(|(second, recommended)| {
            replicas =
                stabilizer.next_count(replicas, recommended, Micros::secs(30), Time::ZERO + Micros::secs(second));
            replicas
        });
        assert_eq!(counts, [5, 10, 10, 10, 6, 2]);
    }
}
