//! A moment: the small, replayable value behind a link, a bug report, a golden test and an exported animation.

use std::rc::Rc;

use crate::scenario::schema::schema;
use crate::scenario::{Document, SimAction};
use crate::sim::{Time, Value};

/// The maximum number of actions in a history. Further actions are rejected.
pub const MAX_ACTIONS: usize = 2_000;

schema! {
    /// An action and the time at which it is performed.
    #[derive(Clone, Debug, PartialEq)]
    pub struct TimedAction {
        /// The time of the action. It follows all other events in the same microsecond.
        pub at: Time,
        /// The action to perform.
        pub act: SimAction,
    }
}

schema! {
    /// A position in a run.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct Cursor {
        /// The simulated time.
        pub at: Time,
        /// The number of steps since the start, if the position is between events with the same time. By default, the
        /// position follows all events at that time.
        pub steps: Option<u64> [silent],
    }
}

schema! {
    /// Another branch of the run, stored relative to the current branch.
    #[derive(Clone, Debug, PartialEq)]
    pub struct SavedBranch {
        /// The number of initial actions that both branches share.
        pub shared: u32,
        /// The latest time to which the branch has been simulated.
        pub reached: Time,
        /// The branch's actions after the shared ones, in order.
        pub acts: Vec<TimedAction>,
    }
}

/// Where a document comes from.
#[derive(Clone, Debug, PartialEq)]
pub enum DocumentSource {
    /// A built-in document.
    Builtin { name: String, revision: u32 },
    /// A document included in full.
    Whole(Rc<Document>),
}

/// A history and a position in it.
#[derive(Clone, Debug, PartialEq)]
pub struct Moment {
    pub document: Rc<Document>,
    pub seed: u64,
    /// Parameter values set before the start.
    pub settings: Vec<(String, Value)>,
    /// The actions, in order.
    pub acts: Vec<TimedAction>,
    pub cursor: Cursor,
}

impl Moment {
    /// Returns the start of a scenario as it is written.
    pub(crate) fn start_of(document: &Rc<Document>) -> Moment {
        let (document, seed) = (document.clone(), document.seed);
        Moment { document, seed, settings: Vec::new(), acts: Vec::new(), cursor: Cursor::default() }
    }

    /// Returns the document's source. An unmodified built-in document is referenced by name.
    pub fn source(&self) -> DocumentSource {
        let document = &self.document;
        match crate::scenario::builtin_revision(&document.name, document.revision) {
            Ok(builtin) if builtin == **document => {
                DocumentSource::Builtin { name: builtin.name, revision: builtin.revision }
            }
            _ => DocumentSource::Whole(document.clone()),
        }
    }
}
