//! `faultline report`: writes a run's properties, their violations, the evidence and its causes as Markdown.

use crate::player::Player;
use crate::sim::Micros;

use super::output::{CliError, Output};
use super::{Exit, ScenarioArgs, input};

#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    scenario: ScenarioArgs,
    /// End time, such as 12s [default: the link's time, or the scenario's duration]
    #[arg(long, visible_aliases = ["until", "to"], value_name = "TIME", value_parser = input::parse_duration)]
    at: Option<Micros>,
    /// The simulator's URL, used for the links in the report
    #[arg(long, value_name = "URL", default_value = "")]
    page: String,
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let input = args.scenario.load()?;
    let mut moment = input.moment.clone();
    moment.cursor = input.until(args.at);
    let mut player = Player::at_moment(&moment)?;
    player.finish_checks();
    out.text(&player.report(&args.page))?;
    Ok(super::run::exit_status(player.timeline().run()))
}
