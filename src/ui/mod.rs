//! The browser app, written with Yew.
//!
//! The UI makes no domain decisions. It turns pointer, keyboard and URL input into
//! [`Action`](crate::player::Action)s and renders what the [`Player`](crate::player::Player) reports.
//!
//! Each module depends only on the ones below it:
//!
//! | Module | Role |
//! |---|---|
//! | `startup` | Opens the scenario in the URL, starts the services and mounts the app |
//! | `app` | The root component, which provides the contexts |
//! | `components` | Function components |
//! | `hooks` | Contexts, shared state and input handling |
//! | `canvas` | The frame loop and the painter, outside the virtual DOM |
//! | `services` | History, persistence, the embed protocol and system preferences |
//! | `session`, `settings`, `i18n` | The shared player, the query parameters and translation |
//! | `scenarios`, `quickjs` | The built-in scenarios and the JavaScript engine, which the page downloads when they are needed |
//! | `browser` | Thin wrappers around browser APIs |

mod app;
mod browser;
mod canvas;
mod components;
mod hooks;
mod i18n;
mod quickjs;
mod scenarios;
mod services;
mod session;
mod settings;
mod startup;

#[doc(hidden)]
pub use startup::run_embed;
#[expect(deprecated, reason = "released entry points stay exported")]
pub use startup::{draft, here, learnt, start};
pub use startup::{figure, run};
