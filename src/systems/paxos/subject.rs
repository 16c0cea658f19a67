//! The subjects of Paxos's lesson: the lists of lunch orders that the nodes agree on, and the progress of ballots.

use crate::common::kv;
use crate::common::state_machine::Command;
use crate::model::state::{Card, CardLine, Chip, Hue, Instance, Scope, Subject};
use crate::model::{Event, Message};
use crate::sim::NodeId;
use crate::systems::raft::store_words::CARD_ITEMS;

use super::node::PaxosNode;
use super::protocol::{Message as Paxos, PaxosEvent, Phase};
use super::state::{accepted, command, last_learned};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "paxos-lists", cards: |scope| cards(scope, list_card), message, event },
    Subject { id: "paxos-ballots", cards: |scope| cards(scope, ballot_card), message, event: ballot_event },
    Subject { id: "paxos-orders", cards: |scope| cards(scope, order_card), message: order_message, event },
];

/// Names a client's request. Each client orders its own dish, and its later orders are numbered.
fn dish(scope: &Scope, client: NodeId, number: u64) -> Chip {
    let seat = scope.world.node(client).map_or(0, |node| node.seat);
    let name = match seat {
        0 => tr!("pizza"),
        1 => tr!("sushi"),
        2 => tr!("tacos"),
        3 => tr!("curry"),
        4 => tr!("salad"),
        _ => scope.name(client).to_owned(),
    };
    // The upper half of the number counts the client's restarts.
    let count = number as u32;
    Chip::light(if count > 1 { format!("{name} {count}") } else { name }, Hue::nth(seat))
}

fn order(scope: &Scope, command: &Command) -> Chip {
    match command {
        Command::Ask { client, number, .. } => dish(scope, *client, *number),
        _ => Chip::light("no-op", Hue::Plain),
    }
}

fn cards(scope: &Scope, card: fn(&Scope, &Instance<PaxosNode>) -> Card) -> Vec<Card> {
    scope.all().iter().map(|paxos| card(scope, paxos)).collect()
}

/// Returns a card with the ballot that a node has promised, and its progress as a proposer.
fn promise_card(scope: &Scope, paxos: &Instance<PaxosNode>) -> Card {
    let server = paxos.state.map(|state| &state.server);
    let promised = server.map_or(paxos.disk.promised, |server| server.promised().0);
    let headline = if promised.round == 0 { tr!("no promise") } else { tr!("ballot {}", promised.round) };
    let card = Card::new(paxos.id).headline(headline);
    let Some(server) = server else { return card };
    let count = server.acceptors().len();
    match (server.phase(), server.in_flight.values().next()) {
        (Phase::Beginning(_), _) => card.note(tr!("{}/{count} promises", 0), Hue::Caution),
        (Phase::Preparing { promised, .. }, _) => card.note(tr!("{}/{count} promises", promised.len()), Hue::Caution),
        (Phase::Proposing(_), Some(proposal)) => {
            card.note(tr!("{}/{count} accepted", proposal.accepted_by.len()), Hue::Caution)
        }
        (Phase::Proposing(_), None) => card.note(tr!("leader"), Hue::Good),
        (Phase::Resting, _) if promised.node != paxos.id => card.note(tr!("overtaken"), Hue::Bad),
        (Phase::Resting, _) => card.note(tr!("waiting"), Hue::Caution),
        _ if promised.round == 0 || promised.node == paxos.id => card,
        _ => card.note(tr!("from {}", scope.name(promised.node)), Hue::Plain),
    }
}

fn ballot_card(scope: &Scope, paxos: &Instance<PaxosNode>) -> Card {
    let chosen = Chip::solid(tr!("{} chosen", last_learned(paxos)), Hue::Good);
    promise_card(scope, paxos).line(CardLine::Item(chosen, String::new()))
}

