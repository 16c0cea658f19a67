//! What an import has guessed, changed or not understood.

use std::fmt;

use crate::scenario::{Problem, ProblemKind};

use super::corrections::Correction;
use super::questions::Question;

/// A way in which the architecture differs from the flowchart.
#[derive(Clone, Debug, PartialEq)]
pub struct Note {
    pub line: usize,
    pub kind: NoteKind,
    pub buttons: Vec<(&'static str, Correction)>,
}

impl Note {
    pub fn warning(&self) -> Problem {
        use NoteKind::*;
        let mut text = self.kind.to_string();
        if let Question(question, ..) = self.kind {
            // The quotes keep a label from being translated.
            let [yes, no] = question.labels().map(|label| format!("“{label}”"));
            let place = if yes.contains(':') { "after the node" } else { "on the arrow" };
            text = tr!("{text} Write {yes} (yes) or {no} (no) {place}.");
        }
        let kind = match self.kind {
            Reply(..) | Cycle(..) | Impossible(..) => ProblemKind::Skipped,
            IgnoredWords(..) | UnclearCount(..) | Passive(_) => ProblemKind::Skipped,
            Unconnected(_) => ProblemKind::IdleComponent,
            _ => ProblemKind::Adjusted,
        };
        Problem::of(kind, tr!("line {}", self.line), text)
    }
}

/// The texts are titles: the two ends of an arrow as drawn, or one node. A number is the replicas that a node got.
#[derive(Clone, Debug, PartialEq)]
pub enum NoteKind {
    /// With the answer that was assumed.
    Question(Question, [String; 2], bool),
    Reply(String, String),
    Cycle(String, String),
    Impossible(String, String, &'static str),
    Reversed(String, String),
    /// A database, and the writer that stands in for its change stream.
    Changes(String, String),
    /// The caller and the callee that were chosen for a line with two heads or none.
    Directed(String, String),
    /// The replica and its primary.
    Replica(String, String),
    AddedWorker(String),
    AddedQueue(String),
    AddedClients(String),
    Unconnected(String),
    /// A node or an arrow.
    Passive(String),
    /// The caller, the callee and the words of the label that are unknown or changed no setting.
    IgnoredWords(String, String, String),
    /// The caller, the fallback and the callee that it stands in for.
    Fallback(String, String, String),
    /// The caller, and a callee that is drawn as a fallback but is called like any other.
    NoFallback(String, String),
    Optional(String, String),
    /// The clients and their mix.
    Mix(String, String),
    SameCalls(String, String),
    Moved(String, String),
    SeveralReplicas(String, u32),
    FewerReplicas(String, u32),
    UnclearCount(String),
}

impl fmt::Display for NoteKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use NoteKind::*;
        f.write_str(&match self {
            Question(question, [from, to], true) => tr!("{} Assumed: yes.", question.wording(from, to).1),
            Question(question, [from, to], false) => tr!("{} Assumed: no.", question.wording(from, to).1),
            Reply(from, to) => tr!("{from} → {to} was dropped, because every call already has a reply"),
            Cycle(from, to) => tr!("{from} → {to} was dropped, because the calls would form a cycle"),
            Impossible(from, to, reason) => tr!("{from} → {to} was dropped: {reason}"),
            SeveralReplicas(title, count) => tr!("{title} has no number of replicas, and got {count}"),
            Reversed(from, to) => tr!("{from} → {to} was turned around"),
            Changes(store, writer) => tr!("the changes of {store} are modeled as calls from {writer}"),
            Directed(from, to) => tr!("the line has no single direction, and became {from} → {to}"),
            Replica(replica, primary) => tr!("{replica} became a read replica of {primary}"),
            AddedWorker(queue) => tr!("a worker was added to take the jobs of {queue}"),
            AddedQueue(worker) => tr!("a queue was added in front of {worker}"),
            AddedClients(entry) => tr!("clients were added in front of {entry}"),
            Unconnected(title) => tr!("{title} was left out, because it has no call"),
            Passive(title) => tr!("{title} was left out, because it carries no user requests"),
            IgnoredWords(from, to, words) => {
                tr!("“{words}” on {from} → {to} was not understood, or has no effect there")
            }
            Fallback(from, to, main) => {
                tr!("{from} calls {to} only if {main} fails; the call to {main} got a circuit breaker")
            }
            NoFallback(from, to) => tr!("{to} did not become a fallback: {from} calls it even while nothing fails"),
            UnclearCount(title) => tr!("the number of replicas of {title} was not understood, and became 1"),
            Optional(from, to) => tr!("{from} → {to} is optional, and got a circuit breaker"),
            Mix(clients, mix) => tr!("the request types of {clients} were guessed: {mix}"),
            Moved(proxy, callee) => tr!("the services behind {proxy} call {callee} in its place"),
            SameCalls(copy, first) => tr!("{copy} got the same calls as {first}"),
            FewerReplicas(title, count) => tr!("{title} has only {count} replicas, which is the limit"),
        })
    }
}
