//! Describes records in text, for the log, the transcript and the timeline.

use crate::model::names::{Spelling, Vocabulary};
use crate::model::{Fact, Family, Message, Record, Step, Unit, What, World, kind, metric_unit};
use crate::sim::{Micros, Payload, Plain, Why, clock};
use crate::systems::queue::protocol::label;

/// Returns the released name of a record's kind, as used in conditions. Each kind of event has its own name.
pub fn kind_word(what: &What) -> &'static str {
    match what {
        What::Placed => "placed",
        What::Booted => "booted",
        What::Crashed { .. } => "crashed",
        What::Restarted => "restarted",
        What::Paused => "paused",
        What::Resumed => "resumed",
        What::Slowed { .. } => "slowed",
        What::Changed { change, .. } => change.word(),
        What::Removed { .. } => "removed",
        What::Wired { .. } => "wired",
        What::Unwired { .. } => "unwired",
        What::Cut { .. } => "cut",
        What::Healed { .. } => "healed",
        What::Held { .. } => "held",
        What::Released { .. } => "released",
        What::Relinked { .. } => "relinked",
        What::Dialled { .. } => "dialled",
        What::Sent { .. } => "sent",
        What::Duplicated { .. } => "duplicated",
        What::Hurried { .. } => "hurried",
        What::Delayed { .. } => "delayed",
        What::Arrived { .. } => "arrived",
        What::Served { .. } => "served",
        What::Lost { .. } => "lost",
        What::Timer { .. } => "timer",
        What::Written { .. } => "written",
        What::Unwritten { .. } => "unwritten",
        What::Unsynced { .. } => "unsynced",
        What::Spoilt { .. } => "spoilt",
        What::Fact(fact) => fact.name(),
        What::Note(_) => "note",
        What::Measure { .. } => "measured",
    }
}

fn message_label(message: &Message) -> String {
    let summary = message.summary();
    if summary.is_empty() { message.name().to_owned() } else { tr!("{} {summary}", message.name()) }
}

