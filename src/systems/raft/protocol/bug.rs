//! Bugs that can be injected to demonstrate violations of Raft's properties.

crate::choice! {
    /// An injected bug.
    #[derive(Default)]
    pub enum InjectedBug {
        /// The server follows the Raft protocol correctly.
        #[default]
        None = "none",
        /// Injected bug: a server does not persist its vote, so it can vote twice in one term after a restart.
        VoteForgotten = "vote-forgotten",
        /// Injected bug: a leader commits entries from earlier terms by counting replicas (Raft paper, Figure 8).
        OldTerm = "old-term",
        /// Injected bug: a follower appends entries without checking that the preceding entry matches.
        Unchecked = "unchecked",
        /// Injected bug: a server votes for a candidate whose log is less up to date than its own.
        AnyLog = "any-log",
        /// Injected bug: half of the servers, rounded down, count as a quorum, so two quorums may not overlap.
        Half = "half",
        /// Injected bug: a leader changes the membership before it commits an entry of its own term, as the Raft
        /// thesis allowed until its 2015 correction.
        EarlyChange = "early-change",
    }
}
