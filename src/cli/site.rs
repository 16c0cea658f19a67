//! `faultline site`: generates the parts of the website that derive from the scenarios: still and animated posters, a
//! static page per scenario, the gallery cards, the search index and the glossary.

mod exercise;
mod glossary;
mod lesson;
mod motion;
mod social_previews;

use std::fs;
use std::path::Path;

use crate::player::{Action, Player, property_results};
use crate::scenario::{Difficulty, LessonStep, SearchIndex, builtin, difficulty, gallery_order, paper, title};
use crate::scene::svg::Escaped;
use crate::scene::{self, DisplayList, Theme};
use crate::sim::Time;
use crate::views::ViewKind;

use super::Exit;
use super::output::{CliError, Output};

#[derive(clap::Args)]
pub struct Args {
    /// The folder to write to
    folder: String,
    /// Write only the files that need the site's public URL: social preview images, oEmbed metadata and the sitemap
    #[arg(long, value_name = "URL")]
    published: Option<String>,
}

/// The size of a poster, which stands in for an embed in feeds and without JavaScript.
const SIZE: (f32, f32) = (480.0, 300.0);
/// The size of a thumbnail. It is about that of a gallery card, so its text is shown at full size.
const THUMBNAIL_SIZE: (f32, f32) = (304.0, 190.0);
/// The time that a poster shows. The state view has a full history by then.
const POSTER_TIME: Time = Time(12_300_000);

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let folder = Path::new(&args.folder);
    if let Some(site) = &args.published {
        social_previews::write_all(folder, site)?;
        return Ok(Exit::Success);
    }
    let gallery = folder.join("gallery.html");
    let template = match fs::read_to_string(&gallery) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            include_str!("../../static/site/gallery.html").to_owned()
        }
        read => read.map_err(|error| io_error(&gallery, &error))?,
    };
    let order: Vec<_> = gallery_order().collect();
    let mut cards = String::new();
    let mut last = "";
    for (index, (category, name)) in order.iter().enumerate() {
        let mut player = Player::new(std::rc::Rc::new(builtin(name)?))?;
        if *category != last {
            let close = if last.is_empty() { "" } else { "      </ul>\n" };
            cards.push_str(&format!("{close}      <h2>{}</h2>\n      <ul class=\"cards\">\n", Escaped(category)));
            last = category;
        }
        cards.push_str(&card_html(&player, name, index));
        let neighbors = [index.checked_sub(1), Some(index + 1)].map(|index| Some(order.get(index?)?.1));
        write(&folder.join(format!("s/{name}/index.html")), scenario_page(&player, name, neighbors))?;
        for (theme_name, theme) in [("light", Theme::Light), ("dark", Theme::Dark)] {
            write(&folder.join(format!("posters/{name}-{theme_name}.svg")), poster(&mut player, SIZE, theme))?;
            let thumbnail = poster(&mut player, THUMBNAIL_SIZE, theme);
            write(&folder.join(format!("posters/{name}-{theme_name}-small.svg")), thumbnail)?;
        }
    }
    cards.push_str("      </ul>\n");
    let html = insert_cards(&template, &cards)
        .ok_or_else(|| CliError::new(format!("{}: the <!-- cards --> markers are missing", gallery.display())))?;
    write(&gallery, &html)?;
    write(&folder.join("search.json"), format!("{}\n", serde_json::json!(SearchIndex::default())))?;
    let documents = order.iter().map(|(_, name)| builtin(name)).collect::<Result<Vec<_>, _>>()?;
    write(&folder.join("glossary.html"), glossary::page(&documents))?;
    motion::write_all(folder)?;
    out.line(format!("{} scenarios", order.len()))?;
    Ok(Exit::Success)
}

fn io_error(path: &Path, error: &std::io::Error) -> CliError {
    CliError::new(format!("{}: {error}", path.display()))
}

/// Writes a file, and creates its folder if necessary.
fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<(), CliError> {
    let created = path.parent().map_or(Ok(()), fs::create_dir_all);
    created.map_err(|error| io_error(path, &error))?;
    super::destination::Destination::create(path)?.replace(content.as_ref())
}

/// Replaces the text between the card markers. Returns `None` if a marker is missing.
fn insert_cards(template: &str, cards: &str) -> Option<String> {
    const MARKERS: (&str, &str) = ("<!-- cards: `faultline site` writes them -->\n", "      <!-- end of cards -->");
    let (before, rest) = template.split_once(MARKERS.0)?;
    let (_, after) = rest.split_once(MARKERS.1)?;
    Some(format!("{before}{}{cards}{}{after}", MARKERS.0, MARKERS.1))
}

/// Sets the poster's size and theme, and pauses the scenario at [`POSTER_TIME`].
fn seek_to_poster_time(player: &mut Player, (width, height): (f32, f32), theme: Theme) {
    player.dispatch(Action::Resize(width, height));
    player.dispatch(Action::Theme(theme));
    player.dispatch(Action::Seek(POSTER_TIME));
    while player.advance_seek() {}
    player.dispatch(Action::Pause);
}

