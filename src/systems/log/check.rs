//! Checks the properties of a log with consumer groups (Kreps, Narkhede and Rao 2011, section 2): the accepted records
//! of each partition are processed in order with none skipped, each record is appended once, and only the group's
//! newest generation commits offsets.
//!
//! A record may be processed again (at-least-once delivery). The `at-most-once` check detects duplicate effects.

use std::rc::Rc;

use crate::common::check_support::evict_older_half;
use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{ItemId, MemoryUsage, RecordId, SortedMap};
use crate::systems::queue::protocol::label;

use super::protocol::LogEvent;

const NAME: &str = "log";
const PROPERTY: &str = "The records of each partition are processed in order with none skipped, no record is appended \
    twice, and only the current generation commits offsets.";
/// The maximum number of accepted records tracked. The oldest are evicted first.
pub const MAX_TRACKED: usize = 65_536;

const DUPLICATE_RECORD: ViolationKind = ViolationKind::new("duplicate-record");
const SKIPPED_RECORD: ViolationKind = ViolationKind::new("skipped-record");
const ZOMBIE_COMMIT: ViolationKind = ViolationKind::new("zombie-commit");

/// The processing progress of a partition.
#[derive(Clone, Debug, Default)]
struct Progress {
    /// The offset after the highest one processed.
    next_offset: u64,
}

#[derive(Clone, Debug, Default)]
struct LogCheck {
    partitions: SortedMap<u32, Progress>,
    /// Each log record's partition and offset, with the simulation record that accepted it.
    locations: Rc<SortedMap<ItemId, (u32, u64, RecordId)>>,
}

impl LogCheck {
    fn on_event(&mut self, record: &Record, event: &LogEvent, world: &World) -> Option<Violation> {
        let name = world.name(record.node);
        let (kind, description, evidence) = match *event {
            LogEvent::Accepted { partition, offset, item } => {
                let previous = self.locations.get(&item).copied();
                let locations = Rc::make_mut(&mut self.locations);
                if locations.len() >= MAX_TRACKED {
                    evict_older_half(locations, |(.., record)| *record);
                }
                locations.insert(item, (partition, offset, record.id));
                let (_, first_offset, first_record) =
                    previous.filter(|location| (location.0, location.1) != (partition, offset))?;
                let description = tr!(
                    "duplicate record: {} is at offsets {first_offset} and {offset} of partition {partition}",
                    label(item)
                );
                (DUPLICATE_RECORD, description, vec![first_record, record.id])
            }
            LogEvent::Did { partition, offset, item } => {
                let progress = self.partitions.or_default(partition);
                let expected = progress.next_offset;
                progress.next_offset = progress.next_offset.max(offset + 1);
                if offset <= expected {
                    return None;
                }
                let description = tr!(
                    "skipped record: {name} processed {} at offset {offset} of partition {partition}, but no consumer \
                     processed offset {expected}",
                    label(item)
                );
                let lost = self.locations.values().find(|location| (location.0, location.1) == (partition, expected));
                (
                    SKIPPED_RECORD,
                    description,
                    lost.map(|(_, _, record)| *record).into_iter().chain([record.id]).collect(),
                )
            }
            LogEvent::Committed { partition, offset, generation, newest: current_generation }
                if generation < current_generation =>
            {
                let description =
                    tr!("zombie commit: a consumer of generation {generation} committed offset {offset} of partition \
                     {partition}, which generation {current_generation} now owns");
                (ZOMBIE_COMMIT, description, vec![record.id])
            }
            _ => return None,
        };
        let description = Rc::from(world.expand_names(&description));
        Some(Violation {
            check: Rc::from(NAME),
            kind,
            at: record.at,
            record: record.id,
            node: record.node,
            told: description,
            evidence,
        })
    }
}

impl Check for LogCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["record-accepted"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        if let RecordKind::Fact(Event::Log(event)) = &record.what {
            violations.extend(self.on_event(record, event, world));
        }
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_shared(Rc::as_ptr(&self.locations).addr(), self.locations.bytes());
        usage.add_exclusive(500 + self.partitions.len() * 32);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "records are processed in order, none skipped", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(LogCheck::default())
}
