//! Generates the files that only a published site needs: link preview images, oEmbed descriptions and the sitemap.

use std::path::Path;
use std::rc::Rc;

use serde_json::json;

use crate::cli::output::CliError;
use crate::cli::pool;
use crate::cli::raster::Rasterizer;
use crate::player::Player;
use crate::scenario::{builtin, gallery_order};
use crate::scene::svg::Escaped;
use crate::scene::{Anchor, ColorRole, DisplayList, Point, Text, Theme};
use crate::views::{self, Rect};

use super::{seek_to_poster_time, write};

/// The size at which most sites show a link preview. `SCALE` pixels per unit keep it legible when it is small.
const SIZE: (f32, f32) = (600.0, 315.0);
const SCALE: f32 = 2.0;
/// The height of the title area.
const TITLE_HEIGHT: f32 = 52.0;
/// The size of an embed in another site's page.
const EMBED_SIZE: (u32, u32) = (800, 460);

/// The previews of the static pages, each as a file name, the scenario that it shows, and a title.
const PAGES: [(&str, &str, &str); 2] = [
    ("card.png", "chat", "See how distributed systems work, and how they fail"),
    ("card-tour.png", "one-computer", "A first course in distributed systems"),
];

/// Writes all files into `folder`. `site` is the site's URL, with a trailing slash.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_all(folder: &Path, site: &str) -> Result<(), CliError> {
    for (file, name, title) in PAGES {
        write(&folder.join(file), render_card(name, Some(title))?)?;
    }
    let mut pages = vec![String::new(), "gallery.html".to_owned(), "tour.html".to_owned()];
    let names: Vec<&str> = gallery_order().map(|(_, name)| name).collect();
    let cards = pool::map_parallel(names.len(), |index| render_card(names[index], None));
    for (name, card) in names.into_iter().zip(cards) {
        let page = format!("s/{name}/");
        write(&folder.join(&page).join("card.png"), card?)?;
        write(&folder.join(&page).join("oembed.json"), oembed_json(name, site)?)?;
        pages.push(page);
    }
    let urls: String =
        pages.iter().map(|page| format!("  <url><loc>{}</loc></url>\n", Escaped(&format!("{site}{page}")))).collect();
    let sitemap = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<urlset xmlns=\"http://www.sitemaps.org/schemas/sitemap/0.9\">\n{urls}</urlset>\n"
    );
    write(&folder.join("sitemap.xml"), sitemap)
}

/// Renders a scenario's state view under its title, as a PNG.
fn render_card(name: &str, title: Option<&str>) -> Result<Vec<u8>, CliError> {
    let mut player = Player::new(Rc::new(builtin(name)?))?;
    seek_to_poster_time(&mut player, SIZE, Theme::Light);
    let (mut list, area) =
        (DisplayList::default(), Rect { x: 8.0, y: TITLE_HEIGHT, width: SIZE.0 - 16.0, height: SIZE.1 - TITLE_HEIGHT });
    views::state(&player.state_view(), area, None, &mut list.live, &mut list.hits);
    let line = |x, text: &str, size, weight, color, anchor| {
        let at = Point::new(x, 33.0);
        Text { at, text: text.to_owned(), size, weight, ink: color, alpha: 255, anchor, halo: true }
    };
    let title = title.unwrap_or(&player.timeline().document().title);
    list.over.texts.push(line(20.0, title, 18.0, 600, ColorRole::Text, Anchor::Start));
    list.over.texts.push(line(SIZE.0 - 20.0, "faultline", 13.0, 400, ColorRole::Muted, Anchor::End));
    Rasterizer::new(SIZE, SCALE, Theme::Light)?.png(&list)
}

/// Returns a scenario's [oEmbed](https://oembed.com) description.
fn oembed_json(name: &str, site: &str) -> Result<String, CliError> {
    let document = builtin(name)?;
    let title = &document.title;
    let (width, height) = EMBED_SIZE;
    let iframe = format!(
        "<iframe src=\"{}?embed=1#1.{name}\" title=\"{}\" width=\"{width}\" height=\"{height}\" loading=\"lazy\" \
         sandbox=\"allow-scripts allow-popups\" style=\"border:0\"></iframe>",
        Escaped(site),
        Escaped(title)
    );
    let oembed = json!({
        "version": "1.0",
        "type": "rich",
        "provider_name": "Faultline",
        "provider_url": site,
        "title": title,
        "html": iframe,
        "width": width,
        "height": height,
        "thumbnail_url": format!("{site}s/{name}/card.png"),
        "thumbnail_width": (SIZE.0 * SCALE) as u32,
        "thumbnail_height": (SIZE.1 * SCALE) as u32,
    });
    Ok(format!("{oembed}\n"))
}
