//! Replication (§5.3), commitment (§5.3, §5.4.2) and snapshots (§7).

use std::rc::Rc;

use crate::sim::NodeId;

use super::leader::{InFlightSnapshot, Progress};
use super::{DeferredAction, Entry, InjectedBug, Message, Output, RaftConfig, RaftPort, Role, Server, Snapshot, Write};

impl Server {
    /// Sends new entries to followers with none in flight. Snapshots are sent only on rounds and replies.
    pub(super) fn replicate<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        let (last, snapshot_index) = (self.log.last(), self.log.snapshot().index);
        let Role::Leader(leader) = &self.role else { return };
        let is_ready =
            |progress: &Progress| progress.sent == 0 && progress.next <= last && progress.next > snapshot_index;
        let peers: Vec<NodeId> =
            leader.others.iter().filter(|(_, progress)| is_ready(progress)).map(|(id, _)| *id).collect();
        for peer in peers {
            self.send_append(port, config, peer);
        }
    }

    /// Sends the entries that `to` lacks, or a heartbeat if it has them all. If some were compacted, sends the snapshot
    /// once. While the snapshot is in flight or the follower is unresponsive, only probes for the snapshot's last
    /// entry, which doubles as a heartbeat: a snapshot is as large as the whole state.
    pub(super) fn send_append<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, to: NodeId) {
        let (term, leader_commit) = (self.term, self.commit_index);
        let Role::Leader(leader) = &mut self.role else { return };
        let round = leader.round();
        let Some(progress) = leader.others.get_mut(&to) else { return };
        let snapshot = self.log.snapshot();
        let needs_snapshot = progress.next <= snapshot.index;
        if needs_snapshot && progress.snapshot.is_none() && progress.is_active(port.now(), config) {
            let (index, at) = (snapshot.index, port.now());
            (progress.sent, progress.snapshot) = (0, Some(InFlightSnapshot { index, at, lost_by: None }));
            let snapshot = snapshot.clone();
            return port.send(to, Message::InstallSnapshot { term, snapshot, round });
        }
        if needs_snapshot {
            progress.sent = 0;
        }
        let prev_log_index = if needs_snapshot { snapshot.index } else { progress.next - 1 };
        let Some(prev_log_term) = self.log.term(prev_log_index) else { return };
        // While entries are in flight, a round is only a heartbeat.
        let max = if progress.sent > 0 || needs_snapshot { 0 } else { config.batch as usize };
        let entries: Rc<[Entry]> = Rc::from(self.log.entries_from(progress.next, max));
        if !entries.is_empty() {
            (progress.sent, progress.late) = (prev_log_index + entries.len() as u64, false);
        }
        let message = Message::AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit, round };
        port.send(to, message);
    }

    /// Handles AppendEntries (figure 2).
    #[expect(clippy::too_many_arguments, reason = "the message's fields")]
    pub(super) fn on_append_entries<P: RaftPort>(
        &mut self,
        port: &mut P,
        config: &RaftConfig,
        from: NodeId,
        (prev_index, prev_term): (u64, u64),
        entries: &[Entry],
        leader_commit: u64,
        round: u64,
    ) {
        let local_term = self.log.term(prev_index);
        // Entries in the snapshot are committed, so they match the leader's.
        let is_match = prev_index < self.log.snapshot().index || local_term == Some(prev_term);
        let skip_check = config.mistake == InjectedBug::Unchecked && local_term.is_some();
        if !is_match && !skip_check {
            // Let the leader skip the whole conflicting term, or all missing entries (end of §5.3).
            let index = if local_term.is_some() { self.log.first_of_term(prev_index) } else { self.log.last() + 1 };
            let (term, conflict_term) = (self.term, local_term);
            let reply = Message::AppendEntriesReply {
                term,
                success: false,
                index,
                conflict_term,
                round,
                beat: entries.is_empty(),
            };
            return self.send_when_durable(port, config, from, reply);
        }
        let snapshot_index = self.log.snapshot().index;
        let new_entries = (prev_index + 1..).zip(entries).filter(|(index, _)| *index > snapshot_index);
        let mut conflicts = new_entries.filter(|(index, entry)| self.log.term(*index) != Some(entry.term));
        if let Some((index, _)) = conflicts.next() {
            if index <= self.log.last() {
                port.note(tr!("truncates its log from index {index}, where it conflicts with the leader's"));
            }
            self.write_entries(port, config, index, &entries[(index - prev_index - 1) as usize..]);
        }
        let matched = prev_index + entries.len() as u64;
        self.commit_to(port, config, leader_commit.min(matched));
        let index = matched.max(snapshot_index);
        let reply = Message::AppendEntriesReply {
            term: self.term,
            success: true,
            index,
            conflict_term: None,
            round,
            beat: entries.is_empty(),
        };
        self.send_when_durable(port, config, from, reply);
    }

    /// Handles InstallSnapshot (figure 13).
    #[cold]
    pub(super) fn on_install_snapshot<P: RaftPort>(
        &mut self,
        port: &mut P,
        config: &RaftConfig,
        from: NodeId,
        snapshot: Rc<Snapshot>,
        round: u64,
    ) {
        let index = snapshot.index;
        if index > self.commit_index {
            port.note(tr!("installs the leader's snapshot up to index {index}"));
            self.persist_hard_state(port, config);
            self.log.install(snapshot.clone());
            (self.commit_index, self.machine) = (index, snapshot.machine.clone());
            self.on_log_restored();
            self.outputs.push(Output::Applied { index, term: self.term });
            self.persist(port, Write::Snapshot(snapshot));
            self.persisted_index = self.persisted_index.min(self.log.last());
            let index = self.log.last();
            self.defer_until_durable(port, config, DeferredAction::MarkPersisted { index });
        }
        let reply = Message::AppendEntriesReply {
            term: self.term,
            success: true,
            index,
            conflict_term: None,
            round,
            beat: false,
        };
        self.send_when_durable(port, config, from, reply);
    }

    /// Handles a follower's reply in the current term. On `Ok`, its log matches up to `index`. On `Err`, it may differ
    /// from `index` on, and the error holds the conflicting term, if any.
    pub(super) fn on_append_entries_reply<P: RaftPort>(
        &mut self,
        port: &mut P,
        config: &RaftConfig,
        from: NodeId,
        result: Result<(), Option<u64>>,
        index: u64,
        round: u64,
    ) {
        if !self.record_reply(port.now(), from, round) {
            return;
        }
        let (last, snapshot_index) = (self.log.last(), self.log.snapshot().index);
        let last_of_conflict_term = result.err().flatten().and_then(|term| self.log.last_of_term(term));
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(progress) = leader.others.get_mut(&from) else { return };
        match result {
            Ok(()) => {
                // Entries beyond the end of the leader's log are not known to match.
                progress.matched = progress.matched.max(index.min(last));
                progress.next = progress.next.max(progress.matched + 1);
                if progress.matched >= progress.sent {
                    progress.sent = 0;
                }
                if progress.snapshot.is_some_and(|snapshot| progress.matched >= snapshot.index) {
                    progress.snapshot = None;
                }
            }
            // The follower needs the snapshot. One that should have arrived by now is lost.
            Err(_) if progress.next <= snapshot_index => {
                let is_lost = |snapshot: &InFlightSnapshot| snapshot.lost_by.is_some_and(|lost_by| round >= lost_by);
                (progress.sent, progress.snapshot) = (0, progress.snapshot.filter(|snapshot| !is_lost(snapshot)));
            }
            Err(_) => {
                // If the leader also has entries of the conflicting term, resume after the last of them.
                let resume_index = last_of_conflict_term.map(|index| index + 1).filter(|next| *next < progress.next);
                let next = resume_index.unwrap_or(index).max(progress.matched + 1);
                if next >= progress.next {
                    return;
                }
                (progress.next, progress.sent) = (next, 0);
            }
        }
        self.advance_commit(port, config);
        self.on_non_member_reply(port, config, from);
        self.maybe_send_timeout_now(port);
        self.serve_confirmed_reads(port, config);
        let Role::Leader(leader) = &self.role else { return };
        let Some(progress) = leader.others.get(&from) else { return };
        let waits_for_snapshot = progress.next <= snapshot_index && progress.snapshot.is_some();
        if progress.sent == 0 && !waits_for_snapshot && (progress.next <= self.log.last() || result.is_err()) {
            self.send_append(port, config, from);
        }
    }

    /// Commits the highest index stored on a majority, and all before it, if its entry is of this term (§5.4.2).
    pub(super) fn advance_commit<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig) {
        if !matches!(self.role, Role::Leader(_)) {
            return;
        }
        let quorum_index =
            self.majority_value(config, self.persisted_index, |progress| progress.matched).min(self.log.last());
        let is_current_term = self.log.term(quorum_index) == Some(self.term);
        if quorum_index > self.commit_index && (is_current_term || config.mistake == InjectedBug::OldTerm) {
            self.commit_to(port, config, quorum_index);
            self.serve_confirmed_reads(port, config);
            self.step_down_if_removed(port, config);
        }
    }
}
