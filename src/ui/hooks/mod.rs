//! Contexts, shared state and input handling.

mod canvas;
mod clipboard;
mod definitions;
mod document;
mod focus;
mod form;
mod language;
mod layout;
mod media;
mod overlay;
mod pointer;
mod session;
mod shortcuts;
mod stage;
mod stage_pointer;
mod tooltips;
mod view_input;
mod workspace;

pub use canvas::{StageCover, use_renderer, use_stage_canvas, use_view_canvas};
pub use clipboard::use_copy;
pub use definitions::{definition, use_definitions};
pub use document::{use_document_theme, use_document_title};
pub use focus::{use_autofocus, use_focus_recovery};
pub use form::UpdateField;
pub use language::{LanguageProvider, use_language, use_language_switch};
pub use layout::{LayoutAction, Tab, use_layout};
pub use media::{NARROW, use_media_query, use_pointer_wording};
pub use overlay::{MenuAnchor, MenuKind, Overlay, OverlayHandle, use_overlay};
pub use pointer::is_drag;
pub use session::{use_document, use_edit, use_editor_session, use_selector, use_session, use_session_handle};
pub use shortcuts::use_shortcuts;
pub use stage::use_stage;
pub use stage_pointer::use_stage_pointer;
pub use tooltips::{tooltip_text, use_tooltips};
pub use view_input::use_view_input;
pub use workspace::WorkspaceProvider;
