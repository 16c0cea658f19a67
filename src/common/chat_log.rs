//! Chat history: each conversation's ordered posts, and the state to deduplicate retries. It is bounded in size and
//! cheap to clone (copy-on-write).

use std::rc::Rc;

use crate::sim::{BlockList, ItemId, MemoryUsage, NodeId, RC_HEADER_BYTES, SortedMap};

use super::post::{JOIN_BACKLOG, MAX_PAGE_LEN, Page, Post, author, author_seq};

/// How many of a conversation's latest posts are kept; older ones are forgotten.
pub const MAX_RETAINED_POSTS: usize = 512;
pub const MAX_CONVERSATIONS: usize = 4096;
/// The maximum number of authors per conversation.
pub const MAX_AUTHORS: usize = 10_000;
/// The maximum spread of an author's outstanding numbers: about twice a device's outbox.
const MAX_OUTSTANDING_SPREAD: u64 = 63;

/// Which of an author's numbers have been seen: the highest, and those of the 63 below it (the window that IPsec keeps
/// against replays, RFC 4303 §3.4.3). Everything lower counts as seen.
///
/// That suffices, because the numbers that an author has in flight differ by at most the size of the
/// [`chat`](crate::systems::chat::protocol) outbox, 32. A lower number was acknowledged and must be a late duplicate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct ReplayWindow {
    highest: u64,
    bitmap: u64,
}

impl ReplayWindow {
    pub fn contains(&self, number: u64) -> bool {
        if number > self.highest {
            return false;
        }
        let offset = self.highest - number;
        offset >= 64 || self.bitmap >> offset & 1 == 1
    }
    pub fn insert(&mut self, number: u64) {
        if number > self.highest {
            let shift = number - self.highest;
            self.bitmap = if shift >= 64 { 0 } else { self.bitmap << shift };
            self.highest = number;
        }
        let offset = self.highest - number;
        if offset < 64 {
            self.bitmap |= 1 << offset;
        }
    }
}

/// One conversation's recent posts and its deduplication state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ChatLog {
    posts: BlockList<Post>,
    last_seq: u64,
    durable_seq: u64,
    seen: Rc<SortedMap<NodeId, ReplayWindow>>,
}

impl ChatLog {
    /// Returns the last sequence number.
    pub fn last(&self) -> u64 {
        self.last_seq
    }
    /// Returns the sequence number up to which posts are known to be on all required disks.
    pub fn durable_seq(&self) -> u64 {
        self.durable_seq
    }
    /// Marks all posts up to the given sequence number as durable.
    pub fn mark_durable(&mut self, seq: u64) {
        self.durable_seq = self.durable_seq.max(seq.min(self.last_seq));
    }
    /// Returns the sequence number before the oldest retained post.
    pub fn before_first(&self) -> u64 {
        self.last_seq - self.posts.len() as u64
    }
    /// Returns whether this message was ever stored, even if it is no longer retained.
    pub fn has_seen(&self, item: ItemId) -> bool {
        self.seen.get(&author(item)).is_some_and(|seen| seen.contains(author_seq(item)))
    }
    /// Returns the sequence number of a retained message.
    pub fn find(&self, item: ItemId) -> Option<u64> {
        if !self.has_seen(item) {
            return None;
        }
        let len = self.posts.len();
        let offset = (1..=len).find(|offset| self.posts.get(len - offset).is_some_and(|post| post.item == item))?;
        Some(self.last_seq + 1 - offset as u64)
    }
    /// Returns the post with the given sequence number.
    pub fn get(&self, seq: u64) -> Option<&Post> {
        self.posts.get(seq.checked_sub(self.before_first() + 1)? as usize)
    }
    /// Returns whether an earlier post by the same author, numbered `floor` or above, is missing. Each author's posts
    /// are stored in the order written, and an author's unacknowledged numbers always fit in the deduplication window.
    pub fn has_gap_before(&self, post: &Post, floor: u64) -> bool {
        let (author, number) = (post.author(), author_seq(post.item));
        let earliest = floor.max(number.saturating_sub(MAX_OUTSTANDING_SPREAD));
        (earliest..number).any(|earlier| !self.has_seen(super::post::item(author, earlier)))
    }
    /// Returns whether the author limit could exclude `author` after `pending` other posts.
    pub fn is_full_for(&self, author: NodeId, pending: usize) -> bool {
        self.seen.len() + pending >= MAX_AUTHORS && !self.seen.contains_key(&author)
    }
    /// Appends a post and returns its sequence number.
    pub fn push(&mut self, post: Post) -> u64 {
        Rc::make_mut(&mut self.seen).or_default(post.author()).insert(author_seq(post.item));
        self.posts.push(post);
        self.posts.keep_last(MAX_RETAINED_POSTS);
        self.last_seq += 1;
        self.last_seq
    }
    /// Returns one page of the posts after `after`, up to `end`. Without `after`, returns the latest few.
    pub fn page(&self, after: Option<u64>, end: u64) -> Page {
        let end = end.min(self.last_seq);
        let from = after.unwrap_or_else(|| end.saturating_sub(JOIN_BACKLOG)).max(self.before_first());
        let to = end.min(from.saturating_add(MAX_PAGE_LEN as u64));
        let posts = (from.saturating_add(1)..=to).filter_map(|seq| self.get(seq).cloned()).collect();
        Page { asked: after, after: from, posts, last: end }
    }
}

