//! Request rates that change over time.

use crate::sim::{Micros, Time};

crate::choice! {
    /// The request rate over time.
    pub enum RateShape {
        /// The rate is constant.
        Steady = "steady",
        /// From `peak_start`, the rate changes linearly to `peak_rate` over `peak_duration`, and stays there.
        Ramp = "ramp",
        /// At `peak_start`, the rate jumps to `peak_rate`, and returns after `peak_duration`.
        Spike = "spike",
    }
}

/// A piecewise linear rate, in requests per second.
pub struct RateProfile {
    pub shape: RateShape,
    pub base: f64,
    pub peak: f64,
    pub start: Micros,
    pub duration: Micros,
}

impl RateProfile {
    /// Returns the time from `now` over which the rate integrates to `requests`, or `None` if it never does.
    ///
    /// This time change turns arrivals of rate 1 into arrivals that follow the profile exactly (Çinlar, Introduction to
    /// Stochastic Processes, 1975).
    pub fn time_for(&self, now: Time, mut requests: f64) -> Option<Micros> {
        let RateProfile { shape, base, peak, .. } = *self;
        let (start, end) = (Time(self.start.0).seconds(), Time(self.start.0 + self.duration.0).seconds());
        let (start_rate, end_rate, final_rate) = match shape {
            RateShape::Steady => (base, base, base),
            RateShape::Ramp => (base, peak, peak),
            RateShape::Spike => (peak, peak, base),
        };
        let mut at = now.seconds();
        for (from, to, start_rate, end_rate) in [(0.0, start, base, base), (start, end, start_rate, end_rate)] {
            if at >= to {
                continue;
            }
            let slope = (end_rate - start_rate) / (to - from);
            let rate = start_rate + slope * (at - from);
            let area = (to - at) * (rate + end_rate) / 2.0;
            if requests < area {
                let root = (rate * rate + 2.0 * slope * requests).max(0.0).sqrt();
                let seconds = if requests > 0.0 { 2.0 * requests / (rate + root) } else { 0.0 };
                return Some(Micros::from_f64((at - now.seconds() + seconds) * 1e6));
            }
            (requests, at) = (requests - area, to);
        }
        (final_rate > 0.0).then(|| Micros::from_f64((at - now.seconds() + requests / final_rate) * 1e6))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_for_inverts_the_integrated_rate() {
        let profile =
            |shape| RateProfile { shape, base: 0.0, peak: 8.0, start: Micros::secs(2), duration: Micros::secs(4) };
        assert_eq!(profile(RateShape::Ramp).time_for(Time::ZERO, 4.0), Some(Micros::secs(4)));
        assert_eq!(profile(RateShape::Ramp).time_for(Time::ZERO, 24.0), Some(Micros::secs(7)));
        assert_eq!(profile(RateShape::Spike).time_for(Time(3_000_000), 8.0), Some(Micros::secs(1)));
        assert_eq!(profile(RateShape::Spike).time_for(Time(3_000_000), 25.0), None);
    }
}
