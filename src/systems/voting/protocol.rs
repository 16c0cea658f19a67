//! Voting rules, which derive one output from redundant inputs so that a minority of faulty inputs is masked.
//!
//! Triplicated modules with a majority voter are due to von Neumann ("Probabilistic Logics and the Synthesis of
//! Reliable Organisms from Unreliable Components", 1956). With independent modules of reliability r, 2 of 3 are correct
//! with probability 3r² − 2r³ (Lyons and Vanderkulk, "The Use of Triple-Modular Redundancy to Improve Computer
//! Reliability", IBM Journal 6(2), 1962). Flight controls use mid-value select, with a monitor that excludes a channel
//! that stays far from the selected value (Osder, "Practical View of Redundancy Management Application and Theory",
//! Journal of Guidance, Control, and Dynamics 22(1), 1999).
//!
//! An exact majority needs bit-identical inputs. That suits computers running in lockstep on the same data, but not
//! sensors, which never agree exactly. A median has no such requirement: if fewer than half of the inputs are faulty,
//! it lies between two correct ones. A single faulty input can shift a mean arbitrarily.

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{CompactSort, NodeId, SortedMap};

/// The maximum number of inputs per voter. Further ones are ignored.
pub const MAX_INPUTS: usize = 64;
/// The maximum number of open rounds per voter. Beyond it, the oldest is dropped.
pub const MAX_ROUNDS: usize = 16;

crate::choice! {
    /// How a voter selects its output.
    pub enum VotingRule {
        /// The voter outputs the value on which more than half of all inputs agree exactly, or nothing.
        Exact = "exact-majority",
        /// The voter outputs the middle value, or the mean of the two middle values for an even number of inputs.
        Median = "median",
        /// The voter outputs the median and excludes any input that exceeds the tolerance for too many rounds.
        MidValue = "mid-value-select",
        /// The voter outputs the mean of all inputs.
        Mean = "mean",
    }
}

/// A sensor's sample or a voter's output.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sample {
    /// The sampling round. Samples of the same round are voted on together.
    pub round: u64,
    pub value: i64,
}

impl WireMessage for Sample {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        "Sample"
    }
    fn label(&self) -> String {
        tr!("value {}", self.value)
    }
    fn form(&self) -> MessageRole {
        MessageRole::Request
    }
    fn bytes(&self) -> u32 {
        24
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        vec![("round", self.round.to_string()), ("value", self.value.to_string())]
    }
    fn spoil(&mut self, random: u64) -> bool {
        // Shift the value up or down by a large random amount.
        let offset = 1_000 + (random % 9_000) as i64;
        self.value = self.value.saturating_add(if random & 1 == 0 { offset } else { -offset });
        true
    }
}

/// A voting event, for the checks and the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum VoteEvent {
    /// A sensor took a sample.
    Sensed {
        round: u64,
        /// The measured value.
        reading: i64,
        /// The reported value.
        said: i64,
    },
    /// A voter closed a round.
    Heard {
        round: u64,
        /// The number of missing inputs.
        missing: u32,
        /// The total number of inputs.
        of: u32,
    },
    /// A voter in the last stage produced the final output.
    Acted {
        round: u64,
        /// The output, or `None` if the vote selected no value.
        value: Option<i64>,
    },
}

impl SystemEvent for VoteEvent {
    const NAMES: &[&str] = &["sensed", "heard", "acted"];
}

impl VoteEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            VoteEvent::Sensed { .. } => "sensed",
            VoteEvent::Heard { .. } => "heard",
            VoteEvent::Acted { .. } => "acted",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            VoteEvent::Sensed { round, reading, said: reported } if reading == reported => {
                tr!("measures {reading} in round {round}")
            }
            VoteEvent::Sensed { round, reading, said: reported } => {
                tr!("measures {reading} in round {round} but reports {reported}")
            }
            VoteEvent::Heard { round, missing: 0, .. } => tr!("received all inputs in round {round}"),
            VoteEvent::Heard { round, missing, of: expected } => {
                tr!("is missing {missing} of {expected} inputs in round {round}")
            }
            VoteEvent::Acted { round, value: Some(value) } => tr!("outputs {value} in round {round}"),
            VoteEvent::Acted { round, value: None } => tr!("has no majority in round {round}"),
        }
    }
}

