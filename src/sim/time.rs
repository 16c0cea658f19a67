//! Simulated time: whole microseconds, never a float, never a wall clock.

use std::fmt;
use std::ops::{Add, AddAssign, Sub};

/// A point in time, in microseconds since the start of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Time(pub u64);

/// A duration in microseconds. In documents and links it is text with a unit: `250us`, `40ms`, `1.5s`, `2min`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Micros(pub u64);

/// The longest time a document, a link or a command may name: a simulated month.
pub const MAX_DURATION: Micros = Micros(31 * 24 * 3600 * 1_000_000);

impl Time {
    /// The beginning of every run.
    pub const ZERO: Time = Time(0);

    /// The time that has passed since `earlier`; zero if `earlier` is later.
    pub fn since(self, earlier: Time) -> Micros {
        Micros(self.0.saturating_sub(earlier.0))
    }

    /// Returns the earlier of two optional times.
    #[inline]
    pub fn earliest(a: Option<Time>, b: Option<Time>) -> Option<Time> {
        match (a, b) {
            (Some(a), Some(b)) => Some(a.min(b)),
            (a, b) => a.or(b),
        }
    }

    /// Returns the end of the window that contains this time. Windows are aligned to the start of the run.
    pub fn window_end(self, width: Micros) -> Time {
        Time((self.0 / width.0 + 1).saturating_mul(width.0))
    }

    /// Converts to seconds, for display only. Simulation logic must not use it.
    pub fn seconds(self) -> f64 {
        self.0 as f64 / 1e6
    }
}

impl Micros {
    pub const ZERO: Micros = Micros(0);

    /// `n` milliseconds.
    pub const fn ms(n: u64) -> Micros {
        Micros(n * 1_000)
    }

    /// `n` seconds.
    pub const fn secs(n: u64) -> Micros {
        Micros(n * 1_000_000)
    }

    pub(crate) fn seconds(self) -> f64 {
        self.0 as f64 / 1e6
    }

    /// Rounds to whole microseconds and clamps between zero and [`MAX_DURATION`]. NaN gives zero.
    pub fn from_f64(us: f64) -> Micros {
        // `as` saturates and maps NaN to zero, both natively and in wasm; the addition rounds half up. The cast is
        // signed because CPUs have an instruction for that.
        Micros(((us + 0.5) as i64).clamp(0, MAX_DURATION.0 as i64) as u64)
    }

    /// Multiplies by `permille` / 1000, rounding down and saturating.
    pub fn scaled(self, permille: u64) -> Micros {
        if permille == 1000 {
            return self;
        }
        let (whole, rest) = (permille / 1000, permille % 1000);
        let part = self.0 / 1000 * rest + self.0 % 1000 * rest / 1000;
        Micros(self.0.saturating_mul(whole).saturating_add(part))
    }

    /// Parses a duration such as `250us`, `40ms`, `.5s`, `5 sec`, `1m30s` or `0`. Units may have any letter case.
    ///
    /// # Errors
    /// Fails if the text is not a duration or exceeds [`MAX_DURATION`].
    pub fn parse(text: &str) -> Result<Micros, String> {
        let text = text.trim();
        let syntax_error = || {
            format!("expected a duration such as \"40ms\", \"1.5s\" or \"250us\", found \"{}\"", super::excerpt(text))
        };
        if text == "0" {
            return Ok(Micros::ZERO);
        }
        let (mut rest, mut us, mut previous_unit) = (text, 0_u64, u64::MAX);
        while !rest.is_empty() || previous_unit == u64::MAX {
            let (number, tail) = rest.split_at(rest.find(char::is_alphabetic).ok_or_else(syntax_error)?);
            let (name, tail) = tail.split_at(tail.find(|c: char| !c.is_alphabetic()).unwrap_or(tail.len()));
            let unit = unit_micros(name).filter(|unit| *unit < previous_unit).ok_or_else(syntax_error)?;
            let (whole, fraction) = number.trim().split_once('.').unwrap_or((number.trim(), ""));
            let is_digits = |part: &str| part.bytes().all(|b| b.is_ascii_digit()) && part.len() <= 18;
            if whole.len() + fraction.len() == 0 || !is_digits(whole) || !is_digits(fraction) {
                return Err(syntax_error());
            }
            // Work from the last digit to the first, to avoid precision loss and overflow.
            let part = fraction.bytes().rev().fold(0, |part, digit| (u64::from(digit - b'0') * unit + part) / 10);
            us = us.saturating_add(whole.parse().unwrap_or(0_u64).saturating_mul(unit)).saturating_add(part);
            (rest, previous_unit) = (tail, unit);
        }
        if us > MAX_DURATION.0 {
            return Err(format!("\"{}\" exceeds the maximum time of 744h", super::excerpt(text)));
        }
        Ok(Micros(us))
    }
}