/// All conversations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ChatLogs {
    logs: Rc<SortedMap<u32, ChatLog>>,
}

impl ChatLogs {
    /// Returns a conversation, or `None` if it was never written to.
    pub fn get(&self, conversation: u32) -> Option<&ChatLog> {
        self.logs.get(&conversation)
    }
    /// Returns whether the conversation limit could be reached after `pending` more conversations start.
    pub fn are_full(&self, pending: usize) -> bool {
        self.logs.len() + pending >= MAX_CONVERSATIONS
    }
    /// Returns a conversation for writing, creating it if needed, or `None` at the limit of [`MAX_CONVERSATIONS`].
    pub fn get_mut(&mut self, conversation: u32) -> Option<&mut ChatLog> {
        if self.are_full(0) && !self.logs.contains_key(&conversation) {
            return None;
        }
        Some(Rc::make_mut(&mut self.logs).or_default(conversation))
    }
    /// Iterates over the conversations in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = (u32, &ChatLog)> {
        self.logs.iter().map(|(conversation, log)| (*conversation, log))
    }
    /// How many messages were ever stored.
    pub fn total(&self) -> u64 {
        self.logs.values().map(ChatLog::last).sum()
    }
    /// Whether a copy of `item` is kept.
    pub fn carries(&self, item: ItemId) -> bool {
        self.logs.values().any(|log| log.find(item).is_some())
    }
    /// Adds the posts' memory use to `usage`.
    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.logs.values().for_each(|log| log.posts.add_memory_usage(usage));
    }
    /// Adds the tables' memory use to `usage`. Without this, it is estimated from their hashed words.
    pub fn add_table_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_shared(
            Rc::as_ptr(&self.logs).addr(),
            RC_HEADER_BYTES + size_of::<SortedMap<u32, ChatLog>>() + self.logs.bytes(),
        );
        for log in self.logs.values() {
            usage.add_shared(
                Rc::as_ptr(&log.seen).addr(),
                RC_HEADER_BYTES + size_of::<SortedMap<NodeId, ReplayWindow>>() + log.seen.bytes(),
            );
        }
    }
    /// Its size on the wire.
    pub fn bytes(&self) -> u32 {
        let posts: usize = self.logs.values().map(|log| log.posts.len() * 48 + log.seen.len() * 24).sum();
        posts.min(u32::MAX as usize) as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::post::{PostText, item};
    use crate::sim::{RngPurpose, RngStream, Time};
    use std::collections::BTreeSet;

    fn post(author: u32, count: u64) -> Post {
        Post { item: item(NodeId(author), count), text: PostText::Written(&"hi"), written: Time::ZERO }
    }

    #[test]
    fn replay_window_agrees_with_a_set() {
        let mut rng = RngStream::new(3, RngPurpose::Faults);
        let (mut seen, mut model, mut high) = (ReplayWindow::default(), BTreeSet::new(), 0u64);
        for _ in 0..20_000 {
            let number = (high + rng.below(5)).saturating_sub(rng.below(32)).max(1);
            assert_eq!(seen.contains(number), model.contains(&number), "{number} of {high}");
            seen.insert(number);
            model.insert(number);
            high = high.max(number);
        }
        assert!(seen.contains(1) && !seen.contains(high + 1));
        // The author jumps far ahead, as after a disk loss.
        seen.insert(high + 1_000_000);
        assert!(!seen.contains(high + 1_000_001) && !seen.contains(high + 999_999));
    }

    #[test]
    fn log_deduplicates_evicted_posts() {
        let mut log = ChatLog::default();
        for count in 1..=MAX_RETAINED_POSTS as u64 + 10 {
            assert_eq!(log.push(post(4, count)), count);
        }
        assert_eq!((log.before_first(), log.last()), (10, 522));
        assert!(log.has_seen(item(NodeId(4), 3)) && log.find(item(NodeId(4), 3)).is_none());
        assert_eq!(log.find(item(NodeId(4), 500)), Some(500));
        let page = log.page(Some(2), log.last());
        assert_eq!((page.after, page.posts.len(), page.last), (10, MAX_PAGE_LEN, 522));
        let page = log.page(Some(520), 521);
        assert_eq!((page.after, page.posts.len(), page.last), (520, 1, 521));
        assert_eq!(log.page(None, 522).posts.len() as u64, JOIN_BACKLOG);
        assert_eq!(log.page(Some(u64::MAX), 522).posts.len(), 0);
    }

    #[test]
    fn a_clone_does_not_see_later_writes() {
        let mut logs = ChatLogs::default();
        logs.get_mut(1).unwrap().push(post(4, 1));
        let copy = logs.clone();
        logs.get_mut(1).unwrap().push(post(4, 2));
        assert_eq!((copy.total(), logs.total()), (1, 2));
        assert!(!copy.carries(item(NodeId(4), 2)) && logs.carries(item(NodeId(4), 2)));
    }
}
