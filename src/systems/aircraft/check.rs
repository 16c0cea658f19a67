//! Checks triple modular redundancy: while fewer than half of the sensors, of the computers and of the actuators are
//! faulty, the elevator is where a correct computer would command it.
//!
//! Applying the control law to a round's lowest and highest correct readings bounds the correct commands. Faulty
//! components are sensors that report something other than their reading, failed or Byzantine nodes, and missing
//! inputs. A software design flaw does not count as a fault, because it is unknown. The check therefore reports a
//! violation when all computers run the same flawed program.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Fact, Record, Violation, What, World};
use crate::sim::{RecordId, Scale, Table};
use crate::systems::voting::lying::{self, Liars};
use crate::systems::voting::{self};

use super::protocol::{Told, degrees, law};

const NAME: &str = "steered";
const PROMISE: &str = "While fewer than half of the components in each stage (sensors, computers, actuators) are \
    faulty, the elevator position matches a correct computer's command.";
pub const ROUNDS: usize = 32;
/// The number of redundant components per stage.
const LANES: u32 = 3;

#[derive(Clone, Debug, Default)]
struct Round {
    /// The readings of correct sensors, with their records.
    honest: Vec<(i64, RecordId)>,
    targets: Vec<i64>,
    /// The number of sensors that misreported.
    liars: u32,
    /// The maximum number of samples that any computer missed.
    missing_samples: u32,
    broken: u32,
    /// The maximum number of commands that any actuator missed.
    missing_commands: u32,
    stuck: u32,
}

#[derive(Clone, Debug, Default)]
struct Steered {
    rounds: Table<u64, Rc<Round>>,
    liars: Liars,
}

impl Steered {
    fn round(&mut self, number: u64) -> Option<&mut Round> {
        lying::round(&mut self.rounds, number, ROUNDS)
    }

    fn check_deflection(
        &mut self,
        record: &Record,
        number: u64,
        at: i64,
        missing: u32,
        world: &World,
    ) -> Option<Violation> {
        let byzantine = self.liars.count(world);
        let round = self.rounds.get(&number)?;
        let faulty =
            [round.liars + round.missing_samples, round.broken + round.missing_commands, round.stuck + missing];
        if faulty.iter().any(|count| 2 * (count + byzantine) >= LANES) {
            return None;
        }
        let right = round.targets.iter().flat_map(|wish| round.honest.iter().map(|(pitch, _)| law(*wish, *pitch)));
        let (low, high) = (right.clone().min()?, right.max()?);
        if (low..=high).contains(&at) {
            return None;
        }
        let told = tr!(
            "the elevator of {} is at {} in round {number}, but a correct command is between {} and {}; \
             faulty sensors: {}, computers: {}, actuators: {}",
            world.name(record.node),
            degrees(at),
            degrees(low),
            degrees(high),
            faulty[0],
            faulty[1],
            faulty[2],
        );
        let mut evidence: Vec<RecordId> = round.honest.iter().map(|(_, record)| *record).collect();
        evidence.push(record.id);
        let (at, record, node) = (record.at, record.id, record.node);
        Some(Violation { check: Rc::from(NAME), at, record, node, told: Rc::from(told), evidence })
    }
}

impl Check for Steered {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["deflected"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Spoilt { .. } => self.liars.spoilt(record),
            What::Fact(Fact::Vote(voting::protocol::Told::Sensed { round, reading, said })) => {
                let Some(round) = self.round(*round) else { return };
                if reading == said {
                    round.honest.push((*reading, record.id));
                } else {
                    round.liars += 1;
                }
            }
            What::Fact(Fact::Flight(Told::Commanded { round, wish, missing, broken, .. })) => {
                let Some(round) = self.round(*round) else { return };
                round.targets.push(*wish);
                round.missing_samples = round.missing_samples.max(*missing);
                round.broken += u32::from(*broken);
            }
            What::Fact(Fact::Flight(Told::Pushed { round, missing, broken, .. })) => {
                let Some(round) = self.round(*round) else { return };
                round.missing_commands = round.missing_commands.max(*missing);
                round.stuck += u32::from(*broken);
            }
            What::Fact(Fact::Flight(Told::Deflected { round, surface: Some(surface), missing })) => {
                found.extend(self.check_deflection(record, *round, *surface, *missing, world));
            }
            _ => {}
        }
    }
    fn weigh(&self, scale: &mut Scale) {
        let lists = |round: &Round| {
            round.honest.capacity() * size_of::<(i64, RecordId)>() + round.targets.capacity() * size_of::<i64>()
        };
        lying::weigh(&self.rounds, &self.liars, lists, scale);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "elevator position is correct", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Steered::default())
}
