//! The chat history as a deterministic state machine: replicas that apply the same messages in the same order have the
//! same history ([`raft`](crate::systems::raft::protocol)).

use crate::sim::{ItemId, MemoryUsage, NodeId, SortedMap};

use super::chat_log::ChatLogs;
use super::post::{Post, author_seq};

/// The maximum number of buffered out-of-order messages. Further ones are rejected, and their senders retry.
pub const MAX_BUFFERED: usize = 256;

/// A request to append a message to a conversation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AppendRequest {
    /// The node to reply to.
    pub asker: NodeId,
    pub conversation: u32,
    pub post: Post,
    /// The author's lowest unacknowledged number. Messages from this number on must be appended in order.
    pub floor: u64,
}

/// The result of appending a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct AppendResult {
    /// The node to reply to.
    pub asker: NodeId,
    pub conversation: u32,
    pub item: ItemId,
    /// Its sequence number, or 0 if it is too old to be remembered.
    pub place: u64,
}

/// All conversations, and a buffer of out-of-order messages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ChatStore {
    logs: ChatLogs,
    /// Messages that arrived before an earlier one by the same author.
    buffered: SortedMap<ItemId, AppendRequest>,
}

impl ChatStore {
    /// Adds the memory use to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.logs.add_memory_usage(usage);
        self.logs.add_table_memory_usage(usage);
        usage.add_exclusive(self.buffered.bytes());
    }
    pub fn logs(&self) -> &ChatLogs {
        &self.logs
    }
    /// Returns whether a message fits, whatever happens to the `pending` messages that are applied before it. A leader
    /// checks this before appending to its log, because a logged command takes effect and can no longer be rejected.
    pub fn has_room(&self, request: &AppendRequest, pending: usize) -> bool {
        let post = &request.post;
        let (full, has_gap) = match self.logs.get(request.conversation) {
            Some(log) => (log.is_full_for(post.author(), pending), log.has_gap_before(post, request.floor)),
            None => (self.logs.are_full(pending), request.floor < author_seq(post.item)),
        };
        !full && (!has_gap || self.buffered.len() + pending < MAX_BUFFERED || self.buffered.contains_key(&post.item))
    }
    /// Appends a message and any buffered successors by the same author, and returns their positions. Returns nothing
    /// if the message is buffered itself or there is [no room](ChatStore::has_room).
    pub fn append(&mut self, request: AppendRequest) -> Vec<AppendResult> {
        let mut results = Vec::new();
        let mut next = Some(request);
        while let Some(request) = next.take() {
            let item = request.post.item;
            if let Some(result) = self.try_append(request) {
                results.push(result);
                next = self.buffered.remove(&(item + 1));
            }
        }
        results
    }
    fn try_append(&mut self, request: AppendRequest) -> Option<AppendResult> {
        let AppendRequest { asker: reply_to, conversation, ref post, floor } = request;
        let item = post.item;
        let full = self.buffered.len() >= MAX_BUFFERED;
        let log = self.logs.get_mut(conversation)?;
        let seq = if log.has_seen(item) {
            log.find(item).unwrap_or(0)
        } else if log.is_full_for(post.author(), 0) {
            return None;
        } else if log.has_gap_before(post, floor) {
            if !full || self.buffered.contains_key(&item) {
                self.buffered.insert(item, request);
            }
            return None;
        } else {
            let seq = log.push(post.clone());
            log.mark_durable(seq);
            seq
        };
        Some(AppendResult { asker: reply_to, conversation, item, place: seq })
    }
    /// Returns the sequence number of a stored message, or 0 if it is too old to be remembered.
    pub fn find(&self, conversation: u32, item: ItemId) -> Option<u64> {
        let log = self.logs.get(conversation).filter(|log| log.has_seen(item))?;
        Some(log.find(item).unwrap_or(0))
    }
    /// Whether it has a copy of a message.
    pub fn carries(&self, item: ItemId) -> bool {
        self.buffered.contains_key(&item) || self.logs.carries(item)
    }
    /// Returns the approximate size on the wire in bytes.
    pub fn bytes(&self) -> u32 {
        self.logs.bytes().saturating_add(64 * self.buffered.len() as u32)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::post::{PostText, item};
    use crate::sim::Time;

    fn request(author: u32, count: u64, floor: u64) -> AppendRequest {
        let post = Post { item: item(NodeId(author), count), text: PostText::Written(&"hi"), written: Time::ZERO };
        AppendRequest { asker: NodeId(9), conversation: 1, post, floor }
    }

    fn sequence_numbers(results: Vec<AppendResult>) -> Vec<(u64, u64)> {
        results.iter().map(|result| (result.item & 0xff, result.place)).collect()
    }

    #[test]
    fn posts_keep_per_author_order() {
        let mut store = ChatStore::default();
        assert_eq!(sequence_numbers(store.append(request(1, 3, 1))), []);
        assert_eq!(sequence_numbers(store.append(request(1, 2, 1))), []);
        assert_eq!(sequence_numbers(store.append(request(2, 1, 1))), [(1, 1)], "authors are independent");
        assert_eq!(sequence_numbers(store.append(request(1, 1, 1))), [(1, 2), (2, 3), (3, 4)]);
        assert_eq!(sequence_numbers(store.append(request(1, 2, 1))), [(2, 3)], "a retry changes nothing");
        assert_eq!(sequence_numbers(store.append(request(1, 9, 9))), [(9, 5)], "gaps below the floor are ignored");
        assert!(store.carries(item(NodeId(1), 9)) && !store.carries(item(NodeId(1), 8)));
    }

    #[test]
    fn a_full_buffer_rejects_posts() {
        let mut store = ChatStore::default();
        for author in 0..MAX_BUFFERED as u32 {
            assert!(store.has_room(&request(author, 2, 1), 0));
            assert!(
                !store.has_room(&request(author, 2, 1), MAX_BUFFERED - author as usize),
                "pending posts could fill the buffer"
            );
            assert_eq!(sequence_numbers(store.append(request(author, 2, 1))), []);
        }
        assert!(!store.has_room(&request(1_000, 2, 1), 0));
        assert_eq!(store.append(request(1_000, 2, 1)), []);
        assert!(!store.carries(item(NodeId(1_000), 2)), "a rejected post is not stored");
        assert!(store.has_room(&request(1_000, 1, 1), 1_000), "an in-order post needs no buffer");
        assert!(store.has_room(&request(3, 2, 1), 1_000), "a buffered post may be retried");
        assert_eq!(sequence_numbers(store.append(request(3, 2, 1))), []);
        assert_eq!(sequence_numbers(store.append(request(3, 1, 1))), [(1, 1), (2, 2)]);
    }
}
