//! The command line.

mod check_history;
mod commands;
mod compare;
mod cost;
mod development;
mod film;
mod filmstrip;
mod hunt;
mod inputs;
mod install;
mod manual;
mod outputs;
mod overrides;
mod references;
mod site;
mod swarm;
mod vacuous;
