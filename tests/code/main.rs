//! Tests of the nodes that users write, through the command line and the public API.
#![cfg(not(target_arch = "wasm32"))]
#![expect(clippy::disallowed_methods, reason = "the tests read and write programs")]

mod command;

mod course;

mod editor;

mod nodes;

mod runtime;

mod workloads;