/// The record kinds that a condition may name, apart from component events.
pub const KIND_WORDS: &[&str] = &[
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
pub fn is_routine(what: &What) -> bool {
    matches!(
        what,
        What::Timer { .. }
            | What::Measure { .. }
            | What::Written { .. }
            | What::Served { .. }
            | What::Wired { .. }
            | What::Unwired { .. }
            | What::Placed
    )
}

/// Returns whether a record is notable: a fault, a loss, a user action or a protocol milestone.
pub fn is_telling(what: &What) -> bool {
    match what {
        What::Sent { .. } | What::Arrived { .. } => false,
        What::Duplicated { by_hand, .. } => *by_hand,
        What::Fact(fact) => MILESTONES.contains(&fact.name()),
        // Lost heartbeats would drown out their consequences.
        What::Lost { message, why, .. } => *why == Why::Dropped || message.family() != Family::Control,
        _ => !is_routine(what),
    }
}

/// The protocol events that are milestones of a run, by released name.
const MILESTONES: &[&str] = &[
    "elected",
    "coordinates",
    "enters-view",
    "group-formed",
    "in-doubt",
    "serves",
    "suspected",
    "declared",
    "refuted",
    "replacing",
    "sold",
    "turned-away",
    "diagnosed",
    "ended",
    "rolled-out",
    "taken-back",
    "rightly-blamed",
    "wrongly-blamed",
];

/// Returns whether messages sent by a timer of this name are retries.
pub fn says_again(timer: &str) -> bool {
    ["retry", "retransmi"].iter().any(|word| timer.contains(word))
        || matches!(timer, "hedge" | "backoff" | "unanswered" | "timeout")
}

/// Describes a record in one line, without its time.
pub fn sentence(record: &Record, world: &World) -> String {
    match &record.what {
        // A healthy run needs only notes. The other sentences are separate so that the page can load them later.
        What::Note(line) => tr!("{}: {}", world.name(record.node), world.named(line)),
        _ => told(record, world),
    }
}

fn told(record: &Record, world: &World) -> String {
    let me = world.name(record.node);
    let name = |id| world.name(id);
    match &record.what {
        What::Placed => tr!("{me} was added"),
        What::Booted => tr!("{me} is up"),
        What::Crashed { disk_lost: false } => tr!("{me} crashed"),
        What::Crashed { disk_lost: true } => tr!("{me} crashed and lost its disk"),
        What::Restarted => tr!("{me} restarts"),
        What::Paused => tr!("{me} is paused"),
        What::Resumed => tr!("{me} resumed"),
        What::Slowed { permille: 1000 } => tr!("{me} is back to normal speed"),
        What::Slowed { permille } => tr!("{me} takes {} times as long", Plain(f64::from(*permille) / 1000.0)),
        What::Changed { change, .. } => tr!("{me} {}", change.sentence()),
        What::Removed { .. } => tr!("{me} was removed"),
        What::Wired { to } => tr!("{me} is connected to {}", name(*to)),
        What::Unwired { to } => tr!("{me} is disconnected from {}", name(*to)),
        What::Cut { to } => tr!("the link {me} → {} is cut", name(*to)),
        What::Healed { to } => tr!("the link {me} → {} is healed", name(*to)),
        What::Held { to } => tr!("the link {me} → {} holds its messages", name(*to)),
        What::Released { to } => tr!("the link {me} → {} releases its messages", name(*to)),
        What::Relinked { to, does } => tr!("the link {me} → {} now has {does}", name(*to)),
        What::Dialled { field, value } => {
            let kind = world.node(record.node).and_then(|node| kind(node.kind));
            let standard = kind.map(|kind| kind.spell_setting(field, value, Spelling::Standard));
            let (field, value) = standard.unwrap_or_else(|| (field.to_string(), value.clone()));
            tr!("{field} of {me} is now {value}")
        }
        What::Sent { to, message, .. } => tr!("{me} → {} {}", name(*to), world.named(&message_label(message))),
        What::Duplicated { to, message, .. } => {
            tr!("{me} → {} {} (duplicate)", name(*to), world.named(&message_label(message)))
        }
        What::Hurried { to, name: message } => tr!("delivered early: {me} → {} {message}", name(*to)),
        What::Delayed { to, name: message, due } => {
            tr!("delayed: {me} → {} {message}, now due at {}", name(*to), clock(*due))
        }
        What::Arrived { from, message, waiting: 0 } => {
            tr!("{me} ← {} {}", name(*from), world.named(&message_label(message)))
        }
        What::Arrived { from, message, waiting } => {
            tr!("{me} ← {} {}, queued behind {waiting}", name(*from), world.named(&message_label(message)))
        }
        What::Served { from, name: message, waited, took } => {
            tr!("{me} processed {message} from {} in {took}, after {waited} in the queue", name(*from))
        }
        What::Lost { to, message, why } => {
            tr!("lost: {me} → {} {}: {}", name(*to), world.named(&message_label(message)), why.sentence(name(*to)))
        }
        What::Timer { name } => tr!("{me} timer: {name}"),
        What::Written { .. } => tr!("{me} completed a disk write"),
        What::Unwritten { full: true } => tr!("{me} could not write: its disk is full"),
        What::Unwritten { full: false } => tr!("{me} could not write: an earlier write failed"),
        What::Unsynced { writes: 1 } => tr!("{me} lost 1 write that its disk had acknowledged"),
        What::Unsynced { writes } => tr!("{me} lost {writes} writes that its disk had acknowledged"),
        What::Spoilt { from, name: message } => tr!("{me} corrupted {message} from {}", name(*from)),
        What::Note(line) => tr!("{me}: {}", world.named(line)),
        What::Measure { name, value } => {
            let declared = world.node(record.node).and_then(|node| kind(node.kind)?.metric(name));
            let unit = declared.map(|metric| metric.unit).or_else(|| metric_unit(name));
            let name = Vocabulary::Metric.standard(name);
            match unit {
                Some(Unit::Duration) => tr!("{me} measured {name} {}", Micros(*value)),
                Some(Unit::Amount(unit)) => tr!("{me} measured {name} {value} {unit}"),
                Some(Unit::Count) | None => tr!("{me} measured {name} {value}"),
            }
        }
        What::Fact(fact) => fact_sentence(fact, me, world),
    }
}

fn fact_sentence(fact: &Fact, me: &str, world: &World) -> String {
    match fact {
        Fact::Accepted { text, conversation, .. } => {
            tr!("{me} received an acknowledgment for “{text}” in conversation {conversation}")
        }
        Fact::Stored { place, conversation, .. } => {
            tr!("{me} stored seq {place} of conversation {conversation}")
        }
        Fact::Joined { conversation, place } => tr!("{me} joins conversation {conversation} after seq {place}"),
        Fact::Shown { text, conversation, place, .. } => {
            tr!("{me} displays “{text}”, seq {place} of conversation {conversation}")
        }
        Fact::Operation { step, op, key, value, result, .. } => {
            let key = key.map_or(String::new(), |key| format!(" {key}"));
            let value = value.as_ref().map_or(String::new(), |value| format!(" {value}"));
            match (step, result) {
                (Step::Invoke, _) => tr!("{me} invokes {op}{key}{value}"),
                (Step::Ok, Some(false)) => tr!("{me}: {op}{key}{value} returned false"),
                (Step::Ok, _) => tr!("{me}: {op}{key}{value} succeeded"),
                (Step::Fail, _) => tr!("{me}: {op}{key}{value} failed"),
                (Step::Info, _) => tr!("{me}: {op}{key}{value} has an unknown outcome"),
            }
        }
        Fact::Kept { key, told, .. } => tr!("{me} stores {told} for key {key}"),
        Fact::Serves { view, .. } => tr!("{me} starts serving in view {view}"),
        Fact::Answered { view, key, written: Some((_, position)) } => {
            tr!("{me} acknowledges write {position} to key {key} in view {view}")
        }
        Fact::Answered { view, key, written: None } => tr!("{me} replies for key {key} in view {view}"),
        Fact::Updated { number, update, .. } => tr!("{me}, update {number}: {update}"),
        Fact::Merged { seen, shown, .. } => {
            let of = seen.iter().map(|(node, count)| tr!("{count} from {}", world.name(*node)));
            let set = shown.set.iter().map(u64::to_string).collect::<Vec<_>>().join(" ");
            let register = shown.register.map_or(String::new(), |value| tr!(", register {value}"));
            let of = of.collect::<Vec<_>>().join(", ");
            tr!(
                "{me} has merged updates ({of}): counter {}, stock {}, set {{{set}}}{register}",
                shown.counter,
                shown.stock
            )
        }
        Fact::Suspected { node } => tr!("{me} suspects that {} has failed", world.name(*node)),
        Fact::Copied { from } => tr!("{me} completed a state transfer from {}", world.name(*from)),
        Fact::Books(ledger) => {
            let holds = crate::systems::body::protocol::SUBSTANCES.map(|what| (what.word(), ledger.holds.get(what)));
            let holds = holds.map(|(word, much)| tr!("{word} {}", much / 1_000));
            tr!("{me} holds {}", holds.join(", "))
        }
        Fact::Elected { term } => tr!("{me} is elected leader in term {term}"),
        Fact::Appended { index, entries, .. } => {
            let last = index + (entries.len() as u64).saturating_sub(1);
            let terms = entries.iter().map(|(term, _)| term.to_string()).collect::<Vec<_>>().join(", ");
            match *index == last {
                true => tr!("{me} appended entry {index} (term {terms})"),
                false => tr!("{me} appended entries {index} to {last} (terms {terms})"),
            }
        }
        Fact::Restored { index, entries, .. } => {
            tr!("{me} restored its log with {} entries after index {index}", entries.len())
        }
        Fact::Applied { index, .. } => tr!("{me} applied entries up to index {index}"),
        Fact::Enqueued { item } => tr!("{me} enqueued {}", world.named(&label(*item))),
        Fact::Worked { item } => tr!("{me} processed {}", world.named(&label(*item))),
        Fact::Replacing { node } => tr!("{me} starts a replacement for {}", world.name(*node)),
        Fact::Listed { nodes } => tr!("{me} starts with {} other members in its membership list", nodes.len()),
        Fact::Believes { node, standing, incarnation, from } => {
            let (member, status) = (world.name(*node), standing.word());
            match from {
                Some(from) => {
                    tr!("{me} learns from {}: {member} {status}, incarnation {incarnation}", world.name(*from))
                }
                None => tr!("{me} marks {member} as {status}, incarnation {incarnation}"),
            }
        }
        Fact::Incarnated { incarnation } => tr!("{me} is alive in incarnation {incarnation}"),
        _ => tr!("{me} {}", world.named(&fact.sentence().unwrap_or_default())),
    }
}
