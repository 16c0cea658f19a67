//! The log of a run. Each record names its cause. The UI, metrics and checks all read these records.

use std::num::NonZeroU32;
use std::rc::Rc;

use super::{Micros, NodeChange, NodeId, Payload, Time, Value};

/// A record's ID. IDs count up from 1 within a run; 0 means none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecordId(pub u64);

/// An entry in the log of a run.
#[derive(Clone, Debug, PartialEq)]
pub struct Record<P: Payload> {
    pub id: RecordId,
    pub at: Time,
    /// The record that caused this one.
    pub cause: RecordId,
    pub node: NodeId,
    /// The kind of record, with its details.
    pub what: RecordKind<P>,
    /// The node's previous occupancy, if this event may change it. For a lost message, the receiver's.
    pub before: Option<Occupancy>,
}

/// A node's queue length and busy cores, packed into a record's 4 spare bytes. A record above 128 bytes is moved by a
/// function call, which makes seeking about 6% slower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Occupancy(NonZeroU32);

impl Occupancy {
    /// Enough bits for [`MAX_CORES`](super::MAX_CORES). The rest count to 2 million, twice the largest inbox.
    const BUSY_BITS: u32 = 11;

    pub(super) fn new(waiting: u32, busy: u32) -> Occupancy {
        Occupancy(NonZeroU32::MIN.saturating_add(waiting.min(u32::MAX >> Self::BUSY_BITS) << Self::BUSY_BITS | busy))
    }
    /// Returns the queue length.
    pub fn queue_len(self) -> u32 {
        (self.0.get() - 1) >> Self::BUSY_BITS
    }
    /// Returns the number of busy cores.
    pub fn busy(self) -> u32 {
        (self.0.get() - 1) % (1 << Self::BUSY_BITS)
    }
}

/// Why a message did not arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum DropReason {
    /// Random packet loss on the link.
    Loss,
    /// The link is cut.
    Cut,
    /// The receiver is crashed or still starting.
    Down,
    /// The receiver's inbox was full.
    Full,
    /// There is no link between the two.
    NoLink,
    /// The receiver was removed.
    Gone,
    /// The receiver crashed or was removed while the message waited or was being served.
    Died,
    /// The link's send queue was full.
    Congested,
    /// An action dropped it manually.
    Dropped,
    /// The receiver silently dropped it (gray failure).
    Swallowed,
    /// The receiver shed it because of overload or an expired deadline.
    Shed,
    /// The sender canceled it.
    Recalled,
}

impl DropReason {
    pub const ALL: [DropReason; 12] = [
        DropReason::Loss,
        DropReason::Cut,
        DropReason::Down,
        DropReason::Full,
        DropReason::NoLink,
        DropReason::Gone,
        DropReason::Died,
        DropReason::Congested,
        DropReason::Dropped,
        DropReason::Swallowed,
        DropReason::Shed,
        DropReason::Recalled,
    ];

    /// Returns the reason as a clause for the log, such as `server-1 is down`.
    pub fn sentence(self, receiver: &str) -> String {
        match self {
            DropReason::Loss => "the network dropped it".to_owned(),
            DropReason::Cut => tr!("the link to {receiver} is cut"),
            DropReason::Down => tr!("{receiver} is down"),
            DropReason::Full => tr!("the queue of {receiver} is full"),
            DropReason::NoLink => tr!("there is no link to {receiver}"),
            DropReason::Gone => tr!("{receiver} was removed"),
            DropReason::Died => tr!("{receiver} crashed before it finished processing the message"),
            DropReason::Congested => tr!("the queue of the link to {receiver} is full"),
            DropReason::Dropped => "it was dropped manually".to_owned(),
            DropReason::Swallowed => tr!("{receiver} silently dropped it (gray failure)"),
            DropReason::Shed => tr!("{receiver} shed it because of overload or an expired deadline"),
            DropReason::Recalled => "the sender canceled it".to_owned(),
        }
    }

    /// Returns a short label, which is also the released name of the reason's metric.
    pub fn label(self) -> &'static str {
        match self {
            DropReason::Loss => "network loss",
            DropReason::Cut => "link cut",
            DropReason::Down => "receiver down",
            DropReason::Full => "inbox full",
            DropReason::NoLink => "no link",
            DropReason::Gone => "receiver gone",
            DropReason::Died => "died with it",
            DropReason::Congested => "link queue full",
            DropReason::Dropped => "dropped",
            DropReason::Swallowed => "swallowed",
            DropReason::Shed => "shed",
            DropReason::Recalled => "recalled",
        }
    }
}

