//! Checks that TCP delivers each segment to the application exactly once and in order (RFC 9293, 3.8), even if the
//! network loses, delays or duplicates packets.

use std::rc::Rc;

use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap};

use super::protocol::NetworkEvent;

const NAME: &str = "pieces";
const PROPERTY: &str =
    "TCP delivers the segments of a stream to the application exactly once and in order, with no gaps.";
/// The maximum number of host pairs tracked. Beyond it, the check is inconclusive.
pub const MAX_PAIRS: usize = 4_096;

const DUPLICATE_SEGMENT: ViolationKind = ViolationKind::new("duplicate-segment");
const OUT_OF_ORDER_SEGMENT: ViolationKind = ViolationKind::new("out-of-order-segment");

/// The delivery progress of one connection.
#[derive(Clone, Copy, Debug)]
struct DeliveryProgress {
    connection: u64,
    next_seq: u32,
    last_record: RecordId,
    reported: bool,
}

#[derive(Clone, Debug, Default)]
pub struct StreamCheck {
    /// The latest connection for each (receiver, sender) pair.
    streams: SortedMap<(NodeId, NodeId), DeliveryProgress>,
    limit: LimitTracker,
}

impl Check for StreamCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["handed"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let RecordKind::Fact(Event::Network(NetworkEvent::Handed { from, connection, piece: seq })) = &record.what
        else {
            return;
        };
        let key = (record.node, *from);
        if self.limit.mark_if_full(self.streams.len() >= MAX_PAIRS && !self.streams.contains_key(&key), record.at) {
            return;
        }
        let initial =
            DeliveryProgress { connection: *connection, next_seq: 0, last_record: record.id, reported: false };
        let known = self.streams.get(&key).copied().filter(|stream| stream.connection == *connection);
        let mut stream = known.unwrap_or(initial);
        if *seq != stream.next_seq && !stream.reported {
            stream.reported = true;
            let (kind, problem) = if *seq < stream.next_seq {
                (DUPLICATE_SEGMENT, "twice")
            } else {
                (OUT_OF_ORDER_SEGMENT, "out of order")
            };
            let (receiver, from) = (world.name(record.node), world.name(*from));
            let description =
                tr!("{receiver} delivered segment {seq} from {from} {problem}; expected segment {}", stream.next_seq);
            let (check, description) = (Rc::from(NAME), Rc::from(description));
            let evidence = vec![stream.last_record, record.id];
            violations.push(Violation {
                check,
                kind,
                at: record.at,
                record: record.id,
                node: record.node,
                told: description,
                evidence,
            });
        }
        stream.next_seq = stream.next_seq.max(seq.saturating_add(1));
        stream.last_record = record.id;
        self.streams.insert(key, stream);
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut MemoryUsage) {
        scale.add_exclusive(100 + self.streams.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "exactly-once, in-order delivery", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(StreamCheck::default())
}