fn poster(player: &mut Player, size: (f32, f32), theme: Theme) -> String {
    seek_to_poster_time(player, size, theme);
    let mut list = DisplayList::default();
    player.draw_view(ViewKind::State, size, &mut list);
    // A picture has no tooltip to complete a truncated label.
    for layer in [&mut list.ground, &mut list.live, &mut list.over] {
        layer.texts.retain(|text| !text.text.contains('…'));
    }
    let document = player.timeline().document();
    scene::svg::paint(&list, player.view(), &document.title, &document.summary)
}

fn difficulty_label(name: &str) -> (&'static str, &'static str) {
    match difficulty(name) {
        Some(Difficulty::Beginner) => ("1", "beginner"),
        Some(Difficulty::Advanced) => ("3", "advanced"),
        Some(Difficulty::Intermediate) | None => ("2", "intermediate"),
    }
}

fn poster_html(name: &str, root: &str) -> String {
    format!(
        "<picture><source media=\"(prefers-color-scheme: dark)\" srcset=\"{root}posters/{name}-dark-small.svg\" />\
         <img src=\"{root}posters/{name}-light-small.svg\" alt=\"\" width=\"480\" height=\"300\" loading=\"lazy\" /></picture>"
    )
}

/// Returns the HTML of a scenario's gallery card.
fn card_html(player: &Player, name: &str, order: usize) -> String {
    let document = player.timeline().document();
    let (number, level) = difficulty_label(name);
    let indices = |is_wanted: fn(&LessonStep) -> bool| {
        let steps = document.guided_steps().iter().enumerate().filter(|(_, step)| is_wanted(step));
        steps.map(|(index, _)| index.to_string()).collect::<Vec<_>>().join(" ")
    };
    let challenges = indices(|step| step.challenge.is_some());
    // Progress in an exercise is stored like that in a lesson of one step.
    let (steps, read) = match document.exercise {
        Some(_) => ("0".to_owned(), "Read the task"),
        None => (indices(|step| step.result.is_some()), "Read the lesson"),
    };
    format!(
        "        <li class=\"card\" data-name=\"{name}\" data-level=\"{number}\" data-order=\"{order}\" \
         data-steps=\"{steps}\" data-challenges=\"{challenges}\">\n          \
         <a class=\"stage\" href=\"./#1.{name}\">{}<h3>{}</h3></a>\n          \
         <p>{}</p>\n          \
         <p class=\"meta\"><span class=\"level\">{level}</span> <a href=\"s/{name}/\">{read}</a></p>\n        \
         </li>\n",
        poster_html(name, ""),
        Escaped(&document.title),
        Escaped(&document.summary),
    )
}

/// Returns a scenario's static page, which serves link previews and can be read without running the simulation.
fn scenario_page(player: &Player, name: &str, [before, after]: [Option<&str>; 2]) -> String {
    let document = player.timeline().document();
    let (content, open, purpose) = match document.exercise {
        Some(_) => (exercise::html(document), "Open the exercise", "to edit the code and check it on many seeds"),
        None => (lesson::html(document), "Open the lesson", "to predict each result and try it yourself"),
    };
    let paper = paper(name).map(|paper| {
        format!("      <p>Read next: <a href=\"{}\">{}</a></p>\n", Escaped(paper.url), Escaped(paper.title))
    });
    let properties = property_results(player);
    let properties = properties.iter().map(|property| format!("        <li>{}</li>\n", Escaped(&property.promise)));
    let simplifications = document.simplifications.iter().map(|point| {
        let source =
            if point.source.is_empty() { String::new() } else { format!(" <cite>{}</cite>", Escaped(&point.source)) };
        format!("        <li>{}{source}</li>\n", Escaped(&point.what))
    });
    let list = |heading: &str, items: String| {
        if items.is_empty() { items } else { format!("      <h2>{heading}</h2>\n      <ul>\n{items}      </ul>\n") }
    };
    let nav_link = |name: Option<&str>, class: &str, prefix: &str| {
        let link = |name| format!("<a class=\"{class}\" href=\"../{name}/\">{prefix}{}</a>", Escaped(title(name)));
        name.map_or_else(|| "<span></span>".to_owned(), link)
    };
    include_str!("site/page.html")
        .replace("{title}", &Escaped(&document.title).to_string())
        .replace("{summary}", &Escaped(&document.summary).to_string())
        .replace("{name}", name)
        .replace("{open}", open)
        .replace("{purpose}", purpose)
        .replace("{held}", &list("Properties", properties.collect()))
        .replace("{simpler}", &list("Simplifications", simplifications.collect()))
        .replace("{before}", &nav_link(before, "before", "← "))
        .replace("{after}", &nav_link(after, "after", "Next: "))
        .replace("{lesson}", &(content + &paper.unwrap_or_default()))
}
