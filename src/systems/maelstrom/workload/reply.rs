//! Parses the reply to a request. Fields that the workload does not need are ignored.

use std::rc::Rc;

use serde_json::Value;

use crate::systems::maelstrom::error_code::{KEY_DOES_NOT_EXIST, PRECONDITION_FAILED, is_definite};
use crate::systems::maelstrom::json::{RawFields, array, canonical, integer, quote};

use super::request::{MicroOp, Offsets, Request};
use super::value_set::ValueSet;

/// How an operation ended.
#[derive(Debug, PartialEq)]
pub(crate) enum Outcome {
    Ok(Reply),
    /// An error that guarantees that the operation has no effect.
    Failed,
    /// An error after which the operation may still take effect.
    Indefinite,
    TimedOut,
    /// The reply does not have the form that this text shows.
    Malformed(String),
}

#[derive(Debug, PartialEq)]
pub(crate) enum Reply {
    Done,
    /// An echo or an ID, as canonical JSON.
    Json(Rc<str>),
    /// The values of a set, and the first element that no client has added.
    Values {
        values: ValueSet,
        phantom: Option<String>,
    },
    /// The value of a counter or a key, or the offset of a new record.
    Integer(i64),
    /// The offsets and values of the records of each polled log, in the order of the request.
    Records(Vec<Vec<(i64, i64)>>),
    Offsets(Offsets),
    /// A compare-and-set did not find the expected value.
    Mismatch,
    /// A read found no value.
    Absent,
    Txn(Rc<[MicroOp]>),
    /// The operations of a transaction, and for each the list that it read, if any.
    Lists(Vec<MicroOp>, Vec<Rc<[i64]>>),
    Leader {
        term: i64,
        leader: Option<Rc<str>>,
    },
}

impl Outcome {
    /// Parses a body, which `text` is the source of. Clients have added the values below `value_count`.
    pub(super) fn parse(request: &Request, body: &Value, text: &str, value_count: u32) -> Outcome {
        let name = body["type"].as_str().unwrap_or_default();
        if name == "error" {
            return match (request, integer(&body["code"])) {
                // These errors report the state of the key, so they are checked like any other result.
                (Request::Read { .. }, Some(KEY_DOES_NOT_EXIST)) => Outcome::Ok(Reply::Absent),
                (Request::Cas { .. }, Some(KEY_DOES_NOT_EXIST | PRECONDITION_FAILED)) => Outcome::Ok(Reply::Mismatch),
                (_, Some(code)) if is_definite(code) => Outcome::Failed,
                _ => Outcome::Indefinite,
            };
        }
        match parse_fields(request, body, text, value_count) {
            Some(reply) if name.strip_suffix("_ok") == Some(request.name()) => Outcome::Ok(reply),
            _ => Outcome::Malformed(format!("{{type: \"{}_ok\"{}}}", request.name(), expected_fields(request))),
        }
    }
}

fn expected_fields(request: &Request) -> &'static str {
    match request {
        Request::Echo(_) => ", echo: …",
        Request::Generate => ", id: …",
        Request::ReadMessages => ", messages: […]",
        Request::ReadSet => ", value: […]",
        Request::ReadCounter | Request::Read { .. } => ", value: integer",
        Request::Send { .. } => ", offset: integer ≥ 0",
        Request::Poll(_) => ", msgs: {key: [[offset, msg], …]}",
        Request::ListOffsets(_) => ", offsets: {key: integer}",
        Request::Txn(_) => ", txn: [the same operations, with an integer or null in each read]",
        Request::AppendTxn(_) => ", txn: [the same operations, with a list of integers or null in each read]",
        Request::Leader => ", term: integer, leader: string | null",
        _ => "",
    }
}

fn parse_fields(request: &Request, body: &Value, text: &str, value_count: u32) -> Option<Reply> {
    let map = |name: &str| body.get(name).filter(|map| map.is_object() || map.is_null());
    Some(match request {
        Request::Echo(_) => Reply::Json(body.get("echo")?.to_string().into()),
        Request::Generate => Reply::Json(canonical(Some(RawFields::of(text).id?)).into()),
        Request::ReadMessages => parse_values(array(body.get("messages")?)?, value_count),
        Request::ReadSet => parse_values(array(body.get("value")?)?, value_count),
        Request::ReadCounter => Reply::Integer(integer(&body["value"])?),
        Request::Send { .. } => Reply::Integer(integer(&body["offset"]).filter(|offset| *offset >= 0)?),
        Request::Poll(offsets) => {
            let (logs, mut records) = (map("msgs")?, Vec::new());
            for (key, _) in offsets {
                records.push(parse_records(&logs[key.to_string().as_str()])?);
            }
            Reply::Records(records)
        }
        Request::ListOffsets(keys) => {
            let (listed, mut offsets) = (map("offsets")?, Vec::new());
            for key in keys {
                offsets.extend(nullable_integer(&listed[key.to_string().as_str()])?.map(|offset| (*key, offset)));
            }
            Reply::Offsets(offsets)
        }
        Request::Read { .. } => nullable_integer(body.get("value")?)?.map_or(Reply::Absent, Reply::Integer),
        Request::Txn(ops) => Reply::Txn(parse_transaction(ops, array(&body["txn"])?, false)?.0.into()),
        Request::AppendTxn(ops) => {
            let (ops, lists) = parse_transaction(ops, array(&body["txn"])?, true)?;
            Reply::Lists(ops, lists)
        }
        Request::Leader => {
            let leader = if body["leader"].is_null() { None } else { Some(quote(body["leader"].as_str()?).into()) };
            Reply::Leader { term: integer(&body["term"])?, leader }
        }
        _ => Reply::Done,
    })
}

fn nullable_integer(value: &Value) -> Option<Option<i64>> {
    if value.is_null() { Some(None) } else { integer(value).map(Some) }
}

fn parse_values(elements: &[Value], value_count: u32) -> Reply {
    let (mut values, mut phantom) = (ValueSet::default(), None);
    for element in elements {
        if let Some(value) = integer(element).filter(|value| (0..i64::from(value_count)).contains(value)) {
            values.insert(value as u32);
        } else if phantom.is_none() {
            phantom = Some(quote(&element.to_string()));
        }
    }
    Reply::Values { values, phantom }
}

fn parse_records(log: &Value) -> Option<Vec<(i64, i64)>> {
    let mut records = Vec::new();
    for record in array(log)? {
        let [offset, value] = array(record)? else { return None };
        records.push((integer(offset)?, integer(value)?));
    }
    Some(records)
}

type Lists = Vec<Rc<[i64]>>;

fn parse_transaction(requested: &[MicroOp], returned: &[Value], has_lists: bool) -> Option<(Vec<MicroOp>, Lists)> {
    let (mut ops, mut lists) = (requested.to_vec(), Vec::new());
    for (op, returned) in ops.iter_mut().zip(returned) {
        let [function, key, value] = array(returned)? else { return None };
        let is_list = has_lists && !op.is_write;
        let list: Vec<i64> =
            if is_list { array(value)?.iter().map(integer).collect::<Option<_>>()? } else { Vec::new() };
        let value = if is_list { list.last().copied() } else { nullable_integer(value)? };
        if *function != op.function(has_lists)
            || integer(key)? != i64::from(op.key)
            || (op.is_write && value != op.value)
        {
            return None;
        }
        op.value = value;
        lists.extend(has_lists.then(|| list.into()));
    }
    (ops.len() == returned.len()).then_some((ops, lists))
}
