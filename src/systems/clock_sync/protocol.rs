//! Clock synchronization over a network.
//!
//! ```text
//! server          T2 ── T3        its clock            θ = ((T2 − T1) + (T3 − T4)) / 2
//!                ╱        ╲                            δ = (T4 − T1) − (T3 − T2)
//! client      T1            T4    the client's
//! ```
//!
//! A client cannot know how the round-trip delay δ splits between the two directions. If they are equal, θ is how far
//! its clock is behind. Otherwise θ is off by half their difference, which is at most δ/2 (Cristian, "Probabilistic
//! Clock Synchronization", Distributed Computing 3, 1989). The best sample is therefore the one with the lowest delay:
//! NTP's clock filter (RFC 5905, section 10). A sample's error bound grows with age, at the oscillator's tolerance.
//!
//! Each server thus yields an interval that contains the true time if that server is correct. If fewer than half of the
//! servers are faulty, the true time lies between the first and last points that are in a majority of the intervals
//! (Marzullo, "Tolerating Failures of Continuous-Valued Sensors", ACM TOCS 8(4), 1990).
//!
//! Corrections are slewed: the clock runs slightly fast or slow until it is correct, so it never goes backward. Only
//! the first correction is a step, before any reading counts.
//!
//! Simplifications compared with NTP: only the clock's offset is corrected, not its frequency (no loop filter). There
//! is a single stratum, and the poll interval does not adapt.

mod messages;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use crate::sim::{Micros, NodeId, Port, SortedMap};

pub use messages::{ClockSyncEvent, Message, Reading, format_offset, format_reading};

/// Number of samples kept per server. Beyond it, the oldest is dropped.
pub const MAX_SAMPLES: usize = 8;
/// Number of poll intervals after which a sample expires.
pub const SAMPLE_LIFETIME_POLLS: u64 = 8;

crate::choice! {
    /// Which of a server's recent samples the client uses.
    #[derive(Default)]
    pub enum ClockFilter {
        /// The client uses the sample with the smallest error bound, based on its round-trip time and age.
        #[default]
        LeastDelay = "least-delay",
        /// The client uses the most recent sample, regardless of its delay.
        Last = "last",
    }
}

crate::choice! {
    /// How the client compensates for the network delay of a reply.
    #[derive(Default)]
    pub enum DelayCompensation {
        /// The client assumes that the reply took half of the round-trip time.
        #[default]
        Half = "half",
        /// Injected bug: the client ignores the reply's delay, so its clock lags.
        None = "none",
    }
}

crate::choice! {
    /// How the client corrects its clock.
    #[derive(Default)]
    pub enum CorrectionMode {
        /// The clock runs faster or slower until the offset is gone, so it never goes backward.
        #[default]
        Slew = "slew",
        /// Injected bug: the clock jumps to the new time, even if that moves it backward.
        Step = "step",
    }
}

crate::choice! {
    /// Which servers the client trusts.
    #[derive(Default)]
    pub enum ServerSelection {
        /// The client uses the time range on which a majority of servers agree.
        #[default]
        Majority = "majority",
        /// The client trusts only the first server, so it cannot detect that this server is wrong.
        First = "first",
    }
}

/// A client's configuration.
#[derive(Clone, Copy, Debug)]
pub struct SyncConfig<'a> {
    pub servers: &'a [NodeId],
    /// The poll interval.
    pub poll: Micros,
    /// Which of a server's samples to use.
    pub filter: ClockFilter,
    /// How to compensate for network delay.
    pub way: DelayCompensation,
    /// Whether to slew or step the clock.
    pub corrects: CorrectionMode,
    /// Whether to trust a majority of servers or only the first.
    pub believes: ServerSelection,
    /// The slew rate, in parts per million.
    pub slew: u32,
    /// The oscillator's maximum assumed drift, in parts per million.
    pub tolerance: u32,
}

/// Returns the drift accumulated over `duration` at `ppm` parts per million, rounded up.
fn max_drift(duration: i64, ppm: u32) -> i64 {
    (duration.max(0).saturating_mul(i64::from(ppm)) + 999_999) / 1_000_000
}

