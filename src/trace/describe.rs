//! Describes records in text, for the log, the transcript and the timeline.

use crate::common::written_values::{name_command_values, name_values};
use crate::model::names::{Spelling, Vocabulary, describe_value};
use crate::model::{Family, KINDS, Message, Record, RecordKind, Unit, World, find_kind, metric_unit};
use crate::sim::{DropReason, Micros, Payload, PlainNumber, format_time};

/// Returns the released name of a record's kind, as used in conditions. Each kind of event has its own name.
pub fn kind_name(kind: &RecordKind) -> &'static str {
    match kind {
        RecordKind::Placed => "placed",
        RecordKind::Booted => "booted",
        RecordKind::Crashed { .. } => "crashed",
        RecordKind::Restarted => "restarted",
        RecordKind::Paused => "paused",
        RecordKind::Resumed => "resumed",
        RecordKind::Slowed { .. } => "slowed",
        RecordKind::Changed { change, .. } => change.event_name(),
        RecordKind::Removed { .. } => "removed",
        RecordKind::Wired { .. } => "wired",
        RecordKind::Unwired { .. } => "unwired",
        RecordKind::Cut { .. } => "cut",
        RecordKind::Healed { .. } => "healed",
        RecordKind::Held { .. } => "held",
        RecordKind::Released { .. } => "released",
        RecordKind::Relinked { .. } => "relinked",
        RecordKind::Dialled { .. } => "dialled",
        RecordKind::Sent { .. } => "sent",
        RecordKind::Duplicated { .. } => "duplicated",
        RecordKind::Hurried { .. } => "hurried",
        RecordKind::Delayed { .. } => "delayed",
        RecordKind::Arrived { .. } => "arrived",
        RecordKind::Served { .. } => "served",
        RecordKind::Lost { .. } => "lost",
        RecordKind::Timer { .. } => "timer",
        RecordKind::Written { .. } => "written",
        RecordKind::Unwritten { .. } => "unwritten",
        RecordKind::Unsynced { .. } => "unsynced",
        RecordKind::Spoilt { .. } => "spoilt",
        RecordKind::Fact(event) => event.name(),
        RecordKind::Note(_) => "note",
        RecordKind::Measure { .. } => "measured",
    }
}

fn describe_message(message: &Message, world: &World) -> String {
    let mut summary = message.summary();
    for (_, value) in message.fields().iter().filter(|(key, _)| is_value_field(key)) {
        summary = summary.replacen(value, &name_values(value, world), 1);
    }
    let text = if summary.is_empty() { message.name().to_owned() } else { tr!("{} {summary}", message.name()) };
    world.expand_names(&text)
}

/// Returns whether a field of a message or a node holds stored values, or else a node.
fn is_value_field(key: &str) -> bool {
    matches!(key, "value" | "from" | "to")
}

/// Describes the value of a message's field or of a line in a node's inspector.
pub(crate) fn describe_field(key: &str, value: &str, world: &World) -> String {
    let named = if is_value_field(key) { name_values(value, world) } else { name_command_values(value, world) };
    world.expand_names(&named)
}

/// The record kinds that a condition may name, apart from component events.
pub const KIND_NAMES: &[&str] = &[
    "placed",
    "booted",
    "crashed",
    "restarted",
    "paused",
    "resumed",
    "slowed",
    "clock-set",
    "disk-changed",
    "disk-full",
    "disk-freed",
    "sync-lost",
    "sync-kept",
    "lying",
    "honest",
    "scaled",
    "removed",
    "wired",
    "unwired",
    "cut",
    "healed",
    "held",
    "released",
    "relinked",
    "dialled",
    "sent",
    "duplicated",
    "hurried",
    "delayed",
    "arrived",
    "served",
    "lost",
    "timer",
    "written",
    "unwritten",
    "unsynced",
    "spoilt",
    "note",
    "measured",
];

/// Returns whether a record is frequent and carries little information.
pub fn is_routine(kind: &RecordKind) -> bool {
    matches!(
        kind,
        RecordKind::Timer { .. }
            | RecordKind::Measure { .. }
            | RecordKind::Written { .. }
            | RecordKind::Served { .. }
            | RecordKind::Wired { .. }
            | RecordKind::Unwired { .. }
            | RecordKind::Placed
    )
}

/// Returns whether a record is notable: a fault, a loss, a user action or a protocol milestone.
pub fn is_notable(kind: &RecordKind) -> bool {
    match kind {
        RecordKind::Sent { .. } | RecordKind::Arrived { .. } => false,
        RecordKind::Duplicated { by_hand, .. } => *by_hand,
        RecordKind::Fact(event) => event.is_milestone(),
        // Lost heartbeats would drown out their consequences.
        RecordKind::Lost { message, why: reason, .. } => {
            *reason == DropReason::Dropped || message.family() != Family::Control
        }
        _ => !is_routine(kind),
    }
}

/// Returns whether any component declares a timer of this name as one that sends a message again.
pub fn is_retry_timer(timer: &str) -> bool {
    KINDS.iter().any(|kind| kind.retries_on(timer))
}

/// Describes a record in one line, without its time.
pub fn describe_record(record: &Record, world: &World) -> String {
    name_command_values(&describe_kind(record, world), world)
}

