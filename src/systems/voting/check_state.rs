//! State shared by the redundancy checks: Byzantine nodes and recent rounds.

use std::rc::Rc;

use crate::model::{Event, Record, RecordKind, World};
use crate::sim::{MemoryUsage, Micros, NodeId, RC_HEADER_BYTES, RecordId, SortedMap, Time};

use super::protocol::VoteEvent;

/// How long a node counts as Byzantine after corrupting a message.
const BYZANTINE_WINDOW: Micros = Micros::secs(2);
/// An upper estimate of the size of a check without its rounds.
const CHECK_BYTES: usize = 500;

/// The nodes that recently corrupted a message, with the time until which each counts as Byzantine.
#[derive(Clone, Debug, Default)]
struct ByzantineNodes(SortedMap<NodeId, Time>);

impl ByzantineNodes {
    /// Records that the record's node corrupted a message.
    fn record_corruption(&mut self, record: &Record) {
        self.0.insert(record.node, record.at + BYZANTINE_WINDOW);
    }
    /// Returns the number of nodes that have an injected Byzantine fault or recently corrupted a message.
    fn count(&mut self, world: &World) -> u32 {
        let now = world.now();
        self.0.retain(|_, until| *until > now);
        world.nodes().filter(|(id, node)| node.lies.is_some() || self.0.contains_key(id)).count() as u32
    }
    /// Returns the memory used, in bytes.
    fn bytes(&self) -> usize {
        self.0.bytes()
    }
}

/// The observations of one round.
#[derive(Clone, Debug, Default)]
pub struct Round<S> {
    /// The readings of correct sensors, with their records.
    correct_readings: Vec<(i64, RecordId)>,
    /// The number of sensors that misreported.
    pub faulty_sensors: u32,
    /// The check's own observations of the stages after the sensors.
    pub stages: S,
}

impl<S> Round<S> {
    pub fn correct_readings(&self) -> impl Iterator<Item = i64> + Clone {
        self.correct_readings.iter().map(|(reading, _)| *reading)
    }

    /// Returns the records of the correct readings, followed by that of the output that contradicts them.
    pub fn evidence(&self, output: RecordId) -> Vec<RecordId> {
        self.correct_readings.iter().map(|(_, record)| *record).chain([output]).collect()
    }
}

/// The latest `MAX` rounds, and the nodes that count as Byzantine.
#[derive(Clone, Debug, Default)]
pub struct RecentRounds<S, const MAX: usize> {
    rounds: SortedMap<u64, Rc<Round<S>>>,
    byzantine: ByzantineNodes,
}

impl<S: Clone + Default, const MAX: usize> RecentRounds<S, MAX> {
    /// Tracks sensor readings and corrupted messages, and ignores other records.
    pub fn observe(&mut self, record: &Record) {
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
            _ => {}
        }
    }

    pub fn count_byzantine(&mut self, world: &World) -> u32 {
        self.byzantine.count(world)
    }

    pub fn get(&self, number: u64) -> Option<&Round<S>> {
        self.rounds.get(&number).map(Rc::as_ref)
    }

    /// Returns the check's own part of a round, creating the round if needed, or `None` if it is too old to track.
    pub fn stages_mut(&mut self, number: u64) -> Option<&mut S> {
        self.round_mut(number).map(|round| &mut round.stages)
    }

    fn round_mut(&mut self, number: u64) -> Option<&mut Round<S>> {
        if !self.rounds.contains_key(&number) {
            let oldest = self.rounds.keys().next().copied();
            if let Some(oldest) = oldest.filter(|_| self.rounds.len() >= MAX) {
                if number < oldest {
                    return None;
                }
                self.rounds.remove(&oldest);
            }
        }
        Some(Rc::make_mut(self.rounds.or_default(number)))
    }

    /// Reports the memory used. `heap_bytes` returns the heap size of the check's own part of a round.
    pub fn report_size(&self, heap_bytes: fn(&S) -> usize, usage: &mut MemoryUsage) {
        usage.add_exclusive(CHECK_BYTES + self.rounds.bytes() + self.byzantine.bytes());
        for round in self.rounds.values() {
            let readings = round.correct_readings.capacity() * size_of::<(i64, RecordId)>();
            let bytes = RC_HEADER_BYTES + size_of::<Round<S>>() + readings + heap_bytes(&round.stages);
            usage.add_shared(Rc::as_ptr(round).addr(), bytes);
        }
    }
}