/// A measurement of the client's oscillator against one server, in microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Sample {
    /// How far the oscillator is behind the server.
    pub offset: i64,
    /// The error bound of `offset` when the sample was taken.
    pub error: i64,
    /// When the request was sent, by the oscillator.
    pub at: Reading,
}

impl Sample {
    /// Computes a sample from the timestamps T1 to T4, or returns `None` if they are inconsistent.
    pub fn new([t1, t2, t3, t4]: [Reading; 4], error: Micros, compensation: DelayCompensation) -> Option<Sample> {
        let delay = (t4 - t1) - (t3 - t2);
        if delay < 0 || t3 < t2 {
            return None;
        }
        let offset = match compensation {
            DelayCompensation::Half => ((t2 - t1) + (t3 - t4)).div_euclid(2),
            DelayCompensation::None => t3 - t4,
        };
        Some(Sample { offset, error: delay / 2 + error.0 as i64 + 2, at: t1 })
    }
    /// Returns the error bound at `now`, including possible drift since the sample was taken.
    pub fn error_bound(&self, now: Reading, tolerance: u32) -> i64 {
        self.error + max_drift(now - self.at, tolerance)
    }
}

/// Returns the first and last points that are in at least `quorum` intervals, or `None` if there is no such point.
pub fn intersect(intervals: &[(i64, i64)], quorum: usize) -> Option<(i64, i64)> {
    let coverage = |point: i64| intervals.iter().filter(|(from, to)| *from <= point && point <= *to).count();
    let first = intervals.iter().map(|(from, _)| *from).filter(|point| coverage(*point) >= quorum).min()?;
    let last = intervals.iter().map(|(_, to)| *to).filter(|point| coverage(*point) >= quorum).max()?;
    Some((first, last))
}

/// A software clock: the oscillator's reading plus a correction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Clock {
    /// The correction that was in effect at the last adjustment, at oscillator time `adjusted_at`.
    base_correction: i64,
    adjusted_at: Reading,
    target_correction: i64,
    slew_ppm: u32,
    /// The error bound of the target correction at `adjusted_at`.
    error_bound: i64,
    tolerance_ppm: u32,
    /// Whether the clock has ever been set.
    is_set: bool,
    /// The last reading returned.
    last_reading: Option<Reading>,
}

impl Clock {
    /// Returns the correction in effect at oscillator time `raw`.
    fn correction(&self, raw: Reading) -> i64 {
        let max_change = (raw - self.adjusted_at).max(0).saturating_mul(i64::from(self.slew_ppm)) / 1_000_000;
        self.base_correction + (self.target_correction - self.base_correction).clamp(-max_change, max_change)
    }
    /// Returns whether the clock has ever been set.
    pub fn is_set(&self) -> bool {
        self.is_set
    }
    /// Slews or steps the correction to `target`, starting at oscillator time `raw`.
    pub fn correct(&mut self, raw: Reading, target: i64, bound: i64, config: &SyncConfig) {
        let should_step = !self.is_set || config.corrects == CorrectionMode::Step;
        let base = if should_step { target } else { self.correction(raw) };
        let last_reading = self.last_reading.filter(|_| !should_step);
        let (slew, tolerance) = (config.slew, config.tolerance);
        *self = Clock {
            base_correction: base,
            adjusted_at: raw,
            target_correction: target,
            slew_ppm: slew,
            error_bound: bound,
            tolerance_ppm: tolerance,
            is_set: true,
            last_reading,
        };
    }
    /// Returns the time and its error bound. The time never decreases, unless the clock was stepped.
    pub fn read(&mut self, raw: Reading) -> (Reading, Micros) {
        let corrected = raw + self.correction(raw);
        let reading = self.last_reading.map_or(corrected, |last_reading| last_reading.max(corrected));
        if self.is_set {
            self.last_reading = Some(reading);
        }
        let residual = (self.target_correction - self.correction(raw)).abs() + (reading - corrected);
        let error_bound = self.error_bound + residual + max_drift(raw - self.adjusted_at, self.tolerance_ppm);
        (reading, Micros(error_bound.unsigned_abs()))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Polls all servers.
    Poll,
}

/// A client of time servers.
#[derive(Clone, Debug, Default, Hash)]
pub struct Client {
    /// The synchronized clock.
    pub clock: Clock,
    pending_requests: SortedMap<NodeId, Reading>,
    samples: SortedMap<NodeId, VecDeque<Sample>>,
    /// Events for the host component to emit. The host drains them after every handler.
    pub told: Vec<ClockSyncEvent>,
}

impl Client {
    /// Sends a request to every server and schedules the next poll.
    pub fn poll<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, raw: Reading, config: &SyncConfig) {
        for server in config.servers {
            self.pending_requests.insert(*server, raw);
            port.send(*server, Message::Request { t1: raw });
        }
        port.set(Timer::Poll, config.poll);
    }

