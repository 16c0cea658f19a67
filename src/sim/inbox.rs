//! A node's queued messages.

use std::hash::{Hash, Hasher};

use super::node::Envelope;
use super::{IndexKey, LazyIndex, NodeId, Payload, SortedMap};

/// The first position, which leaves as many before it as after it.
const MIDDLE: u64 = 1 << 63;

/// A queue from which any message can be taken without a scan. It hashes like a `VecDeque`.
#[derive(Clone)]
pub(super) struct Inbox<P> {
    /// The messages by position, which is never reused.
    messages: SortedMap<u64, Envelope<P>>,
    /// The number of messages ever added. Each new position is that far from the middle.
    added: u64,
    by_class: LazyIndex,
    by_service_time: LazyIndex,
    by_request: LazyIndex,
}

impl<P> Default for Inbox<P> {
    fn default() -> Inbox<P> {
        Inbox {
            messages: SortedMap::new(),
            added: 0,
            by_class: LazyIndex::default(),
            by_service_time: LazyIndex::default(),
            by_request: LazyIndex::default(),
        }
    }
}

impl<P: Payload> Inbox<P> {
    pub fn len(&self) -> usize {
        self.messages.len()
    }
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }
    /// Returns the size of the messages in bytes, excluding data that they point to.
    pub fn bytes(&self) -> usize {
        self.messages.bytes()
    }
    /// Iterates from the front.
    pub fn iter(&self) -> impl Iterator<Item = &Envelope<P>> {
        self.messages.values()
    }
    /// Iterates from the front, with the positions that [`Inbox::remove`] takes.
    pub fn positions(&self) -> impl Iterator<Item = (&u64, &Envelope<P>)> {
        self.messages.iter()
    }
    pub fn push_back(&mut self, envelope: Envelope<P>) {
        self.added += 1;
        self.messages.insert(MIDDLE + self.added, envelope);
    }
    pub fn push_front(&mut self, envelope: Envelope<P>) {
        self.added += 1;
        self.messages.insert(MIDDLE - self.added, envelope);
    }
    pub fn pop_front(&mut self) -> Option<Envelope<P>> {
        self.messages.pop_first().map(|(_, envelope)| envelope)
    }
    pub fn pop_back(&mut self) -> Option<Envelope<P>> {
        self.messages.pop_last().map(|(_, envelope)| envelope)
    }
    pub fn remove(&mut self, position: u64) -> Option<Envelope<P>> {
        self.messages.remove(&position)
    }
    /// Removes the message that has this many before it.
    pub fn remove_nth(&mut self, rank: usize) -> Option<Envelope<P>> {
        self.remove(*self.messages.nth_key(rank)?)
    }
    /// Removes all messages, and returns them from the front.
    pub fn take_all(&mut self) -> Vec<Envelope<P>> {
        std::mem::take(self).messages.into_iter().map(|(_, envelope)| envelope).collect()
    }

    /// Removes the first message of the lowest class.
    pub fn remove_lowest_class(&mut self) -> Option<Envelope<P>> {
        let class = |envelope: &Envelope<P>| (u64::from(envelope.message.class()), 0);
        let (_, position) = self.by_class.first_from(&self.messages, &class, (0, 0))?;
        self.remove(position)
    }

    /// Removes the first message with the shortest service time. An unknown time is the shortest.
    pub fn remove_shortest(&mut self, service_time: impl Fn(&Envelope<P>) -> Option<u64>) -> Option<Envelope<P>> {
        let key_of = |envelope: &Envelope<P>| service_time(envelope).map_or((0, 0), |time| (1, time));
        let (_, position) = self.by_service_time.first_from(&self.messages, &key_of, (0, 0))?;
        self.remove(position)
    }

    /// Must be called when the service times of queued messages have changed.
    pub fn forget_service_times(&mut self) {
        self.by_service_time = LazyIndex::default();
    }

    /// Removes the first message from this sender with this [`Payload::number`].
    pub fn remove_request(&mut self, from: NodeId, number: u64) -> Option<Envelope<P>> {
        const WITHOUT_NUMBER: IndexKey = (u64::MAX, 0);
        let key_of = |envelope: &Envelope<P>| match envelope.message.number() {
            Some(number) => (u64::from(envelope.from.0), number),
            None => WITHOUT_NUMBER,
        };
        let position = self.by_request.find(&self.messages, &key_of, (u64::from(from.0), number))?;
        self.remove(position)
    }
}

impl<P: Payload> Hash for Inbox<P> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len());
        for envelope in self.iter() {
            envelope.hash(state);
        }
    }
}
