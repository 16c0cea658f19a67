//! The requests of all workloads. Keys and written values are numbers.

use std::fmt;
use std::rc::Rc;

use serde_json::Value;

use crate::systems::maelstrom::json::{object, quote};

/// An offset for each of several logs.
pub(super) type Offsets = Vec<(u32, i64)>;

#[derive(Clone, Debug, PartialEq, Hash)]
pub(crate) enum Request {
    /// The JSON of each node's neighbors.
    Topology(Rc<str>),
    Echo(String),
    Generate,
    Broadcast(u32),
    ReadMessages,
    AddElement(u32),
    ReadSet,
    AddDelta(i64),
    ReadCounter,
    Send {
        key: u32,
        value: u32,
    },
    Poll(Offsets),
    CommitOffsets(Offsets),
    ListOffsets(Vec<u32>),
    Read {
        key: u32,
    },
    Write {
        key: u32,
        value: u32,
    },
    Cas {
        key: u32,
        from: u32,
        to: u32,
    },
    Txn(Rc<[MicroOp]>),
    Leader,
    /// A transaction whose writes append to lists.
    AppendTxn(Rc<[MicroOp]>),
}

/// One read or write of a transaction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Hash)]
pub(crate) struct MicroOp {
    pub is_write: bool,
    pub key: u32,
    /// `None` for a read that has not completed, or that found no value. A read of a list has its last element.
    pub value: Option<i64>,
}

impl MicroOp {
    pub fn function(self, has_lists: bool) -> &'static str {
        match (self.is_write, has_lists) {
            (false, _) => "r",
            (true, false) => "w",
            (true, true) => "append",
        }
    }

    fn to_json(ops: &[MicroOp], has_lists: bool) -> Value {
        let op_to_json =
            |op: &MicroOp| Value::Array(vec![op.function(has_lists).into(), op.key.into(), op.value.into()]);
        ops.iter().map(op_to_json).collect()
    }
}

impl Request {
    /// Returns the `type` of the message.
    pub fn name(&self) -> &'static str {
        match self {
            Request::Topology(_) => "topology",
            Request::Echo(_) => "echo",
            Request::Generate => "generate",
            Request::Broadcast(_) => "broadcast",
            Request::AddElement(_) | Request::AddDelta(_) => "add",
            Request::ReadMessages | Request::ReadSet | Request::ReadCounter | Request::Read { .. } => "read",
            Request::Send { .. } => "send",
            Request::Poll(_) => "poll",
            Request::CommitOffsets(_) => "commit_offsets",
            Request::ListOffsets(_) => "list_committed_offsets",
            Request::Write { .. } => "write",
            Request::Cas { .. } => "cas",
            Request::Txn(_) | Request::AppendTxn(_) => "txn",
            Request::Leader => "leader",
        }
    }

    /// Returns the body of the message, without `type` and `msg_id`.
    pub fn body(&self) -> Value {
        let one = |name: &str, value: Value| object(&[(name, value)]);
        match *self {
            Request::Topology(ref json) => one("topology", serde_json::from_str(json).unwrap_or_default()),
            Request::Echo(ref text) => one("echo", text.as_str().into()),
            Request::Broadcast(value) => one("message", value.into()),
            Request::AddElement(value) => one("element", value.into()),
            Request::AddDelta(delta) => one("delta", delta.into()),
            Request::Send { key, value } => object(&[("key", key.to_string().into()), ("msg", value.into())]),
            Request::Poll(ref offsets) | Request::CommitOffsets(ref offsets) => {
                let mut by_key = object(&[]);
                for (key, offset) in offsets {
                    by_key[key.to_string().as_str()] = (*offset).into();
                }
                one("offsets", by_key)
            }
            Request::ListOffsets(ref keys) => one("keys", keys.iter().map(u32::to_string).collect()),
            Request::Read { key } => one("key", key.into()),
            Request::Write { key, value } => object(&[("key", key.into()), ("value", value.into())]),
            Request::Cas { key, from, to } => object(&[("key", key.into()), ("from", from.into()), ("to", to.into())]),
            Request::Txn(ref ops) => one("txn", MicroOp::to_json(ops, false)),
            Request::AppendTxn(ref ops) => one("txn", MicroOp::to_json(ops, true)),
            Request::Generate | Request::ReadMessages | Request::ReadSet | Request::ReadCounter | Request::Leader => {
                object(&[])
            }
        }
    }

    /// Returns whether it prepares a node, and so does not count as an operation.
    pub fn is_setup(&self) -> bool {
        matches!(self, Request::Topology(_))
    }

    /// Returns the value that it adds to a broadcast or a set.
    pub fn added_value(&self) -> Option<u32> {
        if let Request::Broadcast(value) | Request::AddElement(value) = self { Some(*value) } else { None }
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &*self.body().to_string() {
            "{}" => f.write_str(self.name()),
            body => write!(f, "{} {}", self.name(), quote(body)),
        }
    }
}
