//! The subjects of PBFT's lesson: the replies that a client compares, the phases of a request, and the replicas' order.

use crate::common::kv;
use crate::common::state_machine::Command;
use crate::model::state::{Card, CardLine, Chip, Hue, Instance, LOG_WINDOW_DURATION, Scope, Subject};
use crate::model::{ComponentKind, Event, Message, OpPhase, RecordKind};
use crate::sim::NodeId;
use crate::systems::raft::store_words::{
    assignment, client_cards, client_event, client_message, client_step, command, log_cards,
};

use super::client::PbftClient;
use super::protocol::{ByzantineBehavior, Message as Pbft, PbftEvent, digest_of};
use super::replica::PbftReplica;
use super::state::{named_panels, persistent_state};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "pbft-replies", cards: reply_cards, message, event: reply_event },
    Subject { id: "pbft-phases", cards: phase_cards, message, event: reply_event },
    Subject {
        id: "pbft-order",
        cards: |scope| with_roles(scope, log_cards(&named_panels(scope, command)[1])),
        message,
        event,
    },
    Subject { id: "pbft-roles", cards: |scope| scope.all().iter().map(role_card).collect(), message, event },
];

fn role_card(replica: &Instance<PbftReplica>) -> Card {
    let is_primary = replica.state.is_some_and(|state| state.replica.is_primary());
    let card = Card::new(replica.id).headline(if is_primary { tr!("primary") } else { tr!("backup") });
    match replica.config.lies {
        ByzantineBehavior::None if persistent_state(replica).changing => card.note(tr!("timed out"), Hue::Caution),
        ByzantineBehavior::None => card.note(tr!("honest"), Hue::Plain),
        ByzantineBehavior::Silent => card.note(tr!("hacked: silent"), Hue::Bad),
        _ => card.note(tr!("hacked: lies"), Hue::Bad),
    }
}

/// Adds each replica's note, but no headline, so that a low card keeps its lines.
fn with_roles(scope: &Scope, cards: Vec<Card>) -> Vec<Card> {
    let mut noted = Vec::new();
    for card in cards {
        let Some(replica) = scope.get(card.node) else { continue };
        let role = role_card(&replica);
        let note = if role.hue == Hue::Plain { role.headline } else { role.note };
        noted.push(card.note(note, role.hue));
    }
    noted
}

/// Shows the latest request, and the votes that each replica has for it in the two rounds.
fn phase_cards(scope: &Scope) -> Vec<Card> {
    let mut cards = named_panels(scope, command)[0].cards();
    for card in &mut cards {
        let mut lines = Vec::new();
        for (round, line) in card.lines.iter().enumerate() {
            let CardLine::Chips(_, chips) = line else { continue };
            let Some(chip) = chips.first() else { continue };
            lines.push(match round {
                0 => CardLine::Item(chip.clone(), String::new()),
                _ => CardLine::Item(Chip::new(tr!("round {round}"), chip.hue, chip.fill), chip.text.clone()),
            });
        }
        card.lines = lines;
    }
    with_roles(scope, cards)
}

/// Returns whether no client has recently written this value.
fn is_forged(scope: &Scope, key: u32, value: Option<u64>) -> bool {
    value.is_some() && scope.version_number(key, value).is_none()
}

/// Shows the key of the latest request on every replica, and on each client the replies to its latest read.
fn reply_cards(scope: &Scope) -> Vec<Card> {
    let key = scope.events().rev().find_map(|(.., event)| client_step(event)).map(|(_, key, ..)| key);
    let replica = |replica: &Instance<PbftReplica>| {
        let held = key.map(|key| assignment(scope, key, persistent_state(replica).machine.read(key)));
        Card { hides_star: true, ..role_card(replica).headline(held.unwrap_or_default()) }
    };
    let client = |mut card: Card| {
        let mut replies = Vec::new();
        for record in scope.records(LOG_WINDOW_DURATION).rev().filter(|record| record.node == card.node) {
            match &record.what {
                RecordKind::Arrived { from, message: Message::Pbft(Pbft::Reply { answer, .. }), .. } => {
                    replies.push((*from, answer));
                }
                RecordKind::Sent { message: Message::Pbft(Pbft::Request { command }), .. } => {
                    let Command::Ask { number: asked, key, op: kv::Op::Read, .. } = *command else { break };
                    for (from, answer) in replies.into_iter().rev() {
                        if let kv::Message::Done { number, value } = *answer
                            && number == asked
                        {
                            let hue = Hue::Good.bad_if(is_forged(scope, key, value));
                            let chip = Chip::light(assignment(scope, key, value), hue);
                            if chip.text == card.headline && hue == Hue::Bad {
                                card = card.note(tr!("fooled"), hue);
                            }
                            card.lines.push(CardLine::Item(chip, tr!("from {}", scope.name_suffix(from))));
                        }
                    }
                    break;
                }
                _ => {}
            }
        }
        card
    };
    scope.all().iter().map(replica).chain(client_cards(scope, PbftClient::KIND).into_iter().map(client)).collect()
}

/// Returns whether a primary that equivocates has nonetheless sent every backup the same request for a number.
fn is_truthful_liar(scope: &Scope, primary: NodeId, wanted: u64) -> bool {
    if scope.get::<PbftReplica>(primary).is_none_or(|replica| replica.config.lies != ByzantineBehavior::Equivocates) {
        return false;
    }
    let mut first = None;
    for record in scope.records(LOG_WINDOW_DURATION).rev().take_while(|record| record.at == scope.now()) {
        if let RecordKind::Sent { message: Message::Pbft(Pbft::PrePrepare { seq, command, .. }), .. } = &record.what
            && (record.node, *seq) == (primary, wanted)
            && *first.get_or_insert(command) != command
        {
            return false;
        }
    }
    true
}

fn message(scope: &Scope, [from, to]: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Pbft(message) = message else { return None };
    Some(match message {
        Pbft::Request { command: Command::Ask { number, key, op, .. } } => {
            client_message(scope, to, &kv::Message::Ask { number: *number, key: *key, op: *op })?
        }
        Pbft::Reply { answer, .. } => client_message(scope, to, answer)?,
        Pbft::PrePrepare { seq, .. } if is_truthful_liar(scope, from, *seq) => String::new(),
        Pbft::PrePrepare { seq, command: value, .. } => tr!("#{seq} is {}", command(scope, value)),
        Pbft::Prepare { seq, mark, .. } => {
            let (_, value, _) = persistent_state(&scope.get(from)?).slots.get(seq)?.proposal.as_ref()?;
            (digest_of(value) == *mark).then(|| tr!("prepare #{seq}: {}", command(scope, value)))?
        }
        Pbft::ViewChange(_) => tr!("replace the primary"),
        Pbft::NewView(_) => tr!("I am the new primary"),
        _ => return None,
    })
}

fn reply_event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    match client_step(event)? {
        (OpPhase::Ok, key, value, true) if is_forged(scope, key, value) => {
            Some(tr!("{} accepts {}, which is false", scope.name(id), assignment(scope, key, value)))
        }
        (OpPhase::Invoke, .., true) => Some(tr!("{} starts a read", scope.name(id))),
        _ => client_event(scope, id, event),
    }
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let (Event::Pbft(event), name) = (event, scope.name(id)) else { return None };
    Some(match event {
        PbftEvent::Changes { .. } => tr!("{name} votes to replace the primary"),
        PbftEvent::Enters { .. } if scope.get::<PbftReplica>(id)?.state?.replica.is_primary() => {
            tr!("{name} takes over as primary")
        }
        PbftEvent::Enters { .. } => tr!("{name} follows the new primary"),
        _ => return None,
    })
}
