//! Changes to a running node: clock skew, disk faults, gray and Byzantine failures, and core count.

use super::{Dist, LONGEST, Micros, NodeId, Plain, Purpose, Stream, Time};

/// The minimum and maximum clock drift in parts per million. Other values are rejected.
pub const DRIFT: (i32, i32) = (-500_000, 1_000_000);
/// How many cores a machine may have. Exceeding it is an error.
pub const MAX_CORES: u32 = 1_024;

/// A fault, repair or resize that applies to one node.
#[derive(Clone, Debug, PartialEq)]
pub enum Change {
    /// Sets the clock's offset and drift.
    Clock {
        /// The offset from true time in microseconds; negative means behind.
        ahead: i64,
        /// How much faster than true time it runs, in parts per million, within [`DRIFT`].
        drift: i32,
    },
    /// Sets the disk write latency.
    Disk(Dist),
    /// Sets whether the disk is full, which makes writes fail.
    Full(bool),
    /// Sets whether acknowledged writes survive a crash (fsync).
    Sync(bool),
    /// Makes the node drop (gray failure) or corrupt (Byzantine fault) a fraction of its work.
    Lie {
        /// From 0 (healthy) to 1.
        share: f64,
        /// Whether to corrupt messages, where possible, instead of dropping them.
        spoils: bool,
    },
    /// Sets the number of cores.
    Cores(u32),
}

impl Change {
    /// Validates the change.
    ///
    /// # Errors
    /// Fails for a number out of range or an invalid distribution.
    pub fn check(&self) -> Result<(), String> {
        match self {
            Change::Clock { ahead, .. } if ahead.unsigned_abs() > LONGEST.0 => {
                Err("a clock cannot be more than 744h ahead or behind".to_owned())
            }
            Change::Clock { drift, .. } if !(DRIFT.0..=DRIFT.1).contains(drift) => {
                Err(tr!("drift: expected a number from {} to {} (parts per million), found {drift}", DRIFT.0, DRIFT.1))
            }
            Change::Disk(law) => law.check(),
            Change::Lie { share, .. } if !(0.0..=1.0).contains(share) => {
                Err(tr!("share: expected a number from 0 to 1, found {}", Plain(*share)))
            }
            Change::Cores(count) if *count == 0 || *count > MAX_CORES => {
                Err(tr!("expected 1 to {MAX_CORES} cores, found {count}"))
            }
            _ => Ok(()),
        }
    }

    /// Returns whether this injects a fault, as opposed to a repair or a resize.
    pub fn is_fault(&self) -> bool {
        match self {
            Change::Clock { ahead, drift } => (*ahead, *drift) != (0, 0),
            Change::Full(full) => *full,
            Change::Sync(keeps) => !keeps,
            Change::Lie { share, .. } => *share > 0.0,
            Change::Disk(_) | Change::Cores(_) => false,
        }
    }

    /// Returns the event name used in conditions.
    pub fn word(&self) -> &'static str {
        match self {
            Change::Clock { .. } => "clock-set",
            Change::Disk(_) => "disk-changed",
            Change::Full(true) => "disk-full",
            Change::Full(false) => "disk-freed",
            Change::Sync(false) => "sync-lost",
            Change::Sync(true) => "sync-kept",
            Change::Lie { share, .. } if *share > 0.0 => "lying",
            Change::Lie { .. } => "honest",
            Change::Cores(_) => "scaled",
        }
    }

    /// Every name that [`Change::word`] returns.
    pub const WORDS: [&'static str; 9] =
        ["clock-set", "disk-changed", "disk-full", "disk-freed", "sync-lost", "sync-kept", "lying", "honest", "scaled"];

    /// Describes the change for the log: `has a full disk`.
    pub fn sentence(&self) -> String {
        match self {
            Change::Clock { ahead, drift } => tr!("has a clock that {}", clock_words(*ahead, *drift)),
            Change::Disk(law) => tr!("has a disk write latency of {law}"),
            Change::Full(true) => "has a full disk".to_owned(),
            Change::Full(false) => "has free disk space again".to_owned(),
            Change::Sync(false) => "has a disk that loses acknowledged writes in a crash".to_owned(),
            Change::Sync(true) => "has a disk that persists acknowledged writes".to_owned(),
            Change::Lie { share: 0.0, .. } => "processes all of its work again".to_owned(),
            Change::Lie { share, spoils: true } => tr!("corrupts {} of its work", percent(*share)),
            Change::Lie { share, spoils: false } => tr!("drops {} of its work", percent(*share)),
            Change::Cores(1) => "has 1 core".to_owned(),
            Change::Cores(count) => tr!("has {count} cores"),
        }
    }
}

pub(super) fn percent(share: f64) -> String {
    format!("{}%", super::fixed(share * 100.0, 1).trim_end_matches(".0"))
}

/// Describes the offset and drift: `is 200ms ahead and gains 50 ppm`.
fn clock_words(ahead: i64, drift: i32) -> String {
    let stands = match (ahead, Micros(ahead.unsigned_abs())) {
        (0, _) => "is accurate".to_owned(),
        (1.., span) => tr!("is {span} ahead"),
        (_, span) => tr!("is {span} behind"),
    };
    match drift {
        0 => stands,
        1.. => tr!("{stands} and gains {drift} ppm"),
        _ => tr!("{stands} and loses {} ppm", drift.unsigned_abs()),
    }
}

