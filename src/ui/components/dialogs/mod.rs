//! Modal dialogs. Each owns its form state, which is discarded when it closes.

mod breakpoints;
mod help;
mod language;
mod search;
mod share;

pub use breakpoints::BreakpointsDialog;
pub use help::HelpDialog;
pub use language::LanguageDialog;
pub use search::SearchDialog;
pub use share::{ReportDialog, ShareDialog};
