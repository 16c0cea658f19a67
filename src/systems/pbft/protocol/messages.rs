//! PBFT messages, persistent state and events.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::common::kv;
use crate::common::state_machine::{Command, StateMachine};
use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{Digest, Disk, MemoryUsage, NodeId, RC_HEADER_BYTES, SortedMap, hash_shared};

/// A view number. Replica v mod n is the primary of view v.
pub type View = u64;
/// A sequence number, starting at 1.
pub type Seq = u64;
/// The digest of a request, or of a state.
pub type MessageDigest = u64;

/// Returns the digest D(m) of a request or a state.
pub fn digest_of<T: Hash + ?Sized>(value: &T) -> MessageDigest {
    let mut digest = Digest::default();
    value.hash(&mut digest);
    digest.finish()
}

/// A prepared certificate: a pre-prepare and the replicas whose prepares match it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct PreparedCertificate {
    pub view: View,
    pub seq: Seq,
    pub value: Command,
    /// The senders of the matching prepares.
    pub signers: Vec<NodeId>,
}

/// A stable checkpoint and its proof.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct StableCheckpoint {
    /// The last sequence number that the checkpoint covers.
    pub seq: Seq,
    /// The digest of the state.
    pub mark: MessageDigest,
    /// The replicas that reported this digest.
    pub signers: Vec<NodeId>,
}

/// The contents of a VIEW-CHANGE message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ViewChange {
    /// The new view.
    pub view: View,
    /// C: its last stable checkpoint, with its proof.
    pub stable: StableCheckpoint,
    /// P: its prepared certificates after that checkpoint.
    pub prepared: Vec<PreparedCertificate>,
}

/// The contents of a NEW-VIEW message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NewView {
    pub view: View,
    /// V: the VIEW-CHANGE messages that justify the view.
    pub changes: Vec<(NodeId, Rc<ViewChange>)>,
    /// O: the requests proposed again in the new view.
    pub proposals: Vec<(Seq, Command)>,
}

/// A message between a client and a replica, or between replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A client's request.
    Request { command: Command },
    /// The primary assigns a sequence number to a request.
    PrePrepare { view: View, seq: Seq, command: Rc<Command> },
    /// A backup has accepted the matching pre-prepare.
    Prepare {
        view: View,
        seq: Seq,
        /// The request's digest.
        mark: MessageDigest,
    },
    /// The sender has prepared the request.
    Commit {
        view: View,
        seq: Seq,
        /// The request's digest.
        mark: MessageDigest,
    },
    /// The result of a request, sent to the client.
    Reply { view: View, answer: kv::Message },
    /// Reports the sender's state at a checkpoint.
    Checkpoint {
        /// The last sequence number that the checkpoint covers.
        seq: Seq,
        /// The state's digest.
        mark: MessageDigest,
    },
    /// The sender suspects the primary and moves to a later view.
    ViewChange(Rc<ViewChange>),
    /// The new primary starts its view, justified by a quorum of view changes.
    NewView(Rc<NewView>),
    /// A lagging replica requests the latest NEW-VIEW and stable checkpoint.
    Fetch {
        /// The view that the sender is in or changing to.
        view: View,
        /// The last sequence number that the sender executed.
        seq: Seq,
    },
    /// A state transfer of a stable checkpoint.
    State {
        /// The checkpoint and its proof.
        stable: StableCheckpoint,
        machine: Rc<StateMachine>,
    },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::Request { .. } => "REQUEST",
            Message::PrePrepare { .. } => "PRE-PREPARE",
            Message::Prepare { .. } => "PREPARE",
            Message::Commit { .. } => "COMMIT",
            Message::Reply { .. } => "REPLY",
            Message::Checkpoint { .. } => "CHECKPOINT",
            Message::ViewChange(_) => "VIEW-CHANGE",
            Message::NewView(_) => "NEW-VIEW",
            Message::Fetch { .. } => "FETCH",
            Message::State { .. } => "STATE",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Request { .. } => tr!("request"),
            Message::PrePrepare { seq, .. } => tr!("pre-prepare #{seq}"),
            Message::Prepare { seq, .. } => tr!("prepare #{seq}"),
            Message::Commit { seq, .. } => tr!("commit #{seq}"),
            Message::Reply { .. } => tr!("reply"),
            Message::Checkpoint { seq, .. } => tr!("checkpoint #{seq}"),
            Message::ViewChange(change) => tr!("change to view {}", change.view),
            Message::NewView(new_view) => tr!("new view {}", new_view.view),
            Message::Fetch { .. } => tr!("what did I miss?"),
            Message::State { .. } => tr!("state transfer"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Request { .. } | Message::PrePrepare { .. } => MessageRole::Request,
            Message::Prepare { .. } | Message::Fetch { .. } | Message::State { .. } => MessageRole::Reply,
            Message::Commit { .. } | Message::Reply { .. } | Message::NewView(_) => MessageRole::Accept,
            Message::ViewChange(_) => MessageRole::Refuse,
            Message::Checkpoint { .. } => MessageRole::Beat,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Request { .. } | Message::PrePrepare { .. } => 96,
            Message::ViewChange(change) => 96 + 128 * change.prepared.len() as u32,
            Message::NewView(new_view) => {
                let changes = new_view.changes.iter().map(|(_, change)| 96 + 128 * change.prepared.len() as u32);
                64 + changes.sum::<u32>() + 96 * new_view.proposals.len() as u32
            }
            Message::State { machine, .. } => 96 + machine.bytes(),
            _ => 64,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let position_fields = |view: &View, seq: &Seq| vec![("view", view.to_string()), ("n", seq.to_string())];
        match self {
            Message::Request { command } => vec![("o", command.short_label())],
            Message::PrePrepare { view, seq, command } => {
                let mut fields = position_fields(view, seq);
                fields.push(("m", command.short_label()));
                fields
            }
            Message::Prepare { view, seq, mark: digest } | Message::Commit { view, seq, mark: digest } => {
                let mut fields = position_fields(view, seq);
                fields.push(("digest", short_digest(*digest)));
                fields
            }
            Message::Reply { view, answer: reply } => {
                let mut fields = vec![("view", view.to_string()), ("result", reply.name().to_owned())];
                fields.extend(reply.fields());
                fields
            }
            Message::Checkpoint { seq, mark: digest } => {
                vec![("n", seq.to_string()), ("digest", short_digest(*digest))]
            }
            Message::ViewChange(change) => vec![
                ("to view", change.view.to_string()),
                ("stable", change.stable.seq.to_string()),
                ("prepared", change.prepared.len().to_string()),
            ],
            Message::NewView(new_view) => vec![
                ("view", new_view.view.to_string()),
                ("changes", new_view.changes.len().to_string()),
                ("proposals", new_view.proposals.len().to_string()),
            ],
            Message::Fetch { view, seq } => position_fields(view, seq),
            Message::State { stable, .. } => vec![("n", stable.seq.to_string())],
        }
    }
}

