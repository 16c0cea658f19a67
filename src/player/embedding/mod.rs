//! Embedding a scenario in another page, as described in `docs/embed.md`.

pub(crate) mod command;
mod snippet;
pub(super) mod status;

pub use snippet::{
    AutoplayMode, Controls, EmbedContent, EmbedOptions, EmbedTheme, EndBehavior, Height, SnippetFormat, StartTime,
    choice_label,
};

#[doc(hidden)]
pub use crate::compat::player_embedding::*;