/// Returns the value reported by more than half of `expected` inputs.
pub fn majority(values: &[i64], expected: usize) -> Option<i64> {
    let count = |value: i64| values.iter().filter(|other| **other == value).count();
    values.iter().copied().find(|value| 2 * count(*value) > expected)
}

/// Returns the median. For an even count, this is the mean of the two middle values, rounded down.
pub fn median(values: &[i64]) -> Option<i64> {
    let mut sorted = values.to_vec();
    sorted.compact_sort();
    let upper = *sorted.get(sorted.len() / 2)?;
    let lower = sorted[(sorted.len() - 1) / 2];
    // Widen to avoid overflow.
    Some((i128::from(lower) + i128::from(upper)).div_euclid(2) as i64)
}

/// Returns the mean, rounded down.
pub fn mean(values: &[i64]) -> Option<i64> {
    let sum: i128 = values.iter().copied().map(i128::from).sum();
    (!values.is_empty()).then(|| sum.div_euclid(values.len() as i128) as i64)
}

/// The configuration of the mid-value monitor.
#[derive(Clone, Copy, Debug)]
pub struct Tolerance {
    /// The maximum deviation of an input from the selected value.
    pub apart: i64,
    /// The number of consecutive rounds for which an input may deviate further before it is excluded.
    pub rounds: u32,
}

/// Mid-value select: the median of the inputs still in use. An input that deviates for too long while the majority
/// agrees is excluded permanently.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct MidValueSelector {
    /// The number of consecutive rounds for which each input has deviated.
    deviating_rounds: SortedMap<NodeId, u32>,
    excluded: Vec<NodeId>,
}

impl MidValueSelector {
    pub fn excluded(&self) -> &[NodeId] {
        &self.excluded
    }
    /// Selects a round's value. Returns `None` if no input remains, or if only two remain and they disagree, since
    /// either could be wrong.
    pub fn select(&mut self, inputs: &[(NodeId, i64)], tolerance: Tolerance) -> Option<i64> {
        let in_use: Vec<(NodeId, i64)> =
            inputs.iter().copied().filter(|(input, _)| !self.excluded.contains(input)).collect();
        let values: Vec<i64> = in_use.iter().map(|(_, value)| *value).collect();
        let selected = median(&values)?;
        let deviates = |value: i64| value.abs_diff(selected) > tolerance.apart.unsigned_abs();
        if let [a, b] = values[..]
            && a.abs_diff(b) > tolerance.apart.unsigned_abs()
        {
            return None;
        }
        // The faulty inputs can be identified only if a majority is close to the selected value.
        let has_majority = 2 * values.iter().filter(|value| deviates(**value)).count() < values.len();
        for (input, value) in in_use.iter().filter(|_| has_majority) {
            if !deviates(*value) {
                self.deviating_rounds.remove(input);
                continue;
            }
            let rounds = self.deviating_rounds.or_default(*input);
            *rounds += 1;
            if *rounds > tolerance.rounds {
                self.excluded.push(*input);
                self.deviating_rounds.remove(input);
            }
        }
        Some(selected)
    }
}