/// Formats the last four hexadecimal digits of a digest.
fn short_digest(digest: MessageDigest) -> String {
    format!("{:04x}", digest & 0xffff)
}

/// A replica's log for one sequence number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Slot {
    /// The accepted pre-prepare: its view, request and digest.
    pub proposal: Option<(View, Command, MessageDigest)>,
    /// The latest prepare from each replica.
    pub prepares: SortedMap<NodeId, (View, MessageDigest)>,
    /// The latest commit from each replica.
    pub commits: SortedMap<NodeId, (View, MessageDigest)>,
    /// The latest prepared certificate.
    pub prepared: Option<PreparedCertificate>,
    /// The committed request.
    pub committed: Option<Command>,
}

/// A replica's persistent state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PersistentState {
    /// All replicas, in ascending order. Empty on a standby that joined late.
    pub replicas: Rc<[NodeId]>,
    /// The view that the replica is in or changing to.
    pub view: View,
    /// Whether a view change is in progress.
    pub changing: bool,
    /// The NEW-VIEW message that started the view. `None` in the first view.
    pub new_view: Option<Rc<NewView>>,
    /// The last sequence number assigned.
    pub given: Seq,
    /// The last stable checkpoint.
    pub stable: StableCheckpoint,
    /// The state at the last stable checkpoint.
    pub settled: Rc<StateMachine>,
    /// The last sequence number executed.
    pub executed: Seq,
    /// The current state.
    pub machine: Rc<StateMachine>,
    /// States at checkpoints that are not stable yet.
    pub snapshots: SortedMap<Seq, Rc<StateMachine>>,
    /// The log between the watermarks. Clones of the replica share each slot until it is modified.
    pub slots: SortedMap<Seq, Rc<Slot>>,
    /// Whether the replica has ever been Byzantine.
    pub lied: bool,
}

impl Hash for PersistentState {
    fn hash<H: Hasher>(&self, state: &mut H) {
        hash_shared(state, |state| {
            (&self.replicas, self.view, self.changing, &self.new_view, self.given, self.lied).hash(state);
            (&self.stable, &self.settled, self.executed, &self.machine, &self.snapshots, &self.slots).hash(state);
        });
    }
}

