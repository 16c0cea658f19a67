//! What components observe about themselves, for checks, conditions and metrics. Facts never travel.

use std::rc::Rc;

use crate::common::post::Text;
use crate::sim::{Item, NodeId};
use crate::systems;
use crate::systems::crdt::protocol::{Shown, Update};
use crate::systems::membership::swim::{Incarnation, Standing};

use super::registry::{total_len, unique};

pub mod writes;

/// Defines [`Fact`] from the registry: the events below, and one variant for each event type that a system lists.
macro_rules! define_facts {
    ($($system:ident {
        $(messages: $($message:ident($($message_path:ident)::+) = $tag:literal),+;)?
        $(events: $($variant:ident($($path:ident)::+)),+;)?
    })*) => {
        /// Something a component observed.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Fact {
            /// A person was told that their message is safe.
            Accepted {
                /// The message.
                item: Item,
                /// Its conversation.
                conversation: u32,
                /// What it says.
                text: Text,
                /// Who said that it is safe.
                by: NodeId,
            },
            /// The history has a message on the disks that it promised to have it on.
            Stored {
                /// The message.
                item: Item,
                /// Its conversation.
                conversation: u32,
                /// Its place there, from 1.
                place: u64,
            },
            /// A server wrote another's copy of everything over its own.
            Copied {
                /// Whose.
                from: NodeId,
            },
            /// A person came to a conversation and sees what comes after `place`.
            Joined {
                /// The conversation.
                conversation: u32,
                /// The last place that they do not see.
                place: u64,
            },
            /// A person saw a message.
            Shown {
                /// The message.
                item: Item,
                /// Its conversation.
                conversation: u32,
                /// Its place there.
                place: u64,
                /// What it says.
                text: Text,
            },
            /// A client's operation on something shared was called, or came to something.
            Operation {
                /// Who, among the processes of the client: each does one thing at a time.
                process: u64,
                /// What is told of it.
                step: Step,
                /// Which operation, as histories name it: `read`, `write`, `cas`, ….
                op: &'static str,
                /// What it is done to; nothing where there is only one.
                key: Option<u64>,
                /// What it is done with, or what it came to.
                value: Option<Datum>,
                /// Of a `cas` that is over whether it matched; of a `contains` what it was told.
                result: Option<bool>,
            },
            /// A node has something else on its disk under a key that is to lie on several.
            Kept {
                /// The key.
                key: u64,
                /// What is there, as one number: equal where it is the same.
                mark: u64,
                /// What is there, in words.
                told: Rc<str>,
                /// Every node that is to have it.
                homes: Rc<[NodeId]>,
                /// Who has it nowhere and must be well, too, for it to come to them: whoever decides that they take part.
                through: Rc<[NodeId]>,
            },
            /// A primary begins to serve.
            Serves {
                /// In which view.
                view: u64,
                /// What it has: keys, ascending, each with the view and the position of its last write.
                holds: Rc<[(u32, u64, u64)]>,
            },
            /// A primary answered a client.
            Answered {
                /// In which view it takes itself to be.
                view: u64,
                /// Under which key.
                key: u32,
                /// Of a write: its view and position.
                written: Option<(u64, u64)>,
            },
            /// A replica of conflict-free data did what was asked of it.
            Updated {
                /// Which of its updates this is, from 1.
                number: u64,
                /// What.
                update: Update,
                /// How many of each replica's updates it knew.
                seen: Rc<[(NodeId, u64)]>,
            },
            /// A replica of conflict-free data has another state.
            Merged {
                /// How many of each replica's updates are in it.
                seen: Rc<[(NodeId, u64)]>,
                /// All of it, as one number.
                mark: u64,
                /// What people see of it.
                shown: Rc<Shown>,
            },
            /// A watcher takes this node for dead.
            Suspected {
                /// Which.
                node: NodeId,
            },
            /// A watcher had a replacement started for this node.
            Replacing {
                /// Which.
                node: NodeId,
            },
            /// A producer is told that its message is safe in a queue.
            Enqueued {
                /// The message.
                item: Item,
            },
            /// What a message of a queue asks for has taken effect.
            Worked {
                /// The message.
                item: Item,
            },
            /// A server of a replicated log was elected.
            Elected {
                /// In which term.
                term: u64,
            },
            /// It put entries into its log, in place of everything from the first one on.
            Appended {
                /// The server's term.
                term: u64,
                /// The first one's index.
                index: u64,
                /// Of each its term, and a number that stands for what it says.
                entries: Rc<[(u64, u64)]>,
            },
            /// Its log is now this: it has started, or a snapshot took the place of what it had.
            Restored {
                /// Everything up to here is in the snapshot.
                index: u64,
                /// The term of the entry there.
                term: u64,
                /// The entries after it.
                entries: Rc<[(u64, u64)]>,
            },
            /// It holds everything up to here for committed, and has applied it.
            Applied {
                /// The last entry's index.
                index: u64,
                /// The term in which it has.
                term: u64,
            },
            /// A member of a group begins with these on its list.
            Listed {
                /// Whom.
                nodes: Rc<[NodeId]>,
            },
            /// A member thinks otherwise of another.
            Believes {
                /// Of whom.
                node: NodeId,
                /// What it takes it for now.
                standing: Standing,
                /// In which incarnation.
                incarnation: Incarnation,
                /// From whom it has that; by itself if from nobody.
                from: Option<NodeId>,
            },
            /// A member has a new incarnation of its own.
            Incarnated {
                /// Which.
                incarnation: Incarnation,
            },
            /// An organ wrote up its books.
            Books(Rc<crate::systems::body::protocol::Ledger>),
            $($($(
                #[doc = concat!("An event of [`", stringify!($system), "`](crate::systems::", stringify!($system), ").")]
                $variant(systems::$system::$($path)::+),
            )+)?)*
        }

        const NAME_LISTS: &[&[&str]] = &[OWN_NAMES, $($($(systems::$system::$($path)::+::NAMES,)+)?)*];

        impl Fact {
            /// The name by which conditions and filters refer to this event.
            pub fn name(&self) -> &'static str {
                match self {
                    Fact::Accepted { .. } => "accepted",
                    Fact::Stored { .. } => "stored",
                    Fact::Copied { .. } => "copied",
                    Fact::Joined { .. } => "joined",
                    Fact::Shown { .. } => "shown",
                    Fact::Operation { step: Step::Invoke, .. } => "invoke",
                    Fact::Operation { step: Step::Ok, .. } => "ok",
                    Fact::Operation { step: Step::Fail, .. } => "fail",
                    Fact::Operation { step: Step::Info, .. } => "info",
                    Fact::Kept { .. } => "kept",
                    Fact::Serves { .. } => "serves",
                    Fact::Answered { .. } => "answers",
                    Fact::Updated { .. } => "updated",
                    Fact::Merged { .. } => "merged",
                    Fact::Suspected { .. } => "suspected",
                    Fact::Replacing { .. } => "replacing",
                    Fact::Enqueued { .. } => "enqueued",
                    Fact::Worked { .. } => "worked",
                    Fact::Elected { .. } => "elected",
                    Fact::Appended { .. } => "appended",
                    Fact::Restored { .. } => "restored",
                    Fact::Applied { .. } => "applied",
                    Fact::Listed { .. } => "listed",
                    Fact::Believes { from: Some(_), .. } => "learned",
                    Fact::Believes { standing: Standing::Suspect, .. } => "suspected",
                    Fact::Believes { standing: Standing::Faulty, .. } => "declared",
                    Fact::Believes { .. } => "trusted",
                    Fact::Incarnated { incarnation } if incarnation.number > 0 => "refuted",
                    Fact::Incarnated { .. } => "incarnated",
                    Fact::Books(_) => "books",
                    $($($(Fact::$variant(event) => event.name(),)+)?)*
                }
            }

            /// The log line of a system's event, without its subject. `None` for the events that this module defines,
            /// whose lines [`trace`](crate::trace) writes.
            pub fn sentence(&self) -> Option<String> {
                match self {
                    $($($(Fact::$variant(event) => Some(event.sentence()),)+)?)*
                    _ => None,
                }
            }
        }
    };
}

