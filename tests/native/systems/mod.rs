//! Whole systems under faults, and the numbers that their lessons quote.

mod architecture;
mod chat;
mod chat_random_faults;
mod counters;
mod everyday_components;
mod false_alarms;
mod formulas;
mod health_checks;
mod leases;
mod lesson_faults;
mod log;
mod membership;
mod parts;
mod raft;
mod redundancy;
mod replication;
mod restarts;
mod scripted;
mod setting_changes;
mod swim_differential;
mod traffic;
mod two_phase_commit;
