//! Checks triple modular redundancy: while fewer than half of the sensors, of the computers and of the actuators are
//! faulty, the elevator is where a correct computer would command it.
//!
//! Applying the control law to a round's lowest and highest correct readings bounds the correct commands. Faulty
//! components are sensors that report something other than their reading, failed or Byzantine nodes, and missing
//! inputs. A software design flaw does not count as a fault, because it is unknown. The check therefore reports a
//! violation when all computers run the same flawed program.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::MemoryUsage;
use crate::systems::voting::check_state::RecentRounds;

use super::protocol::{FlightEvent, control_law, degrees};

const NAME: &str = "steered";
const PROPERTY: &str = "While fewer than half of the components in each stage (sensors, computers, actuators) are \
    faulty, the elevator position matches a correct computer's command.";
pub const MAX_TRACKED_ROUNDS: usize = 32;
/// The number of redundant components per stage.
const LANES: u32 = 3;

const WRONG_DEFLECTION: ViolationKind = ViolationKind::new("wrong-deflection");

/// One round's observations of the stages after the sensors.
#[derive(Clone, Debug, Default)]
struct Stages {
    targets: Vec<i64>,
    /// The maximum number of samples that any computer missed.
    missing_samples: u32,
    faulty_computers: u32,
    /// The maximum number of commands that any actuator missed.
    missing_commands: u32,
    faulty_actuators: u32,
}

#[derive(Clone, Debug, Default)]
struct ElevatorCheck {
    rounds: RecentRounds<Stages, MAX_TRACKED_ROUNDS>,
}

impl ElevatorCheck {
    fn check_deflection(
        &mut self,
        record: &Record,
        number: u64,
        surface: i64,
        missing: u32,
        world: &World,
    ) -> Option<Violation> {
        let byzantine = self.rounds.count_byzantine(world);
        let round = self.rounds.get(number)?;
        let stages = &round.stages;
        let faulty = [
            round.faulty_sensors + stages.missing_samples,
            stages.faulty_computers + stages.missing_commands,
            stages.faulty_actuators + missing,
        ];
        if faulty.iter().any(|count| 2 * (count + byzantine) >= LANES) {
            return None;
        }
        let correct_commands =
            stages.targets.iter().flat_map(|target| round.correct_readings().map(|pitch| control_law(*target, pitch)));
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
        let evidence = round.evidence(record.id);
        let (at, record, node) = (record.at, record.id, record.node);
        Some(Violation {
            check: Rc::from(NAME),
            kind: WRONG_DEFLECTION,
            at,
            record,
            node,
            told: Rc::from(description),
            evidence,
        })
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
            RecordKind::Fact(Event::Flight(FlightEvent::Commanded {
                round,
                wish: target,
                missing,
                broken: faulty,
                ..
            })) => {
                let Some(stages) = self.rounds.stages_mut(*round) else { return };
                stages.targets.push(*target);
                stages.missing_samples = stages.missing_samples.max(*missing);
                stages.faulty_computers += u32::from(*faulty);
            }
            RecordKind::Fact(Event::Flight(FlightEvent::Pushed { round, missing, broken: faulty, .. })) => {
                let Some(stages) = self.rounds.stages_mut(*round) else { return };
                stages.missing_commands = stages.missing_commands.max(*missing);
                stages.faulty_actuators += u32::from(*faulty);
            }
            RecordKind::Fact(Event::Flight(FlightEvent::Deflected { round, surface: Some(surface), missing })) => {
                violations.extend(self.check_deflection(record, *round, *surface, *missing, world));
            }
            _ => self.rounds.observe(record),
        }
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        self.rounds.report_size(|stages| stages.targets.capacity() * size_of::<i64>(), usage);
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