systems::registry!(define_facts);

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

impl Fact {
    /// Every value that [`name`](Self::name) returns, once each.
    pub const NAMES: &'static [&'static str] = {
        const UNIQUE: ([&str; total_len(NAME_LISTS)], usize) = unique(NAME_LISTS);
        UNIQUE.0.split_at(UNIQUE.1).0
    };
}

/// A fact is moved as often as a message: one much larger than any message makes every record and every effect as large.
/// What is large stands behind an `Rc`: so a record has 112 bytes in wasm, the most that Chromium moves without a call.
const _: () = assert!(size_of::<Fact>() <= 72);

/// What is told of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// It was called.
    Invoke,
    /// It came to something.
    Ok,
    /// It did not happen.
    Fail,
    /// Nobody knows: it may take effect at any time from its call on, or never.
    Info,
}

/// What an operation is done with, or what it came to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Datum {
    /// Nothing was there.
    Nothing,
    /// A number.
    Number(u64),
    /// What was compared with, and what was to take its place.
    Pair(u64, u64),
    /// Several numbers in their order.
    List(Rc<[u64]>),
}

impl std::fmt::Display for Datum {
    /// As JSON has it.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Datum::Nothing => f.write_str("null"),
            Datum::Number(number) => number.fmt(f),
            Datum::Pair(from, to) => write!(f, "[{from}, {to}]"),
            Datum::List(items) => {
                f.write_str("[")?;
                for (place, item) in items.iter().enumerate() {
                    f.write_str(if place > 0 { ", " } else { "" })?;
                    item.fmt(f)?;
                }
                f.write_str("]")
            }
        }
    }
}
