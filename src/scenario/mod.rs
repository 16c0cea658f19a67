//! The scenario document (groups, links, load, triggers, parameters, checks and lesson) and the run that it describes.
//!
//! Documents are untrusted input: parsing enforces size limits and reports each problem with its path. A [`Run`] is
//! deterministic: the same document, seed and actions produce the same records, however often it is paused or cloned.

mod act;
mod builtin;
mod condition;
mod document;
mod glossary;
mod held;
pub(crate) mod input;
mod json;
pub mod manual;
mod plan;
mod problem;
mod promise;
mod recording;
mod run;
pub mod schema;
mod search;
mod signals;
pub(crate) mod spelling;
mod tree;
mod validate;
mod watched;

pub use act::{Act, Meant, profile_between};
pub use builtin::{
    Difficulty, OPENING, Paper, SHELVES, builtin, builtins, difficulty, in_order, keywords, paper, search_builtins,
    title, titles,
};
pub use condition::{Condition, GLANCE, MAX_DEPTH, Place, STATES, Surroundings, Watch};
use document::is_member;
pub use document::{
    Cue, Deed, Dial, Document, Group, Layout, Lesson, LinkRule, Load, LoadStep, Region, Simplification, Step, Task,
    Vital, VitalLine,
};
pub use glossary::Term;
pub use plan::{FaultKind, FaultPlan, MAX_AT_ONCE, MAX_PLANS, MIN_EVERY};
pub use problem::{Problem, hidden};
pub use promise::{CheckRule, LEAST_EVERY, Promise};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use recording::{Checked, History, Syntax};
pub use recording::{Recording, RecordingOptions, StoredVerdict, recording, recording_with};
pub use run::{MAX_VIOLATIONS, Run, Sink, Skipped};
pub use search::SearchIndex;
pub use tree::{MAX_NESTING, Tree};
pub(crate) use validate::wrong_name;
pub use validate::{MAX_DOCUMENT, dial_range};
pub use watched::MAX_WAITING;
