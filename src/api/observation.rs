//! What a simulation reports about its nodes, its events and its properties.

use crate::model::{OverallVerdict, Verdict, Violation};
use crate::sim::{Status, Time};

/// The state of a node.
///
/// ```
/// use faultline::{Scenario, Status};
///
/// let mut simulation = Scenario::builtin("raft")?.start()?;
/// simulation.kill("server-2")?;
/// let down: Vec<_> = simulation.nodes().filter(|node| node.status == Status::Crashed).collect();
/// assert_eq!(down[0].name, "server-2");
/// # Ok::<(), faultline::Error>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Node {
    /// The name by which actions refer to it.
    pub name: String,
    /// Its component kind, as in documents.
    pub kind: &'static str,
    /// Whether it is running.
    pub status: Status,
    /// Its role in the protocol, such as `leader`.
    pub role: String,
    /// The number of messages that wait for it.
    pub queue_len: usize,
}

/// A notable event: a fault, a lost message or a milestone of a protocol.
///
/// ```
/// use faultline::{Micros, Scenario};
///
/// let mut simulation = Scenario::builtin("raft")?.start()?;
/// simulation.run_for(Micros::secs(3))?;
/// assert!(simulation.events().any(|event| event.kind == "elected"));
/// # Ok::<(), faultline::Error>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Event {
    /// When it happened.
    pub at: Time,
    /// The name of the node at which it happened.
    pub node: String,
    /// Its name in a document's conditions, such as `crashed`.
    pub kind: String,
    /// A sentence for people. Its wording can change between releases.
    pub description: String,
}

/// The results of a run's checks.
///
/// ```
/// use faultline::{Micros, Scenario, Verdict};
///
/// let mut simulation = Scenario::builtin("raft")?.start()?;
/// assert!(!simulation.check().holds(), "nothing has been observed yet");
/// simulation.run_for(Micros::secs(5))?;
/// assert_eq!(simulation.check().verdict("raft"), Some(&Verdict::Holds));
/// # Ok::<(), faultline::Error>(())
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct Report {
    /// The name and the verdict of each property.
    pub verdicts: Vec<(String, Verdict)>,
    /// The first violations.
    pub violations: Vec<Violation>,
    pub(super) outcome: OverallVerdict,
}

impl Report {
    /// Returns whether there are properties, and each was checked and holds.
    pub fn holds(&self) -> bool {
        self.outcome == OverallVerdict::Holds
            && !self.verdicts.is_empty()
            && self.verdicts.iter().all(|(_, verdict)| *verdict == Verdict::Holds)
    }

    /// Returns the verdict of the property with this name.
    pub fn verdict(&self, property: &str) -> Option<&Verdict> {
        self.verdicts.iter().find(|(name, _)| name == property).map(|(_, verdict)| verdict)
    }
}
