//! The backup's side of the protocol: appends forwarded messages in order, and installs state transfers.

use crate::common::chat_log::{ChatLog, ChatLogs};
use crate::common::post::Post;
use crate::sim::{NodeId, Port};
use crate::systems::chat::view_service::View;

use super::{MAX_OUT_OF_ORDER, Message, Outcome, Role, Server, Timer, Write};

impl Server {
    /// Handles a message forwarded by the primary.
    #[expect(clippy::too_many_arguments, reason = "the fields of one message")]
    pub(super) fn on_forward<P>(
        &mut self,
        port: &mut P,
        from: NodeId,
        view: u64,
        conversation: u32,
        seq: u64,
        post: Post,
        commit_index: u64,
    ) -> Outcome
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let latest_view = self.latest_view.map_or(0, |latest| latest.number);
        match &self.role {
            Role::Backup(current) if current.number == view && current.primary == from => {}
            _ if latest_view > view => {
                port.send(from, Message::Stale { view: latest_view });
                return Outcome::default();
            }
            // This server is not yet the backup of that view. The primary will retry.
            _ => return Outcome::default(),
        }
        let last_seq = self.logs.get(conversation).map_or(0, ChatLog::last);
        if let Some(log) = self.logs.get_mut(conversation) {
            log.mark_durable(commit_index);
        }
        if seq <= last_seq {
            let durable_seq = self.durable_seq.get(&conversation).copied().unwrap_or(0);
            if seq <= durable_seq {
                port.send(from, Message::Forwarded { view, conversation, place: durable_seq });
            }
            return Outcome::default();
        }
        if self.out_of_order.len() < MAX_OUT_OF_ORDER || seq == last_seq + 1 {
            self.out_of_order.insert((conversation, seq), post);
        }
        let mut next_seq = last_seq + 1;
        while let Some(post) = self.out_of_order.remove(&(conversation, next_seq)) {
            let Some(log) = self.logs.get_mut(conversation) else { break };
            log.push(post.clone());
            let write = Write::Append { conversation, post, settled: commit_index };
            port.persist(write, Some(Timer::Stored { conversation, place: next_seq }));
            next_seq += 1;
        }
        Outcome::default()
    }

    /// Handles a state transfer from the primary.
    pub(super) fn on_transfer<P>(&mut self, port: &mut P, from: NodeId, view: View, logs: ChatLogs)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let latest_view = self.latest_view.map_or(0, |latest| latest.number).max(self.boot_view);
        if latest_view > view.number {
            return port.send(from, Message::Stale { view: latest_view });
        }
        match &self.role {
            Role::Backup(current) if *current == view => {
                return port.send(from, Message::Transferred { view: view.number });
            }
            // A retransmission while the transfer is being written. Writing it twice could undo later appends.
            _ if self.pending_transfer.is_some() => return,
            _ if view.primary != from || view.backup != Some(port.id()) || view.number <= self.boot_view => return,
            _ => {}
        }
        self.latest_view = Some(view);
        self.become_idle();
        self.pending_transfer = Some((view, logs.clone()));
        port.persist(Write::Replace(view, logs), Some(Timer::Copied));
    }
}
