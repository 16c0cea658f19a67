//! The scenario document (groups, links, load, triggers, parameters, checks and lesson) and the run that it describes.
//!
//! Documents are untrusted input: parsing enforces size limits and reports each problem with its path. A [`Run`] is
//! deterministic: the same document, seed and actions produce the same records, however often it is paused or cloned.

mod action;
mod builtin;
mod condition;
mod document;
mod fault_plan;
mod glossary;
pub(crate) mod input;
mod json;
pub mod manual;
mod monitor;
mod overrides;
mod problem;
mod property;
mod recording;
mod reporters;
mod run;
pub mod schema;
mod search;
pub(crate) mod spelling;
mod tree;
mod validate;

pub use action::{SimAction, UnresolvedAction, profile_between};
pub use builtin::{
    DEFAULT_SCENARIO, Difficulty, Paper, SHELVES, builtin, builtins, difficulty, in_order, keywords, paper,
    search_builtins, title, titles,
};
pub use condition::{
    Condition, ConditionWatcher, EvalContext, MAX_CONDITION_DEPTH, POLL_INTERVAL, RunPosition, STATES,
};
use document::is_member_name;
pub use document::{
    ChartLineSpec, ChartSpec, DemoAction, Document, Group, Layout, Lesson, LessonStep, LinkRule, Load, LoadStep,
    Parameter, Region, Simplification, Task, Trigger,
};
pub use fault_plan::{FaultKind, FaultPlan, MAX_CONCURRENT_FAULTS, MAX_PLANS, MIN_FAULT_INTERVAL};
pub use glossary::Term;
pub use monitor::MAX_PENDING_DEADLINES;
pub use problem::{Problem, is_invisible};
pub use property::{CheckRule, MIN_CHECK_INTERVAL, Property};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use recording::{CheckOutcome, History, Syntax};
pub use recording::{Recording, RecordingOptions, StoredVerdict, recording, recording_with};
pub use run::{MAX_VIOLATIONS, Run, Sink, SkippedAction};
pub use search::SearchIndex;
pub use tree::{MAX_NESTING, Tree};
pub(crate) use validate::name_error;
pub use validate::{MAX_DOCUMENT_BYTES, parameter_range};

#[doc(hidden)]
pub use crate::compat::scenario::*;
