//! Faultline: see how distributed systems work, and how they fail.
//!
//! A deterministic simulator with its scenario documents, drawings and links. It behaves identically natively and in the
//! browser. ARCHITECTURE.md maps the modules and their dependencies.
//!
//! # Example
//!
//! Load a scenario, inject a fault, and read the verdicts:
//!
//! ```
//! use std::rc::Rc;
//!
//! use faultline::model::Verdict;
//! use faultline::scenario::{SimAction, Run, builtin};
//! use faultline::sim::Time;
//!
//! let document = Rc::new(builtin("raft").expect("a built-in scenario"));
//! let mut run = Run::new(document, 42).expect("a valid scenario");
//!
//! // Times are in microseconds. `()` discards the event log; a `Vec` would collect it.
//! run.run_until(Time(5_000_000), &mut ());
//! run.act(&SimAction::Kill { node: "server-1".to_owned(), disk: false }, &mut ()).expect("a running node");
//! run.run_until(Time(20_000_000), &mut ());
//! run.conclude();
//!
//! // Raft tolerates the loss of 1 of its 5 servers.
//! let (_, verdict) = run.verdicts().find(|(property, _)| property.name() == "raft").expect("a property");
//! assert_eq!(verdict, Verdict::Holds);
//! ```
//!
//! # Modules
//!
//! | Module | Purpose |
//! |---|---|
//! | [`sim`] | The discrete-event engine: nodes, links, timers, disks and random streams |
//! | [`model`], [`common`], [`systems`] | The simulated components and their protocols |
//! | [`check`], [`trace`] | Generic checkers such as linearizability; metrics and the event log |
//! | [`scenario`] | Documents, their validation, and a [`Run`](scenario::Run) of one |
//! | [`timeline`], [`link`] | Time travel, branches and fault search; URLs that replay a run |
//! | [`scene`], [`views`] | Drawing, as display lists |
//! | [`editor`], [`player`] | The app's state, without a browser |

#[macro_use]
pub mod i18n;

pub mod check;
#[cfg(not(target_arch = "wasm32"))]
pub mod cli;
pub mod common;
mod compat;
pub mod editor;
pub mod link;
pub mod model;
pub mod player;
pub mod scenario;
pub mod scene;
pub mod sim;
pub mod systems;
pub mod timeline;
pub mod trace;
#[cfg(target_arch = "wasm32")]
pub mod ui;
pub mod views;

pub use compat::{components, protocols};
