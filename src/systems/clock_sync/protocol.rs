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

#[cfg(test)]
mod tests;
mod wire;

use std::collections::VecDeque;

use crate::sim::{Micros, NodeId, Port, Table};

pub use wire::{Message, Reading, Told, offset, shown};

/// Number of samples kept per server. Beyond it, the oldest is dropped.
pub const SAMPLES: usize = 8;
/// Number of poll intervals after which a sample expires.
pub const STALE: u64 = 8;

crate::choice! {
    /// Which of a server's recent samples the client uses.
    #[derive(Default)]
    pub enum Filter {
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
    pub enum Way {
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
    pub enum Corrects {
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
    pub enum Believes {
        /// The client uses the time range on which a majority of servers agree.
        #[default]
        Majority = "majority",
        /// The client trusts only the first server, so it cannot detect that this server is wrong.
        First = "first",
    }
}

/// A client's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules<'a> {
    pub servers: &'a [NodeId],
    /// The poll interval.
    pub poll: Micros,
    /// Which of a server's samples to use.
    pub filter: Filter,
    /// How to compensate for network delay.
    pub way: Way,
    /// Whether to slew or step the clock.
    pub corrects: Corrects,
    /// Whether to trust a majority of servers or only the first.
    pub believes: Believes,
    /// The slew rate, in parts per million.
    pub slew: u32,
    /// The oscillator's maximum assumed drift, in parts per million.
    pub tolerance: u32,
}

/// Returns the drift accumulated over `span` at `parts` per million, rounded up.
fn gain(span: i64, parts: u32) -> i64 {
    (span.max(0).saturating_mul(i64::from(parts)) + 999_999) / 1_000_000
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
    pub fn new([t1, t2, t3, t4]: [Reading; 4], error: Micros, way: Way) -> Option<Sample> {
        let delay = (t4 - t1) - (t3 - t2);
        if delay < 0 || t3 < t2 {
            return None;
        }
        let offset = match way {
            Way::Half => ((t2 - t1) + (t3 - t4)).div_euclid(2),
            Way::None => t3 - t4,
        };
        Some(Sample { offset, error: delay / 2 + error.0 as i64 + 2, at: t1 })
    }
    /// Returns the error bound at `now`, including possible drift since the sample was taken.
    pub fn doubt(&self, now: Reading, tolerance: u32) -> i64 {
        self.error + gain(now - self.at, tolerance)
    }
}

/// Returns the first and last points that are in at least `needed` intervals, or `None` if there is no such point.
pub fn agreed(intervals: &[(i64, i64)], needed: usize) -> Option<(i64, i64)> {
    let in_how_many = |point: i64| intervals.iter().filter(|(from, to)| *from <= point && point <= *to).count();
    let first = intervals.iter().map(|(from, _)| *from).filter(|point| in_how_many(*point) >= needed).min()?;
    let last = intervals.iter().map(|(_, to)| *to).filter(|point| in_how_many(*point) >= needed).max()?;
    Some((first, last))
}

/// A software clock: the oscillator's reading plus a correction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Clock {
    /// The correction that was in effect at the last adjustment, at oscillator time `at`.
    from: i64,
    at: Reading,
    to: i64,
    slew: u32,
    /// The error bound of the target correction at time `at`.
    bound: i64,
    tolerance: u32,
    /// Whether the clock has ever been set.
    set: bool,
    /// The last reading returned.
    shown: Option<Reading>,
}

impl Clock {
    /// Returns the correction in effect at oscillator time `raw`.
    fn correction(&self, raw: Reading) -> i64 {
        let most = (raw - self.at).max(0).saturating_mul(i64::from(self.slew)) / 1_000_000;
        self.from + (self.to - self.from).clamp(-most, most)
    }
    /// Returns whether the clock has ever been set.
    pub fn is_set(&self) -> bool {
        self.set
    }
    /// Slews or steps the correction to `to`, starting at oscillator time `raw`.
    pub fn correct(&mut self, raw: Reading, to: i64, bound: i64, rules: &Rules) {
        let at_once = !self.set || rules.corrects == Corrects::Step;
        let from = if at_once { to } else { self.correction(raw) };
        let shown = self.shown.filter(|_| !at_once);
        let (slew, tolerance) = (rules.slew, rules.tolerance);
        *self = Clock { from, at: raw, to, slew, bound, tolerance, set: true, shown };
    }
    /// Returns the time and its error bound. The time never decreases, unless the clock was stepped.
    pub fn read(&mut self, raw: Reading) -> (Reading, Micros) {
        let right = raw + self.correction(raw);
        let reading = self.shown.map_or(right, |shown| shown.max(right));
        if self.set {
            self.shown = Some(reading);
        }
        let still = (self.to - self.correction(raw)).abs() + (reading - right);
        let doubt = self.bound + still + gain(raw - self.at, self.tolerance);
        (reading, Micros(doubt.unsigned_abs()))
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
    asked: Table<NodeId, Reading>,
    samples: Table<NodeId, VecDeque<Sample>>,
    /// Events for the host component to emit. The host drains them after every handler.
    pub told: Vec<Told>,
}

impl Client {
    /// Sends a request to every server and schedules the next poll.
    pub fn poll<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, raw: Reading, rules: &Rules) {
        for server in rules.servers {
            self.asked.insert(*server, raw);
            port.send(*server, Message::Request { t1: raw });
        }
        port.set(Timer::Poll, rules.poll);
    }

    /// Handles a server's reply, received at oscillator time `raw`.
    pub fn on_reply(&mut self, raw: Reading, from: NodeId, reply: Message, rules: &Rules) {
        let Message::Reply { t1, t2, t3, error } = reply else { return };
        // Accept only the reply to the latest request, and only once.
        if self.asked.get(&from) != Some(&t1) {
            return;
        }
        self.asked.remove(&from);
        let Some(sample) = Sample::new([t1, t2, t3, raw], error, rules.way) else { return };
        let samples = self.samples.or_default(from);
        // If an old sample contradicts the new one, one of the clocks has jumped since. Trust the new sample.
        let (tolerance, doubt) = (rules.tolerance, sample.doubt(raw, rules.tolerance));
        samples.retain(|old| (old.offset - sample.offset).abs() <= doubt + old.doubt(raw, tolerance));
        if samples.len() >= SAMPLES {
            samples.pop_front();
        }
        samples.push_back(sample);
        self.decide(raw, rules);
    }

    /// Returns the offset interval of each server's best sample.
    fn intervals(&mut self, raw: Reading, rules: &Rules) -> Vec<(i64, i64)> {
        let stale = (rules.poll.0.saturating_mul(STALE)).min(i64::MAX as u64) as i64;
        let mut intervals = Vec::new();
        for server in rules.servers {
            let Some(samples) = self.samples.get_mut(server) else { continue };
            samples.retain(|sample| raw - sample.at <= stale && raw >= sample.at);
            let doubt = |sample: &&Sample| sample.doubt(raw, rules.tolerance);
            let best = match rules.filter {
                Filter::LeastDelay => samples.iter().min_by_key(doubt),
                Filter::Last => samples.back(),
            };
            if let Some(best) = best {
                let doubt = best.doubt(raw, rules.tolerance);
                intervals.push((best.offset - doubt, best.offset + doubt));
            }
            if rules.believes == Believes::First {
                break;
            }
        }
        intervals
    }

    fn decide(&mut self, raw: Reading, rules: &Rules) {
        let of = if rules.believes == Believes::First { 1 } else { rules.servers.len() };
        let needed = of / 2 + 1;
        let intervals = self.intervals(raw, rules);
        match agreed(&intervals, needed) {
            Some((first, last)) => {
                let to = first + (last - first) / 2;
                let bound = (last - first + 1) / 2 + 1;
                let by = to - self.clock.correction(raw);
                let agree = intervals.iter().filter(|(from, to)| *from <= last && first <= *to).count() as u32;
                self.clock.correct(raw, to, bound, rules);
                let bound = Micros(bound.unsigned_abs());
                self.told.push(Told::Synchronised { by, bound, agree, of: of as u32 });
            }
            // Report a disagreement only once enough servers have replied.
            None if intervals.len() >= needed => {
                self.told.push(Told::Undecided { needed: needed as u32, of: of as u32 });
            }
            None => {}
        }
    }

    /// Returns each server's latest sample, for display.
    pub fn last(&self) -> impl Iterator<Item = (NodeId, &Sample)> {
        self.samples.iter().filter_map(|(server, samples)| Some((*server, samples.back()?)))
    }
}
