//! The chat history as a deterministic state machine: replicas that apply the same messages in the same order have the
//! same history ([`raft`](crate::systems::raft::protocol)).

use crate::sim::{Item, NodeId, Scale, Table};

use super::history::Logs;
use super::post::{Post, count};

/// The maximum number of buffered out-of-order messages. Further ones are rejected, and their senders retry.
pub const PARKED: usize = 256;

/// A request to append a message to a conversation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Asked {
    /// The node to reply to.
    pub asker: NodeId,
    pub conversation: u32,
    pub post: Post,
    /// The author's lowest unacknowledged number. Messages from this number on must be appended in order.
    pub floor: u64,
}

/// The result of appending a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Placed {
    /// The node to reply to.
    pub asker: NodeId,
    pub conversation: u32,
    pub item: Item,
    /// Its sequence number, or 0 if it is too old to be remembered.
    pub place: u64,
}

/// All conversations, and a buffer of out-of-order messages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Board {
    logs: Logs,
    /// Messages that arrived before an earlier one by the same author.
    parked: Table<Item, Asked>,
}

impl Board {
    /// Adds the memory use to `scale`.
    pub fn weigh(&self, scale: &mut Scale) {
        self.logs.weigh(scale);
        self.logs.weigh_tables(scale);
        scale.own(self.parked.bytes());
    }
    pub fn logs(&self) -> &Logs {
        &self.logs
    }
    /// Returns whether a message fits, whatever happens to the `coming` messages that are applied before it. A leader
    /// checks this before appending to its log, because a logged command takes effect and can no longer be rejected.
    pub fn has_room(&self, asked: &Asked, coming: usize) -> bool {
        let post = &asked.post;
        let (full, lacks) = match self.logs.get(asked.conversation) {
            Some(log) => (log.is_full_for(post.author(), coming), log.lacks_earlier(post, asked.floor)),
            None => (self.logs.are_full(coming), asked.floor < count(post.item)),
        };
        !full && (!lacks || self.parked.len() + coming < PARKED || self.parked.contains_key(&post.item))
    }
    /// Appends a message and any buffered successors by the same author, and returns their positions. Returns nothing
    /// if the message is buffered itself or there is [no room](Board::has_room).
    pub fn append(&mut self, asked: Asked) -> Vec<Placed> {
        let mut placed = Vec::new();
        let mut next = Some(asked);
        while let Some(asked) = next.take() {
            let item = asked.post.item;
            if let Some(came) = self.put(asked) {
                placed.push(came);
                next = self.parked.remove(&(item + 1));
            }
        }
        placed
    }
    fn put(&mut self, asked: Asked) -> Option<Placed> {
        let Asked { asker, conversation, ref post, floor } = asked;
        let item = post.item;
        let full = self.parked.len() >= PARKED;
        let log = self.logs.get_mut(conversation)?;
        let place = if log.knows(item) {
            log.find(item).unwrap_or(0)
        } else if log.is_full_for(post.author(), 0) {
            return None;
        } else if log.lacks_earlier(post, floor) {
            if !full || self.parked.contains_key(&item) {
                self.parked.insert(item, asked);
            }
            return None;
        } else {
            let place = log.push(post.clone());
            log.settle(place);
            place
        };
        Some(Placed { asker, conversation, item, place })
    }
    /// Returns the sequence number of a stored message, or 0 if it is too old to be remembered.
    pub fn find(&self, conversation: u32, item: Item) -> Option<u64> {
        let log = self.logs.get(conversation).filter(|log| log.knows(item))?;
        Some(log.find(item).unwrap_or(0))
    }
    /// Whether it has a copy of a message.
    pub fn carries(&self, item: Item) -> bool {
        self.parked.contains_key(&item) || self.logs.carries(item)
    }
    /// Returns the approximate size on the wire in bytes.
    pub fn bytes(&self) -> u32 {
        self.logs.bytes().saturating_add(64 * self.parked.len() as u32)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::post::{Text, item};
    use crate::sim::Time;

    fn asked(author: u32, count: u64, floor: u64) -> Asked {
        let post = Post { item: item(NodeId(author), count), text: Text::Written(&"hi"), written: Time::ZERO };
        Asked { asker: NodeId(9), conversation: 1, post, floor }
    }

    fn places(came: Vec<Placed>) -> Vec<(u64, u64)> {
        came.iter().map(|placed| (placed.item & 0xff, placed.place)).collect()
    }

    #[test]
    fn posts_keep_per_author_order() {
        let mut board = Board::default();
        assert_eq!(places(board.append(asked(1, 3, 1))), []);
        assert_eq!(places(board.append(asked(1, 2, 1))), []);
        assert_eq!(places(board.append(asked(2, 1, 1))), [(1, 1)], "authors are independent");
        assert_eq!(places(board.append(asked(1, 1, 1))), [(1, 2), (2, 3), (3, 4)]);
        assert_eq!(places(board.append(asked(1, 2, 1))), [(2, 3)], "a retry changes nothing");
        assert_eq!(places(board.append(asked(1, 9, 9))), [(9, 5)], "gaps below the floor are ignored");
        assert!(board.carries(item(NodeId(1), 9)) && !board.carries(item(NodeId(1), 8)));
    }

    #[test]
    fn a_full_buffer_rejects_posts() {
        let mut board = Board::default();
        for author in 0..PARKED as u32 {
            assert!(board.has_room(&asked(author, 2, 1), 0));
            assert!(!board.has_room(&asked(author, 2, 1), PARKED - author as usize), "pending posts could fill the buffer");
            assert_eq!(places(board.append(asked(author, 2, 1))), []);
        }
        assert!(!board.has_room(&asked(1_000, 2, 1), 0));
        assert_eq!(board.append(asked(1_000, 2, 1)), []);
        assert!(!board.carries(item(NodeId(1_000), 2)), "a rejected post is not stored");
        assert!(board.has_room(&asked(1_000, 1, 1), 1_000), "an in-order post needs no buffer");
        assert!(board.has_room(&asked(3, 2, 1), 1_000), "a buffered post may be retried");
        assert_eq!(places(board.append(asked(3, 2, 1))), []);
        assert_eq!(places(board.append(asked(3, 1, 1))), [(1, 1), (2, 2)]);
    }
}