/// Estimates the size of a list of prepared certificates, in bytes.
fn certificates_size(prepared: &[PreparedCertificate]) -> usize {
    prepared
        .iter()
        .map(|prepared| size_of::<PreparedCertificate>() + prepared.signers.capacity() * size_of::<NodeId>())
        .sum()
}

impl PersistentState {
    /// Adds this state's shared memory to `usage`.
    pub fn add_memory_usage(self: &Rc<PersistentState>, usage: &mut MemoryUsage) {
        for slot in self.slots.values() {
            let signers = slot.prepared.as_ref().map_or(0, |prepared| prepared.signers.capacity());
            let heap_bytes = slot.prepares.bytes() + slot.commits.bytes() + signers * size_of::<NodeId>();
            usage.add_shared(Rc::as_ptr(slot).addr(), RC_HEADER_BYTES + size_of::<Slot>() + heap_bytes);
        }
        let heap_bytes = self.snapshots.bytes() + self.stable.signers.capacity() * size_of::<NodeId>();
        usage.add_shared(
            Rc::as_ptr(self).addr(),
            RC_HEADER_BYTES + size_of::<PersistentState>() + self.slots.bytes() + heap_bytes,
        );
        for machine in [&self.machine, &self.settled].into_iter().chain(self.snapshots.values()) {
            machine.add_memory_usage(usage);
        }
        if let Some(new_view) = &self.new_view {
            let change_size =
                |(_, change): &(NodeId, Rc<ViewChange>)| size_of::<ViewChange>() + certificates_size(&change.prepared);
            let changes: usize = new_view.changes.iter().map(change_size).sum();
            let proposals = new_view.proposals.capacity() * size_of::<(Seq, Command)>();
            usage.add_shared(Rc::as_ptr(new_view).addr(), RC_HEADER_BYTES + size_of::<NewView>() + changes + proposals);
        }
    }
}

/// A replica's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store(pub Rc<PersistentState>);

/// A disk write, which replaces the whole state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Write(pub Rc<PersistentState>);

impl Disk for Store {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        self.0 = write.0;
    }
}

/// A replica's event, for the checks and the event log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PbftEvent {
    /// A request is prepared, so no other can be at this view and sequence number.
    Prepared {
        view: View,
        seq: Seq,
        value: Rc<Command>,
        /// Whether the replica has never been Byzantine.
        honest: bool,
    },
    /// The replica executed a request.
    Executed {
        seq: Seq,
        value: Command,
        /// Whether the replica has never been Byzantine.
        honest: bool,
    },
    /// A checkpoint is stable.
    Stable { seq: Seq },
    /// The replica completed a state transfer.
    Fetched {
        /// The last sequence number that the state covers.
        seq: Seq,
    },
    /// The replica suspects the primary and started a view change.
    Changes {
        /// The new view.
        view: View,
    },
    /// The replica entered a new view.
    Enters {
        view: View,
        /// Number of requests proposed again.
        anew: usize,
    },
}

impl SystemEvent for PbftEvent {
    const NAMES: &[&str] = &["prepared", "executed", "stable-checkpoint", "fetched", "changes-view", "enters-view"];

    fn is_milestone(&self) -> bool {
        matches!(self, Self::Enters { .. })
    }
}

impl PbftEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            PbftEvent::Prepared { .. } => "prepared",
            PbftEvent::Executed { .. } => "executed",
            PbftEvent::Stable { .. } => "stable-checkpoint",
            PbftEvent::Fetched { .. } => "fetched",
            PbftEvent::Changes { .. } => "changes-view",
            PbftEvent::Enters { .. } => "enters-view",
        }
    }
    /// Describes the event, with the replica as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            PbftEvent::Prepared { view, seq, value, .. } => {
                tr!("prepares {} at sequence number {seq} in view {view}", value.short_label())
            }
            PbftEvent::Executed { seq, value, .. } => tr!("executes {} at sequence number {seq}", value.short_label()),
            PbftEvent::Stable { seq } => tr!("has a stable checkpoint at sequence number {seq}"),
            PbftEvent::Fetched { seq } => tr!("completes a state transfer up to sequence number {seq}"),
            PbftEvent::Changes { view } => tr!("suspects the primary and starts a view change to view {view}"),
            PbftEvent::Enters { view, anew: reproposed } => {
                tr!("enters view {view} (re-proposed requests: {reproposed})")
            }
        }
    }
}
