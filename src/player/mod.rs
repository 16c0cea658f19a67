//! The application's state, without Yew or a browser: [`Action`]s go in, frames and panel models come out.
//!
//! It reads no clock and does no I/O. The caller supplies elapsed time and file contents, so the same calls produce the
//! same frames, and the whole app can be tested natively.
//!
//! | Module | Responsibility |
//! |---|---|
//! | `action` | Everything that a user can ask for, as values |
//! | `queries` | Pure functions of a timeline: chart series, property results, canvas overlays |
//! | `parts` | The state, one type per concern. A part borrows what it needs and never sees the [`Player`] |
//! | `export` | Files, reports, animations and link contents, made from the timeline and the parts |
//! | `import` | Scenarios from files and from other hosts |
//! | [`embedding`] | Embed snippets, and the commands and status that an embed exchanges with its host page |
//! | `coordinator` | [`Player`], which owns the parts, routes actions to them and runs the frame |
//! | `panels` | Read-only models of the panels, menus and keys, computed from a `&Player` |

mod action;
mod coordinator;
pub mod embedding;
mod export;
mod import;
mod panels;
mod parts;
mod queries;
mod text;

pub use action::{
    Action, Back, BreakSort, Breaking, Charting, Choosing, Comparing, Draft, Looking, Plotted, StateMode, Stop, Tone,
    Tracing,
};
pub use coordinator::Player;
pub use embedding::status::{Marked, Standing};
pub use export::files::{Save, Saved};
pub use export::film::{Film, MAX_FRAMES, RATES, Shot};
#[cfg(target_arch = "wasm32")]
pub(crate) use import::Fetched;
pub use panels::branches::{Lane, lanes};
pub use panels::breakpoints::offered;
pub use panels::comparison::{ComparisonModel, ComparisonRow, comparison, format_change};
pub use panels::inspector::{Card, Inspector, KeptModel, WiredModel, inspector};
pub use panels::keys::{charts_key, key_action, trace_key, view_key};
pub use panels::lesson::{StepModel, TaskModel, Wordy, prose, step_comparison, step_dials, steps};
pub use panels::log::{LogFilter, LogLine, LogRow, Sort, latest_events, log_lines, log_rows};
pub use panels::menu::{Entry, arrangements, menu, palette};
pub use panels::parameters::{DialModel, FieldModel, dials, field_model};
pub use panels::share::{Sight, sights};
pub use panels::slider::Slider;
pub use panels::status::{heard, news, promises, state_in_words, verdict};
pub use panels::vitals::{ChartLine, VitalModel, WHAT_POINTS_TELL, vitals};
pub use parts::{Breakpoint, MAX_CHARTS, MAX_CHOSEN, MAX_OPEN, Notice, SPEED_STEPS, SPEEDS, STEPS_A_FRAME};
pub use queries::breakpoints::Offered;
pub use queries::comparison::{Difference, differences, verdicts};
pub use queries::properties::{Broken, MAX_BROKEN, Promised};

pub use crate::link::MAX_BOOKMARKS;
