//! Checks triple modular redundancy: while fewer than half of the sensors, of the computers and of the actuators are
//! faulty, the elevator is where a correct computer would command it.
//!
//! Applying the control law to a round's lowest and highest correct readings bounds the correct commands. Faulty
//! components are sensors that report something other than their reading, failed or Byzantine nodes, and missing
//! inputs. A software design flaw does not count as a fault, because it is unknown. The check therefore reports a
//! violation when all computers run the same flawed program.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, World};
use crate::sim::{MemoryUsage, RecordId, SortedMap};
use crate::systems::voting::check_state::{self, ByzantineNodes};
use crate::systems::voting::protocol::VoteEvent;

use super::protocol::{FlightEvent, control_law, degrees};

const NAME: &str = "steered";
const PROPERTY: &str = "While fewer than half of the components in each stage (sensors, computers, actuators) are \
    faulty, the elevator position matches a correct computer's command.";
pub const MAX_TRACKED_ROUNDS: usize = 32;
/// The number of redundant components per stage.
const LANES: u32 = 3;

#[derive(Clone, Debug, Default)]
struct RoundObservations {
    /// The readings of correct sensors, with their records.
    correct_readings: Vec<(i64, RecordId)>,
    targets: Vec<i64>,
    /// The number of sensors that misreported.
    faulty_sensors: u32,
    /// The maximum number of samples that any computer missed.
    missing_samples: u32,
    faulty_computers: u32,
    /// The maximum number of commands that any actuator missed.
    missing_commands: u32,
    faulty_actuators: u32,
}

#[derive(Clone, Debug, Default)]
struct ElevatorCheck {
    rounds: SortedMap<u64, Rc<RoundObservations>>,
    byzantine: ByzantineNodes,
}

impl ElevatorCheck {
    fn round_mut(&mut self, number: u64) -> Option<&mut RoundObservations> {
        check_state::round_mut(&mut self.rounds, number, MAX_TRACKED_ROUNDS)
    }

    fn check_deflection(
        &mut self,
        record: &Record,
        number: u64,
        surface: i64,
        missing: u32,
        world: &World,
    ) -> Option<Violation> {
        let byzantine = self.byzantine.count(world);
        let round = self.rounds.get(&number)?;
        let faulty = [
            round.faulty_sensors + round.missing_samples,
            round.faulty_computers + round.missing_commands,
            round.faulty_actuators + missing,
        ];
        if faulty.iter().any(|count| 2 * (count + byzantine) >= LANES) {
            return None;
        }
        let correct_commands = round
            .targets
            .iter()
            .flat_map(|target| round.correct_readings.iter().map(|(pitch, _)| control_law(*target, *pitch)));
        let (low, high) = (correct_commands.clone().min()?, correct_commands.max()?);
        if (low..=high).contains(&surface) {
            return None;
        }
        let description = tr!(
            "the elevator of {} is at {} in round {number}, but a correct command is between {} and {}; \
             faulty sensors: {}, computers: {}, actuators: {}",
            world.name(record.node),
            degrees(surface),
            degrees(low),
            degrees(high),
            faulty[0],
            faulty[1],
            faulty[2],
        );
        let mut evidence: Vec<RecordId> = round.correct_readings.iter().map(|(_, record)| *record).collect();
        evidence.push(record.id);
        let (at, record, node) = (record.at, record.id, record.node);
        Some(Violation { check: Rc::from(NAME), at, record, node, told: Rc::from(description), evidence })
    }
}

impl Check for ElevatorCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["deflected"]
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
            RecordKind::Fact(Event::Flight(FlightEvent::Commanded {
                round,
                wish: target,
                missing,
                broken: faulty,
                ..
            })) => {
                let Some(round) = self.round_mut(*round) else { return };
                round.targets.push(*target);
                round.missing_samples = round.missing_samples.max(*missing);
                round.faulty_computers += u32::from(*faulty);
            }
            RecordKind::Fact(Event::Flight(FlightEvent::Pushed { round, missing, broken: faulty, .. })) => {
                let Some(round) = self.round_mut(*round) else { return };
                round.missing_commands = round.missing_commands.max(*missing);
                round.faulty_actuators += u32::from(*faulty);
            }
            RecordKind::Fact(Event::Flight(FlightEvent::Deflected { round, surface: Some(surface), missing })) => {
                violations.extend(self.check_deflection(record, *round, *surface, *missing, world));
            }
            _ => {}
        }
    }
    fn weigh(&self, scale: &mut MemoryUsage) {
        let heap_bytes = |round: &RoundObservations| {
            round.correct_readings.capacity() * size_of::<(i64, RecordId)>()
                + round.targets.capacity() * size_of::<i64>()
        };
        check_state::report_size(&self.rounds, &self.byzantine, heap_bytes, scale);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "elevator position is correct", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(ElevatorCheck::default())
}
