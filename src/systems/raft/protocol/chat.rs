//! Chat history on Raft: posts are replicated through the log, and pages are served like any other read.

use crate::common::chat_log::ChatLog;
use crate::common::chat_store::{AppendRequest, AppendResult};
use crate::common::kv;
use crate::common::state_machine::{Command, Effect, OpResult};
use crate::sim::{ItemId, NodeId};

use super::leader::PendingRead;
use super::{MAX_UNCOMMITTED, Output, RaftConfig, RaftPort, ReadQuery, Role, Server};

impl From<Effect> for Output {
    fn from(effect: Effect) -> Output {
        match effect {
            Effect::Answer(client, message) => Output::Answer { client, message },
            Effect::Placed(placed) => Output::Placed(placed),
        }
    }
}

impl Server {
    /// Handles a request to append a message to a conversation.
    pub fn post<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, request: AppendRequest) {
        if !self.is_serving() {
            return self.outputs.push(Output::Elsewhere(request.asker));
        }
        let (client, conversation, item) = (request.asker, request.conversation, request.post.item);
        if let Some(position) = self.machine.board().find(conversation, item) {
            return self.outputs.push(Output::Placed(AppendResult {
                asker: client,
                conversation,
                item,
                place: position,
            }));
        }
        // If the post is already in the log, the sender gets a reply on commit, or else retries.
        let uncommitted = self.log.entries_from(self.commit_index + 1, usize::MAX);
        if uncommitted.iter().any(|entry| entry.term == self.term && entry.command.carries(item)) {
            return;
        }
        // Check capacity before appending: an entry in the log can no longer be rejected.
        let has_capacity = self.machine.board().has_room(&request, uncommitted.len());
        if uncommitted.len() as u64 >= MAX_UNCOMMITTED || !has_capacity {
            return self.outputs.push(Output::Full(client));
        }
        self.append(port, config, Command::Post(request));
        self.replicate(port, config);
        self.advance_commit(port, config);
        self.persist_hard_state(port, config);
    }

    /// Handles a request to read a page of a conversation.
    pub fn page<P: RaftPort>(&mut self, port: &mut P, config: &RaftConfig, client: NodeId, query: ReadQuery) {
        if !self.is_serving() {
            return self.outputs.push(Output::Elsewhere(client));
        }
        self.handle_read(port, config, client, query);
        self.persist_hard_state(port, config);
    }

    /// Returns whether this server accepts requests: it is the leader and is not transferring leadership.
    fn is_serving(&self) -> bool {
        matches!(&self.role, Role::Leader(leader) if leader.transfer.is_none())
    }

    /// Answers a read from the state machine.
    pub(super) fn serve_read(&mut self, client: NodeId, query: ReadQuery) {
        match query {
            ReadQuery::Key { number, key } => {
                let value = self.machine.read(key);
                self.reply(client, OpResult::Done(value).to_response(number));
            }
            ReadQuery::Page { reader, conversation, after } => {
                let empty = ChatLog::default();
                let log = self.machine.board().logs().get(conversation).unwrap_or(&empty);
                let page = log.page(after, log.last());
                self.outputs.push(Output::Page { asker: client, reader, conversation, page });
            }
        }
    }

    /// Rejects a read because too many are pending.
    pub(super) fn reject_read(&mut self, client: NodeId, query: ReadQuery) {
        match query {
            ReadQuery::Key { number, .. } => self.reply(client, kv::Message::Unable { number, perhaps: false }),
            ReadQuery::Page { .. } => self.outputs.push(Output::Full(client)),
        }
    }

    /// Redirects a pending read to the new leader after stepping down.
    pub(super) fn redirect_read(&mut self, read: PendingRead) {
        match read.question {
            ReadQuery::Key { number, .. } => {
                self.reply(read.client, kv::Message::Elsewhere { number, ask: self.leader });
            }
            ReadQuery::Page { .. } => self.outputs.push(Output::Elsewhere(read.client)),
        }
    }

    /// Returns whether the log or the state machine contains this chat message.
    pub fn carries(&self, item: ItemId) -> bool {
        self.log.carries(item) || self.machine.board().carries(item)
    }
}
