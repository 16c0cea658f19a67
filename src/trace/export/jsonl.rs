//! Exports records as JSON Lines. Each line has the common fields and those of its record's kind.

use serde::ser::{Serialize, SerializeMap, Serializer};

use crate::model::{Event, Message, OpValue, Record, RecordKind, World};
use crate::sim::Payload;

use super::super::describe::{describe_record, kind_name};
use super::ExportInput;
use super::json::{ArrayStyle, Entries, to_line};

/// Returns the JSON Lines file.
pub fn jsonl(input: &ExportInput) -> String {
    let records = input.graph.records().iter().filter(|record| record.at >= input.from);
    records.map(|record| to_line(&Line { record, world: input.world }, &[ArrayStyle::Spaced])).collect()
}

/// A record, with the world that names its nodes.
struct Line<'a> {
    record: &'a Record,
    world: &'a World,
}

impl Serialize for Line<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Line { record, world } = *self;
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("id", &record.id.0)?;
        map.serialize_entry("at_us", &record.at.0)?;
        map.serialize_entry("cause", &record.cause.0)?;
        map.serialize_entry("node", world.released_name(record.node))?;
        map.serialize_entry("kind", kind_name(&record.what))?;
        record_entries(&mut map, &record.what, world)?;
        map.serialize_entry("text", &describe_record(record, world))?;
        map.end()
    }
}

/// An operation's value as `null`, a number or an array.
struct OperationValue<'a>(&'a OpValue);

impl Serialize for OperationValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            OpValue::Nothing => serializer.serialize_none(),
            OpValue::Number(number) => number.serialize(serializer),
            OpValue::Pair(from, to) => [*from, *to][..].serialize(serializer),
            OpValue::List(items) => items[..].serialize(serializer),
        }
    }
}

fn record_entries<M: SerializeMap>(map: &mut M, kind: &RecordKind, world: &World) -> Result<(), M::Error> {
    let name = |id| world.released_name(id);
    match kind {
        RecordKind::Crashed { disk_lost } => map.serialize_entry("disk_lost", disk_lost)?,
        RecordKind::Slowed { permille } => map.serialize_entry("permille", permille)?,
        RecordKind::Dialled { field, value } => {
            map.serialize_entry("field", field)?;
            map.serialize_entry("value", &value.to_string())?;
        }
        RecordKind::Sent { to, message, due } | RecordKind::Duplicated { to, message, due, .. } => {
            map.serialize_entry("to", name(*to))?;
            map.serialize_entry("due_us", &due.0)?;
            message_entries(map, message, world)?;
        }
        RecordKind::Arrived { from, message, waiting } => {
            map.serialize_entry("from", name(*from))?;
            map.serialize_entry("waiting", waiting)?;
            message_entries(map, message, world)?;
        }
        RecordKind::Served { from, name: message, waited, took } => {
            map.serialize_entry("from", name(*from))?;
            map.serialize_entry("message", message)?;
            map.serialize_entry("waited_us", &waited.0)?;
            map.serialize_entry("took_us", &took.0)?;
        }
        RecordKind::Lost { to, message, why: reason } => {
            map.serialize_entry("to", name(*to))?;
            map.serialize_entry("why", reason.label())?;
            message_entries(map, message, world)?;
        }
        RecordKind::Timer { name } => map.serialize_entry("timer", name)?,
        RecordKind::Written { of } => map.serialize_entry("of", &of.0)?,
        RecordKind::Note(line) => map.serialize_entry("note", &world.expand_names(line))?,
        RecordKind::Measure { name, value } => {
            map.serialize_entry("measure", name)?;
            map.serialize_entry("value", value)?;
        }
        RecordKind::Fact(event) => event_entries(map, event, world)?,
        other => {
            if let Some(to) = other.link_to() {
                map.serialize_entry("to", name(to))?;
            }
        }
    }
    Ok(())
}

fn message_entries<M: SerializeMap>(map: &mut M, message: &Message, world: &World) -> Result<(), M::Error> {
    map.serialize_entry("message", message.name())?;
    map.serialize_entry("bytes", &message.bytes())?;
    let fields = message.exported_fields().into_iter().map(|(name, value)| (name, world.expand_released_names(&value)));
    map.serialize_entry("fields", &Entries(fields.collect()))
}

fn event_entries<M: SerializeMap>(map: &mut M, event: &Event, world: &World) -> Result<(), M::Error> {
    match event {
        Event::Accepted { item, conversation, .. } => {
            map.serialize_entry("item", item)?;
            map.serialize_entry("conversation", conversation)?;
        }
        Event::Stored { item, conversation, place: seq } | Event::Shown { item, conversation, place: seq, .. } => {
            map.serialize_entry("item", item)?;
            map.serialize_entry("conversation", conversation)?;
            map.serialize_entry("place", seq)?;
        }
        Event::Joined { conversation, place: seq } => {
            map.serialize_entry("conversation", conversation)?;
            map.serialize_entry("place", seq)?;
        }
        Event::Operation { process, op, key, value, result, .. } => {
            map.serialize_entry("process", process)?;
            map.serialize_entry("op", op)?;
            if let Some(key) = key {
                map.serialize_entry("key", key)?;
            }
            if let Some(value) = value {
                map.serialize_entry("value", &OperationValue(value))?;
            }
            if let Some(result) = result {
                map.serialize_entry("result", result)?;
            }
        }
        Event::Books(ledger) => {
            for (substance, amount) in ledger.holdings() {
                map.serialize_entry(substance, &amount)?;
            }
        }
        Event::Elected { term } => map.serialize_entry("term", term)?,
        Event::Appended { term, index, entries } | Event::Restored { term, index, entries } => {
            map.serialize_entry("term", term)?;
            map.serialize_entry("index", index)?;
            map.serialize_entry("entries", &entries.len())?;
        }
        Event::Applied { term, index } => {
            map.serialize_entry("term", term)?;
            map.serialize_entry("index", index)?;
        }
        Event::Enqueued { item } | Event::Worked { item } => map.serialize_entry("item", item)?,
        Event::Kept { key, told: value, .. } => {
            map.serialize_entry("key", key)?;
            map.serialize_entry("told", value)?;
        }
        Event::Serves { view, .. } => map.serialize_entry("view", view)?,
        Event::Answered { view, key, .. } => {
            map.serialize_entry("view", view)?;
            map.serialize_entry("key", key)?;
        }
        Event::Updated { number, update, .. } => {
            map.serialize_entry("number", number)?;
            map.serialize_entry("update", &update.to_string())?;
        }
        Event::Merged { shown, .. } => {
            map.serialize_entry("counter", &shown.counter)?;
            map.serialize_entry("stock", &shown.stock)?;
        }
        Event::Copied { from: node } | Event::Suspected { node } | Event::Replacing { node } => {
            map.serialize_entry("about", world.released_name(*node))?
        }
        Event::Listed { nodes } => map.serialize_entry("count", &nodes.len())?,
        Event::Believes { node, standing, incarnation, from } => {
            map.serialize_entry("about", world.released_name(*node))?;
            map.serialize_entry("standing", standing.label())?;
            map.serialize_entry("incarnation", &incarnation.to_string())?;
            if let Some(from) = from {
                map.serialize_entry("from", world.released_name(*from))?;
            }
        }
        Event::Incarnated { incarnation } => map.serialize_entry("incarnation", &incarnation.to_string())?,
        _ => match event.exported_field() {
            Some((key, value)) => map.serialize_entry(key, &world.expand_released_names(&value))?,
            None => map.serialize_entry("told", &world.expand_names(&event.sentence().unwrap_or_default()))?,
        },
    }
    Ok(())
}
