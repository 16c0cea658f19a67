//! The events that components report to checks, conditions and metrics. They are never sent over the network.

use std::rc::Rc;

use crate::common::post::PostText;
use crate::sim::{ItemId, NodeId};
use crate::systems;
use crate::systems::crdt::protocol::{Update, Values};
use crate::systems::membership::swim::{Incarnation, MemberStatus};

use super::registry::{concat_unique, total_len};

mod describe;
pub mod writes;

/// The event type of one system. It also has the inherent methods `name` and `sentence`, which [`Event`] forwards to.
pub(crate) trait SystemEvent {
    /// Every value that `name` returns.
    const NAMES: &[&str];

    /// Returns whether the event is one of the few that summarize a run, such as an election.
    fn is_milestone(&self) -> bool {
        false
    }

    /// Returns whether a failure detector has begun to suspect a node, which gets a mark on the timeline.
    fn is_suspicion(&self) -> bool {
        false
    }

    /// Returns the key and value that replace the event's sentence in JSON. The value may refer to nodes.
    fn exported_field(&self) -> Option<(&'static str, String)> {
        None
    }
}

/// Defines [`Event`] from the registry: the events below, and one variant for each event type that a system lists.
macro_rules! define_event {
    ($($system:ident {
        $(messages: $($message:ident($($message_path:ident)::+) = $tag:literal),+;)?
        $(events: $($variant:ident($($path:ident)::+)),+;)?
    })*) => {
        /// An event reported by a component.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Event {
            /// A chat client received the acknowledgment of its message.
            Accepted {
                item: ItemId,
                conversation: u32,
                text: PostText,
                /// The node that acknowledged it.
                by: NodeId,
            },
            /// The history database has a message on all required disks.
            Stored {
                item: ItemId,
                conversation: u32,
                /// Its sequence number in the conversation, from 1.
                place: u64,
            },
            /// A server replaced its state with a full copy from another.
            Copied {
                from: NodeId,
            },
            /// A user joined a conversation and sees the messages after `place`.
            Joined {
                conversation: u32,
                /// The last sequence number that the user does not see.
                place: u64,
            },
            /// A message was displayed to a user.
            Shown {
                item: ItemId,
                conversation: u32,
                /// Its sequence number in the conversation.
                place: u64,
                text: PostText,
            },
            /// A client operation was invoked or completed.
            Operation {
                /// The client's logical process. Each has one outstanding operation at a time.
                process: u64,
                step: OpPhase,
                /// Which operation, as histories name it: `read`, `write`, `cas`, ….
                op: &'static str,
                /// The key, or `None` if there is only one object.
                key: Option<u64>,
                /// The argument or the returned value.
                value: Option<OpValue>,
                /// Whether a completed `cas` matched, or the answer to `contains`.
                result: Option<bool>,
            },
            /// A replica's stored value of a key changed.
            Kept {
                key: u64,
                /// A hash of the value.
                mark: u64,
                /// The value, for display.
                told: Rc<str>,
                /// All replicas of the key.
                homes: Rc<[NodeId]>,
                /// Nodes that store no replica but must be healthy for replication, because they control membership.
                through: Rc<[NodeId]>,
            },
            /// A primary begins to serve.
            Serves {
                view: u64,
                /// Its keys in ascending order, each with the view and position of its last write.
                holds: Rc<[(u32, u64, u64)]>,
            },
            /// A primary answered a client.
            Answered {
                /// The view that it believes is current.
                view: u64,
                key: u32,
                /// For a write, its view and position.
                written: Option<(u64, u64)>,
            },
            /// A CRDT replica applied a local update.
            Updated {
                /// The update's sequence number at this replica, from 1.
                number: u64,
                update: Update,
                /// The replica's version vector.
                seen: Rc<[(NodeId, u64)]>,
            },
            /// A CRDT replica's state changed.
            Merged {
                /// The state's version vector.
                seen: Rc<[(NodeId, u64)]>,
                /// A hash of the state.
                mark: u64,
                /// The user-visible value.
                shown: Rc<Values>,
            },
            /// A failure detector suspects this node.
            Suspected {
                node: NodeId,
            },
            /// A supervisor started a replacement for this node.
            Replacing {
                node: NodeId,
            },
            /// A queue acknowledged a producer's message.
            Enqueued {
                item: ItemId,
            },
            /// A queued message was processed and took effect.
            Worked {
                item: ItemId,
            },
            /// A server of a replicated log was elected.
            Elected {
                term: u64,
            },
            /// A server wrote log entries, replacing any from `index` on.
            Appended {
                /// The server's term.
                term: u64,
                /// The index of the first entry.
                index: u64,
                /// Each entry's term and a hash of its command.
                entries: Rc<[(u64, u64)]>,
            },
            /// A server's log was replaced, at startup or by a snapshot.
            Restored {
                /// The last index in the snapshot.
                index: u64,
                /// The term of the entry at `index`.
                term: u64,
                /// The entries after it.
                entries: Rc<[(u64, u64)]>,
            },
            /// A server committed and applied its log up to `index`.
            Applied {
                index: u64,
                /// The server's current term.
                term: u64,
            },
            /// A group member's initial membership list.
            Listed {
                nodes: Rc<[NodeId]>,
            },
            /// A member changed its view of another member.
            Believes {
                node: NodeId,
                /// The new status.
                standing: MemberStatus,
                incarnation: Incarnation,
                /// The member that it learned this from, or `None` if it found out itself.
                from: Option<NodeId>,
            },
            /// A member started a new incarnation.
            Incarnated {
                incarnation: Incarnation,
            },
            /// An organ reported its ledger.
            Books(Rc<crate::systems::body::protocol::Ledger>),
            $($($(
                #[doc = concat!("An event of [`", stringify!($system), "`](crate::systems::", stringify!($system), ").")]
                $variant(systems::$system::$($path)::+),
            )+)?)*
        }

        const NAME_LISTS: &[&[&str]] = &[OWN_NAMES, $($($(systems::$system::$($path)::+::NAMES,)+)?)*];

        impl Event {
            /// The name by which conditions and filters refer to this event.
            pub fn name(&self) -> &'static str {
                match self {
                    Event::Accepted { .. } => "accepted",
                    Event::Stored { .. } => "stored",
                    Event::Copied { .. } => "copied",
                    Event::Joined { .. } => "joined",
                    Event::Shown { .. } => "shown",
                    Event::Operation { step: OpPhase::Invoke, .. } => "invoke",
                    Event::Operation { step: OpPhase::Ok, .. } => "ok",
                    Event::Operation { step: OpPhase::Fail, .. } => "fail",
                    Event::Operation { step: OpPhase::Info, .. } => "info",
                    Event::Kept { .. } => "kept",
                    Event::Serves { .. } => "serves",
                    Event::Answered { .. } => "answers",
                    Event::Updated { .. } => "updated",
                    Event::Merged { .. } => "merged",
                    Event::Suspected { .. } => "suspected",
                    Event::Replacing { .. } => "replacing",
                    Event::Enqueued { .. } => "enqueued",
                    Event::Worked { .. } => "worked",
                    Event::Elected { .. } => "elected",
                    Event::Appended { .. } => "appended",
                    Event::Restored { .. } => "restored",
                    Event::Applied { .. } => "applied",
                    Event::Listed { .. } => "listed",
                    Event::Believes { from: Some(_), .. } => "learned",
                    Event::Believes { standing: MemberStatus::Suspect, .. } => "suspected",
                    Event::Believes { standing: MemberStatus::Faulty, .. } => "declared",
                    Event::Believes { .. } => "trusted",
                    Event::Incarnated { incarnation } if incarnation.number > 0 => "refuted",
                    Event::Incarnated { .. } => "incarnated",
                    Event::Books(_) => "books",
                    $($($(Event::$variant(event) => event.name(),)+)?)*
                }
            }

            /// See [`SystemEvent::is_milestone`].
            pub(crate) fn is_milestone(&self) -> bool {
                match self {
                    Event::Elected { .. } | Event::Serves { .. } | Event::Replacing { .. } => true,
                    Event::Incarnated { incarnation } => incarnation.number > 0,
                    $($($(Event::$variant(event) => event.is_milestone(),)+)?)*
                    _ => self.is_suspicion(),
                }
            }

            /// See [`SystemEvent::is_suspicion`].
            pub(crate) fn is_suspicion(&self) -> bool {
                match self {
                    Event::Suspected { .. }
                    | Event::Believes { from: None, standing: MemberStatus::Suspect | MemberStatus::Faulty, .. } => true,
                    $($($(Event::$variant(event) => event.is_suspicion(),)+)?)*
                    _ => false,
                }
            }

            /// See [`SystemEvent::exported_field`].
            pub(crate) fn exported_field(&self) -> Option<(&'static str, String)> {
                match self {
                    $($($(Event::$variant(event) => event.exported_field(),)+)?)*
                    _ => None,
                }
            }

            /// The log line of a system's event, without its subject. `None` for the events that this module defines.
            pub fn sentence(&self) -> Option<String> {
                match self {
                    $($($(Event::$variant(event) => Some(event.sentence()),)+)?)*
                    _ => None,
                }
            }
        }
    };
}

