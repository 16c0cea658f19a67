//! Whole systems under faults, and the numbers that their lessons quote.

mod architecture;
mod chat;
mod chat_random_faults;
mod everyday_components;
mod formulas;
mod leases;
mod lesson_faults;
mod membership;
mod raft;
mod redundancy;
mod replication;
mod swim_differential;
mod traffic;
mod two_phase_commit;
