//! `faultline svg`: renders the canvas or another view at one point in time as an image.

use crate::player::{Action, Player};
use crate::scenario::Run;
use crate::scene::{self, DisplayList, Theme};
use crate::sim::{Micros, format_time};
use crate::timeline::Cursor;
use crate::views::ViewKind;

use super::destination::extension;
use super::input::ResolvedInput;
use super::output::{CliError, Output};
use super::play::warn_of_skipped;
use super::raster::Rasterizer;
use super::{Exit, ScenarioArgs, input};

/// The allowed width and height of an image, in pixels.
const SIDE_LENGTHS: std::ops::RangeInclusive<u32> = 100..=8_000;

/// Extensions under which SVG text would be a broken file.
const OTHER_FORMATS: [&str; 15] =
    ["apng", "avif", "bmp", "eps", "gif", "heic", "ico", "jpeg", "jpg", "mp4", "pdf", "tif", "tiff", "webm", "webp"];

#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    scenario: ScenarioArgs,
    /// The time to draw, such as 12s [default: the link's time, the end of a recording, or 0]
    #[arg(long, value_name = "TIME", value_parser = input::parse_duration)]
    at: Option<Micros>,
    /// Color theme
    #[arg(long, value_enum, default_value = "light")]
    theme: ThemeArg,
    /// Image size in pixels
    #[arg(long, value_name = "WIDTHxHEIGHT", value_parser = parse_size, default_value = "1200x800")]
    size: (u32, u32),
    /// The view to draw
    #[arg(long, value_enum, default_value = "canvas")]
    view: ViewArg,
    /// A caption below the image
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    caption: String,
    /// Leave a group off the canvas (repeatable)
    #[arg(long, value_name = "GROUP")]
    hide: Vec<String>,
    /// Draw a group as one shape with a count (repeatable)
    #[arg(long, value_name = "GROUP")]
    collapse: Vec<String>,
}

/// The values of `--view`.
#[derive(Clone, Copy, clap::ValueEnum)]
pub enum ViewArg {
    #[value(alias = "stage")]
    Canvas,
    SpaceTime,
    Trace,
    Charts,
    State,
    Both,
}

impl ViewArg {
    /// Returns the view, or `None` for the canvas.
    pub fn kind(self) -> Option<ViewKind> {
        match self {
            ViewArg::Canvas => None,
            ViewArg::SpaceTime => Some(ViewKind::SpaceTime),
            ViewArg::Trace => Some(ViewKind::Trace),
            ViewArg::Charts => Some(ViewKind::Charts),
            ViewArg::State => Some(ViewKind::State),
            ViewArg::Both => Some(ViewKind::Both),
        }
    }
}

/// The values of `--theme`.
#[derive(Clone, Copy, clap::ValueEnum)]
pub enum ThemeArg {
    Light,
    Dark,
}

fn parse_size(text: &str) -> Result<(u32, u32), String> {
    let side = |text: &str| text.parse().ok().filter(|side| SIDE_LENGTHS.contains(side));
    let sides = text.split_once(['x', '×']).and_then(|(width, height)| Some((side(width)?, side(height)?)));
    sides.ok_or_else(|| {
        format!(
            "expected width and height from {} to {}, such as 1200x800, found \"{text}\"",
            SIDE_LENGTHS.start(),
            SIDE_LENGTHS.end()
        )
    })
}

/// Returns the template indices of the groups that an option names.
fn find_groups(option: &str, names: &[String], run: &Run) -> Result<Vec<u32>, CliError> {
    let groups: Vec<&str> = run.groups().map(|(_, group)| &*group.name).collect();
    let find = |name: &String| {
        let template = run.world.find_template(name).filter(|template| run.initial_group(*template).is_some());
        template.map(|template| template.raw()).ok_or_else(|| {
            CliError::new(format!("{option}: expected one of the groups {}, found \"{name}\"", groups.join(", ")))
        })
    };
    names.iter().map(find).collect()
}

/// Returns a player at time `at`, set up to render an image of the given size and theme.
pub fn player_at(
    input: &ResolvedInput,
    at: Cursor,
    (width, height): (f32, f32),
    theme: ThemeArg,
) -> Result<Player, CliError> {
    let mut moment = input.moment.clone();
    moment.cursor = at;
    let guided = input.link.as_ref().and_then(|link| Player::at_guided_link(link, &moment));
    let is_restored = guided.is_some();
    let mut player = match guided {
        Some(player) => player,
        None => Player::at_moment(&moment)?,
    };
    let theme = match theme {
        ThemeArg::Light => Theme::Light,
        ThemeArg::Dark => Theme::Dark,
    };
    warn_of_skipped(player.timeline().run());
    player.dispatch(Action::Resize(width, height));
    player.dispatch(Action::Theme(theme));
    // A link also carries the selection and the positions of moved nodes.
    if let Some(decoded) = &input.link
        && !is_restored
    {
        player.apply_display_state(&decoded.shown);
        // The pinned run of a comparison has yet to reach the cursor.
        while player.advance_seek() {}
    }
    Ok(player)
}

/// Writes SVG, or PNG if `path` has that extension.
pub fn main(args: &Args, path: Option<&str>, out: &mut Output) -> Result<Exit, CliError> {
    let extension = path.map(extension).unwrap_or_default();
    if OTHER_FORMATS.contains(&&*extension) {
        let path = path.unwrap_or_default();
        return Err(CliError::new(format!(
            "{path}: expected a name ending in .svg or .png; `faultline animate` makes animations"
        )));
    }
    let input = args.scenario.load()?;
    let size = (args.size.0 as f32, args.size.1 as f32);
    let cursor = input.at(args.at);
    let whole_recording =
        input.moment.document.recorded_until().filter(|_| args.at.is_none() && cursor == Cursor::default());
    let cursor = whole_recording.map_or(cursor, |at| Cursor { at, steps: None });
    let mut player = player_at(&input, cursor, size, args.theme)?;
    let hidden = find_groups("--hide", &args.hide, player.timeline().run())?;
    let stacked = find_groups("--collapse", &args.collapse, player.timeline().run())?;
    if whole_recording.is_some() {
        player.fit_space_time();
    }
    // A paused player labels its messages, which suits a still image.
    player.dispatch(Action::Pause);
    let mut list = DisplayList::default();
    player.dispatch(Action::Caption(args.caption.clone()));
    player.focus_image(hidden, stacked);
    player.draw_image_sized(args.view.kind(), size, &mut list);
    let document = player.timeline().document();
    let title = format!("{} at {} s", document.title, format_time(player.timeline().now()));
    if extension == "png" {
        out.bytes(&Rasterizer::new(size, 1.0, player.view().theme)?.png(&list)?)?;
    } else {
        out.text(&scene::svg::paint(&list, player.view(), &title, &document.summary))?;
    }
    Ok(Exit::Success)
}
