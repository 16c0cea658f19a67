//! The money in a transfer: the banks' balances, the coordinator's votes and decision, and the words for the messages.

use crate::model::state::{Card, CardLine, Chip, Hue, Instance, Scope, Subject};
use crate::model::{Event, Icon, Message};
use crate::sim::NodeId;

use super::coordinator::TxCoordinator;
use super::participant::TxParticipant;
use super::protocol::{Message as Commit, Step};

pub(super) const MONEY: Subject = Subject { id: "money", cards, message, event };

fn cards(scope: &Scope) -> Vec<Card> {
    let coordinators = scope.all::<TxCoordinator>();
    let banks = scope.all::<TxParticipant>();
    coordinators
        .iter()
        .map(|node| coordinator_card(scope, node))
        .chain(banks.iter().map(|bank| bank_card(scope, bank)))
        .collect()
}

/// Returns whether a node's latest decision was to commit.
fn last_decision(scope: &Scope, id: NodeId) -> Option<bool> {
    scope.events().rev().find_map(|(_, node, event)| match event {
        Event::Transaction(event) if node == id => match event.step {
            Step::Decided { commit, .. } => Some(commit),
            _ => None,
        },
        _ => None,
    })
}

fn disk_line(coordinator: &Instance<TxCoordinator>) -> CardLine {
    let on_disk = if coordinator.disk.has_decision() { tr!("decision on disk") } else { tr!("no decision on disk") };
    CardLine::Item(Chip::dashed(on_disk, Hue::Plain), String::new())
}

fn has_begun_transfer(scope: &Scope, id: NodeId) -> bool {
    scope.events().any(|(_, node, event)| node == id && matches!(event, Event::Transaction(_)))
}

fn coordinator_card(scope: &Scope, coordinator: &Instance<TxCoordinator>) -> Card {
    let card = Card::new(coordinator.id);
    let Some(state) = coordinator.state else {
        return card.line(disk_line(coordinator));
    };
    let vote = |(bank, has_voted): (NodeId, bool)| match has_voted {
        true => CardLine::Item(Chip::light(scope.name(bank), Hue::Good), "Yes".to_owned()),
        false => CardLine::Item(Chip::dashed(scope.name(bank), Hue::Plain), "?".to_owned()),
    };
    let votes = state.protocol.votes();
    match last_decision(scope, coordinator.id) {
        _ if !votes.is_empty() => {
            Card { lines: votes.into_iter().map(vote).collect(), ..card }.note(tr!("counts votes"), Hue::Plain)
        }
        Some(true) => card.headline(tr!("Commit")).note(tr!("decided"), Hue::Good),
        Some(false) => card.headline(tr!("Abort")).note(tr!("decided"), Hue::Caution),
        None if has_begun_transfer(scope, coordinator.id) => card.line(disk_line(coordinator)),
        None => card.note(tr!("no transfer"), Hue::Plain),
    }
}

/// Returns the sum of a bank's accounts, and the change that its prepared transfers would make.
fn balance(bank: &Instance<TxParticipant>) -> (i64, i64) {
    let opening = i64::from(bank.config.accounts) * i64::from(bank.config.opening);
    let (committed, prepared) = bank.state.map_or_else(|| bank.disk.changes(), |state| state.protocol.changes());
    (opening + committed, prepared)
}

fn bank_card(scope: &Scope, bank: &Instance<TxParticipant>) -> Card {
    let (total, change) = balance(bank);
    let headline = if change == 0 { format!("${total}") } else { format!("${total} → ${}?", total + change) };
    let (note, hue) = match (bank.state.map(|state| &state.protocol), last_decision(scope, bank.id)) {
        (Some(protocol), _) if protocol.in_doubt().next().is_some() => (tr!("locked, in doubt"), Hue::Bad),
        (Some(protocol), _) if protocol.prepared() > 0 => (tr!("locked"), Hue::Caution),
        (_, Some(true)) => (tr!("committed"), Hue::Good),
        (_, Some(false)) => (tr!("aborted"), Hue::Caution),
        (_, None) => (String::new(), Hue::Plain),
    };
    Card::new(bank.id).picture(Icon::Landmark).headline(headline).note(note, hue)
}

fn message(_: &Scope, [_, to]: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Commit(message) = message else { return None };
    Some(match message {
        Commit::VoteReq { terms, .. } => match terms.at(to).map(|change| change.amount).sum::<i64>() {
            amount @ ..0 => tr!("prepare: pay ${}", -amount),
            amount => tr!("prepare: get ${amount}"),
        },
        Commit::Yes { .. } => tr!("vote yes"),
        Commit::No { .. } => tr!("vote no"),
        Commit::Commit { .. } => tr!("commit"),
        Commit::Abort { .. } => tr!("abort"),
        Commit::Ack { .. } => tr!("done"),
        Commit::DecisionReq { .. } => tr!("commit or abort?"),
    })
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let Event::Transaction(event) = event else { return None };
    let name = scope.name(id);
    Some(match (&event.step, scope.get::<TxParticipant>(id).map(|bank| balance(&bank).0)) {
        (Step::InDoubt, _) => tr!("{name} has no decision, and stays locked"),
        (Step::GaveUp, _) => tr!("{name} stops waiting for votes"),
        (Step::Decided { commit: true, .. }, Some(total)) => tr!("{name} commits, and has ${total}"),
        (Step::Decided { commit: false, .. }, Some(total)) => tr!("{name} aborts, and keeps ${total}"),
        _ => return None,
    })
}
