//! The player's state, one type per concern.
//!
//! Each part keeps its fields private and borrows only what it needs. When a change affects other parts, the part
//! returns a value that describes it, and the coordinator applies it.

mod analysis;
mod announcer;
mod baseline;
mod bookmarks;
mod breakpoints;
mod clipboard;
mod editor;
mod fault_search;
mod findings;
mod guide;
mod lesson;
mod narrator;
mod notices;
mod pacer;
mod playback;
mod seeker;
mod selection;
mod stops;
mod viewport;
mod views;
mod workspace;

pub use analysis::{Analysis, Horizon, Stage, advance_both};
pub use announcer::{Announcer, MAX_ANNOUNCEMENT_AGE};
#[cfg(target_arch = "wasm32")]
pub(crate) use baseline::SIDE_NAME_HEIGHT;
pub use baseline::{Baseline, SHARED_SNAPSHOT_BUDGET, build_timeline};
pub use bookmarks::Bookmarks;
pub use breakpoints::{Breakpoint, Breakpoints};
pub use clipboard::Clipboard;
pub use editor::{EditorSession, is_same_simulation, user_actions};
pub use fault_search::SearchSession;
pub use findings::Findings;
pub use guide::{Attempt, AutoplayMove, Guide};
pub use lesson::{AutoplayEvent, DemoPlan, LessonProgress};
pub use narrator::{Narrator, Planning};
pub use notices::{Notice, Notices};
pub use pacer::{Clock, Pacer};
pub use playback::{MAX_STEPS_PER_FRAME, Playback, SPEED_RANGE, SPEED_STEPS};
pub use seeker::{SEEK_STEPS_PER_FRAME, SeekOutcome, Seeker};
pub use selection::{MAX_SELECTED, is_linked};
pub use stops::{JumpPlan, Stops};
pub use viewport::{Viewport, default_subject, templates_of};
pub use views::{LinkedViews, MAX_CHARTS, MAX_OPEN_VIEWS, Reschedule};
pub use workspace::{CheckState, Failure, RunResult, Workspace, seed_count};
