//! `faultline report`: what must hold, where it was broken, what shows it, and what led there, as Markdown.

use crate::player::Player;
use crate::sim::Micros;

use super::out::{Failure, Out};
use super::{Exit, Which, input};

#[derive(clap::Args)]
pub struct Arguments {
    #[command(flatten)]
    which: Which,
    /// The instant, such as 12s; otherwise a link's own, or the end of the scenario
    #[arg(long, visible_aliases = ["until", "to"], value_name = "TIME", value_parser = input::span)]
    at: Option<Micros>,
    /// Where the page is, for the links in the report
    #[arg(long, value_name = "ADDRESS", default_value = "")]
    page: String,
}

pub fn main(arguments: &Arguments, out: &mut Out) -> Result<Exit, Failure> {
    let given = arguments.which.find()?;
    let mut moment = given.moment.clone();
    moment.cursor = given.until(arguments.at);
    let mut player = Player::at_moment(&moment)?;
    player.conclude();
    out.text(&player.report(&arguments.page))?;
    Ok(super::run::exit(player.timeline().run()))
}
