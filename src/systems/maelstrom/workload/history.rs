//! Converts the clients' events to the entries of a Jepsen history.

use serde_json::{Value, json};

use crate::model::{OpPhase, World};

use super::{Completion, Operation, Outcome, Reply, Request, WorkloadEvent};

impl WorkloadEvent {
    /// Returns the entry for the invocation or the completion of an operation, without its time.
    pub(crate) fn history_entry(&self, world: &World) -> Option<Value> {
        match self {
            WorkloadEvent::Invoked(operation) => invocation(operation, world),
            WorkloadEvent::Completed(completion) => {
                Some(complete(invocation(&completion.operation, world)?, completion))
            }
            _ => None,
        }
    }
}

fn invocation(Operation { client, node, request, .. }: &Operation, world: &World) -> Option<Value> {
    let mut entry = json!({ "process": client, "type": "invoke", "f": request.name(), "node": world.name(*node) });
    let (key, value) = match *request {
        Request::Topology(_) => return None,
        Request::Read { key } => (Some(key), Value::Null),
        Request::Write { key, value } | Request::Send { key, value } => (Some(key), json!(value)),
        Request::Cas { key, from, to } => (Some(key), json!([from, to])),
        // The other requests have one field at most.
        _ => (None, json!(request.body().as_object()?.values().next())),
    };
    entry["value"] = value;
    if let Some(key) = key {
        entry["key"] = json!(key);
    }
    Some(entry)
}

fn complete(mut entry: Value, completion: &Completion) -> Value {
    entry["type"] = json!(match completion.phase() {
        OpPhase::Ok => "ok",
        OpPhase::Fail => "fail",
        OpPhase::Invoke | OpPhase::Info => "info",
    });
    let Outcome::Ok(reply) = &completion.outcome else {
        entry["error"] = json!(completion.result());
        return entry;
    };
    let field = |name: &str| json!(completion.reply.as_ref().map(|reply| reply.parse_body()[name].take()));
    let (name, value) = match (&completion.operation.request, reply) {
        (_, Reply::Done | Reply::Absent) => return entry,
        (_, Reply::Mismatch) => ("result", json!(false)),
        (Request::Send { .. }, Reply::Integer(offset)) => ("offset", json!(offset)),
        (_, Reply::Integer(value)) => ("value", json!(value)),
        (Request::Generate, Reply::Json(_)) => ("value", field("id")),
        (_, Reply::Json(_)) => ("value", field("echo")),
        (_, Reply::Values { values, phantom: None }) if values.count() == 0 => ("value", json!([])),
        (Request::ReadMessages, Reply::Values { .. }) => ("value", field("messages")),
        (_, Reply::Values { .. }) => ("value", field("value")),
        (_, Reply::Records(_)) => ("value", field("msgs")),
        (_, Reply::Offsets(_)) => ("value", field("offsets")),
        (_, Reply::Txn(_) | Reply::Lists(..)) => ("value", field("txn")),
        (_, Reply::Leader { term, leader }) => ("value", json!({ "term": term, "leader": leader })),
    };
    entry[name] = value;
    entry
}
