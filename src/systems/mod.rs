//! The simulated systems, one folder each.
//!
//! A folder holds a system's protocol, components, checks and unit tests. The protocol is a state machine without I/O,
//! written against [`Port`](crate::sim::Port); a component hosts it on a node. The folder's `mod.rs` lists its
//! components and checks in a `SYSTEM` constant. CONTRIBUTING.md walks through a complete example.

pub mod aircraft;
pub mod body;
pub mod cellular;
pub mod chain;
pub mod chat;
pub mod clock_sync;
pub mod crdt;
pub mod election;
pub mod generals;
pub mod gossip;
pub mod internet;
pub mod kv;
pub mod lease;
pub mod log;
pub mod logical_clocks;
pub(crate) mod maelstrom;
pub mod membership;
pub mod merkle;
pub mod mmo;
pub mod operations;
pub mod paxos;
pub mod pbft;
pub mod primary_backup;
pub mod queue;
pub mod quorum;
pub mod raft;
pub mod recorded;
pub mod saga;
pub mod scaling;
pub mod telephone;
pub mod traffic;
pub mod two_phase;
pub mod voting;

/// The registry: one entry per system. It passes the entries to the macro `$define`, which is how
/// [`model`](crate::model) builds `Message`, `Event`, `KINDS` and `CHECKS`.
///
/// - `messages` lists variants of [`Message`](crate::model::Message). Each type implements
///   [`WireMessage`](crate::model::WireMessage). The number is the variant's tag, which enters digests: it must be
///   unique and must never change.
/// - `events` lists variants of [`Event`](crate::model::Event). Each type implements `SystemEvent`.
///
/// The `mod` lines above stay outside the macro, because rustfmt skips modules that a macro declares.
macro_rules! entries {
    ($define:ident $($example:tt)*) => {
        $define! {
            aircraft { events: Flight(protocol::FlightEvent); }
            body { messages: Body(protocol::Message) = 30; }
            cellular { messages: Cellular(protocol::Message) = 33; events: Cellular(protocol::CellularEvent); }
            chain { messages: Chain(protocol::Message) = 26; events: Chain(protocol::ChainEvent); }
            chat {
                messages: Chat(protocol::Message) = 0, Delivery(delivery::Message) = 1,
                    History(primary_backup::Message) = 2, Views(view_service::Message) = 3,
                    Routing(routing::Message) = 4;
            }
            clock_sync { messages: TimeSync(protocol::Message) = 40; events: TimeSync(protocol::ClockSyncEvent); }
            crdt { messages: Crdt(protocol::Message) = 22; }
            election { messages: Election(protocol::Message) = 37; events: Election(protocol::ElectionEvent); }
            generals { messages: General(protocol::Message) = 19; events: General(protocol::GeneralsEvent); }
            gossip { messages: Rumour(protocol::Message) = 9; events: Rumour(protocol::GossipEvent); }
            internet {
                messages: Internet(protocol::Message) = 34, DistanceVector(distance_vector::Message) = 35,
                    LinkState(link_state::Message) = 36;
                events: Network(protocol::NetworkEvent);
            }
            kv { messages: Versioned(versioned::Message) = 8; }
            lease { messages: Lease(protocol::Message) = 16, Sale(protocol::SaleMessage) = 17; events: Lease(protocol::LeaseEvent); }
            log { messages: Log(protocol::Message) = 42; events: Log(protocol::LogEvent); }
            logical_clocks { messages: Branch(protocol::Message) = 39; events: Branch(protocol::BankEvent); }
            maelstrom {
                messages: Maelstrom(protocol::Message) = 46;
                events: Program(protocol::ProgramEvent), Workload(protocol::WorkloadEvent);
            }
            membership { messages: Swim(swim::Message) = 14, Heartbeats(heartbeats::Message) = 15; }
            merkle { messages: AntiEntropy(protocol::Message) = 43; }
            mmo {
                messages: Handover(handover::Message) = 28, Game(game::Message) = 29;
                events: Player(handover::PlayerEvent);
            }
            operations {
                messages: Operations(protocol::Message) = 23, Telemetry(telemetry::Message) = 24;
                events: Operations(protocol::OperationsEvent);
            }
            paxos { messages: Paxos(protocol::Message) = 25; events: Paxos(protocol::PaxosEvent); }
            pbft { messages: Pbft(protocol::Message) = 38; events: Pbft(protocol::PbftEvent); }
            primary_backup { messages: PrimaryCopy(protocol::Message) = 21; }
            queue { messages: Queue(protocol::Message) = 12; }
            quorum { messages: Quorum(protocol::Message) = 20; }
            raft { messages: Raft(protocol::Message) = 11; }
            recorded { messages: Recorded(protocol::Message) = 44; }
            saga { messages: Saga(protocol::Message) = 27; events: Saga(protocol::SagaEvent); }
            scaling { messages: Scaling(protocol::Message) = 13, Coherence(coherence::Message) = 41; }
            telephone {
                messages: Trunk(protocol::IsupMessage) = 31, Line(protocol::Q931Message) = 32;
                events: Telephone(protocol::CallEvent);
            }
            traffic { messages: Sql(SqlMessage) = 45, ProbeRefused(ProbeRefused) = 47; }
            two_phase { messages: Commit(protocol::Message) = 10; events: Transaction(protocol::TwoPhaseEvent); }
            voting { messages: Sample(protocol::Sample) = 18; events: Vote(protocol::VoteEvent); }
            $($example)*
        }
    };
}
#[cfg(not(test))]
pub(crate) use entries as registry;

// The example system of CONTRIBUTING.md is registered in unit tests only.
#[cfg(test)]
pub mod echo;
#[cfg(test)]
macro_rules! entries_with_example {
    ($define:ident) => {
        $crate::systems::entries! {
            $define
            echo { messages: Echo(protocol::Message) = 1000; events: Echo(protocol::Echoed); }
        }
    };
}
#[cfg(test)]
pub(crate) use {entries, entries_with_example as registry};

/// Collects each entry's `SYSTEM`.
macro_rules! define_systems {
    ($($system:ident { $($entry:tt)* })*) => {
        pub(crate) const SYSTEMS: &[crate::model::System] = &[$($system::SYSTEM,)*];
    };
}

registry!(define_systems);