fn unit_micros(name: &str) -> Option<u64> {
    Some(match &*name.to_ascii_lowercase() {
        "us" | "µs" | "μs" | "usec" | "microsecond" | "microseconds" => 1,
        "ms" | "msec" | "millisecond" | "milliseconds" => 1_000,
        "s" | "sec" | "secs" | "second" | "seconds" => 1_000_000,
        "m" | "min" | "mins" | "minute" | "minutes" => 60_000_000,
        "h" | "hr" | "hrs" | "hour" | "hours" => 3_600_000_000,
        "d" | "day" | "days" => 86_400_000_000,
        _ => return None,
    })
}

impl fmt::Display for Micros {
    /// Uses the largest unit that needs no fraction, so that the text parses back to the same value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            0 => write!(f, "0s"),
            us if us % 1_000_000 == 0 => write!(f, "{}s", us / 1_000_000),
            us if us % 1_000 == 0 => write!(f, "{}ms", us / 1_000),
            us => write!(f, "{us}us"),
        }
    }
}

impl fmt::Display for Time {
    /// Seconds with all six digits of the microsecond: `12.405000`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:06}", self.0 / 1_000_000, self.0 % 1_000_000)
    }
}

/// Formats a time as seconds with milliseconds: `12.405`.
pub fn format_time(at: Time) -> String {
    format!("{}.{:03}", at.0 / 1_000_000, at.0 / 1_000 % 1_000)
}

impl Add<Micros> for Time {
    type Output = Time;
    fn add(self, duration: Micros) -> Time {
        Time(self.0.saturating_add(duration.0))
    }
}

impl AddAssign<Micros> for Time {
    fn add_assign(&mut self, duration: Micros) {
        *self = *self + duration;
    }
}

impl Add for Micros {
    type Output = Micros;
    fn add(self, other: Micros) -> Micros {
        Micros(self.0.saturating_add(other.0))
    }
}

impl Sub for Micros {
    type Output = Micros;
    fn sub(self, other: Micros) -> Micros {
        Micros(self.0.saturating_sub(other.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_round_trip() {
        for us in [0, 1, 999, 1_000, 1_500, 1_000_000, 12_405_021, 60_000_000, MAX_DURATION.0] {
            assert_eq!(Micros::parse(&Micros(us).to_string()), Ok(Micros(us)));
        }
        assert_eq!(Micros::parse("1.5s"), Ok(Micros(1_500_000)));
        assert_eq!(Micros::parse("0.25ms"), Ok(Micros(250)));
        for (text, ms) in
            [("1m", 60_000), ("1m30s", 90_000), ("5sec", 5_000), ("500MS", 500), (".5s", 500), ("1h 2 min", 3_720_000)]
        {
            assert_eq!(Micros::parse(text), Ok(Micros::ms(ms)), "{text}");
        }
        for text in ["1m30", "30s1m", "1s1s", ".s"] {
            assert!(Micros::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn invalid_durations_are_rejected() {
        for text in ["", "5", "ms", "-3ms", "1e9s", "99999999999999999999s", "900h", "1.2.3s", "five s", "é"] {
            let error = Micros::parse(text).expect_err(text);
            assert!(error.contains("duration") || error.contains("maximum time"), "{error}");
        }
    }
}
