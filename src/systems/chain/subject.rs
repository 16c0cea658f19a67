//! The subjects of chain replication's lesson: the values that each server holds, and the updates that it has skipped.

use crate::common::kv;
use crate::model::state::{Card, CardLine, Chip, Fill, Hue, Instance, Scope, Subject};
use crate::model::{Event, Message, OpPhase};
use crate::sim::NodeId;
use crate::systems::raft::store_words::{
    assignment, client_cards, client_event, client_message, client_step, command, silence,
};

use super::master::ChainMaster;
use super::node::ChainNode;
use super::protocol::{ChainEvent, Message as Chain, Role, View};
use super::skipped::SkippedUpdates;
use super::state::HUE;

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "chain-values", cards: |scope| cards(scope, values), message, event },
    Subject { id: "chain-gaps", cards: gap_cards, message: gap_message, event },
    Subject { id: "chain-reads", cards: |scope| cards(scope, values), message: read_message, event: read_event },
    Subject { id: "chain-messages", message, event, ..Subject::NONE },
];

/// The number of keys that the lesson's clients use.
const KEYS: u32 = 2;

fn members(scope: &Scope, view: &View) -> String {
    view.chain.iter().map(|id| scope.name_suffix(*id)).collect::<Vec<_>>().join(" → ")
}

fn role(server: &Instance<ChainNode>) -> Option<Role> {
    Some(server.state?.server.role())
}

fn cards(scope: &Scope, lines: fn(&Scope, &Instance<ChainNode>) -> Vec<CardLine>) -> Vec<Card> {
    let server = |server: &Instance<ChainNode>| {
        let headline = match role(server) {
            Some(Role::Head) => tr!("head"),
            Some(Role::Middle) => tr!("middle"),
            Some(Role::Tail) => tr!("tail"),
            Some(Role::Alone) => tr!("head and tail"),
            Some(Role::Joining) => tr!("syncing"),
            Some(Role::Idle) => tr!("not in chain"),
            None => String::new(),
        };
        Card { lines: lines(scope, server), ..Card::new(server.id).headline(headline) }
    };
    let master = |master: &Instance<ChainMaster>| {
        let Some(view) = &master.disk.view else { return Card::new(master.id) };
        let gauge = silence(scope, master.id, &view.chain, master.config.patience);
        Card::new(master.id).headline(tr!("chain of {}", view.chain.len())).line(gauge)
    };
    let (servers, masters) = (scope.all(), scope.all());
    servers.iter().map(server).chain(masters.iter().map(master)).chain(client_cards(scope, "kv-client")).collect()
}

/// Moves each server's role into its note, so that a low card keeps its writes. Clients get no cards, because they name
/// writes by value and not by number.
fn gap_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = cards(scope, gaps);
    cards.retain(|card| !card.lines.is_empty() || scope.get::<ChainNode>(card.node).is_some());
    for card in &mut cards {
        if scope.get::<ChainNode>(card.node).is_some() {
            card.note = std::mem::take(&mut card.headline);
        }
    }
    cards
}

fn tail<'a>(scope: &Scope<'a>) -> Option<Instance<'a, ChainNode>> {
    scope.get(scope.authority::<ChainMaster>()?.disk.view.as_ref()?.tail()?)
}

fn values(scope: &Scope, server: &Instance<ChainNode>) -> Vec<CardLine> {
    let tail = tail(scope);
    let item = |key: u32| {
        let value = server.disk.machine.read(key)?;
        let is_ahead = |tail: &Instance<ChainNode>| {
            tail.disk.position < server.disk.position && tail.disk.machine.read(key) != Some(value)
        };
        // A tail that is still joining has yet to receive what its predecessor committed.
        let is_pending = tail.as_ref().is_some_and(|tail| tail.disk.held > 0 && is_ahead(tail));
        let fill = if is_pending { Fill::Dashed } else { Fill::Solid };
        Some(CardLine::Item(Chip::new(assignment(scope, key, Some(value)), HUE, fill), String::new()))
    };
    (0..KEYS).filter_map(item).collect()
}