systems::registry!(define_event);

/// The names of the events that this module defines.
const OWN_NAMES: &[&str] = &[
    "accepted",
    "stored",
    "copied",
    "joined",
    "shown",
    "invoke",
    "ok",
    "fail",
    "info",
    "kept",
    "serves",
    "answers",
    "updated",
    "merged",
    "suspected",
    "replacing",
    "enqueued",
    "worked",
    "elected",
    "appended",
    "restored",
    "applied",
    "listed",
    "learned",
    "declared",
    "trusted",
    "refuted",
    "incarnated",
    "books",
];

impl Event {
    /// Every value that [`name`](Self::name) returns, once each.
    pub const NAMES: &'static [&'static str] = {
        const UNIQUE: ([&str; total_len(NAME_LISTS)], usize) = concat_unique(NAME_LISTS);
        UNIQUE.0.split_at(UNIQUE.1).0
    };
}

/// Events are moved as often as messages, and a large one would enlarge every record and effect. Put large data behind
/// an `Rc`, so that a record stays at 112 bytes in wasm, the most that Chromium moves without a function call.
const _: () = assert!(size_of::<Event>() <= 72);

/// The type of an operation's history event, as in Jepsen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpPhase {
    Invoke,
    /// It completed.
    Ok,
    /// It definitely did not take effect.
    Fail,
    /// The outcome is unknown: it may take effect at any time after its invocation, or never.
    Info,
}

/// An operation's argument or result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OpValue {
    /// No value.
    Nothing,
    Number(u64),
    /// The expected and the new value of a compare-and-set.
    Pair(u64, u64),
    List(Rc<[u64]>),
}

impl std::fmt::Display for OpValue {
    /// Formats as JSON.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            OpValue::Nothing => f.write_str("null"),
            OpValue::Number(number) => number.fmt(f),
            OpValue::Pair(from, to) => write!(f, "[{from}, {to}]"),
            OpValue::List(items) => {
                f.write_str("[")?;
                for (index, item) in items.iter().enumerate() {
                    f.write_str(if index > 0 { ", " } else { "" })?;
                    item.fmt(f)?;
                }
                f.write_str("]")
            }
        }
    }
}
