//! The native integration tests, as one binary so that the crate is linked once. Each folder is one area:
//! `cargo test --test native links::` runs the tests of that folder.
#![cfg(not(target_arch = "wasm32"))]

mod checks;
mod cli;
mod compat;
mod engine;
mod export;
mod links;
mod player;
mod scenario;
mod systems;
mod tidy;

#[path = "../shared/mod.rs"]
mod shared;
