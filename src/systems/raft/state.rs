//! The state view of Raft: the replicated logs side by side.

use crate::common::panels::{command_label, command_matrix};
use crate::common::post::Post;
use crate::common::state_machine::Command;
use crate::model::state::{
    Badge, Chip, Fill, Hue, Instance, LOG_WINDOW_DURATION, Panel, PanelPriority, Scope, StateView,
};
use crate::model::{Event, Message, Node, RecordKind};
use crate::sim::{NodeId, SortedMap, Time};

use super::node::{ELECTION_TIMEOUT_TIMER, RaftNode};
use super::protocol::{Entry, Log, Message as Raft, Role};
use super::subject::SUBJECTS;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    message_hue: |message| {
        matches!(message, Message::Raft(Raft::RequestVote { .. } | Raft::RequestVoteReply { .. }))
            .then_some(Hue::Caution)
    },
    subjects: SUBJECTS,
    playground_panels: |scope| vec![logs_panel(scope, super::subject::entry_name, known_commit)],
    default_subject: Some("raft-messages"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

pub(super) fn term_hue(term: u64) -> Hue {
    Hue::nth(term.saturating_sub(1))
}

pub(super) fn log<'a>(raft: &Instance<'a, RaftNode>) -> &'a Log {
    raft.state.map_or(&raft.disk.log, |state| state.server.log())
}

fn panels(scope: &Scope) -> Vec<Panel> {
    vec![logs_panel(scope, command_label, known_commit)]
}

/// Returns the highest index that a server has known to be committed, even if a crash has erased its commit index.
pub(super) fn known_commit(scope: &Scope, raft: &Instance<RaftNode>) -> u64 {
    let current = raft.state.map_or(log(raft).snapshot().index, |state| state.server.commit_index());
    if current > log(raft).snapshot().index {
        return current;
    }
    for (_, node, event) in scope.events().rev() {
        if let Event::Applied { index, .. } = event
            && node == raft.id
        {
            return current.max(*index);
        }
    }
    current
}

/// Counts a candidate's own vote too, which the protocol records only once it is on disk.
pub(super) fn vote_count(candidate: NodeId, votes: &[NodeId]) -> usize {
    votes.len() + usize::from(!votes.contains(&candidate))
}

/// `commit` returns the index up to which a server's entries are drawn as committed.
pub(super) fn logs_panel<'a>(
    scope: &Scope<'a>,
    name: fn(&Scope, &Command) -> String,
    commit: fn(&Scope, &Instance<RaftNode>) -> u64,
) -> Panel {
    let mut commits: SortedMap<NodeId, u64> = SortedMap::new();
    for raft in &scope.all::<RaftNode>() {
        commits.insert(raft.id, commit(scope, raft));
    }
    let compacted = recently_sent(scope);
    let entry_at = |raft: &Instance<'a, RaftNode>, index: u64| {
        log(raft).get(index).or(compacted.get(&index).copied().filter(|_| index <= log(raft).snapshot().index))
    };
    let cell = |raft: &Instance<'a, RaftNode>, index: u64| {
        let Some(entry) = entry_at(raft, index) else {
            return Some(Chip::light("snapshot", Hue::Plain).with_short_text("snap"));
        };
        let is_committed = commits.get(&raft.id).is_some_and(|commit| index <= *commit);
        let fill = if is_committed { Fill::Solid } else { Fill::Dashed };
        let chip = Chip::new(name(scope, &entry.command), term_hue(entry.term), fill);
        Some(chip.with_short_text(format!("t{}", entry.term)))
    };
    let label = |raft: &Instance<RaftNode>| {
        let Some(server) = raft.state.map(|state| &state.server) else { return scope.label(raft.id) };
        let note = match server.role() {
            Role::Candidate { votes, .. } => tr!("{} of {} votes", vote_count(raft.id, votes), server.members().len()),
            _ => tr!("term {}", server.term()),
        };
        scope.label(raft.id).note(note, term_hue(server.term())).star(matches!(server.role(), Role::Leader(_)))
    };
    let logs = command_matrix(
        scope,
        &scope.all(),
        label,
        |raft| log(raft).last(),
        cell,
        |raft, index| Some(&entry_at(raft, index)?.command),
    );
    Panel::new(
        "logs",
        PanelPriority::Main,
        "Replicated logs",
        "solid: committed · dashed: uncommitted · color: term",
        logs,
    )
}

/// Returns the highest-term entry recently sent for each index. For a compacted index, that is the committed entry.
fn recently_sent<'a>(scope: &Scope<'a>) -> SortedMap<u64, &'a Entry> {
    let mut sent: SortedMap<u64, &Entry> = SortedMap::new();
    for record in scope.records(LOG_WINDOW_DURATION) {
        if let RecordKind::Sent {
            message: Message::Raft(Raft::AppendEntries { prev_log_index, entries, .. }), ..
        } = &record.what
        {
            for (index, entry) in (prev_log_index + 1..).zip(entries.iter()) {
                let latest = sent.or_insert_with(index, || entry);
                if entry.term > latest.term {
                    *latest = entry;
                }
            }
        }
    }
    sent
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let server = &node.component::<RaftNode>()?.0?.server;
    let is_leader = matches!(server.role(), Role::Leader(_));
    let badge = Badge::value(tr!("term {}", server.term())).solid_if(is_leader);
    let badge = match server.role() {
        Role::Candidate { votes, .. } => badge.colored(Hue::Caution, false).caption(tr!(
            "{} of {} votes",
            vote_count(node.id, votes),
            server.members().len()
        )),
        _ => badge,
    };
    Some(Badge { timer: Some(ELECTION_TIMEOUT_TIMER), ..badge })
}

/// Returns the value that a Raft server has applied for a key.
pub(in crate::systems) fn applied_value(node: &Node, key: u32) -> Option<u64> {
    Some(node.component::<RaftNode>()?.0?.server.machine().read(key).unwrap_or(0))
}

/// Returns the chat message that a Raft server has applied at a position of a conversation.
pub(in crate::systems) fn applied_post(node: &Node, conversation: u32, position: u64) -> Option<&Post> {
    node.component::<RaftNode>()?.0?.server.machine().board().logs().get(conversation)?.get(position)
}

/// Returns each Raft server with the number of chat messages that it has applied, if it is running.
pub(in crate::systems) fn stored_posts(scope: &Scope) -> Vec<(NodeId, Option<u64>)> {
    let stored = |raft: &Instance<RaftNode>| Some(raft.state?.server.machine().board().logs().total());
    scope.all().iter().map(|raft| (raft.id, stored(raft))).collect()
}
