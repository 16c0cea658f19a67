//! The `postMessage` protocol between an embed and its host page. `docs/embed.md` specifies it.

mod commands;
mod messages;
mod server;

pub use commands::Embed;
pub use server::serve;
