//! Logical clocks as a process maintains them: the Lamport clock ("Time, Clocks, and the Ordering of Events in a
//! Distributed System", CACM 21(7), 1978) and the vector clock (Fidge, "Timestamps in Message-Passing Systems That
//! Preserve the Partial Ordering", ACSC 1988; Mattern, "Virtual Time and Global States of Distributed Systems", 1989).
//!
//! IR1: a process increments its clock between any two of its events. IR2: a message carries the timestamp of its send,
//! and the receiver takes the maximum of that and its own clock before incrementing. As a result, if a happened before
//! b, a has the lower Lamport timestamp (Clock Condition), and a has the lower vector timestamp if and only if it
//! happened before b (Strong Clock Condition).
//!
//! These clocks are part of a simulated protocol. The clocks for analyzing any run are in `trace`.

use std::fmt;

use crate::sim::{NodeId, SortedMap};

/// A vector clock: the number of known events of each process. A missing entry means 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct VectorClock(SortedMap<NodeId, u64>);

impl VectorClock {
    /// Returns the counter of a process.
    pub fn get(&self, node: NodeId) -> u64 {
        self.0.get(&node).copied().unwrap_or(0)
    }
    /// Increments the counter of a process.
    pub fn tick(&mut self, node: NodeId) {
        *self.0.or_default(node) += 1;
    }
    /// Adds a zero counter for each of `nodes` that has none.
    pub fn extend(&mut self, nodes: &[NodeId]) {
        for node in nodes {
            self.0.or_default(*node);
        }
    }
    /// Takes the element-wise maximum with `other`.
    pub fn merge(&mut self, other: &VectorClock) {
        for (node, count) in other.0.iter() {
            let own_count = self.0.or_default(*node);
            *own_count = (*own_count).max(*count);
        }
    }
    /// Returns whether `self` ≤ `other` in every element.
    pub fn is_at_most(&self, other: &VectorClock) -> bool {
        self.0.iter().all(|(node, count)| other.get(*node) >= *count)
    }
    /// Returns whether `self` < `other`, meaning that this event happened before the other.
    pub fn before(&self, other: &VectorClock) -> bool {
        self.is_at_most(other) && !other.is_at_most(self)
    }
    /// Returns whether neither event happened before the other.
    pub fn concurrent(&self, other: &VectorClock) -> bool {
        !self.is_at_most(other) && !other.is_at_most(self)
    }
    /// Returns the number of counters.
    pub fn len(&self) -> usize {
        self.0.len()
    }
    /// Returns whether there are no counters.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl fmt::Display for VectorClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[")?;
        for (index, count) in self.0.values().enumerate() {
            f.write_str(if index > 0 { " " } else { "" })?;
            count.fmt(f)?;
        }
        f.write_str("]")
    }
}

crate::choice! {
    /// How a logical clock is updated when a message is received.
    #[derive(Default)]
    pub enum ReceiveRule {
        /// The receiver takes the maximum of its clock and the message's timestamp, then increments (Lamport's IR2).
        #[default]
        Maximum = "maximum",
        /// Injected bug: the receiver increments its clock and ignores the message's timestamp.
        Own = "own",
    }
}

/// The logical clocks of a process, which are also the timestamps of its last event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LogicalTime {
    /// The Lamport clock. The first event has timestamp 1.
    pub lamport: u64,
    pub vector: VectorClock,
}

impl LogicalTime {
    /// Advances the clocks for a local event (IR1).
    pub fn tick(&mut self, me: NodeId) {
        self.lamport += 1;
        self.vector.tick(me);
    }
    /// Advances the clocks for receiving a message with timestamp `message` (IR2).
    pub fn receive(&mut self, me: NodeId, message: &LogicalTime, receive_rule: ReceiveRule) {
        if receive_rule == ReceiveRule::Maximum {
            self.lamport = self.lamport.max(message.lamport);
            self.vector.merge(&message.vector);
        }
        self.tick(me);
    }
}

impl fmt::Display for LogicalTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.lamport, self.vector)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example from Babaoğlu and Marzullo, "Consistent Global States of Distributed Systems", UBLCS-93-1, in a
    /// valid execution order. Each entry is (process, event, message): `s` is a send, `r` a receive, `i` internal.
    const EXAMPLE: [(u32, char, usize); 15] = [
        (1, 's', 1),
        (2, 's', 2),
        (3, 'i', 0),
        (1, 'r', 2),
        (3, 'r', 1),
        (3, 's', 3),
        (1, 'r', 3),
        (3, 's', 4),
        (2, 'r', 4),
        (1, 's', 5),
        (2, 'r', 5),
        (3, 'i', 0),
        (1, 's', 6),
        (1, 'i', 0),
        (3, 'r', 6),
    ];

    fn timestamps(receive_rule: ReceiveRule) -> [Vec<String>; 3] {
        let (mut clocks, mut messages) = (vec![LogicalTime::default(); 3], vec![LogicalTime::default(); 7]);
        let mut stamps = [const { Vec::new() }; 3];
        for (node, kind, message) in EXAMPLE {
            let (me, clock) = (NodeId(node), &mut clocks[node as usize - 1]);
            match kind {
                'r' => clock.receive(me, &messages[message], receive_rule),
                _ => clock.tick(me),
            }
            if kind == 's' {
                messages[message] = clock.clone();
            }
            let vector: String = (1..=3).map(|process| clock.vector.get(NodeId(process)).to_string()).collect();
            stamps[node as usize - 1].push(format!("{} {vector}", clock.lamport));
        }
        stamps
    }

    #[test]
    fn matches_example_of_babaoglu_and_marzullo() {
        let stamps = timestamps(ReceiveRule::Maximum);
        assert_eq!(stamps[0], ["1 100", "2 210", "4 313", "5 413", "6 513", "7 613"]);
        assert_eq!(stamps[1], ["1 010", "5 124", "6 434"]);
        assert_eq!(stamps[2], ["1 001", "2 102", "3 103", "4 104", "5 105", "7 516"]);
    }

    #[test]
    fn ignoring_message_timestamps_violates_causality() {
        let stamps = timestamps(ReceiveRule::Own);
        // Message 4, sent at time 4, is received at time 2. The receiver just counts its own events.
        assert_eq!((stamps[1][1].as_str(), stamps[2][3].as_str()), ("2 020", "4 004"));
    }

    #[test]
    fn vectors_distinguish_ordered_from_concurrent_events() {
        let vector =
            |counts: &[(u32, u64)]| VectorClock(counts.iter().map(|(node, count)| (NodeId(*node), *count)).collect());
        let (a, b, c) = (vector(&[(1, 1)]), vector(&[(1, 1), (2, 3)]), vector(&[(1, 2)]));
        assert!(a.before(&b) && a.before(&c) && !b.before(&a) && !a.before(&a.clone()));
        assert!(b.concurrent(&c) && c.concurrent(&b) && !a.concurrent(&c) && !a.concurrent(&a.clone()));
    }
}
