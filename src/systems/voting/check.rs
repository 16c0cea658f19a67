//! Checks that redundancy masks faults: while fewer than half of a voter's inputs are faulty, the final output lies
//! between two correct sensor readings of that round.
//!
//! Faulty inputs are sensors that report something other than their reading, Byzantine nodes, and missing samples. A
//! software design flaw does not count as a fault, because it is unknown. The check therefore reports a violation when
//! all channels run the same flawed program.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, World};
use crate::sim::{MemoryUsage, RecordId, SortedMap};

use super::check_state::{self, ByzantineNodes};
use super::protocol::VoteEvent;

const NAME: &str = "voted";
const PROPERTY: &str =
    "While fewer than half of the inputs are faulty or missing, the output lies between two correct sensor readings.";
pub const MAX_TRACKED_ROUNDS: usize = 64;

#[derive(Clone, Debug, Default)]
struct RoundObservations {
    /// The readings of correct sensors, with their records.
    correct_readings: Vec<(i64, RecordId)>,
    faulty_sensors: u32,
    /// The maximum number of inputs that any voter missed.
    missing: u32,
    total_inputs: u32,
}

#[derive(Clone, Debug, Default)]
struct VotingCheck {
    rounds: SortedMap<u64, Rc<RoundObservations>>,
    byzantine: ByzantineNodes,
}

impl VotingCheck {
    fn round_mut(&mut self, number: u64) -> Option<&mut RoundObservations> {
        check_state::round_mut(&mut self.rounds, number, MAX_TRACKED_ROUNDS)
    }

    fn check_output(&mut self, record: &Record, number: u64, value: i64, world: &World) -> Option<Violation> {
        let byzantine = self.byzantine.count(world);
        let round = self.rounds.get(&number)?;
        let faulty = round.faulty_sensors + round.missing + byzantine;
        if 2 * faulty >= round.total_inputs {
            return None;
        }
        let low = round.correct_readings.iter().map(|(reading, _)| *reading).min()?;
        let high = round.correct_readings.iter().map(|(reading, _)| *reading).max()?;
        if (low..=high).contains(&value) {
            return None;
        }
        let voter = world.name(record.node);
        let description = tr!(
            "{voter} outputs {value} in round {number}, but correct sensors read {low} to {high}; \
             {faulty} of {} inputs were faulty",
            round.total_inputs
        );
        let mut evidence: Vec<RecordId> = round.correct_readings.iter().map(|(_, record)| *record).collect();
        evidence.push(record.id);
        let (at, record, node) = (record.at, record.id, record.node);
        Some(Violation { check: Rc::from(NAME), at, record, node, told: Rc::from(description), evidence })
    }
}

impl Check for VotingCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["acted"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Spoilt { .. } => self.byzantine.record_corruption(record),
            RecordKind::Fact(Event::Vote(VoteEvent::Sensed { round, reading, said: reported })) => {
                let Some(round) = self.round_mut(*round) else { return };
                if reading == reported {
                    round.correct_readings.push((*reading, record.id));
                } else {
                    round.faulty_sensors += 1;
                }
            }
            RecordKind::Fact(Event::Vote(VoteEvent::Heard { round, missing, of: expected })) => {
                let Some(round) = self.round_mut(*round) else { return };
                (round.missing, round.total_inputs) = (round.missing.max(*missing), round.total_inputs.max(*expected));
            }
            RecordKind::Fact(Event::Vote(VoteEvent::Acted { round, value: Some(value) })) => {
                violations.extend(self.check_output(record, *round, *value, world));
            }
            _ => {}
        }
    }
    fn weigh(&self, scale: &mut MemoryUsage) {
        check_state::report_size(
            &self.rounds,
            &self.byzantine,
            |round| round.correct_readings.capacity() * size_of::<(i64, RecordId)>(),
            scale,
        );
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "output matches correct sensors", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(VotingCheck::default())
}
