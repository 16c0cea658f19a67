//! Fly-by-wire control of an unstable aircraft with three redundant lanes.
//!
//! Triple modular redundancy with voters before every stage follows Lyons and Vanderkulk ("The Use of Triple-Modular
//! Redundancy to Improve Computer Reliability", IBM Journal 6(2), 1962). With s stages of modules of reliability r, the
//! system's reliability is (3r² − 2r³)ˢ, compared with 3r²ˢ − 2r³ˢ for three independent lanes and one final vote.
//! Dissimilar software as a defense against common design flaws follows Avižienis ("The N-Version Approach to
//! Fault-Tolerant Software", IEEE TSE 11(12), 1985) and the Boeing 777 (Yeh, "Triple-Triple Redundant 777 Primary
//! Flight Computer", IEEE Aerospace Applications Conference, 1996).
//!
//! Simplifications: there is one axis, one control law with a single gain, and one step per round. Angles are integers
//! in thousandths of a degree. The aircraft is unstable in pitch: without control, the pitch grows by 10% per round.

use crate::model::SystemEvent;
use crate::sim::{CompactSort, NodeId, SortedMap};
use crate::systems::voting::protocol::MAX_ROUNDS;

/// The maximum elevator deflection in either direction, in thousandths of a degree.
pub const MAX_DEFLECTION: i64 = 20_000;
/// The flight envelope: the maximum safe pitch in either direction.
pub const MAX_SAFE_PITCH: i64 = 30_000;
/// The limit to which the pitch is clamped.
const MAX_PITCH: i64 = 90_000;

/// The control law. Returns the elevator command that halves the error between `pitch` and `target`.
pub fn control_law(target: i64, pitch: i64) -> i64 {
    // The next pitch is 1.1 × pitch + surface, and it should equal target + (pitch − target) ÷ 2.
    ((5 * target - 6 * pitch) / 10).clamp(-MAX_DEFLECTION, MAX_DEFLECTION)
}

/// Returns the pitch after one round with the given elevator deflection and gust.
pub fn next_pitch(pitch: i64, surface: i64, gust: i64) -> i64 {
    (pitch + pitch / 10 + surface + gust).clamp(-MAX_PITCH, MAX_PITCH)
}

/// Returns a node's lane, assuming consecutive groups of three.
pub fn lane(node: NodeId) -> u32 {
    node.0 % 3
}

/// The result of [`RoundBuffer::record`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SampleOutcome {
    /// Whether the sample opened its round.
    pub first: bool,
    /// The round that was evicted to make room.
    pub dropped: Option<u64>,
    /// Whether the sample completed its round.
    pub last: bool,
}

/// The samples of open rounds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct RoundBuffer {
    open: SortedMap<u64, Vec<(NodeId, i64)>>,
    last_closed: Option<u64>,
}

impl RoundBuffer {
    /// Records a sample of a round that is complete with `expected` samples. Ignores late and duplicate samples.
    pub fn record(&mut self, round: u64, from: NodeId, value: i64, expected: usize) -> SampleOutcome {
        let mut outcome = SampleOutcome::default();
        if self.last_closed.is_some_and(|closed| round <= closed) {
            return outcome;
        }
        if !self.open.contains_key(&round) {
            outcome.first = true;
            outcome.dropped = self.open.keys().next().copied().filter(|_| self.open.len() >= MAX_ROUNDS);
            if let Some(oldest) = &outcome.dropped {
                self.open.remove(oldest);
            }
        }
        let samples = self.open.or_default(round);
        if samples.iter().all(|(sender, _)| *sender != from) {
            samples.push((from, value));
            outcome.last = samples.len() >= expected;
        }
        outcome
    }
    /// Closes a round and returns its samples, sorted by sender.
    pub fn close(&mut self, round: u64) -> Vec<(NodeId, i64)> {
        let mut samples = self.open.remove(&round).unwrap_or_default();
        self.last_closed = self.last_closed.max(Some(round));
        samples.compact_sort();
        samples
    }
    /// Discards all rounds up to and including `round`.
    pub fn discard_through(&mut self, round: u64) {
        self.open.retain(|open, _| *open > round);
        self.last_closed = self.last_closed.max(Some(round));
    }
}

