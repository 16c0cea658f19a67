//! Everything that Share makes.

use std::process::Command;

use faultline::link;
use faultline::player::embedding::{EmbedOptions, SnippetFormat};
use faultline::player::{AnimationSpec, ExportFormat, Player, share_options};
use faultline::scenario::Document;
use faultline::sim::{Choice, Micros};

use crate::invariants::Failure;
use crate::offers::{Effect, Offers};

const PAGE: &str = "https://example.org/";

#[derive(Clone, Copy, Debug)]
pub enum Export {
    Images,
    Data,
    /// The links and the code of each kind of embed.
    Links,
    Animation,
    /// The page shares the private code for these two with the command line, which makes them here from the run's link.
    Flowchart,
    HtmlReport,
}

impl Export {
    pub fn offer_all(player: &Player, offers: &mut Offers) {
        let mut exports = vec![Export::Images, Export::Data, Export::Links, Export::Animation, Export::Flowchart];
        if player.pinned().is_some() {
            exports.push(Export::HtmlReport);
        }
        for export in exports {
            offers.add_effect(format!("{export:?}"), Effect::Export(export));
        }
    }

    pub fn make(self, player: &mut Player) -> Result<(), Failure> {
        let result = match self {
            Export::Images => {
                ExportFormat::IMAGES.iter().try_for_each(|(view, ..)| save(player, ExportFormat::Picture(*view)))
            }
            Export::Data => ExportFormat::DATA.iter().try_for_each(|(format, _)| save(player, *format)),
            Export::Links => share(player),
            Export::Animation => animate(player),
            Export::Flowchart => run_command(player, &["convert", "--to", "mermaid", "-o", "design.mmd"]),
            Export::HtmlReport => run_command(player, &["compare", "--seeds", "1", "-o", "report.html"]),
        };
        result.map_err(Failure::Export)
    }
}

fn save(player: &mut Player, format: ExportFormat) -> Result<(), String> {
    let text = player.save(format, PAGE).text;
    let is_json = |text: &str| serde_json::from_str::<serde_json::Value>(text).is_ok();
    let is_valid = match format {
        ExportFormat::Picture(_) => text.contains("</svg>") && !text.contains("\"NaN"),
        ExportFormat::Scenario => Document::from_json(&text).is_ok(),
        ExportFormat::Records => text.lines().all(is_json),
        ExportFormat::Chrome => is_json(&text),
        ExportFormat::Otlp => is_json(&text) || text.lines().all(is_json),
        _ => !text.is_empty(),
    };
    if is_valid { Ok(()) } else { Err(format!("{format:?} is not valid")) }
}

fn share(player: &Player) -> Result<(), String> {
    for option in share_options(player) {
        let (link, _) = player.link(&option.moment, &option.shown);
        link::read(&link.fragment).map_err(|error| format!("{}: {}", option.name, error.told))?;
    }
    let mut embed = EmbedOptions::new(player);
    link::read(&embed.address(PAGE)).map_err(|error| error.told)?;
    for format in SnippetFormat::ALL {
        embed.form = *format;
        if embed.code(PAGE).is_empty() {
            return Err(format!("{format:?} is empty"));
        }
    }
    Ok(())
}

fn animate(player: &Player) -> Result<(), String> {
    let from = player.destination();
    let to = from + Micros::ms(20);
    let mut animation = player.animation(AnimationSpec { from, to, rate: 10, view: None, size: (480.0, 320.0) })?;
    for frame in 0..animation.frames() {
        // A frame is missing until its seek has finished.
        while animation.draw(frame).is_none() {}
    }
    let [from, to] = [from, to].map(|time| format!("{}us", time.0));
    for file in ["clip.svg", "clip.gif"] {
        run_command(
            player,
            &["animate", "--from", &from, "--to", &to, "--speed", "0.1", "--width", "480", "-o", file],
        )?;
    }
    Ok(())
}

fn run_command(player: &Player, arguments: &[&str]) -> Result<(), String> {
    let (moment, display) = player.share();
    let folder = tempfile::tempdir().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
    let output =
        command.args(arguments).arg(link::write(&moment, &display).fragment).current_dir(&folder).output().unwrap();
    if folder.path().join(arguments.last().unwrap()).exists() {
        return Ok(());
    }
    Err(format!("{arguments:?}: {}", String::from_utf8_lossy(&output.stderr)))
}
