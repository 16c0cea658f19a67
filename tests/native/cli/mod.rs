//! The command line.

mod commands;
mod cost;
mod history;
mod references;
mod site;
mod swarm;
