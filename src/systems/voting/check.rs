//! Checks that redundancy masks faults: while fewer than half of a voter's inputs are faulty, the final output lies
//! between two correct sensor readings of that round.
//!
//! Faulty inputs are sensors that report something other than their reading, Byzantine nodes, and missing samples. A
//! software design flaw does not count as a fault, because it is unknown. The check therefore reports a violation when
//! all channels run the same flawed program.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Fact, Record, Violation, What, World};
use crate::sim::{RecordId, Scale, Table};

use super::lying::{self, Liars};
use super::protocol::Told;

const NAME: &str = "voted";
const PROMISE: &str =
    "While fewer than half of the inputs are faulty or missing, the output lies between two correct sensor readings.";
pub const ROUNDS: usize = 64;

#[derive(Clone, Debug, Default)]
struct Round {
    /// The readings of correct sensors, with their records.
    honest: Vec<(i64, RecordId)>,
    liars: u32,
    /// The maximum number of inputs that any voter missed.
    missing: u32,
    of: u32,
}

#[derive(Clone, Debug, Default)]
struct Voted {
    rounds: Table<u64, Rc<Round>>,
    liars: Liars,
}

impl Voted {
    fn round(&mut self, number: u64) -> Option<&mut Round> {
        lying::round(&mut self.rounds, number, ROUNDS)
    }

    fn acted(&mut self, record: &Record, number: u64, value: i64, world: &World) -> Option<Violation> {
        let byzantine = self.liars.count(world);
        let round = self.rounds.get(&number)?;
        let faulty = round.liars + round.missing + byzantine;
        if 2 * faulty >= round.of {
            return None;
        }
        let low = round.honest.iter().map(|(reading, _)| *reading).min()?;
        let high = round.honest.iter().map(|(reading, _)| *reading).max()?;
        if (low..=high).contains(&value) {
            return None;
        }
        let me = world.name(record.node);
        let told = tr!(
            "{me} outputs {value} in round {number}, but correct sensors read {low} to {high}; \
             {faulty} of {} inputs were faulty",
            round.of
        );
        let mut evidence: Vec<RecordId> = round.honest.iter().map(|(_, record)| *record).collect();
        evidence.push(record.id);
        let (at, record, node) = (record.at, record.id, record.node);
        Some(Violation { check: Rc::from(NAME), at, record, node, told: Rc::from(told), evidence })
    }
}

impl Check for Voted {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["acted"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Spoilt { .. } => self.liars.spoilt(record),
            What::Fact(Fact::Vote(Told::Sensed { round, reading, said })) => {
                let Some(round) = self.round(*round) else { return };
                if reading == said {
                    round.honest.push((*reading, record.id));
                } else {
                    round.liars += 1;
                }
            }
            What::Fact(Fact::Vote(Told::Heard { round, missing, of })) => {
                let Some(round) = self.round(*round) else { return };
                (round.missing, round.of) = (round.missing.max(*missing), round.of.max(*of));
            }
            What::Fact(Fact::Vote(Told::Acted { round, value: Some(value) })) => {
                found.extend(self.acted(record, *round, *value, world));
            }
            _ => {}
        }
    }
    fn weigh(&self, scale: &mut Scale) {
        lying::weigh(&self.rounds, &self.liars, |round| round.honest.capacity() * size_of::<(i64, RecordId)>(), scale);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "output matches correct sensors", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Voted::default())
}
