//! The command line.

mod commands;
mod cost;
mod history;
mod hunt;
mod install;
mod references;
mod site;
mod swarm;
