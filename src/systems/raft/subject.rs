//! The subjects of Raft's lesson: the votes of an election, and the ends of the logs.

use crate::common::state_machine::Command;
use crate::model::state::{Card, CardLine, Chip, Hue, Instance, Scope, Subject};
use crate::model::{Event, Message};
use crate::sim::NodeId;

use super::node::RaftNode;
use super::protocol::{Message as Raft, Role};
use super::state::{log, logs_panel, term_hue};
use super::store_words::{client_cards, client_message, command, log_cards};

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "raft-votes", cards: vote_cards, message, event: election_event },
    Subject { id: "raft-entries", cards: entry_cards, message, event: log_event },
];

/// Returns a card with a server's role and term.
fn role_card(raft: &Instance<RaftNode>) -> Card {
    let server = raft.state.map(|state| &state.server);
    let term = server.map_or(raft.disk.term, |server| server.term());
    let role = match server.map(|server| server.role()) {
        Some(Role::Leader(_)) => tr!("leader"),
        Some(Role::Candidate { .. }) => tr!("candidate"),
        Some(Role::PreCandidate { .. }) => tr!("timed out"),
        Some(Role::Follower) => tr!("follower"),
        None => String::new(),
    };
    Card::new(raft.id).headline(role).note(tr!("term {}", term), term_hue(term))
}

fn vote_cards(scope: &Scope) -> Vec<Card> {
    let card = |raft: &Instance<RaftNode>| {
        let server = &raft.state?.server;
        let chip = match (server.role(), server.leader(), server.vote()) {
            (Role::Candidate { votes, .. }, ..) => {
                Chip::dashed(tr!("{} of {} votes", votes.len(), server.members().len()), Hue::Caution)
            }
            (Role::Leader(_), ..) => Chip::solid(tr!("won the vote"), Hue::Good),
            (_, Some(leader), _) => Chip::light(tr!("follows {}", scope.name(leader)), Hue::Plain),
            (Role::Follower, _, Some(vote)) => Chip::light(tr!("voted for {}", scope.name(vote)), Hue::Caution),
            _ => Chip::dashed(tr!("no leader"), Hue::Caution),
        };
        Some(role_card(raft).line(CardLine::Item(chip, String::new())))
    };
    scope.all().iter().map(|raft| card(raft).unwrap_or_else(|| role_card(raft))).collect()
}

fn entry_cards(scope: &Scope) -> Vec<Card> {
    let with_role = |card: Card| Some(Card { lines: card.lines, ..role_card(&scope.get(card.node)?) });
    let servers = log_cards(&logs_panel(scope, command)).into_iter().filter_map(with_role);
    servers.chain(client_cards(scope, "kv-client")).collect()
}

fn message(scope: &Scope, [from, to]: [NodeId; 2], message: &Message) -> Option<String> {
    let message = match message {
        Message::Raft(message) => message,
        Message::Kv(message) => return client_message(scope, to, message),
        _ => return None,
    };
    Some(match message {
        Raft::RequestVote { pre: true, .. } => tr!("would you vote for me?"),
        Raft::RequestVote { term, .. } => tr!("vote for me, term {term}"),
        Raft::RequestVoteReply { vote_granted: true, pre: true, .. } => tr!("I would"),
        Raft::RequestVoteReply { vote_granted: true, .. } => tr!("you have my vote"),
        Raft::RequestVoteReply { pre, .. } => {
            let (voter, candidate) = (scope.get::<RaftNode>(from)?, scope.get::<RaftNode>(to)?);
            let end = |raft| (log(raft).last_term(), log(raft).last());
            match voter.state?.server.vote() {
                _ if end(&candidate) < end(&voter) => tr!("no, your log is behind"),
                Some(_) if !pre => tr!("no, already voted"),
                _ => tr!("not yet"),
            }
        }
        Raft::AppendEntries { entries, .. } => match &**entries {
            [] => return None,
            [entry] => tr!("append {}", command(scope, &entry.command)),
            _ => tr!("append {} entries", entries.len()),
        },
        Raft::AppendEntriesReply { success: true, beat: false, index, .. } => tr!("stored #{index}"),
        _ => return None,
    })
}

fn election_event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let Event::Elected { term } = event else { return None };
    Some(tr!("{} becomes leader of term {term}", scope.name(id)))
}

fn log_event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let (raft, name) = (scope.get::<RaftNode>(id)?, scope.name(id));
    let is_leader = matches!(raft.state?.server.role(), Role::Leader(_));
    let entry = |index: &u64| {
        let entry = log(&raft).get(*index).filter(|entry| entry.command != Command::Noop)?;
        Some(command(scope, &entry.command))
    };
    match event {
        Event::Appended { index, .. } if is_leader => Some(tr!("{name} appends {} as #{index}", entry(index)?)),
        Event::Applied { index, .. } if is_leader => Some(tr!("{name} commits {} as #{index}", entry(index)?)),
        _ => election_event(scope, id, event),
    }
}