    /// Handles a server's reply, received at oscillator time `raw`.
    pub fn on_reply(&mut self, raw: Reading, from: NodeId, reply: Message, config: &SyncConfig) {
        let Message::Reply { t1, t2, t3, error } = reply else { return };
        // Accept only the reply to the latest request, and only once.
        if self.pending_requests.get(&from) != Some(&t1) {
            return;
        }
        self.pending_requests.remove(&from);
        let Some(sample) = Sample::new([t1, t2, t3, raw], error, config.way) else { return };
        let samples = self.samples.or_default(from);
        // If an old sample contradicts the new one, one of the clocks has jumped since. Trust the new sample.
        let (tolerance, error_bound) = (config.tolerance, sample.error_bound(raw, config.tolerance));
        samples.retain(|old| (old.offset - sample.offset).abs() <= error_bound + old.error_bound(raw, tolerance));
        if samples.len() >= MAX_SAMPLES {
            samples.pop_front();
        }
        samples.push_back(sample);
        self.adjust_clock(raw, config);
    }

    /// Returns the offset interval of each server's best sample.
    fn intervals(&mut self, raw: Reading, config: &SyncConfig) -> Vec<(i64, i64)> {
        let max_age = (config.poll.0.saturating_mul(SAMPLE_LIFETIME_POLLS)).min(i64::MAX as u64) as i64;
        let mut intervals = Vec::new();
        for server in config.servers {
            let Some(samples) = self.samples.get_mut(server) else { continue };
            samples.retain(|sample| raw - sample.at <= max_age && raw >= sample.at);
            let error_bound = |sample: &&Sample| sample.error_bound(raw, config.tolerance);
            let best = match config.filter {
                ClockFilter::LeastDelay => samples.iter().min_by_key(error_bound),
                ClockFilter::Last => samples.back(),
            };
            if let Some(best) = best {
                let error_bound = best.error_bound(raw, config.tolerance);
                intervals.push((best.offset - error_bound, best.offset + error_bound));
            }
            if config.believes == ServerSelection::First {
                break;
            }
        }
        intervals
    }

    fn adjust_clock(&mut self, raw: Reading, config: &SyncConfig) {
        let server_count = if config.believes == ServerSelection::First { 1 } else { config.servers.len() };
        let quorum = server_count / 2 + 1;
        let intervals = self.intervals(raw, config);
        match intersect(&intervals, quorum) {
            Some((first, last)) => {
                let target = first + (last - first) / 2;
                let bound = (last - first + 1) / 2 + 1;
                let adjustment = target - self.clock.correction(raw);
                let agreeing = intervals.iter().filter(|(from, to)| *from <= last && first <= *to).count() as u32;
                self.clock.correct(raw, target, bound, config);
                let bound = Micros(bound.unsigned_abs());
                self.told.push(ClockSyncEvent::Synchronised {
                    by: adjustment,
                    bound,
                    agree: agreeing,
                    of: server_count as u32,
                });
            }
            // Report a disagreement only once enough servers have replied.
            None if intervals.len() >= quorum => {
                self.told.push(ClockSyncEvent::Undecided { needed: quorum as u32, of: server_count as u32 });
            }
            None => {}
        }
    }

    /// Returns each server's latest sample, for display.
    pub fn last(&self) -> impl Iterator<Item = (NodeId, &Sample)> {
        self.samples.iter().filter_map(|(server, samples)| Some((*server, samples.back()?)))
    }
}
