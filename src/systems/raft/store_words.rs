//! The words and cards that the lessons on replicated key-value stores share.
//!
//! Keys are named `x`, `y` and `z`, and a value is named by its version: the third write of `x` is `x = 3`.

use crate::common::kv::{self, Op};
use crate::common::panels::command_label;
use crate::common::state_machine::Command;
use crate::model::state::{
    Bar, Card, CardLine, Chip, Hue, LOG_WINDOW_DURATION, Label, Panel, Row, Scope, Widget, format_duration, ratio,
};
use crate::model::{Event, Message, OpPhase, OpValue, RecordKind};
use crate::sim::{Micros, NodeId};
use crate::systems::pbft::protocol::Message as Pbft;

/// The number of log entries or keys on a card.
pub(in crate::systems) const CARD_ITEMS: usize = 3;

fn key_name(key: u32) -> String {
    "xyzabcdef".chars().nth(key as usize).map_or_else(|| format!("k{key}"), String::from)
}

/// Returns `x = 3`. A key that was never written is 0.
pub(in crate::systems) fn assignment(scope: &Scope, key: u32, value: Option<u64>) -> String {
    format!("{} = {}", key_name(key), scope.version(key, value.unwrap_or(0)).trim_start_matches('v'))
}

fn operation(scope: &Scope, key: u32, op: Op) -> String {
    match op {
        Op::Read => tr!("read {}", key_name(key)),
        Op::Write(value) => assignment(scope, key, Some(value)),
        Op::Cas(_, value) => format!("cas {}", assignment(scope, key, Some(value))),
        Op::Add(amount) => format!("{} + {amount}", key_name(key)),
    }
}

pub(in crate::systems) fn command(scope: &Scope, command: &Command) -> String {
    match command {
        Command::Ask { key, op, .. } => operation(scope, *key, *op),
        _ => command_label(scope, command),
    }
}

/// Returns the key and the operation of a client's recent request.
fn request(scope: &Scope, client: NodeId, wanted: u64) -> Option<(u32, Op)> {
    scope.records(LOG_WINDOW_DURATION).rev().filter(|record| record.node == client).find_map(|record| {
        let RecordKind::Sent { message, .. } = &record.what else { return None };
        match message {
            Message::Kv(kv::Message::Ask { number, key, op })
            | Message::Pbft(Pbft::Request { command: Command::Ask { number, key, op, .. } }) => {
                (*number == wanted).then_some((*key, *op))
            }
            _ => None,
        }
    })
}

/// Returns the label of a client's request, or of a reply to `to`.
pub(in crate::systems) fn client_message(scope: &Scope, to: NodeId, message: &kv::Message) -> Option<String> {
    Some(match *message {
        kv::Message::Ask { key, op: op @ Op::Write(_), .. } => tr!("set {}", operation(scope, key, op)),
        kv::Message::Ask { key, op, .. } => operation(scope, key, op),
        kv::Message::Done { number, value } => match request(scope, to, number)? {
            (key, Op::Read) => assignment(scope, key, value),
            (key, op) => tr!("{} is saved", operation(scope, key, op)),
        },
        _ => return None,
    })
}

/// Returns the phase, key and value of a client's operation, and whether it is a read.
pub(in crate::systems) fn client_step(event: &Event) -> Option<(OpPhase, u32, Option<u64>, bool)> {
    let Event::Operation { step, op, key: Some(key), value, .. } = event else { return None };
    let value = if let Some(OpValue::Number(value) | OpValue::Pair(_, value)) = value { Some(*value) } else { None };
    Some((*step, *key as u32, value, *op == "read"))
}

/// Returns the sentence for an operation that a client has completed.
pub(in crate::systems) fn client_event(scope: &Scope, client: NodeId, event: &Event) -> Option<String> {
    let (OpPhase::Ok, key, value, is_read) = client_step(event)? else { return None };
    let (name, value) = (scope.name(client), assignment(scope, key, value));
    Some(if is_read { tr!("{name} reads {value}") } else { tr!("{name} learns that {value} is saved") })
}

/// Returns a card with the latest operation of each client of this kind.
pub(in crate::systems) fn client_cards(scope: &Scope, kind: &str) -> Vec<Card> {
    let card = |id: NodeId| {
        let latest = scope.events().rev().find_map(|(_, node, event)| client_step(event).filter(|_| node == id));
        let Some((step, key, value, is_read)) = latest else { return Card::new(id).note(tr!("idle"), Hue::Plain) };
        let (note, hue) = match step {
            OpPhase::Invoke => (tr!("waiting"), Hue::Caution),
            OpPhase::Ok if is_read => (tr!("read result"), Hue::Plain),
            OpPhase::Ok => (tr!("confirmed"), Hue::Good),
            OpPhase::Fail | OpPhase::Info => (tr!("gave up"), Hue::Bad),
        };
        let has_value = !is_read || step == OpPhase::Ok;
        let headline = if has_value { assignment(scope, key, value) } else { operation(scope, key, Op::Read) };
        Card::new(id).headline(headline).note(note, hue)
    };
    scope.nodes().filter(|(_, node)| node.kind == kind).map(|(id, _)| card(id)).collect()
}

/// Turns a matrix of logs into cards that list the last entries of each, or else those up to the first conflict. The
/// newest comes first, because a small card drops its last lines.
pub(in crate::systems) fn log_cards(logs: &Panel) -> Vec<Card> {
    let Widget::Grid(grid) = &logs.widget else { return Vec::new() };
    let is_conflict = |cell: &Option<Chip>| cell.as_ref().is_some_and(|chip| chip.hue == Hue::Bad);
    let conflict = grid.rows.iter().filter_map(|row| row.cells.iter().position(is_conflict)).min();
    let card = |row: &Row| {
        let cells = grid.columns.iter().zip(&row.cells).take(conflict.map_or(usize::MAX, |index| index + 1));
        let items = cells.rev().filter_map(|(column, cell)| {
            // A plain cell stands for an entry that was compacted.
            let (index, chip) = (&column.title, cell.as_ref().filter(|chip| chip.hue != Hue::Plain)?);
            let detail = if chip.hue == Hue::Bad { format!("≠ #{index}") } else { format!("#{index}") };
            Some(CardLine::Item(Chip::new(chip.text.trim_start_matches("≠ "), chip.hue, chip.fill), detail))
        });
        Some(Card { lines: items.take(CARD_ITEMS).collect(), ..Card::new(row.label.node?) })
    };
    grid.rows.iter().filter_map(card).collect()
}

/// Returns a gauge of the longest time for which `monitor` has received nothing from one of the `members`.
pub(in crate::systems) fn silence(scope: &Scope, monitor: NodeId, members: &[NodeId], timeout: Micros) -> CardLine {
    let silence = |member: &NodeId| {
        let last = scope.records(LOG_WINDOW_DURATION).rev().find(|record| {
            record.node == monitor && matches!(record.what, RecordKind::Arrived { from, .. } if from == *member)
        });
        Some((scope.now().since(last?.at), *member))
    };
    let is_up = !scope.label(monitor).down;
    // Gaps between heartbeats are not worth showing.
    let longest = members.iter().filter_map(silence).max().filter(|(time, _)| is_up && time.0 * 3 > timeout.0);
    let text = longest.map(|(time, _)| tr!("silent {}", format_duration(time)));
    let text = text.or(is_up.then(|| tr!("in contact")));
    let share = longest.map_or(0.0, |(time, _)| ratio(time.0, timeout.0).min(1.0));
    CardLine::Gauge(Bar::new(Label::default(), share, Hue::Caution, text.unwrap_or_default()))
}