/// A flight-control event, for the checks and the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum FlightEvent {
    /// A flight computer issued a command.
    Commanded {
        round: u64,
        /// The target pitch.
        wish: i64,
        /// The pitch selected by the vote.
        pitch: i64,
        command: i64,
        /// The number of missing sensor samples.
        missing: u32,
        /// Whether the computer is faulty (failed or injected; a design flaw does not count).
        broken: bool,
    },
    /// An actuator moved.
    Pushed {
        round: u64,
        position: i64,
        /// The number of missing commands.
        missing: u32,
        /// Whether the actuator has a known fault.
        broken: bool,
    },
    /// The airframe combined the actuator positions into an elevator deflection.
    Deflected {
        round: u64,
        /// The deflection, or `None` if too few actuators responded and the elevator did not move.
        surface: Option<i64>,
        /// The number of actuators that did not respond.
        missing: u32,
    },
    /// The aircraft left the flight envelope.
    Departed,
}

/// Formats thousandths of a degree for display.
pub fn degrees(millidegrees: i64) -> String {
    let tenths = millidegrees / 100;
    let (sign, magnitude) = (if tenths < 0 { "−" } else { "" }, tenths.unsigned_abs());
    format!("{sign}{}.{}°", magnitude / 10, magnitude % 10)
}

impl SystemEvent for FlightEvent {
    const NAMES: &[&str] = &["commanded", "pushed", "deflected", "departed"];
}

impl FlightEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            FlightEvent::Commanded { .. } => "commanded",
            FlightEvent::Pushed { .. } => "pushed",
            FlightEvent::Deflected { .. } => "deflected",
            FlightEvent::Departed => "departed",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        let missing_suffix =
            |missing: u32| if missing > 0 { tr!(" (missing inputs: {missing})") } else { String::new() };
        match self {
            FlightEvent::Commanded { round, pitch, command, missing, .. } => {
                let (pitch, command) = (degrees(*pitch), degrees(*command));
                tr!("selects pitch {pitch} in round {round}{} and commands {command}", missing_suffix(*missing))
            }
            FlightEvent::Pushed { round, position, missing, .. } => {
                tr!("moves to {} in round {round}{}", degrees(*position), missing_suffix(*missing))
            }
            FlightEvent::Deflected { round, surface: Some(surface), missing } => {
                tr!("deflects its elevator to {} in round {round}{}", degrees(*surface), missing_suffix(*missing))
            }
            FlightEvent::Deflected { round, surface: None, .. } => {
                tr!("keeps its elevator position in round {round}: too few actuators responded")
            }
            FlightEvent::Departed => "leaves the flight envelope".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_law_stabilizes_the_unstable_airframe() {
        let mut pitch = 1_000;
        for _ in 0..40 {
            pitch = next_pitch(pitch, 0, 0);
        }
        assert!(pitch > MAX_SAFE_PITCH, "{pitch}");
        for (start, target) in [(0, 5_000), (8_000, -4_000), (-10_000, 0)] {
            let mut pitch = start;
            for _ in 0..20 {
                pitch = next_pitch(pitch, control_law(target, pitch), 0);
            }
            assert!(pitch.abs_diff(target) < 50, "from {start} to {target}: {pitch}");
        }
        assert_eq!(next_pitch(10_000, control_law(10_000, 10_000), 0), 10_000, "the target is a fixed point");
    }

    #[test]
    fn control_law_is_monotonic() {
        for target in [-10_000, 0, 7_000] {
            let commands: Vec<i64> = (-60..60).map(|pitch| control_law(target, pitch * 1_000)).collect();
            assert!(commands.is_sorted_by(|previous, next| previous >= next), "the command falls as the pitch rises");
            assert!(commands.iter().all(|command| command.abs() <= MAX_DEFLECTION));
        }
    }

    #[test]
    fn closed_rounds_ignore_late_samples() {
        let mut rounds = RoundBuffer::default();
        let (first, second) = (NodeId(1), NodeId(2));
        assert_eq!(rounds.record(3, first, 10, 2), SampleOutcome { first: true, ..SampleOutcome::default() });
        assert_eq!(rounds.record(3, first, 11, 2), SampleOutcome::default(), "duplicates are ignored");
        assert!(rounds.record(3, second, 12, 2).last);
        assert_eq!(rounds.close(3), [(first, 10), (second, 12)]);
        assert_eq!(rounds.record(3, first, 10, 2), SampleOutcome::default(), "the round is closed");
        for round in 4..4 + MAX_ROUNDS as u64 {
            assert_eq!(rounds.record(round, first, 0, 2).dropped, None);
        }
        assert_eq!(rounds.record(99, first, 0, 2).dropped, Some(4), "the oldest round is evicted");
        rounds.discard_through(98);
        assert_eq!(rounds.close(50), []);
        assert_eq!(rounds.record(98, first, 0, 2), SampleOutcome::default());
    }
}