/// A node's local clock, with offset and drift. Records and the event queue use true time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Clock {
    /// The reading when the clock was last set, at true time `set`.
    shown: Time,
    set: Time,
    drift: i32,
}

impl Clock {
    /// Returns the reading at true time `now`, saturating at zero.
    #[inline]
    pub fn read(&self, now: Time) -> Time {
        let passed = now.since(self.set);
        let shown = self.shown + passed;
        match self.drift {
            0 => shown,
            drift => {
                let gain = Micros(parts(passed.0, u64::from(drift.unsigned_abs())));
                if drift > 0 { shown + gain } else { Time(shown.0 - gain.0.min(shown.0)) }
            }
        }
    }

    /// Converts a duration on this clock to true time.
    #[inline]
    pub fn lasts(&self, span: Micros) -> Micros {
        match self.drift {
            0 => span,
            drift => {
                let rate = (1_000_000 + i64::from(drift)).unsigned_abs().max(1);
                // Divide first to avoid overflow.
                let rest = (span.0 % rate).saturating_mul(1_000_000) / rate;
                Micros((span.0 / rate).saturating_mul(1_000_000).saturating_add(rest))
            }
        }
    }

    /// Returns the offset from true time in microseconds; negative means behind.
    pub fn ahead(&self, now: Time) -> i64 {
        self.read(now).0 as i64 - now.0 as i64
    }

    /// How much faster than true time it runs, in parts per million.
    pub fn drift(&self) -> i32 {
        self.drift
    }

    /// Returns whether both offset and drift are zero.
    pub fn is_right(&self, now: Time) -> bool {
        self.drift == 0 && self.ahead(now) == 0
    }

    /// Describes the offset and drift: `is 200ms ahead and gains 50 ppm`.
    pub fn words(&self, now: Time) -> String {
        clock_words(self.ahead(now), self.drift)
    }

    pub(super) fn set(&mut self, now: Time, ahead: i64, drift: i32) {
        if ahead == 0 && drift == 0 {
            return *self = Clock::default();
        }
        let span = Micros(ahead.unsigned_abs());
        let shown = if ahead > 0 { now + span } else { Time(now.0.saturating_sub(span.0)) };
        *self = Clock { shown, set: now, drift };
    }
}

/// Returns `whole * millionths / 1_000_000`, rounded down, without intermediate overflow.
fn parts(whole: u64, millionths: u64) -> u64 {
    (whole / 1_000_000).saturating_mul(millionths) + whole % 1_000_000 * millionths / 1_000_000
}

/// A gray or Byzantine failure: the node passes health checks but drops or corrupts some of its work.
#[derive(Clone, Debug)]
pub struct Lies {
    /// The fraction of work affected.
    pub share: f64,
    /// Whether to corrupt messages, where possible, instead of dropping them.
    pub spoils: bool,
    pub(super) luck: Stream,
}

impl Lies {
    pub(super) fn new(seed: u64, node: NodeId, share: f64, spoils: bool) -> Lies {
        Lies { share, spoils, luck: Stream::new(seed, Purpose::Lies(node.0)) }
    }
}

impl std::hash::Hash for Lies {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        (self.share.to_bits(), self.spoils, &self.luck).hash(state);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_applies_offset_and_drift() {
        let mut clock = Clock::default();
        assert_eq!((clock.read(Time(5)), clock.lasts(Micros(5))), (Time(5), Micros(5)));
        clock.set(Time(1_000_000), 200_000, 100_000);
        // The clock is 10% fast, so it gains 1 s in 10 s.
        assert_eq!(clock.read(Time(11_000_000)), Time(12_200_000));
        assert_eq!(clock.ahead(Time(11_000_000)), 1_200_000);
        // 11 s on this clock are 10 s of true time.
        assert_eq!(clock.lasts(Micros::secs(11)), Micros::secs(10));
        assert_eq!(clock.words(Time(1_000_000)), "is 200ms ahead and gains 100000 ppm");
        clock.set(Time(3_000_000), -1_000_000, -500_000);
        assert_eq!(clock.read(Time(5_000_000)), Time(3_000_000));
        assert_eq!(clock.lasts(Micros::secs(1)), Micros::secs(2));
        clock.set(Time(5_000_000), 0, 0);
        assert_eq!(clock, Clock::default());
    }

    #[test]
    fn nothing_overflows() {
        for drift in [DRIFT.0, -1, 1, DRIFT.1] {
            let mut clock = Clock::default();
            for ahead in [LONGEST.0 as i64, -(LONGEST.0 as i64)] {
                clock.set(Time(7), ahead, drift);
                clock.read(Time(u64::MAX));
                clock.ahead(Time(LONGEST.0 * 3));
                clock.lasts(Micros(u64::MAX));
            }
        }
    }

    #[test]
    fn every_word_is_listed() {
        let law = Dist::default();
        let all = [
            Change::Clock { ahead: 1, drift: 0 },
            Change::Disk(law),
            Change::Full(true),
            Change::Full(false),
            Change::Sync(false),
            Change::Sync(true),
            Change::Lie { share: 0.5, spoils: true },
            Change::Lie { share: 0.0, spoils: true },
            Change::Cores(2),
        ];
        assert_eq!(all.each_ref().map(Change::word), Change::WORDS);
    }
}
