//! Checks that redundancy masks faults: while fewer than half of a voter's inputs are faulty, the final output lies
//! between two correct sensor readings of that round.
//!
//! Faulty inputs are sensors that report something other than their reading, Byzantine nodes, and missing samples. A
//! software design flaw does not count as a fault, because it is unknown. The check therefore reports a violation when
//! all channels run the same flawed program.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::MemoryUsage;

use super::check_state::RecentRounds;
use super::protocol::VoteEvent;

const NAME: &str = "voted";
const PROPERTY: &str =
    "While fewer than half of the inputs are faulty or missing, the output lies between two correct sensor readings.";
pub const MAX_TRACKED_ROUNDS: usize = 64;

const UNMASKED_FAULT: ViolationKind = ViolationKind::new("unmasked-fault");

/// One round's observations of the stages after the sensors.
#[derive(Clone, Debug, Default)]
struct Stages {
    /// The maximum number of inputs that any voter missed.
    missing: u32,
    total_inputs: u32,
}

#[derive(Clone, Debug, Default)]
struct VotingCheck {
    rounds: RecentRounds<Stages, MAX_TRACKED_ROUNDS>,
}

impl VotingCheck {
    fn check_output(&mut self, record: &Record, number: u64, value: i64, world: &World) -> Option<Violation> {
        let byzantine = self.rounds.count_byzantine(world);
        let round = self.rounds.get(number)?;
        let stages = &round.stages;
        let faulty = round.faulty_sensors + stages.missing + byzantine;
        if 2 * faulty >= stages.total_inputs {
            return None;
        }
        let low = round.correct_readings().min()?;
        let high = round.correct_readings().max()?;
        if (low..=high).contains(&value) {
            return None;
        }
        let voter = world.name(record.node);
        let description = tr!(
            "{voter} outputs {value} in round {number}, but correct sensors read {low} to {high}; \
             {faulty} of {} inputs were faulty",
            stages.total_inputs
        );
        let evidence = round.evidence(record.id);
        let (at, record, node) = (record.at, record.id, record.node);
        Some(Violation {
            check: Rc::from(NAME),
            kind: UNMASKED_FAULT,
            at,
            record,
            node,
            told: Rc::from(description),
            evidence,
        })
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
            RecordKind::Fact(Event::Vote(VoteEvent::Heard { round, missing, of: expected })) => {
                let Some(stages) = self.rounds.stages_mut(*round) else { return };
                stages.missing = stages.missing.max(*missing);
                stages.total_inputs = stages.total_inputs.max(*expected);
            }
            RecordKind::Fact(Event::Vote(VoteEvent::Acted { round, value: Some(value) })) => {
                violations.extend(self.check_output(record, *round, *value, world));
            }
            _ => self.rounds.observe(record),
        }
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        self.rounds.report_size(|_| 0, usage);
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