/// The content of a [`Record`].
#[derive(Clone, Debug, PartialEq)]
pub enum RecordKind<P: Payload> {
    /// The node was added and is starting.
    Placed,
    Booted,
    Crashed {
        disk_lost: bool,
    },
    /// A restart was requested.
    Restarted,
    /// The node stopped running, its memory intact.
    Paused,
    Resumed,
    /// The node's slowdown factor changed.
    Slowed {
        /// The factor in thousandths; 1000 is normal speed.
        permille: u32,
    },
    /// The node's clock, disk, failure mode or core count changed.
    Changed {
        change: NodeChange,
        /// The previous core count.
        cores: u32,
    },
    /// The node was removed permanently.
    Removed {
        /// The core count at removal.
        cores: u32,
    },
    /// A link was added.
    Wired {
        to: NodeId,
    },
    /// A link was removed.
    Unwired {
        to: NodeId,
    },
    /// A link was cut.
    Cut {
        to: NodeId,
    },
    /// A cut link was healed.
    Healed {
        to: NodeId,
    },
    /// A link started holding messages.
    Held {
        to: NodeId,
    },
    /// A link released its held messages.
    Released {
        to: NodeId,
    },
    /// A link's profile changed.
    Relinked {
        to: NodeId,
        /// The values that changed, such as `loss 20%`.
        does: Rc<str>,
    },
    /// A parameter changed.
    Dialled {
        field: Rc<str>,
        value: Value,
    },
    Sent {
        to: NodeId,
        message: P,
        /// When it should arrive.
        due: Time,
    },
    /// An in-flight message was duplicated.
    Duplicated {
        to: NodeId,
        message: P,
        /// Whether a command made the copy, rather than the link's random duplication.
        by_hand: bool,
        /// When the copy should arrive.
        due: Time,
    },
    /// A command delivered a message immediately.
    Hurried {
        to: NodeId,
        /// The message's name.
        name: &'static str,
    },
    /// A command delayed a message.
    Delayed {
        to: NodeId,
        /// The message's name.
        name: &'static str,
        /// When it should arrive now.
        due: Time,
    },
    /// A message arrived.
    Arrived {
        from: NodeId,
        message: P,
        /// The queue length on arrival.
        waiting: u32,
    },
    /// A message was served on a core.
    Served {
        from: NodeId,
        /// The message's name.
        name: &'static str,
        /// The queueing time.
        waited: Micros,
        /// The service time.
        took: Micros,
    },
    /// A message was lost.
    Lost {
        to: NodeId,
        message: P,
        /// The reason for the drop.
        why: DropReason,
    },
    /// A timer fired.
    Timer {
        name: &'static str,
    },
    /// A write reached the disk.
    Written {
        /// The record that issued the write. It is not the cause: a completed write starts a new causal chain.
        of: RecordId,
    },
    /// A write failed: the disk is full, or a write before it has failed.
    Unwritten {
        /// Whether the disk is full.
        full: bool,
    },
    /// The crash lost writes that the disk had acknowledged.
    Unsynced {
        writes: u64,
    },
    /// The node corrupts the message that it is processing.
    Spoilt {
        from: NodeId,
        /// The message's name.
        name: &'static str,
    },
    /// A component reported an event to checks and metrics.
    Fact(P::Fact),
    /// A component logged a line.
    Note(Rc<str>),
    /// A component recorded a metric sample.
    Measure {
        /// The metric.
        name: &'static str,
        /// A count, or microseconds.
        value: u64,
    },
}

/// Receives records as they are produced.
pub trait Recorder<P: Payload> {
    /// If `false`, the engine skips building records.
    const ON: bool;
    fn record(&mut self, record: Record<P>);
}

impl<P: Payload> RecordKind<P> {
    /// Returns the receiver, message and arrival time if a message was sent or duplicated.
    pub fn as_send(&self) -> Option<(NodeId, &P, Time)> {
        match self {
            RecordKind::Sent { to, message, due } | RecordKind::Duplicated { to, message, due, .. } => {
                Some((*to, message, *due))
            }
            _ => None,
        }
    }

    /// Returns the other endpoint if this record is about a link itself, not a message on it.
    pub fn link_to(&self) -> Option<NodeId> {
        match self {
            RecordKind::Wired { to }
            | RecordKind::Unwired { to }
            | RecordKind::Cut { to }
            | RecordKind::Healed { to }
            | RecordKind::Held { to }
            | RecordKind::Released { to }
            | RecordKind::Relinked { to, .. } => Some(*to),
            _ => None,
        }
    }
}

/// Discards all records.
impl<P: Payload> Recorder<P> for () {
    const ON: bool = false;
    fn record(&mut self, _: Record<P>) {}
}

/// Collects all records.
impl<P: Payload> Recorder<P> for Vec<Record<P>> {
    const ON: bool = true;
    fn record(&mut self, record: Record<P>) {
        self.push(record);
    }
}
