//! The commands and the status that an embed exchanges with its host page, as described in `docs/embed.md`.

pub mod command;
pub mod status;