/// Selects a round's output. `expected` counts all inputs, including missing ones.
pub fn vote(
    rule: VotingRule,
    inputs: &[(NodeId, i64)],
    expected: usize,
    state: &mut MidValueSelector,
    tolerance: Tolerance,
) -> Option<i64> {
    let values: Vec<i64> = inputs.iter().map(|(_, value)| *value).collect();
    match rule {
        VotingRule::Exact => majority(&values, expected),
        VotingRule::Median => median(&values),
        VotingRule::MidValue => state.select(inputs, tolerance),
        VotingRule::Mean => mean(&values),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{RngPurpose, RngStream};

    #[test]
    fn median_and_majority_mask_one_fault_but_mean_does_not() {
        for faulty in [i64::MIN, -1, 0, 99, 101, i64::MAX] {
            let samples = [100, faulty, 100];
            assert_eq!((majority(&samples, 3), median(&samples)), (Some(100), Some(100)));
        }
        assert_eq!(mean(&[100, 100, 400]), Some(200));
        assert_eq!(majority(&[100, 101, 102], 3), None, "correct sensors never agree exactly");
        assert_eq!(majority(&[100, 100], 5), None, "2 of 5 is not a majority");
        assert_eq!((median(&[]), mean(&[]), majority(&[], 0)), (None, None, None));
        assert_eq!(
            (median(&[1, 4]), median(&[-4, -1]), mean(&[i64::MAX, i64::MAX])),
            (Some(2), Some(-3), Some(i64::MAX))
        );
    }

    #[test]
    fn median_is_bounded_by_correct_inputs() {
        let mut rng = RngStream::new(1, RngPurpose::Faults);
        for round in 0..2_000u64 {
            let n = 1 + 2 * rng.below(5) as usize;
            let faulty = rng.below(n as u64 / 2 + 1) as usize;
            let mut samples: Vec<i64> = (0..n - faulty).map(|_| 1_000 + rng.below(20) as i64).collect();
            let (low, high) = (
                *samples.iter().min().expect("there is at least one input"),
                *samples.iter().max().expect("there is at least one input"),
            );
            samples.extend((0..faulty).map(|_| rng.bits() as i64));
            let median = median(&samples).expect("there is at least one input");
            assert!((low..=high).contains(&median), "round {round}: {median} of {samples:?}");
        }
    }

    #[test]
    fn mid_value_select_excludes_persistent_outliers() {
        let (mut state, tolerance) = (MidValueSelector::default(), Tolerance { apart: 10, rounds: 2 });
        let round = |a, b, c| [(NodeId(1), a), (NodeId(2), b), (NodeId(3), c)];
        for _ in 0..2 {
            assert_eq!(state.select(&round(100, 500, 104), tolerance), Some(104));
            assert_eq!(state.excluded(), []);
        }
        assert_eq!(state.select(&round(100, 105, 104), tolerance), Some(104), "the input has recovered");
        for _ in 0..3 {
            state.select(&round(100, 500, 104), tolerance);
        }
        assert_eq!(state.excluded(), [NodeId(2)]);
        assert_eq!(state.select(&round(100, 500, 104), tolerance), Some(102), "the mean of the remaining two");
        assert_eq!(state.select(&round(100, 100, 300), tolerance), None, "the remaining two disagree");
    }

    /// Returns the probability of a correct majority among `n` independent inputs of reliability `r`, assuming that
    /// wrong inputs never agree. Enumerates every pattern of correct and wrong inputs.
    fn reliability(n: u32, r: f64) -> f64 {
        let pattern = |pattern: u32| {
            let is_correct = |index: u32| pattern >> index & 1 == 1;
            let samples: Vec<i64> =
                (0..n).map(|index| if is_correct(index) { 0 } else { i64::from(index) + 1 }).collect();
            let weight: f64 = (0..n).map(|index| if is_correct(index) { r } else { 1.0 - r }).product();
            if majority(&samples, n as usize) == Some(0) { weight } else { 0.0 }
        };
        (0..1 << n).map(pattern).sum()
    }

    #[test]
    fn reliability_matches_published_values() {
        let assert_near = |actual: f64, expected: f64| {
            assert!((actual - expected).abs() < 1e-10, "expected {expected}, got {actual}")
        };
        assert_near(reliability(3, 0.9), 0.972);
        assert_near(reliability(5, 0.99), 0.9999901494);
        for r in [0.0, 0.3, 0.5, 0.77, 1.0] {
            assert_near(reliability(3, r), 3.0 * r * r - 2.0 * r * r * r);
        }
        // For exponential lifetimes of mean 1, three modules are as reliable as one at t = ln 2, and worse after that.
        let (triplex, simplex) = (|t: f64| reliability(3, libm::exp(-t)), |t: f64| libm::exp(-t));
        assert_near(triplex(core::f64::consts::LN_2), 0.5);
        assert!(triplex(0.69) > simplex(0.69) && triplex(0.70) < simplex(0.70));
        // The mean lifetime of the triple is the integral of its reliability: 5/6.
        let step = 1e-2;
        let mean: f64 = (0..4_000).map(|index| triplex((f64::from(index) + 0.5) * step) * step).sum();
        assert!((mean - 5.0 / 6.0).abs() < 1e-4, "{mean}");
    }
}