fn describe_kind(record: &Record, world: &World) -> String {
    let node_name = world.name(record.node);
    let name = |id| world.name(id);
    match &record.what {
        RecordKind::Placed => tr!("{node_name} was added"),
        RecordKind::Booted => tr!("{node_name} is up"),
        RecordKind::Crashed { disk_lost: false } => tr!("{node_name} crashed"),
        RecordKind::Crashed { disk_lost: true } => tr!("{node_name} crashed and lost its disk"),
        RecordKind::Restarted => tr!("{node_name} restarts"),
        RecordKind::Paused => tr!("{node_name} is paused"),
        RecordKind::Resumed => tr!("{node_name} resumed"),
        RecordKind::Slowed { permille: 1000 } => tr!("{node_name} is back to normal speed"),
        RecordKind::Slowed { permille } => {
            tr!("{node_name} takes {} times as long", PlainNumber(f64::from(*permille) / 1000.0))
        }
        RecordKind::Changed { change, .. } => tr!("{node_name} {}", change.sentence()),
        RecordKind::Removed { .. } => tr!("{node_name} was removed"),
        RecordKind::Wired { to } => tr!("{node_name} is connected to {}", name(*to)),
        RecordKind::Unwired { to } => tr!("{node_name} is disconnected from {}", name(*to)),
        RecordKind::Cut { to } => tr!("the link {node_name} → {} is cut", name(*to)),
        RecordKind::Healed { to } => tr!("the link {node_name} → {} is healed", name(*to)),
        RecordKind::Held { to } => tr!("the link {node_name} → {} holds its messages", name(*to)),
        RecordKind::Released { to } => tr!("the link {node_name} → {} releases its messages", name(*to)),
        RecordKind::Relinked { to, does: profile } => tr!("the link {node_name} → {} now has {profile}", name(*to)),
        RecordKind::Dialled { field, value } => {
            let kind = world.node(record.node).and_then(|node| find_kind(node.kind));
            let standard = kind.map(|kind| kind.spell_setting(field, value, Spelling::Standard));
            let title = world.setting_title(record.node, field);
            let (field, value) = standard.unwrap_or_else(|| (field.to_string(), value.clone()));
            let (field, value) = (title.map_or_else(|| field.replace('_', " "), str::to_owned), describe_value(&value));
            tr!("{field} of {node_name} is now {value}")
        }
        RecordKind::Sent { to, message, .. } => {
            tr!("{node_name} → {} {}", name(*to), describe_message(message, world))
        }
        RecordKind::Duplicated { to, message, .. } => {
            tr!("{node_name} → {} {} (duplicate)", name(*to), describe_message(message, world))
        }
        RecordKind::Hurried { to, name: message } => tr!("delivered early: {node_name} → {} {message}", name(*to)),
        RecordKind::Delayed { to, name: message, due } => {
            tr!("delayed: {node_name} → {} {message}, now due at {}", name(*to), format_time(*due))
        }
        RecordKind::Arrived { from, message, waiting: 0 } => {
            tr!("{node_name} ← {} {}", name(*from), describe_message(message, world))
        }
        RecordKind::Arrived { from, message, waiting } => {
            tr!("{node_name} ← {} {}, queued behind {waiting}", name(*from), describe_message(message, world))
        }
        RecordKind::Served { from, name: message, waited, took } => {
            tr!("{node_name} processed {message} from {} in {took}, after {waited} in the queue", name(*from))
        }
        RecordKind::Lost { to, message, why: reason } => {
            tr!(
                "lost: {node_name} → {} {}: {}",
                name(*to),
                describe_message(message, world),
                reason.sentence(name(*to))
            )
        }
        RecordKind::Timer { name } => tr!("{node_name} timer: {name}"),
        RecordKind::Written { .. } => tr!("{node_name} completed a disk write"),
        RecordKind::Unwritten { full: true } => tr!("{node_name} could not write: its disk is full"),
        RecordKind::Unwritten { full: false } => tr!("{node_name} could not write: an earlier write failed"),
        RecordKind::Unsynced { writes: 1 } => tr!("{node_name} lost 1 write that its disk had acknowledged"),
        RecordKind::Unsynced { writes } => tr!("{node_name} lost {writes} writes that its disk had acknowledged"),
        RecordKind::Spoilt { from, name: message } => tr!("{node_name} corrupted {message} from {}", name(*from)),
        RecordKind::Note(line) => tr!("{}: {}", node_name, world.expand_names(line)),
        RecordKind::Measure { name, value } => {
            let declared = world.node(record.node).and_then(|node| find_kind(node.kind)?.metric(name));
            let unit = declared.map(|metric| metric.unit).or_else(|| metric_unit(name));
            let name = Vocabulary::Metric.standard(name);
            match unit {
                Some(Unit::Duration) => tr!("{node_name} measured {name} {}", Micros(*value)),
                Some(Unit::Amount(unit)) => tr!("{node_name} measured {name} {value} {unit}"),
                Some(Unit::Count) | None => tr!("{node_name} measured {name} {value}"),
            }
        }
        RecordKind::Fact(event) => event.describe(node_name, world),
    }
}
