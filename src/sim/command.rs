//! The commands that a user, a scheduled event or a fault plan can apply to a run.

use std::rc::Rc;

use super::{LinkProfile, Micros, NodeChange, NodeId, RecordId, Value};

/// The sides of a partition, as names of nodes, groups and zones. With only one side, all other nodes form the second.
pub type PartitionSides = Rc<[Vec<String>]>;

/// A change to the run. The scenario layer resolves names to IDs and produces these.
#[derive(Clone, Debug, PartialEq)]
pub enum Command {
    /// Adds a node with the links of its template.
    Add {
        template: u32,
        /// Defaults to a name generated from the template.
        name: Option<Rc<str>>,
    },
    /// Removes a node and its disk permanently.
    Remove {
        node: NodeId,
    },
    /// Crashes a node: its memory is lost.
    Kill {
        node: NodeId,
        /// Whether its disk is lost too.
        lose_disk: bool,
    },
    /// Starts a crashed node again, from its disk.
    Restart {
        node: NodeId,
    },
    /// Pauses a node, keeping its memory.
    Pause {
        node: NodeId,
    },
    Resume {
        node: NodeId,
    },
    /// Multiplies a node's service time.
    Slow {
        node: NodeId,
        /// The factor in thousandths; 1000 is normal speed.
        permille: u32,
    },
    /// Changes a node's clock, disk, failure mode or core count.
    Change {
        node: NodeId,
        change: NodeChange,
    },
    /// Links two nodes, both ways.
    Wire {
        a: NodeId,
        b: NodeId,
        profile: Rc<LinkProfile>,
    },
    /// Removes the links between two nodes.
    Unwire {
        a: NodeId,
        b: NodeId,
    },
    /// Cuts the link from `a` to `b`, and the reverse link if `both`.
    Cut {
        a: NodeId,
        b: NodeId,
        both: bool,
    },
    /// Heals the link from `a` to `b`, and the reverse link if `both`.
    Heal {
        a: NodeId,
        b: NodeId,
        both: bool,
    },
    /// Starts or stops applying a partition to nodes added later. Existing links are not affected.
    Partition {
        sides: PartitionSides,
        /// `true` starts the partition, `false` ends it.
        stands: bool,
    },
    /// Holds messages on the link from `a` to `b`, and on the reverse link if `both`.
    Hold {
        a: NodeId,
        b: NodeId,
        both: bool,
    },
    /// Undoes [`Command::Hold`] and delivers the held messages.
    Release {
        a: NodeId,
        b: NodeId,
        both: bool,
    },
    /// Replaces the profile of the link from `a` to `b`.
    Relink {
        a: NodeId,
        b: NodeId,
        profile: Rc<LinkProfile>,
    },
    /// Drops an in-flight message, identified by its send record.
    Drop {
        message: RecordId,
    },
    /// Delivers an in-flight message now, even on a held link.
    Hurry {
        message: RecordId,
    },
    /// Delays an in-flight message.
    Delay {
        message: RecordId,
        by: Micros,
    },
    /// Duplicates an in-flight message. The copy arrives right after the original.
    Duplicate {
        message: RecordId,
    },
    /// Sets a field of a node's configuration.
    Dial {
        node: NodeId,
        field: Rc<str>,
        value: Value,
    },
    /// Sets a configuration field for a template's future nodes.
    Preset {
        template: u32,
        field: Rc<str>,
        value: Value,
    },
}

/// The reason why a command was rejected.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum CommandError {
    /// The command would have no effect. Menus disable it.
    #[error("{0}")]
    Nothing(String),
    /// The command is invalid, or its target does not exist.
    #[error("{0}")]
    Impossible(String),
}