fn list_card(scope: &Scope, paxos: &Instance<PaxosNode>) -> Card {
    let learned = last_learned(paxos);
    let last = accepted(paxos).keys().copied().fold(learned, u64::max);
    let item = |index: u64| {
        let chip = command(paxos, index).map(|value| order(scope, value));
        if index > learned {
            let chip = chip?;
            return Some(CardLine::Item(Chip::dashed(chip.text, chip.hue), format!("#{index}")));
        }
        let is_rival = |other: &Instance<PaxosNode>| {
            let values = command(paxos, index).zip(command(other, index));
            index <= last_learned(other) && values.is_some_and(|(own, other)| own != other)
        };
        let chip = chip.unwrap_or_else(|| Chip::light("…", Hue::Plain));
        let hue = chip.hue.bad_if(scope.all().iter().any(is_rival));
        Some(CardLine::Item(Chip::solid(chip.text, hue), format!("#{index}")))
    };
    let mut lines: Vec<CardLine> = (last.saturating_sub(CARD_ITEMS as u64 - 1) + 1..=last).filter_map(item).collect();
    let waiting = paxos.state.and_then(|state| state.server.next_command()).map(|value| order(scope, value));
    lines.extend(waiting.map(|chip| CardLine::Item(chip, tr!("waits"))));
    Card { lines, ..promise_card(scope, paxos) }
}

/// Returns a card with the list alone, for a reader who has not met ballots yet.
fn order_card(scope: &Scope, paxos: &Instance<PaxosNode>) -> Card {
    Card { lines: list_card(scope, paxos).lines, hides_star: true, hides_timer: true, ..Card::new(paxos.id) }
}

fn order_message(scope: &Scope, ends: [NodeId; 2], sent: &Message) -> Option<String> {
    match sent {
        Message::Paxos(Paxos::Accept { instance, value, .. }) => {
            Some(tr!("{} as #{instance}?", order(scope, value).text))
        }
        Message::Paxos(Paxos::Prepare { .. } | Paxos::Promise { .. } | Paxos::Refused { .. }) => Some(String::new()),
        _ => message(scope, ends, sent),
    }
}

fn message(scope: &Scope, [from, to]: [NodeId; 2], message: &Message) -> Option<String> {
    let name = |value: &Command| order(scope, value).text;
    Some(match message {
        Message::Kv(kv::Message::Ask { number, .. }) => tr!("order {}", dish(scope, from, *number).text),
        Message::Kv(kv::Message::Done { number, .. }) => tr!("{} is saved", dish(scope, to, *number).text),
        Message::Paxos(Paxos::Promise { accepted, .. }) => tr!("promise; I have {}", name(&accepted.first()?.2)),
        Message::Paxos(Paxos::Accept { ballot, value, .. }) => tr!("accept {}, ballot {}", name(value), ballot.round),
        Message::Paxos(Paxos::Refused { ballot }) => tr!("no, I promised ballot {}", ballot.round),
        Message::Paxos(Paxos::Chosen { instance, value }) => tr!("#{instance} is {}", name(value)),
        _ => return None,
    })
}

fn ballot_event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let Event::Paxos(PaxosEvent::Promised { ballot }) = event else { return None };
    (ballot.node == id).then(|| tr!("{} starts ballot {}", scope.name(id), ballot.round))
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let (Event::Paxos(event), name) = (event, scope.name(id)) else { return None };
    let elsewhere = |is_match: &dyn Fn(&PaxosEvent) -> bool| {
        scope.events().any(|(_, node, other)| node != id && matches!(other, Event::Paxos(other) if is_match(other)))
    };
    match event {
        PaxosEvent::Proposed { value, .. } => {
            let is_adopted =
                elsewhere(&|other| matches!(other, PaxosEvent::Proposed { value: first, .. } if first == value));
            is_adopted.then(|| tr!("{name} adopts {}, another node’s write", order(scope, value).text))
        }
        PaxosEvent::Learnt { instance, value } if !elsewhere(&|other| other == event) => {
            Some(tr!("{name} gets {} chosen for position {instance}", order(scope, value).text))
        }
        _ => None,
    }
}
