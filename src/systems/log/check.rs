//! Checks the properties of a log with consumer groups (Kreps, Narkhede and Rao 2011, section 2): the accepted records
//! of each partition are processed in order with none skipped, each record is appended once, and only the group's
//! newest generation commits offsets.
//!
//! A record may be processed again (at-least-once delivery). The `at-most-once` check detects duplicate effects.

use std::rc::Rc;

use crate::common::checking::forget_older;
use crate::model::{Check, CheckKind, Fact, Record, Violation, What, World};
use crate::sim::{Item, RecordId, Scale, Table};
use crate::systems::queue::protocol::label;

use super::protocol::Told;

const NAME: &str = "log";
const PROPERTY: &str = "The records of each partition are processed in order with none skipped, no record is appended \
    twice, and only the current generation commits offsets.";
/// The maximum number of accepted records tracked. The oldest are evicted first.
pub const WATCHED: usize = 65_536;

/// The processing progress of a partition.
#[derive(Clone, Debug, Default)]
struct Progress {
    /// The offset after the highest one processed.
    next: u64,
}

#[derive(Clone, Debug, Default)]
struct Logs {
    partitions: Table<u32, Progress>,
    /// Each log record's partition and offset, with the simulation record that accepted it.
    locations: Rc<Table<Item, (u32, u64, RecordId)>>,
}

impl Logs {
    fn told(&mut self, record: &Record, told: &Told, world: &World) -> Option<Violation> {
        let me = world.name(record.node);
        let (what, evidence) = match *told {
            Told::Accepted { partition, offset, item } => {
                let before = self.locations.get(&item).copied();
                let locations = Rc::make_mut(&mut self.locations);
                if locations.len() >= WATCHED {
                    forget_older(locations, |(.., record)| *record);
                }
                locations.insert(item, (partition, offset, record.id));
                let (_, old, first) = before.filter(|(of, at, _)| (*of, *at) != (partition, offset))?;
                let what =
                    tr!("duplicate record: {} is at offsets {old} and {offset} of partition {partition}", label(item));
                (what, vec![first, record.id])
            }
            Told::Did { partition, offset, item } => {
                let of = self.partitions.or_default(partition);
                let due = of.next;
                of.next = of.next.max(offset + 1);
                if offset <= due {
                    return None;
                }
                let what = tr!(
                    "skipped record: {me} processed {} at offset {offset} of partition {partition}, but no consumer \
                     processed offset {due}",
                    label(item)
                );
                let lost = self.locations.values().find(|(of, at, _)| (*of, *at) == (partition, due));
                (what, lost.map(|(_, _, record)| *record).into_iter().chain([record.id]).collect())
            }
            Told::Committed { partition, offset, generation, newest } if generation < newest => {
                let what =
                    tr!("zombie commit: a consumer of generation {generation} committed offset {offset} of partition \
                     {partition}, which generation {newest} now owns");
                (what, vec![record.id])
            }
            _ => return None,
        };
        let told = Rc::from(world.named(&what));
        Some(Violation { check: Rc::from(NAME), at: record.at, record: record.id, node: record.node, told, evidence })
    }
}

impl Check for Logs {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["record-accepted"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        if let What::Fact(Fact::Log(told)) = &record.what {
            found.extend(self.told(record, told, world));
        }
    }
    fn weigh(&self, scale: &mut Scale) {
        scale.shared(Rc::as_ptr(&self.locations).addr(), self.locations.bytes());
        scale.own(500 + self.partitions.len() * 32);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "records are processed in order, none skipped", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(Logs::default())
}