/// Lists the writes that a server has, as ranges between its gaps.
fn gaps(scope: &Scope, server: &Instance<ChainNode>) -> Vec<CardLine> {
    let item = |first: u64, last: u64, is_stored: bool| {
        let range = if first == last { first.to_string() } else { format!("{first}–{last}") };
        let chip = match is_stored {
            true => Chip::light(tr!("has #{range}"), HUE),
            false => Chip::dashed(tr!("lacks #{range}"), Hue::Bad),
        };
        CardLine::Item(chip, String::new())
    };
    let (mut lines, mut next) = (Vec::new(), 1);
    for gap in scope.observer::<SkippedUpdates>().map_or(&[][..], |skipped| skipped.gaps(server.id)) {
        lines.extend((next < gap.start).then(|| item(next, gap.start - 1, true)));
        lines.push(item(gap.start, gap.end - 1, false));
        next = gap.end;
    }
    lines.extend((next <= server.disk.position).then(|| item(next, server.disk.position, true)));
    lines
}

fn message(scope: &Scope, [_, to]: [NodeId; 2], message: &Message) -> Option<String> {
    Some(match message {
        Message::Kv(message) => client_message(scope, to, message)?,
        Message::Chain(Chain::Update { value, .. }) => command(scope, value),
        Message::Chain(Chain::Ack { .. }) => tr!("the tail has it"),
        Message::Chain(Chain::Hello { .. }) => tr!("did I miss a write?"),
        Message::Chain(Chain::Appoint { view, .. }) => tr!("chain: {}", members(scope, view)),
        _ => return None,
    })
}

fn gap_message(_: &Scope, _: [NodeId; 2], sent: &Message) -> Option<String> {
    matches!(sent, Message::Kv(kv::Message::Ask { op: kv::Op::Write(_), .. })).then(|| tr!("write"))
}

/// Leaves out every reply but the head's with a value that the tail lacks, and the tail's with a value that is older
/// than one that a client has read.
fn read_message(scope: &Scope, ends: [NodeId; 2], sent: &Message) -> Option<String> {
    let label = message(scope, ends, sent);
    let Message::Kv(kv::Message::Done { value, .. }) = sent else { return label };
    let (sender, tail) = (scope.get::<ChainNode>(ends[0])?, tail(scope)?);
    for key in 0..KEYS {
        if label != Some(assignment(scope, key, *value)) {
            continue;
        }
        let version = scope.version_number(key, *value);
        let is_notable = match role(&sender) {
            Some(Role::Head) => version > scope.version_number(key, tail.disk.machine.read(key)),
            Some(Role::Tail) => version < newest_read(scope, key),
            _ => false,
        };
        if is_notable {
            return label;
        }
    }
    Some(String::new())
}

/// Returns the highest version of a key that a client has recently read.
fn newest_read(scope: &Scope, key: u32) -> Option<u64> {
    let mut newest = None;
    for (.., event) in scope.events() {
        if let Some((OpPhase::Ok, read, value, true)) = client_step(event)
            && read == key
        {
            newest = newest.max(scope.version_number(key, value));
        }
    }
    newest
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let (Event::Chain(event), name) = (event, scope.name(id)) else { return client_event(scope, id, event) };
    Some(match event {
        ChainEvent::Formed { view } => tr!("{name} sets the chain to {}", members(scope, view)),
        ChainEvent::Took { value, .. } if matches!(role(&scope.get(id)?), Some(Role::Tail | Role::Alone)) => {
            tr!("{name}, the tail, commits {}", command(scope, value))
        }
        ChainEvent::Took { value, .. } => tr!("{name} stores {}", command(scope, value)),
        ChainEvent::Transferred { .. } => tr!("{name} receives a copy of the data"),
    })
}

/// Describes the first read of a value that the tail lacks, and a read that returns less than an earlier one did.
fn read_event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let (OpPhase::Ok, key, value, true) = client_step(event)? else { return None };
    let (name, version) = (scope.name(id), scope.version_number(key, value));
    let steps = || scope.events().rev().filter_map(|(_, node, event)| Some((node, client_step(event)?)));
    let read = |(_, (step, other, value, is_read))| {
        if step == OpPhase::Ok && other == key && is_read { scope.version_number(key, value) } else { None }
    };
    let before = steps().skip_while(|(node, (step, ..))| *node != id || *step != OpPhase::Invoke);
    if let Some(newer) = before.filter_map(read).max().filter(|newer| Some(*newer) > version) {
        return Some(tr!("{name} reads {}, after {newer} was read", assignment(scope, key, value)));
    }
    let is_first = steps().filter(|step| read(*step) == version).count() == 1;
    let committed = scope.version_number(key, tail(scope)?.disk.machine.read(key));
    (is_first && version > committed)
        .then(|| tr!("{name} reads {}, which the tail lacks", assignment(scope, key, value)))
}
