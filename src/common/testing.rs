//! A mock port that records what a protocol does, for unit tests.

use crate::sim::{Micros, NodeId, Port, RngPurpose, RngStream, Time};

/// A mock [`Port`].
pub struct MockPort<M, T, W> {
    pub id: NodeId,
    /// The host's clock.
    pub now: Time,
    /// The sent messages and their receivers.
    pub sent: Vec<(NodeId, M)>,
    /// The pending timers and their due times.
    pub timers: Vec<(T, Time)>,
    /// The disk writes and their completion timers.
    pub writes: Vec<(W, Option<T>)>,
    /// The logged lines.
    pub notes: Vec<String>,
    rng: RngStream,
}

impl<M, T, W> MockPort<M, T, W> {
    pub fn new(id: u32) -> MockPort<M, T, W> {
        MockPort::with_rng(id, RngStream::new(1, RngPurpose::Node(id)))
    }
    /// Creates a mock port with the given random stream.
    pub fn with_rng(id: u32, rng: RngStream) -> MockPort<M, T, W> {
        MockPort {
            id: NodeId(id),
            now: Time::ZERO,
            sent: Vec::new(),
            timers: Vec::new(),
            writes: Vec::new(),
            notes: Vec::new(),
            rng,
        }
    }
    /// Returns and clears the sent messages.
    pub fn take_sent(&mut self) -> Vec<(NodeId, M)> {
        std::mem::take(&mut self.sent)
    }
}

impl<M, T: PartialEq, W> Port for MockPort<M, T, W> {
    type Message = M;
    type Timer = T;
    type Write = W;
    fn id(&self) -> NodeId {
        self.id
    }
    fn now(&self) -> Time {
        self.now
    }
    fn rng(&mut self) -> &mut RngStream {
        &mut self.rng
    }
    fn send(&mut self, to: NodeId, message: M) {
        self.sent.push((to, message));
    }
    fn set(&mut self, timer: T, duration: Micros) {
        self.cancel(&timer);
        self.timers.push((timer, self.now + duration));
    }
    fn cancel(&mut self, timer: &T) {
        self.timers.retain(|(pending, _)| pending != timer);
    }
    fn persist(&mut self, write: W, done: Option<T>) {
        self.writes.push((write, done));
    }
    fn note(&mut self, line: String) {
        self.notes.push(line);
    }
}
